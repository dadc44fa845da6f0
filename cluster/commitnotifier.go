package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
)

// commitNotifier tells followers about commits immediately. Raft only tells them with the next entries, or after Timings.Commit. That
// would delay every change made through a follower, and every revocation, which is confirmed once all members have applied it.
//
// It sends a message that raft could send itself (Ongaro, "In Search of an Understandable Consensus Algorithm", §5.3): an empty
// AppendEntries whose previous entry the follower has confirmed in the current term. The commit index never exceeds that entry, because
// the follower's later entries may be left over from another term.
//
// Rotations of refresh tokens are the most frequent entries, and usually nobody waits until a follower has applied them. So they
// cause no notice. Whoever gives a follower an index to wait for must call announce.
//
// It relies on how raft handles such a message, so TestVersionOfRaft fails when the version of raft changes. Config.NoCommitNotices
// switches it off.
type commitNotifier struct {
	members *members
	off     bool
	send    func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error
	news    chan struct{} // something was committed, or confirmed by a follower
	awaited atomic.Uint64 // the highest index that was passed to announce

	mu        sync.Mutex
	followers map[raft.ServerID]*followed
}

// followed records how far a follower's log is known to match the leader's, within one term.
type followed struct {
	address     raft.ServerAddress
	like        raft.AppendEntriesRequest // the last confirmed request, without its entries
	index, term uint64                    // of the last entry that the follower is known to have
	told        uint64                    // the highest commit index that the follower knows
	urgent      uint64                    // its later entries are all rotations
	asking      bool                      // a message is in flight
}

func newCommitNotifier(m *members, off bool) *commitNotifier {
	return &commitNotifier{members: m, off: off, news: make(chan struct{}, 1), followers: map[raft.ServerID]*followed{}}
}

// committed wakes run, because the commit index may have advanced. It never blocks.
func (a *commitNotifier) committed() {
	select {
	case a.news <- struct{}{}:
	default:
	}
}

// announce tells the followers of the commits up to index, even if they are rotations. It never blocks.
func (a *commitNotifier) announce(index uint64) {
	for old := a.awaited.Load(); old < index; old = a.awaited.Load() {
		if a.awaited.CompareAndSwap(old, index) {
			a.committed()
		}
	}
}

// needsNotice tells whether a follower has yet to learn of a commit that somebody may wait for.
func (a *commitNotifier) needsNotice(f *followed) bool {
	return max(f.urgent, a.awaited.Load()) > f.told
}

// lastUrgent returns the index of the last entry that is no rotation, or 0.
func lastUrgent(entries []*raft.Log) uint64 {
	for _, entry := range slices.Backward(entries) {
		if entry.Type != raft.LogCommand || !fsm.IsRotation(entry.Data) {
			return entry.Index
		}
	}
	return 0
}

// confirmed records a follower's progress from an AppendEntries request and its response.
func (a *commitNotifier) confirmed(id raft.ServerID, to raft.ServerAddress, sent *raft.AppendEntriesRequest, heard *raft.AppendEntriesResponse) {
	if a.off || !heard.Success || isHeartbeat(sent) { // a heartbeat says nothing of the log
		return
	}

	next := followed{address: to, like: *sent, index: sent.PrevLogEntry, term: sent.PrevLogTerm}
	next.like.Entries = nil
	if n := len(sent.Entries); n > 0 {
		next.index, next.term = sent.Entries[n-1].Index, sent.Entries[n-1].Term
	}

	next.told = min(sent.LeaderCommitIndex, next.index)
	next.urgent = lastUrgent(sent.Entries)
	earlierUrgent := sent.PrevLogEntry // unless the earlier entries are known

	a.mu.Lock()
	defer a.mu.Unlock()

	if old := a.followers[id]; old != nil {
		switch {
		case old.like.Term > sent.Term, old.like.Term == sent.Term && old.index > next.index:
			return // a later response has arrived first
		case old.like.Term == sent.Term:
			next.told = max(next.told, old.told)
			if old.index >= sent.PrevLogEntry {
				earlierUrgent = old.urgent
			}
		}

		next.asking = old.asking
	}

	next.urgent = max(next.urgent, earlierUrgent)
	a.followers[id] = &next
	if a.needsNotice(&next) {
		a.committed()
	}
}

// run sends the commit notices while this node leads.
func (a *commitNotifier) run(ctx context.Context) {
	if a.off {
		return
	}

	for {
		select {
		case <-a.news:
		case <-ctx.Done():
			return
		}

		r := a.members.raft.Load()
		if r == nil {
			continue
		}

		// The commit index must be read before the term. In that term, the commit index is then at least as high.
		commit := r.CommitIndex()
		for id, message := range a.due(commit, r.CurrentTerm()) {
			go a.tell(id, message) // ends with the connection at the latest; the next term must not wait for it
		}
	}
}

// announcement is a message for a follower.
type announcement struct {
	to      raft.ServerAddress
	request raft.AppendEntriesRequest
}

// due returns the messages for followers whose commit index is behind. Each follower has at most one in flight. A follower whose progress
// was recorded in another term may now have another leader's entries, so it is skipped until raft has checked its log again.
func (a *commitNotifier) due(commit, term uint64) map[raft.ServerID]announcement {
	all := map[raft.ServerID]announcement{}
	a.mu.Lock()
	defer a.mu.Unlock()

	for id, f := range a.followers {
		if f.like.Term != term {
			delete(a.followers, id)
			continue
		}

		upTo := min(commit, f.index)
		if f.asking || upTo <= f.told || !a.needsNotice(f) {
			continue
		}

		f.asking = true
		message := announcement{f.address, f.like}
		message.request.PrevLogEntry, message.request.PrevLogTerm, message.request.LeaderCommitIndex = f.index, f.term, upTo
		all[id] = message
	}
	return all
}

func (a *commitNotifier) tell(id raft.ServerID, m announcement) {
	var heard raft.AppendEntriesResponse
	err := a.send(id, m.to, &m.request, &heard)
	a.mu.Lock()
	defer a.mu.Unlock()

	f := a.followers[id]
	if f == nil {
		return
	}

	f.asking = false
	if err != nil || !heard.Success {
		delete(a.followers, id) // until raft has checked the follower's log again
		return
	}

	a.committed() // for what was committed meanwhile
}
