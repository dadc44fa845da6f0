package httpapi_test

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/ratelimit"
)

const (
	verifyingWiki = verifying + "?application=wiki&mode=check"
	wikiHost      = "X-Forwarded-Host: wiki.example"
	websitesToken = "Authorization: Bearer abc123"
)

func TestProxyMayAskToIgnoreTokens(t *testing.T) {
	s := newShortStack(t, false)
	cookie := "Cookie: " + siteCookie(s.behindProxy(), wikiPage).String()
	s.operate(patch("/admin/clients/wiki", `{"open_paths":["/open"]}`))

	const (
		ignoring = verifyingWiki + "&tokens=ignore"
		named    = "X-Required-Application: wiki"
	)
	ask := func(target, uri string, headers ...string) string {
		return wire(target, "", append(headers, wikiHost, "X-Forwarded-Uri: "+uri)...)
	}
	for name, c := range map[string]struct {
		request string
		status  int
		user    string
	}{
		"the website's token":      {ask(ignoring, "/", cookie, websitesToken), 200, "Alice"},
		"two tokens":               {ask(ignoring, "/", cookie, websitesToken, "authorization: DPoP x"), 200, "Alice"},
		"somebody else's token":    {ask(ignoring, "/", cookie, bearerHeader(s.other)), 200, "Alice"},
		"our token alone":          {ask(ignoring, "/", bearerHeader(s.user)), 401, ""},
		"an open path":             {ask(ignoring, "/open", websitesToken), 200, ""},
		"without the parameter":    {ask(verifyingWiki, "/", cookie, websitesToken), 401, ""},
		"another value":            {ask(verifyingWiki+"&tokens=5", "/", cookie, websitesToken), 401, ""},
		"in the visitor's URL":     {ask(verifyingWiki, "/?tokens=ignore", cookie, websitesToken), 401, ""},
		"appended by the proxy":    {ask(ignoring, "/?tokens=ignore", cookie, websitesToken), 403, ""},
		"appended, and encoded":    {ask(ignoring, "/?t%6Fkens=%69gnore", cookie, websitesToken), 403, ""},
		"only the visitor's query": {ask(verifying+"?tokens=ignore", "/", named, cookie, websitesToken), 401, ""},
		"in the path from Envoy":   {ask(verifying+"/?application=wiki&tokens=ignore", "/", named, cookie, websitesToken), 401, ""},
	} {
		if a := s.open().ask(c.request); a.status != c.status || a.header.Get("X-Auth-Username") != c.user {
			t.Errorf("%s: %d %s, want %d for %q", name, a.status, a.body, c.status, c.user)
		}
	}

	for target, advice := range map[string]string{ignoring: "send the cookie", verifyingWiki: "as a bearer token"} {
		if a := s.open().ask(ask(strings.Replace(target, "check", "explain", 1), "/")); !strings.Contains(a.body, advice) {
			t.Errorf("%s: %s, want the advice %q", target, a.body, advice)
		}
	}

	s.agree("a known token", wire(verifying, "", bearerHeader(s.user)), true)
	s.agree("an ignored token", wire(verifying+"?application=blog&tokens=ignore", "", bearerHeader(s.user)), false)
}

func TestIgnoredTokensCountTowardNoLimit(t *testing.T) {
	s := newShortStack(t, false, withLimits(ratelimit.Set{API: ratelimit.Limit{Name: "api", Count: 5, Per: time.Minute}}))
	l := s.open()
	statusAfterMany := func(target string) (status int) {
		for range 10 {
			status = l.ask(wire(target, "", wikiHost, websitesToken)).status
		}
		return status
	}

	ignored := statusAfterMany(verifyingWiki + "&tokens=ignore")
	checked := statusAfterMany(verifyingWiki)
	if ignored != 401 || checked != 429 {
		t.Errorf("%d for ignored tokens and %d for checked ones, want 401 and 429", ignored, checked)
	}
}
