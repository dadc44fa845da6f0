package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Member addresses are in the Raft configuration, which only a leader can change. If most addresses change at once, no leader can be
// elected, because vote requests go to the old addresses. So a node greets the addresses in Initial and Join, remembers the address that
// each member reports, and dials the member there. These are only hints: the peer must still prove its node id.

// whereabouts holds the addresses of members that have moved away from their address in the Raft configuration.
type whereabouts struct {
	mu       sync.Mutex
	heard    map[string]string // by node id
	settling string            // the node id of the member whose address is being changed; see changeAddress
}

// note records the address that a member has reported.
func (m *members) note(nodeID, address string) {
	known, isMember := m.byID(nodeID)
	if !isMember || address == "" { // or strangers could fill the memory
		return
	}

	m.moved.mu.Lock()
	defer m.moved.mu.Unlock()

	if string(known.Address) == address {
		delete(m.moved.heard, nodeID)
		return
	}
	if m.moved.heard == nil {
		m.moved.heard = map[string]string{}
	}

	m.moved.heard[nodeID] = address
}

// whereIs returns the address that the node last reported, or else the configured one.
func (m *members) whereIs(nodeID, configured string) string {
	m.moved.mu.Lock()
	defer m.moved.mu.Unlock()
	if heard, ok := m.moved.heard[nodeID]; ok {
		return heard
	}
	return configured
}

// forgetAddress drops a hint that could not be dialed, so that the configured address is tried next.
func (m *members) forgetAddress(nodeID, address string) {
	m.moved.mu.Lock()
	defer m.moved.mu.Unlock()
	if m.moved.heard[nodeID] == address {
		delete(m.moved.heard, nodeID)
	}
}

// greeted is the result of a greeting.
type greeted struct {
	address string
	intro   introduction
	err     error
}

// greetSeeds greets all seeds concurrently. This node and the members among them learn each other's current addresses.
func (n *Node) greetSeeds(ctx context.Context) []greeted { return n.greetAddresses(ctx, n.seeds()) }

func (n *Node) greetAddresses(ctx context.Context, seeds []string) []greeted {
	results := make(chan greeted, len(seeds))
	for _, address := range seeds {
		go func() {
			ctx, cancel := n.client.withTimeout(ctx, address, strangerTimeout)
			defer cancel()
			intro, err := n.bootstrapper.greet(ctx, address)
			results <- greeted{address, intro, err}
		}()
	}

	var all []greeted
	for range seeds {
		g := <-results
		if g.err == nil {
			n.members.note(g.intro.NodeID, g.intro.Address)
		}
		all = append(all, g)
	}
	return all
}

// seeds are the addresses that the operator gave, and those of the nodes with which the cluster began.
func (n *Node) seeds() (addresses []string) {
	for _, p := range n.self.others() {
		addresses = append(addresses, p.Address)
	}

	for _, s := range n.self.dir.now().Initial {
		if s.ID != n.self.nodeID && s.Address != n.self.advertise && !slices.Contains(addresses, s.Address) {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

// knownAddresses are the seeds, and the last known addresses of the other members.
func (n *Node) knownAddresses() []string {
	addresses := n.seeds()
	for _, m := range n.self.dir.now().Members {
		if m.Name != n.config.Name && m.Address != n.self.advertise && !slices.Contains(addresses, m.Address) {
			addresses = append(addresses, m.Address)
		}
	}
	return addresses
}

// retriesPerSearch is the pause between two searches for missing members, in units of Timings.Retry.
const retriesPerSearch = 4

// searchMissingMembers greets all known addresses for as long as a member is missing, even if the cluster works without it. That member may
// have moved and know none of the new addresses, or a backup may have been restored in its place.
func (n *Node) searchMissingMembers(ctx context.Context) {
	isMissing := func(id string) bool { return id != n.self.nodeID && !n.gossips(id) }
	for waitFor(ctx, retriesPerSearch*n.config.Timings.Retry) {
		if !n.self.dir.now().Joined || !slices.ContainsFunc(n.Members(), isMissing) {
			continue
		}

		for _, answer := range n.greetAddresses(ctx, n.knownAddresses()) {
			if err := n.checkSuccessor(answer); err != nil {
				n.fail(err)
				return
			}
		}
	}
}

// settlePause gives raft time to finish processing a follower's response.
const settlePause = 100 * time.Millisecond

// changeAddress runs on the leader, and changes a member's address in the configuration without changing its vote.
// After a follower has acknowledged entries, raft 1.8.0 reads the follower's name without its lock
// (updateLastAppended), which races with this change. So the member gets no entries in the meantime, only heartbeats.
func (m *members) changeAddress(ctx context.Context, closed <-chan struct{}, nodeID, address string) error {
	// raft accepts a change only after the leader's first entry and the previous change are committed. That may need this member.
	if err := await(ctx, closed, m.raft.Load().Barrier(time.Second)); err != nil {
		return err
	}

	m.moved.pause(nodeID)
	defer m.moved.pause("")

	if !waitFor(ctx, settlePause) {
		return ctx.Err()
	}
	if !slices.Equal(m.servers(), m.committedServers()) { // see settleOwnAddress; the member asks again
		return errors.New("another address is being saved")
	}

	future := m.raft.Load().AddNonvoter(raft.ServerID(nodeID), raft.ServerAddress(address), 0, time.Second)
	changed := make(chan error, 1)
	go func() { changed <- await(ctx, closed, future) }()

	for {
		select {
		case err := <-changed:
			return err
		case <-time.After(5 * time.Millisecond):
		}

		// The change takes effect once it is in the leader's log. Committing it may need this member's acknowledgment.
		if s, ok := m.byID(nodeID); ok && string(s.Address) == address {
			m.moved.pause("")
			return <-changed
		}
	}
}

func (w *whereabouts) pause(nodeID string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.settling = nodeID
}

// paused tells whether the member must be sent no entries at this moment.
func (w *whereabouts) paused(nodeID string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.settling == nodeID
}

// settleOwnAddress corrects this node's address in the configuration, which only a leader can do. It does nothing while
// the configuration still has that address for another member, which has moved too.
func (n *Node) settleOwnAddress(ctx context.Context) error {
	own, ok := n.members.byID(n.self.nodeID)
	if !ok || string(own.Address) == n.self.advertise {
		return nil
	}
	if _, taken := n.members.at(n.self.advertise); taken {
		return nil
	}
	return await(ctx, n.closed, n.members.raft.Load().AddVoter(own.ID, raft.ServerAddress(n.self.advertise), 0, time.Second))
}
