//go:build system

package tokens_test

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	jobSubject   = "repo:example/shop:ref:refs/heads/main"
	issuerBearer = "bearer-token-for-the-issuer"
)

// platform is an issuer of workload tokens, such as a CI server.
type platform struct {
	*httptest.Server
	t   *testing.T
	key *rsa.PrivateKey
}

func startPlatform(t *testing.T) *platform {
	t.Helper()
	p := &platform{t: t, key: must(rsa.GenerateKey(rand.Reader, 2048))(t)}
	p.Server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != "Bearer "+issuerBearer:
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/keys":
			_, _ = w.Write(p.keys())
		default:
			fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q}`, p.URL, p.URL+"/keys")
		}
	}))

	t.Cleanup(p.Close)
	return p
}

func (p *platform) keys() []byte {
	text, _ := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{
		Key:       p.key.Public(),
		Algorithm: "RS256",
		Use:       "sig",
	}}})
	return text
}

func (p *platform) workload() api.Workload {
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate().Raw})
	return api.Workload{Issuer: p.URL, Subject: jobSubject, CA: string(ca), BearerToken: new(issuerBearer)}
}

// token is a good one, except for the claims that are changed.
func (p *platform) token(changed map[string]any) string {
	claims := map[string]any{
		"iss":                p.URL,
		"sub":                jobSubject,
		"aud":                publicURL,
		"exp":                time.Now().Add(time.Hour).Unix(),
		"repository_id":      9007199254740993,
		"protected":          true,
		"teams":              []string{"a", "b"},
		"ci.example/project": map[string]any{"name": "shop"},
	}

	maps.Copy(claims, changed)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: p.key}, nil))(p.t)
	return must(must(signer.Sign(must(json.Marshal(claims))(p.t)))(p.t).CompactSerialize())(p.t)
}

func TestWhichWorkloadTokensAreAccepted(t *testing.T) {
	p, k := startPlatform(t), startKeystone(t)
	w := p.workload()
	w.Claims = map[string]string{
		"repository_id":           "9007199254740993",
		"protected":               "true",
		"teams":                   "b",
		"ci.example/project/name": "shop",
	}
	if made := must(k.createWorkload("deploy", w))(t); made.ClientSecret != "" {
		t.Error("the client has a secret")
	}
	type claims = map[string]any
	const generic = "is not known"
	for _, c := range []struct {
		changed claims
		want    string // "" = accepted
	}{
		{nil, ""},
		{claims{"aud": []string{publicURL + "/oauth2/token"}}, ""},
		{claims{"aud": "https://vault.example"}, "audience"},
		{claims{"aud": []string{publicURL, "https://vault.example"}}, "audience"},
		{claims{"aud": nil}, "audience"},
		{claims{"iss": p.URL + "/"}, generic},
		{claims{"sub": jobSubject + "2"}, "its sub"},
		{claims{"sub": strings.ToUpper(jobSubject)}, "its sub"},
		{claims{"exp": time.Now().Unix() - 1}, "expired"},
		{claims{"exp": nil}, "no exp"},
		{claims{"nbf": time.Now().Add(time.Hour).Unix()}, "future"},
		{claims{"repository_id": 9007199254740992}, "repository_id"},
		{claims{"protected": false}, "protected"},
		{claims{"teams": []string{"a"}}, "teams"},
		{claims{"ci.example/project": nil}, "ci.example/project/name"},
	} {
		answer := k.asWorkload("deploy", p.token(c.changed)+"\n")
		if (answer.AccessToken != "") != (c.want == "") || !strings.Contains(answer.Description, c.want) {
			t.Errorf("%v: %+v, want %q", c.changed, answer, c.want)
		}
	}
	stranger := startPlatform(t)
	if answer := k.asWorkload("deploy", stranger.token(claims{"iss": p.URL})); !strings.Contains(answer.Description, generic) {
		t.Errorf("signed by somebody else: %+v", answer)
	}
	if answer := k.asWorkload("", p.token(nil)); !strings.Contains(answer.Description, "client_id") {
		t.Errorf("without a client_id: %+v", answer)
	}
	testwait.Poll(t, "the audit log has the cause and the subject", func() error {
		page, err := k.admin.AuditEvents(t.Context(), client.AuditQuery{Search: "workload_subject"})
		if err == nil && !strings.Contains(fmt.Sprint(page.Events), jobSubject+"2") {
			err = os.ErrNotExist
		}
		return err
	})

	// A client that must use PAR keeps the rules of FAPI: no RS256.
	must(k.admin.CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "fapi",
		Name:     "fapi",
		SignIn:   api.SignIn{RequirePushedRequests: true, JWKS: p.keys()},
	}))(t)
	if answer := k.asWorkload("fapi", p.token(claims{"iss": "fapi", "sub": "fapi", "jti": "1"})); answer.Error != "invalid_client" {
		t.Errorf("RS256 from a client with keys: %+v", answer)
	}
	if answer := k.asWorkload("fapi", p.token(nil)); answer.Error != "invalid_client" {
		t.Errorf("a platform's token for a client with keys: %+v", answer)
	}
}

func TestChangesOfAWorkload(t *testing.T) {
	p, k, ctx := startPlatform(t), startKeystone(t), t.Context()
	secret := must(k.admin.CreateClient(ctx, api.CreateClientRequest{ClientID: "deploy", Name: "Deploy"}))(t).ClientSecret
	w := p.workload()
	if err := k.setWorkload("deploy", &w); err != nil {
		t.Fatal(describe(err))
	}
	if answer := k.grant(url.Values{"grant_type": {"client_credentials"}, "client_id": {"deploy"}, "client_secret": {secret}}); answer.Error == "" {
		t.Error("the secret still works")
	}
	token := k.asWorkload("deploy", p.token(nil)).AccessToken

	configuration := must(k.admin.Configuration(ctx))(t)
	if dumped := must(json.Marshal(configuration))(t); bytes.Contains(dumped, []byte(issuerBearer)) {
		t.Errorf("the bearer token is shown: %s", dumped)
	}
	for _, bearer := range []*string{nil, new(issuerBearer)} {
		configuration.Clients[0].Workload.Value.BearerToken = bearer
		if done := must(k.admin.Apply(ctx, api.ApplyRequest{Configuration: api.Configuration{Clients: configuration.Clients}}))(t); len(done.Changes) > 0 {
			t.Errorf("applying the same configuration changes %+v", done.Changes)
		}
	}

	moved := w
	moved.JWKSURI, moved.BearerToken = "https://elsewhere.example/keys", nil
	if err := k.setWorkload("deploy", &moved); !strings.Contains(describe(err), "sent again") {
		t.Errorf("the bearer token goes to another address: %v", describe(err))
	}

	if !k.isActive(token) {
		t.Error("the token has ended, although the workload is the same")
	}
	w.Subject, w.BearerToken = "system:serviceaccount:shop:default", nil
	if err := k.setWorkload("deploy", &w); err != nil || k.isActive(token) {
		t.Errorf("the token of the earlier subject is still active: %v", err)
	}
	if found := fmt.Sprint(must(k.admin.Doctor(ctx))(t)); !strings.Contains(found, "workload_default_account") {
		t.Errorf("doctor doesn't warn of the default account: %s", found)
	}

	k.Nodes[0].Stop()
	for _, file := range must(filepath.Glob(filepath.Join(k.Nodes[0].Dir, "*.db")))(t) {
		if bytes.Contains(must(os.ReadFile(file))(t), []byte(issuerBearer)) {
			t.Errorf("%s holds the bearer token", file)
		}
	}
}

func TestWorkloadsThatAreRefused(t *testing.T) {
	p, k := startPlatform(t), startKeystone(t)
	for want, change := range map[string]func(*api.Workload){
		"sub claim":           func(w *api.Workload) { w.Subject = " " },
		"without a wildcard":  func(w *api.Workload) { w.Subject = "repo:example/*" },
		"https://":            func(w *api.Workload) { w.Issuer = "http://ci.example" },
		"not Keystone itself": func(w *api.Workload) { w.Issuer = publicURL },
		"PEM":                 func(w *api.Workload) { w.CA = "nonsense" },
		"JWK Set":             func(w *api.Workload) { w.JWKS = []byte(`{"keys":[]}`) },
		"fetches no keys":     func(w *api.Workload) { w.JWKS, w.CA = p.keys(), "" },
		"without spaces":      func(w *api.Workload) { w.BearerToken = new("a\r\nX-Other: b") },
		"and a value":         func(w *api.Workload) { w.Claims = map[string]string{"ref": ""} },
	} {
		w := p.workload()
		change(&w)
		if _, err := k.createWorkload("deploy", w); !strings.Contains(describe(err), want) {
			t.Errorf("got %s, want a refusal that says %q", describe(err), want)
		}
	}
}

func TestLockDownVoidsPlatformTokens(t *testing.T) {
	p, k, ctx := startPlatform(t), startKeystone(t), t.Context()
	must(k.admin.CreateClient(ctx, api.CreateClientRequest{ClientID: "deploy", Name: "Deploy"}))(t)
	must(0, k.setWorkload("deploy", new(p.workload())))(t)
	before := time.Now().Unix()
	must(k.admin.LockDownClient(ctx, "deploy"))(t)
	must(k.admin.PatchClient(ctx, "deploy", api.PatchClientRequest{IsActive: api.To(new(true))}))(t)

	for issued, want := range map[any]string{before: "invalid_client", nil: "invalid_client", time.Now().Unix() + 2: ""} {
		if got := k.asWorkload("deploy", p.token(map[string]any{"iat": issued})).Error; got != want {
			t.Errorf("iat %v: got %q, want %q", issued, got, want)
		}
	}

	must(0, k.admin.DeleteClient(ctx, "deploy"))(t)
	for name, want := range map[string]string{"deploy": "invalid_client", "other": ""} {
		must(k.admin.CreateClient(ctx, api.CreateClientRequest{ClientID: name, Name: name}))(t)
		must(0, k.setWorkload(name, new(p.workload())))(t)
		if got := k.asWorkload(name, p.token(map[string]any{"iat": before})).Error; got != want {
			t.Errorf("new client %s: got %q, want %q", name, got, want)
		}
		must(0, k.admin.DeleteClient(ctx, name))(t)
	}
}
