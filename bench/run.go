package bench

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// lateTimeout is how long an open loop keeps sending overdue requests after the round ends.
const lateTimeout = 5 * time.Second

// Moment is a progress update, sent once per second.
type Moment struct {
	Round  int // 0 during the warm-up
	Rounds int
	Second
}

// load is a scenario that is ready to be run.
type load struct {
	operations []string
	step       func(w *worker) // sends one request, or a few in a row
	// beside runs in the background during the measurement, until ctx ends. It may be nil.
	beside func(ctx context.Context)
	notes  []string
}

// worker is one simulated client.
type worker struct {
	number   int
	ctx      context.Context
	conn     *conn
	other    *conn // to another node than conn, where there is one
	recorder *recorder
	random   *rand.Rand
	due      time.Time // when the next request should have been sent; zero: now
	failed   bool      // the last request found no node that could answer it
}

// check judges an answer. A kind that is not empty says what is wrong with it.
type check func(status int, body []byte) (o outcome, kind string)

// call sends a request of an operation, and records the result. The body is valid only until the next call.
func (w *worker) call(operation int, r *request, judge check) (body []byte, ok bool) {
	return w.callBy(w.conn, operation, r, judge)
}

// begin returns the time from which the next request's latency counts.
func (w *worker) begin() time.Time {
	due := w.due
	w.due = time.Time{}
	if due.IsZero() {
		return time.Now()
	}
	return due
}

func (w *worker) callBy(c *conn, operation int, r *request, judge check) (body []byte, ok bool) {
	start := w.begin()
	status, body, err := c.do(w.ctx, r)
	took := time.Since(start)
	if err != nil {
		if w.ctx.Err() == nil { // otherwise the run was canceled
			w.record(operation, failed, took, kindOf(err))
			w.pause()
		}
		return nil, false
	}

	o, kind := judge(status, body)
	if o == failed && status < 500 {
		o = refused
	}

	w.record(operation, o, took, kind)
	if o != answered {
		if status == 503 {
			c.leave()
		}
		w.pause()
	}
	return body, o == answered
}

func (w *worker) record(operation int, o outcome, took time.Duration, kind string) {
	w.failed = o == failed
	w.recorder.add(w.number, operation, o, took, kind)
}

// pause backs off briefly, as a real client would, so that a loop of errors does not saturate the machine.
func (w *worker) pause() {
	select {
	case <-time.After(time.Duration(1+w.random.IntN(10)) * time.Millisecond):
	case <-w.ctx.Done():
	}
}

var errInterrupted = errors.New("the benchmark was interrupted")

// run ramps and warms up, searches for a rate if the plan says so, and adds every round to the report.
func run(ctx context.Context, nodes []node, r *Report, l *load, o Options) error {
	plan := r.Plan
	p := newPhase(ctx, nodes, plan, l)
	defer p.close()

	if plan.RampUp {
		p.rampUp(ctx, len(nodes), r, o)
	}

	if l.beside != nil {
		var beside sync.WaitGroup
		ctx, stop := context.WithCancel(ctx)
		beside.Go(func() { l.beside(ctx) })
		defer beside.Wait()
		defer stop()
	}

	if plan.Warmup > 0 {
		p.run(ctx, plan.Warmup, func(s Second) { o.Progress(Moment{0, plan.Rounds, s}) })
	}

	if plan.P99 > 0 {
		if err := p.searchRate(ctx, r, o); err != nil {
			return err
		}
	}

	for n := 1; n <= plan.Rounds && ctx.Err() == nil; n++ {
		r.Rounds = append(r.Rounds, p.run(ctx, plan.Duration, func(s Second) { o.Progress(Moment{n, plan.Rounds, s}) }))
	}

	if ctx.Err() != nil {
		return errInterrupted
	}
	return nil
}

// phase runs the warm-up or one round.
type phase struct {
	plan     Plan
	load     *load
	workers  []*worker
	recorder *recorder
	retries  bool // see expectFailure
}

// retryPause is the time before a failed request is repeated.
const retryPause = 100 * time.Millisecond

// expectFailure makes the workers repeat a failed request on the next node, as proxies and SDKs do, and wait no longer
// than the timeout for an answer. One broken connection would otherwise be a long gap in a low rate. Zero undoes this.
func (p *phase) expectFailure(timeout time.Duration) {
	p.retries = timeout > 0
	for _, w := range p.workers {
		w.conn.timeout = timeout
	}
}

func newPhase(ctx context.Context, nodes []node, plan Plan, l *load) *phase {
	p := &phase{plan: plan, load: l, recorder: newRecorder(plan.Connections, len(l.operations))}
	for i := range plan.Connections {
		p.workers = append(p.workers, &worker{
			number:   i,
			ctx:      ctx,
			conn:     newConn(nodes, i),
			other:    newConn(nodes, i+1),
			recorder: p.recorder,
			random:   rand.New(rand.NewPCG(plan.Seed, uint64(i))), //nolint:gosec // which token is asked about is no secret
		})
	}
	return p
}

func (p *phase) close() { p.keepWorkers(0) }

// keepWorkers closes the connections of all workers but the first n.
func (p *phase) keepWorkers(n int) {
	for _, w := range p.workers[n:] {
		w.conn.close()
		w.other.close()
	}
	p.workers = p.workers[:n]
}

// run measures for the duration, or until ctx ends. It then waits for the last answers, which count for
// latency and errors, but not for the rate.
func (p *phase) run(ctx context.Context, duration time.Duration, progress func(Second)) (r Round) {
	usage := startUsage()
	start := time.Now()
	p.recorder.start, p.recorder.window = start, duration
	end := start.Add(duration)
	var arrivals atomic.Int64
	var all sync.WaitGroup
	for _, w := range p.workers {
		all.Go(func() {
			if p.plan.Rate > 0 {
				p.open(ctx, w, &arrivals, start, end)
			} else {
				p.closed(ctx, w, end)
			}
		})
	}

	for at := 0; time.Duration(at)*time.Second < duration; at++ {
		until := time.Duration(at+1) * time.Second
		if !sleepUntil(ctx, start.Add(min(until, duration))) {
			break
		}

		s := p.recorder.second(at)
		if until <= duration || at == 0 { // a partial last second would look like a drop in throughput
			r.Series = append(r.Series, s)
		}

		progress(s)
	}

	duration = min(duration, time.Since(start))
	r.OwnCPU, r.AllCPU = usage.shares()
	all.Wait()
	p.recorder.second(0) // the last answers must not show up in the next round
	r.Seconds, r.Operations = duration.Seconds(), p.recorder.operations(p.load.operations, duration)
	return r
}

// closed runs a closed loop: it sends the next request as soon as the previous one is answered.
func (p *phase) closed(ctx context.Context, w *worker, end time.Time) {
	for ctx.Err() == nil && time.Now().Before(end) {
		p.load.step(w)
	}
}

// sleepUntil returns false when ctx ends first.
func sleepUntil(ctx context.Context, at time.Time) bool {
	timer := time.NewTimer(time.Until(at))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// open runs an open loop: it claims the next scheduled request and waits until it is due. Overdue requests are still sent, and their
// latency counts from when they were due. Otherwise the server's worst moments would have the fewest samples.
func (p *phase) open(ctx context.Context, w *worker, arrivals *atomic.Int64, start, end time.Time) {
	apart := float64(time.Second) / p.plan.Rate
	for ctx.Err() == nil {
		due := start.Add(time.Duration(float64(arrivals.Add(1)-1) * apart))
		if !due.Before(end) {
			return
		}
		if !sleepUntil(ctx, due) {
			return
		}
		if late := time.Since(due); time.Since(end) > lateTimeout {
			w.recorder.add(w.number, 0, unsent, late, "")
			continue
		}

		for again := true; again; {
			w.due = due
			p.load.step(w)
			again = p.retries && w.failed && sleepUntil(ctx, time.Now().Add(retryPause))
		}
	}
}
