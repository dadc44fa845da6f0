package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestVisitorsCannotSendIdentityHeaders(t *testing.T) {
	s := newStack(t)
	cookie := siteCookie(s.behindProxy(), wikiPage).String()
	ask := call{method: "GET", path: v1 + "/auth/verify"}.as(s.user.AccessToken)
	for _, name := range []string{"Subject", "Type", "Client-Id", "Username", "Username-Encoded", "Scope", "Roles", "Org-Id", "Org-Name", "Robot", "Key-Id", "Claim-Desk", "Claim-Unlisted"} {
		name = "X-Auth-" + name
		for _, spelled := range []string{
			name, strings.ToLower(name), strings.ToUpper(name), strings.ReplaceAll(name, "-", "_"), strings.Replace(name, "-", "_", 1),
			strings.ReplaceAll(name, "-", "."), strings.ReplaceAll(name, "-", "~"),
		} {
			if a := s.do(s.public, ask.sending(spelled, "admin")); a.status != http.StatusForbidden || a.header.Get("X-Auth-Subject") != "" {
				t.Errorf("%s with a token: %d %v", spelled, a.status, a.header)
			}
			if status := s.askAsScript(wikiPage, "Cookie", cookie, spelled, "admin"); status != http.StatusForbidden {
				t.Errorf("%s with a cookie: %d", spelled, status)
			}
		}
	}

	for _, c := range []struct {
		name, value string
		want        int
	}{
		{"X-Auth-Token", "the application's own", http.StatusOK},
		{"X-Author", "Alice", http.StatusOK},
		{"X-Auth-Roles", "staff user", http.StatusOK}, // from the first of two proxies
		{"X_Auth_Roles", "staff user", http.StatusForbidden},
		{"X_Auth_Roles", "", http.StatusForbidden},
	} {
		if status := s.askAsScript(wikiPage, "Cookie", cookie, c.name, c.value); status != c.want {
			t.Errorf("%s: %q gets %d, want %d", c.name, c.value, status, c.want)
		}
	}
}

func TestUsernameIsAlsoEncoded(t *testing.T) {
	s := newStack(t)
	s.operate(patch("/admin/users/alice", `{"username":"Zoë"}`))
	zoe := get[api.TokenResponse](s, post("/auth/token", loginBody("Zoë", password)))
	for range 3 { // the short path takes a token once the node knows it
		a := s.do(s.public, call{method: "GET", path: v1 + "/auth/verify"}.as(zoe.AccessToken))
		if raw, encoded := a.header.Get("X-Auth-Username"), a.header.Get("X-Auth-Username-Encoded"); raw != "Zoë" || encoded != "Zo%C3%AB" {
			t.Errorf("the username is %q, and encoded %q", raw, encoded)
		}
	}
}
