//go:build clusters

package sites_test

import (
	"encoding/base64"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const secondsInDay = int64(day / time.Second)

func (f fleet) change(s *place, spec api.SiteSpec) {
	f.t.Helper()
	must(f.admin().UpdateSite(f.t.Context(), s.name, spec))(f.t)
}

// extensionCode returns when the code's millisecond has passed. A site goes by that time to tell codes apart, and to order codes and feeds.
func (f fleet) extensionCode(s *place, days int64) api.ExtensionCode {
	f.t.Helper()
	code := must(f.admin().CreateExtensionCode(f.t.Context(), s.name, api.ExtensionCodeRequest{Duration: days * secondsInDay}))(f.t)
	for made := time.Now(); time.Since(made) <= time.Millisecond; {
		runtime.Gosched()
	}
	return code
}

func (p *place) extend(code string) error { return second(p.admin().ExtendFeed(p.t.Context(), code)) }

// as returns a client with the token of somebody who signs in with a password alone.
func (p *place) as(name string) *client.Client {
	p.t.Helper()
	return p.node().Client().WithToken(must(p.signIn(name))(p.t).AccessToken)
}

func (p *place) hasEvent(kind string) bool {
	p.t.Helper()
	return len(must(p.admin().AuditEvents(p.t.Context(), client.AuditQuery{Type: kind}))(p.t).Events) > 0
}

func TestExtensionCodes(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira", "noor", "pia", "rui")
	s, other := f.startSite("ship7", 1), f.startSite("ship8", 1)
	stale := f.extensionCode(s, 1)
	f.carry(s)
	f.carryBack(s)
	first := *s.status().ValidUntil
	if latest := f.site(s).Deadline; !latest.Equal(first.Add(14 * day)) {
		t.Errorf("the center promises %s for a feed that ends on %s and can be extended by 14 days", latest, first)
	}
	f.feed(s) // is lost on its way, so the center does not know which feed the site has
	f.setActive("noor", false)
	must(0, f.admin().DeleteUser(t.Context(), "rui"))(t)
	must(f.admin().ChangeMembers(t.Context(), "crew", api.MembersRequest{Remove: []string{"pia"}}))(t)
	refused(t, second(f.admin().CreateExtensionCode(t.Context(), s.name, api.ExtensionCodeRequest{Duration: 15 * secondsInDay})), "maximum extension")
	short, code, again := f.extensionCode(s, 1), f.extensionCode(s, 5), f.extensionCode(s, 0)
	var listed []string
	for _, r := range code.Revocations {
		listed = append(listed, r.Change+" "+r.Kind+" "+r.Name)
	}
	if !slices.Equal(listed, []string{"disabled user noor", "removed user pia", "deleted user rui"}) || len(code.Code) > 32 || again.Duration != 14*secondsInDay {
		t.Errorf("the code %s comes with %q, and the default is %d seconds", code.Code, listed, again.Duration)
	}

	s.restartAt(16 * day)
	refused(t, second(s.signIn("mira")), "feed has expired")
	refused(t, other.extend(code.Code), "another site")
	refused(t, s.extend(code.Code[:24]), "six groups")
	refused(t, s.extend("1"+code.Code[1:]), "mistyped")
	refused(t, s.extend(stale.Code), "the site has received newer data since it was made")
	refused(t, s.extend(short.Code), "already shows")
	if err := s.extend(strings.NewReplacer("-", " ", "0", "o").Replace(strings.ToLower(code.Code))); err != nil {
		t.Fatal(err)
	}
	must(s.signIn("mira"))(t)
	if status := s.status(); !status.ValidUntil.Equal(first.Add(5*day)) || !status.Extensions.CodeUsed {
		t.Errorf("after five days were added to %s: %+v", first, status)
	}
	refused(t, s.extend(code.Code), "already been used")
	refused(t, s.extend(again.Code), "already used an extension code")
	if !s.hasEvent("site.feed_extended") || !f.hasEvent("site.extension_code_created") {
		t.Error("the extension is not in both audit logs")
	}
	s.restartAt(20 * day)
	refused(t, second(s.signIn("mira")), "feed has expired")

	f.change(other, api.SiteSpec{MaxExtension: api.To[int64](0)})
	refused(t, second(f.admin().CreateExtensionCode(t.Context(), other.name, api.ExtensionCodeRequest{})), "--max-extension")
}

func TestEmergencyExtension(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s, strict := f.startSite("ship7", 1), f.startSite("ship8", 1)
	refused(t, second(strict.as("ship8-admin").ExtendFeedInEmergency(ctx)), "--emergency-extension")
	f.change(s, api.SiteSpec{EmergencyExtension: api.To(7 * secondsInDay)})
	f.carry(s)
	s.CreateUser("mate", "admin")
	first := *s.status().ValidUntil
	if latest := f.site(s).Deadline; !latest.Equal(first.Add(21 * day)) {
		t.Errorf("the center promises %s for a feed that ends on %s and can be extended by 21 days", latest, first)
	}
	request := func(name string) (api.SiteStatus, error) { return s.as(name).ExtendFeedInEmergency(ctx) }
	refused(t, second(request("mate")), "An emergency extension is possible only after that time")

	s.restartAt(15 * day)
	s.CreateUser("puppet", "admin")
	refused(t, second(s.admin().ExtendFeedInEmergency(ctx)), "under their own names")
	if status := must(request("mate"))(t); status.State != api.FeedExpired || status.Extensions.EmergencyRequestedBy != "mate" {
		t.Errorf("after one administrator's request: %+v", status)
	}
	refused(t, second(request("mate")), "second administrator")
	refused(t, second(request("puppet")), "your account was created after the site's data expired")
	s.restartAt(15*day + 2*time.Hour)
	if status := must(request("ship7-admin"))(t); status.State != api.FeedExpired {
		t.Errorf("a request from two hours ago was confirmed: %+v", status)
	}
	if status := must(request("mate"))(t); !status.ValidUntil.Equal(first.Add(7*day)) || !s.hasEvent("site.emergency_extended") {
		t.Errorf("after both administrators: %+v", status)
	}
	must(s.signIn("mira"))(t)
	s.restartAt(22 * day)
	refused(t, second(request("mate")), "already used its emergency extension")
}

func TestNoticeBeforeTheDeadline(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	s.restartAt(10 * day)

	if strings.Contains(s.open("/login").Page, "feed-notice") {
		t.Error("people are warned before the last quarter")
	}

	s.restartAt(11 * day)
	until := s.status().ValidUntil.UTC().Format("15:04 UTC")
	s.open("/login").Shows("needs an update").Shows(until)
	s.signInOnPage("mira").Shows("needs an update")
	s.restartAt(15 * day)
	s.open("/login").Shows("accounts expired on")
}

func TestLocalAccountsOutlastTheFeed(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{
		RedirectURIs:  list("https://log.example/callback"),
		ClientOptions: api.ClientOptions{AllowedGroups: list("crew")},
	}))(t)
	s := f.startSite("ship7", 1)
	s.CreateUser("pilot")
	s.CreateUser("guest")
	must(s.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"pilot"}}))(t)
	secret := must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
	atLog := func(name string) (api.TokenResponse, error) {
		return s.node().Client().Login(ctx, api.TokenRequest{
			Username:     name,
			Password:     testcluster.Password,
			ClientID:     "log",
			ClientSecret: secret,
		})
	}

	s.restartAt(14*day - 5*time.Minute)
	cookie := s.signInOnPage("mira")
	fed, local := must(atLog("mira"))(t), must(atLog("pilot"))(t)
	if fed.ExpiresIn > 300 || local.ExpiresIn <= 300 {
		t.Errorf("five minutes before the deadline, a fed person's token lasts %d seconds and a local one's %d", fed.ExpiresIn, local.ExpiresIn)
	}
	s.restartAt(14*day + time.Minute)
	app := s.node().Client().WithCredentials("log", secret)
	if must(app.Introspect(ctx, fed.AccessToken))(t).Active || !must(app.Introspect(ctx, must(atLog("pilot"))(t).AccessToken))(t).Active {
		t.Error("the application must accept the local account, and only that")
	}
	refused(t, second(atLog("mira")), "feed has expired")
	refused(t, second(atLog("guest")), "may not use this application")
	refused(t, second(app.ServiceToken(ctx, api.ServiceTokenRequest{})), "feed has expired")
	cookie.Open(shipURL + "/account").Shows(`name="password"`)
}

func TestFeedThatTheClockCannotUse(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	working := *s.status().AsOf
	f.restartAt(2 * time.Hour) // so the site is two hours slow
	file := f.feed(s)
	refused(t, second(s.take(file.Content)), file.AsOf.UTC().Format("2006-01-02 15:04:05 UTC")+", but the clock of this site shows")
	must(s.signIn("mira"))(t)

	f.change(s, api.SiteSpec{MaxAge: api.To(secondsInDay)})
	s.restartAt(2 * day) // and now it is fast
	refused(t, second(s.take(f.feed(s).Content)), "set the clock if it is wrong")
	must(s.signIn("mira"))(t)
	if !s.status().AsOf.Equal(working) {
		t.Error("the working feed was replaced")
	}
}

func TestSAMLSessionsEndWithTheFeed(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	must(f.admin().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID:   "charts",
		Name:       "Charts",
		ClientType: "public",
		SAML:       &api.SAML{IDPInitiated: true},
		SignIn:     api.SignIn{RedirectURIs: []string{"https://charts.example/acs"}, FirstParty: new(true)},
	}))(t)

	s := f.startSite("ship7", 1)
	f.change(s, api.SiteSpec{Clients: list("charts"), MaxAge: api.To[int64](3600)})
	f.carry(s)
	s.CreateUser("pilot")
	sessionEnd := func(name string) time.Time {
		b := s.signInOnPage(name).Open(shipURL + "/saml/sso?client_id=charts")
		b.Page = string(must(base64.StdEncoding.DecodeString(found(b, `name="SAMLResponse" value="([^"]*)"`)))(t))
		return must(time.Parse(time.RFC3339, found(b, `SessionNotOnOrAfter="([^"]*)"`)))(t)
	}

	deadline := s.status().ValidUntil.Truncate(time.Second)
	if fed, local := sessionEnd("mira"), sessionEnd("pilot"); !fed.Equal(deadline) || !local.After(deadline) {
		t.Errorf("the feed ends at %s, a fed person's session at %s and a local one's at %s", deadline, fed, local)
	}

	s.restartAt(2 * time.Hour)
	if local := sessionEnd("pilot"); !local.After(deadline.Add(time.Hour)) {
		t.Errorf("after the deadline, a local account's session ends at %s", local)
	}
}
