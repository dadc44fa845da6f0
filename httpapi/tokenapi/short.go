package tokenapi

import (
	"bytes"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// These handlers answer common, successful requests from memory; see engine.Plain. If a handler returns false, the
// request takes the general path.

// introspectFormShort is introspect for a form.
func (a *API) introspectFormShort(p *engine.Plain) bool {
	return hintsAccessToken(string(p.Form.Get("token_type_hint"))) && a.introspectKnown(p, 0, p.Form.Get("token"))
}

func hintsAccessToken(hint string) bool { return hint == "" || hint == "access_token" }

// introspectShort is introspect for a form, or for a JSON object without the client's credentials.
func (a *API) introspectShort(p *engine.Plain) bool {
	if !p.HasMediaType(engine.ContentJSON) {
		return a.introspectFormShort(p)
	}

	// The usual layout needs no decoder.
	rest, isFirst := bytes.CutPrefix(p.Body, []byte(`{"token":`))
	rest, opened := bytes.CutPrefix(bytes.TrimPrefix(rest, []byte(" ")), []byte(`"`))
	raw, rest, _ := bytes.Cut(rest, []byte(`"`))
	if isFirst && opened && string(rest) == "}" {
		return a.introspectKnown(p, 0, raw)
	}

	var r struct {
		Token string `json:"token"`
		Hint  string `json:"token_type_hint"`
	}
	err := json.Unmarshal(p.Body, &r, json.RejectUnknownMembers(true))
	return err == nil && hintsAccessToken(r.Hint) && a.introspectKnown(p, 0, []byte(r.Token))
}

// maxShortBatch bounds the work that is done twice if a batch has an unknown token. A larger batch spreads the cost of
// the general path over its tokens.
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
		if !a.introspectKnown(p, i, raw) {
			return false
		}
	}
	p.Answer = append(p.Answer, "]}"...)
	return true
}

// introspectKnown appends the answer about a cached token. raw needs no decoding: if it has an escape sequence or a
// further field, it matches no cached token.
func (a *API) introspectKnown(p *engine.Plain, position int, raw []byte) (known bool) {
	reader, err := a.OAuth.MayIntrospect(p.Caller)
	if err != nil || string(p.Accept) == contentSigned {
		return false
	}

	start := len(p.Answer)
	p.Answer, known = a.View.IntrospectKnown(reader, p.Answer, raw, p.Now)
	if known && view.IsInactive(p.Answer[start:]) {
		p.NoteInactive(position, reader, raw)
	}
	return known && a.View.Damage() == nil
}
