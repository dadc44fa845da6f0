package httpapi_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

func (s *stack) pageOf(b *http.Client, path string) string {
	s.t.Helper()
	return s.do(b, call{method: "GET", path: path}).body
}

func TestReturningBrowserPassesTheThrottle(t *testing.T) {
	s := newStack(t, slowLimits(time.Hour))
	s.moveToOffice()
	shared := s.signedIn()
	s.asOperator(remove("/admin/users/alice/sessions"))
	s.mistype()
	forged := formLogin("bob", password).sending("Cookie", "keystone-returning="+s.imported("alice").ID+".forged")
	for _, c := range []call{formLogin("bob", password), forged} {
		if a := s.do(s.browser(), c); a.status != 429 {
			t.Errorf("another browser: %d %s", a.status, a.body)
		}
	}

	if a := s.do(shared, formLogin("bob", password)); a.status != 200 || !strings.Contains(a.body, "sign-out-everywhere") {
		t.Errorf("the browser that Alice has used: %d %s", a.status, a.body)
	}
}

func TestWhereASignInLeads(t *testing.T) {
	s := newStack(t)
	s.makeApplication("wiki", "")
	s.asOperator(patch("/admin/clients/wiki", `{"first_party":true,"website_url":"https://wiki.example/"}`))
	asked := formLogin("alice", password)
	asked.form += "&next=%2Faccount"
	for _, c := range []struct {
		signIn call
		tab    string
	}{{formLogin("alice", password), "applications"}, {asked, "account"}, {formLogin("root", password), "account"}} {
		current := regexp.MustCompile(`id="nav-` + c.tab + `" href="[^"]*" aria-current`)
		if page := s.do(s.browser(), c.signIn).body; !current.MatchString(page) {
			t.Errorf("%s does not lead to the tab %s: %s", c.signIn.form, c.tab, page)
		}
	}
}

func TestPreviousSignIn(t *testing.T) {
	s := newStack(t)
	s.moveToOffice()
	get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)))

	for range 2 {
		s.do(s.public, formLogin("alice", "wrong"))
	}

	s.do(s.public, formLogin("bob", "wrong"))
	b := s.signedIn()
	must(t, s.audit.Flush(t.Context()))
	want := regexp.MustCompile(`Previous sign-in: [^<]+ UTC from 192.0.2.7. Failed attempts to sign in to your account since then: 2\.`)
	for _, path := range []string{"/account", "/account/applications"} {
		if page := s.pageOf(b, path); !want.MatchString(page) {
			t.Errorf("%s: %s", path, page)
		}
	}

	if page := s.pageOf(s.signedIn(), "/account"); !strings.Contains(page, "No failed attempts since then") {
		t.Errorf("at the next sign-in: %s", page)
	}
}

func TestPagesSayWhatIsTrue(t *testing.T) {
	s := newStack(t)
	s.asOperator(setSettings(`"KEYSTONE_SECOND_FACTOR":"required","KEYSTONE_SECOND_FACTOR_FROM":"2199-01-01"`))
	b := s.signedIn()
	for _, c := range []struct {
		page, text string
		want       bool
	}{
		{s.pageOf(s.public, "/login"), "Ask your administrator or help desk", true},
		{s.pageOf(s.public, "/login"), `id="grace-period"`, true},
		{s.pageOf(b, "/account"), `id="grace-period"`, true},
		{s.pageOf(b, "/account"), "Nobody can sign in with your password alone", false},
		{s.pageOf(b, "/account"), "You have no second factor", true},
		{s.pageOf(s.public, "/register"), "20 characters or more", true},
		{s.pageOf(b, "/account"), `id="activity-open"`, false},
	} {
		if strings.Contains(c.page, c.text) != c.want {
			t.Errorf("the page has %q: %v\n%s", c.text, !c.want, c.page)
		}
	}
}
