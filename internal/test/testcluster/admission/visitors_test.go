//go:build clusters

package admission_test

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

// allowDeviceLogin lets keystone login work without a redirect. Its first request creates its client.
func (g *invitedGuest) allowDeviceLogin() {
	ctx := g.t.Context()
	g.refuses("unauthorized_client", testcluster.ErrorOf(g.Leader().Client().StartDevice(ctx, iam.CommandLineClient)))

	var change api.PatchClientRequest
	change.GrantTypes = list(iam.GrantAuthorizationCode, iam.GrantRefreshToken, iam.GrantDeviceCode)
	g.must(g.operator.PatchClient(ctx, iam.CommandLineClient, change))
}

// commandLineToken signs a person in as keystone login does.
func (g *invitedGuest) commandLineToken(name string) string {
	ctx, anybody := g.t.Context(), g.Leader().Client()
	started, err := anybody.StartDevice(ctx, iam.CommandLineClient)
	g.must(nil, err)

	g.catchUp()
	g.opens(started.VerificationURIComplete).Submit("user_code", started.UserCode).LogIn(name).Submit("answer", "allow")

	started.Interval = 1
	tokens, err := anybody.AwaitDevice(ctx, iam.CommandLineClient, started)
	g.must(nil, err)
	return tokens.AccessToken
}

func checkOutsiderAudience(g *invitedGuest) {
	ctx := g.t.Context()
	signedAudience := func(raw string) any { return token.UnverifiedClaims(raw)["aud"] }
	payroll := g.Leader().Client().WithCredentials(g.payroll.name, g.payroll.secret)
	g.payroll.setRules(api.ClientOptions{Admit: list(g.group)})
	g.allowDeviceLogin()

	for way, signIn := range map[string]func(name string) string{
		"without a client": func(name string) string { return testcluster.Login(g.t, g.Leader(), name).AccessToken },
		"keystone login":   g.commandLineToken,
	} {
		ofEmployee, ofGuest := signIn(g.lead), signIn(g.guest)
		issuer, _ := token.UnverifiedClaims(ofGuest)["iss"].(string)
		if signedAudience(ofEmployee) != issuer || signedAudience(ofGuest) != iam.OutsiderAudience {
			g.t.Errorf("%s: the audiences are %v and %v", way, signedAudience(ofEmployee), signedAudience(ofGuest))
		}

		for range 2 { // the second answers come from memory
			g.must(g.Leader().Client().WithToken(ofGuest).OwnAccessRequests(ctx))
			said, err := payroll.Introspect(ctx, ofGuest)
			if err != nil || !said.Active || !slices.Equal(said.Audience, []string{issuer}) {
				g.t.Errorf("%s: introspection says %+v, %v", way, said, err)
			}
		}
		g.wantPayroll(ofGuest, true)
	}
}

func checkInvitingEmployees(g *invitedGuest) {
	ctx := g.t.Context()
	request := api.GroupInvitationRequest{Groups: []string{g.group}, MaxUses: 20, IsOutsider: new(false)}
	g.refuses("insufficient_scope", testcluster.ErrorOf(g.asLead.CreateGroupInvitation(ctx, request)))

	// The administrator also manages the group, and so may still invite visitors after losing the scopes.
	admin, hired := g.name+"-people", g.name+"-hired"
	asAdmin := g.withScopes("people", "admin:users", "admin:roles")
	g.must(g.operator.ChangeMembers(ctx, g.leads, adding(admin)))

	made, err := asAdmin.CreateGroupInvitation(ctx, request)
	g.must(nil, err)
	if made.IsOutsider || made.NewAccount.IsOutsider || !slices.Contains(made.NewAccount.Applications, g.payroll.name) {
		g.t.Errorf("the invitation says %+v", made.NewAccount)
	}

	g.catchUp()
	g.opens(made.URL).Submit("username", hired, "display_name", "Ida", "password", testcluster.Password).
		Shows(`id="welcome"`)
	if !g.signsInTo(g.payroll, hired) {
		g.t.Errorf("the employee is refused: %s", g.payroll.refusal)
	}

	g.must(g.operator.UpdateUser(ctx, admin, api.UpdateUserRequest{Roles: &[]string{"user"}}))
	left, err := g.operator.GroupInvitations(ctx, client.ListQuery{Filters: map[string]string{"group": g.group}})
	if err != nil || len(left.Invitations) != 1 || !left.Invitations[0].IsOutsider {
		g.t.Errorf("want only the lead's invitation: %+v, %v", left, err)
	}
}

// endVisitAt gives the guest's account and membership the same end.
func (g *invitedGuest) endVisitAt(end time.Time) {
	var user iam.User
	g.must(nil, g.Leader().Running().Store().View(func(r *store.Reader) error {
		user, _ = r.UserByUsername(g.guest)
		return nil
	}))

	user.ExpiresAt = iam.TimeOf(end.Truncate(time.Second))
	user = user.WithTerms(iam.MembershipTerms{ID: user.Groups[0], Until: user.ExpiresAt})
	testcluster.Propose(g.t, g.Leader(), &fsm.UpdateUser{User: user})
}

func checkExtendingAVisit(g *invitedGuest) {
	ctx := g.t.Context()
	inHours := func(hours time.Duration) *time.Time { return new(time.Now().Add(hours * time.Hour)) }
	extend := func(until *time.Time) (api.MembersChanged, error) {
		return g.asLead.ChangeMembers(ctx, g.group, api.MembersRequest{Add: []string{g.guest}, Until: until})
	}
	wantAccountEnd := func(want time.Time) {
		g.t.Helper()
		u, err := g.operator.User(ctx, g.guest)
		if err != nil || u.ExpiresAt == nil || !u.ExpiresAt.Equal(want.Truncate(time.Second)) {
			g.t.Errorf("the account ends at %v, want %v: %v", u.ExpiresAt, want, err)
		}
	}

	g.endVisitAt(*inHours(1))
	until := inHours(2)
	if done, err := extend(until); err != nil || done.Updated != 1 || done.ExpireSooner != 0 {
		g.t.Errorf("%+v, %v", done, err)
	}
	wantAccountEnd(*until)

	// A manager for a limited time can extend a visit only as long.
	until = inHours(4)
	g.must(g.operator.ChangeMembers(ctx, g.leads, api.MembersRequest{Add: []string{g.lead}, Until: until}))
	g.refuses("forbidden", testcluster.ErrorOf(extend(inHours(5))))
	g.must(extend(until))
	wantAccountEnd(*until)

	// A role that ends with the account extends it too.
	for _, end := range []*time.Time{until, inHours(6)} {
		g.must(g.operator.UpdateUser(ctx, g.guest, api.UpdateUserRequest{RoleEnds: &map[string]*time.Time{"user": end}}))
		wantAccountEnd(*end)
	}
}

func checkExpiredVisitor(g *invitedGuest) {
	g.endVisitAt(time.Now().Add(-time.Minute))
	g.catchUp()
	g.opens(testcluster.Issuer + "/account").LogIn(g.guest).Shows("Ask the person who invited you")

	g.groupPage().Submit("person", g.guest, "for", "1d").Shows("Ask an administrator to extend the account")
	if done, err := g.asLead.ChangeMembers(g.t.Context(), g.group, adding(g.guest)); err != nil || done.ExpireSooner != 1 {
		g.t.Errorf("%+v, %v", done, err)
	}
	if g.signsInTo(g.visitor, g.guest) {
		g.t.Error("the manager has revived the account")
	}
}
