package federation_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

const callback = "https://auth.example/login/with/acme/callback"

// upstream is a provider that says whatever a test has it say.
type upstream struct {
	*httptest.Server
	*federation.Service
	key    *ecdsa.PrivateKey
	kid    string
	signer *ecdsa.PrivateKey // nil: key
	says   jwt.MapClaims
	about  string     // whom the userinfo endpoint speaks of
	asked  url.Values // the token request
	// scopes and signInPath are for the discovery document.
	scopes     []string
	signInPath string
	// instead answers for some paths, unless the query is "usual".
	instead map[string]http.Handler
}

func newUpstream(t *testing.T) *upstream {
	t.Helper()
	u := &upstream{key: newKey(t), kid: "1", scopes: []string{"openid", "offline_access"}, signInPath: "/authorize"}
	mux := http.NewServeMux()
	reply := func(path string, body func() any) {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			_ = r.ParseForm()
			if path == "/token" {
				u.asked = r.PostForm
			}
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(body())
		})
	}

	reply("/.well-known/openid-configuration", func() any {
		return map[string]any{
			"issuer":                                u.URL,
			"authorization_endpoint":                u.URL + u.signInPath,
			"scopes_supported":                      u.scopes,
			"token_endpoint":                        u.URL + "/token",
			"jwks_uri":                              u.URL + "/keys",
			"userinfo_endpoint":                     u.URL + "/userinfo",
			"id_token_signing_alg_values_supported": []string{"ES256", "HS256", "none"},
			"authorization_response_iss_parameter_supported": true,
			"token_endpoint_auth_methods_supported":          []string{"client_secret_post"},
		}
	})

	reply("/keys", func() any {
		raw, _ := u.key.PublicKey.Bytes()
		coordinate := base64.RawURLEncoding.EncodeToString
		return map[string]any{"keys": []any{map[string]string{
			"kty": "EC",
			"crv": "P-256",
			"kid": u.kid,
			"x":   coordinate(raw[1:33]),
			"y":   coordinate(raw[33:]),
		}}}
	})

	reply("/token", func() any {
		token := jwt.NewWithClaims(jwt.SigningMethodES256, u.says)
		token.Header["kid"] = u.kid
		signer := u.key
		if u.signer != nil {
			signer = u.signer
		}

		text, _ := token.SignedString(signer)
		return map[string]string{"access_token": "at", "token_type": "Bearer", "id_token": text}
	})

	reply("/userinfo", func() any {
		return map[string]any{
			"sub":            u.about,
			"email":          "ada@example.com",
			"email_verified": true,
		}
	})

	reply("/login/oauth/access_token", func() any {
		return map[string]string{
			"access_token": "at",
			"token_type":   "bearer",
		}
	})

	reply("/api/v3/user", func() any { return map[string]any{"id": 583231, "login": "octocat", "name": "The Octocat"} })
	reply("/api/v3/user/emails", func() any {
		return []any{map[string]any{
			"email":    "old@example.org",
			"verified": true,
		}, map[string]any{
			"email":    "cat@example.org",
			"primary":  true,
			"verified": true,
		}}
	})

	u.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if other, replaced := u.instead[r.URL.Path]; replaced && r.URL.RawQuery != "usual" {
			other.ServeHTTP(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	}))

	t.Cleanup(u.Close)
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	state := teststate.New(t)
	keys := vault.Keys{State: state.Replica(), Sealer: secret.NewSealer(secret.NewClusterSecret())}
	u.Service = &federation.Service{
		Web:  outbound.New(outbound.Config{Allow: []outbound.Rule{local}}),
		Now:  iam.Now,
		Keys: keys,
		SAML: &vault.SAML{Keys: keys, Now: iam.Now},
		Log:  slog.New(slog.DiscardHandler),
	}
	return u
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func (u *upstream) provider(kind iam.ProviderKind) iam.Provider {
	return iam.Provider{ID: iam.NewID(), Name: "acme", Kind: kind, Issuer: u.URL, ClientID: "keystone"}
}

// identify lets somebody log in of whom the provider says this, beside what it says of everybody.
func (u *upstream) identify(t *testing.T, p iam.Provider, fresh bool, claims jwt.MapClaims) (federation.Identity, error) {
	t.Helper()
	return u.identifyAfter(t, p, u.NewTrip(fresh, federation.PrivateComputer), claims)
}

func (u *upstream) identifyAfter(t *testing.T, p iam.Provider, trip federation.Trip, claims jwt.MapClaims) (federation.Identity, error) {
	t.Helper()
	to, err := u.Depart(t.Context(), p, trip, callback, "the state")
	if err != nil {
		t.Fatal(err)
	}

	at, err := url.Parse(to.Address)
	if err != nil {
		t.Fatal(err)
	}

	u.says = jwt.MapClaims{
		"iss":            u.URL,
		"aud":            "keystone",
		"sub":            "42",
		"nonce":          at.Query().Get("nonce"),
		"iat":            time.Now().Unix(),
		"exp":            time.Now().Add(time.Minute).Unix(),
		"email":          "ada@example.org",
		"email_verified": true,
	}

	maps.Copy(u.says, claims)
	maps.DeleteFunc(u.says, func(_ string, value any) bool { return value == nil })
	issuer := u.URL
	if p.Kind == iam.ProviderGitHub {
		issuer = ""
	}

	return u.Identify(t.Context(), p, trip, callback, federation.Answer{
		Code:   "code",
		Issuer: issuer,
		User:   `{"name":{"firstName":"Ada","lastName":"Lovelace"}}`,
	})
}

func TestLiesAreRefused(t *testing.T) {
	u := newUpstream(t)
	p := u.provider(iam.ProviderOIDC)
	if i, err := u.identify(t, p, true, nil); err != nil || i.Subject != "42" || !i.Verified || i.Email != "ada@example.org" {
		t.Fatalf("%+v, %v", i, err)
	}

	for name, c := range map[string]struct {
		claims jwt.MapClaims
		says   string
	}{
		"another client":   {jwt.MapClaims{"aud": "other"}, "its aud"},
		"two clients":      {jwt.MapClaims{"aud": []string{"keystone", "other"}}, "another client"},
		"another party":    {jwt.MapClaims{"azp": "other"}, "another client"},
		"another login":    {jwt.MapClaims{"nonce": "other"}, "its nonce"},
		"no nonce":         {jwt.MapClaims{"nonce": ""}, "its nonce"},
		"another issuer":   {jwt.MapClaims{"iss": "https://other.example"}, "its iss"},
		"expired":          {jwt.MapClaims{"exp": time.Now().Add(-time.Hour).Unix()}, "has expired"},
		"nobody":           {jwt.MapClaims{"sub": ""}, "has no subject"},
		"an old login":     {jwt.MapClaims{"auth_time": time.Now().Add(-time.Hour).Unix()}, "sign in again"},
		"a fraction":       {jwt.MapClaims{"auth_time": float64(time.Now().Add(-time.Hour).Unix()) + 0.25}, "sign in again"},
		"a long subject":   {jwt.MapClaims{"sub": strings.Repeat("x", 256)}, "has no subject"},
		"claims of a type": {jwt.MapClaims{"amr": 1}, "wrong type"},
	} {
		if i, err := u.identify(t, p, true, c.claims); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %+v, %v", name, i, err)
		}
	}

	if i, err := u.identify(t, p, false, jwt.MapClaims{"email_verified": false}); err != nil || i.Verified {
		t.Errorf("an unverified address: %+v, %v", i, err)
	}

	for name, a := range map[string]federation.Answer{
		"another provider": {Code: "code", Issuer: "https://other.example"}, "no provider": {Code: "code"}, "an error": {Issuer: u.URL, Error: "server_error"},
	} {
		if i, err := u.Identify(t.Context(), p, u.NewTrip(false, federation.PrivateComputer), callback, a); err == nil {
			t.Errorf("the answer of %s is taken: %+v", name, i)
		}
	}
}

func TestClocksMayDiffer(t *testing.T) {
	u := newUpstream(t)
	p := u.provider(iam.ProviderOIDC)
	for _, c := range []struct {
		claim    string
		in       time.Duration
		accepted bool
	}{
		{"exp", -time.Second, true},
		{"exp", -time.Minute, true},
		{"exp", -3 * time.Minute, false},
		{"nbf", 4 * time.Minute, true},
		{"nbf", time.Hour, false},
	} {
		if _, err := u.identify(t, p, true, jwt.MapClaims{c.claim: time.Now().Add(c.in).Unix()}); (err == nil) != c.accepted {
			t.Errorf("%s in %s: %v", c.claim, c.in, err)
		}
	}
}

// TestKeyRotation: a new key of the provider is good as soon as the keys are fetched anew, and one that it does not publish never.
func TestKeyRotation(t *testing.T) {
	u := newUpstream(t)
	p := u.provider(iam.ProviderOIDC)
	for _, kid := range []string{"1", "2"} {
		u.key, u.kid = newKey(t), kid

		// go-oidc 3 still hands out the answer to its last question for a moment after it has come.
		_, err := u.identify(t, p, false, nil)
		for range 100 {
			if err == nil {
				break
			}
			time.Sleep(time.Millisecond)
			_, err = u.identify(t, p, false, nil)
		}

		if err != nil {
			t.Errorf("key %s: %v", kid, err)
		}
	}

	u.signer = newKey(t)
	if _, err := u.identify(t, p, false, nil); err == nil || !strings.Contains(err.Error(), "signature") {
		t.Errorf("a key of somebody else: %v", err)
	}
}

// TestUserinfo: a provider may keep the e-mail address out of the ID token.
func TestUserinfo(t *testing.T) {
	u := newUpstream(t)
	p, hidden := u.provider(iam.ProviderOIDC), jwt.MapClaims{"email": "", "email_verified": false}
	if i, err := u.identify(t, p, false, hidden); err == nil {
		t.Errorf("what is said of somebody else is taken: %+v", i)
	}

	u.about = "42"
	if i, err := u.identify(t, p, false, hidden); err != nil || i.Email != "ada@example.com" || !i.Verified {
		t.Errorf("%+v, %v", i, err)
	}
}

// TestKinds: what can be believed differs between providers.
func TestKinds(t *testing.T) {
	u := newUpstream(t)
	microsoft := u.provider(iam.ProviderMicrosoft)
	tenant := jwt.MapClaims{"tid": "t1", "oid": "o1", "email_verified": true}
	if i, err := u.identify(t, microsoft, false, tenant); err != nil || i.Verified || i.Subject != "t1 o1" {
		t.Errorf("an address that any tenant can set: %+v, %v", i, err)
	}

	tenant["xms_edov"] = "1"
	if i, err := u.identify(t, microsoft, false, tenant); err != nil || !i.Verified {
		t.Errorf("an address of the tenant's own domain: %+v, %v", i, err)
	}

	tenant["acct"] = 1
	if i, err := u.identify(t, microsoft, false, tenant); err != nil || !i.Guest {
		t.Errorf("a guest: %+v, %v", i, err)
	}

	google := u.provider(iam.ProviderGoogle)
	google.Organizations = []string{"example.org"}
	if _, err := u.identify(t, google, false, nil); !errors.Is(err, federation.ErrOutsider) {
		t.Errorf("somebody outside the domain: %v", err)
	}
	if _, err := u.identify(t, google, false, jwt.MapClaims{"hd": "example.org"}); err != nil {
		t.Error(err)
	}

	i, err := u.identify(t, u.provider(iam.ProviderGitHub), false, nil)
	if err != nil || i.Subject != "583231" || i.Email != "cat@example.org" || !i.Verified || i.Username != "octocat" {
		t.Errorf("GitHub: %+v, %v", i, err)
	}
}

// TestApple: it wants a client secret that Keystone signs for each request, and gives names beside the ID token.
func TestApple(t *testing.T) {
	u := newUpstream(t)
	key := newKey(t)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}

	p := u.provider(iam.ProviderApple)
	p.AppleTeam, p.AppleKey = "TEAM", "KEY"
	if _, err := u.SealSecret(t.Context(), p, "no key"); iam.CodeOf(err) != iam.ValidationError {
		t.Errorf("a text that is no key: %v", err)
	}
	if p.Secret, err = u.SealSecret(t.Context(), p, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))); err != nil {
		t.Fatal(err)
	}

	i, err := u.identify(t, p, false, jwt.MapClaims{"email_verified": "true"})
	if err != nil || !i.Verified || i.FirstName != "Ada" || i.LastName != "Lovelace" {
		t.Errorf("%+v, %v", i, err)
	}

	claims := jwt.MapClaims{}
	token, err := jwt.ParseWithClaims(u.asked.Get("client_secret"), claims, func(*jwt.Token) (any, error) { return &key.PublicKey, nil }, jwt.WithValidMethods([]string{"ES256"}))
	if err != nil || token.Header["kid"] != "KEY" || claims["iss"] != "TEAM" || claims["sub"] != "keystone" || claims["aud"] != u.URL {
		t.Errorf("the client secret is %+v, %v", claims, err)
	}
}
