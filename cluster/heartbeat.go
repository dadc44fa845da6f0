package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

// heartbeatTransport knows whether raft is handling a heartbeat. Raft's shutdown does not wait for these, and raft panics if one
// of them brings a new term after the log was closed.
type heartbeatTransport struct {
	*raft.NetworkTransport
	// heartbeats is held for reading while raft handles a heartbeat.
	heartbeats *sync.RWMutex
}

func trackHeartbeats(t *raft.NetworkTransport) heartbeatTransport {
	return heartbeatTransport{t, new(sync.RWMutex)}
}

// SetHeartbeatHandler implements raft.Transport.
func (t heartbeatTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.heartbeats.RLock()
		defer t.heartbeats.RUnlock()
		handle(rpc)
	})
}

// closeAfterHeartbeats closes the transport when no heartbeat is being handled. Call it between raft's shutdown and closing the log.
func (t heartbeatTransport) closeAfterHeartbeats() error {
	t.heartbeats.Lock()
	defer t.heartbeats.Unlock()
	return t.Close()
}
