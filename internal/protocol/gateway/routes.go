package gateway

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Request is a request for an API, as its gateway describes it.
type Request struct {
	// Method and URI are empty unless the gateway has promised that the caller can't choose them.
	Method, URI []byte
	// HasOverride says that a header could make the API's server use another method or path.
	HasOverride bool
	// SharesServer says that the API's server also runs another API, at another path.
	SharesServer bool
	// PlaceholdersAreText is set until the cluster has iam.RoutesHavePlaceholders.
	PlaceholdersAreText bool
}

// IsOpen tells whether the request needs no token.
func (r Request) IsOpen(api *iam.Client) bool {
	path, query, _ := bytes.Cut(r.URI, []byte("?"))
	if !api.Active || r.HasOverride || len(r.Method) == 0 {
		return false
	}
	if open := findOpenPath(api.OpenPaths, path); open != "" && r.replacesRoutes(open, path, api.Routes) {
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

// replacesRoutes tells whether an open path replaces every route that a server might take the request for.
func (r Request) replacesRoutes(open string, path []byte, routes []iam.Route) bool {
	if len(routes) == 0 {
		return true
	}

	var onStack [8]*iam.Route
	m, fits := r.matcher(path)
	remains := func(route *iam.Route) bool { return !openPathReplaces(open, route.Path) }
	return fits && !slices.ContainsFunc(m.appendPossible(onStack[:0], routes), remains)
}

// openPathReplaces also lets /docs/ replace /{owner}/{repository}, which names nothing in that folder.
func openPathReplaces(open, route string) bool {
	if isWithin(route, open) {
		return isWithin(open, route)
	}

	for last := strings.LastIndexByte(route, '/'); last >= 0 && iam.IsPlaceholder(route[last+1:]); {
		route = route[:last]
		last = strings.LastIndexByte(route, '/')
	}
	return isWithin(open, route)
}

func (r Request) matcher(path []byte) (m matcher, fits bool) {
	m.readings, fits = readPath(path)
	m.method = r.Method
	m.placeholdersAreText = r.PlaceholdersAreText
	return m, fits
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

	if !isClear(path) {
		return nil, refuse("ambiguous_path", "Servers disagree about the meaning of this path. A path must not have "+
			"the segment . or .., a backslash, a control character, invalid UTF-8, or both a semicolon and %2F.")
	}

	switch {
	case len(routes) == 0 && (!r.SharesServer || !hasPrefix(path, "//")):
		return nil, nil
	case len(r.Method) == 0 || len(path) == 0:
		return nil, refuse("incomplete_check", "The API has routes, so its gateway must send the parameter mode and "+
			"the headers X-Forwarded-Method and X-Forwarded-Uri. \"keystone proxy config\" writes such a configuration.")
	case path[0] != '/' || hasPrefix(path, "//"): // some servers take what follows two slashes for a host
		return nil, refuse("ambiguous_path", "The path must begin with exactly one slash.")
	case slices.ContainsFunc(r.Method, isLowerCase): // some servers read it in upper case
		return nil, refuse("no_route", "The request's method must be in upper case.")
	}

	m, fits := r.matcher(path)
	if !fits {
		return nil, refuse("ambiguous_path", "The path has too many segments to compare it with the API's routes.")
	}

	needed = m.appendPossible(needed, routes)
	switch {
	case slices.ContainsFunc(needed, m.alwaysMatches):
		return m.withoutReplaced(needed), nil
	case slices.ContainsFunc(needed, m.matchesAsSent):
		return nil, refuse("ambiguous_path", "Some servers read this path as one for which the API has no route, "+
			"because it has a script's name, or a character such as %2F, ; or # in a placeholder. "+
			"An administrator can add a route for a shorter path.")
	}
	return nil, refuse("no_route", "The API has no route for this method and path. "+
		"An administrator can add one with: keystone client update API --add-route \"METHOD PATH=SCOPE\"")
}

func refuse(reason, message string) error {
	return iam.Errorf(iam.Forbidden, "%s", message).RecordedAs(reason)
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
