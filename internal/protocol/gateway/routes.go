package gateway

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Request is a request for an API, as its gateway describes it.
type Request struct {
	// Method and URI are empty unless the gateway has promised that the caller can't choose them.
	Method, URI []byte
	// HasOverride says that a header could make the API's server use another method or path.
	HasOverride bool
}

// IsOpen tells whether the request needs no token.
func (r Request) IsOpen(api *iam.Client) bool {
	path, query, _ := bytes.Cut(r.URI, []byte("?"))
	if !api.Active || r.HasOverride || len(r.Method) == 0 {
		return false
	}
	if IsOpenPath(api.OpenPaths, path) {
		return !overridesMethod(query)
	}
	if string(r.Method) != "OPTIONS" {
		return false
	}

	// Browsers send no token in a CORS preflight. Only a route that names OPTIONS opens it, because many servers answer
	// every method with the same content.
	needed, err := r.appendRoutes(nil, api.Routes)
	needsToken := func(route *iam.Route) bool { return route.Method != "OPTIONS" || route.Scope != "" }
	return err == nil && len(needed) > 0 && !slices.ContainsFunc(needed, needsToken)
}

// Check refuses a request that the API's routes don't allow to a token with these scopes.
func (r Request) Check(api *iam.Client, held []string) error {
	var onStack [8]*iam.Route
	needed, err := r.appendRoutes(onStack[:0], api.Routes)
	for _, route := range needed {
		if route.Scope != "" && !iam.Grants(held, route.Scope) {
			return iam.Errorf(iam.InsufficientScope, "The token lacks the scope %s, which the API's route %q requires.",
				route.Scope, route.String()).WithSent("scope", route.Scope)
		}
	}
	return err
}

// appendRoutes appends the routes whose scopes the request needs to an empty list.
func (r Request) appendRoutes(needed []*iam.Route, routes []iam.Route) ([]*iam.Route, error) {
	// An API without routes may share its server with another API, so these rules hold for it too.
	path, query, _ := bytes.Cut(r.URI, []byte("?"))
	if r.HasOverride || overridesMethod(query) {
		return nil, refuse("request_override", "The request has a header or parameter that makes some servers use "+
			"another method or path, such as X-HTTP-Method-Override, X-Original-URL or _method. Send it without that.")
	}

	loose, isClear := readLoosely(path)
	if !isClear {
		return nil, refuse("ambiguous_path", "Servers disagree about the meaning of this path. A path must not have "+
			"the segment . or .., a backslash, a control character, invalid UTF-8, or both a semicolon and %2F.")
	}

	switch {
	case len(routes) == 0:
		return nil, nil
	case len(r.Method) == 0 || len(path) == 0:
		return nil, refuse("incomplete_check", "The API has routes, so its gateway must send the parameter mode and "+
			"the headers X-Forwarded-Method and X-Forwarded-Uri. \"keystone proxy config\" writes such a configuration.")
	case path[0] != '/' || hasPrefix(path, "//"): // some servers take what follows two slashes for a host
		return nil, refuse("ambiguous_path", "The path must begin with exactly one slash.")
	case slices.ContainsFunc(r.Method, isLowerCase): // some servers read it in upper case
		return nil, refuse("no_route", "The request's method must be in upper case.")
	}

	if needed = appendMatches(needed, routes, r.Method, path, loose); len(needed) == 0 {
		return nil, refuse("no_route", "The API has no route for this method and path. "+
			"An administrator can add one with: keystone client update API --add-route \"METHOD PATH=SCOPE\"")
	}
	return needed, nil
}

func refuse(reason, message string) error {
	return iam.Errorf(iam.Forbidden, "%s", message).RecordedAs(reason)
}

// appendMatches appends the longest route for the path as it was sent, and every longer one for its loose reading. A
// server that only decodes, or only ignores case, ends up at a route between the two.
func appendMatches(found []*iam.Route, routes []iam.Route, method, path, loose []byte) []*iam.Route {
	wanted := method
	if string(method) == "HEAD" {
		wanted = []byte("GET")
	}

	asSent := -1 // the length of its route's path
	for i := range routes {
		route := &routes[i]
		if !coversLoosely(route.Path, loose) || (route.Method != iam.AnyMethod && route.Method != string(wanted)) {
			continue
		}

		if hasPrefix(path, route.Path) && (len(path) == len(route.Path) || path[len(route.Path)] == '/') {
			asSent = max(asSent, len(route.Path))
		}

		twin := slices.IndexFunc(found, func(other *iam.Route) bool { return other.Path == route.Path })
		if twin < 0 {
			found = append(found, route)
		} else if route.Method != iam.AnyMethod {
			found[twin] = route
		}
	}

	return slices.DeleteFunc(found, func(route *iam.Route) bool { return asSent < 0 || len(route.Path) < asSent })
}

// coversLoosely ignores case. It also ignores an ending, because Rails serves /admin.json as /admin.
func coversLoosely(prefix string, path []byte) bool {
	if len(path) < len(prefix) {
		return false
	}

	rest := path[len(prefix):]
	if len(rest) > 0 && rest[0] != '/' && (rest[0] != '.' || bytes.IndexByte(rest, '/') >= 0) {
		return false
	}

	for i := len(prefix) - 1; i >= 0; i-- { // from the end, because the routes of an API begin alike
		if toUpper(prefix[i]) != toUpper(path[i]) {
			return false
		}
	}
	return true
}

func isLowerCase(c byte) bool { return c >= 'a' && c <= 'z' }

func toUpper(c byte) byte {
	if isLowerCase(c) {
		return c - 'a' + 'A'
	}
	return c
}

// overridesMethod tells whether a query has the parameter _method, by which Spring, Express and Laravel can change a
// request's method. PHP also reads .method as that name, and Express reads [_method] and _method[].
func overridesMethod(query []byte) bool {
	for parameter := range bytes.FieldsFuncSeq(query, func(c rune) bool { return c == '&' || c == ';' }) {
		var onStack [64]byte
		name, _, _ := bytes.Cut(parameter, []byte("="))
		name = bytes.TrimLeft(appendDecoded(onStack[:0], name), "[ +")
		if end := bytes.IndexAny(name, "[]\x00"); end >= 0 {
			name = name[:end]
		}

		if bytes.EqualFold(name, []byte("_method")) || bytes.EqualFold(name, []byte(".method")) {
			return true
		}
	}
	return false
}
