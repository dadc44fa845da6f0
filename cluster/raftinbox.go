package cluster

import (
	"time"

	"github.com/hashicorp/raft"
)

// raftInbox leaves every change of the term to raft's main loop. Raft 1.8.0 handles heartbeats beside that loop, and both
// compare the term before they wait for the disk. So a heartbeat could overwrite the later term of a vote. The node would then
// confirm entries of the old leader that the new leader doesn't have. On a slow disk, the window for that is seconds long.
type raftInbox struct {
	members *members
	rpcs    chan raft.RPC // read by the main loop
	closed  <-chan struct{}

	loyalUntil time.Time // see untilMayVote
}

// newRaftInbox passes on the messages from the network until closed is closed. prepare may change a request before raft sees it.
func newRaftInbox(
	m *members, network <-chan raft.RPC, prepare func(*raft.AppendEntriesRequest), heartbeatTimeout time.Duration,
	closed <-chan struct{},
) raftInbox {
	in := raftInbox{m, make(chan raft.RPC), closed, time.Now().Add(heartbeatTimeout)}
	go func() {
		for {
			select {
			case rpc := <-network:
				if request, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
					prepare(request)
				}

				if delay := in.untilMayVote(rpc); delay > 0 {
					time.AfterFunc(delay, func() { in.deliver(rpc) })
				} else {
					in.deliver(rpc)
				}
			case <-closed:
				return
			}
		}
	}()
	return in
}

// untilMayVote returns how long a request for a vote must wait. Just before it started, this node may have confirmed a
// heartbeat, which raft forgets. That leader still relies on the node's loyalty.
func (in raftInbox) untilMayVote(rpc raft.RPC) time.Duration {
	const firstElection = 2 // a cluster is formed in term 1
	if vote, ok := rpc.Command.(*raft.RequestVoteRequest); !ok || vote.LeadershipTransfer || vote.Term <= firstElection {
		return 0
	}
	return time.Until(in.loyalUntil)
}

func (in raftInbox) deliver(rpc raft.RPC) {
	select {
	case in.rpcs <- rpc:
	case <-in.closed:
	}
}

// routeHeartbeat calls atOnce for a heartbeat that changes neither the term nor the role, and queues any other for the
// main loop. Ordinary heartbeats must not wait behind that loop's writes, or a leader would step down whenever its
// followers' disks are busy.
func (in raftInbox) routeHeartbeat(rpc raft.RPC, atOnce func(raft.RPC)) {
	r := in.members.raft.Load()
	heartbeat, ok := rpc.Command.(*raft.AppendEntriesRequest)
	switch {
	case r == nil || !ok:
	case heartbeat.Term > r.CurrentTerm():
		in.members.heardTerm.Store(heartbeat.Term)
	case r.State() == raft.Follower:
		atOnce(rpc)
		return
	}

	in.deliver(rpc)
}

// Consumer implements raft.Transport.
func (t raftTransport) Consumer() <-chan raft.RPC { return t.inbox.rpcs }

// SetHeartbeatHandler implements raft.Transport.
func (t raftTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.heartbeatTransport.SetHeartbeatHandler(func(rpc raft.RPC) { t.inbox.routeHeartbeat(rpc, handle) })
}
