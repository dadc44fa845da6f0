//go:build clusters

package admission_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// managedTeam is a group that opens the visitor's application, and a manager who has no administrative scope.
type managedTeam struct {
	*visitor
	group, leads, lead string
	asLead             *client.Client
}

func (v *visitor) newManagedTeam() *managedTeam {
	ctx := v.t.Context()
	m := &managedTeam{visitor: v, group: v.name + " team", leads: v.name + " leads", lead: v.name + "-lead"}
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(m.leads)}))
	v.must(v.operator.CreateGroup(ctx, api.GroupSpec{
		Name:          api.To(m.group),
		ManagedBy:     api.To([]string{m.leads}),
		AllowRequests: api.To(true),
	}))

	v.CreateUser(m.lead, "user")
	v.must(v.operator.ChangeMembers(ctx, m.leads, adding(m.lead)))
	v.setRules(api.ClientOptions{AllowedGroups: api.To([]string{m.group})})
	m.asLead = m.as(m.lead)
	return m
}

func (m *managedTeam) as(name string) *client.Client {
	return m.Leader().Client().WithToken(testcluster.Login(m.t, m.Leader(), name).AccessToken)
}

func adding(people ...string) api.MembersRequest { return api.MembersRequest{Add: people} }

// groupPage signs the manager in, and opens the page of the group.
func (m *managedTeam) groupPage() *testcluster.Browser {
	g, err := m.operator.Group(m.t.Context(), m.group)
	m.must(nil, err)
	m.catchUp()
	return m.opens(testcluster.Issuer + "/account/groups?group=" + g.ID).LogIn(m.lead).Shows(`id="member-add"`)
}

// endOf returns when a membership of the group ends, and the zero time if it does not.
func (m *managedTeam) endOf(name string) time.Time {
	m.t.Helper()
	all, err := m.asLead.GroupMembers(m.t.Context(), m.group, client.ListQuery{})
	i := slices.IndexFunc(all.Members, func(member api.GroupMember) bool { return member.Username == name })
	switch {
	case i < 0:
		m.t.Fatalf("%s is not among %+v, %v", name, all, err)
	case all.Members[i].Until != nil:
		return *all.Members[i].Until
	}
	return time.Time{}
}

func (m *managedTeam) endsIn(name string, hours int) {
	m.t.Helper()
	if end := m.endOf(name); time.Until(end).Round(time.Hour) != time.Duration(hours)*time.Hour {
		m.t.Errorf("the membership of %s ends %v, want in %d hours", name, end, hours)
	}
}

// TestGroupManagers goes through what a team lead does. The subtests share a cluster.
func TestGroupManagers(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	for name, check := range map[string]func(*managedTeam){
		"own token": checkManagerToken, "at each use": checkManagementEnds, "for a limited time": checkTemporaryManager, "who names managers": checkNamingManagers,
		"members on the page": checkMembersPage, "request on the pages": checkRequestPages, "request by the API": checkRequestAPI,
		"visitor": checkVisitorSlip, "several people": checkSharedInvitation, "short code": checkShortCode, "expired invitation": checkExpiredInvitation,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{}).newManagedTeam()) })
	}

	t.Run("request by SAML", func(t *testing.T) {
		bySAML := func(c *api.CreateClientRequest) { c.ClientType, c.GrantTypes, c.SAML = "public", nil, new(api.SAML) }
		m := e.newVisitor(t, wayIn{register: bySAML}).newManagedTeam()
		m.catchUp()
		m.opens(testcluster.AuthnRequest(t, m.name, "")).LogIn(m.name).Follow("denied-ask").Submit("wanted", m.group).Shows("is waiting for the group’s managers")
	})
}

func checkManagerToken(m *managedTeam) {
	ctx, change := m.t.Context(), adding(m.name)
	change.Until = new(time.Now().Add(4 * time.Hour))
	m.must(m.asLead.ChangeMembers(ctx, m.group, change))
	m.endsIn(m.name, 4)
	m.must(m.asLead.ChangeMembers(ctx, m.group, api.MembersRequest{Remove: []string{m.name}}))

	for _, other := range []string{m.leads, "no such group"} {
		m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, other, adding(m.name))))
		m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.GroupMembers(ctx, other, client.ListQuery{})))
	}
	m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.PatchGroup(ctx, m.group, api.GroupSpec{Description: api.To("mine")})))
	m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.User(ctx, m.name)))
	m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.CreateSetupLink(ctx, m.name, api.SetupLinkRequest{})))
	m.refuses("insufficient_scope", testcluster.ErrorOf(m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.group, m.leads}})))
	m.refuses("insufficient_scope", testcluster.ErrorOf(m.as(m.name).ChangeMembers(ctx, m.group, adding(m.name))))
}

func checkManagementEnds(m *managedTeam) {
	ctx, admins := m.t.Context(), m.name+" auditors"
	refused := func(code string) {
		m.t.Helper()
		m.refuses(code, testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.group, adding(m.lead))))
		m.refuses(code, testcluster.ErrorOf(m.asLead.GroupMembers(ctx, m.group, client.ListQuery{})))
		m.refuses(code, testcluster.ErrorOf(m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.group}})))
	}

	page := m.groupPage()
	m.must(m.operator.CreateGroup(ctx, api.GroupSpec{Name: api.To(admins), Roles: api.To([]string{"auditor"})}))
	m.must(m.operator.PatchGroup(ctx, m.group, api.GroupSpec{Parents: api.To([]string{admins})}))
	refused("forbidden")
	page.Submit("person", m.lead, "for", "never").Shows(">404<")
	m.must(m.operator.PatchGroup(ctx, m.group, api.GroupSpec{Parents: api.To([]string{})}))
	m.must(m.asLead.GroupMembers(ctx, m.group, client.ListQuery{}))
	m.must(m.operator.ChangeMembers(ctx, m.leads, api.MembersRequest{Remove: []string{m.lead}}))
	refused("insufficient_scope")
}

func checkTemporaryManager(m *managedTeam) {
	ctx, change := m.t.Context(), adding(m.lead)
	change.Until = new(time.Now().Add(time.Hour))
	m.must(m.operator.ChangeMembers(ctx, m.leads, change))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.group, adding(m.lead))))
	m.must(m.asLead.ChangeMembers(ctx, m.group, adding(m.name)))
	m.must(m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.group}, Until: change.Until}))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.group}})))
	m.groupPage().Submit("people", "1", "for", "1d").Shows("You manage this group only until a certain date")
	m.must(m.operator.PatchGroup(ctx, m.leads, api.GroupSpec{ManagedBy: api.To([]string{m.leads})}))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.ChangeMembers(ctx, m.leads, adding(m.name))))
	m.refuses("forbidden", testcluster.ErrorOf(m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.leads}})))
}

// checkNamingManagers: nobody gains a scope by naming managers, or by joining them.
func checkNamingManagers(m *managedTeam) {
	ctx, payroll := m.t.Context(), m.name+"-payroll"
	limited := func(name string, scopes ...string) *client.Client {
		m.must(m.operator.CreateRole(ctx, api.RoleRequest{Name: name, Scopes: scopes}))
		m.CreateUser(name, "user", name)
		return m.as(name)
	}
	writer, admin := limited(m.name+"-writer", "write:roles"), limited(m.name+"-admin", "admin:roles", "admin:users")
	m.refuses("forbidden", testcluster.ErrorOf(writer.CreateGroup(ctx, api.GroupSpec{
		Name:      api.To(m.name + " new"),
		ManagedBy: api.To([]string{m.leads}),
	})))
	m.must(admin.CreateGroup(ctx, api.GroupSpec{
		Name:      api.To(m.name + " new"),
		ManagedBy: api.To([]string{m.name + " NEW"}),
	}))

	m.must(m.operator.CreateScope(ctx, api.CreateScopeRequest{Name: "read:" + m.name}))
	m.must(m.operator.CreateRole(ctx, api.RoleRequest{Name: payroll, Scopes: []string{"read:" + m.name}}))
	m.must(m.operator.PatchGroup(ctx, m.group, api.GroupSpec{Roles: api.To([]string{payroll})}))
	m.refuses("forbidden", testcluster.ErrorOf(admin.ChangeMembers(ctx, m.leads, adding(m.name+"-admin"))))
	m.refuses("forbidden", testcluster.ErrorOf(admin.PatchGroup(ctx, m.group, api.GroupSpec{ManagedBy: api.To([]string{m.name + " new"})})))
	m.must(m.asLead.ChangeMembers(ctx, m.group, adding(m.name)))
}

func checkMembersPage(m *managedTeam) {
	b := m.groupPage().Shows(`id="members-none"`)
	b.Submit("person", "nobody", "for", "4h").Shows("Nobody has this username").Shows(`value="nobody"`)
	b.Submit("person", m.name, "last_day", "2001-01-01").Shows("must be today or later")
	b.Submit("person", m.name, "for", "for ever").Shows(`id="fault"`)
	b.Submit("person", m.name+"@example.org", "for", "4h", "last_day", "2099-06-30").Shows("until 1 July 2099, 00:00 UTC")
	b.Submit("person", m.name).Shows("Choose how long the access lasts").Shows("until 1 July 2099, 00:00 UTC")
	b.Submit("person", m.name, "for", "never").Shows("now lasts as long as you chose")
	b.Submit("person", m.name, "for", "never").Shows("Nothing was changed")
	b.Submit("person", m.name, "for", "4h").Shows("now lasts as long as you chose")
	m.endsIn(m.name, 4)
	user, _ := m.stored()
	b.Submit("remove", user.ID.String()).Shows(`id="members-none"`)

	stranger := m.opens(b.At.String()).LogIn(m.name).Shows(">404<")
	if strings.Contains(stranger.Open(testcluster.Issuer+"/account/groups").Shows(`id="groups-none"`).Page, "nav-groups") {
		m.t.Errorf("somebody who manages nothing sees %s", stranger.Page)
	}
}

func checkRequestPages(m *managedTeam) {
	m.catchUp()
	b := m.opens(m.authorizeURL()).LogIn(m.name).Follow("denied-ask")
	b.Submit("wanted", m.group, "reason", strings.Repeat("x", 301)).Shows(`id="reason-fault"`)
	b.Submit("wanted", m.group, "reason", "For the <release> notes").Shows("is waiting for the group’s managers")
	asked := b.At.String()

	lead := m.opens(testcluster.Issuer + "/account/groups").LogIn(m.lead).Shows("My groups (1)").Shows("For the &lt;release&gt; notes")
	late := m.opens(testcluster.Issuer + "/account/groups").LogIn(m.lead)
	lead.Submit("answer", "allow", "for", "7d").Shows(`id="requests-none"`)
	late.Submit("answer", "deny").Shows("already been answered")
	m.endsIn(m.name, 7*24)
	if b.Open(asked).Shows(`id="request-admitted"`).Open(m.authorizeURL()).Answered("code") == "" {
		m.t.Error("the application still refuses")
	}

	m.must(m.asLead.ChangeMembers(m.t.Context(), m.group, api.MembersRequest{Remove: []string{m.name}}))
	b.Open(asked).Submit("wanted", m.group)
	lead.Open(testcluster.Issuer+"/account/groups").Submit("answer", "deny").Shows("You declined")
	b.Open(asked).Shows("was declined")

	m.must(m.operator.PatchGroup(m.t.Context(), m.group, api.GroupSpec{AllowRequests: api.To(false)}))
	m.catchUp()
	if strings.Contains(b.Open(m.authorizeURL()).Shows(`id="denied"`).Page, "denied-ask") {
		m.t.Error("a group that takes no requests is offered")
	}
}

func checkRequestAPI(m *managedTeam) {
	ctx, asker, other := m.t.Context(), m.as(m.name), m.name+" other"
	m.refuses("validation_error", testcluster.ErrorOf(asker.RequestAccess(ctx, api.NewAccessRequest{Group: m.leads})))
	m.must(m.operator.CreateGroup(ctx, api.GroupSpec{
		Name:          api.To(other),
		Parents:       api.To([]string{m.group}),
		AllowRequests: api.To(true),
	}))
	m.refuses("validation_error", testcluster.ErrorOf(asker.RequestAccess(ctx, api.NewAccessRequest{Application: m.name})))
	foreign, err := asker.RequestAccess(ctx, api.NewAccessRequest{Application: m.name, Group: other})
	m.must(nil, err)
	own, err := asker.RequestAccess(ctx, api.NewAccessRequest{Application: m.name, Group: m.group, Reason: "Please"})
	m.must(nil, err)

	if seen, err := m.asLead.AccessRequests(ctx, client.ListQuery{}); len(seen.Requests) != 1 || seen.Requests[0].ID != own.ID || !seen.Requests[0].MayApprove {
		m.t.Errorf("the manager sees %+v, %v", seen, err)
	}
	m.refuses("insufficient_scope", m.asLead.ApproveAccessRequest(ctx, foreign.ID, api.AccessApproval{}))
	m.refuses("insufficient_scope", m.asLead.DeclineAccessRequest(ctx, foreign.ID))
	m.refuses("insufficient_scope", asker.ApproveAccessRequest(ctx, own.ID, api.AccessApproval{}))
	m.refuses("not_found", m.asLead.WithdrawAccessRequest(ctx, own.ID))
	m.must(nil, asker.WithdrawAccessRequest(ctx, foreign.ID))
	m.must(nil, m.asLead.ApproveAccessRequest(ctx, own.ID, api.AccessApproval{Until: new(time.Now().Add(2 * time.Hour))}))
	m.endsIn(m.name, 2)
	if left, err := asker.OwnAccessRequests(ctx); err != nil || len(left.Requests) != 0 {
		m.t.Errorf("%+v, %v", left, err)
	}
}

var shortCodeOnPage = regexp.MustCompile(`id="slip-code"[^>]*>([A-Z-]{14})<`)

func checkVisitorSlip(m *managedTeam) {
	page, guest := m.groupPage(), m.name+"-guest"
	page.Shows(`<option value="1d" selected>`)
	page.Submit("people", "0", "for", "1d").Shows(`id="people-fault"`)
	code := shortCodeOnPage.FindStringSubmatch(page.Submit("people", "1", "note", "Dana", "for", "1d").Shows(`id="access-ends"`).Page)[1]

	b := m.opens(testcluster.Issuer+"/join").Submit("code", " "+strings.ToLower(strings.ReplaceAll(code, "-", " "))).Shows(m.group)
	b.Submit("username", m.lead, "display_name", "Dana", "password", testcluster.Password).Shows(`id="username-fault"`)
	b.Submit("username", guest, "display_name", "Dana", "password", "short").Shows(`class="broken"`)
	b.Submit("username", guest, "display_name", "Dana", "password", testcluster.Password).Shows(`id="welcome"`)
	if b.Open(m.authorizeURL()).Answered("code") == "" {
		m.t.Error("the visitor is not signed in, or not admitted")
	}
	m.endsIn(guest, 24)
	if u, err := m.operator.User(m.t.Context(), guest); err != nil || u.ExpiresAt == nil || !u.ExpiresAt.Equal(m.endOf(guest)) {
		m.t.Errorf("the account does not end with the membership: %+v, %v", u, err)
	}
	m.catchUp()
	m.opens(testcluster.Issuer+"/join").Submit("code", code).Shows("wrong, used up or expired")

	// A longer membership or another invitation extends the account.
	const shown = "2 January 2006, 15:04"
	if page := m.groupPage().Submit("person", guest, "for", "7d").Page; strings.Contains(page, "account expires before") {
		m.t.Error("the account has kept its end")
	}
	longer := api.GroupInvitationRequest{Groups: []string{m.group}, Until: new(time.Now().AddDate(0, 0, 60))}
	made, err := m.asLead.CreateGroupInvitation(m.t.Context(), longer)
	m.must(nil, err)
	b.Open(made.URL).Shows("Your access ends on " + longer.Until.UTC().Format(shown))

	// An end that an administrator has set stays.
	end := time.Now().AddDate(0, 0, 2).Truncate(time.Second)
	m.must(m.operator.UpdateUser(m.t.Context(), guest, api.UpdateUserRequest{ExpiresAt: api.To(&end)}))
	expiry := end.UTC().Format(shown)
	m.groupPage().Submit("person", guest, "for", "30d").Shows("account expires before").Shows("expires on " + expiry)
	b.Open(made.URL).Shows("Your access ends on " + expiry)
}

func checkSharedInvitation(m *managedTeam) {
	ctx := m.t.Context()
	made, err := m.asLead.CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{m.group}, MaxUses: 3})
	m.must(nil, err)
	m.opens(made.URL).Submit("username", m.name+"-first", "display_name", "First", "password", testcluster.Password).Shows(`id="welcome"`)
	m.opens(made.URL).Follow("join-other").LogIn(m.name).With("join-confirm").Shows(`id="nav-applications"`)

	if !m.endOf(m.name).IsZero() || !m.endOf(m.name+"-first").IsZero() {
		m.t.Error("the memberships have an end")
	}

	listed, err := m.asLead.GroupInvitations(ctx, client.ListQuery{})
	if len(listed.Invitations) != 1 || listed.Invitations[0].Uses != 2 || listed.Invitations[0].MadeBy != m.lead || listed.Invitations[0].Code+listed.Invitations[0].URL != "" {
		m.t.Errorf("%+v, %v", listed, err)
	}

	late := m.opens(made.URL)
	m.groupPage().Submit("withdraw", made.ID).Shows("The invitation was withdrawn")
	late.Submit("username", m.name+"-late", "display_name", "Late", "password", testcluster.Password).Shows("has expired")
}

func checkShortCode(m *managedTeam) {
	name, replaced := m.invited()
	link := m.setupLink(name)
	m.catchUp()
	m.opens(link.CodeURL).Submit("code", replaced.Code).Shows(`id="code-fault"`).Submit("code", link.Code).Shows(name).
		MakeSetupPasskey(&softkey.Key{
			Origin:   testcluster.Issuer,
			Verified: true,
		}).Follow("welcome-continue").Shows(`id="nav-applications"`)

	// A reset has a code too. It leads to the sign-in page, and an invitation signs nobody out.
	m.opens(link.CodeURL).Submit("code", m.setupLink(m.name).Code).Submit("password", nextPassword).Follow("done-login").Shows(`id="login-submit"`)
	m.must(m.operator.CreateUser(m.t.Context(), api.CreateUserRequest{Username: name + "2", WithoutPassword: true}))
	m.groupPage().Open(m.setupLink(name+"2").URL).Submit("password", nextPassword).Open(testcluster.Issuer + "/account/groups").Shows(m.group)
}

func checkExpiredInvitation(m *managedTeam) {
	ctx, name := m.t.Context(), m.name+"-new"
	m.must(m.operator.CreateUser(ctx, api.CreateUserRequest{
		Username:        name,
		Email:           name + "@example.org",
		WithoutPassword: true,
	}))

	old := m.setupLink(name)
	m.must(nil, m.operator.DeleteSetupLink(ctx, name))
	m.catchUp()
	m.opens(old.URL).Shows(`id="renew-submit"`).Submit("email", name+"@example.org")
	m.opens(m.mail.LinkTo(m.t, name+"@example.org", "Reset your password")).Submit("password", testcluster.Password).
		Follow("done-login").LogIn(name).Shows(`id="nav-applications"`)
}

// TestWrongInvitationCodesAreLimited: right codes do not count, and links still work when the limit is reached.
func TestWrongInvitationCodesAreLimited(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.NoLimits, c.Settings.URL = false, testcluster.Issuer })
	operator := c.Leader().Operator()
	if _, err := operator.CreateUser(t.Context(), api.CreateUserRequest{Username: "newcomer", WithoutPassword: true}); err != nil {
		t.Fatal(err)
	}

	link, err := operator.CreateSetupLink(t.Context(), "newcomer", api.SetupLinkRequest{})
	if err != nil {
		t.Fatal(err)
	}

	b := testcluster.NewBrowser(t, c)
	for range 25 {
		b.Open(testcluster.Issuer + "/setup?token=" + link.Code).Shows(`id="setup-submit"`)
	}

	wrong := 0
	for wrong < 100 && !strings.Contains(b.Open(testcluster.Issuer+"/join?token=BBBB-BBBB-BBBB").Page, ">429<") {
		wrong++
	}

	if wrong < 20 || wrong == 100 {
		t.Errorf("%d wrong codes were answered", wrong)
	}

	b.Open(link.URL).Shows(`id="setup-submit"`)
}
