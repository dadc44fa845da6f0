package engine

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/netip"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// Exchange holds one request and its response while the request is being served.
type Exchange struct {
	server   *Server
	HTTP     *fasthttp.RequestCtx
	Route    *Route
	id       string // the request's id, as in X-Request-ID
	start    time.Time
	Now      iam.Time // the start of the request, updated once this node may answer
	Caller   oauth.Caller
	Agent    iam.Agent // see Route.OrganizationAdmins
	Operator bool
	from     netip.Addr // the caller's address; see Server.address
	index    uint64     // the last log index that the response is sure to reflect
	code     iam.Code   // the error code, if the request was refused
	cause    error      // logged, but hidden from the caller

	nextStatus int // see RedirectsTo

	receipts  *fsm.Receipts  // of revocations; nil unless Route.Revokes
	diagnosis *iam.Diagnosis // created on first use
	phases    *phase.Record  // see Context

	// These fields are for the record of token checks; see checkrecord.go.
	failure   error
	inactive  []inactiveToken
	badBearer *api.RecordedCheck
	paused    time.Duration // on purpose; see refuseForged

	waiter     *wait.Caller       // nil until RequestContext needs it
	admissions []quorum.Admission // what the request has counted toward rate limits
	pending    *pendingLimit      // nil unless Route.MayEndAccess

	api        string // see AnswerForAPI
	presented  string // the client_id that the caller sent, which may be wrong
	proves     bool   // the access token is or should be bound to a key
	tokenEnded bool   // the access token has a valid signature, but has expired or was revoked
	cookieOnly bool   // see IgnoreAuthorization
	caughtUp   bool   // this node has every change that was confirmed before the request

	Form *form // the parameters of the body, if it is a form

	sent    []byte             // body buffer, reused by the next request
	large   *[largeBuffer]byte // borrowed for a body that needs more
	maxBody int                // the size limit for the body
	counted int                // bytes reserved in room
	room    *bodyRoom
}

// exchanges is a pool, because at 50,000 requests a second garbage collecting them took a tenth of the CPU time. Never keep an Exchange
// after its request ends.
var exchanges = sync.Pool{New: func() any { return &Exchange{Form: new(form)} }}

func (s *Server) newExchange(ctx *fasthttp.RequestCtx, rt *Route) *Exchange {
	x := exchanges.Get().(*Exchange)
	x.server, x.HTTP, x.Route, x.start = s, ctx, rt, time.Now()
	x.Now = iam.TimeOf(x.start)
	x.phases = s.emptyRecords.Get().(*phase.Record)
	x.Operator = ctx.UserValue(operatorMark{}) != nil
	if rt.Revokes {
		x.receipts = new(fsm.Receipts)
	}
	return x
}

func (x *Exchange) release() {
	x.Form.parameters = x.Form.parameters[:0] // or a later request without a form would get these
	*x = Exchange{Form: x.Form, sent: x.releaseBody(), admissions: x.admissions[:0]}
	exchanges.Put(x)
}

// operatorMark is the key that marks a request from the operator's socket. The type is unexported, so nothing in a
// request can set it.
type operatorMark struct{}

// serve builds a route's fasthttp handler. It ensures that every request gets the common headers, and is logged and counted once.
func (s *Server) serve(rt *Route, h handler) fasthttp.RequestHandler {
	m := s.metrics.endpoint(rt)
	head := sharedHeads[headKind{rt.NoStore, rt.AnyOrigin}]
	maxBody := rt.maxBody()
	return func(ctx *fasthttp.RequestCtx) {
		m.inFlight.Add(1)
		defer m.inFlight.Add(-1)

		head.CopyTo(&ctx.Response.Header)
		x := s.newExchange(ctx, rt)

		if rt.isPage() {
			ctx.SetUserValue(pageMark{}, true)
		}

		x.maxBody, x.room = maxBody, &s.bodies
		defer x.release()

		x.id = requestID(ctx, x.Now)
		x.from = s.address(ctx)
		x.setRequestIDHeader()
		x.index = s.Cluster.Applied() // before anything is read

		if rt.Body == BodyNone && !rt.GuardsDryRun() {
			ctx.Request.ResetBody() // nobody looks at it
		}

		x.call(h)
		if rt.OmitsBody != nil && rt.OmitsBody(x) {
			ctx.Response.ResetBody()
			ctx.Response.Header.Del(fasthttp.HeaderContentType)
		}

		x.setIndexHeader()
		status, took := ctx.Response.StatusCode(), time.Since(x.start)
		m.observe(status, took)
		x.countCheck()
		x.report(status, took)
	}
}

// call runs the handler and turns an error or a panic into an answer.
func (x *Exchange) call(h handler) {
	defer func() {
		if r := recover(); r != nil {
			err := fmt.Errorf("panic: %v\n%s", r, debug.Stack())
			x.refuse(err)
			x.refused(nil)
			x.failure = err
		}
	}()

	err := x.awaitServing()
	if err != nil {
		err = x.explainNotServing(err)
	} else if err = x.refuseEmptyInURL(); err == nil {
		err = x.confirmMissing(x.settlePendingLimit(h(x)))
	}

	if err != nil {
		x.drainUnreadBody()
		x.refuse(err)
	}

	x.settleBusy(err)
	x.refused(err)
}

// confirmMissing delays the "not found" of a deletion or revocation. Another request may have just removed the resource and still be waiting
// for the other nodes, and a client that retries treats "not found" as success.
func (x *Exchange) confirmMissing(err error) error {
	if iam.CodeOf(err) != iam.NotFound || (!x.Route.Revokes && x.Route.Method != fasthttp.MethodDelete) {
		return err
	}
	if _, unconfirmed := x.server.OAuth.AwaitRevocation(x.Context()); unconfirmed != nil {
		return unconfirmed
	}
	return err
}

// refuse sends the error in the format that the route's callers can read.
func (x *Exchange) refuse(err error) {
	if x.Route.Refuse != nil {
		x.Route.Refuse(x, err)
		return
	}
	x.Fail(err)
}

// awaitServing returns when this node may answer the request.
func (x *Exchange) awaitServing() error {
	if x.worksWithAnyClock() && x.ClockIsWrong() {
		err := x.server.State.CatchUp(x.Context())
		x.Now, x.caughtUp = x.server.Now(), err == nil
		return err
	}

	if err := x.server.mayServe(x.Route); err != nil {
		return err
	}
	if x.Route.isPage() && x.isMutual() {
		return NoSuchPath()
	}
	return x.awaitReadable()
}

// ClockChecker is a Cluster that knows when its clock is wrong. It is separate because a released interface can't gain methods.
type ClockChecker interface {
	ClockIsWrong() bool
}

// ClockIsWrong tells whether this node refuses requests because of its clock.
func (x *Exchange) ClockIsWrong() bool {
	checker, checks := x.server.Cluster.(ClockChecker)
	return checks && checker.ClockIsWrong()
}

// worksWithAnyClock is true for revocations, and for administration over the operator's socket, which needs no token that could have expired.
func (x *Exchange) worksWithAnyClock() bool {
	if x.Route.AnyClock { // a follower with another time could take the token for expired, and report success without revoking it
		return x.server.Cluster.Role() == "leader"
	}
	return x.Operator && !x.Route.BeforeReady && x.Route.isAdministration()
}

func (rt *Route) isAdministration() bool { return strings.HasPrefix(rt.Path, BasePath+"/admin/") }

// explainNotServing tells an administrator that the request has changed nothing, because the same refusal can also follow a change.
// If this node's clock is wrong, it tells a remote administrator how to take access away nevertheless.
func (x *Exchange) explainNotServing(err error) error {
	refusal, _ := RefusalOf(err)
	if !x.Route.isAdministration() || refusal.Code != iam.TemporarilyUnavailable {
		return err
	}

	if x.Operator || !x.ClockIsWrong() {
		own := *refusal // the requests that waited together share the error
		return own.Breaks(cmp.Or(own.Rule, iam.RuleNotStarted))
	}
	return iam.Unavailable(10*time.Second, "The clock of this node is wrong, so it can't tell whether your token has expired. Ask another node, "+
		"or run the command on this node's machine without --url, for example keystone user lock-down NAME. That works with any clock.").Breaks(iam.RuleClockWrong)
}

// mayServe refuses requests until this node has caught up with the cluster, so that it never answers from the state
// that it had before it was down.
func (s *Server) mayServe(rt *Route) error {
	if rt.BeforeReady || s.current() {
		return nil
	}
	if trouble := s.Cluster.Trouble(); trouble != nil {
		return iam.Unavailable(time.Second, "This node cannot answer requests: %s.", trouble)
	}
	return iam.Unavailable(time.Second, "This node is starting and has not caught up with the cluster yet. Try again in a moment.")
}

// Context ends when the server is shut down, after its last request. It records the request's phases.
func (x *Exchange) Context() context.Context { return x.phases }

// Leaving tells whether this node is stopping.
func (x *Exchange) Leaving() bool { return x.server.leaving.Load() }

// Current tells whether this node has caught up with the cluster since it was started.
func (x *Exchange) Current() bool { return x.server.current() }

func (s *Server) current() bool { return s.Cluster.Current() }

// log writes the request's log line. The line never contains the query, the body, or any header except the request ID
// and the trace ID.
func (x *Exchange) log(status int, took time.Duration, ifSlow phase.Totals) {
	hasWaited := ifSlow != (phase.Totals{})
	isNotable := x.failed() || (hasWaited && !x.Route.checksTokens() && !x.Route.Held) // checks have their own record

	level := slog.LevelInfo
	if x.Route.LogDebug && !isNotable {
		level = slog.LevelDebug
	}
	if x.code == iam.InternalError {
		level = slog.LevelError
	}

	ctx := context.Background()
	if !x.server.Logger.Enabled(ctx, level) {
		return
	}

	// Bypass the Logger, which would walk the stack each time to find the source line.
	line := slog.NewRecord(x.start.Add(took), level, "request", 0)
	line.AddAttrs(
		slog.String("method", x.Method()), slog.String("endpoint", x.Route.Path), slog.Int("status", status),
		slog.Duration("duration", took), slog.String("request_id", x.id))

	if trace := traceID(x.HTTP.Request.Header.Peek("Traceparent")); trace != nil {
		line.AddAttrs(slog.String("trace_id", string(trace)))
	}
	if ip := x.ip(); ip.IsValid() {
		line.AddAttrs(slog.String("ip", ip.String()))
	}
	if x.code != "" {
		line.AddAttrs(slog.String("code", string(x.code)))
	}

	if x.nextStatus != 0 {
		line.AddAttrs(slog.Int("outcome", x.nextStatus))
	}

	if hasWaited {
		line.AddAttrs(phasesForLog(ifSlow))
	}

	x.logDiagnosis(&line)
	if x.cause != nil {
		line.AddAttrs(slog.String("error", x.cause.Error()))
	}

	_ = x.server.Logger.Handler().Handle(ctx, line) // there is nowhere to report a logging error
}

// Method returns the request method, or "other" for a nonstandard one, to keep arbitrary values out of logs and metric labels.
func (x *Exchange) Method() string {
	if x.Route.Method != "" {
		return x.Route.Method
	}

	switch m := string(x.HTTP.Method()); m {
	case fasthttp.MethodGet, fasthttp.MethodHead, fasthttp.MethodPost, fasthttp.MethodPut, fasthttp.MethodPatch,
		fasthttp.MethodDelete, fasthttp.MethodOptions, fasthttp.MethodTrace, fasthttp.MethodConnect:
		return m
	}
	return "other"
}

const headerRequestID = "X-Request-ID"

// Per-response header names in canonical form, so that fasthttp need not normalize them.
var (
	requestIDKey = []byte("X-Request-Id")
	indexKey     = []byte("Keystone-Index")
)

// requestID returns the ID that the caller has sent, or a new one.
func requestID(ctx *fasthttp.RequestCtx, now iam.Time) string {
	h := &ctx.Request.Header
	if given := callersRequestID(h.Peek(headerRequestID), h.Peek("Traceparent")); given != nil {
		return string(given)
	}
	return iam.NewIDAt(now).String()
}

func isHarmlessID(given []byte) bool {
	for _, c := range given {
		if !(c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.') {
			return false
		}
	}
	return len(given) > 0 && len(given) <= 64
}

// fixedHeaders are the default security headers of every response. They forbid framing the response, and loading
// anything from it.
var fixedHeaders = [][2][]byte{
	{[]byte("X-Content-Type-Options"), []byte("nosniff")},
	{[]byte("X-Frame-Options"), []byte("DENY")},
	{[]byte("Referrer-Policy"), []byte("no-referrer")},
	{[]byte("Permissions-Policy"), []byte("camera=(), geolocation=(), microphone=()")},
	{[]byte("Content-Security-Policy"), []byte("default-src 'none'; frame-ancestors 'none'")},
}

// commonHead returns the headers that all responses of a route share. Copying them at once costs a third as much as
// setting them one by one.
func commonHead(rt *Route) *fasthttp.ResponseHeader {
	h := new(fasthttp.ResponseHeader)
	h.SetNoDefaultContentType(true)

	for _, kv := range fixedHeaders {
		h.SetCanonical(kv[0], kv[1])
	}

	if rt.NoStore {
		noStore(h)
	}
	if rt.AnyOrigin {
		h.Set(fasthttp.HeaderAccessControlAllowOrigin, "*")
		h.Set(fasthttp.HeaderAccessControlExposeHeaders, corsAnswerHeaders)
	}
	return h
}

func (x *Exchange) setRequestIDHeader() {
	h := &x.HTTP.Response.Header
	var text [64]byte // on the stack
	h.SetCanonical(requestIDKey, append(text[:0], x.id...))
}

// noStore keeps an answer out of every cache.
func noStore(h *fasthttp.ResponseHeader) {
	h.Set(fasthttp.HeaderCacheControl, "no-store")
	h.Set(fasthttp.HeaderPragma, "no-cache")
}

// ip returns the caller's address. It is invalid on the operator's socket.
func (x *Exchange) ip() netip.Addr { return x.from }

// Origin describes the caller, for the audit log and for detecting retries.
func (x *Exchange) Origin() fsm.Origin {
	o := fsm.Origin{
		RequestID: x.idempotencyID(),
		Actor:     x.actor(),
		Agent:     x.Agent,
		UserAgent: x.userAgent(),
		Trace:     x.id,
		Language:  string(x.HTTP.Request.Header.Peek(fasthttp.HeaderAcceptLanguage)),
	}
	if ip := x.ip(); ip.IsValid() {
		o.IP = ip.String()
	}

	o.Receipts, o.Diagnosis = x.receipts, x.diagnosis
	return o
}

// userAgent also names the Linux user if the actor is the operator, and the socket tells who that is.
func (x *Exchange) userAgent() string {
	sent := string(x.HTTP.UserAgent())
	if !x.Operator || x.actor() != iam.ActorOperator {
		return sent
	}

	if name := linuxUserOf(x.HTTP.Conn()); name != "" {
		return iam.WithLinuxUser(name, sent)
	}
	return sent
}

// actor is empty for an unauthenticated caller.
func (x *Exchange) actor() string {
	if x.Caller.Claims == nil && x.Caller.Client == nil && !x.Caller.Operator {
		return ""
	}
	return x.Caller.Actor()
}

// idempotencyID derives a request ID from the Idempotency-Key, so that a retry on any node gets the first request's outcome. The ID covers
// the request's content, or a different request with the same key would be reported as done. It also covers the credentials, because two
// devices of one user send identical logouts for different sessions. Token requests authenticate later, so oauth.Token adds the client to
// the ID.
//
// Requests that return new secrets (a login, a service token, a client secret) are not idempotent: those secrets are
// not stored, so a retry could not return them. Lock-downs and unlocks are carried out again if they were undone; see
// state.RepeatIfUndone.
func (x *Exchange) idempotencyID() iam.ID {
	var id iam.ID
	key := x.HTTP.Request.Header.Peek("Idempotency-Key")
	if len(key) == 0 || !x.Route.Idempotent {
		return id
	}

	h := sha256.New()
	parts := [][]byte{
		[]byte(x.actor()), []byte(x.Route.Method), x.HTTP.Path(), x.HTTP.URI().QueryString(),
		key, x.HTTP.Request.Header.ContentType(), x.HTTP.PostBody(),
	}
	for _, part := range append(parts, x.HTTP.Request.Header.PeekAll(fasthttp.HeaderAuthorization)...) {
		fmt.Fprintf(h, "%d:", len(part)) // the lengths keep the boundaries between parts unambiguous
		h.Write(part)
	}

	copy(id[:], h.Sum(nil))
	return id
}

// Reflects records that the response includes the effect of the log entry at index.
func (x *Exchange) Reflects(index uint64) { x.index = max(x.index, index) }

// setIndexHeader sets the Keystone-Index header. It uses a stack buffer, because it runs for every introspection.
func (x *Exchange) setIndexHeader() {
	var digits [20]byte
	x.HTTP.Response.Header.SetCanonical(indexKey, strconv.AppendUint(digits[:0], x.index, 10))
}

// Param returns a path parameter.
func (x *Exchange) Param(name string) string {
	value, _ := x.HTTP.UserValue(name).(string)
	return value
}

// NoStore keeps the answer out of every cache.
func (x *Exchange) NoStore() { noStore(&x.HTTP.Response.Header) }

// Cookies returns the request's cookies. Only pages and forward authentication may rely on them.
func (x *Exchange) Cookies() map[string]string {
	all := map[string]string{}
	for name, value := range x.HTTP.Request.Header.Cookies() {
		all[string(name)] = string(value)
	}
	return all
}
