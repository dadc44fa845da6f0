package httpapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// aboutOtherThings are the administrative paths under which nothing changes a person, a client or a group.
var aboutOtherThings = strings.Fields(`roles scopes providers settings look infrastructure webhooks keys saml cluster backup listeners authority ssh-authority
	center sites site-preview site-profiles site-reports site-review site-key`)

// withoutAction are the other routes that may name no action, and why.
var withoutAction = map[string]string{
	"POST configuration":          "each entry of the file is planned with its own action",
	"POST tokens/explain":         "it changes nothing",
	"POST access/preview":         "it changes nothing",
	"DELETE imports/{id}":         "it resets a cursor, and the imported rows stay",
	"POST clients/{id}/load-test": "it changes nothing of the client",

	"POST groups/{id}/confirm-members": "it doesn't change the group, and each member is changed with its own action",

	"POST organizations":        "access.MayChangeOrganization decides",
	"PATCH organizations/{id}":  "access.MayChangeOrganization decides",
	"DELETE organizations/{id}": "access.MayDeleteOrganization decides",
}

// TestRoutesNameTheirAction fails for a new route that changes something and has no Action, until somebody says why it needs none.
func TestRoutesNameTheirAction(t *testing.T) {
	for _, r := range httpapi.Routes() {
		path, administrative := strings.CutPrefix(r.Path, "/api/v1/admin/")
		if r.Method == "GET" || strings.HasSuffix(r.Path, "/.search") || !(administrative || strings.HasPrefix(r.Path, "/scim/")) {
			continue
		}

		first, _, _ := strings.Cut(path, "/")
		excused := withoutAction[r.Method+" "+path] != "" || (slices.Contains(aboutOtherThings, first) && !strings.HasSuffix(r.Permission, ":users"))
		switch action := access.Action(r.Action); {
		case action == "" && !excused:
			t.Errorf("%s %s names no action: set Action in its route, and ask access.MayActFor", r.Method, r.Path)
		case action != "" && !slices.Contains(access.Actions(), action):
			t.Errorf("%s %s names the unknown action %s", r.Method, r.Path, action)
		case action != "" && administrative && r.Permission != action.Scope():
			t.Errorf("%s %s chooses the scope %s, but its action needs %s", r.Method, r.Path, r.Permission, action.Scope())
		}
	}
}

// asOperator sends requests that must succeed.
func (s *stack) asOperator(calls ...call) {
	s.t.Helper()
	for _, c := range calls {
		if a := s.do(s.operator, c); a.status >= 300 {
			s.t.Fatalf("%s %s: %d %s", c.method, c.path, a.status, a.body)
		}
	}
}

// limited creates an administrator with these scopes, and returns their token.
func (s *stack) limited(name string, scopes ...string) string {
	s.t.Helper()
	s.asOperator(post("/admin/roles", fmt.Sprintf(`{"name":%q,"scopes":["%s"]}`, name, strings.Join(scopes, `","`))))
	return s.makeUser(name, name)
}

func (s *stack) makeFinance() {
	s.asOperator(
		post("/admin/scopes", `{"name":"read:payroll"}`), post("/admin/roles", `{"name":"payroll","scopes":["read:payroll"]}`),
		post("/admin/groups", `{"name":"Finance"}`), post("/admin/groups", `{"name":"Interns"}`),
		post("/admin/clients", `{"client_id":"minio","name":"M","claims":{"policy":{"from":"attributes.policy"}}}`),
	)
}

// TestRoutesAgreeWithAllowedActions: a route refuses exactly when its action is missing from the row's allowed_actions. So no route
// has a guard of its own, and the console's buttons are right.
func TestRoutesAgreeWithAllowedActions(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	s.asOperator(patch("/admin/settings", `{"settings":{"KEYSTONE_PUBLIC_URL":"https://auth.example.org"}}`))
	reads := []string{"read:users", "read:clients", "read:roles"}
	actors := map[string]string{}
	for name, scopes := range map[string][]string{
		"writer": {"write:users", "write:clients", "write:roles"}, "desk": {"admin:users"}, "apps": {"admin:clients"}, "grouper": {"admin:roles"},
		"most": {"admin:users", "admin:clients", "admin:roles", "admin:scopes"},
	} {
		actors[name] = s.limited(name, slices.Concat(scopes, reads)...)
	}

	actors["full"] = s.makeUser("full", "admin")
	targets := map[string][]string{
		"users": {
			`{"username":%q,"without_password":true}`, `{"username":%q,"without_password":true,"groups":["Finance"]}`,
			`{"username":%q,"without_password":true,"attributes":{"policy":"consoleAdmin"}}`, `{"username":%q,"without_password":true,"roles":["admin"]}`,
		},
		"clients": {
			`{"client_id":%q,"name":"C"}`, `{"client_id":%q,"name":"C","scopes":["read:payroll"]}`,
			`{"client_id":%q,"name":"C","allowed_groups":["Finance"]}`, `{"client_id":%q,"name":"C","scopes":["admin:backup"]}`,
		},
		"groups": {`{"name":%q}`, `{"name":%q,"roles":["admin"]}`},
	}

	serial, seen := 0, map[string]map[bool]bool{}
	for _, r := range httpapi.Routes() {
		kind, rest, hasTarget := strings.Cut(strings.TrimPrefix(r.Path, "/api/v1/admin/"), "/{id}")
		if r.Action == "" || !hasTarget || targets[kind] == nil {
			continue
		}

		seen[r.Method+" "+r.Path] = map[bool]bool{}
		for _, target := range targets[kind] {
			for actor, token := range actors {
				serial++
				name := fmt.Sprint("target", serial)
				s.asOperator(post("/admin/"+kind, fmt.Sprintf(target, name)))
				var row struct {
					Allowed []string `json:"allowed_actions"`
				}

				must(t, json.Unmarshal([]byte(s.do(s.public, fetch("/admin/"+kind+"/"+name).as(token)).body), &row))
				c := call{method: r.Method, path: "/api/v1/admin/" + kind + "/" + name + pathIDs.Replace(rest)}.as(token)
				if r.HasBody {
					c.json = harmlessBody(s, r, kind, name)
				}

				a, allowed := s.do(s.public, c), slices.Contains(row.Allowed, r.Action)
				if seen[r.Method+" "+r.Path][allowed] = true; allowed == (a.status == 403) {
					t.Errorf("%s %s by %s for %s: allowed_actions has %s: %t, but the answer is %d %s", r.Method, r.Path, actor, target, r.Action, allowed, a.status, a.body)
				}
			}
		}
	}

	for route, outcomes := range seen {
		if len(outcomes) < 2 {
			t.Errorf("%s was not both allowed and refused", route)
		}
	}
}

var pathIDs = strings.NewReplacer("{key_id}", iam.NewID().String(), "{factor_id}", iam.NewID().String(), "{client_id}", "minio")

// harmlessBody returns a valid body that needs no more than the route's own action.
func harmlessBody(s *stack, r httpapi.RouteInfo, kind, name string) string {
	switch {
	case strings.HasSuffix(r.Path, "/api-keys"):
		return `{"name":"script"}`
	case strings.HasSuffix(r.Path, "/roles"):
		return `{"roles":[]}`
	case strings.HasSuffix(r.Path, "/members"):
		return `{"remove":["alice"]}`
	case r.Method == "PUT" && r.Action == string(access.UpdateClient):
		return s.do(s.operator, fetch("/admin/"+kind+"/"+name)).body
	}
	return `{}`
}

// TestKeyNeedsWhatPasswordNeeds: every way into somebody's account is refused for the same reasons, which the refusal names.
func TestKeyNeedsWhatPasswordNeeds(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	desk := s.limited("desk", "admin:users")
	s.asOperator(
		post("/admin/users", `{"username":"grace","first_name":"Grace","last_name":"Hill","without_password":true,"groups":["Finance"]}`),
		post("/admin/users", `{"username":"paula","without_password":true,"roles":["payroll"]}`),
		post("/admin/users", `{"username":"otto","without_password":true,"attributes":{"policy":"consoleAdmin"}}`),
		post("/admin/users", `{"username":"plain","without_password":true,"attributes":{"floor":"3"}}`),
	)

	rows := []scenario{
		{"the words", post("/admin/users/grace/reset-password", "").as(desk), 403, []string{
			"t reset Grace Hill", `s password, because that could let you gain this person's access. This person is in the group \"Finance\", and you are not in that group yourself. Non-members need the scope admin:roles to do this. Ask an administrator who has that scope.`,
		}, nil},
		{"nothing to gain", post("/admin/users/plain/api-keys", `{"name":"script"}`).as(desk), 201, nil, nil},
	}
	for name, reason := range map[string]string{"grace": `group \"Finance\"`, "paula": "read:payroll", "otto": `attribute \"policy\"`, "desk": "your own account"} {
		at := "/admin/users/" + name
		for _, c := range []call{
			post(at+"/api-keys", `{"name":"script"}`), post(at+"/reset-password", ""), post(at+"/setup-code", ""), remove(at + "/factors"), patch(at, `{"email":"mine@example.com"}`),
		} {
			rows = append(rows, scenario{"by the help desk", c.as(desk), 403, []string{`"forbidden"`, reason}, nil})
		}
	}

	s.run(append(rows, scenario{"lifting a block gives access back", remove("/admin/users/grace/block").as(desk), 403, []string{`group \"Finance\"`}, nil}))
}

func TestMappedAttributesAreRights(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	desk, both := s.limited("desk", "admin:users"), s.limited("both", "admin:users", "admin:roles")
	s.asOperator(
		post("/admin/clients", `{"client_id":"https://sp.example","name":"S","redirect_uris":["https://sp.example/acs"],"saml":{"attributes":{"memberOf":"nickname"}}}`),
		patch("/admin/clients/minio", `{"is_active":false}`), patch("/admin/users/desk", `{"attributes":{"policy":"readonly"}}`),
	)

	set := func(name, attributes string) call {
		return patch("/admin/users/"+name, `{"attributes":`+attributes+`}`)
	}

	policy := []string{`application \"minio\"`, `attribute \"policy\"`}
	s.run([]scenario{
		{"their own", set("desk", `{"policy":"consoleAdmin"}`).as(desk), 403, policy, nil},
		{"removing their own", set("desk", `{}`).as(desk), 403, policy, nil},
		{"somebody else's", set("bob", `{"policy":"consoleAdmin"}`).as(desk), 403, policy, nil},
		{"a new user's", post("/admin/users", `{"username":"fresh","without_password":true,"attributes":{"policy":"consoleAdmin"}}`).as(desk), 403, policy, nil},
		{"one that SAML maps", set("bob", `{"nickname":"Admins"}`).as(desk), 403, []string{`attribute \"nickname\"`}, nil},
		{"one that nobody maps", set("desk", `{"policy":"readonly","floor":"3"}`).as(desk), 200, nil, nil},
		{"the value that they have", set("bob", `{"policy":"readonly"}`).as(desk), 200, nil, nil},
		{"with admin:roles", set("bob", `{"policy":"consoleAdmin"}`).as(both), 200, nil, nil},
		{"one that stays", set("bob", `{"policy":"consoleAdmin","floor":"4"}`).as(desk), 200, nil, nil},
		{"taking it away", set("bob", `{}`).as(desk), 200, nil, nil},
	})
}

func TestAccessRulesAndMappingsAreRights(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	apps, both := s.limited("apps", "admin:clients"), s.limited("both", "admin:clients", "admin:users")
	saml := func(id, part string) call {
		return post("/admin/clients", `{"client_id":"`+id+`","name":"S","first_party":false,"redirect_uris":["https://sp.example/acs"],"saml":`+part+`}`)
	}

	s.asOperator(
		post("/admin/clients", `{"client_id":"books","name":"B","allowed_groups":["Finance"],"allowed_roles":["payroll"],"second_factor":true}`),
		post("/admin/clients", `{"client_id":"site","name":"W","first_party":true,"redirect_uris":["https://site.example/.keystone/callback"]}`),
		post("/admin/clients", `{"client_id":"few","name":"F","token_roles":["user"]}`),
		saml("sp", `{"attributes":{"memberOf":"groups"}}`),
	)

	var rows []scenario
	for _, c := range []call{
		patch("/admin/clients/books", `{"allowed_groups":[],"allowed_roles":[]}`), patch("/admin/clients/books", `{"allowed_groups":null,"allowed_roles":null}`),
		patch("/admin/clients/books", `{"allowed_groups":["Interns"]}`), patch("/admin/clients/books", `{"allowed_roles":["payroll","user"]}`),
		patch("/admin/clients/site", `{"open_paths":["/reports/"]}`),
		patch("/admin/clients/site", `{"keycloak_tokens":true}`), patch("/admin/clients/site", `{"service_roles":["payroll"]}`),
		patch("/admin/clients/site", `{"role_names":{"user":{"name":"admin"}}}`),
		patch("/admin/clients/few", `{"token_roles":["payroll","user"]}`), patch("/admin/clients/few", `{"token_roles":[]}`),
		patch("/admin/clients/books", `{"second_factor":false}`), remove("/admin/clients/books"), remove("/admin/clients/minio"), remove("/admin/clients/sp"),
		patch("/admin/clients/sp", `{"saml":{"attributes":{"memberOf":"given_name"}}}`), patch("/admin/clients/sp", `{"saml":{}}`),
		patch("/admin/clients/sp", `{"saml":{"attributes":{"memberOf":"groups"},"name_id":"username"}}`), saml("other", `{"attributes":{"memberOf":"given_name"}}`),
		post("/admin/configuration", `{"configuration":{"clients":[{"client_id":"books","name":"B"}]}}`),
	} {
		token := apps
		if strings.HasSuffix(c.path, "/configuration") {
			token = s.limited("pipeline", "admin:clients", "read:cluster")
		}
		rows = append(rows, scenario{"with admin:clients alone", c.as(token), 403, []string{"both admin:clients and admin:users"}, nil})
	}

	s.run(append(rows,
		scenario{"admitting fewer", patch("/admin/clients/books", `{"allowed_roles":[]}`).as(apps), 200, nil, nil},
		scenario{"a first limit", patch("/admin/clients/minio", `{"allowed_groups":["Finance"],"second_factor":true}`).as(apps), 200, nil, nil},
		scenario{"the usual attributes", saml("plain", `{}`).as(apps), 201, nil, nil},
		scenario{"opening", patch("/admin/clients/books", `{"allowed_groups":[]}`).as(both), 200, nil, nil},
		scenario{"a mapping", patch("/admin/clients/sp", `{"saml":{"attributes":{"memberOf":"given_name"}}}`).as(both), 200, nil, nil},
	))
}

// Otherwise an administrator could keep a membership that ends, by giving it to a second account.
func TestTemporaryMembershipIsNotPassedOn(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	s.limited("desk", "admin:users")
	const end = `"2099-01-01T00:00:00Z"`
	s.asOperator(
		post("/admin/roles", `{"name":"editor"}`), patch("/admin/users/desk", `{"roles":["desk","editor"],"role_ends":{"editor":`+end+`}}`),
		patch("/admin/groups/Finance/members", `{"add":["desk"],"until":`+end+`}`), patch("/admin/groups/Interns/members", `{"add":["desk"]}`),
	)

	desk, limited := s.login("desk", "").AccessToken, []string{"only for a limited time"}
	limitedRole := []string{`the role \"editor\", because you have that role yourself only for a limited time`}
	s.run([]scenario{
		{"a group", patch("/admin/groups/Finance/members", `{"add":["bob"]}`).as(desk), 403, limited, nil},
		{"a role", patch("/admin/users/bob", `{"roles":["editor"]}`).as(desk), 403, limitedRole, nil},
		{"a group without an end", patch("/admin/groups/Interns/members", `{"add":["bob"]}`).as(desk), 200, nil, nil},
	})
}

func TestImportGivesNothingToGroupOfSameName(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/providers", `{"kind":"github","client_id":"x"}`), post("/admin/groups", `{"name":"Admins","provider":"github","external_id":"squatted"}`))
	batch := func(source, more string) api.ImportResponse {
		body := fmt.Sprintf(`{"source":%q,"after":"","cursor":"1","on_conflict":"skip","groups":[{"id":%q,"name":"Admins","roles":["admin"]%s}]}`, source, iam.NewID(), more)
		return decoded[api.ImportResponse](t, s.do(s.operator, post("/admin/import", body)))
	}

	roles := func() []string { return decoded[api.Group](t, s.do(s.operator, fetch("/admin/groups/Admins"))).Roles }
	if got := batch("one", ""); got.Refused != 1 || len(roles()) > 0 {
		t.Errorf("the provider's group has the roles %v after %+v", roles(), got)
	}
	if got := batch("two", `,"provider":"github","external_id":"squatted"`); got.Refused != 0 || len(roles()) != 1 {
		t.Errorf("the group that was named by its key has the roles %v after %+v", roles(), got)
	}
}
