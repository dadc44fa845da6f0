//go:build clusters

package proxies_test

import (
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (s *stage) createClient(text string) api.Client {
	var r api.CreateClientRequest
	must(0, json.Unmarshal([]byte(text), &r))(s.t)
	return must(s.admin().CreateClient(s.t.Context(), r))(s.t)
}

// callerOfAPIs creates two APIs, and returns the Authorization header of a service that may only read trades.
func (s *stage) callerOfAPIs() string {
	s.createClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.example"],
		"claims":{"limit":{"from":"attributes.limit"}},"open_paths":["/trades/health"],
		"routes":["GET /trades=read:profile","POST /trades=write:users","* /trades/admin=write:users","OPTIONS /trades"]}`)
	s.createClient(`{"client_id":"quotes","name":"Quotes","protocol":"api","audiences":["https://quotes.example"]}`)
	job := s.createClient(`{"client_id":"job","name":"Job","scopes":["read:profile"],"audiences":["https://trades.example"]}`)
	s.createWebsite("shop", s.backend+"/shop")

	server := testcluster.FreeAddress(s.t) // APIs below a website can't share its server
	_, port, _ := net.SplitHostPort(server)
	startProgram(s.t, server, "python3", "testdata/app.py", port)

	s.startProxy(s.generate(api.ProxyOptions{
		Clients:   []string{"app", "shop", "trades=" + s.app + "/trades", "quotes=" + s.app + "/quotes"},
		Upstreams: []string{"trades=" + server, "quotes=" + server, "shop=" + server},
	}))

	var tokens api.TokenResponse
	form := "grant_type=client_credentials&client_id=job&client_secret=" + job.ClientSecret
	a := s.visitor(s.t, visitorIP).send("POST", s.auth+"/oauth2/token", form, "Content-Type", "application/x-www-form-urlencoded")
	must(0, json.Unmarshal([]byte(a.body), &tokens))(s.t)
	return "Bearer " + tokens.AccessToken
}

// TestAPIs has two APIs and a website on one host. A second website, on another host, shares the server of the APIs.
func TestAPIs(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(*stage, *node.Config) {})
		token := s.callerOfAPIs()
		call := func(line string, headers ...string) answer {
			method, path, _ := strings.Cut(line, " ")
			return s.visitor(t, visitorIP).send(method, s.app+path, "", append(headers, "Authorization", token)...)
		}

		routesDecide(t, s, call)
		requestsHaveIDs(t, s, call)
		websiteStaysInItsPath(t, s)
		t.Run("a page reads refusals", func(t *testing.T) { pageReadsRefusals(t, s, token) })

		for _, name := range []string{"X-Auth-Claims", "X-Auth-Claim-Limit", "X-Auth-Claim-New", "X_Auth_Claim_Limit"} {
			for _, line := range []string{"GET /trades", "GET /trades/health"} {
				if a := call(line, name, "forged"); strings.Contains(a.body, "forged") {
					t.Errorf("%s with %s: %v", line, name, a)
				}
			}
		}

		must(s.admin().PatchClient(t.Context(), "trades", api.PatchClientRequest{ClientOptions: api.ClientOptions{
			Routes: api.To([]string{"POST /trades"}),
			Claims: api.To(map[string]api.Claim{"limit": {From: "attributes.limit"}, "tier": {From: "attributes.tier"}}),
		}}))(t)
		s.WaitAgreed()

		a := call("POST /trades")
		if a.told["HTTP_X_AUTH_CLAIM_LIMIT"] != "null" || a.told["HTTP_X_AUTH_CLAIMS"] != `{"limit":null,"tier":null}` {
			t.Errorf("a new route and claim with the old file: %v", a)
		}
	})
}

func routesDecide(t *testing.T, s *stage, call func(string, ...string) answer) {
	for status, lines := range map[int][]string{
		http.StatusOK:           {"GET /trades", "GET /trades/ada%40example.com?method=card"},
		http.StatusUnauthorized: {"GET /quotes", "GET /quotes/7"},
		http.StatusForbidden: {
			"POST /trades", "DELETE /trades/7", "GET /trades/admin", "GET /trades/ADMIN", "GET /trades/%61dmin",
			"GET /trades//admin", "GET /trades/admin;x", "GET /trades/x/..;/admin", "GET /trades/%2561dmin",
			"GET /trades?_method=POST",
		},
	} {
		for _, line := range lines {
			a := call(line)
			isChallenged := strings.HasPrefix(a.header.Get("WWW-Authenticate"), "Bearer realm=")
			if a.status != status || isChallenged == (status == http.StatusOK) {
				t.Errorf("%s: %v %v, want %d", line, a, a.header, status)
			}
		}
	}

	for name, value := range map[string]string{"X-Forwarded-Method": "GET", "X-Forwarded-Uri": "/trades/health"} {
		if a := call("POST /trades", name, value); a.status != http.StatusForbidden {
			t.Errorf("with %s: %v", name, a)
		}
	}
	if a := call("GET /trades", "X-HTTP-Method-Override", "POST"); a.status != http.StatusForbidden {
		t.Errorf("with another method in a header: %v", a)
	}

	browser := s.visitor(t, visitorIP).signIn(s.app, "alice")
	if a := browser.get(s.app+"/trades", "Accept", "text/html"); a.status != http.StatusUnauthorized {
		t.Errorf("a browser with the website's cookie: %v", a)
	}
	if a := browser.get(s.app + "/trades/health"); a.told == nil || strings.Contains(a.body, "HTTP_X_AUTH") {
		t.Errorf("the open path: %v", a)
	}

	a := browser.get(s.app+"/trades/health", "Connection", "Upgrade", "Upgrade", "websocket")
	if a.told["HTTP_UPGRADE"] != "websocket" {
		t.Errorf("a WebSocket at the open path: %v", a)
	}
}

func requestsHaveIDs(t *testing.T, s *stage, call func(string, ...string) answer) {
	const trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	if a := call("GET /trades", "X-Request-ID", "mine", "Traceparent", trace); a.told["HTTP_X_REQUEST_ID"] != "mine" ||
		a.told["HTTP_TRACEPARENT"] != trace {
		t.Errorf("the caller's IDs are lost: %v", a)
	}

	accepted, refused := call("GET /trades"), call("DELETE /trades")
	acceptedID, refusedIDs := accepted.told["HTTP_X_REQUEST_ID"], refused.header.Values("X-Request-ID")
	isAnswered := accepted.header.Get("X-Request-ID") == acceptedID || s.proxy == "traefik" // which can't copy a header
	if acceptedID == "" || !isAnswered || len(refusedIDs) != 1 {
		t.Fatalf("accepted: %v %v\nrefused: %v", accepted, accepted.header, refused.header)
	}

	found := must(s.admin().TokenRefusals(t.Context(), api.RefusalQuery{RequestID: refusedIDs[0]}))(t)
	if len(found.Checks) != 1 || found.Checks[0].Reason != "no_route" || found.Checks[0].ClientID != "trades" {
		t.Errorf("the refusal is recorded as %+v", found.Checks)
	}

	testwait.Poll(t, "the proxy's log lacks an ID", func() error { return s.findInLog(acceptedID, refusedIDs[0]) })
	if s.proxy != "caddy" { // which can add fields only from version 2.8
		testwait.Poll(t, "the proxy's log lacks the trace", func() error { return s.findInLog(trace[3:35]) })
	}
}

// pageReadsRefusals calls from another origin, which is not in ALLOWED_ORIGINS and which the API does not list.
func pageReadsRefusals(t *testing.T, s *stage, token string) {
	b := testbrowser.NewChromium(t, "--host-resolver-rules=MAP *.example.com 127.0.0.1, MAP * ~NOTFOUND",
		"--no-proxy-server", "--ignore-certificate-errors", "--disable-sync", "--disable-quic", "--no-first-run")
	b.Open(s.backend + "/health")

	const script = `const [url, method, token, credentials] = arguments
		return fetch(url, {method, credentials, headers: token ? {Authorization: token} : {}}).then(async (r) => {
			const hasID = r.headers.get("X-Request-ID") === (await r.json()).request_id
			return r.ok ? "passes" : [r.status, hasID, r.headers.get("WWW-Authenticate")].join(" ")
		}, String)`
	const realm = ` true Bearer realm="trades"`
	for _, c := range []struct{ method, token, want string }{
		{"GET", token, "passes"},
		{"GET", "", "401" + realm},
		{"GET", "Bearer a.b.c", "401" + realm + `, error="invalid_token"`},
		{"POST", token, "403" + realm + `, error="insufficient_scope", scope="write:users"`},
		{"DELETE", token, "403" + realm},
	} {
		for _, credentials := range []string{"omit", "include"} {
			var got string
			if b.Run(script, &got, s.app+"/trades", c.method, c.token, credentials); got != c.want {
				t.Errorf("%s with %.12q, credentials %s: %s, want %s", c.method, c.token, credentials, got, c.want)
			}
		}
	}

	var got string
	b.Run(script, &got, s.app+"/page", "GET", "", "include")
	if !strings.HasPrefix(got, "401 true Bearer") {
		t.Errorf("a website's refusal of its own page: %s", got)
	}
}
