package httpapi_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

const companyDirectory = `"kind":"ldap","issuer":"ldaps://127.0.0.1:1","client_id":"cn=reader,dc=example","client_secret":"x","base_dn":"dc=example"`

// configure makes one resource of each kind, and returns the id of the webhook.
func (s *stack) configure() string {
	root := s.admin.AccessToken
	s.makeClient(`{"client_id":"orders","name":"Orders","audiences":["stock","depot"],"allowed_ips":["10.0.0.0/8"],"access_token_lifetime":120}`)
	s.makeClient(`{"client_id":"wiki","name":"Wiki","client_type":"public","redirect_uris":["https://wiki.example/acs"],"saml":{"attributes":{"mail":"email"}}}`)
	s.makeApplication("shop", `,"requestable_scopes":["email"]`)
	get[api.Provider](s, post("/admin/providers", `{`+companyDirectory+`,"group_roles":["admin=cn=admins,dc=example"]}`).as(root))
	get[api.Provider](s, post("/admin/providers", `{"kind":"google","client_id":"a","client_secret":"b"}`).as(root))
	return get[api.WebhookSecret](s, post("/admin/webhooks", `{"url":"https://crm.example/hook"}`).as(root)).ID
}

func (s *stack) adminWith(scope string) string {
	return get[api.TokenResponse](s, post("/auth/token", fmt.Sprintf(`{"username":"root","password":%q,"scope":%q}`, password, scope))).AccessToken
}

// TestChangesNeedTheRightsTheyAffect tries each change with too few rights, and then with enough. "" stands for all.
func TestChangesNeedTheRightsTheyAffect(t *testing.T) {
	s := newStack(t, func(c *httpapi.Config) { c.Login.Federation = c.Site.SignIn.Federation })
	hook := "/admin/webhooks/" + s.configure()
	set := func(name, value string) call {
		return patch("/admin/settings", fmt.Sprintf(`{"settings":{%q:%q}}`, name, value))
	}

	const cluster, people, apps = "admin:cluster", "admin:cluster admin:users", "admin:clients admin:users"
	for _, c := range []struct {
		call           call
		tooFew, enough string
	}{
		{post("/admin/providers", `{"name":"other",`+strings.Replace(companyDirectory, ":1", ":2", 1)+`}`), people, ""},
		{patch("/admin/providers/ldap", `{"user_filter":"(uid=*)"}`), people, ""},
		{patch("/admin/providers/ldap", `{"base_dn":"dc=org"}`), people, ""},
		{patch("/admin/providers/ldap", `{"addresses":["ldaps://127.0.0.1:3"]}`), people, ""},
		{patch("/admin/providers/ldap", `{"addresses":["ldaps://127.0.0.1:3","ldaps://127.0.0.1:4"]}`), people, ""},
		{patch("/admin/providers/ldap", `{"group_base_dn":"dc=org"}`), people, ""},
		{post("/admin/providers/ldap/test?user=mira", ""), cluster, people},
		{patch("/admin/providers/ldap", `{"sign_up":true}`), people, ""},
		{patch("/admin/providers/ldap", `{"enabled":false}`), cluster, people},
		{patch("/admin/providers/ldap", `{"enabled":true}`), people, ""},
		{patch("/admin/providers/google", `{"title":"Work"}`), "read:cluster", cluster},
		{patch("/admin/providers/google", `{"client_secret":"c"}`), cluster, people},
		{patch("/admin/providers/google", `{"issuer":"https://127.0.0.1:1","client_secret":"d"}`), people, ""},
		{patch("/admin/providers/google", `{"issuer":"https://127.0.0.1:2"}`), people, ""},
		{post("/admin/providers/test?provider=google", `{"kind":"google","issuer":"https://127.0.0.1:3"}`), people, ""},
		{patch("/admin/providers/google", `{"organizations":["acme.example"],"domains":["acme.example"]}`), people, ""},
		{patch("/admin/providers/google", `{"issuer":"https://127.0.0.1:3","client_secret":"e"}`), people, ""},
		{patch("/admin/providers/google", `{"button":true}`), cluster, people},
		{patch("/admin/providers/google", `{"trust_mfa":true}`), people, ""},
		{call{method: "DELETE", path: v1 + "/admin/providers/google"}, people, ""},
		{post(hook+"/rotate-key", ""), cluster + " read:audit", cluster + " admin:audit"},
		{patch(hook, `{"enabled":false}`), cluster + " read:audit", cluster + " admin:audit"},
		{post(hook+"/replay", `{"after":1}`), cluster + " read:audit", cluster + " admin:audit"},
		{call{method: "DELETE", path: v1 + hook}, cluster + " read:audit", cluster + " admin:audit"},
		{post("/admin/clients", `{"name":"TV","grant_types":["`+iam.GrantDeviceCode+`"]}`), "admin:clients", apps},
		{post("/admin/clients", `{"name":"Relay","grant_types":["`+iam.GrantTokenExchange+`"]}`), "admin:clients", apps},
		{post("/admin/clients", `{"name":"TV","first_party":false,"audiences":["stock"],"grant_types":["`+iam.GrantDeviceCode+`"]}`), "admin:clients", apps},
		{patch("/admin/clients/orders", `{"description":"Sells"}`), "read:clients", "write:clients"},
		{patch("/admin/clients/orders", `{"audiences":["stock"]}`), "write:clients", "admin:clients"},
		{patch("/admin/clients/orders", `{"rate_limit_per_hour":1}`), "write:clients", "admin:clients"},
		{patch("/admin/clients/orders", `{"jwks_uri":"https://orders.example/keys"}`), "write:clients", "admin:clients"},
		{patch("/admin/clients/orders", `{"jwks":null}`), "read:clients", "write:clients"},
		{patch("/admin/clients/orders", `{"cache_lease":true}`), apps, "admin:clients " + cluster},
		{patch("/admin/clients/orders", `{"cache_lease":false}`), "write:clients", "admin:clients"},
		{post("/admin/clients", `{"name":"Cache","cache_lease":true}`), apps, "admin:clients " + cluster},
		{post("/admin/clients", `{"client_id":"nas","name":"NAS","protocol":"ldap"}`), "admin:clients", apps},
		{patch("/admin/clients/nas", `{"passwords":"device"}`), "admin:clients", apps},
		{patch("/admin/clients/nas", `{"is_active":false}`), "write:clients", "admin:clients"},
		{patch("/admin/clients/nas", `{"is_active":true}`), "admin:clients", apps},
		{post("/admin/clients/nas/rotate-secret", ""), "admin:clients", apps},
		{patch("/admin/clients/nas", `{"passwords":"alone"}`), apps, ""},
		{patch("/admin/roles/service", `{"second_factor":true}`), "write:roles", ""},
		{set("KEYSTONE_BRAND_NAME", "Acme"), "read:cluster", cluster},
		{set("KEYSTONE_AUDIT_KEEP_COUNT", "1"), cluster + " admin:audit", ""},
		{set("MAX_LOGIN_ATTEMPTS", "50"), cluster, people},
		{set("RATE_LIMIT_LOGIN", "off"), cluster, people},
		{set("RATE_LIMIT_API", "5000/minute"), cluster, people},
		{post("/admin/clients", `{"name":"Listener","audiences":["stock"]}`), "write:clients", "admin:clients"},
		{patch("/admin/clients/shop", `{"post_logout_redirect_uris":["https://shop.example/bye"]}`), "write:clients", "admin:clients"},
		{set("ACCESS_TOKEN_EXPIRE_MINUTES", "600"), cluster, cluster + " admin:tokens"},
		{set("KEYSTONE_KEY_ROTATION_DAYS", "400"), cluster, cluster + " admin:keys"},
		{set("KEYSTONE_SECOND_FACTOR", "required"), people, ""},
	} {
		refused, granted := s.do(s.public, c.call.as(s.adminWith(c.tooFew))), s.do(s.public, c.call.as(s.adminWith(c.enough)))
		if refused.status != 403 || granted.status/100 != 2 {
			t.Errorf("%s %s %s: %d with %q, and %d with %q: %s", c.call.method, c.call.path, c.call.json, refused.status, c.tooFew, granted.status, c.enough, granted.body)
		}
	}
}

func checkOwnSpec[R state.Row, S any](s *stack, kind resource.Kind[R, S], keys ...string) {
	for _, key := range keys {
		row, err := kind.Get(key)
		must(s.t, err)
		var spec S
		must(s.t, s.store.View(func(r *store.Reader) error { spec = kind.Spec(r, row); return nil }))
		plan, err := kind.Plan(s.t.Context(), iam.Permissions{All: true}, row, spec)
		must(s.t, err)
		must(s.t, kind.Apply(s.t.Context(), fsm.Origin{}, plan))

		if len(plan.Differences) > 0 {
			s.t.Errorf("%T %s differs from its own spec in %v", row, key, plan.Differences)
		}
	}
}

// TestNoDifferencesWriteNothing: a resource's own spec, a PUT of what GET returned and a refused request leave the log as it is.
func TestNoDifferencesWriteNothing(t *testing.T) {
	s := newStack(t)
	hook, resources, root := s.configure(), s.server.OAuth.Resources, s.admin.AccessToken
	before := s.log.Applied()
	checkOwnSpec(s, resources.Clients(), "orders", "wiki", "shop", "demo")
	checkOwnSpec(s, resources.Roles(), "admin", "user")
	checkOwnSpec(s, resources.Scopes(), "admin:users")
	checkOwnSpec(s, resources.Providers(), "ldap", "google")
	checkOwnSpec(s, resources.Webhooks(), hook)
	checkOwnSpec(s, resources.Settings(""), "")

	for _, path := range []string{"clients/orders", "clients/wiki", "clients/shop", "roles/admin", "scopes/admin:users"} {
		got := s.do(s.public, call{method: "GET", path: v1 + "/admin/" + path}.as(root))
		s.run([]scenario{{"PUT " + path, call{
			method: "PUT",
			path:   v1 + "/admin/" + path,
			json:   got.body,
		}.as(root), 200, nil, nil}})
	}

	s.run([]scenario{{"no key for a refused client", post("/admin/clients", `{"name":"","token_algorithm":"EdDSA"}`).as(root), 422, nil, nil}})
	if after := s.log.Applied(); after != before {
		t.Errorf("%d entries were written", after-before)
	}
}

// TestAuditedFields holds the column Audit of the tables to the audit log.
func TestAuditedFields(t *testing.T) {
	s := newStack(t)
	s.makeApplication("shop", "")
	get[api.Client](s, patch("/admin/clients/shop", `{"requestable_scopes":["email"]}`).as(s.admin.AccessToken))
	get[api.Client](s, patch("/admin/clients/shop", `{"requestable_scopes":[],"first_party":true,"is_trusted":true,"is_active":false,"scopes":["read:users"]}`).as(s.admin.AccessToken))
	get[api.Group](s, post("/admin/groups", `{"name":"Sales"}`).as(s.admin.AccessToken))
	get[api.Client](s, patch("/admin/clients/shop", `{"allowed_roles":["user"],"allowed_groups":["Sales"],"admit":["Sales"],"second_factor":true,"claims":{"team":"groups"},"allow_insecure_redirects":true,"open_paths":["/api/"]}`).as(s.admin.AccessToken))
	get[api.Client](s, patch("/admin/clients/shop", `{"workload":{"issuer":"https://platform.example","subject":"shop"}}`).as(s.admin.AccessToken))
	get[api.Client](s, patch("/admin/clients/shop", `{`+everyAssociation+`}`).as(s.admin.AccessToken))
	get[api.Role](s, post("/admin/roles", `{"name":"buyer"}`).as(s.admin.AccessToken))
	get[api.Client](s, patch("/admin/clients/shop", `{"keycloak_tokens":true,"limit_roles":true,"token_roles":["buyer"],"service_roles":["buyer"],
		"role_names":{"buyer":{"name":"Buyer"}},"allow_wildcard_redirects":true,"keep_sessions":true,"web_origins":["https://shop.example"],"default_scopes":["email"]}`).as(s.admin.AccessToken))

	get[api.Client](s, patch("/admin/clients/shop", `{"cache_lease":true}`).as(s.admin.AccessToken))
	get[api.Client](s, post("/admin/clients", `{"client_id":"nas","name":"NAS","protocol":"ldap","passwords":"device","linux":true,"sudo_group":"Sales"}`).as(s.admin.AccessToken))
	get[api.Client](s, post("/admin/clients", `{"client_id":"wifi","name":"Wi-Fi","protocol":"radius","allowed_ips":["192.0.2.0/24"],"radius":{"attributes":[{"vlan":20}]}}`).as(s.admin.AccessToken))
	s.makeClient(`{"client_id":"fx","name":"FX","protocol":"api","audiences":["https://fx.test"],"routes":["* /"]}`)
	log := s.do(s.operator, call{method: "GET", path: v1 + "/admin/audit?target=shop&per_page=100"}).body
	log += s.do(s.operator, call{method: "GET", path: v1 + "/admin/audit?target=fx"}).body
	log += s.do(s.operator, call{method: "GET", path: v1 + "/admin/audit?target=nas"}).body
	log += s.do(s.operator, call{method: "GET", path: v1 + "/admin/audit?target=wifi"}).body
	for _, f := range iam.ClientFields {
		if !strings.Contains(log, f.Audit) {
			t.Errorf("a change of %s wrote no entry %s", f.Name, f.Audit)
		}
	}
}

func TestEveryDocumentedScopeCanBeGiven(t *testing.T) {
	s := newStack(t)
	named := regexp.MustCompile(`\b(read|write|admin):(users|clients|roles|scopes|tokens|permissions|audit|keys|cluster|import|backup|events|profile)\b`)
	scopes := slices.Compact(slices.Sorted(slices.Values(named.FindAllString(string(theDocument()), -1))))
	role := get[api.Role](s, post("/admin/roles", `{"name":"all","scopes":["`+strings.Join(scopes, `","`)+`"]}`).as(s.admin.AccessToken))
	if !slices.Equal(role.Scopes, scopes) || !slices.Contains(scopes, "read:roles") {
		t.Errorf("the role holds %v of %v", role.Scopes, scopes)
	}
}

func TestRegisteredClientsFollowAdministrators(t *testing.T) {
	s := newStack(t)
	root := s.admin.AccessToken
	get[api.ClusterSettings](s, patch("/admin/settings", `{"settings":{"KEYSTONE_CLIENT_REGISTRATION":"open","KEYSTONE_CLIENT_SCOPES":"a b","KEYSTONE_CLIENT_RESOURCES":"https://a.example https://b.example"}}`).as(root))
	const metadata = `"redirect_uris":["https://app.example/cb"]}`
	made := get[api.ClientInformation](s, call{method: "POST", path: "/oauth2/register", json: `{` + metadata})
	path := "/admin/clients/" + made.ClientID
	const required = `"dpop_bound_access_tokens":true,"require_pushed_authorization_requests":true,"backchannel_logout_uri":"https://app.example/out"`
	s.run([]scenario{
		{"require", patch(path, `{`+required+`}`).as(root), 200, nil, nil},
		{"offer less", patch("/admin/settings", `{"settings":{"KEYSTONE_CLIENT_SCOPES":"a","KEYSTONE_CLIENT_RESOURCES":"https://a.example"}}`).as(root), 200, nil, nil},
		{"its own update", call{
			method: "PUT",
			path:   "/oauth2/register/" + made.ClientID,
			json:   `{"client_name":"New",` + metadata,
		}.as(made.AccessToken), 200, nil, nil},
		{"afterwards", call{
			method: "GET",
			path:   v1 + path,
		}.as(root), 200, append(strings.Split(required, ","), `"name":"New"`, `"requestable_scopes":["a"]`, `"audiences":["https://a.example"]`), nil},
	})
}
