//go:build clusters

package accessmodel

import (
	"context"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// The names that requests draw from. The first two of each kind exist when a sequence begins.
var (
	userNames   = []string{"ann", "bob", "cem", "limited"}
	roleNames   = []string{"red", "green", "blue"}
	clientNames = []string{"one", "two", "three"}
	groupNames  = []string{"North", "South"}
	policies    = []string{"readonly", "consoleAdmin"} // values of the attribute policy
	someScopes  = []string{orders, orders, "read:events", "read:users", "admin:users", "admin:clients", "admin:audit", "admin:backup"}
	someGrants  = []string{iam.GrantClientCredentials, iam.GrantPassword, iam.GrantDeviceCode, iam.GrantTokenExchange}

	settingValues = map[string][]string{ // the first is the one to begin with
		"DEFAULT_USER_ROLE":           {"user", "red", "green", "admin"},
		"KEYSTONE_REGISTRATION":       {"off", "open"},
		"KEYSTONE_SECOND_FACTOR":      {"optional", "required"},
		"KEYSTONE_AUDIT_KEEP_COUNT":   {"1000000", "500000"},
		"KEYSTONE_AUDIT_KEEP_DAYS":    {"400", "1"},
		"MAX_LOGIN_ATTEMPTS":          {"5", "50"},
		"KEYSTONE_KNOWN_DEVICE_DAYS":  {"0", "30"},
		"ACCESS_TOKEN_EXPIRE_MINUTES": {"30", "600"},
		"KEYSTONE_CLIENT_SCOPES":      {"", orders},
	}
)

// administration is one sequence of changes by an administrator with some of the rights.
type administration struct {
	*site
	rt        *rapid.T
	ctx       context.Context
	as        *client.Client
	upstream  string // host and port that providers name
	takenOver string // see rights.violations

	made   []madeCredential // by the administrator, for others
	linked bool             // the user remote is linked to the provider acme
}

// TestLimitedAdministrators: whatever an administrator's requests achieve, nobody ends up with rights above the administrator's own,
// nobody keeps a provider's groups without the provider, and nothing that the administrator made outlives their lock-down.
func TestLimitedAdministrators(t *testing.T) {
	s := startEmptySite(t, nil)
	succeed(t)(s.operator.CreateUser(t.Context(), api.CreateUserRequest{
		Username: "root",
		Password: testcluster.Password,
		Roles:    []string{"admin"},
	}))

	s.letProviderFillGroup()
	seen := s.outcomes
	upstream := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(upstream.Close)
	checkSequences(t, 40, func(rt *rapid.T) {
		a := &administration{site: s, rt: rt, ctx: t.Context(), upstream: upstream.Listener.Addr().String()}
		a.reset()
		own := a.populate()
		before := a.look()
		rt.Repeat(map[string]func(*rapid.T){"change": func(*rapid.T) {
			name := pick(rt, "change", sortedKeys(changes)...)
			a.takenOver = ""
			_, err := changes[name](a)
			rt.Logf("%s: %v", name, err)
			after := a.look()
			switch {
			case err == nil:
				if all := own.violations(before, after, a.takenOver); len(all) > 0 {
					rt.Fatalf("with %v:\n%s", own, strings.Join(all, "\n"))
				}
			case !isRefusal(err) || !reflect.DeepEqual(before, after):
				rt.Fatalf("the request failed, or changed something although it was refused: %v", err)
			}

			seen.count(name, err == nil)
			before = after
			if name == "disable the provider of a group" || name == "remove a provider link" {
				a.checkProviderGroup()
				a.perhapsRestoreProvider()
				before = a.look()
			}
		}})

		a.checkLockDown()
	})

	seen.requireBoth(t)
}

func (a *administration) must(_ any, err error) {
	a.rt.Helper()
	if err != nil {
		a.rt.Fatal(err)
	}
}

func (a *administration) list() ([]api.User, []api.Client, []api.Role, []api.Provider, map[string]string) {
	users, err := a.operator.Users(a.ctx, client.UserQuery{})
	a.must(nil, err)
	clients, err := a.operator.Clients(a.ctx, client.ListQuery{})
	a.must(nil, err)
	roles, err := a.operator.Roles(a.ctx, client.ListQuery{})
	a.must(nil, err)
	providers, err := a.operator.Providers(a.ctx)
	a.must(nil, err)
	settings, err := a.operator.Settings(a.ctx)
	a.must(nil, err)
	values := map[string]string{}
	for _, s := range settings.Settings {
		values[s.Name] = s.Value
	}
	return users.Users, clients.Clients, roles.Roles, providers.Providers, values
}

func (a *administration) look() configuration { return describe(a.list()) }

// reset removes what the sequence before has left.
func (a *administration) reset() {
	first := map[string]*string{}
	for name, values := range settingValues {
		first[name] = &values[0]
	}

	a.must(a.operator.ChangeSettings(a.ctx, first))
	users, clients, roles, providers, _ := a.list()
	for _, u := range slices.DeleteFunc(users, func(u api.User) bool { return u.Username == "root" }) {
		a.must(nil, a.operator.DeleteUser(a.ctx, u.ID))
	}

	for _, c := range clients {
		a.must(nil, a.operator.DeleteClient(a.ctx, c.ClientID))
	}

	groups, err := a.operator.Groups(a.ctx, client.ListQuery{})
	a.must(nil, err)

	for _, g := range slices.Backward(groups.Groups) { // South can be inside North
		if g.Name != providerGroup {
			a.must(nil, a.operator.DeleteGroup(a.ctx, g.ID))
		}
	}

	for _, r := range slices.DeleteFunc(roles, func(r api.Role) bool {
		return slices.Contains([]string{"admin", "user", "service", "support", "audit-reader", providerRole}, r.Name)
	}) {
		a.must(nil, a.operator.DeleteRole(a.ctx, r.ID))
	}

	for _, p := range slices.DeleteFunc(providers, func(p api.Provider) bool { return p.Name == "acme" }) {
		a.must(nil, a.operator.DeleteProvider(a.ctx, p.ID))
	}
}

// populate makes a random configuration and the administrator, and returns the administrator's rights.
func (a *administration) populate() (own rights) {
	for _, resource := range []string{"users", "clients", "roles"} {
		own = append(own, pick(a.rt, resource, "admin:", "admin:", "write:")+resource)
	}
	own = slices.Concat(own, []string{"admin:cluster"}, a.some("more rights", orders, "admin:scopes", "admin:permissions", "admin:audit", "admin:tokens"))
	a.must(a.operator.CreateRole(a.ctx, api.RoleRequest{Name: "limited", Scopes: own}))
	for _, name := range groupNames {
		a.must(a.operator.CreateGroup(a.ctx, api.GroupSpec{Name: api.To(name)}))
	}
	a.as = a.operator
	a.must(a.createUser("limited", []string{"limited"}))
	tokens, err := a.public.Login(a.ctx, api.TokenRequest{Username: "limited", Password: testcluster.Password})
	a.must(nil, err)

	for _, name := range roleNames[:2] {
		a.must(a.createRole(name))
	}
	for i := range 2 {
		a.must(a.createUser(userNames[i], roleNames[i:i+1]))
		a.must(a.createClient(clientNames[i]))
	}
	a.must(a.operator.CreateClient(a.ctx, api.CreateClientRequest{
		ClientID: "sp",
		Name:     "SP",
		SignIn:   api.SignIn{RedirectURIs: []string{callback}},
		SAML:     a.samlMapping(),
	}))
	a.must(a.operator.CreateClient(a.ctx, api.CreateClientRequest{
		ClientID: "service",
		Name:     "Service",
		Scopes:   a.some("scopes", someScopes...),
	}))
	a.must(a.createProvider("oidc"))
	a.must(a.operator.CreateUser(a.ctx, api.CreateUserRequest{Username: "remote", Password: testcluster.Password}))
	a.restoreProvider()
	a.must(a.operator.ChangeSettings(a.ctx, map[string]*string{"DEFAULT_USER_ROLE": new(pick(a.rt, "default role", "user", "user", "red"))}))
	a.as = a.public.WithToken(tokens.AccessToken)
	return own
}

// some draws up to two of the options.
func (a *administration) some(label string, options ...string) []string {
	all := []string{}
	for range pick(a.rt, "number of "+label, 0, 1, 1, 2) {
		all = append(all, pick(a.rt, label, options...))
	}
	return slices.Compact(all)
}

func (a *administration) name(among []string) string { return pick(a.rt, "name", among...) }

func (a *administration) roles() []string {
	return a.some("roles", append(roleNames, "user", "limited", "admin")...)
}

func (a *administration) createRole(name string) (any, error) {
	return a.as.CreateRole(a.ctx, api.RoleRequest{Name: name, Scopes: a.some("scopes", someScopes...)})
}

func (a *administration) createUser(name string, roles []string) (any, error) {
	return a.as.CreateUser(a.ctx, api.CreateUserRequest{
		Username:      name,
		Email:         name + "@example.org",
		Password:      testcluster.Password,
		Roles:         roles,
		IsVerified:    flip(a.rt, "verified"),
		Groups:        pick(a.rt, "groups", nil, nil, groupNames[:1], groupNames[1:]),
		ProfileChange: api.ProfileChange{Attributes: pick(a.rt, "attributes", nil, a.attributes())},
	})
}

// attributes draws one of which a claim or a SAML attribute may be made, or none.
func (a *administration) attributes() *map[string]string {
	name := pick(a.rt, "attribute", "policy", "policy", "nickname", "")
	if name == "" {
		return &map[string]string{}
	}
	return &map[string]string{name: a.name(policies)}
}

func (a *administration) claims() api.Patch[map[string]api.Claim] {
	return api.To(pick(a.rt, "claims", map[string]api.Claim{}, map[string]api.Claim{"policy": {From: "attributes.policy"}}))
}

func (a *administration) samlMapping() *api.SAML {
	return &api.SAML{Attributes: map[string]string{"memberOf": pick(a.rt, "memberOf", "groups", "given_name", "nickname")}}
}

func (a *administration) createClient(name string) (any, error) {
	r := api.CreateClientRequest{
		ClientID:  name,
		Name:      name,
		Scopes:    a.some("scopes", someScopes...),
		Audiences: a.some("audiences", "stock", "depot"),
	}
	if flip(a.rt, "signs people in") {
		r.RedirectURIs, r.FirstParty = []string{callback}, new(flip(a.rt, "first party"))
	} else {
		r.GrantTypes, r.IsTrusted = []string{pick(a.rt, "grant", someGrants...)}, pick(a.rt, "trusted", false, false, true)
	}

	r.AllowedGroups, r.Claims = api.To(a.some("allowed groups", groupNames...)), a.claims()
	return a.as.CreateClient(a.ctx, r)
}

func (a *administration) createProvider(kind string) (any, error) {
	r := api.ProviderRequest{Kind: kind, Issuer: "https://" + a.upstream, ProviderSettings: api.ProviderSettings{
		Title:        api.To("Company"),
		ClientID:     api.To("cn=keystone"),
		ClientSecret: api.To("secret"),
		Enabled:      api.To(flip(a.rt, "enabled")),
	}}
	if kind == "ldap" {
		r.Issuer, r.BaseDN, r.GroupRoles = "ldaps://"+a.upstream, api.To(baseDN), api.To([]string{"admin=" + buyersDN})
	} else {
		r.TrustMFA = api.To(flip(a.rt, "trust_mfa"))
	}
	return a.as.CreateProvider(a.ctx, r)
}

// takeOver draws the name of a user or client as whom the administrator can act if the request is granted.
func (a *administration) takeOver(kind string, among []string) string {
	name := a.name(among)
	a.takenOver = kind + " " + name
	return name
}
