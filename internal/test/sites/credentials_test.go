//go:build clusters

package sites_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const sitePassword = "Only-at-sea-41!"

// equip gives somebody a site password, an authenticator app, an API key and a reset link, all made at the site.
func (p *place) equip(name string) {
	p.t.Helper()
	t, ctx := p.t, p.t.Context()
	must(p.node().Client().WithToken(must(p.signIn(name))(t).AccessToken).ChangePassword(ctx, testcluster.Password, sitePassword))(t)
	setUpApp(p, must(p.signInWith(name, sitePassword))(t))
	must(p.admin().CreateAPIKey(ctx, keyOf(name), api.APIKeyRequest{Name: "script"}))(t)
	must(p.admin().CreateSetupLink(ctx, name, api.SetupLinkRequest{}))(t)
}

// equipment lists which of these somebody still has.
func (p *place) equipment(name string) string {
	p.t.Helper()
	u, ctx := p.user(name), p.t.Context()
	var has []string
	for what, there := range map[string]bool{
		"password": u.SitePassword, "link": u.SetupLinkExpiresAt != nil, "app": p.factorOf(name, "totp") != "",
		"key": len(must(p.admin().APIKeys(ctx, keyOf(name)))(p.t).APIKeys) > 0,
	} {
		if there {
			has = append(has, what)
		}
	}

	slices.Sort(has)
	return strings.Join(has, " ")
}

func (p *place) factorOf(name, kind string) (id string) {
	p.t.Helper()
	for _, factor := range must(p.admin().UserFactors(p.t.Context(), name))(p.t).Factors {
		if factor.Kind == kind {
			id = factor.ID
		}
	}
	return id
}

// TestCenterEndsCredentialsAtSites crosses what the center can end with what people have made at a site. Each person has a twin who
// is out of the selection meanwhile, and whose credentials are dormant.
func TestCenterEndsCredentialsAtSites(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t), t.Context()
	admin := f.admin()
	actions := []struct {
		name, left, leftOfDormant string
		do                        func(user string) error
	}{
		{"nothing", "app key link password", "app password", func(string) error { return nil }},
		{"sign-out", "app password", "app password", func(user string) error { return second(admin.EndUserSessions(ctx, user)) }},
		{"password", "app", "app", func(user string) error { return second(admin.SetPassword(ctx, user, "Back-ashore-77!")) }},
		{"factors", "password", "password", func(user string) error { return second(admin.ResetUserFactors(ctx, user)) }},
		{"link", "app key password", "app password", func(user string) error { return admin.DeleteSetupLink(ctx, user) }},
		{"everything", "", "", func(user string) error { return admin.EndSiteCredentials(ctx, user) }},
		{"one-app", "key password", "password", func(user string) error {
			setUpApp(f.place, must(f.signIn(user))(t))
			return second(admin.RemoveUserFactor(ctx, user, f.factorOf(user, "totp")))
		}},
		{"offboard", "", "", func(user string) error {
			defer f.setCrew(user, true)
			defer f.setActive(user, true)
			return second(admin.OffboardUser(ctx, user))
		}},
		{"lock-down", "app", "app", func(user string) error {
			falseAlarm := api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}
			defer func() { must(f.admin().UpdateUser(ctx, user, falseAlarm))(t) }()
			return second(admin.LockDownUser(ctx, user))
		}},
	}
	for _, a := range actions {
		f.hire(a.name)
		f.hire(a.name + "-twin")
	}

	s := f.startSite("ship7", 1)
	for _, a := range actions {
		s.equip(a.name)
		s.equip(a.name + "-twin")
		f.setCrew(a.name+"-twin", false)
	}

	f.carry(s)
	refused(t, second(s.signInWith("nothing-twin", sitePassword)), "invalid_grant")

	for _, a := range actions {
		noError(t, a.do(a.name))
		noError(t, a.do(a.name+"-twin"))
		f.setCrew(a.name+"-twin", true)
	}

	f.carry(s)
	for _, a := range actions {
		if got, ofTwin := s.equipment(a.name), s.equipment(a.name+"-twin"); got != a.left || ofTwin != a.leftOfDormant {
			t.Errorf("%s leaves %q, and of dormant credentials %q; want %q and %q", a.name, got, ofTwin, a.left, a.leftOfDormant)
		}
	}

	refused(t, second(s.signInWith("nothing-twin", sitePassword)), "second_factor_required")
	if !s.active(must(s.signInWith("factors-twin", sitePassword))(t).AccessToken) {
		t.Error("the token of somebody who has returned does not work")
	}
}

func TestDormantCredentialsExpire(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira", "noor")
	s := f.startSite("ship7", 1)
	for _, name := range []string{"mira", "noor"} {
		s.equip(name)
		f.setCrew(name, false)
	}

	f.carry(s)
	for _, step := range []struct {
		name, left string
		days       time.Duration
	}{{"mira", "app password", 89}, {"noor", "", 91}} {
		f.restartAt(step.days * day)
		s.restartAt(step.days * day)
		f.setCrew(step.name, true)
		if f.carry(s); s.equipment(step.name) != step.left {
			t.Errorf("after %d days %q returns, want %q", step.days, s.equipment(step.name), step.left)
		}
	}
}

func TestSignInsAtASiteCountAsActivity(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "at-sea", "signed-in", "idle"), t.Context()
	s := f.startSite("ship7", 1)
	tokens := must(s.signIn("signed-in"))(t)
	must(f.admin().ChangeSettings(ctx, map[string]*string{"KEYSTONE_INACTIVE_DAYS": new("30")}))(t)
	f.restartAt(6 * day)
	s.restartAt(6 * day)
	noError(t, s.refresh(tokens))
	must(s.signIn("at-sea"))(t)
	f.carryBack(s)

	if sites := must(f.admin().UserSites(ctx, "at-sea"))(t).Sites; len(sites) != 1 || sites[0].LastSignIn == nil || !sites[0].Ready {
		t.Errorf("the center sees %+v", sites)
	}

	f.restartAt(33 * day)
	testwait.Until(t, "the idle account stays enabled", func() bool { return !f.user("idle").IsActive })

	if !f.user("at-sea").IsActive || !f.user("signed-in").IsActive {
		t.Error("somebody who signs in at sea is disabled as inactive")
	}
}

// toNodes sends each request to the node that has its host, and no request anywhere else.
type toNodes map[string]*testcluster.Node

func (to toNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	if n := to[r.URL.Host]; n != nil {
		return toNode{n}.RoundTrip(r)
	}
	return nil, http.ErrNotSupported
}

// signUpElsewhere gives somebody an account through an OpenID Connect provider, which is another Keystone.
func (f fleet) signUpElsewhere(name string) *testbrowser.Browser {
	f.t.Helper()
	t, ctx, host := f.t, f.t.Context(), testcluster.FreeAddress(f.t)
	provider := startPlace(t, "provider", "http://"+host, 1, func(c *node.Config) { c.HTTP = host })
	provider.CreateUser(name)
	must(provider.admin().UpdateUser(ctx, name, api.UpdateUserRequest{IsVerified: new(true)}))(t)
	app := must(provider.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID: "center",
		Name:     "Center",
		SignIn: api.SignIn{
			RedirectURIs: []string{centerURL + "/login/with/acme/callback"},
			FirstParty:   new(true),
		},
	}))(t)

	must(f.admin().CreateProvider(ctx, api.ProviderRequest{
		Kind:   "oidc",
		Issuer: "http://" + host,
		ProviderSettings: api.ProviderSettings{
			Name:         api.To("acme"),
			Title:        api.To("Acme"),
			ClientID:     api.To("center"),
			ClientSecret: api.To(app.ClientSecret),
			SignUp:       api.To(true),
		},
	}))(t)

	b := testbrowser.New(t)
	b.HTTP.Transport = toNodes{host: provider.node(), must(url.Parse(centerURL))(t).Host: f.node()}
	return b.Open(centerURL+"/login").Submit(`id="provider-acme"`).Submit(`name="username"`, "username", name, "password", testcluster.Password)
}

func TestSingleSignOnAtSea(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t), t.Context()
	s, b := f.startSite("ship7", 1), f.signUpElsewhere("olga")
	b.Open(centerURL + "/account/sites").Shows(`id="sites-none"`)
	f.setCrew("olga", true)
	f.carry(s)
	f.wantReadiness(s, "olga", api.NotReadyNeedsChosenPassword)
	b.Open(centerURL + "/account").Follow("own-sites-open").Shows("choose a password in the form below")
	b.Submit(`name="password"`, "password", "short").Shows(`id="fault"`)
	b.Submit(`name="password"`, "password", sitePassword).Shows("Your password is saved")
	f.carry(s)
	b.Open(centerURL + "/account/sites").Shows("You can sign in there.")
	tokens := must(s.signInWith("olga", sitePassword))(t)
	refused(t, second(f.signInWith("olga", sitePassword)), "invalid_grant")

	setEnabled := func(enabled bool) {
		must(f.admin().PatchProvider(ctx, "acme", api.ProviderSettings{Enabled: api.To(enabled)}))(t)
		f.carry(s)
	}
	if setEnabled(false); s.user("olga").IsActive || s.active(tokens.AccessToken) {
		t.Error("the site admits somebody whose only provider is disabled")
	}
	setEnabled(true)
	refused(t, second(s.signInWith("olga", sitePassword)), "invalid_grant") // until her next confirmation
	f.setActive("olga", true)
	f.carry(s)
	must(s.signInWith("olga", sitePassword))(t)
	noError(t, f.admin().DeleteProvider(ctx, "acme"))
	f.carry(s)
	refused(t, second(s.signInWith("olga", sitePassword)), "invalid_grant")
	f.wantReadiness(s, "olga", api.NotReadyProviderDisabled)
}

func TestReadiness(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "ready", "blocked", "disabled", "with-app"), t.Context()
	f.setCrew("center-admin", true)
	f.setActive("disabled", false)
	setUpApp(f.place, must(f.signIn("with-app"))(t))
	s := f.startSite("ship7", 1)
	must(s.admin().BlockUser(ctx, "blocked", ""))(t)
	f.carryBack(s)
	f.hire("new")

	for name, reason := range map[string]string{
		"ready": "", "blocked": api.NotReadyBlocked, "disabled": api.NotReadyDisabled, "with-app": api.NotReadyNeedsSetupCode,
		"new": api.NotReadyNeedsFeed, "center-admin": api.NotReadyAdministrator,
	} {
		f.wantReadiness(s, name, reason)
		if _, err := s.signIn(name); (err == nil) != (reason == "") {
			t.Errorf("%s signs in with %v", name, err)
		}
	}

	if report := must(f.admin().SiteReadiness(ctx, "ship7", ""))(t); report.Ready != 1 || report.NotReady != 5 {
		t.Errorf("the report is %+v", report)
	}

	person := f.node().Client().WithToken(must(f.signIn("ready"))(t).AccessToken)
	if own := must(person.OwnSites(ctx))(t); len(own.Sites) != 1 || !own.Sites[0].Ready || own.MayChoosePassword {
		t.Errorf("the person sees %+v", own)
	}

	refused(t, person.ChoosePasswordForSites(ctx, sitePassword), "your account already has a password")
	f.restartAt(15 * day)
	f.wantReadiness(s, "ready", api.NotReadyFeedExpired)
}

func TestASiteRecordsThatAUserIsDisabled(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	ship := f.startSite("ship7", 1)
	f.setActive("mira", false)
	f.carry(ship)

	if _, err := ship.signIn("mira"); err == nil {
		t.Fatal("a disabled user has signed in")
	}

	var refusals []api.AuditEvent
	testwait.Until(t, "the refusal is recorded", func() bool {
		refusals = must(ship.admin().AuditEvents(t.Context(), client.AuditQuery{Type: "login.failed"}))(t).Events
		return len(refusals) > 0
	})

	if refusals[0].Cause != "user_disabled" {
		t.Errorf("the cause is %q", refusals[0].Cause)
	}
}

func TestKeysOutlastAWrongSelection(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	right := must(f.admin().Site(ctx, "ship7"))(t)
	key := must(s.admin().CreateAPIKey(ctx, keyOf("mira"), api.APIKeyRequest{
		Name:        "script",
		Application: right.Clients[0],
	}))(t).Key

	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("nobody")}))(t)

	for name, wrong := range map[string]api.SiteSpec{"person": {Groups: api.To([]string{"nobody"})}, "client": {Clients: api.To([]string{})}} {
		wrong.DropPeople = true
		must(f.admin().UpdateSite(ctx, "ship7", wrong))(t)

		if f.carry(s); s.active(key) {
			t.Errorf("the key works without its %s", name)
		}

		must(f.admin().UpdateSite(ctx, "ship7", api.SiteSpec{
			Groups:  api.To(right.Groups),
			Clients: api.To(right.Clients),
		}))(t)

		if f.carry(s); !s.active(key) {
			t.Errorf("the key has not returned with its %s", name)
		}
	}
}
