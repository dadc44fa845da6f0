package engine

import (
	"bytes"
	"crypto/subtle"
	"encoding/base64"
	"log/slog"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// The short path serves high-volume requests that are plain (see plain.go) and can be answered from memory. It never refuses, waits,
// verifies a signature or logs. If any of that may be needed, it hands the request to the general path without side effects.
// TestShortPathAgrees checks that both paths give the same responses.

// Plain is a request on the short path, with the buffers for its response. Keep no part of it after the request ends.
type Plain struct {
	ContentType, Accept, Body []byte
	Query                     fasthttp.Args
	Form                      form // empty unless the body is a form
	Now                       iam.Time
	// Caller is a client with its secret, or a bearer token. The claims are those of View.VerifyKnown. At VerifyPath, a
	// visitor may need no token, so the handler sets the caller.
	Caller oauth.Caller

	Authorization, Origin                       []byte // nil: the header was not sent
	ForwardedHost, ForwardedProto, ForwardedURI []byte
	ForwardedMethod                             []byte
	HasPathHeader, HasMethodHeader              bool // as in Exchange, at VerifyPath

	Headers      []byte // whole lines to add to the answer, with their CRLF
	Answer       []byte // JSON or nothing, to be sent with status 200
	AllowsOrigin bool   // a script of Origin may read the answer

	view         *view.View
	oauth        *oauth.Service
	inactive     []inactiveToken
	apiKey       []byte // see Exchange.keyInHeader
	cookie       []byte
	cookieParser fasthttp.RequestHeader

	requestID []byte // a part of wire

	wire   []byte // the whole response
	date   []byte // the Date header line, cached for the Unix time in second
	second int64
}

// HasMediaType tells whether the Content-Type header names this type, in exactly this spelling.
func (p *Plain) HasMediaType(media string) bool {
	named, _, _ := bytes.Cut(p.ContentType, []byte(";"))
	return string(named) == media
}

// CookieHeader returns a header with only the request's cookies, so that both paths parse them alike.
func (p *Plain) CookieHeader() *fasthttp.RequestHeader {
	p.cookieParser.Reset()
	p.cookieParser.SetBytesV(fasthttp.HeaderCookie, p.cookie)
	return &p.cookieParser
}

// IdentifyBearer sets Caller, and tells whether the request has a token or an API key that is known to be valid, and
// needs no proof of possession.
func (p *Plain) IdentifyBearer() bool {
	token, isBearer := bytes.CutPrefix(p.Authorization, []byte("Bearer "))
	if !isBearer {
		var isKey bool
		if token, isKey = bytes.CutPrefix(token, []byte(keyScheme+" ")); !isKey || !secret.MayBeAPIKey(token) {
			return false
		}
	}
	return p.identifyBy(token)
}

// IdentifyKeyInHeader is IdentifyBearer for the caller of an API who sends a key without an Authorization header.
func (p *Plain) IdentifyKeyInHeader() bool {
	return p.Authorization == nil && secret.MayBeAPIKey(p.apiKey) && p.identifyBy(p.apiKey)
}

func (p *Plain) identifyBy(token []byte) bool {
	claims, foreign := p.view.VerifyKnown(token, p.Now)
	p.Caller = oauth.Caller{Claims: claims, Foreign: foreign}
	return claims != nil && claims.Binding == (iam.Binding{})
}

var plains = sync.Pool{New: func() any { return new(Plain) }}

// shortRoute is a route that has a short path.
type shortRoute struct {
	*Route
	target  string // method and path, as in a request line
	maxBody int
	head    []byte // the status line and headers that every response shares
	metrics *endpointMetrics

	isVerify bool
}

func (s *Server) shortRoutes(table []Route) (routes []shortRoute) {
	for _, rt := range table {
		if rt.Short == nil || s.Leased == nil {
			continue
		}

		supportsAuth := rt.Auth == Bearer || rt.Auth == ClientOrBearer
		supportsLimit := rt.Limit == LimitByClient || rt.Limit == LimitRefused
		if !supportsAuth || rt.Permission != "" || !rt.AnyAudience || !rt.LogDebug || !supportsLimit {
			panic("BUG: the route " + rt.Path + " has a shortcut handler (Route.Short), which would skip checks that the route requires. Please report this error")
		}

		rt.guardEmpty(table)
		head := []byte("HTTP/1.1 200 OK\r\n")
		for name, value := range commonHead(&rt).All() {
			head = appendField(head, string(name), value)
		}

		short := shortRoute{Route: &rt, target: rt.Method + " " + rt.Path, head: head, metrics: s.metrics.endpoint(&rt)}
		short.isVerify = rt.Path == VerifyPath
		if rt.Body != BodyNone {
			short.maxBody = rt.maxBody()
		}

		routes = append(routes, short)
	}
	return routes
}

func appendField(dst []byte, name string, value []byte) []byte {
	return append(append(append(append(dst, name...), ": "...), value...), "\r\n"...)
}

// answer serves a request on the short path. It returns false if the request needs the general path.
func (c *shortConn) answer(head *plainHead, body []byte) (answered bool, err error) {
	s, start := c.server, time.Now()
	if s.leaving.Load() || !s.current() || s.Logger.Enabled(s.life, slog.LevelDebug) || !c.acceptsHost(head.values[fieldHost]) {
		return false, nil
	}

	reading, leased := s.Leased() // before anything is read, as in Exchange.awaitReadable
	if !leased {
		return false, nil
	}

	p := plains.Get().(*Plain)
	defer p.release()

	p.setRequest(head, body)
	p.Query.ParseBytes(head.query)
	p.view = s.View
	p.oauth = s.OAuth
	p.Now = iam.Time(0).Add(reading.Day)
	if !c.decide(head, p) {
		return false, nil
	}

	if p.Caller.Client != nil {
		s.OAuth.UsedSecret(p.Caller.Client, p.Now)
	} else if p.Caller.Claims != nil {
		s.OAuth.Used(p.Caller.Claims, p.Now)
	}

	if term := s.View.FeedTerm(); term != nil {
		p.Headers = append(appendFeedAge(append(p.Headers, HeaderFeedAge+": "...), term, p.Now), "\r\n"...)
	}
	s.appendCORSHeaders(p)

	p.render(head, c.secure, reading.Index, start)
	took := time.Since(start)
	head.route.metrics.observe(fasthttp.StatusOK, took)
	if len(p.inactive) > 0 || took >= SlowCheck {
		c.recordCheck(head, p, took)
	}

	err = c.send(p.wire, start)
	if s.Tracer.IsOn() {
		c.trace(head, p, start, took)
	}
	return true, err
}

func (p *Plain) setRequest(head *plainHead, body []byte) {
	p.Body = body
	p.ContentType = head.values[fieldContentType]
	p.Accept = head.values[fieldAccept]
	p.Authorization = head.values[fieldAuthorization]
	p.apiKey = head.values[fieldAPIKey]
	p.Origin = head.values[fieldOrigin]
	p.cookie = head.values[fieldCookie]
	p.ForwardedHost = head.values[fieldForwardedHost]
	p.ForwardedProto = head.values[fieldForwardedProto]
	p.ForwardedURI = head.values[fieldForwardedURI]
	p.ForwardedMethod = head.values[fieldForwardedMethod]
	p.HasPathHeader = head.hasPathHeader
	p.HasMethodHeader = head.hasMethodHeader
}

func (p *Plain) release() {
	p.setRequest(&plainHead{}, nil)
	p.view, p.Caller, p.AllowsOrigin = nil, oauth.Caller{}, false
	p.oauth, p.inactive, p.requestID = nil, nil, nil
	p.Headers, p.Answer = p.Headers[:0], p.Answer[:0]
	p.Form.parameters = p.Form.parameters[:0] // the next request must not get these credentials
	if cap(p.wire) <= maxReusedBuffer {
		plains.Put(p)
	}
}

func (c *shortConn) acceptsHost(host []byte) bool {
	allowed := c.server.allowedHosts()
	if string(host) == c.host && slices.Equal(allowed, c.allowed) {
		return true
	}
	if !validHost(host) || len(allowed) > 0 && !settings.HostAllowed(allowed, string(host)) {
		return false
	}

	c.host = string(host)
	c.allowed = allowed
	return true
}

// decide authenticates the caller, and calls the route's Short handler.
func (c *shortConn) decide(head *plainHead, p *Plain) (answered bool) {
	s, rt := c.server, head.route
	s.metrics.inFlight.Add(1)
	defer func() {
		s.metrics.inFlight.Add(-1)
		if recover() != nil { // the general path will hit the same panic, and log it
			answered = false
		}
	}()

	if p.HasMediaType("application/x-www-form-urlencoded") && p.Form.Read(p.Body) != nil {
		return false
	}
	if rt.empty.refuseInQuery(&p.Query) != nil || (!rt.isVerify && !c.identify(head, p)) {
		return false
	}
	if rt.Limit == LimitByClient && s.Limiter != nil && s.hasOwnLimit(p.Caller) {
		return false
	}
	return rt.Short(p)
}

// identify sets p.Caller as Exchange.IdentifyClient would, and returns false unless that is sure to succeed.
func (c *shortConn) identify(head *plainHead, p *Plain) bool {
	rt := head.route
	authorization := head.values[fieldAuthorization]
	if len(p.Form.Get(paramAssertion)) > 0 || len(p.Form.Get(paramAssertionType)) > 0 {
		return false
	}

	id, secret := p.Form.Get("client_id"), p.Form.Get("client_secret")
	if bytes.HasPrefix(authorization, []byte("Bearer ")) {
		return len(secret) == 0 && p.IdentifyBearer() && !p.Caller.Claims.APIKey
	}

	if rt.Auth != ClientOrBearer {
		return false
	}

	if basic, ok := bytes.CutPrefix(authorization, []byte("Basic ")); ok {
		p.Caller.Client = c.recognizeBasic(head, basic, id, secret, p.Now)
	} else if authorization == nil {
		p.Caller.Client = c.recognize(head, id, secret, p.Now)
	}
	return p.Caller.Client != nil
}

// recognizeBasic is recognize for Basic credentials that have only one interpretation; see parseBasic. The form may
// repeat them, as lua-resty-openidc does.
func (c *shortConn) recognizeBasic(head *plainHead, basic, formID, formSecret []byte, now iam.Time) *iam.Client {
	var onStack [192]byte
	text, err := base64.StdEncoding.AppendDecode(onStack[:0], basic)
	id, secret, ok := bytes.Cut(text, []byte(":"))
	if err != nil || !ok || bytes.IndexByte(text, '%') >= 0 || bytes.IndexByte(text, '+') >= 0 {
		return nil
	}
	if (len(formID) > 0 && !bytes.Equal(formID, id)) || (len(formSecret) > 0 && subtle.ConstantTimeCompare(formSecret, secret) == 0) {
		return nil
	}
	return c.recognize(head, id, secret, now)
}

// recognize returns the client if the secret is known to be right.
func (c *shortConn) recognize(head *plainHead, id, secret []byte, now iam.Time) *iam.Client {
	if string(id) != c.clientID {
		c.clientID = string(id)
	}

	client, known := c.server.View.Client(c.clientID)
	if !known {
		return nil
	}

	var from netip.Addr
	if len(client.AllowedIPs) > 0 || client.ImportedHash(now) != "" {
		from = c.address(head)
	}

	if !c.server.OAuth.RecognizesSecret(client, secret, from, now) {
		return nil
	}
	return client
}

// render writes the whole answer into p.wire.
func (p *Plain) render(head *plainHead, secure bool, index uint64, now time.Time) {
	if second := now.Unix(); second != p.second {
		p.second = second
		p.date = append(fasthttp.AppendHTTPDate(append(p.date[:0], "Date: "...), now), "\r\n"...)
	}

	b := append(append(p.wire[:0], head.route.head...), p.date...)
	if len(p.Answer) > 0 {
		b = append(b, "Content-Type: "+ContentJSON+"\r\n"...)
	}
	if secure {
		b = appendField(b, fasthttp.HeaderStrictTransportSecurity, strictTransport)
	}

	b = append(append(b, p.Headers...), "X-Request-Id: "...)
	idStart := len(b)
	if given := callersRequestID(head.values[fieldRequestID], head.values[fieldTraceparent]); given != nil {
		b = append(b, given...)
	} else {
		b = iam.NewIDAt(iam.TimeOf(now)).AppendText(b)
	}
	p.requestID = b[idStart:]

	b = strconv.AppendUint(append(b, "\r\nKeystone-Index: "...), index, 10)
	b = strconv.AppendInt(append(b, "\r\nContent-Length: "...), int64(len(p.Answer)), 10)
	p.wire = append(append(b, "\r\n\r\n"...), p.Answer...)
}

// isForeign tells whether a token is meant only for audiences other than Keystone. A token of the previous system that
// has no audience is meant for anybody who verifies it.
func (s *Server) isForeign(audience []string) bool {
	return len(audience) > 0 && !slices.ContainsFunc(audience, s.View.IsOwn)
}
