package cluster

import (
	"context"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/store"
)

// committedMembership is the last membership that the state machine has applied. Raft 1.8.0 reveals only the latest one, which an
// election may still undo, and always gives its index as 0.
type committedMembership struct {
	index   uint64
	servers []raft.Server
}

// setCommitted ignores the older memberships that raft may deliver again after a restart.
func (m *members) setCommitted(index uint64, configuration []byte) {
	if known := m.committed.Load(); known == nil || known.index <= index {
		m.committed.Store(&committedMembership{index, raft.DecodeConfiguration(configuration).Servers})
	}
}

func (m *members) loadCommitted(from *store.Store) error {
	state, err := from.Meta()
	if err == nil && len(state.Configuration) > 0 {
		m.setCommitted(state.ConfigurationIndex, state.Configuration)
	}
	return err
}

func (m *members) committedServers() []raft.Server {
	if known := m.committed.Load(); known != nil {
		return known.servers
	}
	return nil
}

// provesRemoval tells whether this node's log shows that a node is out of the cluster for good. The memberships in the old entries
// that a new node replays prove nothing.
func (s *self) provesRemoval(nodeID string) bool {
	latest := s.members.servers()
	listed := slices.ContainsFunc(latest, func(m raft.Server) bool { return string(m.ID) == nodeID })
	return !listed && !s.dir.now().Replaying && slices.Equal(latest, s.members.committedServers())
}

// lockMembership takes a.mu and waits until the latest membership is committed. Otherwise a repeated request would find its own
// uncommitted change, and report it as done.
func (a *admission) lockMembership(ctx context.Context) error {
	if err := a.mu.Acquire(ctx); err != nil {
		return err
	}

	for !slices.Equal(a.members.servers(), a.members.committedServers()) {
		if !a.members.leads() || !waitFor(ctx, retryPause) {
			a.mu.Release()
			return errNotLeader
		}
	}
	return nil
}
