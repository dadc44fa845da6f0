package ratelimit

import (
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"github.com/maypok86/otter/v2"

	"github.com/keystone-auth/keystone/internal/iam"
)

const (
	// DefaultCallers is how many callers have windows of their own: about 200 MB when all are used.
	DefaultCallers = 1_000_000
	// sharedWindows is how many windows the callers beyond that share, for each limit.
	sharedWindows = 4096
)

// Limiter keeps the windows of all callers. A window stays until all its requests have expired, and is never evicted
// early. With an ordinary cache, an attacker could add made-up callers until their own window is evicted, and start
// again. When the memory is full, callers without a window share windows, chosen by a seeded hash. They may be refused
// too early, but are never admitted too often.
type Limiter struct {
	own     windowCache
	callers int
	seed    maphash.Seed

	mu     sync.Mutex
	shared map[sharedKey]*Window // made when the memory was first full; at most sharedWindows for each limit
}

// windowCache is an otter.Cache. It is an interface so that importing packages don't compile the cache again; see deploy/DESIGN.md.
type windowCache interface {
	EstimatedSize() int
	CleanUp()
	StopAllGoroutines() bool
}

// changeWindow calls the cache directly. Through the interface, every request would allocate its function.
func changeWindow(cache windowCache, k key, change func(w *Window, found bool) (*Window, otter.ComputeOp)) {
	cache.(*otter.Cache[key, *Window]).Compute(k, change)
}

type key struct{ limit, caller string }

type sharedKey struct {
	limit string
	slot  uint64
}

// NewLimiter returns a limiter with windows for the given number of callers. Close stops its background work.
func NewLimiter(callers int) *Limiter {
	return &Limiter{
		own: otter.Must(&otter.Options[key, *Window]{
			// The cache's own clock never goes back, so a wall clock that was set back by a day does
			// not keep a caller out for a day.
			ExpiryCalculator: otter.ExpiryWritingFunc(func(e otter.Entry[key, *Window]) time.Duration {
				return e.Value.limit.Per
			}),
		}),
		callers: callers,
		seed:    maphash.MakeSeed(),
		shared:  make(map[sharedKey]*Window),
	}
}

// Close stops the limiter's goroutine.
func (l *Limiter) Close() { l.own.StopAllGoroutines() }

// Admit decides about a request that the caller makes now, and counts it if it is admitted. The
// limit's name keeps the counts of one caller under several limits apart.
func (l *Limiter) Admit(caller string, limit Limit, now iam.Time) Decision {
	if limit.Off() {
		return Decision{Allowed: true}
	}

	var d Decision
	full := l.own.EstimatedSize() >= l.callers // must not be asked for under the lock that changeWindow holds
	k := key{limit: limit.Name, caller: caller}
	changeWindow(l.own, k, func(w *Window, found bool) (*Window, otter.ComputeOp) {
		if !found {
			var taken bool
			if d, taken = l.admitShared(k, limit, now, full); taken {
				return nil, otter.CancelOp
			}
			w = NewWindow(limit)
		}

		w.Change(limit)
		if d = w.Admit(now); !d.Allowed {
			return w, otter.CancelOp // a refusal must not keep the window alive
		}
		return w, otter.WriteOp
	})
	return d
}

// Look returns the decision that Admit would make now, without counting a request.
func (l *Limiter) Look(caller string, limit Limit, now iam.Time) Decision {
	if limit.Off() {
		return Decision{Allowed: true}
	}

	var d Decision
	k := key{limit: limit.Name, caller: caller}
	changeWindow(l.own, k, func(w *Window, found bool) (*Window, otter.ComputeOp) {
		if !found {
			d = l.lookShared(k, limit, now)
			return nil, otter.CancelOp
		}

		w.Change(limit)
		d = w.Look(now)
		return w, otter.CancelOp
	})
	return d
}

// lookShared is Look for a caller who has no window of their own, but may share one.
func (l *Limiter) lookShared(k key, limit Limit, now iam.Time) Decision {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := l.shared[sharedKey{limit: k.limit, slot: maphash.String(l.seed, k.caller) % sharedWindows}]
	if w == nil {
		w = NewWindow(limit)
	}
	w.Change(limit)
	return w.Look(now)
}

// Refund removes the caller's request that was admitted at the given time. A request in a shared window stays counted.
func (l *Limiter) Refund(caller string, limit Limit, at iam.Time) {
	changeWindow(l.own, key{limit: limit.Name, caller: caller}, func(w *Window, found bool) (*Window, otter.ComputeOp) {
		if found {
			w.Refund(at)
		}
		return w, otter.CancelOp
	})
}

// admitShared decides with a shared window, for a caller without a window of their own. It does so if the memory is
// full, or was full so recently that the caller's requests may still count in the shared window. Otherwise it returns
// false.
func (l *Limiter) admitShared(k key, limit Limit, now iam.Time, full bool) (Decision, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !full && len(l.shared) == 0 {
		return Decision{}, false
	}

	sk := sharedKey{limit: k.limit, slot: maphash.String(l.seed, k.caller) % sharedWindows}
	w := l.shared[sk]
	if w == nil && full {
		w = NewWindow(limit)
		l.shared[sk] = w
	}
	if w == nil {
		return Decision{}, false
	}

	w.Change(limit)
	if !full && w.Empty(now) {
		delete(l.shared, sk)
		return Decision{}, false
	}
	return w.Admit(now), true
}

// AddressKey returns the caller's name for an unauthenticated request. For IPv6 it uses only the /64 prefix, because
// every customer gets at least that many addresses, and would otherwise get a window for each.
func AddressKey(addr netip.Addr) string {
	addr = addr.Unmap().WithZone("")
	if addr.Is6() {
		prefix, err := addr.Prefix(64)
		if err == nil {
			return prefix.String()
		}
	}
	return addr.String()
}
