package tokenapi

import (
	"bytes"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
)

// The short paths of introspect and verify: see engine.Plain. Each returns false for all but the usual requests that succeed.

// introspectFormShort is introspect for a form.
func (a *API) introspectFormShort(p *engine.Plain) bool {
	hint := p.Form.Get("token_type_hint")
	return (len(hint) == 0 || string(hint) == "access_token") && a.introspectKnown(p, p.Form.Get("token"))
}

// introspectShort takes JSON as well.
func (a *API) introspectShort(p *engine.Plain) bool {
	rest, isJSON := bytes.CutPrefix(p.Body, []byte(`{"token":`))
	if !isJSON {
		return a.introspectFormShort(p)
	}
	rest, opened := bytes.CutPrefix(bytes.TrimPrefix(rest, []byte(" ")), []byte(`"`))
	raw, closed := bytes.CutSuffix(rest, []byte(`"}`))
	return opened && closed && p.HasMediaType(engine.ContentJSON) && a.introspectKnown(p, raw)
}

// maxShortBatch bounds the work that is done twice if a batch has an unknown token. A larger batch spreads the cost of the general path
// over its tokens.
const maxShortBatch = 8

// introspectBatchShort is introspectBatch for a few tokens. The SDKs also send a single token as a batch.
func (a *API) introspectBatchShort(p *engine.Plain) bool {
	var onStack [maxShortBatch][]byte
	tokens, ok := splitTokens(onStack[:0], p.Body)
	if !ok || !p.HasMediaType(engine.ContentJSON) {
		return false
	}
	p.Answer = append(p.Answer, `{"results":[`...)
	for i, raw := range tokens {
		if i > 0 {
			p.Answer = append(p.Answer, ',')
		}
		if !a.introspectKnown(p, raw) {
			return false
		}
	}
	p.Answer = append(p.Answer, "]}"...)
	return true
}

// introspectKnown need not look for escapes or more parameters in raw: no known token has their characters.
func (a *API) introspectKnown(p *engine.Plain, raw []byte) (known bool) {
	reader, err := a.OAuth.MayIntrospect(p.Caller)
	if err != nil || string(p.Accept) == contentSigned {
		return false
	}
	p.Answer, known = a.View.IntrospectKnown(reader, p.Answer, raw, p.Now)
	return known && a.View.Damage() == nil
}

// verifyShort is verify for a token that the node already knows to be admitted.
func (a *API) verifyShort(p *engine.Plain) bool {
	claims := p.Caller.Claims
	app, namesAudience, ok := a.checkShortQuery(p)
	if !ok {
		return false
	}

	if client, known := a.View.Client(claims.ClientID); known {
		lacksAudience := client.ThirdParty && !namesAudience
		needsClaimHeaders := app == nil && len(client.Claims) > 0
		if lacksAudience || needsClaimHeaders {
			return false
		}
	}

	if !renderVerified(p, claims) {
		return false
	}

	// This comes last, because the general path would count the request again.
	if app != nil {
		a.countUse(app, claims, p.Now)
	}
	return true
}

// checkShortQuery tells whether the token is known to meet all that the query requires. app is nil if the query names
// no application. Any other parameter, such as tokens=ignore, needs the general path.
func (a *API) checkShortQuery(p *engine.Plain) (app *iam.Client, namesAudience, ok bool) {
	claims := p.Caller.Claims
	for key, value := range p.Query.All() {
		isMet := false
		switch {
		case string(key) == "mode":
			mode := hosted.ProxyMode(value)
			isMet = mode == hosted.ProxyModeCheck || mode == hosted.ProxyModeForward
		case string(key) == "scope":
			isMet = grantsAll(claims.Scope, value)
		case string(key) == "audience" && !namesAudience:
			namesAudience = true
			isMet = a.isPlainAudience(claims, value)
		case string(key) == "application" && app == nil:
			app, _ = a.View.Client(string(value))
			isPlain := app != nil && len(app.Claims) == 0 && len(app.OpenPaths) == 0
			isMet = isPlain && a.OAuth.AdmitsKnown(claims, app, p.Now)
		}

		if !isMet {
			return nil, false, false
		}
	}
	return app, namesAudience, true
}

func grantsAll(held []string, wanted []byte) bool {
	for scope := range bytes.FieldsSeq(wanted) {
		if !iam.Grants(held, string(scope)) {
			return false
		}
	}
	return true
}

func (a *API) isPlainAudience(claims *token.Claims, wanted []byte) bool {
	at := slices.IndexFunc(claims.Audience, func(audience string) bool { return audience == string(wanted) })
	if at < 0 || len(wanted) == 0 {
		return false
	}
	app, known := a.View.Client(claims.Audience[at])
	return !known || !app.HasAccessRules()
}

// renderVerified writes api.Verified and its headers. It returns false if a text would have to be escaped or cut.
func renderVerified(p *engine.Plain, c *token.Claims) bool {
	h := append(append(p.Headers, "X-Auth-Subject: "...), c.Subject...)
	h = append(append(h, "\r\nX-Auth-Type: "...), c.Type...)
	h = append(append(h, "\r\nX-Auth-Client-Id: "...), c.ClientID...)
	h = append(append(h, "\r\nX-Auth-Username: "...), c.Username...)
	h = appendPercentEncoded(append(h, "\r\nX-Auth-Username-Encoded: "...), c.Username)
	h = appendJoined(append(h, "\r\nX-Auth-Scope: "...), c.Scope, " ")
	h = appendJoined(append(h, "\r\nX-Auth-Roles: "...), c.Roles, " ")
	p.Headers = append(h, "\r\n"...)

	b := append(append(p.Answer, `{"sub":"`...), c.Subject...)
	b = append(append(b, `","type":"`...), c.Type...)
	if c.ClientID != "" {
		b = append(append(b, `","client_id":"`...), c.ClientID...)
	}
	if c.Username != "" {
		b = append(append(b, `","username":"`...), c.Username...)
	}
	b = append(appendJoined(append(b, `","scope":"`...), c.Scope, " "), '"')
	switch {
	case len(c.Roles) > 0:
		b = append(appendJoined(append(b, `,"roles":["`...), c.Roles, `","`), `"]`...)
	case c.Roles != nil:
		b = append(b, `,"roles":[]`...)
	}
	p.Answer = append(b, '}')

	return len(p.Headers) <= maxOfHeader && !needsEscape(c.Subject) && !needsEscape(c.ClientID) && !needsEscape(c.Username) &&
		!slices.ContainsFunc(c.Scope, needsEscape) && !slices.ContainsFunc(c.Roles, needsEscape)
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

// needsEscape tells whether JSON or a header would not hold the text as it is. All claims are UTF-8.
func needsEscape(text string) bool {
	return strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c == '"' || c == '\\' })
}
