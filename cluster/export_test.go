//go:build clusters

package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

// FirstLogIndex tells tests how far the log was cut.
func (n *Node) FirstLogIndex(t *testing.T) uint64 {
	t.Helper()
	first, err := n.log.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// Raft lets tests bypass the checks that the node makes before it calls the library.
func (n *Node) Raft() *raft.Raft { return n.members.raft.Load() }

// ExpireHeartbeatTimer is what hastens the first election.
var ExpireHeartbeatTimer = expireHeartbeatTimer

// MayHoldLease tells whether this node would grant a lease to the member.
func (n *Node) MayHoldLease(nodeID string) bool { return n.leases.admitted(nodeID) }

// BootTime is the clock of leases.
func BootTime() time.Duration { return bootTime() }

// MaxPending is how many callers may wait for a change on one node.
const MaxPending = maxPending

// Receive gives the node an entry as another member would that takes it for the leader.
func (n *Node) Receive(ctx context.Context, entry []byte) error {
	_, err := n.proposer.receive(ctx, caller{nodeID: n.self.nodeID}, applyRequest{Entry: entry})
	return err
}

// WaitApplied waits for an entry without asking the leader.
func (n *Node) WaitApplied(ctx context.Context, index uint64) error {
	return n.config.FSM.WaitApplied(ctx, index)
}

// ProposeEntry carries an entry that was put together by hand.
func (n *Node) ProposeEntry(ctx context.Context, data []byte, needs uint64) error {
	_, err := n.proposer.submit(ctx, entry{data: data, needs: needs})
	return err
}

// Stranger is somebody who holds a secret and makes certificates of his own.
type Stranger struct {
	mux    *mux
	client *rpcClient
}

// NewStranger makes one who claims to be that node.
func NewStranger(t *testing.T, s secret.ClusterSecret, clusterID, nodeID string) *Stranger {
	t.Helper()
	id, err := newIdentity(nodeID, clusterID, "", s, nil, &members{})
	if err != nil {
		t.Fatal(err)
	}
	m := &mux{identity: id, dialRaw: dialTCP, ctx: t.Context(), open: map[*peerConn]struct{}{}}
	return &Stranger{m, newRPCClient(m)}
}

// Dial returns a connection on which the other end has accepted the handshake, as far as this end
// can know.
func (s *Stranger) Dial(ctx context.Context, protocol, address string) (net.Conn, error) {
	return s.mux.dial(ctx, protocol, address, "")
}

// Call asks a node for something.
func (s *Stranger) Call(ctx context.Context, address, path string, request, reply any) error {
	return s.client.call(ctx, target{address: address}, path, request, reply)
}

// WriteBroken writes to a log whose file is gone from under it, in every way that raft does, and returns
// what each came to.
func WriteBroken(t *testing.T, fatal func(error)) map[string]error {
	t.Helper()
	dir := t.TempDir()
	log, err := openLog(filepath.Join(dir, "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}

	d := &disk{
		folder: dir,
		logger: slog.New(slog.DiscardHandler),
		closed: make(chan struct{}),
		stuck:  func() bool { return false },
	}

	l := carefulLog{log, d, fatal}
	return map[string]error{
		"an entry": l.StoreLog(&raft.Log{Index: 1}), "a vote": l.Set([]byte("vote"), []byte("x")),
		"a term": l.SetUint64([]byte("term"), 1), "a deletion": l.DeleteRange(1, 1),
	}
}

// SendEmptyAppend sends a member a request of an expired term, at the given address.
func (n *Node) SendEmptyAppend(name, address string) error {
	member, err := n.members.named(name)
	if err != nil {
		return err
	}
	request := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	return n.commits.send(member.ID, raft.ServerAddress(address), &request, new(raft.AppendEntriesResponse))
}

// RememberMembership returns a function after which the node seems to have applied no later membership than the present one.
func (n *Node) RememberMembership() (goBack func()) {
	present := n.members.committed.Load()
	return func() { n.members.committed.Store(present) }
}

// Greet tells the node at the address about this node's membership.
func (n *Node) Greet(ctx context.Context, address string) { _, _ = n.greetMember(ctx, address) }

// PlantMember writes the files of a stopped member whose log has the founders' configuration, and then these entries.
// It returns the whole log.
func PlantMember(t *testing.T, folder, name string, founders []Peer, entries []*raft.Log) []*raft.Log {
	t.Helper()
	const id = "01900000-0000-7000-8000-000000000000"
	var members raft.Configuration
	for _, p := range founders {
		server := raft.Server{ID: raft.ServerID(p.Name + "." + id), Address: raft.ServerAddress(p.Address)}
		members.Servers = append(members.Servers, server)
	}

	first := &raft.Log{Index: 1, Term: firstTerm, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}
	entries = append([]*raft.Log{first}, entries...)
	seed := Seed{clusterID: id, name: name, nodeID: name + "." + id}
	if err := seed.writeFolder(folder, func(log *raftLog) error {
		return errors.Join(log.SetUint64(currentTerm, entries[len(entries)-1].Term), log.StoreLogs(entries))
	}, func() error { return nil }); err != nil {
		t.Fatal(err)
	}
	return entries
}
