package httpapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (c call) passing(pass string) call {
	c.header = map[string]string{api.LoadTestHeader: pass}
	return c
}

func TestLoadTestIsExemptAndNobodyElse(t *testing.T) {
	limits := ratelimit.Defaults()
	limits.API = ratelimit.Limit{Name: "api", Count: 3, Per: time.Hour}
	limits.Refresh.Count = 3
	s := newStack(t, withLimits(limits))
	operator := func(c call, want int) answer {
		t.Helper()
		a := s.do(s.operator, c)
		if a.status != want {
			t.Fatalf("%s %s: %d %s", c.method, c.path, a.status, a.body)
		}
		return a
	}
	operator(post("/admin/clients", `{"client_id":"bench-1","name":"Test"}`), 201)
	program := decoded[api.Client](t, operator(post("/admin/clients", `{"client_id":"bench-1-a","name":"Test"}`), 201))
	for _, name := range []string{"bench-1-u", "bench-10-u"} {
		operator(post("/admin/users", `{"username":"`+name+`","email":"`+name+`@example.com","password":"`+password+`"}`), 201)
	}
	operator(post("/admin/clients/demo/load-test", `{"seconds":60}`), 403)
	operator(post("/admin/clients/bench-1/load-test", `{"seconds":86401}`), 422)
	pass := get[api.LoadTest](s, post("/admin/clients/bench-1/load-test", `{"seconds":3600}`).as(s.admin.AccessToken)).Pass
	if log := operator(call{method: "GET", path: v1 + "/admin/audit?type=cluster.load_test_started"}, 200); !strings.Contains(log.body, "bench-1") {
		t.Errorf("the audit log has %s", log.body)
	}

	limited := func(what string, want bool, c call, times int) {
		t.Helper()
		refused := false
		for range times {
			refused = s.do(s.public, c).status == 429 || refused
		}
		if refused != want {
			t.Errorf("%s: limited is %v", what, refused)
		}
	}
	signIn, profile := post("/auth/token", loginBody("bench-1-u", password)), call{
		method: "GET",
		path:   v1 + "/users/profile",
	}
	limited("sign-ins", false, signIn.passing(pass), 5)
	tokens := get[api.TokenResponse](s, signIn.passing(pass))
	for range 5 {
		tokens = get[api.TokenResponse](s, post("/auth/refresh", `{"refresh_token":"`+tokens.RefreshToken+`"}`).passing(pass))
	}
	limited("a user of the test", false, profile.as(tokens.AccessToken).passing(pass), 5)
	limited("a client of the test", false, post("/auth/revoke", `{"token":"x"}`).with("bench-1-a", program.ClientSecret).passing(pass), 5)
	limited("its administrator", false, profile.as(s.admin.AccessToken).passing(pass), 5)

	limited("without the pass", true, profile.as(tokens.AccessToken), 5)
	limited("with a wrong pass", true, profile.as(tokens.AccessToken).passing(pass[:len(pass)-4]), 1)
	limited("another user", true, profile.as(s.user.AccessToken).passing(pass), 5)
	limited("another client", true, post("/auth/revoke", `{"token":"x"}`).with("demo", s.client.ClientSecret).passing(pass), 5)
	limited("a user of another test", true, post("/auth/token", loginBody("bench-10-u", password)).passing(pass), 5)
	limited("wrong passwords", true, post("/auth/token", loginBody("bench-1-nobody", "Wrong-1-horse")).passing(pass), 7)

	brief := decoded[api.LoadTest](t, operator(post("/admin/clients/bench-1/load-test", `{"seconds":1}`), 200)).Pass
	testwait.Until(t, "the pass expires", func() bool { return s.do(s.public, profile.as(tokens.AccessToken).passing(brief)).status == 429 })
	operator(remove("/admin/clients/bench-1"), 200)
	operator(post("/admin/clients", `{"client_id":"bench-1","name":"Test"}`), 201)
	limited("after its client was deleted", true, profile.as(tokens.AccessToken).passing(pass), 1)
}

func TestOnlyLoadTestsStayOutOfTheAnalytics(t *testing.T) {
	s := newStack(t)
	create := func(name string, loadTest bool) call {
		return post("/admin/users", fmt.Sprintf(`{"username":%q,"password":%q,"load_test":%t}`, name, password, loadTest))
	}

	hr := decoded[api.Client](t, s.do(s.operator, post("/admin/clients", `{"client_id":"people","name":"HR","scopes":["admin:users"]}`)))
	limited := get[api.TokenResponse](s, post("/auth/service-token", `{}`).with("people", hr.ClientSecret)).AccessToken
	s.run([]scenario{
		{"without admin:cluster", create("bench-a", true).as(limited), 403, []string{"admin:cluster"}, nil},
		{"with an ordinary name", create("grace", true).as(s.admin.AccessToken), 422, []string{`"username"`}, nil},
		{"for a load test", create("bench-a", true).as(s.admin.AccessToken), 201, nil, nil},
		{"only the name", create("bench-b", false).as(s.admin.AccessToken), 201, nil, nil},
	})

	counted := func() (sum uint64) {
		must(t, s.audit.Flush(t.Context()))
		for _, p := range get[api.Analytics](s, fetch("/admin/analytics").as(s.admin.AccessToken)).Points {
			sum += p.Logins + p.FailedLogins
		}
		return sum
	}

	signIn := func(name, pass string, overload error, want uint64) {
		t.Helper()
		before := counted()
		s.log.FailWith(overload)
		a := s.do(s.public, post("/auth/token", loginBody(name, pass)))
		s.log.FailWith(nil)

		if got := counted() - before; got != want {
			t.Errorf("%s got the status %d, and was counted %d times", name, a.status, got)
		}
	}

	busy := iam.Errorf(iam.TemporarilyUnavailable, "Busy.")
	signIn("bench-a", password, nil, 0)
	signIn("bench-a", password, busy, 0)
	signIn("bench-a", "Wrong-1-horse", nil, 1)
	signIn("bench-b", password, nil, 1)
	signIn("bench-b", password, busy, 1)
	get[api.User](s, call{
		method: "PATCH",
		path:   v1 + "/admin/users/bench-a",
		json:   `{"username":"grace"}`,
	}.as(s.admin.AccessToken))

	signIn("grace", password, nil, 1)
}
