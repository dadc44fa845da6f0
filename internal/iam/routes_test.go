package iam

import (
	"cmp"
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
		"GET /trades/{id}.json":   "whole segment",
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

func TestSpellingsOfPlaceholders(t *testing.T) {
	const now = CommandVersion(RoutesHavePlaceholders)
	check := func(version CommandVersion, old *Client, routes ...string) string {
		next := Client{Routes: ParseRoutes(routes)}
		next.Protocol = ProtocolAPI
		if refusal, isRefused := cmp.Or(next.checkRoutes(), CheckNewPaths(version, old, &next)).(*Error); isRefused {
			return fmt.Sprint(refusal.Fields)
		}

		if next.Routes[0].HasPlaceholder() {
			return "placeholder"
		}
		return "text"
	}

	for want, segments := range map[string]string{
		"placeholder": "{id} :id {order-id} :order_id {0}",
		"text":        "orders:cancel $batch $export @me _search urn:a:b",
		"whole segment": `<id> <int:id> [id] * ** {} {id {{id}} ${id} {id:int} {id?} {*rest} {id}.json v{n} {a}-{b} ` +
			`: ::id :id? :id* :id(\d+) :id.json :id:cancel :a-:b file.:type $id $orderId @id %s (id)`,
	} {
		for segment := range strings.FieldsSeq(segments) {
			if got := check(now, &Client{}, "GET /orders/"+segment+"/refund"); !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %q", segment, got, want)
			}
		}
	}

	if got := check(now, &Client{}, "GET /a/{id}=one", "GET /a/:name=two"); !strings.Contains(got, "has both") {
		t.Errorf("one path with two names: %s", got)
	}
	if got := check(now, &Client{}, "GET /admin$"); !strings.Contains(got, "no regular expression") {
		t.Errorf("the end of a regular expression: %s", got)
	}
	if got := check(now-1, &Client{}, "GET /a/{id}"); !strings.Contains(got, "upgraded") {
		t.Errorf("before the switch: %s", got)
	}
	if CheckNewPaths(now, &Client{}, &Client{OpenPaths: []string{"/a/:id/"}}) == nil {
		t.Error("an open path has a placeholder")
	}

	stored := []string{"GET /a/:id=one", "GET /a/:name=two", "GET /b/:id.json"}
	for _, version := range []CommandVersion{now - 1, now} {
		got := check(version, &Client{Routes: ParseRoutes(stored)}, append(stored, "GET /c")...)
		if got != "placeholder" {
			t.Errorf("stored routes at version %d: %s", version, got)
		}
	}
}

// FuzzParseRoute: a valid route survives the way through its text, as in an export.
func FuzzParseRoute(f *testing.F) {
	for _, seed := range []string{"GET /trades=read:trades", "* /", "get /a/=b=c", "GET //", "PUT /a/{id}/:b"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		if route := ParseRoute(text); route.check() == nil && ParseRoute(route.String()) != route {
			t.Errorf("%q becomes %q", text, route)
		}
	})
}
