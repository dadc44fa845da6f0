//go:build clusters

package cluster

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/test/simnet"
	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

// slowVotes needs a second to store a term.
type slowVotes struct{ *raft.InmemStore }

func (s slowVotes) SetUint64(key []byte, value uint64) error {
	time.Sleep(time.Second)
	return s.InmemStore.SetUint64(key, value)
}

type simulatedStream struct {
	net.Listener
	dial func(context.Context, string) (net.Conn, error)
}

func (s simulatedStream) Dial(to raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return s.dial(context.Background(), string(to))
}

func TestHeartbeatDoesNotUndoTheTermOfAVote(t *testing.T) {
	simnet.Run(t, func(t *testing.T, network *simnet.Network) {
		listen := func(host string) *raft.NetworkTransport {
			l, err := network.Listen("tcp", host+":7400")
			if err != nil {
				t.Fatal(err)
			}
			transport := raft.NewNetworkTransport(simulatedStream{l, network.Dialer(host)}, 0, time.Minute, io.Discard)
			t.Cleanup(func() { _ = transport.Close() })
			return transport
		}
		others, voter, m := listen("192.0.2.1"), listen("192.0.2.2"), new(members)
		config, log := raft.DefaultConfig(), raft.NewInmemStore()
		config.LocalID, config.LogOutput = "voter", io.Discard
		transport := raftTransport{
			heartbeatTransport: trackHeartbeats(voter),
			inbox:              newRaftInbox(m, voter.Consumer(), func(*raft.AppendEntriesRequest) {}, 0, t.Context().Done()),
		}
		r, err := raft.NewRaft(config, new(raft.MockFSM), log, slowVotes{log}, raft.NewInmemSnapshotStore(), transport)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Shutdown()
		m.raft.Store(r)

		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, Addr: []byte(others.LocalAddr())}
		var vote raft.RequestVoteResponse
		voted := make(chan error, 1)
		go func() {
			voted <- others.RequestVote("voter", voter.LocalAddr(), &raft.RequestVoteRequest{RPCHeader: header, Term: 3}, &vote)
		}()
		time.Sleep(time.Second / 2)
		var heard raft.AppendEntriesResponse
		if err := others.AppendEntries("voter", voter.LocalAddr(), &raft.AppendEntriesRequest{RPCHeader: header, Term: 2}, &heard); err != nil {
			t.Fatal(err)
		}
		if err := <-voted; err != nil || !vote.Granted {
			t.Fatalf("no vote: %v", err)
		}
		if heard.Success || r.CurrentTerm() != 3 {
			t.Errorf("after its vote in term 3, the node is in term %d, and follows the old leader: %t", r.CurrentTerm(), heard.Success)
		}
	})
}

func TestRestartedNodeKeepsItsLoyalty(t *testing.T) {
	const heartbeatTimeout = time.Second
	for name, c := range map[string]struct {
		request any
		waits   time.Duration
	}{
		"a vote":                {&raft.RequestVoteRequest{Term: 5}, heartbeatTimeout},
		"a hand-over":           {&raft.RequestVoteRequest{Term: 5, LeadershipTransfer: true}, 0},
		"a new cluster's vote":  {&raft.RequestVoteRequest{Term: 2}, 0},
		"entries of the leader": {&raft.AppendEntriesRequest{Term: 4}, 0},
	} {
		virtualtime.Test(t, func(t *testing.T) {
			network, started := make(chan raft.RPC), time.Now()
			in := newRaftInbox(new(members), network, func(*raft.AppendEntriesRequest) {}, heartbeatTimeout, t.Context().Done())

			network <- raft.RPC{Command: c.request}
			<-in.rpcs
			if waited := time.Since(started); waited != c.waits {
				t.Errorf("%s waited for %s, want %s", name, waited, c.waits)
			}
		})
	}
}
