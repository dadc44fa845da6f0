package gateway

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func apiWith(routes ...string) *iam.Client {
	return &iam.Client{Active: true, Routes: iam.ParseRoutes(routes), OpenPaths: []string{"/health", "/docs/"}}
}

func request(line string) Request {
	method, uri, _ := strings.Cut(line, " ")
	return Request{Method: []byte(method), URI: []byte(uri)}
}

// outcome returns the sorted scopes that a request needs, or the reason for its refusal.
func outcome(api *iam.Client, r Request) string {
	needed, err := r.appendRoutes(nil, api.Routes)
	if refusal := new(iam.Error); errors.As(err, &refusal) {
		return refusal.CheckReason
	}

	var scopes []string
	for _, route := range needed {
		scopes = append(scopes, cmp.Or(route.Scope, "none"))
	}
	return strings.Join(slices.Sorted(slices.Values(scopes)), " ")
}

var nested = apiWith(
	"GET /trades=read", "POST /trades=write", "* /trades/admin=admin", "GET /trades/admin=audit",
	"GET /trades/admin/status", "GET /userLists=lists",
)

func TestRoutes(t *testing.T) {
	for want, lines := range map[string][]string{
		"read": {
			"GET /trades", "HEAD /trades/", "GET /trades/7?next=/../admin", "GET /trades/administrators",
			"GET /trades/ada%40example.com", "GET /trades/a%2Fb", "GET /trades/100%25", "GET /trades/caf%C3%A9",
			"GET /trades/7;v=1", "GET /trades?method=card&pay_method=1&filter[_method]=_method",
		},
		"write": {"POST /trades/7"},
		"admin": {"POST /trades/admin", "PROPFIND /trades/admin/status"},
		"audit": {"GET /trades/admin/7", "HEAD /trades/admin"},
		"none":  {"GET /trades/admin/status"},
		"lists": {"GET /userLists/%61"},
		"audit read": {
			"GET /trades/ADMIN", "GET /trades/%61dmin", "GET /trades/%2561dmin", "GET /trades//admin",
			"GET /trades/admin;x", "GET /trades/;x/admin", "GET /trades/admin%2F7", "GET /trades/%2Fadmin",
			"GET /trades/admin.", "GET /trades/admin./7", "GET /trades/admin.json", "GET /trades/%20admin%20",
			"GET /trades/admin.v2/7",
			"GET /trades/admin#x", "GET /trades/admin%3Fx", "GET /trades/adm%C4%B1n", "GET /trades/%EF%BD%81dmin",
		},
		"audit none read": {"GET /trades/%61dmin/STATUS"}, // FastAPI serves it as /trades/admin/{id}
		"no_route": {
			"GET /", "GET /tradesman", "DELETE /trades", "GET /Trades", "GET /%74rades", "GET /trades;x", "GET /userlists",
			"get /trades/admin", "GET /trades.json",
		},
		"ambiguous_path": {
			"GET /trades/../x", "GET /trades/./admin", "GET /trades/%2e%2e/x", "GET /trades/%252e%252e/x",
			"GET /trades/..;/x", `GET /trades/x\admin`, "GET /trades/%5Cadmin", "GET /trades/admin%00", "GET //x/trades",
			"GET /trades/admin%0A", "GET /trades/%c0%af", "GET /trades/;x%2Fy/admin", "GET http://x/trades", "OPTIONS *",
		},
		"request_override": {
			"POST /trades?_method=DELETE", "POST /trades?a=b&%5Fmethod=PUT", "POST /trades?a;_METHOD=PUT",
			"POST /trades?_method[]=PUT", "POST /trades?[_method]=PUT", "POST /trades?.method=PUT",
		},
		"incomplete_check": {"GET ", " /trades", "GET ?a"},
	} {
		for _, line := range lines {
			if got := outcome(nested, request(line)); got != want {
				t.Errorf("%s: %q, want %q", line, got, want)
			}
		}
	}
}

func TestWithoutRoutes(t *testing.T) {
	for line, want := range map[string]string{
		"PUT /any/thing": "", " ": "", "GET //a": "", "GET /a/..;/b": "ambiguous_path",
	} {
		if got := outcome(apiWith(), request(line)); got != want {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}

func TestEveryNeededScopeIsRequired(t *testing.T) {
	for held, passes := range map[string]bool{"read": false, "audit": false, "audit read": true} {
		if err := request("GET /trades/ADMIN").Check(nested, strings.Fields(held)); (err == nil) != passes {
			t.Errorf("with %s: %v", held, err)
		}
	}
}

func TestRequestsWithoutAToken(t *testing.T) {
	api := apiWith("* /", "OPTIONS /trades", "* /trades/admin=admin", "OPTIONS /quotes=read")
	for line, want := range map[string]bool{
		"GET /health": true, "POST /docs/a?b": true, "OPTIONS /trades/7": true,
		"GET /": false, "GET /docs/../trades": false, "POST /docs/?_method=PUT": false, " /health": false,
		"GET /trades": false, "OPTIONS /other": false, "OPTIONS /trades/ADMIN": false, "OPTIONS /quotes": false,
	} {
		r := request(line)
		if r.IsOpen(api) != want {
			t.Errorf("%s is open: %t", line, !want)
		}

		r.HasOverride = true
		if r.IsOpen(api) {
			t.Errorf("%s is open with a header that overrides it", line)
		}
	}

	if request("OPTIONS /trades").IsOpen(apiWith()) {
		t.Error("an API without routes is open to OPTIONS")
	}
}
