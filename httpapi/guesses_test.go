package httpapi_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// statuses sends requests all at once, from one address, and counts what comes back.
func (s *stack) statuses(calls []call) map[int]int {
	s.t.Helper()
	var mu sync.Mutex
	var each sync.WaitGroup
	all := map[int]int{}
	for _, c := range calls {
		each.Go(func() {
			a := s.do(s.public, c)
			mu.Lock()
			defer mu.Unlock()
			all[a.status]++
		})
	}

	each.Wait()
	return all
}

func repeated(n int, one func(int) call) (calls []call) {
	for i := range n {
		calls = append(calls, one(i))
	}
	return calls
}

// TestOnlyGuessesCount: with the limits of the documents, whoever has the right password or secret comes in, however
// many they are behind one address.
func TestOnlyGuessesCount(t *testing.T) {
	s := newStack(t, withLimits(ratelimit.Defaults()))
	names := s.people(30)
	f := func(what string, want int, calls []call) {
		t.Helper()
		if got := s.statuses(calls); got[want] != len(calls) {
			t.Errorf("%s: %v, want all %d", what, got, want)
		}
	}

	f("30 people", 200, repeated(30, func(i int) call { return post("/auth/token", loginBody(names[i], password)) }))
	f("a person with 12 devices", 200, repeated(12, func(int) call { return post("/auth/token", loginBody(names[0], password)) }))
	f("50 instances of a client", 200, repeated(50, func(int) call { return post("/auth/service-token", "").with("demo", s.client.ClientSecret) }))

	for i := range 5 { // one of them has forgotten the password
		if a := s.do(s.public, post("/auth/token", loginBody(names[1], "Wrong-1-horse"))); a.status != 401 || a.header.Get("X-RateLimit-Limit") != "5" || a.header.Get("X-RateLimit-Remaining") != fmt.Sprint(4-i) {
			t.Errorf("failure %d: %d %v", i, a.status, a.header)
		}
	}

	if a := s.do(s.public, post("/auth/token", loginBody(names[1], password))); a.status != 429 || problem(t, a).RetryAfter == 0 {
		t.Errorf("after five failures in a minute: %d %s", a.status, a.body)
	}

	f("the others", 200, repeated(28, func(i int) call { return post("/auth/token", loginBody(names[i+2], password)) }))
}

// TestGuessesAreBounded: one address gets few answers, whether it asks about one account or many, one after another
// or all at once.
func TestGuessesAreBounded(t *testing.T) {
	s := newStack(t, withLimits(ratelimit.Defaults()), func(c *httpapi.Config) { adjust(c, func(s *iam.Settings) { s.Lockout.Attempts = 1000 }) })
	names := s.people(40)
	if got := s.statuses(repeated(40, func(int) call { return post("/auth/token", loginBody(names[0], "Wrong-1-horse")) })); got[401] != 5 || got[429] != 35 {
		t.Errorf("one account: %v", got)
	}
	if got := s.statuses(repeated(40, func(i int) call { return post("/auth/token", loginBody(names[i], "Wrong-1-horse")) })); got[401] != 5 || got[429] != 35 {
		t.Errorf("many accounts, after five failures with one: %v", got)
	}
	if got := s.statuses(repeated(40, func(int) call { return post("/auth/service-token", "").with("demo", "wrong") })); got[401] != 20 || got[429] != 20 {
		t.Errorf("one client: %v", got)
	}
}

func refreshTokenOf(t *testing.T, a answer) string {
	t.Helper()
	return decoded[api.TokenResponse](t, a).RefreshToken
}

// TestPhonesOfOnePerson: each session has a limit of refreshes of its own.
func TestPhonesOfOnePerson(t *testing.T) {
	s := newStack(t, withLimits(ratelimit.Defaults()))
	var phones []call
	for range 15 {
		tokens := s.do(s.operator, post("/auth/token", loginBody("alice", password)))
		phones = append(phones, post("/auth/refresh", `{"refresh_token":"`+refreshTokenOf(t, tokens)+`"}`))
	}

	if got := s.statuses(phones); got[200] != 15 {
		t.Errorf("refreshes of 15 sessions: %v", got)
	}
	if got := s.statuses(repeated(15, func(int) call { return post("/auth/refresh", `{"refresh_token":"garbage"}`) })); got[401] != 10 || got[429] != 5 {
		t.Errorf("made-up refresh tokens: %v", got)
	}
}
