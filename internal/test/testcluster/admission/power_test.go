//go:build clusters

package admission_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestPowerOverOthers tries each way around the limits of managers and administrators. The subtests share a cluster.
func TestPowerOverOthers(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	testwait.Poll(t, "the built-in roles are missing", func() error { return testcluster.ErrorOf(e.Leader().Operator().Role(t.Context(), iam.RoleSupport)) })
	run := func(name string, check func(*managedTeam)) {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{}).newManagedTeam()) })
	}
	for name, grant := range grantsForManager {
		run("token by "+name, func(m *managedTeam) { checkManagersClient(m, grant) })
	}

	for name, protect := range waysToProtect {
		run("invitation and "+name, func(m *managedTeam) { checkProtectedInvitation(m, protect) })
		run("removal and "+name, func(m *managedTeam) { checkProtectedRemoval(m, protect) })
		run("removal by a service and "+name, func(m *managedTeam) { checkRemovalByService(m, protect) })
	}

	run("exchange by a trusted client", checkExchangeGivesNoTrust)
	run("reserved name", checkReservedNameIsARight)
	run("second factor", checkFactorRule)
	run("temporary role", func(m *managedTeam) {
		checkTemporaryAdministrator(m, func(end *time.Time) api.UpdateUserRequest {
			return api.UpdateUserRequest{RoleEnds: &map[string]*time.Time{"admin": end}}
		})
	})

	run("temporary account", func(m *managedTeam) {
		checkTemporaryAdministrator(m, func(end *time.Time) api.UpdateUserRequest { return api.UpdateUserRequest{ExpiresAt: api.To(end)} })
	})
}

const profileScopes = "read:profile write:profile"

func (m *managedTeam) leadsPasswordGrant() bool {
	return m.grant(iam.GrantPassword, "username", m.lead, "password", testcluster.Password, "scope", profileScopes)()
}

func (v *visitor) exchanges(token string) bool {
	return v.grant(iam.GrantTokenExchange, "subject_token", token, "subject_token_type", oauth.TypeAccessToken)()
}

var grantsForManager = map[string]func(*managedTeam) bool{
	"password": (*managedTeam).leadsPasswordGrant,
	"refresh": func(m *managedTeam) bool {
		return m.leadsPasswordGrant() && m.grant(iam.GrantRefreshToken, "refresh_token", m.tokens.RefreshToken)()
	},
	"exchange": func(m *managedTeam) bool { return m.exchanges(testcluster.Login(m.t, m.node(), m.lead).AccessToken) },
	"silent code": func(m *managedTeam) bool {
		silent := strings.Replace(m.authorizeURL(), "scope=openid", "prompt=none&scope="+url.QueryEscape(profileScopes), 1)
		code := m.loginPage().LogIn(m.lead).Open(silent).Answered("code")
		return m.grant(iam.GrantAuthorizationCode, "code", code, "code_verifier", testcluster.Verifier)()
	},
	"device": func(m *managedTeam) bool {
		var d api.DeviceResponse
		m.send("/oauth2/device", "", url.Values{"client_id": {m.name}, "scope": {profileScopes}}, &d)
		m.opens(d.VerificationURI).Submit("user_code", d.UserCode).LogIn(m.lead).Submit("answer", "allow")
		m.catchUp()
		return m.grant(iam.GrantDeviceCode, "device_code", d.DeviceCode)()
	},
}

// allAnswer checks the codes of several requests. The empty code stands for success.
func (v *visitor) allAnswer(code string, answers map[string]error) {
	v.t.Helper()
	for name, err := range answers {
		if client.CodeOf(err) != code || (code == "" && err != nil) {
			v.t.Errorf("%s: got %v, want the code %q", name, err, code)
		}
	}
}

// managing calls each route that is open to managers.
func (m *managedTeam) managing(token string) map[string]error {
	ctx, as, invite := m.t.Context(), m.Leader().Client().WithToken(token), api.GroupInvitationRequest{Groups: []string{m.group}}
	invitation, err := m.operator.CreateGroupInvitation(ctx, invite)
	m.must(nil, err)
	request := func() string {
		name := "asker-" + iam.NewID().String()
		m.CreateUser(name, "user")
		made, err := m.as(name).RequestAccess(ctx, api.NewAccessRequest{Group: m.group})
		m.must(nil, err)
		return made.ID
	}

	return map[string]error{
		"add":         testcluster.ErrorOf(as.ChangeMembers(ctx, m.group, adding(m.name))),
		"remove":      testcluster.ErrorOf(as.ChangeMembers(ctx, m.group, api.MembersRequest{Remove: []string{m.name}})),
		"members":     testcluster.ErrorOf(as.GroupMembers(ctx, m.group, client.ListQuery{})),
		"invite":      testcluster.ErrorOf(as.CreateGroupInvitation(ctx, invite)),
		"invitations": testcluster.ErrorOf(as.GroupInvitations(ctx, client.ListQuery{})),
		"withdraw":    as.DeleteGroupInvitation(ctx, invitation.ID),
		"requests":    testcluster.ErrorOf(as.AccessRequests(ctx, client.ListQuery{})),
		"approve":     as.ApproveAccessRequest(ctx, request(), api.AccessApproval{}),
		"decline":     as.DeclineAccessRequest(ctx, request()),
	}
}

func checkManagersClient(m *managedTeam, grant func(*managedTeam) bool) {
	m.setRules(api.ClientOptions{AllowedGroups: just(m.leads)}) // a client that exchanges tokens loses them all when it loses a user
	for _, want := range []string{"insufficient_scope", ""} {
		m.changeClient(func(c *iam.Client) { c.Trusted = want == "" })
		if m.catchUp(); !grant(m) {
			m.t.Fatal(m.refusal)
		}
		m.allAnswer(want, m.managing(m.tokens.AccessToken))
	}
}

func checkExchangeGivesNoTrust(m *managedTeam) {
	m.must(m.operator.ChangeMembers(m.t.Context(), m.group, adding(m.lead)))
	trusted := m.newVisitor(m.t, wayIn{})
	trusted.changeClient(func(c *iam.Client) { c.Trusted = true })
	if m.catchUp(); !m.leadsPasswordGrant() || !trusted.exchanges(m.tokens.AccessToken) {
		m.t.Fatal(m.refusal, trusted.refusal)
	}
	m.allAnswer("insufficient_scope", m.managing(trusted.tokens.AccessToken))
}

func (m *managedTeam) changeTeam(spec api.GroupSpec) {
	m.must(m.operator.PatchGroup(m.t.Context(), m.group, spec))
}

func (m *managedTeam) otherGroup(suffix string, spec api.GroupSpec) string {
	spec.Name = api.To(m.name + " " + suffix)
	m.must(m.operator.CreateGroup(m.t.Context(), spec))
	return spec.Name.Value
}

// withScopes signs in a new user who has a role of the same name.
func (m *managedTeam) withScopes(suffix string, scopes ...string) *client.Client {
	name := m.name + "-" + suffix
	m.must(m.operator.CreateRole(m.t.Context(), api.RoleRequest{Name: name, Scopes: scopes}))
	m.CreateUser(name, "user", name)
	return m.as(name)
}

func just(name string) api.Patch[[]string] { return api.To([]string{name}) }

var waysToProtect = map[string]func(*managedTeam){
	"mark": func(m *managedTeam) { m.protect(m.group, true) },
	"parent": func(m *managedTeam) {
		m.changeTeam(api.GroupSpec{Parents: just(m.otherGroup("outer", api.GroupSpec{Protected: api.To(true)}))})
	},
	"managed group": func(m *managedTeam) {
		m.otherGroup("managed", api.GroupSpec{Protected: api.To(true), ManagedBy: just(m.group)})
	},
	"role": func(m *managedTeam) {
		m.must(m.operator.CreateRole(m.t.Context(), api.RoleRequest{Name: m.name, Protected: new(true)}))
		m.changeTeam(api.GroupSpec{Roles: just(m.name)})
	},
	"sudo": func(m *managedTeam) {
		hosts := api.CreateClientRequest{ClientID: m.name + "-hosts", Name: "Hosts"}
		hosts.Linux, hosts.SudoGroup = api.To(true), api.To(m.group)
		m.must(m.operator.CreateClient(m.t.Context(), hosts))
	},
}

func checkProtectedInvitation(m *managedTeam, protect func(*managedTeam)) {
	ctx, invite := m.t.Context(), api.GroupInvitationRequest{Groups: []string{m.group}}
	earlier, err := m.operator.CreateGroupInvitation(ctx, invite)
	m.must(nil, err)
	m.catchUp()
	opened := m.opens(earlier.URL)
	protect(m)
	m.allAnswer("forbidden", map[string]error{
		"manager":  testcluster.ErrorOf(m.asLead.CreateGroupInvitation(ctx, invite)),
		"operator": testcluster.ErrorOf(m.operator.CreateGroupInvitation(ctx, invite)),
	})

	opened.Submit("username", m.name+"-late", "display_name", "Late", "password", testcluster.Password)
	m.refuses("not_found", testcluster.ErrorOf(m.operator.User(ctx, m.name+"-late")))
	m.protect(m.group, false)
	m.opens(testcluster.Issuer+"/join").Submit("code", earlier.Code).Shows(`id="code-fault"`)
}

func checkProtectedRemoval(m *managedTeam, protect func(*managedTeam)) {
	ctx, removal := m.t.Context(), api.MembersRequest{Remove: []string{m.name}}
	m.must(m.operator.UpdateUser(ctx, m.name, api.UpdateUserRequest{Roles: &[]string{"user"}, Groups: &[]string{m.group}}))
	protect(m)

	for suffix, scopes := range map[string][]string{"desk": {"admin:users", "support:users"}, "people": {"admin:users"}} {
		as := m.withScopes(suffix, scopes...)
		m.allAnswer("forbidden", map[string]error{
			"remove": testcluster.ErrorOf(as.ChangeMembers(ctx, m.group, removal)),
			"shorten": testcluster.ErrorOf(as.ChangeMembers(ctx, m.group, api.MembersRequest{
				Add:   []string{m.name},
				Until: new(time.Now().Add(time.Minute)),
			})),
			"edit":      testcluster.ErrorOf(as.UpdateUser(ctx, m.name, api.UpdateUserRequest{Groups: &[]string{}})),
			"SCIM":      m.changeBySCIM(m.tokenOf(m.name+"-"+suffix), "remove", m.group, m.name),
			"off-board": testcluster.ErrorOf(as.OffboardUser(ctx, m.name)),
		})

		m.must(as.UpdateUser(ctx, m.name, api.UpdateUserRequest{IsActive: new(false)}))
	}

	m.must(m.operator.SetRoles(ctx, m.lead, []string{"user", iam.RoleSupport}))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.group, removal)))
	m.must(m.operator.SetRoles(ctx, m.lead, []string{"user"}))
	m.must(m.as(m.lead).ChangeMembers(ctx, m.group, removal))
}

// checkFactorRule relies on the visitor having an administrative scope.
func checkFactorRule(m *managedTeam) {
	ctx, limited := m.t.Context(), m.withScopes("roles", "admin:users", "admin:roles", "read:cluster")
	strict, own := m.otherGroup("strict", api.GroupSpec{Roles: just("guarded")}), m.otherGroup("own", api.GroupSpec{})
	m.changeTeam(api.GroupSpec{Parents: just(strict)})
	m.must(m.operator.ChangeMembers(ctx, own, adding(m.name)))
	request, err := m.as(m.name).RequestAccess(ctx, api.NewAccessRequest{Group: m.group})
	m.must(nil, err)
	m.groupPage().Submit("person", m.name, "for", "4h")
	m.allAnswer("forbidden", map[string]error{
		"add":            testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.group, adding(m.name))),
		"SCIM":           m.changeBySCIM(m.tokenOf(m.name+"-roles"), "add", strict, m.name),
		"apply":          applyGroup(ctx, limited, own, "guarded"),
		"approve":        m.asLead.ApproveAccessRequest(ctx, request.ID, api.AccessApproval{}),
		"group's role":   testcluster.ErrorOf(limited.PatchGroup(ctx, own, api.GroupSpec{Roles: just("guarded")})),
		"group's parent": testcluster.ErrorOf(limited.PatchGroup(ctx, own, api.GroupSpec{Parents: just(strict)})),
		"role":           testcluster.ErrorOf(limited.PatchRole(ctx, "auditor", api.PatchRoleRequest{SecondFactor: api.To(true)})),
	})

	m.must(nil, m.asLead.DeclineAccessRequest(ctx, request.ID))
	m.must(m.operator.ChangeMembers(ctx, m.group, adding(m.name)))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.group, api.MembersRequest{Remove: []string{m.name}})))
	m.CreateUser(m.name+"-plain", "user")
	m.must(m.asLead.ChangeMembers(ctx, m.group, adding(m.name+"-plain")))
}

func checkTemporaryAdministrator(m *managedTeam, ending func(*time.Time) api.UpdateUserRequest) {
	ctx, end := m.t.Context(), new(time.Now().Add(time.Hour).Truncate(time.Second)) // memberships end at whole seconds
	admins := m.otherGroup("admins", api.GroupSpec{Roles: just("admin")})
	inner := m.otherGroup("inner", api.GroupSpec{Parents: just(admins)})
	m.CreateUser(m.name+"-root", "admin")
	m.must(m.operator.CreateRole(ctx, api.RoleRequest{Name: m.name}))
	m.must(m.operator.SetRoles(ctx, m.lead, []string{"user", "admin", m.name}))
	limit := ending(end)
	m.must(m.operator.UpdateUser(ctx, m.lead, limit))
	as, provider := m.as(m.lead), api.ProviderRequest{Kind: "google"}
	provider.ClientID, provider.TrustEmail = api.To("mine"), api.To(true)

	if limit.RoleEnds != nil { // a membership can't outlast an account that expires
		m.allAnswer("forbidden", map[string]error{
			"join":            testcluster.ErrorOf(as.ChangeMembers(ctx, admins, adding(m.lead))),
			"join a subgroup": testcluster.ErrorOf(as.ChangeMembers(ctx, inner, adding(m.lead))),
			"join protected":  testcluster.ErrorOf(as.ChangeMembers(ctx, m.otherGroup("root", api.GroupSpec{Protected: api.To(true)}), adding(m.lead))),
			"own groups":      testcluster.ErrorOf(as.UpdateUser(ctx, m.lead, api.UpdateUserRequest{Groups: &[]string{admins}})),
		})
	}

	m.allAnswer("forbidden", map[string]error{
		"SCIM":  m.changeBySCIM(m.tokenOf(m.lead), "add", inner, m.name),
		"apply": applyGroup(ctx, as, m.leads, "admin"),
		"import": testcluster.ErrorOf(as.Import(ctx, api.ImportRequest{
			Source:     m.name,
			Cursor:     "1",
			OnConflict: "fail",
		})),
		"reserved name": testcluster.ErrorOf(as.UpdateUser(ctx, m.name, allowing("root"))),
		"add another":   testcluster.ErrorOf(as.ChangeMembers(ctx, inner, adding(m.name))),
		"add for longer": testcluster.ErrorOf(as.ChangeMembers(ctx, admins, api.MembersRequest{
			Add:   []string{m.name},
			Until: new(end.Add(time.Second)),
		})),
		"group's role":   testcluster.ErrorOf(as.PatchGroup(ctx, m.leads, api.GroupSpec{Roles: just("admin")})),
		"group's parent": testcluster.ErrorOf(as.PatchGroup(ctx, m.leads, api.GroupSpec{Parents: just(inner)})),
		"mapped group": testcluster.ErrorOf(as.PatchGroup(ctx, admins, api.GroupSpec{
			Provider:   api.To("acme"),
			ExternalID: api.To(m.name),
		})),
		"role's scope": testcluster.ErrorOf(as.PatchRole(ctx, m.name, api.PatchRoleRequest{Scopes: just("admin:users")})),
		"second account": testcluster.ErrorOf(as.CreateUser(ctx, api.CreateUserRequest{
			Username:        m.name + "-2",
			WithoutPassword: true,
			Roles:           []string{"admin"},
		})),
		"reset link": testcluster.ErrorOf(as.CreateSetupLink(ctx, m.name+"-root", api.SetupLinkRequest{})),
		"API key":    testcluster.ErrorOf(as.CreateAPIKey(ctx, client.KeyOwner{User: m.name + "-root"}, api.APIKeyRequest{Name: "key"})),
		"client": testcluster.ErrorOf(as.CreateClient(ctx, api.CreateClientRequest{
			ClientID: m.name + "-2",
			Name:     "Mine",
			Scopes:   []string{"admin:users"},
		})),
		"default role": testcluster.ErrorOf(as.ChangeSettings(ctx, map[string]*string{"DEFAULT_USER_ROLE": new("auditor")})),
		"provider":     testcluster.ErrorOf(as.CreateProvider(ctx, provider)),
	})

	m.must(as.ChangeMembers(ctx, admins, api.MembersRequest{Add: []string{m.name}, Until: end}))
	m.must(as.CreateUser(ctx, api.CreateUserRequest{
		Username:        m.name + "-3",
		WithoutPassword: true,
		Groups:          []string{m.group},
	}))

	m.must(as.CreateSetupLink(ctx, m.name+"-3", api.SetupLinkRequest{}))
}

func (m *managedTeam) tokenOf(name string) string {
	return testcluster.Login(m.t, m.Leader(), name).AccessToken
}

// changeBySCIM adds or removes a member. SCIM's errors have no codes, so status 403 comes back as "forbidden".
func (m *managedTeam) changeBySCIM(token, op, group, member string) error {
	g, err := m.operator.Group(m.t.Context(), group)
	m.must(nil, err)
	u, err := m.operator.User(m.t.Context(), member)
	m.must(nil, err)
	body := fmt.Sprintf(`{"Operations":[{"op":%q,"path":"members","value":[{"value":%q}]}]}`, op, u.ID)
	status, text := sendSCIM(m.t, m.Leader(), token, http.MethodPatch, "/Groups/"+g.ID, body)
	switch {
	case status == http.StatusForbidden:
		return &client.Error{Code: "forbidden"}
	case status > 299:
		return fmt.Errorf("%d %s", status, text)
	}
	return nil
}

func applyGroup(ctx context.Context, as *client.Client, group, role string) error {
	groups := []api.GroupSpec{{Name: api.To(group), Roles: just(role)}}
	return testcluster.ErrorOf(as.Apply(ctx, api.ApplyRequest{Configuration: api.Configuration{Groups: groups}}))
}

// checkRemovalByService: a leaver loses the group, and that opens the account to nobody.
func checkRemovalByService(m *managedTeam, protect func(*managedTeam)) {
	ctx, desk := m.t.Context(), m.withScopes("desk", "support:users")
	protect(m)
	made, err := m.operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: m.name + "-hr",
		Name:     "HR",
		Scopes:   []string{"admin:users"},
	})

	m.must(nil, err)
	tokens, err := m.Leader().Client().ServiceToken(ctx, api.ServiceTokenRequest{
		ClientID:     made.ClientID,
		ClientSecret: made.ClientSecret,
	})

	m.must(nil, err)
	service := m.Leader().Client().WithToken(tokens.AccessToken)
	for way, remove := range map[string]func(string){
		"scim":     func(name string) { m.must(nil, m.changeBySCIM(tokens.AccessToken, "remove", m.group, name)) },
		"edit":     func(name string) { m.must(service.UpdateUser(ctx, name, api.UpdateUserRequest{Groups: &[]string{}})) },
		"offboard": func(name string) { m.must(service.OffboardUser(ctx, name)) },
	} {
		name := m.name + "-" + way
		m.must(m.operator.CreateUser(ctx, api.CreateUserRequest{
			Username:        name,
			WithoutPassword: true,
			Groups:          []string{m.group},
		}))

		remove(name)
		m.allAnswer("forbidden", map[string]error{
			way + ", then the service":   testcluster.ErrorOf(service.SetPassword(ctx, name, testcluster.Password)),
			way + ", then the help desk": testcluster.ErrorOf(desk.CreateSetupLink(ctx, name, api.SetupLinkRequest{})),
		})

		m.must(nil, service.DeleteUser(ctx, name)) // which is refused for a member
	}
}

func allowing(name string) (change api.UpdateUserRequest) {
	change.Attributes = &map[string]string{"allowed_login_name": name}
	return change
}

func checkReservedNameIsARight(m *managedTeam) {
	ctx, limited := m.t.Context(), m.withScopes("desk", "admin:users", "support:users")
	m.must(limited.CreateUser(ctx, api.CreateUserRequest{Username: "root", WithoutPassword: true}))
	m.refuses("forbidden", testcluster.ErrorOf(limited.UpdateUser(ctx, "root", allowing("root"))))
	m.must(m.withScopes("roles", "admin:users", "admin:roles").UpdateUser(ctx, "root", allowing("root")))
	other := api.CreateUserRequest{Username: "ansible", WithoutPassword: true}
	other.Attributes = allowing("ansible").Attributes
	m.allAnswer("forbidden", map[string]error{
		"create":     testcluster.ErrorOf(limited.CreateUser(ctx, other)),
		"remove":     testcluster.ErrorOf(limited.UpdateUser(ctx, "root", allowing(""))),
		"reset link": testcluster.ErrorOf(limited.CreateSetupLink(ctx, "root", api.SetupLinkRequest{})),
		"password":   testcluster.ErrorOf(limited.SetPassword(ctx, "root", testcluster.Password)),
	})

	if own, err := m.asLead.UpdateProfile(ctx, api.UpdateProfileRequest{ProfileChange: allowing("root").ProfileChange}); err == nil && len(own.Attributes) > 0 {
		m.t.Error("people can set the attribute themselves")
	}
}
