//go:build clusters

package cluster

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/store"
)

// drivenFollower is raft with a real log and state. The test is its leader, in term 3.
type drivenFollower struct {
	*Node
	t       *testing.T
	network chan raft.RPC
}

var (
	leaderHeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte("leader")}
	onlyLeader   = raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: "leader", Address: "leader"}}})
)

// newDrivenFollower calls beforeStart when the files are open and raft does not run yet.
func newDrivenFollower(t *testing.T, beforeStart ...func(drivenFollower)) drivenFollower {
	f, dir := drivenFollower{&Node{members: new(members)}, t, make(chan raft.RPC)}, t.TempDir()
	f.migration = &migration{node: f.Node}
	fatal := func(err error) { t.Error(err) }
	state, err := store.Open(filepath.Join(dir, "state.db"))
	f.check(err)
	f.config.FSM, err = fsm.New(fsm.Config{
		Store:     state,
		Committed: func([]store.Change) {},
		Restored:  func() {},
		Fatal:     fatal,
	})

	f.check(err)
	f.config.Snapshots, err = fsm.NewSnapshots(state, filepath.Join(dir, "snapshots"))
	f.check(err)
	f.log, err = openLog(filepath.Join(dir, "log.db"))
	f.check(err)

	for _, prepare := range beforeStart {
		prepare(f)
	}

	tcp, err := raft.NewTCPTransport("127.0.0.1:0", nil, 0, time.Minute, io.Discard)
	f.check(err)
	transport := raftTransport{
		heartbeatTransport: trackHeartbeats(tcp),
		inbox:              newRaftInbox(f.members, f.network, f.skipApplied, 0, t.Context().Done()),
	}

	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.TrailingLogs = "follower", io.Discard, 7
	config.NoSnapshotRestoreOnStart = true
	d := &disk{folder: dir, logger: slog.New(slog.DiscardHandler), stuck: func() bool { return false }}
	r, err := startRaft(config, f.config.FSM, historyGuard{carefulLog{f.log, d, fatal}, f.Node}, f.config.Snapshots, transport, nil)
	f.check(err)
	f.members.raft.Store(r)
	t.Cleanup(func() {
		f.check(errors.Join(r.Shutdown().Error(), f.damage(), f.log.Close(), state.Close()))
		_, _, err := inspectLog(f.log.path)
		f.check(err)
	})
	return f
}

func (f drivenFollower) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f drivenFollower) call(command any, body io.Reader) any {
	replies := make(chan raft.RPCResponse, 1)
	f.network <- raft.RPC{Command: command, Reader: body, RespChan: replies}
	reply := <-replies
	f.check(reply.Error)
	return reply.Response
}

// send sends the entries after prev up to last, all in the term of last, and waits until the committed ones are applied.
func (f drivenFollower) send(prev, last entryID, commit uint64, wantAccepted bool) {
	f.t.Helper()
	request := &raft.AppendEntriesRequest{
		RPCHeader:         leaderHeader,
		Term:              3,
		PrevLogEntry:      prev.index,
		PrevLogTerm:       prev.term,
		LeaderCommitIndex: commit,
	}
	for index := prev.index + 1; index <= last.index; index++ {
		request.Entries = append(request.Entries, &raft.Log{
			Index: index,
			Term:  last.term,
			Type:  raft.LogConfiguration,
			Data:  onlyLeader,
		})
	}

	if reply, _ := f.call(request, nil).(*raft.AppendEntriesResponse); reply.Success != wantAccepted {
		f.t.Fatalf("entries after %v up to %v accepted: %t", prev, last, reply.Success)
	}

	f.awaitApplied()
}

func (f drivenFollower) awaitApplied() {
	f.t.Helper()
	for deadline := time.Now().Add(time.Minute); f.Applied() < f.members.raft.Load().AppliedIndex(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			f.t.Fatal("the committed entries were not applied")
		}
	}
}

func (f drivenFollower) install(last entryID) {
	meta, data, err := f.config.Snapshots.OpenLive()
	f.check(err)
	f.call(&raft.InstallSnapshotRequest{
		RPCHeader:          leaderHeader,
		SnapshotVersion:    meta.Version,
		Term:               3,
		Size:               meta.Size,
		LastLogIndex:       last.index,
		LastLogTerm:        last.term,
		Configuration:      onlyLeader,
		ConfigurationIndex: 1,
	}, data)

	f.check(data.Close())
}

func (f drivenFollower) expect(applied entryID, held ...Span) {
	f.t.Helper()
	state, err := f.config.FSM.Store.Meta()
	if got := (entryID{state.Term, state.Index}); err != nil || got != applied || !slices.Equal(f.log.entries(), held) {
		f.t.Errorf("applied %v with entries %v, want %v with %v: %v", got, f.log.entries(), applied, held, err)
	}
}

func TestFollowerContinuesAfterSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		logEnd entryID
		first  uint64 // of the entries that are left
	}{
		"stale entries beyond it": {entryID{1, 14}, 11},
		"stale entries up to it":  {entryID{1, 10}, 11},
		"stale entries before it": {entryID{1, 8}, 11},
		"matching entries":        {entryID{2, 10}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			f, snapshot, next := newDrivenFollower(t), entryID{2, 10}, entryID{3, 11}
			f.send(entryID{}, c.logEnd, 2, true)
			f.install(snapshot)
			f.send(entryID{3, 10}, next, 11, false)
			f.send(snapshot, snapshot, 11, true) // must not commit the stale entry 11
			f.send(snapshot, next, 11, true)
			f.expect(next, Span{c.first, 11})
		})
	}
}

func TestFollowerCompactsAfterLostReply(t *testing.T) {
	f := newDrivenFollower(t)
	f.send(entryID{}, entryID{2, 6}, 5, true)
	f.check(errors.Join(f.config.FSM.Store.Flush(), f.CompactLog(5, func() error { return nil })))
	f.send(entryID{2, 2}, entryID{3, 7}, 7, false) // another history
	f.send(entryID{2, 2}, entryID{2, 7}, 7, true)
	f.expect(entryID{2, 7}, Span{5, 7})
}

// entriesOf returns an entry for each digit, which is its term, from index 1 on. A dot is a missing entry.
func entriesOf(terms string) (entries []*raft.Log) {
	for i, term := range terms {
		if term != '.' {
			entries = append(entries, &raft.Log{
				Index: uint64(i + 1),
				Term:  uint64(term - '0'),
				Type:  raft.LogConfiguration,
				Data:  onlyLeader,
			})
		}
	}
	return entries
}

// plant writes a log and a state that need not belong together.
func (f drivenFollower) plant(terms string, applied entryID) {
	f.config.FSM.Apply(&raft.Log{Index: applied.index, Term: applied.term, Type: raft.LogConfiguration, Data: onlyLeader})
	noError(f.t, f.config.FSM.Store.Flush(), f.log.SetUint64(currentTerm, 3), f.log.StoreLogs(entriesOf(terms)))
}

func TestStartDiscardsEntriesBelowAGap(t *testing.T) {
	for name, c := range map[string]struct {
		log           string
		applied, last entryID
		left          spans
	}{
		"crash after a snapshot":  {"111", entryID{2, 4}, entryID{2, 4}, nil},
		"unapplied later entries": {"111.22", entryID{2, 4}, entryID{2, 6}, spans{{5, 6}}},
		"applied later entries":   {"111.222", entryID{2, 6}, entryID{2, 7}, spans{{5, 7}}},
		"two snapshots":           {".11.2..33", entryID{3, 9}, entryID{3, 9}, spans{{8, 9}}},
		"crash after the second":  {"111.22", entryID{3, 9}, entryID{3, 9}, nil},
		"whole log":               {"1122", entryID{2, 3}, entryID{2, 4}, spans{{1, 4}}},
		"log after the state":     {"...22", entryID{2, 3}, entryID{2, 5}, spans{{4, 5}}},
		"state to be rebuilt":     {"1122", entryID{}, entryID{2, 4}, spans{{1, 4}}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDrivenFollower(t, func(f drivenFollower) {
				f.plant(c.log, c.applied)
				f.check(checkStateFitsLog(&f.config, location{}, f.log))
			})

			f.expect(c.applied, c.left...)
			next := entryID{3, c.last.index + 1}
			f.send(c.last, next, next.index, true)
			f.expect(next, c.left.with(next.index)...)
		})
	}
}

// A crash after a snapshot can leave these files, but so can a state file from another history.
func TestStartRefusesALogThatContradictsTheState(t *testing.T) {
	newDrivenFollower(t, func(f drivenFollower) {
		f.plant("11111", entryID{2, 4})
		if err := checkStateFitsLog(&f.config, location{}, f.log); !errors.As(err, new(rejoinError)) {
			t.Errorf("the node does not rejoin: %v", err)
		}
	})
}

// onlyAddress sends everything to one address.
type onlyAddress struct{ address raft.ServerAddress }

func (a *onlyAddress) ServerAddr(raft.ServerID) (raft.ServerAddress, error) { return a.address, nil }

// sendInParts sends the entries after the first through a leader's transport, one in each message. It claims that more are committed.
func (f drivenFollower) sendInParts(terms string) (accepted bool) {
	self := new(onlyAddress)
	tcp, err := raft.NewTCPTransportWithConfig("127.0.0.1:0", nil, &raft.NetworkTransportConfig{
		ServerAddressProvider: self,
		Timeout:               time.Minute,
	})

	f.check(err)
	self.address = tcp.LocalAddr()
	defer tcp.Close()

	leader := raftTransport{
		heartbeatTransport: trackHeartbeats(tcp),
		aside:              func() error { return nil },
		moved:              new(whereabouts),
		replicas:           &replicas{members: new(members)},
		commits:            newCommitNotifier(nil, true),
		loyalty:            &loyalty{now: func() lease.Stamp { return 0 }},
	}

	entries := entriesOf(terms)
	for _, entry := range entries {
		entry.Data = slices.Concat(entry.Data, make([]byte, maxAppendBytes/2))
	}

	request := raft.AppendEntriesRequest{
		RPCHeader:         leaderHeader,
		Term:              3,
		PrevLogEntry:      entries[0].Index,
		PrevLogTerm:       entries[0].Term,
		Entries:           entries[1:],
		LeaderCommitIndex: 100,
	}

	var reply raft.AppendEntriesResponse
	done := make(chan error)
	go func() { done <- leader.AppendEntries("follower", tcp.LocalAddr(), &request, &reply) }()

	for {
		select {
		case rpc := <-tcp.Consumer():
			f.network <- rpc
		case err := <-done:
			f.check(err)
			f.awaitApplied()
			return reply.Success
		}
	}
}

// The follower has applied a batch up to entry 5 and compacted its log. Its reply was lost, so the leader starts again at entry 2.
func TestLargeBatchIsRepeatedAfterCompaction(t *testing.T) {
	for name, c := range map[string]struct {
		follower, leader string
		accepted         bool
		applied          entryID
		last             uint64
	}{
		"all parts had arrived":   {"11122", "11122", true, entryID{2, 5}, 5},
		"some parts had arrived":  {"111222", "11122233", true, entryID{3, 8}, 8},
		"entries after the batch": {"1112222", "111222", true, entryID{2, 6}, 7},
		"another history":         {"11122", "1113333", false, entryID{2, 5}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			f := newDrivenFollower(t, func(f drivenFollower) { f.plant(c.follower, entryID{2, 5}) })
			f.check(f.CompactLog(5, func() error { return nil }))
			if accepted := f.sendInParts(c.leader); accepted != c.accepted {
				t.Errorf("accepted: %t", accepted)
			}
			f.expect(c.applied, Span{5, c.last})
		})
	}
}
