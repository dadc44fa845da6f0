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
func dropIgnoredAuthorization(x *engine.Exchange) error {
	query := x.HTTP.QueryArgs()
	header := &x.HTTP.Request.Header

	// A proxy that names the application in a header may have no control over the query.
	if string(query.Peek("tokens")) != "ignore" || !query.Has("application") {
		return nil
	}

	// Some proxies append the visitor's query to their own. Neither reading is safe then: one skips the check of the
	// token, and the other accepts a token where the proxy demands a cookie.
	mayBeFromVisitor := slices.ContainsFunc(header.PeekAll("X-Forwarded-Uri"), asksToIgnoreTokens)
	if mayBeFromVisitor && x.PresentsToken() {
		return iam.Errorf(iam.Forbidden, "Only the reverse proxy may set tokens=ignore. Remove it from the URL.")
	}

	x.IgnoreAuthorization()
	return nil
}

func asksToIgnoreTokens(uri []byte) bool {
	return bytes.Contains(fasthttp.AppendUnquotedArg(nil, uri), []byte("tokens=ignore"))
}
