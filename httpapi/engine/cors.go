package engine

import (
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// What pages of the allowed origins may send and read beyond what every page may (Fetch §3.3.6), and
// for how many seconds a browser may remember that.
const (
	corsRequestHeaders = "Authorization, Content-Type, DPoP, Idempotency-Key, If-Match, Keystone-Consistency, X-Request-ID, X-Requested-With"
	corsAnswerHeaders  = "ETag, Keystone-Feed-Age, Keystone-Index, Keystone-Staleness-Ms, Retry-After, WWW-Authenticate, X-Request-ID, X-RateLimit-Limit, X-RateLimit-Remaining, X-RateLimit-Reset"
	corsMaxAge         = "600"
)

// preflighted is the route of the questions that browsers ask before they send a request.
var preflighted = Route{Method: fasthttp.MethodOptions, Path: "preflight", BeforeReady: true, LogDebug: true}

// shared adds to every answer what tells a browser whether the page that asked may read it; errors are
// no exception, or a page could not tell a wrong password from a broken network. An origin is allowed
// when it is on the list, letter by letter. "null" never is: files and sandboxed frames of anybody have
// it. Without a list no answer says anything, and browsers let no page read it.
func (s *Server) shared(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	if len(s.AllowedOrigins) == 0 {
		return h
	}
	return func(ctx *fasthttp.RequestCtx) {
		h(ctx)
		s.share(ctx)
	}
}

func (s *Server) share(ctx *fasthttp.RequestCtx) {
	if len(s.AllowedOrigins) == 0 || ctx.UserValue(pageMark{}) != nil {
		return
	}
	answer := &ctx.Response.Header
	// On answers to everybody, or a cache would hand one page the answer that was made for another.
	answer.Add(fasthttp.HeaderVary, fasthttp.HeaderOrigin)
	origin := string(ctx.Request.Header.Peek(fasthttp.HeaderOrigin))
	if !s.originAllowed(origin) {
		return
	}
	answer.Set(fasthttp.HeaderAccessControlAllowOrigin, origin)
	// Pages written for the system that Keystone takes the place of ask with credentials. No route of the API reads a
	// cookie, so this gives them nothing that they do not send by themselves.
	answer.Set(fasthttp.HeaderAccessControlAllowCredentials, "true")
	answer.Set(fasthttp.HeaderAccessControlExposeHeaders, corsAnswerHeaders)
}

// pageMark marks requests for hosted pages, which go by cookies: no script of another origin may read them.
type pageMark struct{}

func (s *Server) originAllowed(origin string) bool {
	return origin != "" && origin != "null" && slices.Contains(s.AllowedOrigins, origin)
}

// preflight answers the question whether a page may send a request to a path that takes the methods.
// OPTIONS that is no such question is a method like others that the path does not take.
// anyOrigin is for paths that every page may call, without credentials.
func (s *Server) preflight(methods []string, anyOrigin bool) fasthttp.RequestHandler {
	list := strings.Join(methods, ", ")
	yes := s.serve(&preflighted, func(x *Exchange) error {
		h := &x.HTTP.Response.Header
		if anyOrigin {
			h.Set(fasthttp.HeaderAccessControlAllowOrigin, "*") // share names the origin if it is one of ours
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

// forApplication sends only those preflights to a route that a proxy forwards for an application. All others are about Keystone itself.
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
