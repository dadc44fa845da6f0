package gateway

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

var shop = apiWith(
	"GET /=root", "GET /admin=admin", "GET /admin/status=status", "GET /{tenant}/audit=audit", "GET /files=files",
	"GET /docs=docs", "GET /orders=orders", "GET /orders/export=export", "GET /orders/{id}=order",
	"GET /orders/{id}/items=items", "GET /orders/:id/refund=refund",
)

func TestRequestNeedsTheScopeOfWhatServersRun(t *testing.T) {
	table, err := os.ReadFile("testdata/servers.txt")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(table)) {
		if !strings.HasPrefix(line, "/") {
			continue
		}

		columns := strings.Split(line, "|")
		uri, want := strings.TrimSpace(columns[0]), strings.TrimSpace(columns[1])
		got := outcome(shop, request("GET "+uri))
		if got != want {
			t.Errorf("%s: %q, want %q", uri, got, want)
		}

		for server, ran := range strings.Fields(columns[2]) {
			if got != "ambiguous_path" && !slices.Contains(strings.Fields(got), ran) {
				t.Errorf("%s needs %q, but server %d ran the handler for %s", uri, got, server+1, ran)
			}
		}
	}
}

func TestWhichRouteReplacesWhich(t *testing.T) {
	for _, c := range []struct{ routes, line, want string }{
		{"POST /o=write|POST /o/:id/refund=refund", "POST /o/7/refund", "refund"},
		{"* /o/{id}=any|GET /o/{key}=get", "GET /o/7", "get"},
		{"GET /o/{id}=get|* /o/{id}/x=any", "GET /o/7/x", "any"},
		{"GET /o/:id=one|GET /o/:key=two", "GET /o/7", "one two"},
		{"GET /{a}/b/c=long|GET /a=short", "GET /a/b/c", "long short"},
		{"POST /o=write|POST /o:search=read", "POST /o:search", "read"},
		{"GET /user=one|GET /user-groups=two", "GET /user-groups", "two"},

		// A route can name a script.
		{"GET /=root|GET /index.php/admin=admin", "GET /admin", "admin root"},
		{"GET /=root|GET /admin.php=admin", "GET /other", "root"},
		{"GET /a.php/users=a|GET /b.php/users=b", "GET /a.php/users", "a"},
		{"GET /api=read|GET /api/admin=admin", "GET /api/index.php/orders", "read"},
		{"GET /api=read|GET /api/admin=admin", "GET /api/public/index.php/admin", "admin read"},
		{"GET /domains=read|GET /users=admin", "GET /domains/example.pl/users", "read"},
		{"GET /=root|GET /users=admin", "GET /service.svc/users", "admin root"},

		// One route must match in all readings.
		{"GET /o/{id}=one", "GET /o/a%2Fb", "one"},
		{"GET /o/{id}=one", "GET /o/main.py", "one"},
		{"GET /o/{id}=one", "GET /o/db.default.svc", "one"},
		{"GET /o/{id}/x=one", "GET /o/www.phpbb.com/x", "one"},
		{"GET /o/{id}=one", "GET /o/", "no_route"},
		{"GET /o/{id}=one", "GET /o/;x", "ambiguous_path"},
		{"GET /o/{id}=one", "GET /o/index.php", "ambiguous_path"},
		{"GET /o/{id}/x=one", "GET /o/7#/x", "ambiguous_path"},
		{"GET /o/{id}/x=one", "GET /o/7%2Fy/x", "ambiguous_path"},
		{"GET /o=one", "GET /o" + strings.Repeat("/a", maxPieces-1), "one"},
		{"GET /o=one", "GET /o" + strings.Repeat("/a", maxPieces), "ambiguous_path"},
	} {
		if got := outcome(apiWith(strings.Split(c.routes, "|")...), request(c.line)); got != c.want {
			t.Errorf("%s with %s: %q, want %q", c.line, c.routes, got, c.want)
		}
	}
}

func TestPlaceholdersAreTextBeforeTheSwitch(t *testing.T) {
	for line, want := range map[string]string{"GET /orders/7/refund": "orders", "GET /orders/:id/refund": "refund"} {
		r := request(line)
		r.PlaceholdersAreText = true
		if got := outcome(shop, r); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

func TestOpenPathReplacesOnlyWiderRoutes(t *testing.T) {
	api := apiWith("* /=root", "* /{page}=page", "* /{tenant}/audit=audit", "* /admin=admin",
		"* /{owner}/{repository}=repository", "* /docs/drafts/{id}=draft")
	for uri, want := range map[string]bool{
		"/docs/drafts": true, "/docs/drafts/7": false,
		"/health": true, "/docs/a": true, "/docs/20%25cashback": true, "/docs/index.php/a": true,
		"/docs/audit": false, "/docs/AUDIT.csv": false, "/docs/public/index.php/admin": false,
	} {
		if request("GET "+uri).IsOpen(api) != want {
			t.Errorf("%s is open: %t", uri, !want)
		}
	}
}

func TestTwoSlashesStayOutOfASharedServer(t *testing.T) {
	for sharesServer, want := range map[bool]string{false: "", true: "ambiguous_path"} {
		r := request("GET //quotes/trades")
		r.SharesServer = sharesServer
		if got := outcome(apiWith(), r); got != want {
			t.Errorf("the server is shared: %t: %q, want %q", sharesServer, got, want)
		}
	}
}

// fiftyRoutes are those of the gateway's row in bench/tokens.
func fiftyRoutes() *iam.Client {
	routes := []string{"GET /pages=read", "GET /pages/{page}=read"}
	for i := range 24 {
		routes = append(routes,
			fmt.Sprintf("GET /pages/folder%d=read", i),
			fmt.Sprintf("GET /pages/{page}/part%d=read", i))
	}
	return apiWith(routes...)
}

func TestPlainPathNeedsNoMemory(t *testing.T) {
	api, held := fiftyRoutes(), []string{"read"}
	for _, line := range []string{"GET /pages/welcome/part7?a=b", "GET /pages/index.php/folder1", "GET /docs/a.css"} {
		r := request(line)
		allocations := testing.AllocsPerRun(10, func() {
			if !r.IsOpen(api) && r.Check(api, held) != nil {
				t.Errorf("%s is refused", line)
			}
		})
		if allocations > 0 {
			t.Errorf("%s: %v allocations", line, allocations)
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	api, held, r := fiftyRoutes(), []string{"read"}, request("GET /pages/welcome")
	b.ReportAllocs()
	for b.Loop() {
		if err := r.Check(api, held); err != nil {
			b.Fatal(err)
		}
	}
}

var (
	parameters = regexp.MustCompile(`;[^/]*`)
	endings    = regexp.MustCompile(`(/[a-z]+)(\.json|\(\d+\))$`)
	scripts    = regexp.MustCompile(`/index\.php(/|$)`)
)

// serverSteps are the things that some server does to a path.
var serverSteps = []func(string) string{
	func(p string) string {
		decoded, _ := url.PathUnescape(p)
		return cmp.Or(decoded, p)
	},
	strings.ToLower,
	path.Clean,
	func(p string) string { return parameters.ReplaceAllString(p, "") },
	func(p string) string { return strings.ReplaceAll(p, `\`, "/") },
	func(p string) string { return p[:strings.IndexAny(p+"#", "?#\x00")] },
	func(p string) string { return strings.TrimRight(p, ". ") },
	func(p string) string { return endings.ReplaceAllString(p, "$1") },
	func(p string) string { return scripts.ReplaceAllString(p, "$1") },
}

// servedBy returns the routes that a server may choose for a path: all that match, unless a narrower one does.
func servedBy(routes []iam.Route, read string) (served []iam.Route) {
	covers := func(route iam.Route, text string) bool {
		words, segments := strings.Split(route.Path, "/"), strings.Split(text, "/")
		return len(segments) >= len(words) && slices.EqualFunc(words, segments[:len(words)], func(w, s string) bool {
			return w == s || (strings.HasPrefix(w, ":") && s != "")
		})
	}

	for _, route := range routes {
		isNarrower := func(other iam.Route) bool {
			return other != route && covers(other, read) && covers(route, other.Path)
		}
		if covers(route, read) && !slices.ContainsFunc(routes, isNarrower) {
			served = append(served, route)
		}
	}
	return served
}

// FuzzRoutes: whichever steps a server takes, and in any order, it arrives at a route whose scope was required.
func FuzzRoutes(f *testing.F) {
	for _, seed := range []string{
		"/a/%62/C", "/a/;x/b", "/a/b%2Fc", "/A/b.json", "/a//b/../c", "/a/%2562", "/a/b/c#", "/index.php/a/b(7)",
		"/b/7/c", "/b/7%2Fa/c", "/b/%20/c", "/b/index.php/c", "/b/7#/c", "/b/20%25ca/c",
	} {
		f.Add(seed, []byte{0})
		f.Add(seed, []byte{3, 0, 2, 1, 8, 7, 5})
	}

	api := apiWith(
		"GET /=root", "GET /a=a", "GET /a/b=ab", "GET /a/b/c=abc", "GET /b=b", "GET /b/{x}=bx", "GET /b/{x}/c=bxc",
		"GET /b/a=ba", "GET /{x}/c=xc",
	)
	f.Fuzz(func(t *testing.T, uri string, steps []byte) {
		needed, err := request("GET "+uri).appendRoutes(nil, api.Routes)
		if err != nil {
			return
		}

		read, _, _ := strings.Cut(uri, "?")
		for _, step := range steps[:min(len(steps), 8)] {
			read = serverSteps[int(step)%len(serverSteps)](read)
		}

		for _, served := range servedBy(api.Routes, read) {
			if !slices.ContainsFunc(needed, func(route *iam.Route) bool { return *route == served }) {
				t.Fatalf("%q needs %v, but can be read as %q", uri, needed, read)
			}
		}
	})
}
