package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
)

// makeUser makes a user with [password] and returns a token for all that it holds.
func (s *stack) makeUser(name string, roles ...string) string {
	s.t.Helper()
	body := fmt.Sprintf(`{"username":%q,"email":"%s@example.com","password":%q,"roles":["%s"]}`, name, name, password, strings.Join(roles, `","`))
	if a := s.do(s.operator, post("/admin/users", body)); a.status != 201 {
		s.t.Fatalf("%d %s", a.status, a.body)
	}
	return s.login(name, "").AccessToken
}

func (s *stack) login(name, scope string) api.TokenResponse {
	s.t.Helper()
	return get[api.TokenResponse](s, post("/auth/token", fmt.Sprintf(`{"username":%q,"password":%q,"scope":%q}`, name, password, scope)))
}

// TestNobodyGains: with one administrative scope alone nobody gets to what they do not hold, by whatever way.
func TestNobodyGains(t *testing.T) {
	s := newStack(t)
	for _, c := range []call{
		post("/admin/scopes", `{"name":"read:payroll"}`), post("/admin/roles", `{"name":"payroll","scopes":["read:payroll"]}`), post("/admin/roles", `{"name":"editor"}`),
		post("/admin/clients", `{"client_id":"payroll","name":"P","scopes":["read:payroll"]}`),
		post("/admin/clients", `{"client_id":"asleep","name":"P","scopes":["read:payroll"],"is_active":false}`),
	} {
		if a := s.do(s.operator, c); a.status != 201 {
			t.Fatalf("%s: %d %s", c.path, a.status, a.body)
		}
	}

	s.makeUser("clerk", "user")
	s.makeUser("paula", "user", "payroll")
	s.makeUser("eddie", "user", "editor")
	users, clients, roles := s.narrowed("admin:users"), s.narrowed("admin:clients"), s.narrowed("admin:roles")
	all := s.admin.AccessToken
	create := func(roles string) call {
		return post("/admin/users", `{"username":"fresh","email":"fresh@example.com","password":"`+password+`","roles":[`+roles+`]}`)
	}

	var rows []scenario
	refuse := func(bearer string, calls ...call) {
		for _, c := range calls {
			rows = append(rows, scenario{"by a clerk", c.as(bearer), 403, []string{`"forbidden"`}, []string{"ksc_"}})
		}
	}

	refuse(users,
		create(`"editor"`), create(`"payroll"`), create(`"admin"`),
		put("/admin/users/clerk/roles", `{"roles":["user","editor"]}`), patch("/admin/users/clerk", `{"roles":["payroll"]}`),
		post("/admin/users/paula/reset-password", ""), post("/admin/users/eddie/reset-password", `{"new_password":"`+newPassword+`"}`),
		patch("/admin/users/paula", `{"email":"mine@example.com"}`), patch("/admin/users/eddie", `{"email":"mine@example.com","is_verified":true}`),
		patch("/admin/users/paula", `{"username":"other"}`), remove("/admin/users/paula"), remove("/admin/users/eddie"))

	refuse(clients,
		post("/admin/clients/payroll/rotate-secret", ""), remove("/admin/clients/payroll"), patch("/admin/clients/asleep", `{"is_active":true}`),
		post("/admin/clients", `{"name":"x","scopes":["read:payroll"]}`), post("/admin/clients", `{"name":"x","is_trusted":true}`))

	refuse(s.narrowed("admin:clients admin:permissions"), patch("/admin/clients/demo", `{"is_trusted":true}`))

	if a := s.do(s.operator, patch("/admin/users/eddie", `{"is_active":false}`)); a.status != 200 {
		t.Fatal(a.body)
	}

	refuse(users, patch("/admin/users/eddie", `{"is_active":true}`))
	refuse(roles, patch("/admin/roles/editor", `{"name":"payroll-2"}`), patch("/admin/roles/user", `{"scopes":["read:profile","write:profile","read:payroll"]}`), post("/admin/roles", `{"name":"x","scopes":["read:payroll"]}`))

	// A stolen token of an administrator must not be enough to keep the account.
	refuse(all, post("/admin/users/root/reset-password", ""), patch("/admin/users/root", `{"email":"mine@example.com"}`))
	cluster := s.narrowed("admin:cluster")
	for _, c := range []call{post("/admin/webhooks", `{"url":"https://evil.example"}`), patch("/admin/webhooks/x", `{"url":"https://evil.example"}`), post("/admin/webhooks/x/replay", `{"after":0}`)} {
		rows = append(rows, scenario{"the audit log by a webhook", c.as(cluster), 403, []string{"read:audit"}, []string{"whsec_"}})
	}

	rows = append(rows,
		scenario{"what a clerk is for", post("/admin/users/clerk/reset-password", ""), 200, []string{"temporary_password"}, nil},
		scenario{"another address", patch("/admin/users/clerk", `{"email":"clerk@example.org"}`), 200, nil, nil},
		scenario{"what is no gain", patch("/admin/users/paula", `{"bio":"x"}`), 200, nil, nil},
		scenario{"a session of somebody who holds more", remove("/admin/users/paula/sessions"), 200, nil, nil})
	for i := len(rows) - 4; i < len(rows); i++ {
		rows[i].bearer = users
	}

	rows = append(rows,
		scenario{"who makes roles and scopes gives them", put("/admin/users/clerk/roles", `{"roles":["user","editor","payroll"]}`).as(all), 200, nil, nil},
		scenario{"and a new secret", post("/admin/clients/payroll/rotate-secret", "").as(all), 200, []string{"ksc_"}, nil})

	s.run(rows)
}

// TestReadingTakesReading: each list of the administration opens with read:x alone, and changes nothing with it.
func TestReadingTakesReading(t *testing.T) {
	s := newStack(t)
	for _, r := range httpapi.Routes() {
		if r.Permission == "" || strings.HasSuffix(r.Permission, ":profile") || r.Permission == iam.ScopeReadEvents { // what is the caller's own
			continue
		}

		_, resource, _ := strings.Cut(r.Permission, ":")
		c := call{
			method: r.Method,
			path:   strings.ReplaceAll(r.Path, "{id}", iam.NewID().String()),
		}.as(s.narrowed("read:" + resource))

		whole := resource == "backup"                    // hashes and sealed keys
		if strings.HasSuffix(r.Path, "/configuration") { // it spans all kinds, and each takes its own rights
			if whole = true; r.Method == "POST" {
				c.json = `{"configuration":{"roles":[{"name":"fresh"}]}}`
			}
		}

		reads := r.Method == "GET" || strings.HasSuffix(r.Path, "/.search")
		if got := s.do(s.public, c).status; (got == 403) != (!reads || whole) || got == 401 {
			t.Errorf("%s %s with read:%s: %d", r.Method, r.Path, resource, got)
		}

		if !slices.ContainsFunc(iam.OwnScopes, func(own iam.OwnScope) bool { return iam.Grants([]string{own.Name}, r.Permission) }) {
			t.Errorf("%s %s wants %s, which nobody in a new cluster holds", r.Method, r.Path, r.Permission)
		}
	}

	write := s.narrowed("write:users write:clients write:roles write:scopes")
	s.run([]scenario{
		{"a user", post("/admin/users", `{"username":"fresh","email":"fresh@example.com","password":"`+password+`"}`).as(write), 201, nil, nil},
		{"a biography", patch("/admin/users/fresh", `{"bio":"x"}`).as(write), 200, nil, nil},
		{"an address", patch("/admin/users/fresh", `{"email":"x@example.com"}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"no roles any more", patch("/admin/users/fresh", `{"roles":[]}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"a client", post("/admin/clients", `{"client_id":"x","name":"x"}`).as(write), 201, nil, nil},
		{"a client's end", remove("/admin/clients/x").as(write), 403, nil, nil},
		{"a role", post("/admin/roles", `{"name":"x"}`).as(write), 201, nil, nil},
		{"scopes taken from all who have a role", patch("/admin/roles/user", `{"scopes":["read:profile"]}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"rights over Keystone for everybody", patch("/admin/roles/user", `{"scopes":["read:profile","write:profile","write:roles"]}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"a client that is kept out", patch("/admin/clients/x", `{"is_active":false}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"from where it is", patch("/admin/clients/x", `{"allowed_ips":["10.0.0.0/8"]}`).as(write), 403, []string{`"insufficient_scope"`}, nil},
		{"what is said of it", patch("/admin/clients/x", `{"description":"y"}`).as(write), 200, nil, nil},
		{"another name for it", patch("/admin/roles/x", `{"name":"payroll"}`).as(write), 403, nil, nil},
		{"in another letter case", post("/admin/roles", `{"name":"ADMIN"}`).as(write), 409, nil, nil},
		{"a scope", post("/admin/scopes", `{"name":"x:y"}`).as(write), 201, nil, nil},
	})
}

// TestNamesOfOthers: no new account or client goes by what names another one already.
func TestNamesOfOthers(t *testing.T) {
	s := newStack(t)
	id := get[api.User](s, fetch("/users/me").as(s.user.AccessToken)).ID
	s.run([]scenario{
		{"a user's id", post("/users/register", `{"username":"`+id+`","email":"x@example.com","password":"`+password+`"}`), 422, []string{`"field":"username"`}, nil},
		{"by an administrator", patch("/admin/users/bob", `{"username":"`+id+`"}`).as(s.admin.AccessToken), 422, []string{`"field":"username"`}, nil},
		{"the issuer", post("/admin/clients", `{"name":"x","client_id":"Keystone-Auth"}`).as(s.admin.AccessToken), 422, []string{`"field":"client_id"`}, nil},
	})
}

// TestWhatCanBeDoneWithATokenForLess: a token that an application was given for something else neither shows nor ends its
// owner's other sessions.
func TestWhatCanBeDoneWithATokenForLess(t *testing.T) {
	s := newStack(t)
	shop := s.makeClient(`{"client_id":"shop","name":"Shop","audiences":["https://shop.example"]}`)
	foreign := get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)).with(shop.ClientID, shop.ClientSecret)).AccessToken
	read, nothing := s.login("alice", "read:profile").AccessToken, s.login("alice", "write:profile").AccessToken
	every := `{"all_sessions":true}`
	s.run([]scenario{
		{"ending all with a token for others", post("/auth/logout", every).as(foreign), 403, []string{`"insufficient_scope"`}, nil},
		{"with one for reading", post("/auth/logout", every).as(read), 403, nil, nil},
		{"or by the list", remove("/sessions").as(read), 403, nil, nil},
		{"or one by one", remove("/sessions/" + s.user.SessionID).as(read), 403, nil, nil},
		{"the list", fetch("/sessions").as(read), 200, nil, nil},
		{"the list with a token for writing", fetch("/sessions").as(nothing), 403, nil, nil},
		{"another password", post("/users/change-password", `{"current_password":"`+password+`","new_password":"`+newPassword+`"}`).as(read), 403, nil, nil},
		{"its own end", post("/auth/logout", "").as(foreign), 200, []string{`"sessions_terminated":1`}, nil},
	})

	if !s.active(s.user.AccessToken) {
		t.Error("a token for less ended another session")
	}
}
