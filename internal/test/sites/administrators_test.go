//go:build clusters

package sites_test

import (
	"bytes"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// appoint makes the group officers the administrators of a site, with one member, and returns that member's passkey.
func (f fleet) appoint(s *place, name string) *softkey.Key {
	f.t.Helper()
	ctx, key := f.t.Context(), &softkey.Key{Origin: centerURL, Verified: true}
	if err := addPasskey(f.place, must(f.signIn(name))(f.t), key); err != nil {
		f.t.Fatal(err)
	}

	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("officers")}))(f.t)
	must(f.admin().ChangeMembers(ctx, "officers", api.MembersRequest{Add: []string{name}}))(f.t)
	f.change(s, api.SiteSpec{AdminGroups: list("officers")})
	f.carry(s)
	key.Origin = s.node().Config().Settings.URL
	return key
}

// consoleToken is the access token that the console gets in a browser.
func (p *place) consoleToken(b *testbrowser.Browser) string {
	p.t.Helper()
	url := p.node().Config().Settings.URL
	r := must(http.NewRequestWithContext(p.t.Context(), http.MethodPost, url+"/session/token", nil))(p.t)
	r.Header.Set("Origin", url)
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	answer := must(b.HTTP.Do(r))(p.t)
	defer answer.Body.Close()

	var body bytes.Buffer
	must(body.ReadFrom(answer.Body))(p.t)
	b.Page = body.String()
	return found(b, `"access_token":"([^"]*)"`)
}

func TestFedAdministrators(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
	s := f.startSite("ship7", 1)
	key := f.appoint(s, "mira")
	must(f.admin().ChangeMembers(ctx, "officers", api.MembersRequest{
		Add:   []string{"noor"},
		Until: new(time.Now().Add(day)),
	}))(t)
	f.carry(s)
	refused(t, second(s.signIn("noor")), "needs a second factor")
	must(f.admin().PatchGroup(ctx, "officers", api.GroupSpec{ManagedBy: list("crew")}))(t)
	refused(t, second(f.as("pia").ChangeMembers(ctx, "officers", api.MembersRequest{Add: []string{"pia"}})), "Only administrators may manage such a group")
	if slices.Contains(f.user("mira").Roles, "admin") || !slices.Contains(s.user("noor").Roles, "admin") {
		t.Error("the role admin must be given at the site, and only there")
	}
	master := s.node().Client().WithToken(s.consoleToken(s.usePasskey(key)))
	must(master.CreateSetupCode(ctx, "noor"))(t)
	refused(t, second(master.UpdateUser(ctx, "ship7-admin", api.UpdateUserRequest{IsActive: new(false)})), "last active administrator")

	must(f.admin().ChangeMembers(ctx, "officers", api.MembersRequest{Remove: []string{"mira"}}))(t)
	f.carry(s)
	refused(t, second(master.User(ctx, "pia")), "does not have the scope")

	s.restartAt(2 * day)
	testwait.Until(t, "the end of a timed appointment", func() bool { return !slices.Contains(s.user("noor").Roles, "admin") })
}

func TestFedAdministratorsAfterTheDeadline(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "pia"), t.Context()
	s := f.startSite("ship7", 1)
	key := f.appoint(s, "mira")
	code := f.extensionCode(s, 3)
	galley := must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("galley"), ManagedBy: list("crew")}))(t)
	managersPage := shipURL + "/account/groups?group=" + galley.ID
	s.usePasskey(key).Open(managersPage).Shows(`id="invite-submit"`)

	s.restartAt(15 * day)
	s.usePasskey(key).Open(managersPage).Shows("Page not found")
	token := s.consoleToken(s.usePasskey(key))
	master := s.node().Client().WithToken(token)
	for _, err := range []error{
		second(master.User(ctx, "pia")), second(master.CreateSetupCode(ctx, "pia")), second(master.UnblockUser(ctx, "pia")),
		second(master.CreateGroup(ctx, api.GroupSpec{Name: api.To("mine")})), second(master.SetSiteLink(ctx, "")), second(master.SiteReport(ctx)),
	} {
		refused(t, err, "import a new feed or extend the current one")
	}
	for range 3 { // the short path begins with a later request
		r := must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.node().Config().HTTP+"/api/v1/auth/verify", nil))(t)
		r.Header.Set("Authorization", "Bearer "+token)
		answer := must(http.DefaultClient.Do(r))(t)
		must(new(bytes.Buffer).ReadFrom(answer.Body))(t)
		if answer.Body.Close(); answer.StatusCode == http.StatusOK || s.active(token) {
			t.Fatal("applications accept the token")
		}
	}
	must(master.BlockUser(ctx, "pia", "left the company"))(t)
	must(master.ExtendFeed(ctx, code.Code))(t)
	must(s.node().Client().WithToken(s.consoleToken(s.usePasskey(key))).User(ctx, "pia"))(t)

	s.restartAt(18 * day)
	f.restartAt(18 * day)
	master = s.node().Client().WithToken(s.consoleToken(s.usePasskey(key)))
	must(master.ImportFeed(ctx, api.FeedRequest{Content: f.feed(s).Content}))(t)
	if status := s.status(); status.State != api.FeedValid || status.Extensions.CodeUsed {
		t.Errorf("after a new feed: %+v", status)
	}
}

// setUpAppAboard has a fed person set up an authenticator app with an administrator's code, and returns its secret.
func (p *place) setUpAppAboard(name, password string) string {
	p.t.Helper()
	b := p.open("/login").Submit(`name="username"`, "username", name, "password", password)
	secret := strings.ReplaceAll(found(b, `id="secret"[^>]*>([^<]*)<`), " ", "")
	setupCode := must(p.admin().CreateSetupCode(p.t.Context(), name))(p.t).Code
	b.Submit(`name="code"`, "code", p.appCode(secret), "setup_code", setupCode).Shows(`id="recovery-codes"`)
	return secret
}

func (p *place) appCode(secret string) string {
	return must(totp.GenerateCode(secret, time.Now().Add(time.Duration(p.offset.Load()))))(p.t)
}

func TestFedAdministratorsWithAnAppAfterTheDeadline(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	s := f.startSite("ship7", 1)
	f.appoint(s, "mira")
	must(f.admin().ChangeMembers(ctx, "officers", api.MembersRequest{Add: []string{"noor"}}))(t)
	f.change(s, api.SiteSpec{EmergencyExtension: api.To(7 * secondsInDay)})
	f.carry(s)
	secret := s.setUpAppAboard("noor", testcluster.Password)
	logSecret := must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret

	s.restartAt(15 * day)
	browser := s.signInOnPage("noor").Submit(`name="code"`, "code", s.appCode(secret)).Shows("accounts expired on")
	must(s.node().Client().WithToken(s.consoleToken(browser)).ExtendFeedInEmergency(ctx))(t)

	s.restartAt(15*day + time.Minute) // for the app's next code
	request := api.TokenRequest{
		Username:     "noor",
		Password:     testcluster.Password,
		OTP:          s.appCode(secret),
		ClientID:     "log",
		ClientSecret: logSecret,
	}
	refused(t, second(s.node().Client().Login(ctx, request)), "feed has expired")
	s.restartAt(15*day + 2*time.Minute)
	tokens := must(s.node().Client().Login(ctx, api.TokenRequest{
		Username: "noor",
		Password: testcluster.Password,
		OTP:      s.appCode(secret),
	}))(t)
	if s.active(tokens.AccessToken) || strings.Contains(tokens.Scope, "write:log") {
		t.Errorf("applications can use the token, which has %q", tokens.Scope)
	}
	if status := must(s.as("ship7-admin").ExtendFeedInEmergency(ctx))(t); !status.Extensions.EmergencyUsed {
		t.Errorf("after a fed and a local administrator: %+v", status)
	}
}

func (f fleet) reported(s *place, name string) api.SiteAccount {
	f.t.Helper()
	for _, a := range must(f.admin().SiteAccounts(f.t.Context(), s.name))(f.t).Accounts {
		if a.Username == name {
			return a
		}
	}
	return api.SiteAccount{}
}

func TestCenterDisablesLocalAccounts(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	s.CreateUser("officer", "admin")
	refused(t, second(f.admin().DisableSiteAccount(ctx, s.name, "officer")), "does not list")
	f.carryBack(s)
	if a := f.reported(s, "officer"); !a.Local || !a.Active || !a.Administrator || !slices.Contains(a.Roles, "admin") {
		t.Fatalf("the center sees %+v", a)
	}
	session := must(s.signIn("officer"))(t)
	must(f.admin().DisableSiteAccount(ctx, s.name, "officer"))(t)
	refused(t, second(f.admin().DisableSiteAccount(ctx, s.name, "ship7-admin")), "last local administrator")
	if f.site(s).PendingRevocations != 1 {
		t.Error("the dismissal is not pending")
	}

	setActive := func(name string, active bool) error {
		return second(s.admin().UpdateUser(ctx, name, api.UpdateUserRequest{IsActive: &active}))
	}
	must(0, setActive("ship7-admin", false))(t) // which the center does not know
	f.carry(s)
	if !s.active(session.AccessToken) {
		t.Fatal("the feed has disabled the last local administrator")
	}
	must(0, setActive("ship7-admin", true))(t)
	f.carry(s)
	if s.active(session.AccessToken) || s.refresh(session) == nil {
		t.Error("the dismissed officer is still signed in")
	}
	refused(t, setActive("officer", true), "center (the main cluster) has disabled")
	if site, a := f.carryBack(s), f.reported(s, "officer"); a.Active || !a.DisabledByCenter || site.PendingRevocations != 0 {
		t.Errorf("the center sees %+v, with %d pending", a, site.PendingRevocations)
	}
	must(f.admin().ReleaseSiteAccount(ctx, s.name, "officer"))(t)
	f.carry(s)
	refused(t, second(s.signIn("officer")), "disabled")
	must(0, setActive("officer", true))(t)
}

func TestLinkReportsLocalAccounts(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	must(s.admin().SetSiteLink(t.Context(), "http://"+f.node().Config().HTTP))(t)
	testwait.Until(t, "the first report", func() bool { return f.reported(s, "ship7-admin").Active })
	s.CreateUser("officer", "admin")
	testwait.Until(t, "the new account", func() bool { return f.reported(s, "officer").Administrator })
	must(f.admin().DisableSiteAccount(t.Context(), s.name, "officer"))(t)
	testwait.Until(t, "the dismissal", func() bool { a := f.reported(s, "officer"); return a.Local && !a.Active })
}

func TestLocalAdditions(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	must(f.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("bridge")}))(t)
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{ClientOptions: api.ClientOptions{AllowedGroups: list("bridge")}}))(t)
	s := f.startSite("ship7", 1)
	s.CreateUser("pilot")
	tomorrow := new(time.Now().Add(day))
	add := func(group, name string, until *time.Time) error {
		return second(s.admin().ChangeMembers(ctx, group, api.MembersRequest{Add: []string{name}, Until: until}))
	}
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("root"), Roles: list("admin")}))(t)
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("galley"), ManagedBy: list("crew")}))(t)
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("watch")}))(t)
	refused(t, add("bridge", "mira", nil), "this role or group only for a limited time")
	refused(t, add("crew", "mira", tomorrow), "comes from the center")
	refused(t, add("root", "mira", tomorrow), "--admin-group")
	for _, err := range []error{add("bridge", "mira", tomorrow), add("bridge", "pilot", nil), add("galley", "noor", nil), add("watch", "noor", tomorrow)} {
		must(0, err)(t)
	}
	must(s.admin().PatchGroup(ctx, "watch", api.GroupSpec{Roles: list("admin")}))(t)
	refused(t, second(s.as("noor").User(ctx, "mira")), "does not have the scope")

	must(f.admin().UpdateUser(ctx, "mira", api.UpdateUserRequest{ProfileChange: api.ProfileChange{FirstName: new("Mira")}}))(t)
	f.carry(s)
	opens := func() bool { return must(s.admin().ExplainAccess(ctx, "mira", "log", ""))(t).Allowed }
	if !opens() {
		t.Error("a feed has removed the local addition")
	}
	f.carryBack(s)
	var through []string
	for _, u := range must(f.admin().AccessReport(ctx, "log", client.ListQuery{}))(t).SiteUsers {
		through = append(through, u.Username+": "+u.Through())
	}
	var csv bytes.Buffer
	must(0, f.admin().ExportAccessReport(ctx, "log", &csv))(t)
	if len(through) != 2 || !strings.HasPrefix(through[0], "mira: added at ship7: group bridge until") || !strings.Contains(csv.String(), "local account at ship7") {
		t.Errorf("the access report has %q, and as CSV:\n%s", through, &csv)
	}
	s.restartAt(2 * day)
	if opens() {
		t.Error("the addition has not ended")
	}
}
