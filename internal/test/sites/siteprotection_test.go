//go:build clusters

package sites_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (f fleet) helpDesk() *client.Client {
	testwait.Until(f.t, "the role support", func() bool { return second(f.admin().Role(f.t.Context(), iam.RoleSupport)) == nil })
	f.CreateUser("hana", "user", iam.RoleSupport)
	return f.as("hana")
}

func (f fleet) userAdministrator() *client.Client {
	must(f.admin().CreateRole(f.t.Context(), api.RoleRequest{Name: "people", Scopes: []string{"admin:users"}}))(f.t)
	f.CreateUser("paul", "user", "people")
	must(f.admin().ChangeMembers(f.t.Context(), "crew", api.MembersRequest{Add: []string{"paul"}}))(f.t)
	return f.as("paul")
}

func (p *place) giveSudoTo(group string) {
	hosts := api.CreateClientRequest{ClientID: "hosts-" + group, Name: "Hosts"}
	hosts.Linux, hosts.SudoGroup = api.To(true), api.To(group)
	must(p.admin().CreateClient(p.t.Context(), hosts))(p.t)
}

func (p *place) addForADay(group, name string) {
	must(p.admin().ChangeMembers(p.t.Context(), group, api.MembersRequest{
		Add:   []string{name},
		Until: new(time.Now().Add(24 * time.Hour)),
	}))(p.t)
}

func TestCenterProtectsWhomASiteReports(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia", "sam"), t.Context()
	limited := []*client.Client{f.helpDesk(), f.userAdministrator()}
	must(f.admin().CreateGroup(ctx, api.GroupSpec{
		Name:      api.To("pursers"),
		Parents:   list("crew"),
		Protected: api.To(true),
	}))(t)
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("engine"), Parents: list("crew")}))(t)
	f.addForADay("engine", "pia")
	f.addForADay("pursers", f.hire("purser").Username)
	must(f.admin().CreateGroupInvitation(ctx, api.GroupInvitationRequest{Groups: []string{"engine"}}))(t)
	s := f.startSite("ship7", 1)
	for group, member := range map[string]string{"wheel": "mira", "choir": "sam"} {
		must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To(group)}))(t)
		s.addForADay(group, member)
	}
	s.addForADay("pursers", "noor")
	s.giveSudoTo("wheel")
	s.giveSudoTo("engine")
	expect := func(codes map[string]string) {
		t.Helper()
		f.carry(s)
		f.carryBack(s)
		for name, want := range codes {
			for _, as := range limited {
				if _, err := as.CreateSetupLink(ctx, name, api.SetupLinkRequest{}); client.CodeOf(err) != want {
					t.Errorf("resetting %s: got %v, want the code %q", name, err, want)
				}
			}
		}
	}
	expect(map[string]string{"mira": "forbidden", "noor": "forbidden", "pia": "forbidden", "sam": ""})
	must(s.admin().ChangeMembers(ctx, "wheel", api.MembersRequest{Remove: []string{"mira"}}))(t)
	expect(map[string]string{"mira": "", "noor": "forbidden", "pia": "forbidden"})

	must(f.admin().RetireSite(ctx, s.name))(t)
	must(limited[0].CreateSetupLink(ctx, "pia", api.SetupLinkRequest{}))(t)
	if left := must(f.admin().GroupInvitations(ctx, client.ListQuery{}))(t).Invitations; len(left) > 0 {
		t.Errorf("the invitation to the site's sudo group works again: %+v", left)
	}
}

func TestSiteWithoutReportsBlocksResetPeople(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t), t.Context()
	desk, limited, s := f.helpDesk(), f.userAdministrator(), f.startSite("ship7", 1)
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("wheel")}))(t)
	s.giveSudoTo("wheel")
	const chosen = "Harbor-lights-42"
	byLink := func(as *client.Client) func(string) {
		return func(name string) {
			link := must(as.CreateSetupLink(ctx, name, api.SetupLinkRequest{}))(t)
			f.open(strings.TrimPrefix(link.URL, centerURL)).Submit(`id="setup-submit"`, "password", chosen)
			must(f.signInWith(name, chosen))(t)
		}
	}
	for name, c := range map[string]struct {
		sudo, blocked bool
		reset         func(name string)
	}{
		"link":         {true, true, byLink(desk)},
		"factors":      {true, true, func(name string) { must(desk.ResetUserFactors(ctx, name))(t) }},
		"set-by-admin": {true, true, func(name string) { must(limited.SetPassword(ctx, name, chosen))(t) }},
		"address": {true, true, func(name string) {
			must(limited.UpdateUser(ctx, name, api.UpdateUserRequest{Email: new("other@example.org")}))(t)
		}},
		"one-time-code": {true, true, func(name string) {
			setUpApp(f.place, must(f.signIn(name))(t))
			must(desk.CreateOneTimeCode(ctx, name, api.OneTimeCodeRequest{}))(t)
		}},
		"unused-link":  {true, false, func(name string) { must(desk.CreateSetupLink(ctx, name, api.SetupLinkRequest{}))(t) }},
		"by-operator":  {true, false, byLink(f.admin())},
		"without-sudo": {false, false, byLink(desk)},
	} {
		f.hire(name)
		if f.carry(s); c.sudo {
			s.addForADay("wheel", name)
		}

		c.reset(name)
		f.carry(s)

		if blocks := must(s.admin().SiteBlocks(ctx, ""))(t).Blocks; (len(blocks) > 0) != c.blocked {
			t.Errorf("%s: the site has the blocks %+v", name, blocks)
		}
		if c.blocked && second(s.signInWith(name, chosen)) == nil {
			t.Errorf("%s: the new password works at the site", name)
		}

		must(s.admin().UnblockUser(ctx, name))(t)
		must(f.admin().EndUserSessions(ctx, name))(t) // the row travels again
		f.carry(s)

		if blocks := must(s.admin().SiteBlocks(ctx, ""))(t).Blocks; len(blocks) > 0 {
			t.Fatalf("%s: the same reset blocks again", name)
		}
	}
}

func TestSiteAuditNamesLocalPeople(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	s.CreateUser("pilot")
	must(s.signIn("pilot"))(t)
	f.carryBack(s)
	events := must(f.admin().SiteEvents(t.Context(), s.name, ""))(t).Events
	for _, kind := range []string{"user.created", "session.started"} {
		if !slices.ContainsFunc(events, func(e api.SiteEvent) bool { return e.Type == kind && e.TargetName == "pilot" }) {
			t.Errorf("no event %s names the pilot: %+v", kind, events)
		}
	}
}

func TestTemporaryAdministratorAppointsNobodyAtSites(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t), t.Context()
	s, spec := f.startSite("ship7", 1), api.SiteSpec{AdminGroups: list("crew")}
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("admins"), Roles: list("admin")}))(t)
	f.addForADay("admins", f.CreateUser("tess").Username)
	tess := f.as("tess")
	if _, err := tess.UpdateSite(ctx, s.name, spec); client.CodeOf(err) != "forbidden" {
		t.Errorf("naming an admin group: %v", err)
	}

	f.change(s, spec)
	if _, err := tess.ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"tess"}}); client.CodeOf(err) != "forbidden" {
		t.Errorf("joining the admin group: %v", err)
	}
}

func TestSiteWithoutReportsBlocksInvitedPeople(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "pia", "named", "by-lead", "by-reset-lead"), t.Context()
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("leads")}))(t)
	must(f.admin().CreateGroup(ctx, api.GroupSpec{
		Name:      api.To("engine"),
		Parents:   list("crew"),
		ManagedBy: list("leads"),
	}))(t)
	f.addForADay("engine", "pia")
	f.addForADay("leads", f.CreateUser("lead", "user").Username)
	desk, s := f.helpDesk(), f.startSite("ship7", 1)
	s.giveSudoTo("engine")

	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("night"), Parents: list("engine")}))(t)
	for name, r := range map[string]api.GroupInvitationRequest{
		"stranger":     {Groups: []string{"engine"}},
		"for-a-day":    {Groups: []string{"engine"}, Until: new(time.Now().Add(24 * time.Hour))},
		"new-subgroup": {Groups: []string{"night"}},
		"deckhand":     {Groups: []string{"crew"}},
	} {
		link := must(f.admin().CreateGroupInvitation(ctx, r))(t).URL
		f.open(strings.TrimPrefix(link, centerURL)).Submit(`id="join-submit"`, "username", name, "display_name", "A Visitor", "password", testcluster.Password)
	}
	f.addForADay("engine", "named")
	must(f.as("lead").ChangeMembers(ctx, "engine", api.MembersRequest{Add: []string{"by-lead"}}))(t)
	must(desk.ResetUserFactors(ctx, "lead"))(t)
	must(f.as("lead").ChangeMembers(ctx, "engine", api.MembersRequest{Add: []string{"by-reset-lead"}}))(t)
	f.carry(s)

	blocked := []string{"stranger", "for-a-day", "new-subgroup", "by-reset-lead"}
	for _, name := range blocked {
		if second(s.signIn(name)) == nil {
			t.Errorf("%s can sign in at the site", name)
		}
		must(s.admin().UnblockUser(ctx, name))(t)
		must(f.admin().EndUserSessions(ctx, name))(t) // the row travels again
	}
	f.carry(s)
	for _, name := range append(blocked, "pia", "named", "by-lead", "deckhand") {
		if _, err := s.signIn(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBlockNamesApplicationsThatWereNotTold(t *testing.T) {
	t.Parallel()
	s := startFleet(t, "mira").startSite("ship7", 1)
	testldap.NewApp(t, s.admin(), "nas", api.ClientOptions{})
	s.signInOnPage("mira")
	done := must(s.admin().BlockUser(t.Context(), "mira", ""))(t)
	isNAS := func(a api.UnconfirmedApplication) bool { return a.ClientID == "nas" && a.Status == "unsupported" }
	if done.BrowsersSignedOut != 1 || done.UnconfirmedApplications == nil || !slices.ContainsFunc(*done.UnconfirmedApplications, isNAS) {
		t.Errorf("the receipt is %+v", done)
	}
}
