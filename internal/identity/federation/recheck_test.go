package federation_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

func answerWith(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

// issue answers a token request with an ID token that has these claims, and with these further JSON fields.
func (u *upstream) issue(w http.ResponseWriter, claims jwt.MapClaims, fields string) {
	token := jwt.NewWithClaims(jwt.SigningMethodES256, claims)
	token.Header["kid"] = u.kid
	text, _ := token.SignedString(u.key)
	answerWith(http.StatusOK, fmt.Sprintf(`{"access_token": "at", "id_token": %q, %s}`, text, fields))(w, nil)
}

// signInOffline signs somebody in with a trip that asks for a refresh token.
func (u *upstream) signInOffline(t *testing.T, p iam.Provider, subject, fields string) federation.Identity {
	t.Helper()
	u.instead = map[string]http.Handler{
		"/token": http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { u.issue(w, u.says, fields) }),
	}

	trip := u.NewTrip(false, federation.PrivateComputer)
	trip.Offline = true
	i, err := u.identifyAfter(t, p, trip, jwt.MapClaims{"sub": subject, "hd": "example.org"})
	if err != nil {
		t.Fatal(err)
	}
	return i
}

func TestOnlyLastingTokensAreKept(t *testing.T) {
	u := newUpstream(t)
	for _, c := range []struct {
		kind   iam.ProviderKind
		fields string
		kept   bool
	}{
		{iam.ProviderOIDC, `"refresh_token": "in-clear"`, true},
		{iam.ProviderOIDC, `"refresh_token": "in-clear", "scope": "openid offline_access"`, true},
		{iam.ProviderOIDC, `"refresh_token": "in-clear", "scope": "openid"`, false},
		{iam.ProviderOIDC, `"refresh_token": "` + strings.Repeat("x", iam.MaxProviderToken) + `"`, false},
		{iam.ProviderMicrosoft, `"refresh_token": "in-clear", "scope": "openid"`, true},
		{iam.ProviderGoogle, `"scope": "openid"`, false},
	} {
		sealed := u.signInOffline(t, u.provider(c.kind), "42", c.fields).SealedToken
		if (sealed != nil) != c.kept || bytes.Contains(sealed, []byte("in-clear")) {
			t.Errorf("%s with %.60s: the token is %q", c.kind, c.fields, sealed)
		}
	}

	p := u.provider(iam.ProviderOIDC)
	u.signInOffline(t, p, "42", `"refresh_token": "unasked"`)
	if i, err := u.identify(t, p, false, nil); err != nil || i.SealedToken != nil {
		t.Errorf("a token that nobody asked for: %+v, %v", i, err)
	}
}

func TestVerdictsOfRefusals(t *testing.T) {
	u := newUpstream(t)
	for _, c := range []struct {
		kind   iam.ProviderKind
		status int
		body   string
		want   fsm.Verdict
	}{
		{iam.ProviderOIDC, 400, `{"error": "invalid_grant"}`, fsm.Refused},
		{iam.ProviderOIDC, 401, `{"error": "unauthorized"}`, fsm.Refused},
		{iam.ProviderOIDC, 401, `{"error": "invalid_client"}`, 0},
		{iam.ProviderOIDC, 400, `{"error": "unauthorized_client"}`, 0},
		{iam.ProviderOIDC, 400, `{"error": "invalid_scope"}`, 0},
		{iam.ProviderOIDC, 429, `{"error": "invalid_grant"}`, 0},
		{iam.ProviderOIDC, 503, `{"error": "invalid_grant"}`, 0},
		{iam.ProviderOIDC, 403, `<html>`, 0},
		{iam.ProviderOIDC, 200, `{}`, 0},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [50057]}`, fsm.Refused},
		{iam.ProviderMicrosoft, 400, `{"error": "interaction_required", "error_codes": [50105]}`, fsm.Refused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [50076]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [50173]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [70043]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [700003]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [135011]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [65001]}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant"}`, fsm.SessionsRefused},
		{iam.ProviderMicrosoft, 400, `{"error": "invalid_grant", "error_codes": [65001, 50034]}`, fsm.Refused},
		{iam.ProviderMicrosoft, 401, `{"error": "invalid_client", "error_codes": [7000222]}`, 0},
		{iam.ProviderGoogle, 400, `{"error": "invalid_grant"}`, fsm.Refused},
		{iam.ProviderGoogle, 400, `{"error": "invalid_grant", "error_subtype": "invalid_rapt"}`, fsm.SessionsRefused},
	} {
		p := u.provider(c.kind)
		token := iam.ProviderToken{Sealed: u.signInOffline(t, p, "42", `"refresh_token": "first"`).SealedToken}
		u.instead["/token"] = answerWith(c.status, c.body)

		got := u.Recheck(t.Context(), p, "42", token)
		isAboutSecret := strings.Contains(c.body, "invalid_client")
		if got.Verdict != c.want || (got.Problem != nil) != (c.want == 0) || got.RefusesSecret != isAboutSecret {
			t.Errorf("%s answers %d %s: %+v, want the verdict %d", c.kind, c.status, c.body, got, c.want)
		}
	}
}

func TestRefreshedTokens(t *testing.T) {
	u := newUpstream(t)
	recheck := func(p iam.Provider, claims jwt.MapClaims) federation.Recheck {
		sealed := u.signInOffline(t, p, "42", `"refresh_token": "first"`).SealedToken
		u.instead["/token"] = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.PostFormValue("refresh_token") != "first" || !strings.HasPrefix(r.PostFormValue("scope"), "openid ") {
				t.Errorf("the request is %v", r.PostForm)
			}
			u.issue(w, claims, `"refresh_token": "second"`)
		})
		return u.Recheck(t.Context(), p, "42", iam.ProviderToken{Sealed: sealed, StoredAt: iam.Now()})
	}

	p := u.provider(iam.ProviderOIDC)
	p.SyncGroups, u.about = true, "42"
	same := jwt.MapClaims{"iss": u.URL, "aud": "keystone", "sub": "42"}
	if got := recheck(p, same); got.Verdict != fsm.Confirmed || got.Successor == nil || got.ListsGroups {
		t.Errorf("without nonce and groups: %+v", got)
	}
	if got := recheck(u.provider(iam.ProviderMicrosoft), same); got.Verdict != fsm.Confirmed || got.Successor != nil {
		t.Errorf("a young token from Entra: %+v", got)
	}

	same["groups"] = []string{"Sales"}
	if got := recheck(p, same); !got.ListsGroups || len(got.Groups) != 1 {
		t.Errorf("with groups: %+v", got)
	}

	for _, foreign := range []jwt.MapClaims{
		{"iss": u.URL, "aud": "keystone", "sub": "43"},
		{"iss": u.URL + "/other", "aud": "keystone", "sub": "42"},
		{"iss": u.URL, "aud": "keystone", "sub": "42", "azp": "another"},
	} {
		if got := recheck(p, foreign); got.Verdict != 0 || got.Problem == nil {
			t.Errorf("an ID token with %v: %+v", foreign, got)
		}
	}

	token := iam.ProviderToken{Sealed: u.signInOffline(t, p, "42", `"refresh_token": "first"`).SealedToken}
	p.ClientID = "another"
	if got := u.Recheck(t.Context(), p, "42", token); got.Verdict != 0 || !got.Useless {
		t.Errorf("after a change of the client ID: %+v", got)
	}
}

func TestProbe(t *testing.T) {
	u := newUpstream(t)
	works, page := answerWith(400, `{"error": "invalid_grant"}`), answerWith(200, "")
	for name, c := range map[string]struct {
		token, signIn http.Handler
		want          iam.DirectoryFaults
	}{
		"works":               {works, page, 0},
		"turns programs away": {answerWith(403, "<html>"), answerWith(403, ""), 0},
		"expired secret":      {answerWith(401, `{"error": "invalid_client"}`), page, iam.ProviderRefusesSecret},
		"401 for any code":    {answerWith(401, `{"error": "invalid_grant"}`), page, 0},
		"403 unauthorized":    {answerWith(403, `{"error": "unauthorized"}`), page, iam.ProviderRefusesSecret},
		"no token endpoint":   {answerWith(502, ""), page, iam.DirectoryUnreachable},
		"no sign-in page":     {works, answerWith(503, ""), iam.DirectoryUnreachable},
	} {
		u.instead = map[string]http.Handler{"/token": c.token, "/authorize": c.signIn}
		got, err := u.Probe(t.Context(), u.provider(iam.ProviderOIDC), callback)
		if got != c.want || (err != nil) != (got != 0) {
			t.Errorf("%s: the faults are %b, %v", name, got, err)
		}
	}

	bySAML := u.provider(iam.ProviderSAML)
	bySAML.SAML = &iam.SAMLSource{SignOn: u.URL + "/authorize"}
	for status, want := range map[int]iam.DirectoryFaults{200: 0, 503: iam.DirectoryUnreachable} {
		u.instead["/authorize"] = answerWith(status, "")
		if got, err := u.Probe(t.Context(), bySAML, callback); got != want {
			t.Errorf("a SAML provider answers %d: the faults are %b, %v", status, got, err)
		}
	}

	u.Close()
	if got, _ := u.Probe(t.Context(), bySAML, callback); got != iam.DirectoryUnreachable {
		t.Errorf("a SAML provider is down: the faults are %b", got)
	}

	u.Web = outbound.New(outbound.Config{})
	if got, err := u.Probe(t.Context(), bySAML, callback); got != 0 {
		t.Errorf("only browsers may reach a SAML provider: the faults are %b, %v", got, err)
	}
}
