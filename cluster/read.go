package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
)

const (
	maxReaders = 4096 // waiting callers, so that a node without a lease builds no endless queue
	// askPause is the time after which a request to the leader is repeated.
	askPause = 5 * time.Millisecond
)

// requestSpacing is the minimum time between two requests to the leader, by readMode. Anybody can trigger current and
// strict reads, so waiting callers share one request. A script that pages through a list waits for each of its own.
var requestSpacing = [...]time.Duration{leased: 0, current: time.Millisecond, strict: askPause}

// readMode is the condition that a read waits for.
type readMode uint8

const (
	leased  readMode = iota // this node may answer from its own state
	current                 // this node has applied every change that was confirmed before it asked
	strict                  // like current, but the leader always asks the voters; see reaffirm
)

// Read waits until this node may answer from its own state. The caller must read the state only after Read has
// returned. The error is an *iam.Error with the code TemporarilyUnavailable.
func (n *Node) Read(ctx context.Context, c lease.Consistency) (lease.Reading, error) {
	if c.Level != lease.Strict {
		if reading, ok := n.leases.valid(); ok {
			return reading, nil
		}
	}

	reading, err := n.readers.read(ctx, c)
	if n.leases.behindState() || (reading.Staleness > 0 && n.ClockIsWrong()) {
		err = n.readers.refusal()
	}

	reading.Waited, reading.Day = true, n.leases.time()
	return reading, err
}

// Leased is Read for a caller that must not wait: it returns false unless this node holds a lease now.
func (n *Node) Leased() (lease.Reading, bool) { return n.leases.valid() }

// HasLease tells whether this node holds a lease now, without waiting for one.
func (n *Node) HasLease() bool {
	_, ok := n.leases.valid()
	return ok
}

// readers ask the leader on behalf of callers when this node's lease is not enough. Callers that arrive while a request is in flight wait
// for the next one, because the request must start after they arrive.
type readers struct {
	leases *leases
	ctx    context.Context // ends with the node
	late   time.Duration   // see Config.StaleReads

	mu     sync.Mutex
	queues [3]readQueue // by readMode
}

// readQueue tracks the request in flight, and the callers that wait for the next request.
type readQueue struct {
	asking bool
	next   *batch        // nil: nobody waits
	slots  chan struct{} // per queue, so that stricter reads cannot crowd out the others
}

// batch is a group of callers that share one request.
type batch struct {
	done chan struct{} // closed after err is set
	err  error
}

func newReaders(ctx context.Context, l *leases, late time.Duration) *readers {
	r := &readers{leases: l, ctx: ctx, late: late}
	for i := range r.queues {
		r.queues[i].slots = make(chan struct{}, maxReaders)
	}
	return r
}

func (r *readers) read(ctx context.Context, c lease.Consistency) (lease.Reading, error) {
	if late, known := r.staleReading(); known && (c.Level == lease.Local || (c.Level == lease.Bounded && late.Staleness <= c.Within)) {
		r.leases.counts.late.Add(1)
		return late, nil
	}

	how := leased
	if c.Level == lease.Strict {
		how = strict
	}

	if late, known := r.staleReading(); known && c.Level == lease.Leased && late.Staleness <= r.late {
		// A stale answer is available, so wait for the leader only until it counts as silent.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.leases.link.untilSilent())
		defer cancel()
	}

	err := r.ask(ctx, how)
	if err == nil {
		r.leases.counts.asked.Add(1)
		return lease.Reading{Index: r.leases.fsm.Applied()}, nil
	}

	if late, known := r.staleReading(); known && c.Level == lease.Leased && late.Staleness <= r.late {
		r.leases.counts.late.Add(1)
		return late, nil
	}

	r.leases.counts.refused.Add(1)
	return lease.Reading{}, err
}

// staleReading describes the local state and its age. It returns false if there is no known time at which that state
// was current.
func (r *readers) staleReading() (lease.Reading, bool) {
	staleness, known := r.staleness()
	return lease.Reading{Index: r.leases.fsm.Applied(), Staleness: max(staleness, 1)}, known
}

// staleness returns the time since this node's state was last known to be up to date.
func (r *readers) staleness() (_ time.Duration, known bool) {
	at := lease.Stamp(r.leases.known.Load())
	return at.Until(r.leases.now()), at != 0 && r.leases.fsm.Migrated()
}

// cutOff tells whether requests that need the leader should fail at once. That applies only with stale reads, because
// no other node stays in service without a leader. The lease renewal notices when a leader is back.
func (r *readers) cutOff() bool { return r.late > 0 && r.leases.link.down() }

// ask adds the caller to the next batch, and waits for its result.
func (r *readers) ask(ctx context.Context, how readMode) error {
	if ctx.Err() != nil || r.cutOff() {
		return r.refusal()
	}

	q := &r.queues[how]
	if !tryAcquire(q.slots) {
		return iam.Unavailable(time.Second, "Too many requests are waiting for this node to reach the other nodes. Try again in a moment.")
	}
	defer func() { <-q.slots }()

	b := r.join(q, how)
	select {
	case <-b.done:
		return b.err
	case <-ctx.Done():
		return r.refusal()
	}
}

// refusal returns an error with the most likely reason why this node may not answer.
func (r *readers) refusal() error {
	switch {
	case r.leases.clockTrouble() != nil:
		return iam.Unavailable(10*time.Second, "The clock of this node is wrong, so the node cannot tell which tokens have expired: correct the clock, or ask another node.")
	case r.leases.disk.trouble() != nil:
		return iam.Unavailable(10*time.Second, "The disk of this node is full, so the node has missed changes: free some space, or ask another node.")
	case r.leases.disk.speed.slow():
		return iam.Unavailable(10*time.Second, "The disk of this node is too slow, so the node has missed changes: check the disk, or ask another node.")
	}
	return iam.Unavailable(time.Second, "This node cannot reach the leader of the cluster. More than half of the nodes may be down or cut off.")
}

func (r *readers) join(q *readQueue, how readMode) *batch {
	r.mu.Lock()
	defer r.mu.Unlock()

	if q.next == nil {
		q.next = &batch{done: make(chan struct{})}
	}
	if !q.asking {
		q.asking = true
		go r.serve(q, how)
	}
	return q.next
}

// serve answers one batch after the other, until nobody waits.
func (r *readers) serve(q *readQueue, how readMode) {
	for {
		began := r.leases.now()
		r.mu.Lock()
		b := q.next
		q.next, q.asking = nil, b != nil // later callers must wait for the next request
		r.mu.Unlock()

		if b == nil {
			return
		}

		b.err = r.awaitReadable(how)
		close(b.done)

		if rest := requestSpacing[how] - began.Until(r.leases.now()); rest > 0 {
			waitFor(r.ctx, rest)
		}
	}
}

type readRequest struct {
	Strict bool          `cbor:"1,keyasint,omitempty"`
	Day    time.Duration `cbor:"2,keyasint,omitempty"` // see lease.Request

	WithoutClock bool `cbor:"710,keyasint,omitempty"` // see askWithoutClock
}

type readReply struct {
	Index uint64        `cbor:"1,keyasint"`
	Day   time.Duration `cbor:"2,keyasint,omitempty"` // the leader's; see lease.Reply
}

// attempt asks the leader which index this node must reach to answer, and waits until that index is applied.
func (r *readers) attempt(ctx context.Context, how readMode) error {
	l := r.leases
	if how == leased {
		if _, ok := l.valid(); ok {
			return nil
		}
	}

	ctx, cancel := context.WithTimeout(ctx, maxReadWait+l.link.allowance())
	defer cancel()

	asked := l.now()
	request := readRequest{Strict: how == strict, Day: l.claim(asked)}
	var reply readReply
	var err error
	if l.members.leads() {
		reply, err = r.receive(ctx, caller{}, request)
	} else {
		leader, known := l.members.leader()
		if !known {
			return errNotLeader
		}
		err = l.client.callLeader(ctx, leader, "/read", request, &reply)
	}

	if err != nil {
		return err
	}
	if !l.compare(asked, request.Day, reply.Day) || !l.own.Agree(asked, request.Day) {
		return errOtherTime
	}
	if err := l.fsm.WaitApplied(ctx, reply.Index); err != nil {
		return err
	}

	if !l.fsm.Migrated() {
		return errMigrating
	}

	l.learn(asked)
	return nil
}

// errOtherTime means that this node refuses reads because its wall clock differs from the leader's.
var errOtherTime = errors.New("the clock of this machine differs from the leader's")

// receive handles a readRequest on the leader. Its own lease is not enough to answer: another node may already lead,
// and that node's changes wait for this lease only if they revoke something.
func (r *readers) receive(ctx context.Context, _ caller, request readRequest) (readReply, error) {
	l := r.leases
	if request.WithoutClock {
		return l.answerWithoutClock(ctx)
	}

	if request.Strict || !l.loyalty.rulesOutSuccessor() {
		if err := l.reaffirm(ctx); err != nil {
			return readReply{}, err
		}
	}

	if !l.lead() {
		return readReply{}, errNotLeader
	}
	return readReply{l.indexToReach(), l.leaderDay(l.now())}, nil
}
