package httpapi_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

func TestVisitorsTakeTheShortPath(t *testing.T) {
	s := newShortStack(t, false)
	cookie := "Cookie: a=b; " + siteCookie(s.behindProxy(), wikiPage).String()
	s.operate(patch("/admin/clients/wiki", `{"open_paths":["/open"]}`))

	const forwarding = verifying + "?application=wiki&mode=forward&header_kib=16"
	const page, open = "X-Forwarded-Uri: /page", "X-Forwarded-Uri: /open"
	for name, request := range map[string]string{
		"a cookie":            wire(verifyingWiki, "", wikiHost, page, cookie),
		"a token":             wire(forwarding, "", wikiHost, page, bearerHeader(s.user)),
		"the website's page":  wire(forwarding, "", wikiHost, page, cookie, "Origin: https://wiki.example"),
		"an open path":        wire(forwarding, "", wikiHost, open, websitesToken),
		"the website's token": wire(forwarding+"&tokens=ignore", "", wikiHost, page, cookie, websitesToken),
		"no mode":             wire(verifying+"?application=wiki", "", wikiHost, cookie),
	} {
		s.agree(name, request, true)
	}

	s.agree("a changed path", wire(forwarding, "", wikiHost, open, "X-Original-URL: /page"), false)
	s.agree("a sign-out", wire(forwarding, "", wikiHost, "X-Forwarded-Uri: /.keystone/logout", cookie), false)
}

func TestWebsiteRefusesPathsThatLeaveIt(t *testing.T) {
	s := newShortStack(t, false)
	cookie := "Cookie: " + siteCookie(s.behindProxy(), wikiPage).String()

	const alone, uri = verifying + "?application=wiki&mode=forward", "X-Forwarded-Uri: "
	const shared, override = alone + "&server=shared", "X-Original-URL: /trades"
	for _, caller := range []string{cookie, bearerHeader(s.user)} {
		for name, c := range map[string]struct {
			request string
			status  int
		}{
			"a percent sign":      {wire(shared, "", wikiHost, caller, uri+"/20%25cashback"), 200},
			"a way up":            {wire(alone, "", wikiHost, caller, uri+"/trades/../page"), 403},
			"an encoded way up":   {wire(alone, "", wikiHost, caller, uri+"/page/%2e%2e;/trades"), 403},
			"no mode":             {wire(verifying+"?application=wiki", "", wikiHost, caller, uri+"/a/../b"), 403},
			"two slashes":         {wire(alone, "", wikiHost, caller, uri+"//page"), 200},
			"two slashes, shared": {wire(shared, "", wikiHost, caller, uri+"//page/trades"), 403},
			"a header":            {wire(alone, "", wikiHost, caller, uri+"/page", override), 200},
			"a header, shared":    {wire(shared, "", wikiHost, caller, uri+"/page", override), 403},
		} {
			if a := s.open().ask(c.request); a.status != c.status {
				t.Errorf("%s: %d %s", name, a.status, a.body)
			}
			s.agree(name, c.request, c.status == 200)
		}
	}

	envoy := wire(verifying+"/page/..;/trades", "", bearerHeader(s.user), "X-Required-Application: wiki", "Keystone-Mode: append")
	if a := s.open().ask(envoy); a.status != 403 {
		t.Errorf("Envoy: %d %s", a.status, a.body)
	}
}

func TestOnlyProxiesThatReadABodyGetOne(t *testing.T) {
	s := newShortStack(t, false)
	s.behindProxy()

	const uri = "X-Forwarded-Uri: /"
	for name, c := range map[string]struct {
		query            string
		headers          []string
		success, refusal bool
	}{
		"nginx":                     {"&mode=check", []string{wikiHost, uri}, false, false},
		"nginx, to explain":         {"&mode=explain", []string{wikiHost, uri}, true, true},
		"Caddy":                     {"&mode=forward", []string{wikiHost, uri}, false, true},
		"nginx without a mode":      {"", []string{wikiHost}, false, false},
		"Caddy without a mode":      {"", []string{wikiHost, uri}, false, true},
		"a program":                 {"", nil, true, true},
		"a program through a proxy": {"", []string{"X-Forwarded-Host: keystone.test"}, true, true},
	} {
		l := s.open()
		for token, want := range map[string]bool{bearerHeader(s.user): c.success, bearerHeader(s.other): c.refusal} {
			for range 2 {
				if a := l.ask(wire(verifying+"?application=wiki"+c.query, "", append(c.headers, token)...)); (a.body != "") != want {
					t.Errorf("%s: status %d with the body %q", name, a.status, a.body)
				}
			}
		}
	}
}

// TestCachedClaimsFollowChanges makes each change while the old values are cached.
func TestCachedClaimsFollowChanges(t *testing.T) {
	var later atomic.Int64
	s := newShortStack(t, false, func(c *httpapi.Config) {
		c.OAuth.Now = func() iam.Time { return iam.Now().Add(time.Duration(later.Load())) }
	})
	cookie := "Cookie: " + siteCookie(s.behindProxy(), wikiPage).String()
	s.operate(post("/admin/groups", `{"name":"Team"}`))
	s.operate(post("/admin/groups", `{"name":"Office"}`))

	requests := []string{wire(verifyingWiki, "", wikiHost, cookie), wire(verifyingWiki, "", wikiHost, bearerHeader(s.user))}
	expect := func(after, want string) {
		t.Helper()
		for _, request := range requests {
			if a := s.open().ask(request); a.status != 200 || a.header.Get("X-Auth-Claim-Desk") != want {
				t.Errorf("after %s: %d %v, want %q", after, a.status, a.header, want)
			}
			s.agree("after "+after, request, true)
		}
	}

	expect("the sign-in", "7")
	end := time.Now().Add(50 * time.Second).Format(time.RFC3339)
	for _, c := range []struct{ path, change, want string }{
		{"/admin/clients/wiki", `{"claims":{"desk":{"from":"attributes.desk"}}}`, ""},
		{"/admin/users/alice", `{"attributes":{"desk":"8"}}`, "8"},
		{"/admin/clients/wiki", `{"claims":{"desk":{"from":"groups"}}}`, ""},
		{"/admin/users/alice", `{"groups":["Team"]}`, "Team"},
		{"/admin/groups/Team", `{"parents":["Office"]}`, "Office,Team"},
		{"/admin/groups/Office", `{"name":"Bureau"}`, "Bureau,Team"},
		{"/admin/clients/wiki", `{"allowed_roles":[],"claims":{"desk":{"from":"roles"}}}`, "staff,user"},
		{"/admin/users/alice", `{"role_ends":{"staff":"` + end + `"}}`, "staff,user"},
	} {
		s.operate(patch(c.path, c.change))
		expect(c.change, c.want)
	}

	// Nothing is written when a membership ends.
	s.late.Store(int64(time.Minute))
	later.Store(int64(time.Minute))
	expect("the membership", "user")
}

func TestHeaderHasTheSizeThatTheProxyAsksFor(t *testing.T) {
	s := newShortStack(t, false)
	s.behindProxy()

	var groups []string
	for i := range 90 {
		groups = append(groups, fmt.Sprintf("Department %02d of Research and Development", i))
		s.operate(post("/admin/groups", `{"name":"`+groups[i]+`"}`))
	}
	s.operate(patch("/admin/users/alice", `{"groups":["`+strings.Join(groups, `","`)+`"]}`))
	s.operate(patch("/admin/clients/wiki", `{"claims":{"desk":{"from":"groups"}}}`))

	const size = "Keystone-Header-KiB: 16"
	user := bearerHeader(s.user)
	all, cut := strings.Join(groups, ","), strings.Join(groups[:72], ",")+",(truncated)"
	for name, c := range map[string]struct{ request, want string }{
		"a new file":         {wire(verifyingWiki+"&header_kib=16", "", user), all},
		"Envoy":              {wire(verifying+"/page", "", user, size, "X-Required-Application: wiki"), all},
		"an existing file":   {wire(verifyingWiki, "", user), cut},
		"a visitor's header": {wire(verifyingWiki, "", user, size), cut},
	} {
		if got := s.open().ask(c.request).header.Get("X-Auth-Claim-Desk"); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}

	for _, kib := range []string{"2", "17", "16k"} {
		if a := s.open().ask(wire(verifying+"?header_kib="+kib, "", user)); a.status != 400 || !strings.Contains(a.body, "3 to 16") {
			t.Errorf("%s KiB: %d %s", kib, a.status, a.body)
		}
	}
}

func TestUserinfoIsATokenCheck(t *testing.T) {
	strict := ratelimit.Set{API: ratelimit.Limit{Name: "api", Count: 50, Per: time.Minute}}
	for status, limits := range map[int]ratelimit.Set{200: ratelimit.Defaults(), 429: strict} {
		t.Run(limits.API.String(), func(t *testing.T) {
			s := newStack(t, withLimits(limits))
			userinfo := func(scope string) call {
				form := "grant_type=password&username=alice&password=" + password + "&scope=" + scope
				tokens := get[api.TokenResponse](s, postForm("/oauth2/token", form).with(s.client.ClientID, s.client.ClientSecret))
				return call{method: "GET", path: "/oauth2/userinfo"}.as(tokens.AccessToken)
			}

			withName, without := userinfo("openid+profile"), userinfo("openid")
			for _, name := range []string{"Ada", "Grace"} {
				s.operate(patch("/admin/users/alice", `{"first_name":"`+name+`"}`))
				shown, hidden := s.do(s.public, withName).body, s.do(s.public, without).body
				if !strings.Contains(shown, name) || strings.Contains(hidden, name) {
					t.Errorf("%s with the scope profile, and %s without", shown, hidden)
				}
			}

			for range 100 {
				s.do(s.public, withName)
			}
			if a := s.do(s.public, withName); a.status != status || a.header.Get("X-RateLimit-Limit") == "" {
				t.Errorf("%d %v, want %d", a.status, a.header, status)
			}
		})
	}
}
