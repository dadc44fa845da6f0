package httpapi_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

const askingTrades = verifying + "?application=trades&mode=forward"

// callTrades creates an API with routes. It returns the header with a token of Alice's that has only read:profile.
func (s *stack) callTrades() string {
	s.makeClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.test"],
		"claims":{"desk":{"from":"attributes.desk"},"limit":{"from":"attributes.limit"}},"open_paths":["/health"],
		"routes":["GET /trades=read:profile","POST /trades=write:users","* /trades/admin=write:users"]}`)
	s.operate(patch("/admin/clients/demo", `{"audiences":["https://trades.test"]}`))
	s.operate(patch("/admin/users/alice", `{"attributes":{"desk":"7"}}`))

	form := "grant_type=password&username=alice&scope=read:profile&password=" + password
	return bearerHeader(get[api.TokenResponse](s, postForm("/oauth2/token", form).with(s.client.ClientID, s.client.ClientSecret)))
}

func gatewayAsks(target, line string, headers ...string) string {
	method, uri, _ := strings.Cut(line, " ")
	return wire(target, "", append(headers, "X-Forwarded-Method: "+method, "X-Forwarded-Uri: "+uri)...)
}

func TestGatewayAppliesRoutes(t *testing.T) {
	s := newShortStack(t, false)
	alice := s.callTrades()

	const realm, envoy, appends = `Bearer realm="trades"`, "X-Required-Application: trades", "Keystone-Mode: append"
	const lacks = realm + `, error="insufficient_scope", scope="write:users"`
	const byAudience = verifying + "?audience=https://trades.test&mode=forward"
	for name, c := range map[string]struct {
		request   string
		status    int
		challenge string
	}{
		"with the scope":     {gatewayAsks(askingTrades, "HEAD /trades/7", alice), 200, ""},
		"without it":         {gatewayAsks(askingTrades, "POST /trades", alice), 403, lacks},
		"in another case":    {gatewayAsks(askingTrades, "GET /trades/ADMIN", alice), 403, lacks},
		"by the audience":    {gatewayAsks(byAudience, "POST /trades", alice), 403, lacks},
		"no route":           {gatewayAsks(askingTrades, "GET /other", alice), 403, realm},
		"another method":     {gatewayAsks(askingTrades, "GET /trades", alice, "X-HTTP-Method-Override: POST"), 403, realm},
		"two methods":        {gatewayAsks(askingTrades, "POST /trades", alice, "X-Forwarded-Method: GET"), 403, realm},
		"another path":       {gatewayAsks(askingTrades, "GET /trades", alice, "X-Original-URL: /other"), 403, realm},
		"no mode":            {gatewayAsks(verifying+"?application=trades", "GET /trades", alice), 403, realm},
		"no path":            {wire(askingTrades, "", alice), 403, realm},
		"a forged claim":     {gatewayAsks(askingTrades, "GET /trades", alice, "X-Auth-Claims: {}"), 403, realm},
		"a browser":          {gatewayAsks(askingTrades, "GET /trades", "Accept: text/html"), 401, realm},
		"another audience":   {gatewayAsks(askingTrades, "GET /trades", bearerHeader(s.admin)), 401, realm + `, error="invalid_token"`},
		"an open path":       {gatewayAsks(askingTrades, "GET /health"), 200, ""},
		"named by a caller":  {gatewayAsks(verifying+"?mode=forward", "GET /health", envoy), 401, realm},
		"Envoy":              {wire(verifying+"/trades/7?a=b", "", alice, envoy, appends), 200, ""},
		"Envoy's method":     {wire("POST "+v1+"/auth/verify/trades", "", alice, envoy, appends), 403, lacks},
		"Envoy with no mode": {wire(verifying+"/trades", "", alice, envoy), 403, realm},
	} {
		a := s.open().ask(c.request)
		if a.status != c.status || a.header.Get("WWW-Authenticate") != c.challenge || strings.Contains(a.body, "<html") {
			t.Errorf("%s: %d %q %s", name, a.status, a.header.Get("WWW-Authenticate"), a.body)
		}
		s.agree(name, c.request, c.status == 200 && name != "Envoy")
	}

	s.operate(patch("/admin/clients/trades", `{"routes":["POST /trades"]}`))
	s.operate(patch("/admin/users/alice", `{"attributes":{"desk":"é"}}`))
	a := s.open().ask(gatewayAsks(askingTrades, "POST /trades", alice))
	if want := `{"desk":"\u00e9","limit":null}`; a.header.Get("X-Auth-Claims") != want {
		t.Errorf("the same token after a change of routes: %d %v", a.status, a.header)
	}
}

func TestGatewayCheckAllocatesNothing(t *testing.T) {
	s := newShortStack(struct{ testing.TB }{t}, false) // not beside other tests
	text := gatewayAsks(askingTrades, "GET /trades/7?page=2", s.callTrades())
	l, request, room := s.open(), []byte(text), make([]byte, 4096)
	if a := l.ask(text); a.status != 200 {
		t.Fatalf("%d %s", a.status, a.body)
	}

	exchange := func() {
		_, err := l.Write(request)
		for have, n := 0, 0; err == nil && !bytes.HasSuffix(room[:have], []byte("\r\n\r\n")); have += n {
			n, err = l.Read(room[have:])
		}
		must(t, err)
	}

	least := testing.AllocsPerRun(1, exchange)
	for range 100 {
		least = min(least, testing.AllocsPerRun(1, exchange))
	}
	if least > raceAllocations {
		t.Errorf("%v allocations", least)
	}
}

func TestChangingRoutes(t *testing.T) {
	s := newStack(t)
	s.callTrades()

	root, change := s.admin.AccessToken, patch("/admin/clients/trades", `{"routes":["get /quotes/"]}`)
	const file = `{"configuration":{"scopes":[{"name":"read:fx"}],"clients":[{"client_id":"fx","name":"FX",
		"protocol":"api","audiences":["https://fx.test"],"routes":["GET /=read:fx"]}]}}`
	s.run([]scenario{
		{"too few rights", change.as(s.adminWith("admin:clients")), 403, []string{"routes"}, nil},
		{"changed", change.as(root), 200, []string{`"routes":["GET /quotes"]`}, nil},
		{"recorded", fetch("/admin/audit?type=client.routes_changed").as(root), 200, []string{"+GET /quotes"}, nil},
		{"a mistyped scope", patch("/admin/clients/trades", `{"routes":["* /=read:nothing"]}`).as(root), 422, []string{"does not exist"}, nil},
		{"no API", patch("/admin/clients/demo", `{"routes":["* /"]}`).as(root), 422, []string{"routes"}, nil},
		{"from a file", post("/admin/configuration", file).as(root), 200, nil, nil},
		{"shown", fetch("/admin/clients/fx").as(root), 200, []string{`"routes":["GET /=read:fx"]`}, nil},
	})
}
