//go:build clusters

package sites_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// wikiForSites is an application whose addresses differ at each site.
func wikiForSites() api.CreateClientRequest {
	return api.CreateClientRequest{ClientID: "wiki", Name: "Wiki", SignIn: api.SignIn{
		RedirectURIs:         []string{"https://wiki.{site.domain}/callback"},
		BackchannelLogoutURI: "https://wiki.{site.domain}/logout",
	}}
}

func domainOf(name string) api.Patch[map[string]string] {
	return api.To(map[string]string{"domain": name + ".example.com"})
}

// startProfiledSite enrolls a site, and moves it into the profile ships, which it creates if there is none.
func (f fleet) startProfiledSite(name string) *place {
	f.t.Helper()
	if _, err := f.admin().SiteProfile(f.t.Context(), "ships"); err != nil {
		must(f.admin().CreateSiteProfile(f.t.Context(), api.SiteProfileSpec{
			Name:    api.To("ships"),
			Groups:  list("crew"),
			Clients: list("log"),
		}))(f.t)
	}

	s := f.startSite(name, 1)
	must(f.admin().UpdateSite(f.t.Context(), name, api.SiteSpec{Profile: api.To("ships"), Variables: domainOf(name)}))(f.t)
	return s
}

func TestOneChangeAddsAnApplicationToFiftySites(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), startFleet(t, "mira")
	linked, byFile := f.startProfiledSite("ship0"), f.startProfiledSite("ship1")
	f.connect(linked, &wire{})
	var others api.Configuration
	for n := 2; n < 50; n++ {
		name := fmt.Sprint("ship", n)
		_, request, err := site.NewSimulated("https://" + name + ".auth.example.com")
		others.Sites = append(others.Sites, api.SiteSpec{
			Name:      api.To(name),
			Request:   must(request, err)(t),
			Profile:   api.To("ships"),
			Variables: domainOf(name),
		})
	}
	must(f.admin().Apply(ctx, api.ApplyRequest{Configuration: others}))(t)
	must(f.admin().CreateClient(ctx, wikiForSites()))(t)

	changed := must(f.admin().UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Clients: list("log", "wiki")}))(t)

	all := must(f.admin().FindSites(ctx, client.SiteQuery{Profile: "ships"}))(t).Sites
	if changed.SiteCount != 50 || len(all) != 50 {
		t.Fatalf("the profile has %d sites, and %d are listed", changed.SiteCount, len(all))
	}
	for _, s := range all {
		if !slices.Equal(s.Clients, []string{"log", "wiki"}) || len(s.Warnings)+len(s.Added.Clients) > 0 {
			t.Errorf("%s has %q, adds %+v and warns %q", s.Name, s.Clients, s.Added, s.Warnings)
		}
	}
	f.carry(byFile)
	for _, s := range []*place{linked, byFile} {
		testwait.Until(t, "the application arrives", func() bool { return slices.Contains(s.status().ClientsWithoutSecret, "wiki") })
		wiki, own := must(s.admin().ClientByID(ctx, "wiki"))(t), "https://wiki."+s.name+".example.com"
		if !slices.Equal(wiki.RedirectURIs, []string{own + "/callback"}) || wiki.BackchannelLogoutURI != own+"/logout" || !wiki.IsActive {
			t.Errorf("%s has %q and %s", s.name, wiki.RedirectURIs, wiki.BackchannelLogoutURI)
		}
	}

	dump := must(f.admin().Configuration(ctx))(t)
	if again := must(f.admin().Apply(ctx, api.ApplyRequest{Configuration: dump, Prune: true}))(t); len(dump.Sites) != 50 || len(dump.SiteProfiles) != 1 || len(again.Changes) > 0 {
		t.Errorf("a dump has %d sites and %d profiles, and changes %+v", len(dump.Sites), len(dump.SiteProfiles), again.Changes)
	}
	if again := must(f.admin().Apply(ctx, api.ApplyRequest{Configuration: others, Prune: true}))(t); len(again.Changes) > 0 || !strings.Contains(fmt.Sprint(again.Notes), "Not pruned: sites") {
		t.Errorf("the same file changes %+v, and notes %q", again.Changes, again.Notes)
	}
}

func TestRulesOfProfiles(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), startFleet(t, "mira")
	ship, admin := f.startProfiledSite("ship7"), f.admin()
	refused(t, second(admin.UpdateSite(ctx, "ship7", api.SiteSpec{MaxAge: api.To[int64](3600)})), `is set by the site's profile "ships"`)
	refused(t, second(admin.UpdateSite(ctx, "ship7", api.SiteSpec{MaxExtension: api.To[int64](0)})), `is set by the site's profile "ships"`)
	refused(t, second(admin.UpdateSite(ctx, "ship7", api.SiteSpec{Profile: api.To("boats")})), "does not exist")
	refused(t, second(admin.UpdateSite(ctx, "ship7", api.SiteSpec{Variables: api.To(map[string]string{"domain": "a/b"})})), "has an invalid value for domain")
	refused(t, second(admin.CreateSiteProfile(ctx, api.SiteProfileSpec{Name: api.To("Ships")})), "with this name already exists")
	refused(t, second(admin.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Groups: list()})), "drop_people")
	refused(t, second(admin.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Settings: api.To(map[string]string{"JWT_ISSUER": "x"})})), "security settings, which are sent to sites")
	refused(t, second(ship.admin().CreateSiteProfile(ctx, api.SiteProfileSpec{Name: api.To("boats")})), "This cluster is a remote site")
	refused(t, admin.DeleteSiteProfile(ctx, "ships"), "The site ship7 uses this profile")
	refused(t, admin.DeleteGroup(ctx, "crew"), `The site profile "ships" uses this group`)

	must(admin.CreateClient(ctx, wikiForSites()))(t)
	lacking := must(admin.UpdateSite(ctx, "ship7", api.SiteSpec{
		Clients:   list("wiki"),
		Variables: api.To(map[string]string{}),
	}))(t)
	f.carry(ship)
	if !slices.Contains(lacking.Attention, api.AttentionDisabledApplications) || !strings.Contains(fmt.Sprint(lacking.Warnings), `{site.domain}, which is not set for this site`) ||
		must(ship.admin().ClientByID(ctx, "wiki"))(t).IsActive {
		t.Errorf("without the variable the center says %q and %q, and the application must be disabled", lacking.Attention, lacking.Warnings)
	}

	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("officers")}))(t)
	must(admin.UpdateSite(ctx, "ship7", api.SiteSpec{AdminGroups: list("officers")}))(t)
	must(0, admin.DeleteGroup(ctx, "officers"))(t) // which must not keep the site from being changed
	alone := must(admin.UpdateSite(ctx, "ship7", api.SiteSpec{Profile: api.To("")}))(t)
	if alone.Added != nil || !slices.Equal(alone.Clients, []string{"log", "wiki"}) || !slices.Equal(alone.Groups, []string{"crew"}) || alone.MaxExtension != 14*86400 {
		t.Errorf("a site that leaves its profile has %+v", alone)
	}
	must(0, admin.DeleteSiteProfile(ctx, "ships"))(t)
}

func (p *place) set(name, value string) error {
	return second(p.admin().ChangeSettings(p.t.Context(), map[string]*string{name: &value}))
}

func (p *place) setting(name string) string {
	p.t.Helper()
	all := must(p.admin().Settings(p.t.Context()))(p.t).Settings
	return all[slices.IndexFunc(all, func(s api.ClusterSetting) bool { return s.Name == name })].Value
}

func TestSecuritySettingsTravel(t *testing.T) {
	t.Parallel()
	const attempts = "MAX_LOGIN_ATTEMPTS"
	f := startFleet(t, "mira")
	ship := f.startProfiledSite("ship7")
	follows := func(atCenter, want string) {
		t.Helper()
		must(0, f.set(attempts, atCenter))(t)
		if f.carry(ship); ship.setting(attempts) != want {
			t.Errorf("with %s at the center the site has %s, want %s", atCenter, ship.setting(attempts), want)
		}
	}
	follows("4", "4")
	follows("8", "8")
	refused(t, ship.set(attempts, "9"), "can only make it stricter")
	refused(t, ship.set(attempts, "0"), "can only make it stricter")
	must(0, ship.set(attempts, "3"))(t)
	must(0, ship.set("PASSWORD_MIN_LENGTH", "16"))(t)
	follows("6", "3")
	if shown := f.carryBack(ship).StricterSettings; len(shown) != 2 || shown[0] != (api.SiteSettingDifference{Name: attempts, Required: "6", AtSite: "3"}) {
		t.Errorf("the center shows %+v", shown)
	}
	follows("2", "2")
	must(f.admin().UpdateSiteProfile(t.Context(), "ships", api.SiteProfileSpec{Settings: api.To(map[string]string{"max_login_attempts": "7"})}))(t)
	follows("2", "7")

	must(ship.signIn("mira"))(t)
	must(0, f.set("KEYSTONE_PASSWORD_GRANT", "false"))(t)
	f.carry(ship)
	if _, err := ship.signIn("mira"); err == nil {
		t.Error("the site still allows the password grant")
	}
	refused(t, ship.set("KEYSTONE_PASSWORD_GRANT", "true"), "can only make it stricter")
}

// TestEveryLossIsShownAndPending makes each change on a preview and then for real, and has the site confirm it.
func TestEveryLossIsShownAndPending(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), startFleet(t, "ada", "bob", "cleo", "dan", "eve")
	ship, admin := f.startProfiledSite("ship7"), f.admin()
	must(admin.CreateClient(ctx, wikiForSites()))(t)
	must(admin.CreateRole(ctx, api.RoleRequest{Name: "auditor", Scopes: []string{"read:audit"}}))(t)
	must(admin.CreateRole(ctx, api.RoleRequest{Name: "purser"}))(t)
	must(admin.SetRoles(ctx, "dan", []string{"purser"}))(t)
	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("auditors"), Roles: list("auditor")}))(t)
	must(admin.UpdateSite(ctx, "ship7", api.SiteSpec{Clients: list("wiki")}))(t)
	must(admin.CreateGroup(ctx, api.GroupSpec{Name: api.To("officers")}))(t)
	must(admin.ChangeMembers(ctx, "officers", api.MembersRequest{Add: []string{"eve"}}))(t)
	must(admin.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{AdminGroups: list("officers")}))(t)
	type change = map[string]any
	var receipt api.Effective
	c := admin.WithReceipt(&receipt)
	for _, step := range []struct {
		kind, name string
		change     change
		shown      string
		do         func() error
	}{
		{"members", "crew", change{"remove": []string{"ada"}}, "ship7:1", func() error { return second(c.ChangeMembers(ctx, "crew", api.MembersRequest{Remove: []string{"ada"}})) }},
		{"members", "officers", change{"remove": []string{"eve"}}, "rights map[ship7:1]", func() error {
			return second(c.ChangeMembers(ctx, "officers", api.MembersRequest{Remove: []string{"eve"}}))
		}},
		{"members", "auditors", change{"add": []string{"bob"}}, "ship7:1", func() error {
			return second(c.ChangeMembers(ctx, "auditors", api.MembersRequest{Add: []string{"bob"}}))
		}},
		{"user", "cleo", change{"roles": []string{"user", "auditor"}}, "ship7:1", func() error { return second(c.SetRoles(ctx, "cleo", []string{"user", "auditor"})) }},
		{"role", "purser", change{"scopes": []string{"read:audit"}}, "ship7:1", func() error {
			return second(c.PatchRole(ctx, "purser", api.PatchRoleRequest{Scopes: list("read:audit")}))
		}},
		{"site", "ship7", change{"variables": change{"domain": "new.example.com"}}, `"wiki" can no longer use one of its URLs`, func() error { return second(c.UpdateSite(ctx, "ship7", api.SiteSpec{Variables: domainOf("new")})) }},
		{"site", "ship7", change{"clients": []string{}}, `"wiki" is removed`, func() error { return second(c.UpdateSite(ctx, "ship7", api.SiteSpec{Clients: list()})) }},
		{"site_profile", "ships", change{"clients": []string{}}, `"log" is removed`, func() error { return second(c.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Clients: list()})) }},
		{"site_profile", "ships", change{"no_passwords": true}, "with their password from the main cluster", func() error {
			return second(c.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{NoPasswords: api.To(true)}))
		}},
		{"settings", "", change{"settings": change{"KEYSTONE_PASSWORD_GRANT": "false"}}, "KEYSTONE_PASSWORD_GRANT becomes false", func() error {
			return second(c.ChangeSettings(ctx, map[string]*string{"KEYSTONE_PASSWORD_GRANT": new("false")}))
		}},
		{"site_profile", "ships", change{"groups": []string{}}, "ship7:1", func() error {
			return second(c.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Groups: list(), DropPeople: true}))
		}},
	} {
		f.carry(ship)
		if pending := f.carryBack(ship).PendingRevocations; pending != 0 {
			t.Fatalf("before %v, %d revocations are pending", step.change, pending)
		}

		loss := must(admin.PreviewAccess(ctx, api.AccessPreviewRequest{
			Kind:      step.kind,
			Name:      step.name,
			Change:    step.change,
			SitesOnly: true,
		}))(t)
		if shown := fmt.Sprint(loss.Sites, loss.SiteLosses, " rights ", loss.SiteRights); !strings.Contains(shown, step.shown) {
			t.Errorf("the preview of %v shows %s, want %q", step.change, shown, step.shown)
		}

		receipt = api.Effective{}
		must(0, step.do())(t)

		if receipt.PendingSites == nil || receipt.PendingSites.First[0].Name != "ship7" || f.site(ship).PendingRevocations == 0 {
			t.Errorf("%v is not pending: %+v", step.change, receipt)
		}
	}

	if must(c.UpdateSiteProfile(ctx, "ships", api.SiteProfileSpec{Groups: list("crew")}))(t); receipt.PendingSites != nil {
		t.Errorf("a wider selection is pending: %+v", receipt.PendingSites)
	}
}

func TestTheListSaysWhichSitesNeedAttention(t *testing.T) {
	t.Parallel()
	ctx, f := t.Context(), startFleet(t, "mira")
	ship := f.startSite("ship7", 1)
	report := must(ship.admin().SiteReport(ctx))(t)
	expect := func(state string, attention ...string) {
		t.Helper()
		listed := must(f.admin().FindSites(ctx, client.SiteQuery{Attention: attention[0]}))(t).Sites
		if len(listed) != 1 || listed[0].State != state || !slices.Equal(listed[0].Attention, attention) {
			t.Fatalf("the list has %+v, want %s %q", listed, state, attention)
		}

		if sum := must(f.admin().SiteSummary(ctx))(t); sum.NeedAttention != 1 || sum.Reasons[0] != (api.AttentionCount{Reason: attention[0], Sites: 1}) {
			t.Errorf("the summary is %+v", sum)
		}
	}

	f.restartAt(8 * day)

	if got := must(f.admin().ImportSiteReport(ctx, report.Content))(t).LastContact; !got.Equal(report.AsOf) {
		t.Errorf("the last contact is %s, and the report was written at %s", got, report.AsOf)
	}

	expect(api.SiteActive, api.AttentionEnding, api.AttentionMissingSecrets)
	f.restartAt(15 * day)
	expect(api.SiteExpired, api.AttentionExpired, api.AttentionMissingSecrets)
	f.feed(ship) // which nobody carries there
	expect(api.SiteUnconfirmed, api.AttentionUnconfirmed, api.AttentionMissingSecrets)

	if others := must(f.admin().FindSites(ctx, client.SiteQuery{Attention: api.AttentionPaused}))(t); others.Total != 0 {
		t.Errorf("%d sites are paused", others.Total)
	}
}

func TestTheCenterNoticesThatASiteHasAnotherURL(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	ship := f.startSite("ship7", 1)
	expect := func(s api.Site, want bool) {
		t.Helper()
		warned := strings.Contains(fmt.Sprint(s.Warnings), `is "https://bridge.auth.example.com", but the main cluster has the URL "https://ship7.auth.example.com"`)
		if slices.Contains(s.Attention, api.AttentionURLDiffers) != want || warned != want {
			t.Errorf("the site needs attention for %q, with the warnings %q", s.Attention, s.Warnings)
		}
	}

	expect(f.carryBack(ship), false)
	must(0, ship.set("KEYSTONE_PUBLIC_URL", "https://bridge.auth.example.com"))(t)
	expect(f.carryBack(ship), true)
	must(f.admin().UpdateSite(t.Context(), "ship7", api.SiteSpec{URL: api.To("https://BRIDGE.auth.example.com:443/")}))(t)
	expect(f.site(ship), false)
}

func TestASiteFollowsTheCentersAddress(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	ship := f.startSite("ship7", 1)
	next := f.connect(ship, &wire{})
	first := f.connect(ship, &wire{})
	was, is := "http://"+first.Addr().String(), "http://"+next.Addr().String()
	must(0, f.set("KEYSTONE_PUBLIC_URL", was))(t)
	testwait.Until(t, "the site knows the address of its link", func() bool { return ship.status().CenterURL == was })

	next.setCut(true)
	must(0, f.set("KEYSTONE_PUBLIC_URL", is))(t)
	testwait.Until(t, "the site follows", func() bool { return ship.status().Link == is })
	f.hire("late")
	testwait.Until(t, "feeds still come from the former address", func() bool { return second(ship.admin().User(t.Context(), "late")) == nil })

	next.setCut(false)
	first.setCut(true)
	f.hire("later")
	testwait.Until(t, "feeds come from the new address", func() bool { return second(ship.admin().User(t.Context(), "later")) == nil })
}
