package testnode

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
)

// errAlone refuses every change of the members.
var errAlone = iam.Errorf(iam.Conflict, "This test node has no cluster.")

// Log is a cluster of one node that always leads: it numbers the commands and applies them at once. It implements node.Log
// and engine.Cluster.
type Log struct {
	machine   *fsm.FSM
	name      string
	nodeID    string
	clusterID string
	catchUps  atomic.Int64

	mu      sync.Mutex
	failure error
	receipt fsm.Receipt // of each revocation, apart from its index
}

func newLog(name string, machine *fsm.FSM) *Log {
	return &Log{
		machine:   machine,
		name:      name,
		nodeID:    iam.NewID().String(),
		clusterID: iam.NewID().String(),
		receipt:   fsm.Receipt{Confirmed: 1, Members: 1},
	}
}

// Propose applies a command. It ignores deadlines, so that a busy machine fails no test: see FailWith.
func (l *Log) Propose(_ context.Context, origin fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.failure != nil {
		return fsm.Result{}, l.failure
	}
	if origin.RequestID.IsZero() {
		origin.RequestID = iam.NewID()
	}

	entry, err := fsm.Encode(origin, l.Now(), cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	response := l.machine.Apply(&raft.Log{Index: l.Applied() + 1, Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Response)
	if response.Refusal != nil {
		return fsm.Result{}, response.Refusal
	}

	if response.Revokes {
		response.Result.Receipt = l.newReceipt()
		origin.Receipts.Add(response.Result.Receipt)
	}
	return response.Result, nil
}

// AwaitRevocation waits for nobody.
func (l *Log) AwaitRevocation(context.Context) (*fsm.Receipt, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newReceipt(), nil
}

func (l *Log) newReceipt() *fsm.Receipt {
	receipt := l.receipt
	receipt.Index = l.Applied()
	return &receipt
}

// FailWith makes Propose return err instead of applying commands, until it is called with nil.
func (l *Log) FailWith(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
}

// ConfirmWith sets the receipt of later revocations, apart from its index.
func (l *Log) ConfirmWith(receipt fsm.Receipt) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.receipt = receipt
}

// ReadIndex only counts the call.
func (l *Log) ReadIndex(context.Context) error {
	l.catchUps.Add(1)
	return nil
}

// CatchUps returns the number of calls of ReadIndex. In a cluster, each is a round trip to the leader.
func (l *Log) CatchUps() int64 { return l.catchUps.Load() }

// Leased always finds a lease.
func (l *Log) Leased() (lease.Reading, bool) {
	return lease.Reading{Index: l.Applied(), Day: l.Now().Sub(0)}, true
}

// Read never waits.
func (l *Log) Read(context.Context, lease.Consistency) (lease.Reading, error) {
	reading, _ := l.Leased()
	return reading, nil
}

// Status lists the one node.
func (l *Log) Status(context.Context) api.Cluster {
	self := api.Node{Name: l.name, ID: l.nodeID, State: "alive"}
	return api.Cluster{ClusterID: l.clusterID, Leader: l.name, Term: 1, Nodes: []api.Node{self}}
}

// Now is the machine's time.
func (l *Log) Now() iam.Time { return iam.Now() }

// Applied is the index of the last command.
func (l *Log) Applied() uint64 { return l.machine.Applied() }

// AgreedVersion is the command version of this program.
func (l *Log) AgreedVersion(context.Context) uint64 { return fsm.Version() }

// ClusterID is random.
func (l *Log) ClusterID() string { return l.clusterID }

// Members has only this node.
func (l *Log) Members() []string { return []string{l.nodeID} }

// Addresses is empty, because the node has no cluster port.
func (l *Log) Addresses() []string { return nil }

// Role is always that of the leader.
func (l *Log) Role() string { return "leader" }

// Leader is this node's name.
func (l *Log) Leader() string { return l.name }

// Current is always true.
func (l *Log) Current() bool { return true }

// HasLease is always true.
func (l *Log) HasLease() bool { return true }

// ReadOnly is always false.
func (l *Log) ReadOnly() bool { return false }

// Trouble is always nil.
func (l *Log) Trouble() error { return nil }

// Remove refuses.
func (l *Log) Remove(context.Context, string) error { return errAlone }

// Promote refuses.
func (l *Log) Promote(context.Context, string) error { return errAlone }

// Demote refuses.
func (l *Log) Demote(context.Context, string) error { return errAlone }

// TransferTo refuses.
func (l *Log) TransferTo(context.Context, string) (string, error) { return "", errAlone }
