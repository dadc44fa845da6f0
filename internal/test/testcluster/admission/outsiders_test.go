//go:build clusters

package admission_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// admitAsOutsider makes the visitor an outsider whose department the application admits. It creates the account
// anew, because marking an account also revokes the tokens that the old system has issued.
func (v *visitor) admitAsOutsider() {
	user, _ := v.stored()
	v.must(nil, v.operator.DeleteUser(v.t.Context(), v.name))
	user.ID = iam.NewID()
	user.Outsider = true
	testcluster.Propose(v.t, v.Leader(), &fsm.CreateUser{User: user})

	v.joinTeam()
	v.setRules(api.ClientOptions{Admit: list(v.department())})
}

// invitedGuest has accepted the invitation of a team lead. The team's application is limited to the team.
type invitedGuest struct {
	*managedTeam
	guest      string
	invitation api.GroupInvitation
	payroll    *visitor // an application that is not limited, and a colleague
}

func (m *managedTeam) inviteGuest() *invitedGuest {
	g := &invitedGuest{managedTeam: m, guest: m.name + "-guest", payroll: m.newVisitor(m.t, wayIn{})}
	request := api.GroupInvitationRequest{Groups: []string{m.group}, MaxUses: 2}

	var err error
	g.invitation, err = m.asLead.CreateGroupInvitation(m.t.Context(), request)
	m.must(nil, err)

	m.opens(g.invitation.URL).
		Submit("username", g.guest, "display_name", "Dana", "password", testcluster.Password).
		Shows(`id="welcome"`)
	m.catchUp()
	return g
}

func (g *invitedGuest) signsInTo(app *visitor, name string) bool {
	g.catchUp()
	return app.grant(iam.GrantPassword, "username", name, "password", testcluster.Password)()
}

// wantPayroll presents a token or key from elsewhere to the application that is not limited.
func (g *invitedGuest) wantPayroll(credential string, want bool) {
	g.t.Helper()
	g.catchUp()
	reader := g.node().Client().WithCredentials(g.payroll.name, g.payroll.secret)
	for range 2 { // the second answer comes from memory
		said, err := reader.Introspect(g.t.Context(), credential)
		if err != nil || said.Active != want {
			g.t.Errorf("introspection says %v, %v", said.Active, err)
		}
		if status, _ := g.forward(credential, "?application="+g.payroll.name); (status == http.StatusOK) != want {
			g.t.Errorf("the proxy gets %d", status)
		}
	}
}

// TestOutsiders follows a visitor whom a team lead has invited. TestEveryWayIn has the other ways in.
func TestOutsiders(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t, testcluster.WithProtocols)
	for name, check := range map[string]func(*invitedGuest){
		"sign-ins":               checkOutsiderSignIns,
		"tokens from elsewhere":  checkOutsiderTokens,
		"directory listings":     checkOutsiderListings,
		"who may let them in":    checkWhoAdmitsOutsiders,
		"previews":               checkOutsiderPreviews,
		"colleagues stay inside": checkColleaguesAreNoOutsiders,
		"their own audience":     checkOutsiderAudience,
		"inviting employees":     checkInvitingEmployees,
		"extending a visit":      checkExtendingAVisit,
		"an expired visitor":     checkExpiredVisitor,
	} {
		t.Run(name, func(t *testing.T) { check(e.newVisitor(t, wayIn{}).newManagedTeam().inviteGuest()) })
	}
}

func checkOutsiderSignIns(g *invitedGuest) {
	ctx := g.t.Context()
	if said := g.invitation.NewAccount; !said.IsOutsider || !slices.Equal(said.Applications, []string{g.name}) {
		g.t.Errorf("the invitation says %+v", said)
	}
	g.groupPage().Submit("people", "1", "for", "1d").Shows("can use: " + g.name)

	if !g.signsInTo(g.visitor, g.guest) || g.signsInTo(g.payroll, g.guest) {
		g.t.Error("the guest should have only the team's application")
	}

	b := g.opens(g.payroll.authorizeURL()).LogIn(g.guest).Shows(`id="denied"`)
	if page := b.Open(testcluster.Issuer + "/account/applications").Page; strings.Contains(page, g.payroll.name) {
		g.t.Error("the account page lists the application")
	}

	explained, err := g.operator.ExplainAccess(ctx, g.guest, g.payroll.name, "")
	if err != nil || explained.Allowed || !strings.Contains(explained.Reason, "outsider") {
		g.t.Errorf("%+v, %v", explained, err)
	}

	g.payroll.setRules(api.ClientOptions{Admit: list(g.group)})
	if !g.signsInTo(g.payroll, g.guest) || !g.signsInTo(g.payroll, g.payroll.name) {
		g.t.Error("the application should admit the guest, and still everybody else")
	}

	g.payroll.setRules(api.ClientOptions{AllowedGroups: list(g.leads)})
	if !g.signsInTo(g.payroll, g.guest) || g.signsInTo(g.payroll, g.payroll.name) {
		g.t.Error("a limit should keep out only the others")
	}

	report, err := g.operator.AccessReport(ctx, g.payroll.name, client.ListQuery{})
	if err != nil || len(report.Users) != 2 {
		g.t.Errorf("want the guest and the lead: %+v, %v", report, err)
	}
}

func checkOutsiderTokens(g *invitedGuest) {
	ctx := g.t.Context()
	token := testcluster.Login(g.t, g.node(), g.guest).AccessToken
	key, err := g.as(g.guest).CreateAPIKey(ctx, client.KeyOwner{}, api.APIKeyRequest{Name: "Script"})
	g.must(nil, err)

	forPayroll := api.APIKeyRequest{Name: "Payroll", Application: g.payroll.name}
	g.refuses("validation_error", testcluster.ErrorOf(g.as(g.guest).CreateAPIKey(ctx, client.KeyOwner{}, forPayroll)))
	if g.payroll.exchanges(token) {
		g.t.Error("the application exchanges the guest's token")
	}

	for _, credential := range []string{token, key.Key} {
		g.wantPayroll(credential, false)
		for _, query := range []string{"", "", "?audience=keystone-auth"} {
			if status, _ := g.forward(credential, query); status != http.StatusForbidden {
				g.t.Errorf("a website without an application gets %d", status)
			}
		}
	}

	g.payroll.setRules(api.ClientOptions{Admit: list(g.group)})
	g.wantPayroll(token, true)
	g.payroll.setRules(api.ClientOptions{Admit: list()})
	g.wantPayroll(token, false)

	g.must(g.operator.UpdateUser(ctx, g.guest, api.UpdateUserRequest{IsOutsider: new(false)}))
	g.wantPayroll(token, true)
	g.wantPayroll(key.Key, true)
	if status, _ := g.forward(token, ""); status != http.StatusOK {
		g.t.Errorf("after the mark is lifted, a website without an application gets %d", status)
	}
}

func checkOutsiderListings(g *invitedGuest) {
	nas := testldap.NewApp(g.t, g.operator, g.name+"-nas", api.ClientOptions{})
	isListed := func() bool {
		g.catchUp()
		search := &ldap.SearchRequest{BaseDN: nas.Base(), Scope: ldap.ScopeWholeSubtree, Filter: "(objectClass=*)"}
		found, err := testldap.Of(g.node()).Bound(g.t, nas.Service(), nas.Secret).Search(search)
		g.must(nil, err)

		return slices.ContainsFunc(found.Entries, func(e *ldap.Entry) bool {
			return e.DN == nas.Person(g.guest) || slices.Contains(e.GetAttributeValues("member"), nas.Person(g.guest))
		})
	}
	if isListed() {
		g.t.Error("the directory lists the guest")
	}

	for _, rules := range []api.ClientOptions{{Admit: list(g.group)}, {AllowedGroups: list(g.leads)}} {
		g.must(g.operator.PatchClient(g.t.Context(), nas.Name, api.PatchClientRequest{ClientOptions: rules}))
		if !isListed() {
			g.t.Error("the directory leaves out the admitted guest")
		}
	}
}

func checkWhoAdmitsOutsiders(g *invitedGuest) {
	ctx := g.t.Context()
	change := func(by *client.Client, o api.ClientOptions) error {
		return testcluster.ErrorOf(by.PatchClient(ctx, g.payroll.name, api.PatchClientRequest{ClientOptions: o}))
	}

	apps := g.withScopes("apps", "admin:clients")
	g.refuses("forbidden", change(apps, api.ClientOptions{Admit: list(g.group)}))
	g.refuses("forbidden", change(apps, api.ClientOptions{AllowedGroups: list(g.group)}))
	g.refuses("forbidden", change(apps, api.ClientOptions{AllowedRoles: list("user")}))
	g.must(nil, change(g.withScopes("both", "admin:clients", "admin:users"), api.ClientOptions{Admit: list(g.group)}))
	g.must(nil, change(apps, api.ClientOptions{Admit: list()}))
	g.must(nil, change(apps, api.ClientOptions{AllowedGroups: list(g.leads)}))

	lift := func(by *client.Client) error {
		return testcluster.ErrorOf(by.UpdateUser(ctx, g.guest, api.UpdateUserRequest{IsOutsider: new(false)}))
	}
	for who, by := range map[string]*client.Client{
		"the manager":                       g.asLead,
		"the guest":                         g.as(g.guest),
		"the help desk":                     g.withScopes("desk", "support:users"),
		"an editor":                         g.withScopes("editor", "write:users"),
		"somebody who can't give the group": g.withScopes("users", "admin:users"),
	} {
		if lift(by) == nil {
			g.t.Errorf("%s has lifted the mark", who)
		}
	}
	g.must(nil, lift(g.withScopes("people", "admin:users", "admin:roles")))
}

func checkOutsiderPreviews(g *invitedGuest) {
	g.payroll.setRules(api.ClientOptions{Admit: list(g.group)})
	for app, r := range map[string]api.AccessPreviewRequest{
		g.name + " opened":         {Kind: "client", Name: g.name, Change: map[string]any{"allowed_groups": []string{}}},
		g.payroll.name + " closed": {Kind: "client", Name: g.payroll.name, Change: map[string]any{"admit": []string{}}},
		g.payroll.name + " left":   {Kind: "user", Name: g.guest, Change: map[string]any{"groups": []string{}}},
		g.payroll.name + " marked": {Kind: "user", Name: g.lead, Change: map[string]any{"is_outsider": true}},
	} {
		loss, err := g.operator.PreviewAccess(g.t.Context(), r)
		if err != nil || loss.Applications[strings.Fields(app)[0]] != 1 {
			g.t.Errorf("%s: %+v, %v", app, loss, err)
		}
	}
}

func checkColleaguesAreNoOutsiders(g *invitedGuest) {
	g.opens(g.invitation.URL).Follow("join-other").LogIn(g.name).With("join-confirm")

	hired, link := g.invited()
	g.opens(link.URL).Submit("password", testcluster.Password)

	for _, name := range []string{g.name, hired} {
		if !g.signsInTo(g.payroll, name) {
			g.t.Errorf("%s is refused: %s", name, g.payroll.refusal)
		}
	}
}
