package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Entries from before fsm.OldestVersion can't be applied exactly, so nodes that applied them would end up different. A
// node therefore stops applying at the first one. It still votes and stores entries, so the log stays as safe as ever.
//
// A leader that has stopped takes the state of the member that has applied most. If that isn't enough, it commits the
// entry of fsm.EncodeMigration, and only then replays the log up to it. Every other node stops at that entry too, and
// takes the leader's state. No lease is valid before the entry, so a replay that a crash cuts short is never served: the
// next leader commits another such entry, which also stops the first leader when it returns.

// migration stands between Raft and the state machine.
type migration struct {
	node *Node

	stopped   atomic.Bool   // the state can't take the next committed entry
	activated atomic.Bool   // an entry that was left out needs fsm.OldestVersion
	delivered atomic.Uint64 // the last entry that Raft has passed on, applied or not

	blocked atomic.Pointer[error] // why an older member keeps this node from serving

	mu sync.Mutex // held while the state changes
}

var errMigrating = iam.Unavailable(time.Second, "This node is waiting for the cluster to finish its setup or upgrade.")

// apply is FSM.ApplyBatch for the entries before the first inexact one. The others wait in the log.
func (m *migration) apply(entries []*raft.Log) []any {
	m.mu.Lock()
	defer m.mu.Unlock()

	responses := m.applyExact(entries)
	for _, entry := range entries[len(responses):] {
		if fsm.VersionOf(entry) >= fsm.OldestVersion {
			m.activated.Store(true)
		}
		responses = append(responses, fsm.Response{Refusal: errMigrating})
	}

	m.delivered.Store(entries[len(entries)-1].Index)
	return responses
}

// applyExact returns the responses of the entries that it has applied. The caller holds m.mu.
func (m *migration) applyExact(entries []*raft.Log) []any {
	if m.stopped.Load() {
		return nil
	}

	machine := m.node.config.FSM
	exact := machine.CountExact(entries)
	m.stopped.Store(exact < len(entries))
	return machine.ApplyBatch(entries[:exact])
}

// restore runs Raft's replacement of the state, after which Raft passes on the later entries again.
func (m *migration) restore(replace func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	err := replace()
	m.delivered.Store(m.node.Applied())
	m.stopped.Store(false)
	return err
}

// readLog passes the entries after the state to apply, in batches, up to the index last.
func (m *migration) readLog(last uint64, apply func([]*raft.Log)) error {
	var batch []*raft.Log
	for index := m.node.Applied() + 1; index <= last; index++ {
		if isClosed(m.node.closed) {
			return raft.ErrRaftShutdown
		}

		entry := new(raft.Log)
		if err := m.node.log.GetLog(index, entry); err != nil {
			return fmt.Errorf("entry %d of the Raft log cannot be read: %w", index, err)
		}
		if changesState(entry) {
			batch = append(batch, entry)
		}

		if len(batch) == maxAppendEntries || index == last {
			apply(batch)
			batch = nil
		}
	}
	return nil
}

// resume applies the entries that have waited, as far as the new state can. The caller holds m.mu.
func (m *migration) resume() error {
	machine := m.node.config.FSM
	stopped := false
	err := m.readLog(m.delivered.Load(), func(batch []*raft.Log) {
		if !stopped {
			exact := machine.CountExact(batch)
			stopped = exact < len(batch)
			machine.ApplyBatch(batch[:exact])
		}
	})

	m.stopped.Store(stopped || err != nil)
	return err
}

// takeState replaces the state with that of a member that has applied more.
func (m *migration) takeState(ctx context.Context, peer target) {
	n := m.node
	err := n.borrowState(ctx, peer, n.Applied()+1, func(index uint64, state io.ReadCloser) error {
		// Raft doesn't learn of the new state, so the log must first be known to lead to it.
		for m.delivered.Load() < index {
			if !waitFor(ctx, retryPause) {
				return errors.Join(ctx.Err(), fsm.DiscardSnapshot(state))
			}
		}
		return m.install(index, state)
	})

	if err == nil {
		n.config.Logger.Info("took another node's data, to finish the upgrade", "from", nameOf(peer.nodeID))
	} else if ctx.Err() == nil && !n.bootstrapper.said.recently("migration") {
		n.config.Logger.Warn("this node needs another node's data to finish the upgrade, and will ask again",
			"from", nameOf(peer.nodeID), "error", plainReason(err))
	}
}

func (m *migration) install(index uint64, state io.ReadCloser) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if index <= m.node.Applied() { // a snapshot came first
		return fsm.DiscardSnapshot(state)
	}
	if err := m.node.config.FSM.Restore(state); err != nil {
		return err
	}
	return m.resume()
}

// follow takes the leader's state whenever this node has stopped applying.
func (m *migration) follow(ctx context.Context) {
	n := m.node
	for waitFor(ctx, n.config.Timings.Retry) {
		migrated := n.config.FSM.Migrated()
		leader, known := n.members.leader()
		if (migrated && !m.stopped.Load()) || !known || n.members.leads() {
			continue
		}

		server := raft.Server{ID: raft.ServerID(leader.nodeID), Address: raft.ServerAddress(leader.address)}
		r, err := statusPoller{n}.ask(ctx, server)
		if err != nil || !r.Ready {
			continue
		}

		hasOldData := n.config.FSM.Time() != 0 && !n.config.FSM.Migrated() && !m.activated.Load()
		staysOld := hasOldData && r.Applied <= max(m.delivered.Load(), n.Applied())+maxBehind
		switch {
		case m.stopped.Load() && (migrated || m.activated.Load()):
			m.takeState(ctx, leader)
		case staysOld && r.Commands < n.config.FSM.Version:
			blocked := errOlderMember(r)
			m.blocked.Store(&blocked)
			if !n.bootstrapper.said.recently("older") {
				n.config.Logger.Error("this node does not serve", "error", blocked)
			}
		}
	}
}

// trouble tells health checks and the status that waiting won't help.
func (m *migration) trouble() error {
	if blocked := m.blocked.Load(); blocked != nil && !m.node.config.FSM.Migrated() {
		return *blocked
	}
	return nil
}

func errOlderMember(r report) error {
	step := "Stop all nodes, install this release on each, and start them"
	if r.Commands == fsm.OldestVersion {
		step = `Run "keystone upgrade finish" on that node. Or stop all nodes, install this release on each, and start them`
	}
	return fmt.Errorf("the cluster's data is older than release 0.12.0, and node %q still runs an earlier release. %s. "+
		"To go back instead, reinstall the old program here before you stop an old node",
		nameOf(r.NodeID), step)
}

// catchUp is the barrier of a new leader. It also brings the state past the entries that can't be applied exactly.
func (m *migration) catchUp(ctx context.Context) error {
	n := m.node
	for {
		if err := n.barrier(ctx); err != nil || !m.stopped.Load() {
			return err
		}

		reports, hasMajority := m.survey(ctx)
		farthest := slices.MaxFunc(reports, func(a, b report) int { return cmp.Compare(a.Applied, b.Applied) })
		lender, _ := n.members.byID(farthest.NodeID)
		switch {
		case farthest.Applied > n.Applied():
			m.takeState(ctx, target{string(lender.Address), farthest.NodeID})
		case hasMajority:
			if err := m.replay(ctx, reports); err != nil {
				return err
			}
		}

		if m.stopped.Load() && !waitFor(ctx, n.config.Timings.Retry) {
			return ctx.Err()
		}
	}
}

// survey returns the reports of the members that answer, with this node's own.
func (m *migration) survey(ctx context.Context) (reports []report, hasMajority bool) {
	n := m.node
	own, _ := statusPoller{n}.receive(ctx, caller{}, reportRequest{})
	reports = append(reports, own)
	voters := 1

	var mu sync.Mutex
	var all sync.WaitGroup
	for _, s := range n.members.servers() {
		all.Go(func() {
			r, err := statusPoller{n}.ask(ctx, s)
			if err != nil || r.NodeID == own.NodeID {
				return
			}

			mu.Lock()
			defer mu.Unlock()

			reports = append(reports, r)
			if s.Suffrage == raft.Voter {
				voters++
			}
		})
	}

	all.Wait()
	return reports, 2*voters > len(n.VoterIDs())
}

// refuseOlder returns an error if a running member knows less than a command version. A silent member holds nothing up:
// if it returns with its old release, it stops at the first entry that it can't apply.
func (m *migration) refuseOlder(ctx context.Context, reports []report, version uint64) error {
	for _, r := range reports {
		if r.Commands < version {
			waitFor(ctx, m.node.config.Timings.Retry) // the caller yields, and may be elected again
			return errOlderMember(r)
		}
	}
	return nil
}

// replay applies the committed entries by today's rules.
func (m *migration) replay(ctx context.Context, reports []report) error {
	n := m.node
	machine := n.config.FSM
	if err := m.refuseOlder(ctx, reports, machine.Version); err != nil {
		return err
	}

	// This node's clock has not been compared yet, so the entry must not advance the state's time.
	end := n.members.raft.Load().Apply(fsm.EncodeMigration(machine.Time()), 0)
	if err := n.watchdog.awaitEntry(ctx, end); err != nil {
		return err
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	n.config.Logger.Warn("applying changes of an earlier release by today's rules",
		"first", n.Applied()+1, "last", end.Index(),
		"detail", "The audit log skips some numbers, and may list these changes a second time. "+
			"The other nodes will take this node's data.")

	replay := fsm.Replay{FSM: machine, Now: n.config.Now()}
	if err := m.readLog(end.Index(), replay.Apply); err != nil {
		return err
	}

	// After a crash, a second replay would give another result than the one that was served.
	return errors.Join(machine.Store.Flush(), m.resume())
}

// activate brings a leader's state to fsm.OldestVersion, whatever holds it back. A new cluster begins with the highest
// version that its founders allow.
func (m *migration) activate(ctx context.Context) error {
	n := m.node
	machine := n.config.FSM
	if machine.Migrated() {
		return nil
	}

	version := uint64(fsm.OldestVersion)
	least := machine.Version
	if machine.Time() == 0 {
		if err := n.admission.mu.Acquire(ctx); err != nil { // or a node that knows less might join meanwhile
			return err
		}
		defer n.admission.mu.Release()

		version = max(version, n.awaitAgreedVersion(ctx))
		least = version
	}

	reports, _ := m.survey(ctx)
	if err := m.refuseOlder(ctx, reports, least); err != nil {
		return err
	}

	entry, err := fsm.Encode(fsm.Origin{Actor: iam.ActorSystem}, n.Now(), &fsm.Activate{Version: version})
	if err != nil {
		return err
	}
	defer n.commits.committed()

	if err := n.watchdog.awaitEntry(ctx, n.members.raft.Load().Apply(entry, 0)); err != nil {
		return err
	}
	if !machine.Migrated() { // a change of the members came in between
		return errMigrating
	}
	return nil
}
