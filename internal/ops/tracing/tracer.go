// Package tracing decides which requests a node traces, and queues them for export. It does not import the
// OpenTelemetry SDK: the program passes a Connect function, so that other packages and their tests need not link it.
package tracing

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/internal/run/phase"
)

const (
	// perSecond bounds the traced requests of a node, because anybody can set the sampled flag.
	perSecond = 100
	// maxQueued is how many requests may wait while the collector is slow. Further ones are dropped.
	maxQueued = 2 * perSecond
	// closeWithin is how long a dead collector may delay the end of the process.
	closeWithin = 800 * time.Millisecond
	logEvery    = time.Minute
)

// Request is all that a trace tells about a request. It must never get a URL, an address, a username or an error's text.
type Request struct {
	Traceparent string // the caller's valid header, or ""
	RequestID   string
	Method      string
	Route       string // the pattern
	Status      int
	Code        string // of the error
	ClientID    string // of a client that exists
	Start       time.Time
	Took        time.Duration
	Phases      []phase.Phase
}

// Connection leads to a collector.
type Connection struct {
	// Export turns a request into spans. It may block.
	Export func(Request)
	// Close sends the remaining spans until ctx ends.
	Close func(ctx context.Context)
}

// Connect prepares a Connection, without using the network. The connection reports the outcome of each batch of spans.
type Connect func(s Settings, report func(spans int, err error)) (Connection, error)

// Tracer exports the requests of one node. A nil Tracer is off.
type Tracer struct {
	sampler sampler
	log     *slog.Logger
	began   time.Time
	due     atomic.Int64 // the time after began at which the limit has room for a whole burst again

	queue chan Request // nil if the settings are not valid
	stop  context.CancelFunc
	done  chan struct{}

	exported, failed, skipped atomic.Uint64
	problem                   atomic.Pointer[string]
	lastLogged                time.Time // only report uses it
}

// Start returns nil if the settings ask for no traces. If they are not valid, the Tracer only tells its Problem.
func Start(s Settings, connect Connect, log *slog.Logger) *Tracer {
	if s.isOff() {
		return nil
	}

	t := &Tracer{log: log, began: time.Now()}
	if err := t.start(s, connect); err != nil {
		t.problem.Store(new(s.mask(err.Error())))
		log.Warn("this node exports no traces", "error", t.Problem())
	}
	return t
}

func (t *Tracer) start(s Settings, connect Connect) (err error) {
	if err := s.check(); err != nil {
		return err
	}
	if t.sampler, err = s.sampler(); err != nil {
		return err
	}

	connection, err := connect(s, func(spans int, err error) { t.report(s, spans, err) })
	if err != nil {
		return err
	}

	var life context.Context
	life, t.stop = context.WithCancel(context.Background())
	t.queue = make(chan Request, maxQueued)
	t.done = make(chan struct{})
	go t.run(life, connection)

	t.log.Info("this node exports traces", "server", s.mask(s.endpoint()))
	return nil
}

func (t *Tracer) run(life context.Context, connection Connection) {
	defer close(t.done)
	for life.Err() == nil || len(t.queue) > 0 {
		select {
		case r := <-t.queue:
			connection.Export(r)
		case <-life.Done():
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	connection.Close(ctx)
}

func (t *Tracer) report(s Settings, spans int, err error) {
	if err == nil {
		t.problem.Store(nil)
		t.exported.Add(uint64(spans))
		return
	}

	t.problem.Store(new(s.mask(err.Error())))
	if time.Since(t.lastLogged) >= logEvery {
		t.lastLogged = time.Now()
		t.log.Warn("cannot export traces", "error", t.Problem())
	}
	t.failed.Add(uint64(spans))
}

// IsOn tells whether any request may be traced.
func (t *Tracer) IsOn() bool { return t != nil && t.queue != nil }

// Admits tells whether to trace a request with this valid traceparent header, which may be nil. It allocates nothing.
// A routine request may use only half of a burst, so that a flood of token checks leaves room for sign-ins.
func (t *Tracer) Admits(traceparent []byte, at time.Time, isRoutine bool) bool {
	if !t.sampler.samples(traceparent) {
		return false
	}

	burst := time.Second
	if isRoutine {
		burst /= 2
	}

	now := int64(at.Sub(t.began))
	for {
		due := t.due.Load()
		if due-now >= int64(burst) {
			t.skipped.Add(1)
			return false
		}
		if t.due.CompareAndSwap(due, max(due, now)+int64(time.Second/perSecond)) {
			return true
		}
	}
}

// Add queues a request that Admits has chosen. It never waits.
func (t *Tracer) Add(r Request) {
	select {
	case t.queue <- r:
	default:
		t.failed.Add(uint64(1 + len(r.Phases)))
	}
}

// Close sends the remaining spans, and returns within a second.
func (t *Tracer) Close() {
	if !t.IsOn() {
		return
	}

	t.stop()
	select {
	case <-t.done:
	case <-time.After(closeWithin):
	}
}

// Problem says why the settings are not valid, or why the last export has failed. It is "" if all is well.
func (t *Tracer) Problem() string {
	if t == nil {
		return ""
	}
	if problem := t.problem.Load(); problem != nil {
		return *problem
	}
	return ""
}

// Stats are the counts since the process started.
type Stats struct {
	Exported, Failed uint64 // spans
	Skipped          uint64 // sampled requests beyond the limit
}

// Stats returns the counts.
func (t *Tracer) Stats() Stats {
	if t == nil {
		return Stats{}
	}
	return Stats{t.exported.Load(), t.failed.Load(), t.skipped.Load()}
}
