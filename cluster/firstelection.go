package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// foundersPause is the time between two rounds in which a new cluster's founder asks whether the others have begun.
const foundersPause = 10 * time.Millisecond

// hastenFirstElection spares a node the wait for a leader that can't exist. It is called once, after raft has started.
func (n *Node) hastenFirstElection(ctx context.Context) {
	mayHasten := n.runsAlone() || (n.bootstrapper.founded && n.awaitFounders(ctx))
	if !mayHasten {
		return
	}

	if err := expireHeartbeatTimer(n.members.raft.Load()); err != nil {
		n.config.Logger.Debug("cannot hasten the first election", "error", err)
	}
}

// runsAlone tells whether this node is the only voter, and has no cluster address. A sole voter with such an address
// may have gone back to an older copy of its disk. Its wait gives the real leader time to say so: see rollback.go.
func (n *Node) runsAlone() bool {
	return n.config.Advertise == "" && hasVote(n.members.servers(), n.self.nodeID) && !n.otherVoters()
}

// awaitFounders tells whether all other founders have started raft before the ordinary election is due. They refuse a
// request for votes until then, and raft would repeat it only after a whole election timeout.
func (n *Node) awaitFounders(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, n.config.Timings.Heartbeat)
	defer cancel()

	var others []string
	for _, s := range n.members.servers() {
		if string(s.ID) != n.self.nodeID {
			others = append(others, string(s.Address))
		}
	}

	isForming := func(g greeted) bool { return g.err != nil || g.intro.ClusterID == "" }
	for slices.ContainsFunc(n.greetAddresses(ctx, others), isForming) {
		if !waitFor(ctx, foundersPause) {
			return false
		}
	}
	return true
}

// expireHeartbeatTimer makes a follower check now whether it has heard from a leader within the heartbeat timeout.
// If not, the ordinary pre-vote begins. Raft makes that check whenever the timeout is lowered. So this function raises
// the timeout and restores it, and it is never shorter than the one that loyalty relies on.
func expireHeartbeatTimer(r *raft.Raft) error {
	usual := r.ReloadableConfig()
	raised := usual
	raised.HeartbeatTimeout++
	raised.ElectionTimeout++ // raft wants it to be at least as long

	if err := r.ReloadConfig(raised); err != nil {
		return err
	}
	return r.ReloadConfig(usual)
}
