package cluster

import (
	"errors"
	"io"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/store"
)

// Raft 1.8.0 lacks two rules for the place where a follower's state ends and its log begins (Ongaro, "In Search of an
// Understandable Consensus Algorithm", §7). Without them, a leader may send the same snapshot or entries forever.

// trimmingFSM discards the log up to a received snapshot, unless the log has the snapshot's last entry. Such a log may have
// entries that were never committed, which raft would keep, and later send to other nodes as if they were.
//
// Nothing committed is lost, because the snapshot is on disk first. Entries after the snapshot have to stay, because raft
// remembers where its log ends. If they are stale, they conflict with the leader's next entry, and raft deletes them then.
type trimmingFSM struct {
	*fsm.FSM
	log raft.LogStore
}

// Restore implements raft.FSM. Raft's main loop waits for it, so nothing is appended meanwhile.
func (f trimmingFSM) Restore(source io.ReadCloser) error {
	applied := f.Applied()
	if err := f.FSM.Restore(source); err != nil {
		return err
	}

	state, err := f.Store.Meta()
	if err != nil || state.Index <= applied { // this node has applied those entries itself, so they were committed
		return err
	}

	first, err := f.log.FirstIndex()
	if err != nil || first == 0 || first > state.Index {
		return err
	}

	var own raft.Log
	err = f.log.GetLog(state.Index, &own)
	if errors.Is(err, raft.ErrLogNotFound) || (err == nil && own.Term != state.Term) {
		return f.log.DeleteRange(first, state.Index)
	}
	return err
}

// trimBelowGap applies the rule of trimmingFSM before raft starts, in case a crash or an earlier release left it undone. Of the
// entries up to the state's last one, only those that lead to it without a gap are known to be committed. The state has every
// committed change among the others. checkLeadsTo has already refused a log with another entry in the place of that last one.
func trimBelowGap(log carefulLog, machine *fsm.FSM) error {
	state, err := machine.Store.Flushed()
	if err != nil {
		return err
	}

	held := log.entries()
	keepFrom := held.unbrokenFrom(state.Index)
	if len(held) == 0 || held.first() >= keepFrom {
		return nil
	}

	// The process may have died just after it renamed the snapshot. A power cut must not bring the old state back.
	if err := store.SyncDir(log.disk.folder); err != nil {
		return err
	}
	return log.DeleteRange(held.first(), keepFrom-1)
}

// skipApplied checks a request against the state if the log lacks the request's previous entry, which raft would refuse.
//
// If the request names the last applied entry, by index and term, the leader's history is this node's up to there. That is all
// that raft's own check proves, and it stays true while the request waits, because the entry is committed. So the request
// continues after that entry, without a previous entry to check. Raft still checks the leader's term and the remaining entries.
func (n *Node) skipApplied(request *raft.AppendEntriesRequest) {
	if n.log.entries().has(max(request.PrevLogEntry, 1)) {
		return
	}

	state, err := n.config.FSM.Store.Meta()
	if err != nil || state.Index == 0 {
		return
	}

	applied := entryID{state.Term, state.Index}
	skip := 1 + slices.IndexFunc(request.Entries, func(e *raft.Log) bool { return entryID{e.Term, e.Index} == applied })
	if skip == 0 && (entryID{request.PrevLogTerm, request.PrevLogEntry}) != applied {
		return
	}

	request.PrevLogEntry, request.PrevLogTerm, request.Entries = 0, 0, request.Entries[skip:]

	// Any entries in the log after those of the request may be stale, and must not count as committed.
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, state.Index+uint64(len(request.Entries)))
}
