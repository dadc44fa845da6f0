package httpapi_test

import (
	"fmt"
	"maps"
	"net/netip"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
)

// withinOneMinute sets the default limits, and stops their clock, so that a busy machine changes no count.
func withinOneMinute(c *httpapi.Config) {
	now := iam.Now()
	c.Limits = ratelimit.Defaults
	c.Limiter = quorum.New(quorum.Config{Windows: ratelimit.NewLimiter(1000), Now: func() iam.Time { return now }})
}

// underBothLimits runs a test with the default limits, and with an operator's own. spared gives the status of a request that only the
// operator's limits refuse.
func underBothLimits(t *testing.T, test func(s *stack, spared func(status int) int)) {
	t.Parallel()
	behindProxy := func(c *httpapi.Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("192.0.2.7/32")} }
	t.Run("default", func(t *testing.T) {
		test(newStack(t, withinOneMinute, behindProxy), func(status int) int { return status })
	})

	t.Run("changed", func(t *testing.T) {
		own := ratelimit.Defaults()
		for _, limit := range []*ratelimit.Limit{&own.Login, &own.Refresh, &own.ServiceToken, &own.API} {
			limit.Per = time.Hour
		}
		test(newStack(t, withLimits(own), behindProxy), func(int) int { return 429 })
	})
}

// exhaust repeats a request that must be answered so often with the status, and then with 429.
func (s *stack) exhaust(times, status int, c call) {
	s.t.Helper()
	got := s.statuses(repeated(times+1, func(int) call { return c }))
	if !maps.Equal(got, map[int]int{status: times, 429: 1}) {
		s.t.Fatalf("%s: %v, want %d times %d, and one 429", c.path, got, times, status)
	}
}

func TestLimitsSpareRevocations(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		revoke := func(raw string) call { return postForm("/oauth2/revoke", "token="+raw) }
		byClient := func(raw string) call { return revoke(raw).with("demo", s.client.ClientSecret) }
		tokens := get[api.TokenResponse](s, passwordGrant(s.client, "alice", password))
		s.exhaust(100, 200, byClient("nothing"))
		s.exhaust(100, 200, revoke("nothing").as(s.admin.AccessToken))
		s.exhaust(100, 200, revoke("nothing").as(s.other.AccessToken))
		s.run([]scenario{{"an access token", byClient(tokens.AccessToken), spared(200), nil, nil}})

		if active := s.active(tokens.AccessToken); active != (spared(200) == 429) {
			s.t.Errorf("the token is active: %v", active)
		}

		s.run([]scenario{
			{"the same again", byClient(tokens.AccessToken), 429, nil, nil},
			{"a refresh token", post("/auth/revoke", `{"token":"`+tokens.RefreshToken+`"}`).as(s.service.AccessToken), spared(200), nil, nil},
			{"another client's access token", byClient(s.user.AccessToken), 429, nil, nil},
			{"another client's refresh token", byClient(s.user.RefreshToken), 429, nil, nil},
			{"a lock-down without permission", post("/admin/users/alice/lock-down", "").as(s.other.AccessToken), 429, nil, nil},
			{"a sign-out", post("/auth/logout", "").as(s.other.AccessToken), spared(200), nil, nil},
			{"an ordinary change", s.asRoot(patch("/admin/users/alice", `{"first_name":"A"}`)), 429, nil, nil},
			{"a session", s.asRoot(remove("/admin/sessions/" + s.user.SessionID)), spared(200), nil, nil},
			{"a lock-down", s.asRoot(post("/admin/users/alice/lock-down", "")), spared(200), nil, nil},
			{"a deletion", s.asRoot(remove("/admin/users/alice")), spared(200), nil, nil},
			{"all tokens", s.asRoot(post("/admin/cluster/epoch", `{"reason":"test"}`)), spared(201), nil, nil},
		})
	})
}

func TestARaisedLimitKeepsItsExceptions(t *testing.T) {
	raised := ratelimit.Defaults()
	raised.API.Count = 150
	s := newStack(t, withinOneMinute, func(c *httpapi.Config) { c.Limits = func() ratelimit.Set { return raised } })

	s.exhaust(150, 200, s.asRoot(fetch("/admin/users/alice")))
	s.exhaust(150, 404, s.asRoot(patch("/admin/users/nobody", `{"first_name":"A"}`))) // changes have their own counter
	s.run([]scenario{
		{"disabling", s.asRoot(patch("/admin/users/alice", `{"is_active":false}`)), 200, nil, nil},
		{"enabling", s.asRoot(patch("/admin/users/alice", `{"is_active":true}`)), 429, nil, nil},
		{"off-boarding", s.asRoot(post("/admin/users/bob/offboard", "")), 200, nil, nil},
	})
}

func TestLimitsSpareTheEndOfAllOwnSessions(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		s.exhaust(100, 404, remove("/sessions/none").as(s.user.AccessToken))
		s.run([]scenario{{"all sessions", remove("/sessions").as(s.user.AccessToken), spared(200), nil, nil}})
	})
}

func TestLimitsSpareTheSignOutPage(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		browser := s.signedIn()
		pages := s.server.Limits().API.Named("pages")
		pages.Count *= 10
		for range pages.Count {
			s.server.Limiter.Admit(ratelimit.AddressKey(netip.Addr{}), pages)
		}

		for path, want := range map[string]int{"/login": 429, "/logout": spared(200), "/oauth2/logout": spared(200)} {
			if a := s.do(browser, postForm(path, "a=b")); a.status != want {
				s.t.Errorf("%s: %d, want %d", path, a.status, want)
			}
		}
	})
}

func TestLimitsSpareEndedSessions(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		refresh := func(raw string) call { return postForm("/oauth2/token", "grant_type=refresh_token&refresh_token="+raw) }
		s.asOperator(remove("/admin/users/alice/sessions"))
		s.exhaust(10, 400, refresh("garbage"))
		s.run([]scenario{
			{"an ended session", refresh(s.user.RefreshToken), spared(400), nil, nil},
			{"a JWT, as the previous system issued them", refresh(s.user.AccessToken), spared(400), nil, nil},
			{"a valid token", refresh(s.other.RefreshToken), 200, nil, nil},
		})
	})
}

func TestLimitsSpareGeneratedSecrets(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		shop := s.makeApplication("shop", `,"first_party":true`)
		code := s.answerTo(s.signedIn(), request("shop")).Get("code")
		ask := post("/auth/service-token", "")
		s.exhaust(20, 401, ask.with("shop", secret.NewClientSecret()))
		s.run([]scenario{
			{"the right secret", ask.with("shop", shop.ClientSecret), spared(200), nil, nil},
			{"with a line break", ask.with("shop", shop.ClientSecret+"\n"), spared(200), nil, nil},
			{"with a code", exchange(shop, code), spared(200), nil, nil},
			{"a guess", ask.with("shop", "guess"), 429, nil, nil},
		})
	})
}

func TestLimitsSpareBackends(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		s.moveToOffice()
		listed := s.makeClient(`{"client_id":"listed","name":"L","allowed_ips":["198.51.100.3/32"]}`)
		public := s.makeClient(`{"client_id":"public","name":"P","client_type":"` + string(iam.Public) + `"}`)
		newcomers := s.people(4)
		for i, c := range []struct {
			what      string
			client    api.Client
			forwarded string
			want      int
		}{
			{"a backend", s.client, "", spared(200)},
			{"a forwarded visitor", s.client, "198.51.100.2", 429},
			{"a listed backend behind a proxy", listed, "198.51.100.3", spared(200)},
			{"a public client", public, "", 429},
		} {
			signIn := func(name string) call {
				return passwordGrant(c.client, name, password).sending("X-Forwarded-For", c.forwarded)
			}
			s.statuses(repeated(10, func(n int) call { return signIn(fmt.Sprint("typo", i, "-", n)) }))
			s.run([]scenario{{c.what, signIn(newcomers[i]), c.want, nil, nil}})
		}
	})
}

func TestGuessesThroughABackendAreBounded(t *testing.T) {
	s := newStack(t, withinOneMinute, func(c *httpapi.Config) { adjust(c, func(s *iam.Settings) { s.Lockout.Attempts = 1000 }) })
	s.exhaust(20, 401, passwordGrant(api.Client{ClientID: "demo", ClientSecret: "guess"}, "alice", password))
	s.exhaust(5, 400, passwordGrant(s.client, "alice", "wrong"))
	s.run([]scenario{{"the same account without the client", post("/auth/token", loginBody("alice", password)), 429, nil, nil}})

	for i := range 295 {
		if a := s.do(s.public, passwordGrant(s.client, fmt.Sprint("name", i), "wrong")); a.status != 400 {
			t.Fatalf("failure %d: %d %s", i, a.status, a.body)
		}
	}

	s.run([]scenario{{"after 300 failures", passwordGrant(s.client, "bob", password), 429, nil, nil}})
}

func TestEmptyBasicCredentialsAreNone(t *testing.T) {
	s := newStack(t)
	signIn := postForm("/oauth2/token", "grant_type=password&username=alice&password="+password)
	empty := func(c call) call { return c.sending("Authorization", "Basic Og==") }
	s.run([]scenario{
		{"the token endpoint", empty(signIn), 200, nil, nil},
		{"the API", empty(post("/auth/token", loginBody("alice", password))), 200, nil, nil},
		{"credentials in the body", empty(postForm("/oauth2/introspect", "token=x&client_id=demo&client_secret="+s.client.ClientSecret)), 200, nil, nil},
		{"a service token", empty(post("/auth/service-token", "")), 401, nil, nil},
		{"a secret without an ID", signIn.sending("Authorization", "Basic Ong="), 401, nil, nil},
	})
}
