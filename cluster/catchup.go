package cluster

import (
	"context"

	"github.com/keystone-auth/keystone/internal/iam"
)

// ReadIndex waits until this node has applied everything that the leader had applied at the time of the call. Use it when "not found"
// must not mean "not replicated yet". If the node cannot be sure, it returns an *iam.Error. Concurrent callers share one request, so a
// flood of wrong names and secrets costs the leader almost nothing.
func (n *Node) ReadIndex(ctx context.Context) error {
	if n.leases.lead() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout+n.leases.link.allowance())
	defer cancel()
	for {
		if n.ClockIsWrong() {
			_, err := n.leases.catchUpWithoutClock(ctx)
			return err
		}
		err := n.readers.ask(ctx, current)
		if err == nil || iam.CodeOf(err) != iam.TemporarilyUnavailable || n.readers.patience() == hopeless || n.readers.cutOff() {
			return err
		}
		if !waitFor(ctx, retryPause) { // a leader may be being elected
			return err
		}
	}
}
