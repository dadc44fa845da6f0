package engine

import (
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// A new TLS connection costs a node as much as dozens of token checks. This file finds the callers that open one for
// most checks. A check on a kept connection only adds to a counter, which its connection has looked up once.

const (
	reconnectPeriod    = 10 * time.Minute
	leastReconnects    = 200 // in the last two periods; fewer cost next to nothing
	maxWatchedCheckers = 1000
)

// checker is a caller that checks tokens. Its connections belong to the client of their first check, if it had one.
type checker struct{ address, clientID string }

// checkTally counts checks by whether they were the first on their connection.
type checkTally struct{ first, later uint64 }

// checkCounts are the recent checks of a checker. All fields but later need the lock of the reconnectWatch.
type checkCounts struct {
	later  atomic.Uint64
	first  uint64
	since  time.Time  // the start of this period
	before checkTally // of the period before
}

// recent starts a new period if that is due, and returns the sum of the last two.
func (c *checkCounts) recent(now time.Time) checkTally {
	if age := now.Sub(c.since); age >= reconnectPeriod {
		c.before = checkTally{first: c.first, later: c.later.Swap(0)}
		if age >= 2*reconnectPeriod {
			c.before = checkTally{}
		}

		c.first = 0
		c.since = now
	}
	return checkTally{first: c.first + c.before.first, later: c.later.Load() + c.before.later}
}

// reconnectWatch has the counts of the checkers that have opened connections lately.
type reconnectWatch struct {
	connections prometheus.Counter

	mu       sync.Mutex
	checkers map[checker]*checkCounts
}

func newReconnectWatch(registry *prometheus.Registry) *reconnectWatch {
	w := &reconnectWatch{checkers: map[checker]*checkCounts{}}
	w.connections = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "keystone_token_check_connections_total",
		Help: "Introspections and checks by reverse proxies that were the first on their connection. " +
			"If this is more than a small share of those requests, a caller doesn't keep its connections.",
	})

	registry.MustRegister(w.connections, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "keystone_reconnecting_callers",
		Help: "Callers that have recently opened a new connection for most of their token checks. " +
			"The command keystone doctor names them.",
	}, func() float64 { return float64(len(w.reconnecting(time.Now()))) }))
	return w
}

// countFirst counts the first check on a connection, and returns where to count the later ones.
func (w *reconnectWatch) countFirst(who checker, now time.Time) *checkCounts {
	w.connections.Inc()

	w.mu.Lock()
	defer w.mu.Unlock()

	counts := w.checkers[who]
	if counts == nil {
		if len(w.checkers) == maxWatchedCheckers {
			w.forgetQuietHalf(now)
		}

		counts = &checkCounts{since: now}
		w.checkers[who] = counts
	}

	counts.recent(now)
	counts.first++
	return counts
}

func (w *reconnectWatch) forgetQuietHalf(now time.Time) {
	byConnections := func(a, b checker) int {
		return int(w.checkers[a].recent(now).first) - int(w.checkers[b].recent(now).first)
	}

	for _, who := range slices.SortedFunc(maps.Keys(w.checkers), byConnections)[:len(w.checkers)/2] {
		delete(w.checkers, who)
	}
}

func (w *reconnectWatch) reconnecting(now time.Time) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for who, counts := range w.checkers {
		switch recent := counts.recent(now); {
		case recent.first < leastReconnects || recent.first <= recent.later:
		case who.clientID == "":
			names = append(names, who.address)
		default:
			names = append(names, who.clientID+" at "+who.address)
		}
	}
	return names
}

// ReconnectingCallers names the callers that have recently opened a new connection for most of their token checks.
func (s *Server) ReconnectingCallers() []string { return s.reconnects.reconnecting(time.Now()) }

// checksTokens tells whether services and proxies call the route for each of their own requests.
func (rt *Route) checksTokens() bool { return rt.Limit == LimitByClient || rt.Path == VerifyPath }

// countCheck counts a request that the general path has answered.
func (x *Exchange) countCheck() {
	c := shortConnOf(x.HTTP.Conn())
	if c == nil || !x.Route.checksTokens() {
		return
	}

	clientID := ""
	if client, isClient := x.server.callingClient(x.Caller); isClient {
		clientID = client.ClientID
	}
	c.countCheck(x.Route, clientID)
}

// countCheck counts a request on either path. clientID may be empty.
func (c *shortConn) countCheck(rt *Route, clientID string) {
	switch {
	case !rt.checksTokens():
	case c.checks != nil:
		c.checks.later.Add(1)
	default:
		peer, _ := c.RemoteAddr().(*net.TCPAddr)
		address := peer.AddrPort().Addr().Unmap().WithZone("")
		if isProxy := rt.Path == VerifyPath || c.server.trusts(address); isProxy {
			clientID = "" // the connection is not that of the client whom the proxy passes on
		}
		c.checks = c.server.reconnects.countFirst(checker{address.String(), clientID}, time.Now())
	}
}
