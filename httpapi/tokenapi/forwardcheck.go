package tokenapi

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/gateway"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// proxyCheck is a proxy's question. The short and the general path each fill one in, and then apply the same rules.
type proxyCheck struct {
	askedAt          *API
	query            *fasthttp.Args
	host, proto, uri []byte // of the visitor's request
	method           []byte
	hasToken         bool
	overridesPath    bool // the website might serve another path than uri
	overridesMethod  bool
	now              iam.Time

	// Only the general path sets the remaining fields.
	mayWait bool
	from    netip.Addr
	// These headers are for proxies such as Envoy, which cannot add a query.
	applicationHeaders, scopeHeaders [][]byte
	sizeHeader                       []byte
	appended                         *engine.AppendedRequest
}

// errMustWait sends a request from the short path to the general path.
var errMustWait = errors.New("the answer is not cached")

func (a *API) readProxyCheck(x *engine.Exchange) *proxyCheck {
	header := &x.HTTP.Request.Header
	return &proxyCheck{
		askedAt:            a,
		query:              x.HTTP.QueryArgs(),
		host:               header.Peek("X-Forwarded-Host"),
		proto:              header.Peek("X-Forwarded-Proto"),
		uri:                header.Peek("X-Forwarded-Uri"),
		method:             header.Peek("X-Forwarded-Method"),
		hasToken:           x.PresentsToken(),
		overridesPath:      x.HasPathHeader() || len(header.PeekAll("X-Forwarded-Uri")) > 1,
		overridesMethod:    x.HasMethodHeader() || len(header.PeekAll("X-Forwarded-Method")) > 1,
		now:                a.OAuth.Now(),
		mayWait:            true,
		from:               x.Address(),
		applicationHeaders: slices.Clone(header.PeekAll("X-Required-Application")), // the next PeekAll reuses the list
		scopeHeaders:       slices.Clone(header.PeekAll("X-Required-Scope")),
		sizeHeader:         header.Peek("Keystone-Header-Kib"),
		appended:           x.AppendedRequest(),
	}
}

// mode reads the query parameter mode. It returns false for an unknown value.
func (q *proxyCheck) mode() (hosted.ProxyMode, bool) {
	given := q.query.Peek("mode")
	for _, mode := range [...]hosted.ProxyMode{
		hosted.ProxyModeUnknown, hosted.ProxyModeForward, hosted.ProxyModeCheck, hosted.ProxyModeExplain,
	} {
		if string(given) == string(mode) {
			return mode, true
		}
	}
	return hosted.ProxyModeUnknown, false
}

// namedApplication returns how many client_ids the proxy names, and one of them.
func (q *proxyCheck) namedApplication() (clientID []byte, count int) {
	for key, value := range q.query.All() {
		if string(key) == "application" {
			clientID = value
			count++
		}
	}

	if len(q.applicationHeaders) > 0 {
		clientID = q.applicationHeaders[0]
	}
	return clientID, count + len(q.applicationHeaders)
}

// checkPath applies an API's routes, and keeps a website's visitor from reaching another client on the same server.
func (q *proxyCheck) checkPath(app *iam.Client, held []string) error {
	if app.IsAPI() {
		return q.describeCall().Check(app, held)
	}

	// This needs no mode: a visitor who chooses the URI can only cause a refusal.
	visit := gateway.Visit{
		URI:          q.uri,
		HasOverride:  q.overridesPath,
		SharesServer: q.sharesServer(),
	}
	if q.appended != nil {
		visit.URI = q.appended.URI
	}
	return visit.Check()
}

func (q *proxyCheck) sharesServer() bool { return string(q.query.Peek("server")) == "shared" }

// headerKiB returns the room that the proxy has for each identity header.
func (q *proxyCheck) headerKiB() (int, error) {
	given := q.query.Peek("header_kib")
	if q.query.Len() == 0 { // a proxy that sets a query may pass on the visitor's header
		given = q.sizeHeader
	}
	if len(given) == 0 {
		return claims.DefaultHeaderKiB, nil
	}

	kib, err := strconv.Atoi(string(given))
	if err != nil || kib < claims.DefaultHeaderKiB || kib > claims.MaxHeaderKiB {
		return 0, iam.Errorf(iam.InvalidRequest, `The parameter "header_kib" must be a whole number from %d to %d.`,
			claims.DefaultHeaderKiB, claims.MaxHeaderKiB)
	}
	return kib, nil
}

// proxyIgnoresBody tells whether the answer must have no body. nginx never reads the body of a check, and Caddy reads
// only that of a refusal. An unread body makes them close the connection, and a new one costs many checks.
func (a *API) proxyIgnoresBody(q *proxyCheck, isAllowed bool) bool {
	mode, isValid := q.mode()
	if isValid && mode == hosted.ProxyModeUnknown && a.isForWebsite(q) {
		return isAllowed || len(q.uri) == 0 // a proxy that sends no path accepts only yes or no
	}
	return mode == hosted.ProxyModeCheck || (mode == hosted.ProxyModeForward && isAllowed)
}

// isForWebsite tells a proxy's check without a mode from a program's own call, which may also come through a proxy.
func (a *API) isForWebsite(q *proxyCheck) bool {
	app := a.findWebsiteApp(q)
	return app != nil && slices.ContainsFunc(signin.ProxySites(app), func(site signin.ProxySite) bool {
		return iam.IsHostOf(string(q.host), site.Origin)
	})
}

// verifyOmitsBody is proxyIgnoresBody for a finished answer of the general path.
func (a *API) verifyOmitsBody(x *engine.Exchange) bool {
	return a.proxyIgnoresBody(a.readProxyCheck(x), x.HTTP.Response.StatusCode() == fasthttp.StatusOK)
}
