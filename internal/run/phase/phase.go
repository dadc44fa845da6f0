// Package phase records where the time of a request goes. The code that waits calls Begin with its context, and knows
// nothing of logs or traces. Work that belongs to no request is not recorded.
package phase

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Kind is something for which a request waits.
type Kind uint8

// The kinds, in the order in which they are shown.
const (
	Lease    Kind = iota // the leader's word that this node's data is current
	HashWait             // a turn to compute a password hash
	Hash                 // the computation of that hash
	Provider             // an outside server, such as an identity provider or a directory
	Commit               // a change, until the leader has committed it and this node has applied it
	Fence                // the confirmation of a revocation by all nodes
	kinds
)

var names = [kinds]string{"lease", "hash_wait", "hash", "provider", "commit", "fence"}

// String returns the name that logs and traces use.
func (k Kind) String() string { return names[k] }

// Phase is one wait of a request.
type Phase struct {
	Kind  Kind
	Start time.Time
	Took  time.Duration
}

// Totals is the time that a request has spent in each Kind of phase.
type Totals [kinds]time.Duration

// Sum adds up the phases.
func Sum(phases []Phase) (totals Totals) {
	for _, p := range phases {
		totals[p.Kind] += p.Took
	}
	return totals
}

// maxSeparate bounds the phases of a request, because an import makes thousands of changes. Further ones lengthen the
// last phase of their kind, so the totals stay right.
const maxSeparate = 16

// Record is a context that collects the phases of one request. It is safe for concurrent use.
type Record struct {
	context.Context

	mu     sync.Mutex
	phases []Phase
}

type recordKey struct{}

// Value implements context.Context.
func (r *Record) Value(key any) any {
	if key == (recordKey{}) {
		return r
	}
	return r.Context.Value(key)
}

// Phases returns the phases that have ended. It allocates nothing if there are none.
func (r *Record) Phases() []Phase {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.phases)
}

// Add records a phase of the request to which ctx belongs.
func Add(ctx context.Context, p Phase) {
	r, belongs := ctx.Value(recordKey{}).(*Record)
	if !belongs {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.phases) >= maxSeparate {
		for i, earlier := range slices.Backward(r.phases) {
			if earlier.Kind == p.Kind {
				r.phases[i].Took += p.Took
				return
			}
		}
	}
	r.phases = append(r.phases, p)
}

// Timer is a phase that has begun. It is recorded only if End is called.
type Timer struct {
	ctx   context.Context
	kind  Kind
	start time.Time
}

// Begin starts a phase of the request to which ctx belongs.
func Begin(ctx context.Context, kind Kind) Timer { return Timer{ctx, kind, time.Now()} }

// End records the phase.
func (t Timer) End() { Add(t.ctx, Phase{t.kind, t.start, time.Since(t.start)}) }
