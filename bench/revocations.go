package bench

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

// The operations of a revocationWatch.
const (
	opRevoke  = "revoke"
	opRevoked = "introspect revoked"
)

// revocationWatch revokes tokens through every node, and asks every node about each of them. Its workers never switch
// to another node, so they also reach a node that is cut off or has just returned, and notice when a node went away.
type revocationWatch struct {
	*fixtures
	by      program
	spacing time.Duration // between the revocations through one node

	mu      sync.Mutex
	doomed  []string // by node: the token that is revoked next
	revoked []string // in the order in which the revocations were confirmed

	silentSince time.Time // the start of the longest time in which a node failed to answer
	silence     time.Duration
}

// streams returns the revocations and the checks. They are apart, so that checks go on while a revocation waits.
func (v *revocationWatch) streams(ctx context.Context) (all []stream) {
	v.spacing = revokeEvery * time.Duration(len(v.nodes))
	v.doomed = make([]string, len(v.nodes))

	checkers := slices.Repeat([]checker{{lastAnswer: time.Now()}}, len(v.nodes))
	for _, l := range []*load{
		{operations: []string{opRevoke}, step: v.revokeNext},
		{operations: []string{opRevoked}, step: func(w *worker) { v.checkNext(w, &checkers[w.number]) }},
	} {
		p := newPhase(ctx, v.nodes, Plan{Connections: len(v.nodes)}, l)
		for i, w := range p.workers {
			w.conn = newConn(v.nodes[i:i+1], 0)
		}
		all = append(all, stream{requestKind{operation: l.operations[0]}, p})
	}
	return all
}

func (v *revocationWatch) revokeNext(w *worker) {
	token, err := v.token(w.ctx, w.conn, v.by)
	v.mu.Lock()
	v.doomed[w.number] = token
	v.mu.Unlock()

	sleepUntil(w.ctx, time.Now().Add(v.spacing)) // meanwhile, the nodes cache the token as valid
	if err != nil || !w.probe(v.revocation(v.by, token), ok) {
		return
	}

	v.mu.Lock()
	defer v.mu.Unlock()
	v.revoked = append(v.revoked, token)
}

// checker is what one node has been asked so far.
type checker struct {
	checked     int // of the revoked tokens
	lastAnswer  time.Time
	lastGateway time.Time
}

func (v *revocationWatch) checkNext(w *worker, c *checker) {
	sleepUntil(w.ctx, time.Now().Add(revokeEvery))
	v.mu.Lock()
	doomed, revoked := slices.Clone(v.doomed), v.revoked
	v.mu.Unlock()

	if len(revoked) == 0 {
		return
	}

	// Without a new token, the last one is checked again.
	for c.checked = min(c.checked, len(revoked)-1); c.checked < len(revoked); c.checked++ {
		r := v.about(v.by.basic(), revoked[c.checked])
		if !w.probe(&r, saysInactive) {
			v.noteSilence(c.lastAnswer)
			return
		}
		c.lastAnswer = time.Now()
	}

	// Refusals at a gateway count toward the address's rate limit, which allows one a second.
	if v.gateway != nil && time.Since(c.lastGateway) > time.Duration(len(v.nodes))*time.Second {
		c.lastGateway = time.Now()
		r := v.gateway.check(revoked[len(revoked)-1])
		if status, _, _ := w.conn.do(w.ctx, &r); status == http.StatusOK {
			w.record(0, wrong, time.Since(c.lastGateway), kindWronglyActive)
		}
	}

	for _, token := range doomed {
		if r := v.about(v.by.basic(), token); token != "" {
			_, _, _ = w.conn.do(w.ctx, &r) // either answer is right
		}
	}
}

func (v *revocationWatch) noteSilence(since time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if lasts := time.Since(since); lasts > v.silence {
		v.silentSince = since
		v.silence = lasts
	}
}

// wentAway returns when a node stopped answering, or zero.
func (v *revocationWatch) wentAway() time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.silentSince
}

// probe is call for a node that may be down. It records nothing, and returns false, while the node is unavailable.
func (w *worker) probe(r *request, judge check) bool {
	start := time.Now()
	status, body, err := w.conn.do(w.ctx, r)
	if err != nil || status >= 500 {
		return false
	}

	o, kind := judge(status, body)
	if o == failed {
		o = refused
	}

	w.record(0, o, time.Since(start), kind)
	return o != refused
}
