package iam

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// Route says which scope a gateway requires for a path of an API, and for everything below that path.
type Route struct {
	Method string `cbor:"1,keyasint"` // or AnyMethod
	Path   string `cbor:"2,keyasint"` // without a slash at its end, so the root is ""; see IsPlaceholder
	Scope  string `cbor:"3,keyasint,omitempty"`
}

// AnyMethod is the method of a route that applies unless a route with the same path names the request's method.
const AnyMethod = "*"

// MaxRoutes bounds the routes of an API.
const MaxRoutes = 200

// routeMethods is a closed list, because a mistyped method would leave its requests to a shorter route.
var routeMethods = []string{"GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "QUERY", AnyMethod}

// routePathForm has only segments that every server reads in the same way, apart from their case.
var routePathForm = regexp.MustCompile(`^(/[A-Za-z0-9._~@:,$-]*[A-Za-z0-9_~@:,$-])*$`)

// ParseRoute reads METHOD PATH or METHOD PATH=SCOPE. Any other text gives a route that Client.Check refuses.
func ParseRoute(text string) Route {
	method, rest, _ := strings.Cut(strings.TrimSpace(text), " ")
	path, scope, hasScope := strings.Cut(rest, "=")
	path, scope = strings.TrimSpace(path), strings.TrimSpace(scope)

	// An empty scope may come from a script's unset variable, so it does not mean that no scope is needed.
	if !strings.HasPrefix(path, "/") || (hasScope && scope == "") {
		return Route{}
	}

	path = withStoredPlaceholders(strings.TrimSuffix(path, "/"))
	return Route{Method: strings.ToUpper(method), Path: path, Scope: scope}
}

// String is the text that ParseRoute reads.
func (r Route) String() string {
	text := r.Method + " " + cmp.Or(r.Path, "/")
	if r.Scope == "" {
		return text
	}
	return text + "=" + r.Scope
}

// ParseRoutes returns the routes in their stored order.
func ParseRoutes(texts []string) (routes []Route) {
	for _, text := range texts {
		routes = append(routes, ParseRoute(text))
	}

	slices.SortFunc(routes, func(a, b Route) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method), cmp.Compare(a.Scope, b.Scope))
	})
	return slices.Compact(routes)
}

// RouteTexts returns the client's routes as people write them.
func (c Client) RouteTexts() (texts []string) {
	for _, route := range c.Routes {
		texts = append(texts, route.String())
	}
	return texts
}

// RouteScopes returns the names of the scopes that the client's routes require.
func (c Client) RouteScopes() (names []string) {
	for _, route := range c.Routes {
		if route.Scope != "" {
			names = append(names, route.Scope)
		}
	}
	return sorted(names)
}

// ChangesRoutes tells whether a client gets other routes. A new route can allow more or less, so no direction is given.
func ChangesRoutes(old, next *Client) bool { return !slices.Equal(old.Routes, next.Routes) }

func (c Client) checkRoutes() error {
	if len(c.Routes) > 0 && !c.IsAPI() {
		return Invalid("routes", "can only be set for a client of the kind \"api\"")
	}
	if len(c.Routes) > MaxRoutes {
		return Invalid("routes", "must have at most %d entries", MaxRoutes)
	}

	for i, route := range c.Routes {
		if err := route.check(); err != nil {
			return err
		}
		if err := route.checkBeside(c.Routes[:i], c.OpenPaths); err != nil {
			return err
		}
	}
	return nil
}

func (r Route) check() error {
	switch {
	case r.Method == "":
		return Invalid("routes", "must each have the form METHOD PATH or METHOD PATH=SCOPE, "+
			"such as \"GET /trades=read:trades\"")
	case !slices.Contains(routeMethods, r.Method):
		return Invalid("routes", "must each begin with one of the methods %s. HEAD counts as GET",
			strings.Join(routeMethods, ", "))
	case len(r.Path) > 255 || !routePathForm.MatchString(r.Path):
		return Invalid("routes", "contains an invalid path. A placeholder must be a whole segment, written as {id} "+
			"or :id. Wildcards are not allowed, because a route covers everything below its path. A path can have "+
			"up to 255 letters, digits and . _ ~ @ : , $ - and no segment can end with a dot")
	case r.Scope != "" && CheckScopeName(r.Scope) != nil:
		return Invalid("routes", "must each name one scope at most")
	}
	return nil
}

// checkBeside refuses a valid route that would not have the effect that it seems to have.
func (r Route) checkBeside(others []Route, openPaths []string) error {
	for _, other := range others {
		if other.Path == r.Path && other.Method == r.Method {
			return Invalid("routes", "has both %q and %q. Remove one of them", other, r)
		}
		if other.Path != r.Path && strings.EqualFold(other.Path, r.Path) {
			return Invalid("routes", "has %q and %q, which some servers can't tell apart. Use one spelling", other, r)
		}
	}

	for _, open := range openPaths {
		isInFolder := strings.HasSuffix(open, "/") && strings.HasPrefix(strings.ToLower(r.Path)+"/", strings.ToLower(open))
		if isInFolder || strings.EqualFold(r.Path, open) {
			return Invalid("routes", "has %q, but the open path %q needs no token. Remove one of them", r, open)
		}
	}
	return nil
}
