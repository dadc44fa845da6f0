package iam

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestRoutesHaveOneSpelling(t *testing.T) {
	c := Client{Routes: ParseRoutes([]string{" post  /trades/ = write:trades", "* /", "GET /trades", "GET /trades/"})}
	if got := c.RouteTexts(); !slices.Equal(got, []string{"* /", "GET /trades", "POST /trades=write:trades"}) {
		t.Errorf("%q", got)
	}
}

func TestInvalidRoutes(t *testing.T) {
	for routes, want := range map[string]string{
		"/trades":                 "must each have the form",
		"GET trades":              "must each have the form",
		"GET /trades=":            "must each have the form",
		"HEAD /trades":            "HEAD counts as GET",
		"GET /trades/*":           "Wildcards",
		"GET /trades/{id}":        "placeholders",
		"GET /a/../b":             "invalid path",
		"GET /a//b":               "invalid path",
		"GET /trades=a b":         "one scope",
		"GET /a=read|GET /a=more": "has both",
		"GET /a|POST /A":          "one spelling",
		"POST /health=write":      "open path",
		"POST /Docs/edit=write":   "open path",
	} {
		c := Client{OpenPaths: []string{"/health", "/docs/"}}
		c.Protocol = ProtocolAPI
		c.Routes = ParseRoutes(strings.Split(routes, "|"))
		if refusal, _ := c.checkRoutes().(*Error); refusal == nil || !strings.Contains(fmt.Sprint(refusal.Fields), want) {
			t.Errorf("%s: %v, want %q", routes, refusal, want)
		}
	}
}

// FuzzParseRoute: a valid route survives the way through its text, as in an export.
func FuzzParseRoute(f *testing.F) {
	for _, seed := range []string{"GET /trades=read:trades", "* /", "get /a/=b=c", "GET //"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		if route := ParseRoute(text); route.check() == nil && ParseRoute(route.String()) != route {
			t.Errorf("%q becomes %q", text, route)
		}
	})
}
