//go:build clusters

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestBlocksOutlastTheAccount(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	s.CreateUser("cook")
	for name, home := range map[string]*place{"mira": f.place, "cook": s} {
		must(s.admin().BlockUser(ctx, name, "dismissed"))(t)
		noError(t, home.admin().DeleteUser(ctx, name))
	}
	f.carry(s)
	for _, b := range must(s.admin().SiteBlocks(ctx, ""))(t).Blocks {
		if b.Username == "" {
			t.Errorf("the block of a deleted account has no name: %+v", b)
		}
	}
	f.hire("mira")
	s.CreateUser("cook")
	f.carry(s)
	for _, name := range []string{"mira", "cook"} {
		refused(t, second(s.signIn(name)), "blocked at this site")
	}

	noError(t, s.admin().DeleteUser(ctx, "cook"))
	must(s.admin().UnblockUser(ctx, "cook"))(t)
	s.CreateUser("cook")
	must(s.signIn("cook"))(t)
}

func TestRestoredSiteGetsItsBlocksBack(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"feed first", "report first", "link"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
			s := f.startSite("ship7", 1)
			s.CreateUser("cook")
			must(s.admin().BlockUser(ctx, "pia", "a mistake"))(t)
			must(s.admin().UnblockUser(ctx, "pia"))(t)
			old := s.backup()

			for _, name := range []string{"mira", "noor", "cook"} {
				must(s.admin().BlockUser(ctx, name, "dismissed"))(t)
			}

			f.carryBack(s)
			s.restore(old)

			switch way {
			case "link":
				f.connect(s, new(wire))
				testwait.Until(t, "no feed has come", func() bool { return !s.status().Restored })
			case "report first":
				f.carryBack(s)
				fallthrough
			default:
				f.carry(s)
			}

			for _, name := range []string{"mira", "noor", "cook"} {
				refused(t, second(s.signIn(name)), "blocked at this site")
			}

			must(s.signIn("pia"))(t)
			must(s.admin().UnblockUser(ctx, "noor"))(t)

			if f.hire("new"); way == "link" {
				testwait.Until(t, "no further feed has come", func() bool { return second(s.admin().User(ctx, "new")) == nil })
			} else {
				f.carry(s)
			}

			must(s.signIn("noor"))(t)
		})
	}
}

func TestReviewCoversGroupsAndRoles(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "by-role", "by-group", "unchanged", "dismissed"), t.Context()
	admin := f.admin()
	must(admin.CreateScope(ctx, api.CreateScopeRequest{Name: "open:safe"}))(t)
	must(admin.CreateRole(ctx, api.RoleRequest{Name: "purser", Scopes: []string{"open:safe"}}))(t)
	must(admin.CreateRole(ctx, api.RoleRequest{Name: "pilot"}))(t)
	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("bridge"), Roles: list("pilot")}))(t)
	must(admin.SetRoles(ctx, "by-role", []string{"user", "purser"}))(t)
	must(admin.ChangeMembers(ctx, "bridge", api.MembersRequest{Add: []string{"by-group", "dismissed"}}))(t)
	ships := []*place{f.startSite("ship7", 1), f.startSite("ship8", 1)}
	for _, s := range ships {
		must(admin.UpdateSite(ctx, s.name, api.SiteSpec{AllRoles: api.To(true)}))(t)
	}

	refused(t, second(admin.EndSiteReview(ctx, api.EndSiteReviewRequest{Everybody: true})), "never restored")
	old := f.backup()
	must(admin.PatchRole(ctx, "purser", api.PatchRoleRequest{Scopes: list()}))(t)
	must(admin.PatchGroup(ctx, "bridge", api.GroupSpec{Roles: list()}))(t)

	for _, s := range ships {
		f.carry(s)
		must(s.admin().BlockUser(ctx, "dismissed", "by the master"))(t)
	}

	f.restore(old)
	admitted := func(want map[string]bool) {
		t.Helper()
		for _, s := range ships {
			f.carry(s)
			f.carryBack(s)

			for _, name := range []string{"by-role", "by-group", "unchanged", "dismissed"} {
				if _, err := s.signIn(name); (err == nil) != want[name] {
					t.Errorf("%s signs in at %s with %v", name, s.name, err)
				}
			}
		}
	}

	for _, s := range ships {
		must(f.admin().ResumeSite(ctx, s.name))(t)
	}

	admitted(map[string]bool{"unchanged": true})
	if people := must(f.admin().SiteReview(ctx))(t).People; len(people) != 2 || people[0].Username != "by-group" || len(people[0].Sites) != 2 {
		t.Errorf("the review lists %+v", people)
	}

	refused(t, second(f.admin().EndSiteReview(ctx, api.EndSiteReviewRequest{})), "everybody")
	must(f.admin().EndSiteReview(ctx, api.EndSiteReviewRequest{Users: []string{"by-role"}}))(t)
	admitted(map[string]bool{"unchanged": true, "by-role": true})
	must(f.admin().EndSiteReview(ctx, api.EndSiteReviewRequest{Everybody: true}))(t)
	admitted(map[string]bool{"unchanged": true, "by-role": true, "by-group": true})
}

func TestRestoredCenterAllowsForLostFeeds(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "olga"), t.Context()
	s := f.startSite("ship7", 1)
	f.CreateUser("late")
	old := f.backup()
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"late"}}))(t)
	lost := f.carry(s)
	f.restore(old)
	for _, name := range []string{"olga", "late"} {
		var receipt api.Effective
		must(f.admin().WithReceipt(&receipt).LockDownUser(ctx, name))(t)
		if p := receipt.PendingSites; p == nil || p.Deadline.Before(lost.ValidUntil.Add(14*day)) {
			t.Errorf("the site can admit %s for 14 days after %s, but the center promises %+v", name, lost.ValidUntil, p)
		}
	}

	// Only a report tells of a longer lifetime.
	must(f.admin().ResumeSite(ctx, "ship7"))(t)
	must(f.admin().UpdateSite(ctx, "ship7", api.SiteSpec{MaxAge: api.To[int64](100 * 86400)}))(t)
	lost = f.carry(s)
	f.restore(old)
	if promised := f.carryBack(s).Deadline; promised.Before(lost.ValidUntil.Add(14 * day)) {
		t.Errorf("the site has reported a feed until %s, but the center promises %s", lost.ValidUntil, promised)
	}

	must(f.admin().ResumeSite(ctx, "ship7"))(t)
	f.carry(s)
	if waiting := must(f.admin().SiteReview(ctx))(t).UnreportedSites; len(waiting) != 1 {
		t.Errorf("before the report, the review waits for %q", waiting)
	}
	f.carryBack(s)
	if waiting := must(f.admin().SiteReview(ctx))(t).UnreportedSites; len(waiting) != 0 {
		t.Errorf("after the report, the review waits for %q", waiting)
	}
}

func TestSiteLocksDownAnyFedApplication(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	signIn := api.SignIn{RedirectURIs: []string{"https://app.example/callback"}, FirstParty: new(true)}
	clients := []api.CreateClientRequest{
		{ClientID: "public", ClientType: "public", SignIn: signIn},
		{ClientID: "saml", ClientType: "public", SignIn: signIn, SAML: new(api.SAML)},
		{ClientID: "keys", SignIn: api.SignIn{JWKS: newClientKey(t).set}},
		{ClientID: "website", SignIn: api.SignIn{RedirectURIs: []string{"https://wiki.example/.keystone/callback"}}},
	}

	s := f.startSite("ship7", 1)
	enable := func(p *place, name string, active bool) error {
		return second(p.admin().PatchClient(ctx, name, api.PatchClientRequest{IsActive: api.To(&active)}))
	}
	for _, c := range clients {
		name := c.ClientID
		c.Name = name
		must(f.admin().CreateClient(ctx, c))(t)
		must(f.admin().UpdateSite(ctx, "ship7", api.SiteSpec{Clients: list(name)}))(t)
		f.carry(s)
		must(s.admin().LockDownClient(ctx, name))(t)
		noError(t, enable(f.place, name, false))
		f.carry(s)
		refused(t, enable(s, name, true), "center")
		noError(t, enable(f.place, name, true))

		if f.carry(s); must(s.admin().ClientByID(ctx, name))(t).IsActive {
			t.Errorf("a feed has lifted the lock-down of %s", name)
		}

		noError(t, enable(s, name, true))
		if f.carry(s); !must(s.admin().ClientByID(ctx, name))(t).IsActive {
			t.Errorf("%s stays locked down", name)
		}
	}
}

func TestApplicationReturnsAsItLeft(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	must(f.admin().CreateClient(ctx, api.CreateClientRequest{ClientID: "app", Name: "App", ClientType: "public"}))(t)
	s := f.startSite("ship7", 1)
	send := func(clients ...string) {
		must(f.admin().UpdateSite(ctx, "ship7", api.SiteSpec{Clients: list(clients...)}))(t)
		f.carry(s)
	}

	send("log", "app")
	must(s.admin().LockDownClient(ctx, "app"))(t)
	request := api.ServiceTokenRequest{
		ClientID:     "log",
		ClientSecret: must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret,
	}

	before := must(s.node().Client().ServiceToken(ctx, request))(t)
	send()
	refused(t, second(s.node().Client().ServiceToken(ctx, request)), "invalid_client")
	send("log", "app")

	if after := must(s.node().Client().ServiceToken(ctx, request))(t); !s.active(after.AccessToken) || s.active(before.AccessToken) {
		t.Error("the new token of the application does not work, or its old one does")
	}
	if must(s.admin().ClientByID(ctx, "app"))(t).IsActive {
		t.Error("leaving the selection has lifted a lock-down")
	}
}
