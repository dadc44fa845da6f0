//go:build clusters

package proxies_test

import (
	"net/http"
	"testing"
)

// ownTokens needs the client "flows" at /flows, with the option OwnTokens and the open path /flows/hook.
func ownTokens(t *testing.T, s *stage) {
	const own = "Bearer abc123"
	keystones := "Bearer " + s.token(t, "alice")
	somebodyElses := "Bearer " + s.token(t, "bob")
	page := s.app + "/flows/page"
	alice := s.visitor(t, visitorIP).signIn(page, "alice")
	stranger := s.visitor(t, visitorIP)

	for _, token := range []string{own, keystones, somebodyElses} {
		a := alice.get(page, "Authorization", token)
		if a.told["HTTP_X_AUTH_USERNAME"] != "alice" || a.told["HTTP_AUTHORIZATION"] != token {
			t.Errorf("the website must get the cookie's user and the token: %v", a)
		}

		for _, query := range []string{"", "?tokens=check"} {
			if a := stranger.get(page+query, "Authorization", token); a.status != http.StatusUnauthorized {
				t.Errorf("a token without a cookie gets %v", a)
			}
		}

		if a := stranger.get(s.app+"/flows/hook", "Authorization", token); a.told["HTTP_AUTHORIZATION"] != token {
			t.Errorf("the open path gets %v", a)
		}
	}

	if a := stranger.get(page, "Authorization", own, "Accept", "text/html"); a.header.Get("Location") == "" {
		t.Errorf("a browser is not sent to sign in: %v", a)
	}

	// The other website in the file may rely on Keystone's check of tokens.
	alice.Open(s.app).Shows(`"HTTP_X_AUTH_CLIENT_ID": "app"`)
	for _, path := range []string{"/page", "/page?tokens=ignore", "/page?a=b&tokens=ignore", "/page%3Ftokens=ignore"} {
		if a := alice.get(s.app+path, "Authorization", own); a.status != http.StatusUnauthorized {
			t.Errorf("%s of the other website takes a wrong token: %v", path, a)
		}
	}
	if a := stranger.get(s.app+"/page", "Authorization", keystones); a.told == nil {
		t.Errorf("the other website refuses Keystone's token: %v", a)
	}
}
