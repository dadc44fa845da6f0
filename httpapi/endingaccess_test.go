package httpapi_test

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestLimitsSpareChangesThatOnlyEndAccess(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		const bob, shop, crew = "/admin/users/bob", "/admin/clients/shop", "/admin/groups/crew"
		s.asOperator(post("/admin/roles", `{"name":"clerk","scopes":["read:users"]}`))
		s.asOperator(post("/admin/groups", `{"name":"crew","roles":["clerk"]}`))
		s.asOperator(post("/admin/groups", `{"name":"empty"}`))
		s.asOperator(patch(crew+"/members", `{"add":["alice","bob"]}`))
		s.asOperator(patch(bob, `{"roles":["user","clerk"]}`))
		s.asOperator(post("/admin/providers", `{"name":"hub","kind":"github","client_id":"a","client_secret":"b"}`))
		s.makeClient(`{"client_id":"shop","name":"Shop","scopes":["read:users","read:roles"]}`)
		s.exhaust(100, 404, s.asRoot(patch("/admin/users/nobody", `{"is_active":false}`)))

		check := func(want int, c call) {
			s.t.Helper()
			before := s.do(s.operator, call{method: "GET", path: v1 + bob}).body
			s.run([]scenario{{c.method + " " + c.path + " " + c.json, s.asRoot(c), want, nil, nil}})
			if after := s.do(s.operator, call{method: "GET", path: v1 + bob}).body; want == 429 && after != before {
				s.t.Errorf("%s %s was refused, but changed the user:\n%s\n%s", c.path, c.json, before, after)
			}
		}

		for _, other := range []call{
			patch(bob, `{"is_active":false,"first_name":"B"}`),
			patch(bob, `{"is_active":false,"is_superuser":true}`),
			patch(bob, `{"roles":["admin"]}`),
			patch(bob, `{"is_active":"no"}`),
			patch(bob, `{}`),
			patch("/admin/users/root", `{"is_active":false}`), // the last administrator
			patch(crew+"/members", `{"add":["root"],"remove":["bob"]}`),
			patch(crew+"/members", `{"add":["bob","root"],"until":"`+inOneDay()+`"}`),
			patch(shop, `{"is_active":false,"name":"Closed"}`),
			patch(shop, `{"is_active":false,"redirect_uris":["https://shop.example/cb"]}`),
			remove("/admin/groups/empty"),
		} {
			check(429, other)
		}

		for _, ending := range []call{
			patch("/admin/roles/clerk", `{"scopes":[]}`),
			patch(bob, `{"role_ends":{"clerk":"`+inOneDay()+`"}}`),
			{method: "PUT", path: v1 + bob + "/roles", json: `{"roles":["user"]}`},
			patch(crew+"/members", `{"add":["alice","bob"],"until":"`+inOneDay()+`"}`),
			patch(crew+"/members", `{"remove":["bob"]}`),
			patch(crew, `{"roles":[]}`),
			remove(crew),
			patch(bob, `{"expires_at":"`+inOneDay()+`"}`),
			patch(bob, `{"is_active":false}`),
			{method: "PUT", path: v1 + "/admin/users/alice", json: `{"username":"Alice","is_active":false}`},
			patch(shop, `{"scopes":["read:roles"]}`),
			patch(shop, `{"allowed_ips":["10.0.0.0/8"]}`),
			patch(shop, `{"dpop_bound_access_tokens":true}`),
			patch(shop, `{"is_active":false}`),
			patch("/admin/providers/hub", `{"enabled":false}`),
			remove("/admin/providers/hub"),
		} {
			check(spared(200), ending)
			check(429, ending) // nothing is left to end
		}

		check(429, patch(bob, `{"is_active":true}`))
		check(429, patch(bob, `{"expires_at":null}`))
		check(429, patch(shop, `{"allowed_ips":[]}`))

		user := decoded[api.User](s.t, s.do(s.operator, call{method: "GET", path: v1 + bob}))
		if user.IsActive != (spared(200) == 429) {
			s.t.Errorf("the user is enabled: %t", user.IsActive)
		}
	})
}

func inOneDay() string { return time.Now().Add(24 * time.Hour).Format(time.RFC3339) }

func TestEndingAccessUsesUpNoLimit(t *testing.T) {
	s := newStack(t, withinOneMinute)

	// Sent all at once, so many changes of one user would run out of state.MaxTries.
	exhaustInTurn := func(c call) {
		t.Helper()
		for i := range 100 {
			if a := s.do(s.public, c); a.status != 200 {
				t.Fatalf("request %d to %s: %d %s", i+1, c.path, a.status, a.body)
			}
		}
		s.run([]scenario{{"one more to " + c.path, c, 429, nil, nil}})
	}

	disable := s.asRoot(patch("/admin/users/bob", `{"is_active":false}`))
	get[api.User](s, disable)
	exhaustInTurn(disable)

	s.asOperator(post("/admin/users/alice/setup-link", `{}`))
	withdraw := s.asRoot(remove("/admin/users/alice/setup-link"))
	get[api.Message](s, withdraw)
	exhaustInTurn(withdraw)
}

func TestLimitsSpareTheEndOfOneOwnSession(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		alice := s.user.AccessToken
		phone := get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)))
		s.exhaust(100, 403, patch("/admin/users/bob", `{"is_active":false}`).as(alice))
		s.run([]scenario{
			{"somebody else's", remove("/sessions/" + s.other.SessionID).as(alice), 429, nil, nil},
			{"her own", remove("/sessions/" + phone.SessionID).as(alice), spared(200), nil, nil},
			{"the same again", remove("/sessions/" + phone.SessionID).as(alice), 429, nil, nil},
		})
	})
}

func TestLimitsSpareEndedTokens(t *testing.T) {
	underBothLimits(t, func(s *stack, spared func(int) int) {
		s.asOperator(remove("/admin/users/alice/sessions"))
		revoked := s.user.AccessToken
		expired := s.expiredCopy(s.other.AccessToken)
		wrongSignature := revoked[:strings.LastIndex(revoked, ".")] + expired[strings.LastIndex(expired, "."):]
		unsigned := "eyJhbGciOiJub25lIn0." + strings.Split(revoked, ".")[1] + "."

		profile := call{method: "GET", path: v1 + "/users/profile"}
		changePassword := post("/users/change-password", `{}`)
		s.exhaust(100, 401, profile.as("abc123"))
		s.exhaust(5, 401, changePassword.as("abc123"))

		for _, c := range []call{
			profile,
			changePassword,
			{method: "GET", path: v1 + "/auth/verify"},
			{method: "GET", path: "/scim/v2/Users"},
			patch("/admin/users/bob", `{"is_active":false}`),
			post("/auth/logout", ""),
			postForm("/oauth2/revoke", "token=x"),
		} {
			for _, token := range []struct {
				name, text string
				want       int
			}{
				{"revoked", revoked, spared(401)},
				{"expired", expired, spared(401)},
				{"wrongly signed", wrongSignature, 429},
				{"unsigned", unsigned, 429},
			} {
				if a := s.do(s.public, c.as(token.text)); a.status != token.want {
					s.t.Errorf("%s, %s token: %d, want %d", c.path, token.name, a.status, token.want)
				}
			}
		}
	})
}

func TestEndedTokensFillNoAuditLog(t *testing.T) {
	s := newStack(t, withinOneMinute)
	s.asOperator(remove("/admin/users/alice/sessions"))
	before := s.audit.Last()

	for _, path := range []string{"/users/profile", "/auth/verify?application=demo&mode=forward"} {
		ended := call{method: "GET", path: v1 + path}.as(s.user.AccessToken)
		if got := s.statuses(repeated(101, func(int) call { return ended })); got[401] != 101 {
			t.Errorf("%s: %v, want only 401", path, got)
		}
	}

	must(t, s.audit.Flush(t.Context()))
	if added := s.audit.Last() - before; added > 0 {
		t.Errorf("the refusals wrote %d audit entries", added)
	}
}

// expiredCopy returns a token with the same claims that was issued a day earlier.
func (s *stack) expiredCopy(raw string) string {
	const day = 24 * 3600
	valid, err := s.server.View.Verify([]byte(raw), iam.Now())
	must(s.t, err)

	claims := *valid
	claims.IssuedAt -= day
	claims.ExpiresAt -= day
	claims.NotBefore = 0
	expired, err := s.server.View.Keys().Sign(&claims, iam.Now())
	must(s.t, err)
	return expired
}
