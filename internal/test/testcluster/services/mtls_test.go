//go:build system

package services_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/certs"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// shower is a program with a certificate, or without one.
type shower struct {
	t    *testing.T
	web  *http.Client
	cert *x509.Certificate
}

func newShower(t *testing.T, ca *testca.CA, lives time.Duration, names ...string) shower {
	t.Helper()
	dir := t.TempDir()
	s := shower{t: t, cert: ca.Issue(dir, lives, names...)}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
	if err != nil {
		t.Fatal(err)
	}

	s.web = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{
		RootCAs:      ca.Pool,
		Certificates: []tls.Certificate{pair},
	}}}

	t.Cleanup(s.web.CloseIdleConnections)
	return s
}

// post sends a form, and get asks for userinfo or a page with an access token.
func (s shower) post(at string, form url.Values) (status int, body string) {
	s.t.Helper()
	resp, err := s.web.PostForm(at, form)
	return s.read(resp, err)
}

func (s shower) get(at, token string) (status int, body string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, at, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}

	resp, err := s.web.Do(r)
	return s.read(resp, err)
}

func (s shower) read(resp *http.Response, err error) (int, string) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp.StatusCode, string(body)
}

func (s shower) tokens(at string, form url.Values) (tokens api.TokenResponse) {
	s.t.Helper()
	status, body := s.post(at, form)
	if err := json.Unmarshal([]byte(body), &tokens); err != nil || status != http.StatusOK {
		s.t.Fatalf("%d %s", status, body)
	}
	return tokens
}

// TestMutualTLS: clients authenticate with certificates, and tokens that are bound to one are worth nothing without it (RFC 8705).
func TestMutualTLS(t *testing.T) {
	testcluster.InParallel(t)
	ca, dir := testca.New(t), t.TempDir()
	ca.Issue(dir, time.Hour)
	c := testcluster.StartWith(t, 1, func(config *node.Config) {
		config.TLS = certs.Config{CertFile: filepath.Join(dir, "tls.crt"), KeyFile: filepath.Join(dir, "tls.key")}
		config.MTLS, config.MTLSRoots = "127.0.0.1:0", ca.Pool
	})
	operator, running := c.Nodes[0].Operator(), c.Nodes[0].Running()
	ordinary, mutual := "https://"+running.HTTP(), "https://"+running.MTLS()
	if _, err := operator.ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": &ordinary, "KEYSTONE_MTLS_URL": &mutual}); err != nil {
		t.Fatal(err)
	}
	own, next, late := newShower(t, ca, time.Hour), newShower(t, ca, time.Hour), newShower(t, ca, -time.Minute)
	member, foreign := newShower(t, ca, time.Hour, "reports.internal"), newShower(t, testca.New(t), time.Hour, "reports.internal")
	foreign.web.Transport.(*http.Transport).TLSClientConfig.RootCAs = ca.Pool
	none := shower{t: t, web: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: ca.Pool}}}}
	t.Cleanup(none.web.CloseIdleConnections)
	for _, r := range []api.CreateClientRequest{
		{ClientID: "billing", Name: "Billing", SignIn: api.SignIn{CertBoundAccessTokens: true, CertThumbprints: []string{token.CertThumbprint(own.cert), token.CertThumbprint(late.cert)}}},
		{ClientID: "reports", Name: "Reports", SignIn: api.SignIn{CertName: "DNS:reports.internal"}},
		{ClientID: "terminal", Name: "Terminal", ClientType: string(iam.Public), SignIn: api.SignIn{CertBoundAccessTokens: true}},
	} {
		if made, err := operator.CreateClient(t.Context(), r); err != nil || made.ClientSecret != "" {
			t.Fatalf("%+v, %v", made, err)
		}
	}
	c.CreateUser("ada")

	var metadata api.ServerMetadata
	_, text := none.get(ordinary+"/.well-known/openid-configuration", "")
	if err := json.Unmarshal([]byte(text), &metadata); err != nil || metadata.MTLSEndpoints == nil {
		t.Fatalf("the metadata is %s, %v", text, err)
	}
	at := metadata.MTLSEndpoints
	service := url.Values{"grant_type": {"client_credentials"}, "client_id": {"billing"}}
	issued := url.Values{"grant_type": {"client_credentials"}, "client_id": {"reports"}}
	person := url.Values{
		"grant_type": {"password"},
		"client_id":  {"terminal"},
		"username":   {"ada"},
		"password":   {testcluster.Password},
		"scope":      {"openid read:profile"},
	}
	bound, session := own.tokens(at.Token, service).AccessToken, own.tokens(at.Token, person)
	refresh := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {session.RefreshToken}}
	ask := url.Values{"client_id": {"billing"}, "token": {bound}}
	for _, row := range []struct {
		what   string
		status int
		want   string
		do     func() (int, string)
	}{
		{"a token without a certificate", 401, "invalid_client", func() (int, string) { return none.post(at.Token, service) }},
		{"a token with another certificate", 401, "invalid_client", func() (int, string) { return next.post(at.Token, service) }},
		{"a token with an expired certificate", 401, "has expired", func() (int, string) { return late.post(at.Token, service) }},
		{"a token at the ordinary port", 401, "invalid_client", func() (int, string) { return own.post(metadata.TokenEndpoint, service) }},
		{"a token with a certificate of the authority", 200, "access_token", func() (int, string) { return member.post(at.Token, issued) }},
		{"a token with another name of the authority", 401, "invalid_client", func() (int, string) { return own.post(at.Token, issued) }},
		{"a token with the same name of another authority", 401, "invalid_client", func() (int, string) { return foreign.post(at.Token, issued) }},
		{"a login without a certificate", 400, "bound to its certificate", func() (int, string) { return none.post(at.Token, person) }},
		{"an introspection", 200, `"token_type":"Bearer","cnf":{"x5t#S256":"` + token.CertThumbprint(own.cert) + `"}`, func() (int, string) { return own.post(at.Introspection, ask) }},
		{"an introspection without a certificate", 401, "invalid_client", func() (int, string) { return none.post(at.Introspection, ask) }},
		{"userinfo", 200, `"sub"`, func() (int, string) { return own.get(at.Userinfo, session.AccessToken) }},
		{"userinfo without a certificate", 401, "invalid_token", func() (int, string) { return none.get(at.Userinfo, session.AccessToken) }},
		{"userinfo with another certificate", 401, "invalid_token", func() (int, string) { return next.get(at.Userinfo, session.AccessToken) }},
		{"userinfo at the ordinary port", 401, "invalid_token", func() (int, string) { return own.get(metadata.UserinfoEndpoint, session.AccessToken) }},
		{"the API", 200, `"ada"`, func() (int, string) { return own.get(mutual+"/api/v1/users/profile", session.AccessToken) }},
		{"the API at the ordinary port", 401, "invalid_token", func() (int, string) { return own.get(ordinary+"/api/v1/users/profile", session.AccessToken) }},
		{"a proxy that asks", 401, "bound to a certificate", func() (int, string) { return none.get(ordinary+"/api/v1/auth/verify", session.AccessToken) }},
		{"the login page", 404, "", func() (int, string) { return own.get(mutual+"/login", "") }},
		{"a refresh without a certificate", 400, "invalid_grant", func() (int, string) { return none.post(at.Token, refresh) }},
		{"a refresh with another certificate", 400, "invalid_grant", func() (int, string) { return next.post(at.Token, refresh) }},
		{"a refresh", 200, "access_token", func() (int, string) { return own.post(at.Token, refresh) }},
	} {
		if status, body := row.do(); status != row.status || !strings.Contains(body, row.want) {
			t.Errorf("%s: %d %s", row.what, status, body)
		}
	}
	expectCertificateNotice(t, c.Nodes[0], ca, at.Token)
	verifyInScript(t, ca, ordinary, bound, own.cert, next.cert)
}

// verifyInScript checks a bound token with the JavaScript module: with its certificate, with another one and without any.
func verifyInScript(t *testing.T, ca *testca.CA, url, text string, own, other *x509.Certificate) {
	program, err := exec.LookPath("node")
	if err != nil {
		t.Log("Node.js is missing, so the JavaScript module is not tested")
		return
	}

	const script = `
import { startVerifier } from '../../../../web/ui/verify.mjs'
const [url, token, ...certificates] = process.argv.slice(1)
const { aud } = JSON.parse(atob(token.split('.')[1]))
const verifier = await startVerifier({ url, audience: aud })
for (const certificate of [...certificates.map((text) => Buffer.from(text, 'hex')), undefined])
  console.log(await verifier.verify(token, { certificate }).then(({ sub }) => sub, (error) => error.name))
verifier.close()`

	cmd := exec.CommandContext(t.Context(), program, "--input-type=module", "-e", script, url, text, hex.EncodeToString(own.Raw), hex.EncodeToString(other.Raw))
	cmd.Env = append(os.Environ(), "NODE_EXTRA_CA_CERTS="+ca.File)
	cmd.Stderr = t.Output()
	if out, err := cmd.Output(); err != nil || string(out) != "billing\nInvalidTokenError\nInvalidTokenError\n" {
		t.Errorf("the JavaScript module says %q, %v", out, err)
	}
}

// expectCertificateNotice checks that the doctor names a client whose certificate is about to expire, until it shows a new one.
func expectCertificateNotice(t *testing.T, n *testcluster.Node, ca *testca.CA, endpoint string) {
	if _, err := n.Operator().CreateClient(t.Context(), api.CreateClientRequest{ClientID: "meter", Name: "Meter", SignIn: api.SignIn{CertName: "DNS:meter.internal"}}); err != nil {
		t.Fatal(err)
	}

	for _, left := range []time.Duration{10 * time.Minute, time.Hour} {
		newShower(t, ca, left, "meter.internal").tokens(endpoint, url.Values{
			"grant_type": {"client_credentials"},
			"client_id":  {"meter"},
		})

		checkup, err := n.Operator().Doctor(t.Context())
		named := slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "client_certificates_expiring" })
		if err != nil || named != (left < time.Hour) {
			t.Errorf("with %s left: %+v, %v", left, checkup.Findings, err)
		}
	}
}
