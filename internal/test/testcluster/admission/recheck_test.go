//go:build clusters

package admission_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// workspace acts like Google for one person, who has consented before: only prompt=consent brings a refresh token.
type workspace struct {
	url            string
	isKeycloak     bool
	key            ed25519.PrivateKey
	consents       atomic.Int64
	disabled, down atomic.Bool
}

func (g *workspace) signInPath() string {
	if g.isKeycloak {
		return "/protocol/openid-connect/auth"
	}
	return "/authorize"
}

func (g *workspace) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reply := func(status int, body map[string]any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	}

	switch nonce, prompt, isCode := strings.Cut(r.FormValue("code"), " "); {
	case g.down.Load():
		reply(http.StatusServiceUnavailable, nil)
	case r.URL.Path == g.signInPath():
		back := url.Values{"state": {r.FormValue("state")}, "code": {r.FormValue("nonce") + " " + r.FormValue("prompt")}}
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+back.Encode(), http.StatusFound)
	case r.URL.Path == "/keys":
		public := base64.RawURLEncoding.EncodeToString(g.key.Public().(ed25519.PublicKey))
		reply(http.StatusOK, map[string]any{"keys": []any{map[string]any{"kty": "OKP", "crv": "Ed25519", "x": public}}})
	case r.URL.Path != "/token":
		reply(http.StatusOK, map[string]any{
			"issuer": g.url, "authorization_endpoint": g.url + g.signInPath(), "token_endpoint": g.url + "/token",
			"jwks_uri": g.url + "/keys", "id_token_signing_alg_values_supported": []string{"EdDSA"},
			"scopes_supported": []string{"openid", "offline_access"},
		})
	case g.disabled.Load() || (!isCode && r.FormValue("refresh_token") != "lasting"):
		reply(http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
	default:
		reply(http.StatusOK, g.tokens(nonce, strings.Contains(prompt, "consent")))
	}
}

func (g *workspace) tokens(nonce string, consented bool) map[string]any {
	idToken, _ := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"iss": g.url, "aud": "keystone", "sub": "1", "nonce": nonce, "exp": time.Now().Add(time.Hour).Unix(),
		"hd": "acme.example", "email": "ada@acme.example", "email_verified": true,
	}).SignedString(g.key)

	tokens := map[string]any{"access_token": "unused", "id_token": idToken}
	if consented {
		g.consents.Add(1)
		tokens["refresh_token"] = "lasting"
	}
	return tokens
}

func TestGoogleIsRecheckedByDefault(t *testing.T) {
	testcluster.InParallel(t)
	must := (&visitor{t: t}).must
	google := &workspace{key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))}
	server := httptest.NewServer(google)
	t.Cleanup(server.Close)
	google.url = server.URL

	local, err := outbound.ParseRule("127.0.0.1")
	must(local, err)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })
	operator := c.Followers()[0].Operator()

	settings := api.ProviderSettings{ClientID: api.To("keystone"), SignUp: api.To(true), Recheck: api.To(new(true))}
	request := api.ProviderRequest{Kind: "google", Issuer: google.url, ProviderSettings: settings}
	if _, err := operator.CreateProvider(t.Context(), request); err == nil {
		t.Error("a provider that is open to anybody can be rechecked")
	}

	request.Recheck, request.Organizations = api.Patch[*bool]{}, api.To([]string{"acme.example"})
	must(operator.CreateProvider(t.Context(), request))

	signIn := func(wantConsents int64) *testcluster.Browser {
		t.Helper()
		c.WaitAgreed()
		b := testcluster.NewBrowser(t, c)
		b.HTTP.Transport = split{server.Listener.Addr().String(), server.Client().Transport, testcluster.RoundRobin(c)}
		b.HTTP.CheckRedirect = nil

		b.Open(testcluster.Issuer + "/login").With("provider-google").Open(testcluster.Issuer + "/account")
		if b.Shows("ada@acme.example"); google.consents.Load() != wantConsents {
			t.Errorf("there were %d consent screens, want %d", google.consents.Load(), wantConsents)
		}
		return b
	}

	signIn(1)
	key := signIn(1).KeyFromPage("scope", "profile")

	afterRound := func(when string, keyWorks, alarm bool) {
		t.Helper()
		result, err := operator.ConfirmLeavers(t.Context(), "google")
		must(result, err)
		report, err := operator.Doctor(t.Context())
		must(report, err)

		rings := slices.ContainsFunc(report.Findings, func(f api.Finding) bool { return f.Code == "provider_unavailable" })
		if works := testcluster.IsActive(t, c, key); works != keyWorks || rings != alarm {
			t.Errorf("%s: the key works: %t, and the alarm rings: %t. %s", when, works, rings, result.Message)
		}
	}

	google.down.Store(true)
	afterRound("during an outage", true, true)

	google.down.Store(false)
	google.disabled.Store(true)
	afterRound("after the person is disabled", false, false)

	google.disabled.Store(false)
	signIn(2)
	afterRound("after the next sign-in", true, false)

	for _, recheck := range []bool{false, true} { // a round without rechecks discards the tokens
		must(operator.PatchProvider(t.Context(), "google", api.ProviderSettings{Recheck: api.To(new(recheck))}))
		c.WaitAgreed()

		result, err := operator.ConfirmLeavers(t.Context(), "google")
		if must(result, err); recheck && !strings.Contains(result.Message, "no refresh token for them: 1.") {
			t.Errorf("without a token, the result is %q", result.Message)
		}
	}
}
