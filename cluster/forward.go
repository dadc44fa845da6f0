package cluster

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// applyRequest carries an entry to the leader. The forwarding node has already validated and encoded it.
type applyRequest struct {
	Entry           []byte `cbor:"1,keyasint"`
	FinishesUpgrade bool   `cbor:"320,keyasint,omitempty"`
	// KnowsAfter says that the sender heeds fsm.Result.After. A node of 0.12.0 waits until it has applied its own rotation.
	KnowsAfter bool `cbor:"321,keyasint,omitempty"`
}

// forward sends the entry to the leader. There is only one hop: a node that does not lead refuses the entry. Concurrency is limited on
// the sending node, where a refusal costs no network traffic.
func (p *proposer) forward(ctx context.Context, leader target, e entry) (fsm.Result, error) {
	if !tryAcquire(p.forwards) {
		return fsm.Result{}, iam.Busy(time.Second, "This node is busy with too many changes. Nothing was changed: try again in a moment.")
	}
	defer func() { <-p.forwards }()

	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()

	request := applyRequest{Entry: e.data, FinishesUpgrade: e.finishesUpgrade, KnowsAfter: true}
	var result fsm.Result
	if err := p.client.callLeader(ctx, leader, "/apply", request, &result); err != nil {
		return fsm.Result{}, err
	}
	return result, nil
}

// receive is the leader's side of forward. It checks the entry first, because appending is irreversible: an entry that cannot be applied
// would stop every node, at every start.
func (p *proposer) receive(ctx context.Context, from caller, request applyRequest) (fsm.Result, error) {
	if !p.members.leads() || !p.clockAgreed() || !p.fsm.Migrated() {
		return fsm.Result{}, errNotLeader
	}

	at, needs, err := p.fsm.Check(request.Entry)
	if err != nil {
		return fsm.Result{}, err
	}
	if ahead := at.Sub(p.now()); ahead > maxAhead {
		return fsm.Result{}, iam.Unavailable(time.Minute, "The clock of node %q is %s ahead of the leader's clock: correct the clocks.", nameOf(from.nodeID), ahead.Round(time.Second))
	}

	result, err := p.apply(ctx, entry{request.Entry, needs, at, request.FinishesUpgrade})
	if err != nil && hadNoEffect(err) {
		return fsm.Result{}, errNotLeader
	}

	if !request.KnowsAfter {
		p.commits.announce(result.Index)
	}
	return result, err
}
