//go:build clusters

package cluster

import (
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestClosingWaitsForHeartbeats(t *testing.T) {
	listen := func() *raft.NetworkTransport {
		network, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = network.Close() })
		return network
	}

	leader, follower := listen(), trackHeartbeats(listen())
	began := make(chan struct{})
	var handled atomic.Bool
	follower.SetHeartbeatHandler(func(rpc raft.RPC) {
		close(began)
		for !follower.IsShutdown() && follower.heartbeats.TryRLock() { // until the closing waits, or has not waited
			follower.heartbeats.RUnlock()
			time.Sleep(time.Millisecond)
		}

		handled.Store(!follower.IsShutdown())
		rpc.Respond(&raft.AppendEntriesResponse{}, nil)
	})

	go func() {
		heartbeat := raft.AppendEntriesRequest{Term: 2, RPCHeader: raft.RPCHeader{Addr: []byte("leader")}}
		_ = leader.AppendEntries("follower", follower.LocalAddr(), &heartbeat, &raft.AppendEntriesResponse{})
	}()

	<-began

	if err := follower.closeAfterHeartbeats(); err != nil || !handled.Load() {
		t.Errorf("closing did not wait for the heartbeat (error: %v)", err)
	}
}
