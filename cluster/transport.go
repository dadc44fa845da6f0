package cluster

import (
	"cmp"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
)

// raftTransport carries Raft over the cluster port. It embeds the concrete transport, because the interface would hide its support for
// pre-vote, and raft would silently disable that.
type raftTransport struct {
	heartbeatTransport
	inbox raftInbox
	// trouble returns an error if this node cannot work as leader. The transport then sends nothing: raft's main loop may be stuck, and
	// heartbeats, which bypass that loop, would keep a stalled leader in office.
	trouble  func() error
	aside    func() error // like trouble, but nil if the others cannot continue without this node
	moved    *whereabouts
	commits  *commitNotifier
	loyalty  *loyalty
	replicas *replicas
}

// errSettling is returned to raft, which then retries.
var errSettling = errors.New("the peer's address is being changed, so the leader will send it the log entries later")

// appendInParts sends a request in several messages, each of which raft could have sent itself. Raft limits a batch
// only by its number of entries, and allows it a fixed time. Over a slow link, a large batch would therefore always
// fail.
func (t raftTransport) appendInParts(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	rest := *args
	for {
		count := entriesPerMessage(rest.Entries)
		if count == len(rest.Entries) {
			return t.appendPart(id, to, &rest, resp)
		}

		part, last := rest, rest.Entries[count-1]

		// The follower's entries after this part may be left over from another term, and must not count as committed.
		part.Entries, part.LeaderCommitIndex = rest.Entries[:count], min(rest.LeaderCommitIndex, last.Index)
		if err := t.appendPart(id, to, &part, resp); err != nil {
			return err
		}

		if !resp.Success {
			if resp.Term > rest.Term || resp.LastLog <= last.Index {
				return nil
			}

			// After a lost reply, the follower may have applied this part and compacted its log, so it can't check the part again.
			// Continue where its log ends. It accepts that only if it has this leader's entry there, and so all earlier ones.
			for count < len(rest.Entries) && last.Index < resp.LastLog {
				last, count = rest.Entries[count], count+1
			}

			rest.LeaderCommitIndex = min(rest.LeaderCommitIndex, rest.Entries[len(rest.Entries)-1].Index)
		}

		if resp.Success {
			t.replicas.bulkMessages.Add(1)
		}

		rest.Entries, rest.PrevLogEntry, rest.PrevLogTerm = rest.Entries[count:], last.Index, last.Term
	}
}

// entriesPerMessage is how many of the entries fit into maxAppendBytes. The first always does.
func entriesPerMessage(entries []*raft.Log) int {
	size := 0
	for i, entry := range entries {
		if size += len(entry.Data); size > maxAppendBytes && i > 0 {
			return i
		}
	}
	return len(entries)
}

func (t raftTransport) appendPart(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if err := t.aside(); err != nil {
		return err
	}
	if len(args.Entries) > 0 && t.moved.paused(string(id)) {
		return errSettling
	}

	sent := t.loyalty.now()
	if err := t.NetworkTransport.AppendEntries(id, poolKey(id, to), args, resp); err != nil {
		return err
	}

	if resp.Success && isHeartbeat(args) {
		t.loyalty.acknowledged(id, args.Term, sent)
	}
	t.commits.confirmed(id, to, args, resp)
	return nil
}

// RequestVote implements raft.Transport.
func (t raftTransport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if err := t.trouble(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestVote(id, poolKey(id, to), args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t raftTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.trouble(); err != nil {
		return err
	}
	return t.NetworkTransport.RequestPreVote(id, poolKey(id, to), args, resp)
}

// TimeoutNow implements raft.Transport. Raft refuses all entries until it returns, so it must not wait long for a successor that has
// just failed. Raft does not read the response.
func (t raftTransport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	t.loyalty.suspendForTransfer()

	sent := make(chan error, 1)
	go func() { sent <- t.NetworkTransport.TimeoutNow(id, poolKey(id, to), args, new(raft.TimeoutNowResponse)) }()
	select {
	case err := <-sent:
		return err
	case <-time.After(stepDownTimeout):
		return context.DeadlineExceeded
	}
}

// newRaftTransport creates the transport with pipelining turned off. In raft 1.8.0, a pipeline's reader gives up after
// a refusal or a newer term, and the pipeline can then block forever on delivering a response. The follower gets
// heartbeats but no entries until the leader restarts, and Shutdown never returns (raft #612).
func newRaftTransport(n *Node, logger hclog.Logger) raftTransport {
	m := n.mux
	t := raftTransport{
		moved:    &n.members.moved,
		commits:  n.commits,
		loyalty:  n.leases.loyalty,
		replicas: n.replicas,
		heartbeatTransport: trackHeartbeats(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: &raftStream{
				queue:     m.queues[protocolRaft],
				mux:       m,
				advertise: n.self.advertise,
				maySend:   n.compareListsBeforeLeading,
			},
			MaxPool:                 3,
			Timeout:                 raftIOTimeout,
			Logger:                  logger,
			MaxRPCsInFlight:         1, // no pipelining; see above
			MsgpackUseNewTimeFormat: true,
		})),
	}

	t.inbox = newRaftInbox(n.members, t.NetworkTransport.Consumer(), n.skipApplied, n.config.Timings.Heartbeat, m.ctx.Done())
	t.trouble = func() error {
		return cmp.Or(n.disk.stalled(), n.checkup.aside(), n.watchdog.aside(), n.applying.trouble())
	}

	t.aside = func() error { return cmp.Or(n.disk.aside(), n.checkup.aside(), n.watchdog.aside()) }
	n.commits.send = t.appendPart
	return t
}

// raftStream implements raft.StreamLayer. Its address is the advertised one, which may be a host name. Raft's own TCP
// layer requires an IP address, which a container does not keep.
type raftStream struct {
	*queue
	mux       *mux
	advertise string
	maySend   func(ctx context.Context, address string) error
}

// Addr implements net.Listener.
func (s *raftStream) Addr() net.Addr { return name(s.advertise) }

// poolKey is the address by which raft's transport pools and dials connections. It includes the node ID, because an address can pass to
// another member. A pooled connection to the former owner would then make that node's responses count twice.
func poolKey(id raft.ServerID, address raft.ServerAddress) raft.ServerAddress {
	return address + " " + raft.ServerAddress(id)
}

// Dial implements raft.StreamLayer for the result of poolKey.
func (s *raftStream) Dial(key raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.mux.ctx, timeout)
	defer cancel()

	address, nodeID, _ := strings.Cut(string(key), " ")
	conn, err := s.mux.dial(ctx, protocolRaft, address, nodeID)
	if err != nil {
		return nil, err
	}

	// The dial comes first, because it also tells an empty machine that a member is expected there: see ExpectsMember.
	if err := s.maySend(ctx, s.mux.identity.members.whereIs(nodeID, address)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// name is an address that is not resolved before it is dialled.
type name string

// Network implements net.Addr.
func (name) Network() string { return "tcp" }

// String implements net.Addr.
func (n name) String() string { return string(n) }

// members is the membership as raft knows it. It is empty until raft runs and has a configuration.
type members struct {
	// resuming means that this node has a configuration on disk. Until raft has read it, the node accepts no peer as a member, and must not
	// be mistaken for an empty node.
	resuming  bool
	raft      atomic.Pointer[raft.Raft]
	moved     whereabouts
	committed atomic.Pointer[committedMembership]
	heardList atomic.Pointer[memberList] // see hearList
	// heardTerm is the term of a new leader's heartbeat. While the disk hangs, raft stays in an earlier term, with its old leader.
	heardTerm atomic.Uint64
	replaying atomic.Bool // see location.Replaying
	// namedLeader is the leader that another member follows. It is kept until this node follows a leader in its own configuration.
	namedLeader atomic.Pointer[string]
}

func (m *members) isNamedLeader(nodeID string) bool {
	named := m.namedLeader.Load()
	return named != nil && *named == nodeID
}

func (m *members) servers() []raft.Server {
	r := m.raft.Load()
	if r == nil {
		return nil
	}

	future := r.GetConfiguration() // answers at once, from memory
	if future.Error() != nil {
		return nil
	}
	return future.Configuration().Servers
}

func (m *members) empty() bool { return !m.starting() && len(m.servers()) == 0 }

// starting tells whether this node has a configuration on disk that raft has not loaded yet.
func (m *members) starting() bool { return m.resuming && m.raft.Load() == nil }

func (m *members) has(nodeID string) bool {
	_, ok := m.byID(nodeID)
	return ok
}

func (m *members) byID(nodeID string) (raft.Server, bool) {
	for _, s := range m.servers() {
		if string(s.ID) == nodeID {
			return s, true
		}
	}
	return raft.Server{}, false
}

// named returns the member with the given name, or a NotFound error.
func (m *members) named(name string) (raft.Server, error) {
	for _, s := range m.servers() {
		if nameOf(string(s.ID)) == name {
			return s, nil
		}
	}
	return raft.Server{}, iam.Errorf(iam.NotFound, "The cluster has no node of that name.")
}

func (m *members) at(address string) (raft.Server, bool) {
	for _, s := range m.servers() {
		if string(s.Address) == address {
			return s, true
		}
	}
	return raft.Server{}, false
}

// leader returns the node that leads as far as this one knows.
func (m *members) leader() (target, bool) {
	r := m.raft.Load()
	if r == nil || m.heardTerm.Load() > r.CurrentTerm() {
		return target{}, false
	}
	address, id := r.LeaderWithID()
	return target{address: string(address), nodeID: string(id)}, id != "" && address != ""
}

// leads tells whether this node believes that it leads.
func (m *members) leads() bool {
	r := m.raft.Load()
	return r != nil && r.State() == raft.Leader && m.heardTerm.Load() <= r.CurrentTerm()
}

// newNodeID returns the ID for a node with an empty disk. It contains the name, so that people and the leader can
// recognize the node in the log, and a UUID, so that a node that has lost its disk counts as a different node.
func newNodeID(name string) string { return name + "." + iam.NewID().String() }

// nameOf returns the name inside a node id.
func nameOf(nodeID string) string { return iam.NodeName(nodeID) }
