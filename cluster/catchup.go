package cluster

import "context"

// ReadIndex waits until this node has applied every change that the cluster had confirmed before the call. Use it when "not found"
// must not mean "not replicated yet". If the node cannot be sure, it returns an *iam.Error. Concurrent callers share one request, so a
// flood of wrong names and secrets costs the leader almost nothing.
func (n *Node) ReadIndex(ctx context.Context) error {
	if n.leases.lead() && n.leases.loyalty.rulesOutSuccessor() {
		return nil
	}

	if !n.ClockIsWrong() {
		if err := n.readers.ask(ctx, current); err == nil || !n.ClockIsWrong() { // the leader's answer may have shown that
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, forwardTimeout+n.leases.link.allowance())
	defer cancel()

	_, err := n.leases.catchUpWithoutClock(ctx)
	return err
}
