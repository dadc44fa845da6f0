//go:build clusters

package costs_test

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
)

// routes are all routes by their names, such as "GET /admin/users/{id}". A name leaves out engine.BasePath.
var routes = sync.OnceValue(func() map[string]engine.Route {
	all := map[string]engine.Route{}
	for _, route := range httpapi.RouteTable() {
		all[route.Method+" "+strings.TrimPrefix(route.Path, engine.BasePath)] = route
	}
	return all
})

// row is a request whose cost is measured. Its texts may have variables: see company.facts and attempt.expand.
type row struct {
	route string
	note  string // tells several rows of a route apart, if the query or the id does not

	id    string // the first parameter of the path; "": see subjects
	query string
	body  string // JSON or a form
	as    caller // "": see usualCaller
	after string // the route of a row that must run first
}

// newOne, as the id of a row, stands for something that is created for each measurement.
const newOne = "a new one"

// caller is a kind of credentials, or a bearer token.
type caller string

const (
	nobody  caller = "nobody"
	shop    caller = "the client's secret"
	browser caller = "the cookies of Ada"

	admin    caller = "$admin_token"
	ada      caller = "$ada_token"
	newcomer caller = "$newcomer_token"
)

func usualCaller(route engine.Route) caller {
	switch {
	case route.Auth == engine.Person:
		return ada
	case route.Auth == engine.ClientOrBearer:
		return shop
	case route.Auth != engine.Anyone:
		return admin
	case route.Doc.Hidden:
		return browser
	}
	return nobody
}

func (r row) name() string {
	name := r.route
	if r.query != "" {
		name += "?" + r.query
	}

	if r.note != "" {
		return name + " (" + r.note + ")"
	}
	if r.id != "" && r.id != newOne {
		return name + " (" + r.id + ")"
	}
	return name
}

// parameter is a part of a path, such as {id}.
type parameter struct {
	name, value string
	madeBy      string // the route that must create it first, or ""
}

var parameterInPath = regexp.MustCompile(`\{[^}]+\}`)

// parameters says what to put into the path: the row's id, a subject, or else what a POST to the collection creates.
func (r row) parameters() (all []parameter) {
	method, path, _ := strings.Cut(r.route, " ")
	for i, at := range parameterInPath.FindAllStringIndex(path, -1) {
		p := parameter{name: path[at[0]:at[1]]}
		collection := path[:at[0]-1]
		subject, hasSubject := subjects[collection]
		isDeleted := method == http.MethodDelete && at[1] == len(path)

		switch {
		case i == 0 && r.id != "" && r.id != newOne:
			p.value = r.id
		case !hasSubject || isDeleted || r.id == newOne:
			p.value, p.madeBy = "${made.id}", "POST "+collection
		case method == http.MethodGet:
			p.value = subject.read
		default:
			p.value = subject.changed
		}
		all = append(all, p)
	}
	return all
}

// firstRow returns the first written row of a route, or a row without a route if there is none.
func firstRow(route string) row {
	if i := slices.IndexFunc(writtenRows, func(r row) bool { return r.route == route }); i >= 0 {
		return writtenRows[i]
	}
	return row{}
}

// allRows returns the written rows, and a plain row for each other GET and DELETE that has no reason against it. The
// reads come first, so that they see the company as it was filled.
func allRows() (rows []row) {
	var changes []row
	for _, name := range slices.Sorted(maps.Keys(routes())) {
		method := routes()[name].Method
		needsNoBody := method == http.MethodGet || method == http.MethodDelete

		own := slices.DeleteFunc(slices.Clone(writtenRows), func(r row) bool { return r.route != name })
		if len(own) == 0 && needsNoBody && reasonAgainst(name) == "" {
			own = []row{{route: name}}
		}

		if method == http.MethodGet {
			rows = append(rows, own...)
		} else {
			changes = append(changes, own...)
		}
	}
	return append(rows, changes...)
}

func reasonAgainst(route string) string {
	for reason, patterns := range untimed {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, route) }) {
			return reason
		}
	}
	return ""
}

// matches lets one * in the pattern stand for any text.
func matches(pattern, route string) bool {
	before, after, hasStar := strings.Cut(pattern, "*")
	return pattern == route || (hasStar && strings.HasPrefix(route, before) && strings.HasSuffix(route, after))
}

func TestEveryRouteHasARowOrAReason(t *testing.T) {
	timed := map[string]bool{}
	for _, r := range allRows() {
		timed[r.route] = true

		needed := []string{r.after}
		for _, p := range r.parameters() {
			needed = append(needed, p.madeBy)
		}

		for _, route := range needed {
			if route != "" && firstRow(route).route == "" {
				t.Errorf("%s needs a row for %s in writtenRows, an entry in subjects, or a reason in untimed", r.route, route)
			}
		}
	}

	for name := range routes() {
		if !timed[name] && reasonAgainst(name) == "" {
			t.Errorf("%s needs a row in writtenRows, or a reason in untimed", name)
		}
	}
}

func TestRowsAndReasonsNameRoutes(t *testing.T) {
	names := slices.Collect(maps.Keys(routes()))
	if len(names) != len(httpapi.RouteTable()) {
		t.Error("two routes have the same name")
	}

	for _, r := range writtenRows {
		if !slices.Contains(names, r.route) {
			t.Errorf("there is no route %s", r.route)
		}
	}

	for _, pattern := range slices.Concat(slices.Collect(maps.Values(untimed))...) {
		if !slices.ContainsFunc(names, func(name string) bool { return matches(pattern, name) }) {
			t.Errorf("no route matches %s", pattern)
		}
	}
}
