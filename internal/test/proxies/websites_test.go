//go:build clusters

package proxies_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func identityArrives(t *testing.T, s *stage) {
	const page = "/page?a=b%20c&scope=x&mode=y"
	v := s.visitor(t, visitorIP).signIn(s.app+page, "alice")
	if v.At.String() != s.app+page {
		t.Errorf("the browser is at %s", v.At)
	}

	for way, a := range map[string]answer{
		"cookie": v.get(s.app + page), "token": s.visitor(t, visitorIP).get(s.app+page, "Authorization", "Bearer "+s.token(t, "alice")),
	} {
		for name, want := range map[string]string{
			"TYPE": "access", "USERNAME": "alice", "USERNAME_ENCODED": "alice", "ROLES": "staff user", "CLAIM_DESK_NO": "7",
		} {
			if a.told["HTTP_X_AUTH_"+name] != want {
				t.Errorf("with a %s, %s is not %q: %v", way, name, want, a)
			}
		}
	}

	s.visitor(t, visitorIP).signIn(s.app, "bob").Shows(`id="denied"`)
	v.Open(s.app + "/.keystone/logout").Submit(`id="logout-confirm"`)

	for _, address := range []string{s.app, s.app + "/wiki/", s.backend} {
		if a := v.get(address); a.status != http.StatusUnauthorized {
			t.Errorf("%s after signing out: %v", address, a)
		}
	}
}

func organizationArrives(t *testing.T, s *stage) {
	acme := must(s.admin().CreateOrganization(t.Context(), api.OrganizationSpec{Name: api.To("acme")}))(t)
	must(s.admin().CreateUser(t.Context(), api.CreateUserRequest{
		Username:     "customer",
		Password:     testcluster.Password,
		Roles:        []string{"staff"},
		Organization: acme.Name,
	}))(t)
	s.WaitAgreed()

	a := s.visitor(t, visitorIP).signIn(s.app, "customer").get(s.app)
	if a.told["HTTP_X_AUTH_ORG_ID"] != acme.ID || a.told["HTTP_X_AUTH_ORG_NAME"] != acme.Name {
		t.Errorf("the website is told %v", a)
	}
}

func identityCannotBeForged(t *testing.T, s *stage) {
	v, token := s.visitor(t, visitorIP).signIn(s.app, "alice"), "Bearer "+s.token(t, "alice")
	for _, name := range []string{
		"Subject", "Type", "Client-Id", "Username", "Username-Encoded", "Scope", "Roles", "Org-Id", "Org-Name",
		"Robot", "Key-Id", "Claim-Desk-No", "Claim-Unlisted",
	} {
		name = "X-Auth-" + name
		for _, spelled := range []string{
			name, strings.ToLower(name), strings.ReplaceAll(name, "-", "_"), strings.Replace(name, "-", "_", 1),
			strings.Replace(name, "Auth-", "Auth_", 1), strings.ReplaceAll(name, "-", "."),
		} {
			for way, a := range map[string]answer{
				"a cookie":     v.get(s.app, spelled, "forged"),
				"a token":      v.get(s.app, spelled, "forged", "Authorization", token),
				"an open path": v.get(s.app+"/api/", spelled, "forged"),
			} {
				if strings.Contains(a.body, "forged") || a.told == nil && a.status != http.StatusForbidden {
					t.Errorf("%s with %s: %v", spelled, way, a)
				}
			}
		}
	}
}

func hopByHopHeaders(t *testing.T, s *stage) {
	v := s.visitor(t, visitorIP).signIn(s.app, "alice")
	if a := v.get(s.app, "Connection", "X-Auth-Roles"); a.told["HTTP_X_AUTH_ROLES"] != "staff user" && a.status != http.StatusBadRequest {
		t.Errorf("a visitor removes the roles: %v", a)
	}
	if a := v.get(s.app, "Connection", "X_Auth_Roles", "X_Auth_Roles", "forged"); strings.Contains(a.body, "forged") {
		t.Errorf("a visitor hides a header from Keystone: %v", a)
	}
	if a := v.get(s.app, "Connection", "Upgrade", "Upgrade", "websocket"); a.told["HTTP_UPGRADE"] != "websocket" {
		t.Errorf("a WebSocket does not reach the website: %v", a)
	}
	if a := s.visitor(t, visitorIP).get(s.app+"/api/", "Connection", "Upgrade", "Upgrade", "h2c"); a.told == nil || a.told["HTTP_UPGRADE"] != "" {
		t.Errorf("a visitor can open a tunnel: %v", a)
	}
}

func twoPaths(t *testing.T, s *stage) {
	for _, paths := range [][]string{{"/", "/wiki/", "/"}, {"/wiki/page", "/", "/wiki/page"}} {
		v := s.visitor(t, visitorIP).signIn(s.app+paths[0], "alice")
		for _, path := range paths {
			v.Open(s.app + path).Shows(`"PATH_INFO": "` + path + `"`).Shows(`"HTTP_X_AUTH_USERNAME": "alice"`)
		}
	}
}

func openPaths(t *testing.T, s *stage) {
	stranger, alice := s.visitor(t, visitorIP), s.visitor(t, visitorIP).signIn(s.app, "alice")
	for _, path := range []string{"/api/", "/api/orders/7?next=/../x", "/api/a..b/caf%C3%A9", "/health"} {
		for who, a := range map[string]answer{
			"a stranger":  stranger.get(s.app+path, "Accept", "text/html"),
			"a phone app": stranger.send("POST", s.app+path, "{}", "Authorization", "Bearer its-own-token"),
			"a user":      alice.get(s.app + path),
		} {
			if a.told == nil || strings.Contains(a.body, "HTTP_X_AUTH") || who == "a phone app" && a.told["HTTP_AUTHORIZATION"] != "Bearer its-own-token" {
				t.Errorf("%s for %s: %v", path, who, a)
			}
		}
	}

	for _, path := range []string{
		"/", "/api", "/apikeys", "/API/", "/health/more", "/healthz", "/private?/api/", "/private/api/", "/api/../private", "/api/%2e%2e/private",
		"/api/.%2E/private", "/api/..%2fprivate", "/api/%252e%252e/private", "/api/..;/private", `/api/..\private`, "/api/..%5cprivate",
		"/api/x/../../private", "/api//../private", "/api/%c0%ae%c0%ae/private", "/api/..%00/private", "/api/.keystone/callback",
		"/health/../private", "/health;/../private",
	} {
		if a := stranger.get(s.app + path); a.told != nil {
			t.Errorf("%s needs no sign-in: %v", path, a)
		}
	}

	for _, from := range []string{visitorIP, tunnelIP} {
		for _, a := range []answer{
			s.visitor(t, from).get(s.app+"/private", "X-Forwarded-Uri", "/api/"),
			s.visitor(t, from).get(s.app+"/api/", "X-Original-URL", "/private"),
		} {
			if a.status != http.StatusUnauthorized {
				t.Errorf("a visitor at %s chooses the path: %v", from, a)
			}
		}
	}
}

// pathHeaders: nginx drops names with underscores or dots. Behind the other proxies, Keystone must ask for a sign-in.
func pathHeaders(t *testing.T, s *stage) {
	for _, name := range []string{"SCRIPT_NAME", "Script-Name", "PATH_INFO", "X-Original_Url", "X_Original-URL", "X.Rewrite.Url", "x_rewrite_url"} {
		for _, connection := range []string{"keep-alive", name} {
			a := s.visitor(t, visitorIP).get(s.app+"/api/private", name, "/forged", "Connection", connection)
			if strings.Contains(a.body, "forged") || (a.told == nil && a.status != http.StatusUnauthorized) {
				t.Errorf("%s with Connection: %s gets %v", name, connection, a)
			}
		}
	}
}

func ownHeadersArrive(t *testing.T, s *stage) {
	for who, a := range map[string]answer{
		"a phone app": s.visitor(t, visitorIP).get(s.app+"/api/", "X-Auth-Token", "its own"),
		"a user":      s.visitor(t, visitorIP).signIn(s.app, "alice").get(s.app, "X-Auth-Token", "its own"),
	} {
		if a.told["HTTP_X_AUTH_TOKEN"] != "its own" {
			t.Errorf("the token of %s is lost: %v", who, a)
		}
	}
}

// hostCannotBeSwapped names one host in the request line, which chooses the check, and another one in the Host header.
func hostCannotBeSwapped(t *testing.T, s *stage) {
	v := s.visitor(t, visitorIP)
	r := v.request("GET", s.app+"/api/", "")
	r.URL.Opaque, r.Host = "//"+r.URL.Host+"/api/", "other.example.com"
	got := must(v.HTTP.Transport.RoundTrip(r))(t)
	defer got.Body.Close()
	if body := string(must(io.ReadAll(got.Body))(t)); !strings.Contains(body, `"HTTP_HOST": "`+r.URL.Host+`"`) {
		t.Errorf("the website is not told its own host: %d %s", got.StatusCode, body)
	}
}

func secondHost(t *testing.T, s *stage) {
	stranger := s.visitor(t, visitorIP)
	preflight := func(origin, path string) answer {
		return stranger.send("OPTIONS", s.backend+path, "", "Origin", origin, "Access-Control-Request-Method", "PUT", "Access-Control-Request-Headers", "x-csrf")
	}

	a := preflight(s.app, "/orders?x=y")
	if a.status != http.StatusNoContent || a.header.Get("Access-Control-Allow-Origin") != s.app || a.header.Get("Access-Control-Allow-Headers") != "x-csrf" {
		t.Errorf("the preflight gets %v %v", a, a.header)
	}
	if a := preflight("https://other.example.com", "/orders"); a.status != http.StatusUnauthorized || a.header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("the preflight of another page gets %v", a)
	}
	if a := preflight("https://other.example.com", "/api/"); a.told["REQUEST_METHOD"] != "OPTIONS" {
		t.Errorf("the preflight for an open path gets %v", a)
	}
	if a := stranger.get(s.backend+"/orders", "Origin", s.app); a.status != http.StatusUnauthorized || a.header.Get("Access-Control-Allow-Origin") != s.app {
		t.Errorf("the page cannot read that nobody is signed in: %v %v", a, a.header)
	}

	for first, second := range map[string]string{s.app: s.backend, s.backend: s.app} {
		if a := s.visitor(t, visitorIP).signIn(first, "alice").get(second + "/orders"); a.told["HTTP_X_AUTH_USERNAME"] != "alice" {
			t.Errorf("after a sign-in at %s, %s gives %v", first, second, a)
		}
	}
}

func secondHostInChromium(t *testing.T, s *stage) {
	b := testbrowser.NewChromium(t, "--host-resolver-rules=MAP *.example.com 127.0.0.1, MAP * ~NOTFOUND", "--no-proxy-server", "--ignore-certificate-errors")
	b.Open(s.app+"/page").Type("#username", "alice").Type("#password", testcluster.Password).Click("#login-submit").Arrives(s.app + "/page")

	for _, options := range []string{`{}`, `{method: "PUT", headers: {"Content-Type": "application/json", "X-CSRF": "1"}, body: "{}"}`} {
		var got string
		b.Run(`return fetch(arguments[0], {credentials: "include", ...`+options+`}).then((r) => r.text(), String)`, &got, s.backend+"/orders")
		if !strings.Contains(got, `"HTTP_X_AUTH_USERNAME": "alice"`) {
			t.Errorf("fetch with %s gets %s", options, got)
		}
	}
}

func browsersGetPages(t *testing.T, s *stage) {
	v := s.visitor(t, visitorIP).signIn(s.app, "alice")
	for _, c := range []struct {
		address, header string
		status          int
	}{
		{s.auth + "/nothing/here", "X-Other", http.StatusNotFound},
		{s.auth + "/api/v1/admin/users", "X-Other", http.StatusUnauthorized},
		{s.auth + "/oauth2/token", "X-Other", http.StatusMethodNotAllowed},
		{s.app + "/page", "X-Required-Application", http.StatusUnauthorized},
	} {
		for accept, want := range map[string]string{"text/html,*/*;q=0.8": "text/html", "*/*": "application/json"} {
			if a := v.get(c.address, "Accept", accept, c.header, "other"); a.status != c.status || !strings.HasPrefix(a.header.Get("Content-Type"), want) {
				t.Errorf("%s for %s: %v", c.address, accept, a)
			}
		}
	}

	if a := v.get(s.auth + "/metrics"); a.status != http.StatusNotFound {
		t.Errorf("the metrics are public: %v", a)
	}
}

// claimRemoved leaves the proxy with a header in its configuration that Keystone no longer sends.
func claimRemoved(t *testing.T, s *stage) {
	noClaims := api.ClientOptions{Claims: api.To(map[string]api.Claim{})}
	must(s.admin().PatchClient(t.Context(), "app", api.PatchClientRequest{ClientOptions: noClaims}))(t)
	s.WaitAgreed()
	if a := s.visitor(t, visitorIP).signIn(s.app, "alice").get(s.app); a.told == nil || a.told["HTTP_X_AUTH_CLAIM_DESK_NO"] != "" {
		t.Errorf("the website gets %v", a)
	}
}
