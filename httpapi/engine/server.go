package engine

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fasthttp/router"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/ops/refusals"
	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/run/phase"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// Config holds the server's dependencies and settings. Fields are required unless noted.
type Config struct {
	State   *state.State
	OAuth   *oauth.Service
	Login   *login.Service
	View    *view.View
	Store   *store.Store
	Cluster Cluster
	Audit   *audit.Log // nil: refusals are not recorded
	// Refusals keeps the token checks that were refused or slow.
	Refusals *refusals.Record
	Tracer   *tracing.Tracer      // nil: no traces
	Limiter  *quorum.Limiter      // nil: no limits
	Limits   func() ratelimit.Set // returns the current limits
	// TrustedProxies are the only peers whose forwarding headers are used. If this list or one of the next two is nil, the
	// cluster's setting applies.
	TrustedProxies []netip.Prefix
	// AllowedOrigins are the origins of web pages that may call the API, in the form that browsers send. If the list is
	// empty, no other origin may.
	AllowedOrigins []string
	// AllowedHosts are the hosts that requests may name; see settings.HostAllowed. An empty list allows all hosts.
	AllowedHosts []string
	Now          func() iam.Time // returns the current time
	// Leased is Cluster.Read without waiting: false unless this node holds a lease now. Nil: there is no short path, see short.go.
	Leased func() (lease.Reading, bool)
	// PendingSites returns the sites that have not yet applied the revocations after a log index. Nil: there are no sites.
	PendingSites func(after uint64) *api.PendingSites
	// Diagnostics collects the input of a support bundle from all nodes. Nil: there are no nodes.
	Diagnostics func(context.Context) []byte
	// ShowRefusal writes the hosted error page for a browser that has opened an address without a page of its own. The
	// status is already set. Nil: the browser gets a plain page.
	ShowRefusal func(*Exchange, error)
	// Connections limits the connections of the public API; see Bound.
	Connections Connections
	// BodyMemory is how many bytes of request bodies may be in memory at once. 0 means 64 MiB.
	BodyMemory int64
	Logger     *slog.Logger
	Registry   *prometheus.Registry
}

// Cluster is the API's interface to the cluster. Packages cluster and internal/node implement it.
type Cluster interface {
	Role() string    // leader, follower, candidate, nonvoter or forming
	Leader() string  // its name; empty when none is known
	Applied() uint64 // the log index that this node's state reflects
	// Current tells whether this node has caught up with the cluster since it was started. Until then it may accept what was
	// revoked while it was down.
	Current() bool
	// Trouble returns the problem that keeps this node from working, such as a full disk or a wrong clock, or nil.
	Trouble() error
	// ReadOnly tells whether nothing can be changed in the whole cluster, because its disks are full.
	ReadOnly() bool
	// HasLease tells whether this node holds a lease, without waiting for one.
	HasLease() bool
	// Read returns when this node may answer from its own state.
	Read(ctx context.Context, c lease.Consistency) (lease.Reading, error)
	Status(ctx context.Context) api.Cluster
	// Remove, Promote and Demote change the member with that name.
	Remove(ctx context.Context, name string) error
	Promote(ctx context.Context, name string) error
	Demote(ctx context.Context, name string) error
	// TransferTo makes that member the leader, or any other one if the name is empty, and returns its name.
	TransferTo(ctx context.Context, name string) (leader string, err error)
}

// Server serves the API. All fields are set by New.
type Server struct {
	Config
	metrics   *metrics
	public    *fasthttp.Server
	operator  *fasthttp.Server
	mutual    *fasthttp.Server
	life      context.Context // ends when the server is shut down, after its last request
	end       context.CancelFunc
	leaving   atomic.Bool // see Leave
	bodies    bodyRoom
	refreshes *wait.Queue
	short     []shortRoute
	// connected counts the connections of the public API.
	connected        atomic.Int64
	connectionCounts connectionCounts
	unused           unusedConnections
	forged           pauses
	prepaid          prepaidChanges
	// warnedOfProxy is set once the warning about an untrusted proxy has been logged.
	warnedOfProxy atomic.Bool
	proxies       proxyWatch
	pagePaths     []string
	reconnects    *reconnectWatch
	checkMetrics  *checkMetrics
	emptyRecords  sync.Pool // of *phase.Record; see Exchange.report
}

// New creates a server for the routes. It does not start serving.
func New(c Config, routes []Route) *Server {
	s := &Server{Config: c, refreshes: newRefreshQueue()}
	s.bodies.most = cmp.Or(c.BodyMemory, defaultBodyMemory)
	fasthttp.SetBodySizePoolLimit(maxReusedBuffer, maxReusedBuffer) // or each connection keeps its largest response buffer
	s.life, s.end = context.WithCancel(context.Background())
	s.emptyRecords.New = func() any { return &phase.Record{Context: s.life} }
	s.metrics = newMetrics(c)
	s.checkMetrics = newCheckMetrics(c.Registry)
	s.reconnects = newReconnectWatch(c.Registry)
	c.Registry.MustRegister(prometheus.NewGaugeFunc(
		prometheus.GaugeOpts{
			Name: "keystone_http_connections",
			Help: "Open API connections.",
		}, func() float64 { return float64(s.connected.Load()) }))

	s.pagePaths = pagePaths(routes)
	h := s.underPublicPath(asGet(trimTrailingSlash(s.router(routes).Handler)))
	s.public = s.listener(s.closeWhileLeaving(withHSTS(s.checkHost(s.withCORS(h)))))
	s.short = s.shortRoutes(routes)
	s.mutual = s.listener(s.closeWhileLeaving(withHSTS(s.checkHost(s.withCORS(withCertificates(h))))))
	forOperator := s.withDiagnostics(s.withProfiles(h))
	s.operator = s.listener(s.closeWhileLeaving(func(ctx *fasthttp.RequestCtx) {
		ctx.SetUserValue(operatorMark{}, true)
		forOperator(ctx)
	}))
	return s
}

// strictTransport tells a browser that has connected over TLS to use only TLS for a year, whatever a link or the
// network says (RFC 6797). It omits includeSubDomains, which would cut off subdomains that have no TLS.
var strictTransport = []byte("max-age=31536000")

// withHSTS adds the HSTS header to responses over TLS.
func withHSTS(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		h(ctx)
		if ctx.IsTLS() {
			ctx.Response.Header.SetBytesV(fasthttp.HeaderStrictTransportSecurity, strictTransport)
		}
	}
}

// trimTrailingSlash removes one trailing slash from the path.
func trimTrailingSlash(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		uri := ctx.URI()
		if path := uri.PathOriginal(); len(path) > 1 && path[len(path)-1] == '/' {
			uri.SetPathBytes(path[:len(path)-1])
			ctx.SetUserValue(slashMark{}, true)
		}
		h(ctx)
	}
}

// router registers all routes. The library's automatic redirects and responses are off: a redirected POST loses its body, and those
// responses would lack our headers.
func (s *Server) router(table []Route) *router.Router {
	r := router.New()
	r.RedirectTrailingSlash, r.RedirectFixedPath = false, false
	r.HandleOPTIONS, r.HandleMethodNotAllowed = false, false
	allowed, paths, open := map[string][]string{}, []string{}, map[string]bool{}
	for _, rt := range registrable(table) {
		rt.guardEmpty(table)
		h := s.serve(&rt, rt.Handle.serve)
		if rt.Method == fasthttp.MethodOptions {
			h = s.forApplication(h)
		}
		if rt.AnyOrigin && rt.NoStore {
			h = s.forWebOrigins(h)
		}

		for _, method := range rt.methods() {
			r.Handle(method, rt.Path, h)
		}

		if allowed[rt.Path] == nil {
			paths = append(paths, rt.Path)
		}

		allowed[rt.Path] = append(allowed[rt.Path], rt.methods()...)
		open[rt.Path] = open[rt.Path] || rt.AnyOrigin
	}

	for _, path := range paths {
		methods := allowed[path]
		refuse := s.serve(&wrongMethod, refuseMethod(methods))
		r.ANY(path, refuse)

		switch {
		case slices.Contains(methods, fasthttp.MethodOptions):
		case open[path]:
			r.OPTIONS(path, s.forWebOrigins(s.preflight(methods, true)))
		default:
			r.OPTIONS(path, s.whileOriginsAllowed(s.preflight(methods, false), refuse))
		}
	}

	r.NotFound = s.serve(&unknownPath, unknownPath.Handle.serve)
	return r
}

// registrable sorts the routes by path. The router panics if a path is registered after one that extends it with a wildcard. With map order,
// that would happen only on some starts.
func registrable(table []Route) []Route {
	slices.SortStableFunc(table, func(a, b Route) int { return strings.Compare(a.Path, b.Path) })
	return table
}

func (s *Server) listener(h fasthttp.RequestHandler) *fasthttp.Server {
	return &fasthttp.Server{
		Handler:      s.checkHeaderNames(h),
		ErrorHandler: s.unreadable,
		Logger:       quietLogger{s.Logger},
		ConnState: func(c net.Conn, state fasthttp.ConnState) {
			s.unused.track(c, state)
			followState(c, state)
			noteStream(c, state)
			renewWriteDeadline(c, state)
		},
		ReadTimeout:                  readTimeout,
		WriteTimeout:                 writeTimeout,
		IdleTimeout:                  idleTimeout,
		ReadBufferSize:               maxHeader,
		MaxRequestBodySize:           MaxImportBody,
		StreamRequestBody:            true,
		HeaderReceived:               readLater, // see Exchange.Body
		NoDefaultServerHeader:        true,
		NoDefaultContentType:         true,
		DisablePreParseMultipartForm: true,
		CloseOnShutdown:              true,
		TCPKeepalive:                 true, // SecureErrorLogMessage stays off: see wasForPage and quietLogger
	}
}

// renewWriteDeadline replaces the last response's deadline when a request begins. fasthttp 1.81 does so only after the handler, so on a
// connection that was idle, it could send neither "100 Continue" nor the refusal of an unreadable request.
func renewWriteDeadline(c net.Conn, state fasthttp.ConnState) {
	if state == fasthttp.StateActive {
		_ = c.SetWriteDeadline(time.Now().Add(readTimeout + writeTimeout)) // on a closed connection, the next read fails too
	}
}

// maxHeader bounds the request line and the headers together. Browsers send the cookies of a whole domain, and each connection has a
// buffer of this size.
const maxHeader = 32 << 10

// How long a client may take to send a request, to read an answer, and to begin its next request.
const (
	readTimeout  = 10 * time.Second
	writeTimeout = 10 * time.Second
	idleTimeout  = 2 * time.Minute
)

// Serve answers requests until Shutdown or an error of the listener.
func (s *Server) Serve(l net.Listener) error { return s.public.Serve(shortListener{l, s}) }

// Handle answers one request of the public API on the caller's goroutine.
func (s *Server) Handle(ctx *fasthttp.RequestCtx) { s.public.Handler(ctx) }

// ServeOperator is Serve for the Unix socket in the data folder. Whoever can open that socket is the operator, who has
// every scope and no limits.
func (s *Server) ServeOperator(l net.Listener) error { return s.operator.Serve(s.outlastShortages(l)) }

// ServeMutual is Serve for a mutual TLS listener, whose clients may present a certificate. It serves no pages, because
// browsers would ask their users for a certificate.
func (s *Server) ServeMutual(l net.Listener) error { return s.mutual.Serve(l) }

// Leave marks the node as not ready, and closes each connection after its next response. The node keeps serving until Shutdown, so that load
// balancers have time to notice.
func (s *Server) Leave() { s.leaving.Store(true) }

// closeWhileLeaving closes connections after their response while the node is stopping, so that clients reconnect elsewhere without losing a request.
func (s *Server) closeWhileLeaving(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		// A first request may arrive just as Shutdown ends. The node's data is no longer kept current by then.
		if s.leaving.Load() && s.life.Err() != nil {
			_ = ctx.Conn().Close()
			return
		}

		h(ctx)
		if s.leaving.Load() {
			ctx.SetConnectionClose()
		}
	}
}

// Shutdown stops accepting requests, and waits for the running ones until ctx ends. It then cancels those that remain.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.unused.closeAll()
	defer s.end()
	s.Leave() // this also ends the short path, whose connections look idle to fasthttp
	return errors.Join(s.public.ShutdownWithContext(ctx), s.mutual.ShutdownWithContext(ctx), s.operator.ShutdownWithContext(ctx))
}

// unreadable answers a request that fasthttp could not parse, in the usual error format.
func (s *Server) unreadable(ctx *fasthttp.RequestCtx, err error) {
	refusal := iam.Errorf(iam.InvalidRequest, "The request is not valid HTTP.")
	var tooSmall *fasthttp.ErrSmallBuffer
	var network net.Error
	switch {
	case errors.As(err, &tooSmall) && s.wasForPage(err):
		withHSTS(s.serve(&unreadable, showTooManyCookies))(ctx)
		return
	case errors.As(err, &tooSmall):
		refusal = iam.Errorf(iam.InvalidRequest, "The headers are larger than the 32 KiB that are allowed.")
	case errors.As(err, &network) && network.Timeout():
		// This is usually a connection that was opened in advance and never used. Send nothing, or the client would
		// mistake the error for the response to its next request.
		_ = ctx.Conn().Close()
		return
	}

	withHSTS(s.serve(&unreadable, func(*Exchange) error { return refusal }))(ctx)
	s.addCORSHeaders(ctx)
}

// quietLogger logs fasthttp's messages about broken connections at debug level, because they only help with debugging.
type quietLogger struct{ log *slog.Logger }

// Printf implements fasthttp.Logger. The arguments may hold what a client sent and are left out.
func (l quietLogger) Printf(format string, _ ...any) {
	l.log.Debug("cannot serve a connection", "reason", format,
		"detail", "A connection failed or was refused. The reason shows placeholders instead of values, because the values could contain a client's secrets.")
}
