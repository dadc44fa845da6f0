package httpapi_test

import (
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
)

func (s *stack) recordedChecks(token, requestID string) []api.RecordedCheck {
	s.t.Helper()
	var found api.TokenRefusals
	a := s.do(s.public, call{method: "GET", path: v1 + "/admin/tokens/refusals?request_id=" + requestID, bearer: token})
	if a.status != 200 || json.Unmarshal([]byte(a.body), &found) != nil || strings.Contains(a.body, "eyJ") {
		s.t.Fatalf("%d %s", a.status, a.body)
	}
	return found.Checks
}

func TestCheckThatWaitsForTheLeaderIsRecorded(t *testing.T) {
	s := newShortStack(t, false)
	s.off.Store(true)
	s.wait.Store(int64(engine.SlowCheck))
	s.open().ask(about(s.user, basicHeader(s.client), "X-Request-ID: frozen"))
	s.wait.Store(0)

	checks := s.recordedChecks(s.admin.AccessToken, "frozen")
	if len(checks) != 1 || checks[0].Reason != "slow" || checks[0].ClientID != "demo" {
		t.Fatalf("the record has %+v", checks)
	}
	if phases := checks[0].Phases; phases.LeaseMs < 250 || phases != (api.Phases{LeaseMs: phases.LeaseMs}) {
		t.Errorf("it has waited for %+v", phases)
	}
}

func TestRefusedChecksAreRecorded(t *testing.T) {
	s := newShortStack(t, false)
	l, demo := s.open(), basicHeader(s.client)
	expect := func(id, want string) {
		t.Helper()
		var got []string
		for _, c := range s.recordedChecks(s.admin.AccessToken, id) {
			if c.Reason != "slow" { // the machine may be busy
				got = append(got, strings.TrimSpace(c.Reason+" "+c.ClientID))
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", id, got, want)
		}
	}
	check := func(id, request, want string) {
		t.Helper()
		l.ask(strings.Replace(request, "\r\n", "\r\nX-Request-ID: "+id+"\r\n", 1))
		expect(id, want)
	}

	check("accepted", about(s.other, demo), "")
	s.do(s.public, call{method: "POST", path: v1 + "/auth/logout", json: "{}", bearer: s.other.AccessToken})
	check("short", about(s.other, demo), "revoked demo")
	check("general", about(s.other, demo, "Keystone-Unknown: 1"), "revoked demo")

	good, other := s.user.AccessToken, s.other.AccessToken
	forged := api.TokenResponse{AccessToken: good[:strings.LastIndex(good, ".")] + other[strings.LastIndex(other, "."):]}
	check("forged", about(forged, demo), "wrong_signature demo")
	check("secret", about(s.user, basicHeader(api.Client{ClientID: "demo", ClientSecret: "x"})), "caller_wrong_client_secret demo")
	check("stranger", about(s.user, basicHeader(api.Client{ClientID: "nobody", ClientSecret: "x"})), "caller_unknown_client")
	check("gateway", wire(verifying+"?application=demo", "", bearerHeader(s.other)), "revoked demo")
	check("scope", wire(verifying+"?scope=admin:users", "", bearerHeader(s.user)), "insufficient_scope")
	check("audience", wire(verifying+"?audience=x", "", bearerHeader(s.user)), "wrong_audience")
	check("nothing", wire(verifying, ""), "no_credentials")

	var trades api.Client
	made := s.do(s.operator, post("/admin/clients", `{"client_id":"trades","name":"T","protocol":"api","audiences":["https://t.example"]}`))
	must(t, json.Unmarshal([]byte(made.body), &trades))
	check("api", about(s.user, basicHeader(trades)), "wrong_audience trades")
	check("api-gateway", wire(verifying+"?application=trades&mode=check", "", bearerHeader(s.user),
		"X-Forwarded-Method: GET", "X-Forwarded-Uri: /"), "wrong_audience trades")

	s.asOperator(post("/admin/clients",
		`{"client_id":"fx","name":"F","protocol":"api","audiences":["https://a.example"],"routes":["GET /rates=read:users"]}`))
	for reason, rest := range map[string][]string{
		"insufficient_scope": {"X-Forwarded-Uri: /rates"},
		"no_route":           {"X-Forwarded-Uri: /other"},
		"ambiguous_path":     {"X-Forwarded-Uri: /rates/../other"},
		"request_override":   {"X-Forwarded-Uri: /rates", "X-HTTP-Method-Override: DELETE"},
		"incomplete_check":   nil,
	} {
		headers := append(rest, bearerHeader(s.serviceToken(s.client)), "X-Forwarded-Method: GET")
		check(reason, wire(verifying+"?application=fx&mode=check", "", headers...), reason+" fx")
	}

	batch := `{"tokens":["` + good + `","` + other + `"]}`
	l.ask(wire(batching, batch, demo, jsonHeader, "Keystone-Request-Ids: a,b", "Keystone-Trace-Ids: ,trace"))
	expect("a", "")
	expect("b", "revoked demo")
	expect("trace", "revoked demo")

	s.noLease.Store(true)
	l.ask(wire(batching, batch, demo, jsonHeader, "Keystone-Request-Ids: c,d"))
	s.noLease.Store(false)
	expect("d", "temporarily_unavailable demo")

	limited := s.limited("auditor", "read:audit")
	subject := func(token, id string) string { return s.recordedChecks(token, id)[0].Subject }
	if subject(s.admin.AccessToken, "short") == "" || subject(s.admin.AccessToken, "forged") != "" || subject(limited, "short") != "" {
		t.Error("a subject must be shown exactly for a genuine token, and with read:users")
	}
	if a := s.do(s.public, call{method: "GET", path: v1 + "/admin/tokens/refusals", bearer: good}); a.status != 403 {
		t.Errorf("a user gets %d", a.status)
	}
}
