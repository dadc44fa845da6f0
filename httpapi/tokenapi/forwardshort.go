package tokenapi

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// verifyShort is verifyBrowser and verify for a request that the node already knows to be allowed.
func (a *API) verifyShort(p *engine.Plain) bool {
	q := proxyCheck{
		askedAt:         a,
		query:           &p.Query,
		host:            p.ForwardedHost,
		proto:           p.ForwardedProto,
		uri:             p.ForwardedURI,
		method:          p.ForwardedMethod,
		hasToken:        p.Authorization != nil,
		overridesPath:   p.HasPathHeader,
		overridesMethod: p.HasMethodHeader,
		now:             p.Now,
	}
	if q.ignoresTokens() {
		if q.hasToken && asksToIgnoreTokens(q.uri) {
			return false
		}
		q.hasToken = false
	}

	mode, isValid := q.mode()
	mayBeForKeystone := bytes.Contains(q.uri, []byte(signin.ProxyFolder)) // see hosted.Site.Gate
	if !isValid || mode == hosted.ProxyModeExplain || mayBeForKeystone {
		return false
	}

	if api := a.findAPI(&q); api != nil {
		if q.isOpenAt(api) {
			return true
		}
		isIdentified := (q.hasToken && p.IdentifyBearer()) || p.IdentifyKeyInHeader()
		return isIdentified && a.renderVerified(p, &q)
	}

	app := a.findWebsiteApp(&q)
	p.AllowsOrigin = mode == hosted.ProxyModeForward && isOwnOrigin(app, p.Origin)

	visit := q.describeVisit(app)
	switch way, _ := q.chooseWayIn(visit); way {
	case byOpenPath:
		return true
	case byCookie:
		visit.Cookies = readCookies(p.CookieHeader(), hosted.MayBeSessionCookie)
		p.Caller.Claims = a.View.KnownCookie(app, visit.SessionCookie(), p.Now)
		return p.Caller.Claims != nil && a.renderVerified(p, &q)
	}
	return q.hasToken && p.IdentifyBearer() && a.renderVerified(p, &q)
}

// renderVerified answers for an authenticated caller, unless the request needs the general path.
func (a *API) renderVerified(p *engine.Plain, q *proxyCheck) bool {
	c := p.Caller.Claims
	if !a.proxyIgnoresBody(q, true) {
		if needsJSONEncoder(c) {
			return false
		}
		p.Answer = appendVerifiedJSON(p.Answer, c)
	}

	// This comes last, because it counts the request.
	headers, _, err := a.admitProxied(p.Headers, q, c)
	if err != nil {
		return false
	}

	p.Headers = headers
	return true
}

func needsJSONEncoder(c *token.Claims) bool {
	inNames := needsEscape(c.Subject) || needsEscape(c.ClientID) || needsEscape(c.Username)
	inLists := slices.ContainsFunc(c.Scope, needsEscape) || slices.ContainsFunc(c.Roles, needsEscape)
	return inNames || inLists || needsEscape(c.Organization.Name)
}

// appendVerifiedJSON encodes api.Verified without reflection.
func appendVerifiedJSON(dst []byte, c *token.Claims) []byte {
	dst = appendQuoted(dst, `{"sub":`, c.Subject)
	dst = appendQuoted(dst, `,"type":`, c.Type)
	if c.ClientID != "" {
		dst = appendQuoted(dst, `,"client_id":`, c.ClientID)
	}
	if c.Username != "" {
		dst = appendQuoted(dst, `,"username":`, c.Username)
	}
	dst = appendQuoted(dst, `,"scope":`, c.Scope...)

	switch {
	case len(c.Roles) > 0:
		dst = append(dst, `,"roles":["`...)
		dst = appendJoined(dst, c.Roles, `","`)
		dst = append(dst, `"]`...)
	case c.Roles != nil:
		dst = append(dst, `,"roles":[]`...)
	}

	if c.Organization.ID != "" {
		dst = appendQuoted(dst, `,"org_id":`, c.Organization.ID)
		dst = appendQuoted(dst, `,"org_name":`, c.Organization.Name)
	}
	return append(dst, '}')
}

// appendQuoted appends the prefix, and then the words as one JSON string.
func appendQuoted(dst []byte, prefix string, words ...string) []byte {
	dst = append(dst, prefix...)
	dst = append(dst, '"')
	dst = appendJoined(dst, words, " ")
	return append(dst, '"')
}

func appendJoined(dst []byte, names []string, between string) []byte {
	for i, name := range names {
		if i > 0 {
			dst = append(dst, between...)
		}
		dst = append(dst, name...)
	}
	return dst
}

// needsEscape tells whether JSON cannot hold the text unchanged. All claims are UTF-8.
func needsEscape(text string) bool {
	return strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == '"' || c == '\\' })
}
