package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

const (
	closeTimeout    = 10 * time.Second // for each step of Close that can block
	removedFor      = 3 * time.Second  // how long a node must appear to be removed before it stops
	strangerTimeout = time.Second
)

// live forms, joins or resumes the cluster, and then watches the membership until Close.
func (n *Node) live() {
	var err error
	if n.self.dir.now().Joined {
		err = n.resume(n.ctx)
	} else {
		err = n.bootstrapper.run(n.ctx)
	}

	if n.ctx.Err() != nil {
		return
	}
	if err != nil {
		n.fail(err)
		return
	}

	n.running.Go(func() { n.hastenFirstElection(n.ctx) })
	n.watch(n.ctx)
}

// resume starts from this node's existing data. Initial and Join no longer decide the membership. But if they lead to another cluster and
// never to this node's own, the operator has mixed up data folders, and gets an error. A single foreign node among several addresses must
// not keep the members from starting.
func (n *Node) resume(ctx context.Context) error {
	// The first greetings carry the membership, so that a rolled-back leader stops before its entries can reach this node.
	if err := n.members.loadCommitted(n.config.FSM.Store); err != nil {
		return err
	}
	if err := n.checkSeeds(ctx); err != nil {
		return err
	}
	if err := n.keepFilesBeforeMigration(); err != nil {
		return err
	}
	if err := n.awaitState(ctx); err != nil {
		return err
	}

	n.appliedEarlier.Store(n.log.readAppliedMark())
	n.uncompared.Store(n.everApplied())
	return n.open(nil)
}

// checkSeeds greets the known addresses at the start. It returns an error if the cluster has continued without this
// node, or if most seeds lead to another cluster and no address to this node's own.
func (n *Node) checkSeeds(ctx context.Context) error {
	strange, own := 0, 0
	var sentence error
	seeds := n.seeds()
	for _, a := range n.greetAddresses(ctx, n.knownAddresses()) {
		if err := n.checkSuccessor(a); err != nil {
			return err
		}
		if a.err == nil {
			own++
			continue
		}

		err := n.stranger(a.address, a.err)
		if err != nil && slices.Contains(seeds, a.address) && !n.isLeftBehind(a) {
			strange++
			sentence = err
			n.config.Logger.Warn("a node of another cluster answers", "error", err,
				"detail", "This node found the other node at one of the addresses that it contacts when it starts.")
		}
	}

	if own == 0 && 2*strange > len(seeds) {
		return sentence
	}
	return nil
}

// isLeftBehind tells whether the answer is from a node of the cluster from which this one was recovered. Such nodes are expected
// at the old addresses, and are no sign of a wrong data folder.
func (n *Node) isLeftBehind(a greeted) bool {
	p := n.self.dir.now()
	var other *otherClusterError
	return slices.Contains(p.Recoveries.LeftBehind, a.address) || (errors.As(a.err, &other) && other.theirs == p.Replaces)
}

// errReplaced is wrapped in the error of a node that was left behind when its cluster was recovered. If that node kept
// running, it would be a second cluster with a different history.
var errReplaced = errors.New("the cluster was recovered without this node")

// stranger returns an error for the operator if err shows that a node with another cluster id or secret answered. Otherwise it returns
// nil.
func (n *Node) stranger(address string, err error) error {
	if errors.Is(err, errForeignSecret) {
		return fmt.Errorf("the node at %s has a different cluster secret, so this node can't talk to it. Check the secret and the node addresses. Also check that %s is the right data folder", address, n.config.DataDir)
	}

	var other *otherClusterError
	if !errors.As(err, &other) {
		return nil
	}
	if other.replaces {
		return fmt.Errorf("%w. The recovered cluster has the id %s and answers at %s. %s", errReplaced, other.theirs, address, n.self.dir.adviceWhenReplaced())
	}

	return fmt.Errorf("the data in %s belongs to cluster %s, but the node at %s belongs to cluster %s, so nothing was changed. Check the data folder and the addresses of the other nodes",
		n.config.DataDir, n.self.identity.cluster(), address, other.theirs)
}

// watch runs the periodic checks of a member, and stops the node if it was removed.
func (n *Node) watch(ctx context.Context) {
	pause := n.config.Timings.Retry
	var outSince time.Time // when this node first appeared to be removed
	for ctx.Err() == nil {
		n.stopIfRolledBack(ctx)
		n.mux.expel()
		n.client.forget(n.targets())

		if g := n.ensureGossip(ctx); g != nil {
			g.meet(ctx)
		}

		n.callBackEmptyNode(ctx)
		n.compareHistory(ctx)
		out, err := n.checkMembership(ctx)
		if err != nil {
			n.fail(err)
			return
		}

		switch {
		case !out:
			outSince = time.Time{}
		case outSince.IsZero():
			outSince = time.Now()
		case time.Since(outSince) > removedFor:
			n.fail(formerMemberError{fmt.Errorf("this node (%q) was removed from the cluster. To add the node again, move the contents of its data folder %s aside, and restart the node", n.config.Name, n.config.DataDir)})
			return
		}

		waitFor(ctx, pause)
	}
}

func (n *Node) targets() []target {
	var out []target
	for _, s := range n.members.servers() {
		for _, address := range []string{string(s.Address), n.members.whereIs(string(s.ID), string(s.Address))} {
			out = append(out, target{address, string(s.ID)}, target{address: address})
		}
	}
	return out
}

// checkMembership reports whether this node appears to have been removed. It also records that the node has joined, and
// tells the leader if its address has changed.
func (n *Node) checkMembership(ctx context.Context) (out bool, err error) {
	own, member := n.members.byID(n.self.nodeID)
	leader, led := n.members.leader()
	if led && n.members.has(leader.nodeID) {
		n.members.namedLeader.Store(nil)
	}

	moved := member && string(own.Address) != n.self.advertise
	if moved || (member && !led) {
		n.greetSeeds(ctx)
	}

	switch {
	case n.members.empty():
		// This node was admitted but has no log yet, or the leader that admitted it lost the leadership just then.
		_, _ = n.bootstrapper.askToJoin(ctx)
		return false, nil
	case n.self.provesRemoval(n.self.nodeID):
		return true, nil
	case !member: // an election may undo the removal, and only the others learn of its commit
		return n.leftOut(ctx)
	case moved && n.members.leads():
		_ = n.settleOwnAddress(ctx) // tried again soon
		return false, nil
	case moved:
		// The leader still sends to the old address, so this node may hear of none. Tried again soon.
		_, _ = n.bootstrapper.askToJoin(ctx)
	case !led:
		return n.leftOut(ctx)
	}
	return false, n.self.dir.joined()
}

// leftOut asks the other members whether this node was removed. No leader sends anything to a removed node, so the node
// would not find out otherwise.
func (n *Node) leftOut(ctx context.Context) (out bool, err error) {
	for _, s := range n.members.servers() {
		if string(s.ID) == n.self.nodeID {
			continue
		}

		intro, err := n.greetMember(ctx, string(s.Address))
		strange := n.stranger(string(s.Address), err)
		if errors.Is(strange, errReplaced) {
			return false, strange
		}
		if strange != nil && !n.bootstrapper.said.recently("stranger") {
			n.config.Logger.Warn("a node of another cluster answers at the address of a member", "error", strange,
				"detail", "The cluster expects the node "+nameOf(string(s.ID))+" at that address.")
		}

		if err == nil && intro.ClusterID != "" && intro.Leader != "" {
			if intro.Member {
				if intro.NodeID == string(s.ID) {
					n.members.namedLeader.Store(&intro.Leader)
				}
				return false, nil
			}

			isProven := !intro.Unproven && !intro.Committed.isOlderThan(n.members.committedList())
			out = out || isProven
		}
	}
	return out, nil
}

// WaitReady waits until a leader is known and this node has applied everything that was committed at that time. It
// returns an error if the node fails or is closed, or if ctx ends.
func (n *Node) WaitReady(ctx context.Context) error {
	for {
		if n.caughtUp(ctx) {
			return n.finishReplay()
		}

		select {
		case <-n.failed:
			return n.failure
		case <-n.closed:
			return errors.New("this node was stopped before it was ready")
		case <-ctx.Done():
			return fmt.Errorf("this node (%s) is not ready: it has no leader, or has not caught up with the leader (%w)", n.Role(), ctx.Err())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// caughtUp asks the leader for its applied index, and waits briefly for this node to reach it. A leader that reports
// itself ready has applied everything that was committed before its term.
func (n *Node) caughtUp(ctx context.Context) bool {
	if err := n.clock.behind(); err != nil {
		if !n.bootstrapper.said.recently("clock") {
			n.config.Logger.Error("this node does not serve", "error", err,
				"detail", "This node answers no requests until its clock has caught up.")
		}
		return false
	}

	leader, known := n.members.leader()
	if !known {
		return false
	}

	r, err := statusPoller{n}.ask(ctx, raft.Server{
		ID:      raft.ServerID(leader.nodeID),
		Address: raft.ServerAddress(leader.address),
	})
	if err != nil || !r.Ready {
		return false
	}

	if n.compareHistory(ctx); n.damage() != nil {
		return false
	}

	ctx, cancel := n.client.withTimeout(ctx, leader.address, surveyTimeout)
	defer cancel()
	return n.config.FSM.WaitApplied(ctx, r.Applied) == nil && n.config.FSM.Migrated() && n.Role() != "forming"
}

// Close transfers the leadership and stops the node. The node keeps its data and remains a member, because it is
// expected back. The caller must close the state machine and its store.
func (n *Node) Close(ctx context.Context) error {
	n.closeOnce.Do(func() { n.closeErr = n.close(ctx) })
	return n.closeErr
}

func (n *Node) close(ctx context.Context) error {
	close(n.closed) // no proposals from here on
	r := n.members.raft.Load()
	if r != nil && r.State() == raft.Leader && n.damage() == nil && n.otherVoters() { // StepDown did not work, or the leadership came back
		_ = bounded(ctx, func() { _ = n.Transfer(ctx) })
	}

	n.cancel()
	if err := bounded(ctx, n.running.Wait); err != nil {
		return fmt.Errorf("the node's background tasks did not stop: %w", err)
	}

	n.mu.Lock()
	g, transport := n.gossip, n.transport
	n.mu.Unlock()

	if g != nil {
		g.close()
	}

	_ = n.packets.Close()
	n.config.FSM.Stop() // otherwise raft would wait for a state machine that is blocked on a full disk
	n.mux.close()       // before raft's shutdown, which would wait for unresponsive nodes

	if r = n.members.raft.Load(); r != nil {
		// The future also closes the transport.
		if err := bounded(ctx, func() { _ = r.Shutdown().Error(); _ = transport.closeAfterHeartbeats() }); err != nil {
			return fmt.Errorf("raft did not stop: %w", err)
		}
	}

	close(n.raftEnded)
	n.client.forget(nil)

	if err := bounded(ctx, func() { <-n.leadEnded; n.serving.Wait() }); err != nil {
		return fmt.Errorf("the leader's background work did not stop: %w", err)
	}

	n.lender.close()
	if err := n.log.Close(); err != nil {
		return fmt.Errorf("the Raft log could not be closed: %w", err)
	}
	return nil
}

// bounded waits for fn for at most closeTimeout, so that another node cannot block a shutdown.
func bounded(ctx context.Context, fn func()) error {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()

	done := make(chan struct{})
	go func() {
		defer close(done)
		fn()
	}()

	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
