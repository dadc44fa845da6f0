package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/lease"
)

// errUnconfirmed means that a change was made, but may not be in effect on every node. A retry with the same request id confirms it.
var errUnconfirmed = errors.New("it is not known whether every node has received the change")

// fenceGrace is how long a member may take to apply an entry. After that, it suspends reads until the entry is applied.
// A member usually needs a few milliseconds, so readers notice nothing.
const fenceGrace = 25 * time.Millisecond

// fences delay the reply to a revoking command until no node serves the earlier state; see package lease. Each member has one request in
// flight, for the highest awaited index, so concurrent revocations share the wait.
type fences struct {
	ctx    context.Context // ends with the node
	leases *leases
	waited func(time.Duration) // called with the duration of each confirmation

	mu      sync.Mutex
	peers   map[string]*fencePeer
	callers map[string]callerCount // of the members that have any, for receipts
	changed chan struct{}          // closed and replaced whenever a member was heard
}

func newFences(ctx context.Context, l *leases, waited func(time.Duration)) *fences {
	f := &fences{
		ctx:     ctx,
		leases:  l,
		waited:  waited,
		peers:   map[string]*fencePeer{},
		callers: map[string]callerCount{},
		changed: make(chan struct{}),
	}

	l.fences = f
	return f
}

// fenceRequest asks a member to stop serving any state older than Index.
type fenceRequest struct {
	Term  uint64 `cbor:"1,keyasint"`
	Index uint64 `cbor:"2,keyasint"`
}

// fenceReply gives the oldest index that the member may still serve. It can be higher than the requested one.
type fenceReply struct {
	Index uint64 `cbor:"1,keyasint"`

	Callers int `cbor:"460,keyasint,omitempty"` // that hold a lease from the member
}

// confirm waits until no node serves a state older than index. It returns errUnconfirmed if this node loses the leadership or ctx ends.
func (f *fences) confirm(ctx context.Context, index uint64) (*fsm.Receipt, error) {
	start := time.Now()
	f.leases.commits.announce(index)

	for {
		changed := f.news()
		now, all := f.leases.now(), f.leases.everybody()
		term := f.leases.term()
		waiting, leads := f.leases.grants.Unaware(term, now, index, all)
		if !leads && !f.leases.members.leads() {
			return nil, errUnconfirmed
		}

		if leads && len(waiting) == 0 {
			// The leader's own callers have had their notices since it applied the entry, so this wait overlaps with the others.
			if !f.leases.callers.await(ctx, index) {
				return nil, errUnconfirmed
			}

			receipt := &fsm.Receipt{
				Index:     index,
				Confirmed: f.leases.grants.Confirmed(index, all),
				Members:   len(all),
				Waited:    time.Since(start),
				Callers:   f.allCallers(),
			}

			f.waited(receipt.Waited)
			return receipt, nil
		}

		pause := renewalPause // elected and not ready yet
		for i, w := range waiting {
			if left := now.Until(w.Until); i == 0 || left < pause {
				pause = left
			}
			f.ask(w.ID, term, index)
		}

		if !waitNews(ctx, changed, pause) {
			return nil, errUnconfirmed
		}
	}
}

// callerCount is the number of callers that a member last reported.
type callerCount struct {
	count int
	at    lease.Stamp
}

func (f *fences) countCallers(nodeID string, count int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if count == 0 {
		delete(f.callers, nodeID)
	} else {
		f.callers[nodeID] = callerCount{count, f.leases.now()}
	}
}

// allCallers counts the callers that hold a lease from any node. It skips a silent member, whose callers have no lease
// left.
func (f *fences) allCallers() int {
	total := f.leases.callers.leased()
	f.mu.Lock()
	defer f.mu.Unlock()

	for nodeID, c := range f.callers {
		if c.at.Until(f.leases.now()) < f.leases.config.Length/2 {
			total += c.count
		} else {
			delete(f.callers, nodeID)
		}
	}
	return total
}

// waitNews waits for a signal on changed, or until most has passed. It returns false if ctx ends first.
func waitNews(ctx context.Context, changed <-chan struct{}, most time.Duration) bool {
	timer := time.NewTimer(most)
	defer timer.Stop()

	select {
	case <-changed:
	case <-timer.C:
	case <-ctx.Done():
		return false
	}
	return true
}

func (f *fences) news() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

// heard wakes the waiting calls of confirm, because a member has reported its progress or this node's term has changed.
func (f *fences) heard() {
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.changed)
	f.changed = make(chan struct{})
}

// fencePeer is the state of the fence requests to one member.
type fencePeer struct {
	asking      bool
	term, index uint64 // the highest that anybody waits for
}

// ask sends a fence request to the member. If one is already in flight, the new request follows it.
func (f *fences) ask(nodeID string, term, index uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()

	p, ok := f.peers[nodeID]
	if !ok {
		p = &fencePeer{}
		f.peers[nodeID] = p
	}

	p.term, p.index = max(p.term, term), max(p.index, index)
	if !p.asking {
		p.asking = true
		go f.askUntilConfirmed(nodeID, p)
	}
}

// askUntilConfirmed repeats the fence request until the member confirms the index or its lease expires.
func (f *fences) askUntilConfirmed(nodeID string, p *fencePeer) {
	for {
		f.mu.Lock()
		request := fenceRequest{p.term, p.index}
		f.mu.Unlock()
		err := f.call(nodeID, request)
		f.mu.Lock()
		more := p.term != request.Term || p.index > request.Index || err != nil
		p.asking = more && f.ctx.Err() == nil && f.wanted(nodeID, p)
		asking := p.asking
		if !asking {
			delete(f.peers, nodeID)
		}

		f.mu.Unlock()
		if !asking {
			return
		}
		if err != nil {
			waitFor(f.ctx, 10*time.Millisecond)
		}
	}
}

// wanted tells whether the member may still serve a state older than p.index.
func (f *fences) wanted(nodeID string, p *fencePeer) bool {
	waiting, leads := f.leases.grants.Unaware(p.term, f.leases.now(), p.index, []lease.Member{{ID: nodeID}})
	return leads && len(waiting) > 0
}

func (f *fences) call(nodeID string, request fenceRequest) error {
	m, ok := f.leases.members.byID(nodeID)
	if !ok {
		return errNotLeader
	}

	ctx, cancel := context.WithTimeout(f.ctx, f.leases.config.Length)
	defer cancel()

	var reply fenceReply
	if err := f.leases.client.call(ctx, target{string(m.Address), nodeID}, "/fence", request, &reply); err != nil {
		return err
	}

	f.countCallers(nodeID, reply.Callers)
	f.leases.grants.Acknowledge(request.Term, nodeID, reply.Index)
	f.heard()
	return nil
}

// receive handles a fenceRequest on a member.
func (f *fences) receive(ctx context.Context, _ caller, request fenceRequest) (fenceReply, error) {
	l := f.leases
	grace, cancel := context.WithTimeout(ctx, fenceGrace)
	defer cancel()

	_ = l.fsm.WaitApplied(grace, request.Index) // after a timeout, this node has no lease until it has caught up

	if l.fsm.Applied() < request.Index || l.term() != request.Term {
		if !l.own.Require(l.term(), request.Term, request.Index) {
			return fenceReply{}, errNotLeader // the sender leads a term other than this node's
		}

		// The promise stops this node's answers and renewals, but not a caller that holds a lease already.
		if l.callers.record.Idle(l.now()) {
			return fenceReply{Index: request.Index}, nil
		}
	}

	patience, stop := context.WithTimeout(ctx, l.config.AtMost(l.config.Length))
	defer stop()

	if !l.callers.await(patience, request.Index) {
		return fenceReply{}, errUnconfirmed
	}
	return fenceReply{Index: max(request.Index, l.callers.confirmed()), Callers: l.callers.leased()}, nil
}
