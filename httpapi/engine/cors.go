package engine

import (
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The headers that allowed origins may send and read beyond the CORS safelist (Fetch §3.3.6), and the preflight cache time in seconds.
const (
	corsRequestHeaders = "Authorization, Content-Type, DPoP, Idempotency-Key, If-Match, Keystone-Consistency, X-Request-ID, X-Requested-With"
	corsAnswerHeaders  = "ETag, Keystone-Feed-Age, Keystone-Index, Keystone-Staleness-Ms, Retry-After, WWW-Authenticate, X-Request-ID, X-RateLimit-Limit, X-RateLimit-Remaining, X-RateLimit-Reset"
	corsMaxAge         = "600"
)

// preflighted is the route of CORS preflight requests.
var preflighted = Route{Method: fasthttp.MethodOptions, Path: "preflight", BeforeReady: true, LogDebug: true}

// withCORS adds CORS headers to every response. That includes errors, or a page could not tell a wrong password from a
// network failure. An origin must match the list exactly. "null" never matches, because any local file or sandboxed
// frame has it. With an empty list, withCORS adds no headers.
func (s *Server) withCORS(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		h(ctx)
		s.addCORSHeaders(ctx)
	}
}

func (s *Server) addCORSHeaders(ctx *fasthttp.RequestCtx) {
	if len(s.allowedOrigins()) == 0 || ctx.UserValue(pageMark{}) != nil {
		return
	}

	// Always set Vary, or a cache could serve one origin's response to another.
	ctx.Response.Header.Add(fasthttp.HeaderVary, fasthttp.HeaderOrigin)
	if s.originAllowed(string(ctx.Request.Header.Peek(fasthttp.HeaderOrigin))) {
		allowOrigin(ctx)
	}
}

// AllowOrigin lets the page that has sent the request read the response, whatever the page's origin.
func (x *Exchange) AllowOrigin() { allowOrigin(x.HTTP) }

func allowOrigin(ctx *fasthttp.RequestCtx) {
	origin := ctx.Request.Header.Peek(fasthttp.HeaderOrigin)
	if len(origin) == 0 {
		return
	}

	answer := &ctx.Response.Header
	answer.SetBytesV(fasthttp.HeaderAccessControlAllowOrigin, origin)

	// Pages written for the legacy system send requests with credentials. No API route reads cookies, so this grants them nothing extra.
	answer.Set(fasthttp.HeaderAccessControlAllowCredentials, "true")
	answer.Set(fasthttp.HeaderAccessControlExposeHeaders, corsAnswerHeaders)
}

// appendCORSHeaders is addCORSHeaders for the short path, which serves no pages.
func (s *Server) appendCORSHeaders(p *Plain) {
	if len(s.allowedOrigins()) > 0 {
		p.Headers = append(p.Headers, "Vary: Origin\r\n"...)
	}

	isListed := p.Origin != nil && s.originAllowed(string(p.Origin))
	if isListed || p.AllowsOrigin {
		p.Headers = appendField(p.Headers, fasthttp.HeaderAccessControlAllowOrigin, p.Origin)
		p.Headers = append(p.Headers, fasthttp.HeaderAccessControlAllowCredentials+": true\r\n"...)
		p.Headers = append(p.Headers, fasthttp.HeaderAccessControlExposeHeaders+": "+corsAnswerHeaders+"\r\n"...)
	}
}

// pageMark marks requests for hosted pages. They rely on cookies, so no script of another origin may read them.
type pageMark struct{}

func (s *Server) originAllowed(origin string) bool {
	return origin != "" && origin != "null" && slices.Contains(s.allowedOrigins(), origin)
}

// preflight handles CORS preflights for a path with the given methods. Other OPTIONS requests get 405. anyOrigin is for paths that every
// page may call without credentials.
func (s *Server) preflight(methods []string, anyOrigin bool) fasthttp.RequestHandler {
	list := strings.Join(methods, ", ")
	yes := s.serve(&preflighted, func(x *Exchange) error {
		h := &x.HTTP.Response.Header
		if anyOrigin {
			h.Set(fasthttp.HeaderAccessControlAllowOrigin, "*") // addCORSHeaders replaces this for an allowed origin
		}

		h.Set(fasthttp.HeaderAccessControlAllowMethods, list)
		h.Set(fasthttp.HeaderAccessControlAllowHeaders, corsRequestHeaders)
		h.Set(fasthttp.HeaderAccessControlMaxAge, corsMaxAge)
		h.Add(fasthttp.HeaderVary, fasthttp.HeaderAccessControlRequestMethod)
		h.Add(fasthttp.HeaderVary, fasthttp.HeaderAccessControlRequestHeaders)
		x.HTTP.SetStatusCode(fasthttp.StatusNoContent)
		return nil
	})

	no := s.serve(&preflighted, func(*Exchange) error {
		return iam.Errorf(iam.Forbidden, "Web pages of this origin are not allowed to call this server. Add the origin to the setting ALLOWED_ORIGINS.")
	})

	other := s.serve(&wrongMethod, refuseMethod(methods))
	return func(ctx *fasthttp.RequestCtx) {
		switch ask := &ctx.Request.Header; {
		case len(ask.Peek(fasthttp.HeaderOrigin)) == 0, len(ask.Peek(fasthttp.HeaderAccessControlRequestMethod)) == 0:
			other(ctx)
		case anyOrigin, s.originAllowed(string(ask.Peek(fasthttp.HeaderOrigin))):
			yes(ctx)
		default:
			no(ctx)
		}
	}
}

// whileOriginsAllowed answers with the preflight handler only while the list of origins is not empty.
func (s *Server) whileOriginsAllowed(preflight, otherwise fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		if len(s.allowedOrigins()) == 0 {
			otherwise(ctx)
			return
		}
		preflight(ctx)
	}
}

// forApplication passes a preflight to h only if a proxy forwarded it for an application. Other preflights are for Keystone itself.
func (s *Server) forApplication(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	own := s.preflight([]string{fasthttp.MethodOptions}, false)
	return func(ctx *fasthttp.RequestCtx) {
		if ask := &ctx.Request.Header; len(ask.Peek(fasthttp.HeaderOrigin)) > 0 && len(ask.Peek("X-Required-Application")) == 0 {
			own(ctx)
			return
		}
		h(ctx)
	}
}
