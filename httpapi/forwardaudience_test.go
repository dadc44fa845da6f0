package httpapi_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// askingForPayroll returns a request with the token for each way in which proxies name an application.
func askingForPayroll(token string) map[string]string {
	bearer := "Authorization: Bearer " + token
	const host, uri = "X-Forwarded-Host: payroll.example", "X-Forwarded-Uri: /"

	return map[string]string{
		"nginx":             wire(verifying+"?application=payroll&mode=check", "", bearer, host, uri),
		"Caddy and Traefik": wire(verifying+"?application=payroll&mode=forward", "", bearer, host, uri),
		"without a mode":    wire(verifying+"?application=payroll", "", bearer),
		"Envoy":             wire(verifying+"/salaries", "", bearer, "x-required-application: payroll"),
	}
}

func (s *shortStack) expectAtPayroll(name, token string, status int) {
	s.t.Helper()
	l := s.open()
	for proxy, request := range askingForPayroll(token) {
		for range 2 { // the second answer may come from the caches
			if a := l.ask(request); a.status != status {
				s.t.Errorf("%s, %s: %d %s, want %d", name, proxy, a.status, a.body, status)
			}
		}
	}
}

func (s *shortStack) aliceThrough(c api.Client) string {
	s.t.Helper()
	login := post("/auth/token", loginBody("alice", password)).with(c.ClientID, c.ClientSecret)
	return get[api.TokenResponse](s.stack, login).AccessToken
}

func TestWebsiteNeedsItsAudience(t *testing.T) {
	s := newShortStack(t, false)
	client := func(id, more string) api.Client {
		return s.makeClient(`{"client_id":"` + id + `","name":"` + id + `"` + more + `}`)
	}
	exchanged := func(by api.Client, subject string) string {
		return get[api.TokenResponse](s.stack, exchanging(by, subject)).AccessToken
	}
	key := func(owner string) string {
		return decoded[api.APIKey](t, s.do(s.operator, post("/admin/"+owner+"/api-keys", `{"name":"script"}`))).Key
	}

	const exchanges = `,"grant_types":["` + oauth.GrantTokenExchange + `"]`
	payroll := client("payroll", `,"audiences":["https://bank.example"]`)
	chat := client("chat", "")
	shop := client("shop", `,"audiences":["https://bank.example","relay","stock"]`)
	portal := client("portal", `,"audiences":["payroll"]`)
	relay := client("relay", `,"audiences":["payroll"]`+exchanges)
	stock := client("stock", `,"audiences":["https://depot.example"]`+exchanges)

	for name, c := range map[string]struct {
		token  string
		status int
	}{
		"another application's token":      {s.aliceThrough(chat), 401},
		"a token for a service it calls":   {s.aliceThrough(shop), 401},
		"another service's token":          {s.serviceToken(chat).AccessToken, 401},
		"a token exchanged for others":     {exchanged(stock, s.aliceThrough(shop)), 401},
		"a token that names it":            {s.aliceThrough(portal), 200},
		"a service's token that names it":  {s.serviceToken(portal).AccessToken, 200},
		"an exchanged token that names it": {exchanged(relay, s.aliceThrough(shop)), 200},
		"its own token":                    {s.aliceThrough(payroll), 200},
		"a person's own token":             {s.user.AccessToken, 200},
		"a token of keystone login":        {s.aliceThrough(client("keystone-cli", "")), 200},
		"a person's API key":               {key("users/alice"), 200},
		"a service's API key":              {key("clients/chat"), 200},
	} {
		s.expectAtPayroll(name, c.token, c.status)
	}

	s.agree("a token that names it", askingForPayroll(s.aliceThrough(portal))["nginx"], true)

	ofChat := "Authorization: Bearer " + s.aliceThrough(chat)
	s.agree("a proxy that names no application", wire(verifying, "", ofChat), true)
	if a := s.open().ask(wire(verifying+"?application=payroll&audience=keystone-auth", "", ofChat)); a.status != 401 {
		t.Errorf("a visitor who appends an audience gets %d", a.status)
	}
}

// TestAdviceForWebsiteWorks follows the refusal's command, which must not cost the client any other call.
func TestAdviceForWebsiteWorks(t *testing.T) {
	s := newShortStack(t, false)
	s.makeClient(`{"client_id":"payroll","name":"Payroll"}`)

	for id, options := range map[string]string{
		"chat":    ``,
		"shop":    `,"audiences":["https://bank.example"]`,
		"partner": `,"first_party":false,"redirect_uris":["https://partner.example/back"],"grant_types":["client_credentials"]`,
	} {
		c := s.makeClient(`{"client_id":"` + id + `","name":"` + id + `"` + options + `}`)
		before := s.serviceToken(c).AccessToken
		if id == "chat" {
			before = s.aliceThrough(c)
		}

		refusal := s.open().ask(askingForPayroll(before)["Caddy and Traefik"]).body
		if !strings.Contains(refusal, "keystone client update "+id+" ") {
			t.Fatalf("%s: %s", id, refusal)
		}

		audiences := c.Audiences
		for _, flag := range regexp.MustCompile(`--add-audience ([^ "]+)`).FindAllStringSubmatch(refusal, -1) {
			audiences = append(audiences, flag[1])
		}
		if namesIssuer := strings.Contains(refusal, "keystone-auth"); namesIssuer != (id == "chat") {
			t.Errorf("%s: %s", id, refusal)
		}

		list, err := json.Marshal(audiences)
		must(t, err)
		s.operate(patch("/admin/clients/"+id, `{"audiences":`+string(list)+`}`))
		s.expectAtPayroll(id, s.serviceToken(c).AccessToken, 200)

		if id == "chat" {
			after := s.aliceThrough(c)
			s.expectAtPayroll("a person's token", after, 200)
			get[api.User](s.stack, fetch("/users/profile").as(after))
		}
	}
}
