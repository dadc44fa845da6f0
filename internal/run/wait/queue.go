package wait

import (
	"cmp"
	"container/list"
	"context"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// MaxWait leaves time for the work itself before a client gives up, which many do after five seconds.
const MaxWait = 3 * time.Second

const (
	// overloadedWait is the expected wait above which an overloaded queue refuses at once. It is longer than the shortest Retry-After,
	// so that the queue does not run empty before the refused callers return.
	overloadedWait = MaxWait / 2
	// maxPatientWait is for work without a Caller, and for work that has begun.
	maxPatientWait = 30 * time.Second
	// Refused callers are told when to retry. The retries are spread out at retriesPerPlace times the rate at which
	// places become free, but no caller is told to wait longer than maxRetryAfter.
	retriesPerPlace = 3
	maxRetryAfter   = 10 * time.Second
	// hurryFor is how long a queue hurries after a caller has given up. While it hurries, it serves the newest caller
	// first, and shortens each wait by the time that the work takes beyond usualWork.
	hurryFor  = time.Minute
	usualWork = 1500 * time.Millisecond
	// checkGoneEvery is how soon a caller who has given up makes room for others.
	checkGoneEvery = 250 * time.Millisecond
)

// Queue limits how much work of one kind runs at once, and gives its places to callers who will still be there for the
// answer. internal/run/wait/DESIGN.md explains the rules. Set the fields before the first call.
type Queue struct {
	Places     int
	MaxWaiting int
	FixedWait  time.Duration // if set, every request may wait this long, however long it has waited in other queues
	Message    string        // the message of a refusal

	mu         sync.Mutex
	running    int
	waiting    list.List     // of waiter; those who continue their work come first, then the oldest
	patient    int           // how many of the waiters have no Caller
	usualHold  time.Duration // moving average of how long a place is held
	overloaded bool          // a caller has run out of time, and no place has been free since
	lastGaveUp time.Time
	lastRetry  time.Time // the latest time at which a refused caller was told to return
}

type waiter struct {
	turn      chan struct{} // closed when the waiter has been given a place
	caller    *Caller
	patience  time.Duration
	continues bool // the queue has already done a part of the request
}

func (q *Queue) waiterOf(ctx context.Context) waiter {
	w := waiter{caller: callerOf(ctx)}
	w.patience, w.continues = w.caller.patienceFor(q)
	w.patience = cmp.Or(q.FixedWait, w.patience)
	return w
}

func (w waiter) isGone() bool { return !w.continues && w.caller.isGone() }

// keepsTurn reports whether this waiter keeps its position when the queue hurries. Under overload, newer waiters would
// otherwise overtake it forever.
func (w waiter) keepsTurn() bool { return w.continues || w.caller == nil }

// Enter waits for a place. Call leave once to give it back. An error satisfies iam.IsBusy.
//
// A request that has had a place goes first and is never skipped. Otherwise its earlier work would be lost, and somebody could have a
// password checked and leave before the failure is counted.
func (q *Queue) Enter(ctx context.Context) (leave func(), err error) {
	if ctx.Err() != nil {
		return nil, q.Refuse(ctx)
	}

	w, arrived := q.waiterOf(ctx), time.Now()
	position, admitted := q.join(w)
	if !admitted || (position != nil && !q.awaitTurn(ctx, position)) {
		return nil, q.Refuse(ctx)
	}

	began := time.Now()
	w.caller.noteServed(q, began.Sub(arrived))
	return func() { q.leave(w.caller, time.Since(began)) }, nil
}

// RefuseIfFull returns the refusal that Enter would return at once, so that a request can be refused before it has cost anything.
func (q *Queue) RefuseIfFull(ctx context.Context) error {
	w := q.waiterOf(ctx)
	q.mu.Lock()
	full := q.isFullLocked(w)
	q.mu.Unlock()
	if full {
		return q.Refuse(ctx)
	}
	return nil
}

// Refuse returns the queue's refusal. Each one names a later time to return, so that a crowd does not come back all at once.
func (q *Queue) Refuse(ctx context.Context) error {
	q.mu.Lock()
	after := min(max(time.Until(q.lastRetry), 0)+q.intervalLocked()/retriesPerPlace, maxRetryAfter)
	q.lastRetry = time.Now().Add(after)
	q.mu.Unlock()
	refusal := iam.Busy(max(after.Round(time.Second), time.Second), q.Message)
	callerOf(ctx).noteRefusal(refusal)
	return refusal
}

// Len returns how many places are taken, and how many callers wait.
func (q *Queue) Len() (running, waiting int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.running, q.waiting.Len()
}

// join takes a free place, or else a position among the waiters.
func (q *Queue) join(w waiter) (position *list.Element, admitted bool) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.running < q.Places {
		q.running++
		return nil, true
	}
	if q.isFullLocked(w) {
		return nil, false
	}

	w.turn = make(chan struct{})
	if w.continues {
		return q.waiting.PushFront(w), true
	}

	if w.caller == nil {
		q.patient++
	} else if q.hurriesLocked() {
		w.patience -= max(0, q.usualHold-usualWork)
	}
	return q.waiting.PushBack(w), true
}

func (q *Queue) removeLocked(position *list.Element) waiter {
	w := q.waiting.Remove(position).(waiter)
	if w.caller == nil {
		q.patient--
	}
	return w
}

func (q *Queue) hurriesLocked() bool { return time.Since(q.lastGaveUp) < hurryFor }

// isFullLocked trusts its estimate only during an overload, so that one slow moment does not get the next burst refused.
func (q *Queue) isFullLocked(w waiter) bool {
	if q.running < q.Places || w.continues {
		return false
	}
	if w.caller == nil { // a crowd must not take the room of an administrator
		return q.patient >= q.MaxWaiting
	}

	ahead := q.waiting.Len()
	tooSlow := q.overloaded && time.Duration(ahead)*q.intervalLocked() > min(w.patience, overloadedWait)
	return ahead >= q.MaxWaiting || tooSlow
}

// intervalLocked is how often a place becomes free while all are taken.
func (q *Queue) intervalLocked() time.Duration { return q.usualHold / time.Duration(q.Places) }

// awaitTurn tells whether the waiter has got a place.
func (q *Queue) awaitTurn(ctx context.Context, position *list.Element) bool {
	w := position.Value.(waiter)
	ctx, cancel := context.WithTimeout(ctx, w.patience)
	defer cancel()

	gone := false
	for check := time.Tick(checkGoneEvery); !gone && ctx.Err() == nil; {
		select {
		case <-w.turn:
			if gone = w.isGone(); !gone {
				return true
			}
		case <-check:
			gone = w.isGone()
		case <-ctx.Done():
		}
	}

	q.mu.Lock()
	defer q.mu.Unlock()

	if gone {
		q.lastGaveUp = time.Now()
	}

	q.overloaded = true
	select {
	case <-w.turn:
		q.passOnLocked()
	default:
		q.removeLocked(position)
	}
	return false
}

func (q *Queue) leave(caller *Caller, held time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.usualHold == 0 {
		q.usualHold = held
	}

	q.usualHold += (held - q.usualHold) / 4
	if q.waiting.Len() > 0 && caller.isGone() {
		q.lastGaveUp = time.Now()
	}

	q.passOnLocked()
}

// passOnLocked gives a place to the next waiter. While callers give up, that is the newest, because the oldest would be gone before
// its work is done. A short queue keeps its order, or a few steady callers would starve the oldest.
func (q *Queue) passOnLocked() {
	next := q.waiting.Front()
	if next == nil {
		q.running--
		q.overloaded = false
		return
	}

	isLong := q.waiting.Len() > q.Places
	if q.hurriesLocked() && isLong && !next.Value.(waiter).keepsTurn() {
		next = q.waiting.Back()
	}
	close(q.removeLocked(next).turn)
}
