package tokenapi

import (
	"bytes"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// dropIgnoredAuthorization removes the Authorization header if the proxy asks with tokens=ignore, for a website that
// has bearer tokens of its own. All later steps, including the rate limits, then see a request without that header.
//
// Other websites may trust any token that reaches them, so a visitor must not be able to turn the check off.
func dropIgnoredAuthorization(x *engine.Exchange, q *proxyCheck) error {
	if !q.ignoresTokens() {
		return nil
	}

	// Some proxies append the visitor's query to their own. Neither reading is safe then: one skips the check of the
	// token, and the other accepts a token where the proxy demands a cookie.
	mayBeFromVisitor := slices.ContainsFunc(x.HTTP.Request.Header.PeekAll("X-Forwarded-Uri"), asksToIgnoreTokens)
	if mayBeFromVisitor && q.hasToken {
		return iam.Errorf(iam.Forbidden, "Only the reverse proxy may set tokens=ignore. Remove it from the URL.")
	}

	x.IgnoreAuthorization()
	q.hasToken = false
	return nil
}

// ignoresTokens requires the application in the query. A proxy that names it in a header may not control the query.
func (q *proxyCheck) ignoresTokens() bool {
	return string(q.query.Peek("tokens")) == "ignore" && q.query.Has("application")
}

func asksToIgnoreTokens(uri []byte) bool {
	return bytes.Contains(fasthttp.AppendUnquotedArg(nil, uri), []byte("tokens=ignore"))
}
