package tokenapi

import (
	"cmp"
	"reflect"
	"sync"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state/view"
)

func (a *API) introspectionRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:      "POST",
			Path:        engine.BasePath + "/auth/introspect",
			Handle:      engine.Raw(a.introspect),
			Short:       a.introspectShort,
			Auth:        engine.ClientOrBearer,
			AnyAudience: true,
			Limit:       engine.LimitByClient,
			Body:        engine.BodyOAuth,
			NoStore:     true,
			LogDebug:    true,
			AllowStale:  true,
			Doc: engine.Doc{
				Tag:     "Authentication",
				Summary: "Introspect a token",
				Success: "The claims of the token (RFC 7662), or only `active: false`.",
				Text: "Checks whether a token is active, and returns its claims.\n\n" +
					clientCredentials + " If the caller authenticates with a user's token, that token needs `admin:tokens`.\n\n" +
					"To get the response as a signed JWT (RFC 9701), send the header `Accept: application/token-introspection+jwt`.",
				Request:  reflect.TypeFor[api.IntrospectRequest](),
				Response: reflect.TypeFor[api.Introspection](),
				Also:     contentSigned,
				Bodies:   aboutToken,
				Answers:  introspectionAnswers,
				Fails:    []iam.Code{iam.RateLimitExceeded},
			},
		},
		{
			Method:      "POST",
			Path:        engine.BasePath + "/auth/introspect-batch",
			Handle:      engine.Raw(a.introspectBatch),
			Short:       a.introspectBatchShort,
			Auth:        engine.ClientOrBearer,
			AnyAudience: true,
			Limit:       engine.LimitByClient,
			Body:        engine.BodyJSON,
			BodyLimit:   engine.MaxChecksBody,
			NoStore:     true,
			LogDebug:    true,
			AllowStale:  true,
			Doc: engine.Doc{
				Tag:     "Authentication",
				Summary: "Introspect many tokens",
				Success: "The claims of each token, in the order of the request.",
				Text: "Accepts 1 to 100 tokens, and counts as one request for rate limits. The client authenticates with HTTP Basic " +
					"or a bearer token. If the bearer token belongs to a user, that token needs `admin:tokens`.\n\n" +
					"To find out later why a token was refused, send each token's request ID in the header `Keystone-Request-Ids`, " +
					"and its trace ID in `Keystone-Trace-Ids`. Both are lists with commas, in the order of the tokens.\n\n" +
					"If you want to cache the results, your cache must learn when tokens are revoked. " +
					"The description of `/api/v1/auth/cache-lease` explains how, and what to send here in the header `Keystone-Cache-Stream`.",
				Request:  reflect.TypeFor[api.IntrospectBatchRequest](),
				Response: reflect.TypeFor[api.IntrospectBatchResponse](),
				Bodies: []engine.Sample{{
					Name:    "tokens",
					Summary: "Two tokens",
					Value:   engine.Object{{"tokens", []string{"eyJhbGciOiJFUzI1NiJ9.e30.c2ln", "eyJhbGciOiJFUzI1NiJ9.e30.b2xk"}}},
				}},
				Answers: []engine.Sample{{
					Name:    "answer",
					Summary: "Only the first token is active",
					Value:   engine.Object{{"results", []engine.Object{{{"active", true}, {"sub", "billing"}}, {{"active", false}}}}},
				}},
				Fails: []iam.Code{iam.RateLimitExceeded},
			},
		},
		{
			Method:      "POST",
			Path:        "/oauth2/introspect",
			Handle:      engine.Raw(a.introspect),
			Short:       a.introspectFormShort,
			Auth:        engine.ClientOrBearer,
			AnyAudience: true,
			Limit:       engine.LimitByClient,
			Body:        engine.BodyForm,
			NoStore:     true,
			Standard:    true,
			LogDebug:    true,
			AllowStale:  true,
			Doc: engine.Doc{
				Tag:     "OAuth 2.0",
				Summary: "Introspect a token (RFC 7662)",
				ID:      "oauthIntrospect",
				Success: "The claims of the token, or only `active: false`.",
				Text: "Checks whether a token is active, and returns its claims.\n\n" +
					clientCredentials + " If the caller authenticates with a user's token, that token needs `admin:tokens`.\n\n" +
					"To get the response as a signed JWT (RFC 9701), send the header `Accept: application/token-introspection+jwt`.",
				Request:  reflect.TypeFor[api.IntrospectRequest](),
				Response: reflect.TypeFor[api.Introspection](),
				Also:     contentSigned,
				Bodies:   aboutToken,
				Answers:  introspectionAnswers,
			},
		},
		{
			Method:    "GET",
			Path:      "/.well-known/jwks.json",
			Handle:    engine.Raw(a.jwks),
			LogDebug:  true,
			AnyOrigin: true,
			Doc: engine.Doc{
				Tag:     "OAuth 2.0",
				Summary: "Get the public keys (JWKS)",
				Success: "The keys for verifying tokens (RFC 7517). Can be cached for a minute.",
				Media:   "application/jwk-set+json",
				Schema:  jwksSchema,
				Answers: []engine.Sample{{Name: "es256", Summary: "One key", Value: engine.Object{{"keys", []any{engine.Object{
					{"kty", "EC"},
					{"use", "sig"},
					{"alg", "ES256"},
					{"kid", "k1"},
					{"crv", "P-256"},
					{"x", "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU"},
					{"y", "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"},
				}}}}}},
			},
		},
	}
}

// answers is a pool of buffers for introspection responses, which outnumber all other responses together.
var answers = sync.Pool{New: func() any { b := make([]byte, 0, 1024); return &b }}

// introspect is the general path of introspection. It authenticates the caller, and answers from memory. It creates no
// context of its own, because it normally waits only for the hash of an imported client secret, and that result is
// cached.
func (a *API) introspect(x *engine.Exchange) error {
	r, err := readIntrospection(x)
	if err != nil {
		return err
	}
	if err := x.IdentifyClient(x.Context(), r.clientID, r.clientSecret); err != nil {
		return err
	}

	reader, err := a.OAuth.MayIntrospect(x.Caller)
	if err != nil {
		return err
	}
	if err := x.AdmitIntrospection(); err != nil {
		return err
	}
	if len(r.token) == 0 {
		return errNoTokenParameter()
	}

	buffer := answers.Get().(*[]byte)
	defer answers.Put(buffer)

	*buffer = a.View.IntrospectFor(reader, (*buffer)[:0], r.token, x.Now)
	if view.IsInactive(*buffer) && a.View.Unheard(r.token) {
		if err := a.State.CatchUp(x.Context()); err != nil {
			return err
		}
		*buffer = a.View.IntrospectFor(reader, (*buffer)[:0], r.token, x.Now)
	}

	if r.hintsRefresh && view.IsInactive(*buffer) {
		if answer, err := a.OAuth.IntrospectRefreshToken(x.Context(), x.Caller, string(r.token)); err != nil {
			return err
		} else if answer != nil {
			*buffer = append((*buffer)[:0], answer...)
		}
	}

	if err := a.View.Damage(); err != nil {
		return err
	}
	if view.IsInactive(*buffer) {
		x.NoteInactive(0, reader, r.token)
	}
	if string(x.HTTP.Request.Header.Peek(fasthttp.HeaderAccept)) == contentSigned {
		return a.signed(x, *buffer)
	}

	x.HTTP.SetContentType(engine.ContentJSON)
	x.HTTP.SetBody(*buffer)
	return nil
}

// contentSigned is the media type of signed answers (RFC 9701 §4).
const contentSigned = "application/token-introspection+jwt"

// signed answers with a JWT, so that the caller can prove later what it was told.
func (a *API) signed(x *engine.Exchange, answer []byte) error {
	text, err := a.OAuth.SignIntrospection(x.Context(), x.Caller, answer)
	if err != nil {
		return err
	}
	x.HTTP.SetContentType(contentSigned)
	x.HTTP.SetBodyString(text)
	return nil
}

// introspectBatch introspects many tokens, and returns the results in the same order. It counts as one request toward
// the client's limits.
func (a *API) introspectBatch(x *engine.Exchange) error {
	position := a.cachePositionOf(x)
	if err := x.IdentifyClient(x.Context(), "", ""); err != nil {
		return err
	}

	reader, err := a.OAuth.MayIntrospect(x.Caller)
	if err != nil {
		return err
	}
	if err := x.AdmitIntrospection(); err != nil {
		return err
	}

	var onStack [api.MaxIntrospectBatch][]byte
	tokens, err := readBatch(x, onStack[:0])
	if err != nil {
		return err
	}

	room, empty := engine.NewLargeAnswer()
	var active [api.MaxIntrospectBatch]bool
	answer, allKnown := a.appendBatch(empty, reader, tokens, active[:], x.Now)
	if !allKnown {
		if err = a.State.CatchUp(x.Context()); err == nil {
			answer, _ = a.appendBatch(empty, reader, tokens, active[:], x.Now)
		}
	}

	if err == nil && position.stream != "" {
		answer, err = a.withCacheTerms(x, position, answer, tokens, active[:])
	}
	if err = cmp.Or(err, a.View.Damage()); err != nil {
		_ = room.Close() // never fails
		return err
	}

	for i, raw := range tokens {
		if !active[i] {
			x.NoteInactive(i, reader, raw)
		}
	}

	x.SendLarge(room, answer)
	return nil
}

// readBatch appends the tokens of the request to dst. They are valid only until the request ends.
func readBatch(x *engine.Exchange, dst [][]byte) ([][]byte, error) {
	body, err := x.Body()
	if err != nil {
		return nil, err
	}

	if _, err := x.ContentType(); err == nil {
		if tokens, ok := splitTokens(dst, body); ok {
			return tokens, nil
		}
	}

	var r api.IntrospectBatchRequest
	if err := x.Decode(&r, nil); err != nil {
		return nil, err
	}
	if len(r.Tokens) == 0 || len(r.Tokens) > api.MaxIntrospectBatch {
		return nil, iam.Invalid("tokens", "must be a list of 1 to %d tokens", api.MaxIntrospectBatch)
	}

	for _, token := range r.Tokens {
		dst = append(dst, []byte(token))
	}
	return dst, nil
}

// appendBatch appends the answers, and notes which are active. It returns false if a token names a signing key that this node has not heard of yet.
func (a *API) appendBatch(dst []byte, reader *iam.Client, tokens [][]byte, active []bool, now iam.Time) (_ []byte, allKnown bool) {
	dst, allKnown = append(dst, `{"results":[`...), true
	for i, raw := range tokens {
		if i > 0 {
			dst = append(dst, ',')
		}

		from := len(dst)
		dst = a.View.IntrospectFor(reader, dst, raw, now)
		active[i] = !view.IsInactive(dst[from:])
		allKnown = allKnown && (active[i] || !a.View.Unheard(raw))
	}
	return append(dst, "]}"...), allKnown
}

// introspection is api.IntrospectRequest with a token that is valid only until the request ends. Copying the token
// twice took a tenth of the request's time.
type introspection struct {
	token                  []byte
	clientID, clientSecret string
	hintsRefresh           bool
}

func readIntrospection(x *engine.Exchange) (introspection, error) {
	if isForm, err := x.ContentType(); err == nil && isForm {
		body, err := x.Body()
		if err == nil {
			err = x.Form.Read(body)
		}
		if err != nil {
			return introspection{}, err
		}

		hintsRefresh := string(x.Form.Get("token_type_hint")) == oauth.HintRefreshToken
		return introspection{x.Form.Get("token"), string(x.Form.Get("client_id")), string(x.Form.Get("client_secret")), hintsRefresh}, nil
	}

	var r api.IntrospectRequest
	err := x.Decode(&r, nil)
	return introspection{[]byte(r.Token), r.ClientID, r.ClientSecret, r.TokenTypeHint == oauth.HintRefreshToken}, err
}

// jwks sends the public keys. Caches may keep them for a minute, because a new key is published much longer than that
// before it signs tokens.
func (a *API) jwks(x *engine.Exchange) error {
	// The first key of an algorithm signs at once, and another node may have just created it. Without a leader, no key is created.
	_ = a.State.CatchUp(x.Context())

	x.HTTP.Response.Header.Set("Cache-Control", "public, max-age=60")
	x.HTTP.SetContentType("application/jwk-set+json")
	x.HTTP.SetBody(a.View.JWKS(x.Now))
	return nil
}
