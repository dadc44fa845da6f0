package cluster

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A cluster is formed by the node with the lowest name in the initial list. That node waits until every node in the
// list has answered that it is empty and has the same list. It then generates the cluster ID, and stores it with the
// founders and their reported node IDs before it tells any other node. The others adopt that decision unchanged, and
// each stores it before its first vote.
//
// The first configuration holds all founders, instead of growing from one node, so that no write is acknowledged while only one disk has
// it. This is safe because a node id only ever adopts one cluster: of two competing clusters at most one gets a majority, and all its
// members start with the same first log entry. A node that loses its disk meanwhile returns under a new id, and joins normally.

const greetTimeout = 2 * time.Second

// greeting is the request that a node sends while it looks for its cluster.
type greeting struct {
	Name   string `cbor:"1,keyasint"`
	NodeID string `cbor:"2,keyasint"`
	List   []Peer `cbor:"3,keyasint,omitempty"` // its initial list, as long as it has no cluster
	// Address is the sender's current address, which may differ from the one in the Raft configuration; see moved.go.
	Address string `cbor:"4,keyasint,omitempty"`

	Committed memberList `cbor:"814,keyasint,omitzero"`
}

// introduction is the reply to a greeting. It describes the node that answers.
type introduction struct {
	Name      string   `cbor:"1,keyasint"`
	NodeID    string   `cbor:"2,keyasint"`
	Address   string   `cbor:"3,keyasint"`
	ClusterID string   `cbor:"4,keyasint,omitempty"` // once it has a configuration
	List      []Peer   `cbor:"6,keyasint,omitempty"` // the initial list that it was given
	Founders  []server `cbor:"7,keyasint,omitempty"` // the cluster's first members, if known
	Member    bool     `cbor:"8,keyasint,omitempty"` // its configuration includes the caller
	Leader    string   `cbor:"9,keyasint,omitempty"` // the node id of the leader that it follows
	Members   []server `cbor:"20,keyasint,omitempty"`

	Replaces   string     `cbor:"810,keyasint,omitempty"` // see location
	Recoveries recoveries `cbor:"811,keyasint,omitempty"`
	RestoredAt uint64     `cbor:"812,keyasint,omitempty"` // the first log index after the cluster's last restore
	// Unproven says that the caller is no Member, but may turn out to be one. See provesRemoval.
	Unproven bool `cbor:"813,keyasint,omitempty"`
	// Committed lets the caller tell whose membership is newer. See rollback.go.
	Committed memberList `cbor:"814,keyasint,omitzero"`
	// Machine is only for callers that are no nodes, such as keystone init.
	Machine MachineStatus `cbor:"1600,keyasint,omitzero"`
}

// self is what a node knows about itself while it looks for its cluster.
type self struct {
	config    *Config
	advertise string
	nodeID    string
	dir       *dataDir
	identity  *identity
	members   *members
	// dispute is a configuration conflict found in another node's greeting. That node stops when it reads the reply, so this node would
	// otherwise wait for it forever.
	dispute atomic.Pointer[error]
	// calledBy is the address of the last member of a cluster that greeted this node while it had no data. See callback.go.
	calledBy atomic.Pointer[string]
}

func (s *self) introduce(_ context.Context, from caller, g greeting) (introduction, error) {
	if from.nodeID == g.NodeID {
		s.members.note(g.NodeID, g.Address)
	}

	forming := s.members.empty()
	if forming && from.clusterID != "" && g.Address != "" && !s.dir.now().Joined {
		s.calledBy.Store(&g.Address)
	}
	if forming && g.Name == s.config.Name && g.NodeID != s.nodeID {
		err := fmt.Errorf("two nodes are called %q: this node, and a node that has just contacted it. Give each node its own name", g.Name)
		s.dispute.Store(&err)
	}

	if forming && len(g.List) > 0 && len(s.config.Initial) > 0 {
		if err := s.compareLists(g.Name, g.List); err != nil {
			s.dispute.Store(&err)
		}
	}

	i := introduction{
		Name:    s.config.Name,
		NodeID:  s.nodeID,
		Address: s.advertise,
		List:    s.config.Initial,
		Member:  s.members.has(from.nodeID),
	}
	if !forming {
		p := s.dir.now()
		i.ClusterID, i.Founders = p.ClusterID, p.Initial
		i.Replaces, i.Recoveries = p.Replaces, p.Recoveries
		if !i.Member {
			i.RestoredAt = s.restoredAt()
			i.Unproven = !s.provesRemoval(from.nodeID)
		}

		i.Committed = s.members.committedList()
		for _, m := range s.members.servers() {
			i.Members = append(i.Members, server{ID: string(m.ID), Address: string(m.Address)})
		}
	}

	if leader, ok := s.members.leader(); ok {
		i.Leader = leader.nodeID
	}
	if g.NodeID == "" && s.config.Machine != nil {
		i.Machine = s.config.Machine()
	}
	return i, nil
}

func listHash(list []Peer) []byte {
	sum := sha256.Sum256(store.Encode(list))
	return sum[:]
}

// bootstrapper brings a node without data into a cluster.
type bootstrapper struct {
	*self
	client *rpcClient
	logger *slog.Logger
	// open starts raft with the founders as the first configuration. Without founders, the leader sends one.
	open func(founders []server) error
	said repetition

	founded bool // this node has created the cluster in this run
}

// found is a node that has answered a greeting.
type found struct {
	peer  Peer // as configured; the name is empty for an address to join
	intro introduction
}

// run returns when this node is in a cluster, or with an error that a retry cannot fix.
func (f *bootstrapper) run(ctx context.Context) error {
	if err := f.awaitCallBack(ctx); err != nil {
		return err
	}

	for {
		answers, missing, err := f.greetAll(ctx)
		if err != nil {
			return err
		}

		if dispute := f.dispute.Load(); dispute != nil {
			return *dispute
		}

		done, err := f.decide(ctx, answers, missing)
		if done || err != nil {
			return err
		}

		if !f.said.recently("waits") {
			f.logger.Info("waiting for the other nodes", "missing", missing)
		}
		if !waitFor(ctx, jitter(f.config.Timings.Retry)) {
			return ctx.Err()
		}
	}
}

func jitter(d time.Duration) time.Duration {
	return d/2 + rand.N(d) //nolint:gosec // spreads retries, protects nothing
}

// others returns the peers that this node was told of, without itself.
func (s *self) others() []Peer {
	var out []Peer
	for _, p := range s.config.Initial {
		if p.Name != s.config.Name {
			out = append(out, p)
		}
	}

	for _, address := range s.config.Join {
		if address != s.advertise && !slices.ContainsFunc(out, func(p Peer) bool { return p.Address == address }) {
			out = append(out, Peer{Address: address})
		}
	}

	if address := s.calledBy.Load(); address != nil && len(out) == 0 {
		out = append(out, Peer{Address: *address})
	}
	return out
}

// greetAll greets all other peers concurrently. missing lists the addresses that gave no answer, each with the reason.
func (f *bootstrapper) greetAll(ctx context.Context) (answers []found, missing []string, err error) {
	others := f.others()
	type outcome struct {
		found
		err error
	}

	results := make(chan outcome, len(others))
	for _, p := range others {
		go func() {
			ctx, cancel := f.client.withTimeout(ctx, p.Address, greetTimeout)
			defer cancel()
			intro, err := f.greet(ctx, p.Address)
			results <- outcome{found{p, intro}, err}
		}()
	}

	for range others {
		o := <-results
		switch {
		case errors.Is(o.err, errForeignSecret) || errors.Is(o.err, errOtherCluster):
			return nil, nil, o.err
		case o.err != nil:
			missing = append(missing, fmt.Sprintf("%s (%v)", o.peer.Address, o.err))
		default:
			answers = append(answers, o.found)
		}
	}

	slices.Sort(missing)
	return answers, missing, nil
}

func (f *bootstrapper) greet(ctx context.Context, address string) (introduction, error) {
	var intro introduction
	g := greeting{Name: f.config.Name, NodeID: f.nodeID, Address: f.advertise, Committed: f.members.committedList()}
	if f.members.empty() {
		g.List = f.config.Initial
	}

	err := f.client.call(ctx, target{address: address}, "/hello", g, &intro)
	if err == nil {
		f.hearList(caller{clusterID: intro.ClusterID, nodeID: intro.NodeID}, intro.Committed)
	}
	return intro, err
}

// decide joins or founds a cluster if the answers allow it, and tells whether it did.
func (f *bootstrapper) decide(ctx context.Context, answers []found, missing []string) (bool, error) {
	var formed *introduction
	for _, a := range answers {
		if err := f.fault(a); err != nil {
			return false, err
		}

		switch {
		case a.intro.ClusterID == "":
		case formed != nil && formed.ClusterID != a.intro.ClusterID:
			return false, fmt.Errorf("the nodes at %s and %s belong to different clusters: list only addresses of nodes in the same cluster", formed.Address, a.intro.Address)
		default:
			// Prefer the answer of a node that knows the founders.
			if formed == nil || len(formed.Founders) == 0 {
				formed = &a.intro
			}
		}
	}

	switch {
	case formed != nil:
		return true, f.enter(ctx, *formed)
	case len(missing) > 0 || !f.decides():
		return false, nil
	}
	return true, f.found(answers)
}

// decides tells whether this node is the one that founds a new cluster.
func (f *bootstrapper) decides() bool {
	if len(f.config.Initial) == 0 {
		return len(f.config.Join) == 0
	}
	return f.config.Initial[0].Name == f.config.Name
}

// fault returns an error if this node cannot form or join a cluster with the node that answered.
func (f *bootstrapper) fault(a found) error {
	i := a.intro
	switch {
	case i.NodeID == f.nodeID && a.peer.Name != "":
		return fmt.Errorf("the address %s should belong to node %q, but leads back to this node, which is called %q. "+
			"Either another node has the same name as this node, or the list in --initial is wrong", a.peer.Address, a.peer.Name, f.config.Name)
	case i.NodeID == f.nodeID:
		return fmt.Errorf("the address %s in --join leads to this node itself: give the address of another node", a.peer.Address)
	case i.Name == f.config.Name:
		return fmt.Errorf("two nodes are called %q: this node, and the node at %s. Give each node its own name", i.Name, a.peer.Address)
	case a.peer.Name != "" && a.peer.Name != i.Name:
		return fmt.Errorf("the node at %s is called %q, but the list in --initial calls it %q: correct the node's name or the list", a.peer.Address, i.Name, a.peer.Name)
	case i.ClusterID == "" && a.peer.Name != "":
		return f.compareLists(i.Name, i.List)
	}
	return nil
}

// compareLists returns an error if another node's initial list differs from this node's.
func (s *self) compareLists(name string, list []Peer) error {
	own, other := listHash(s.config.Initial), listHash(list)
	if bytes.Equal(own, other) {
		return nil
	}
	return fmt.Errorf("the nodes disagree about the cluster's initial members. Start every node with the same value for --initial. This node has %s (hash %.4x). Node %q has %s (hash %.4x)",
		listText(s.config.Initial), own, name, listText(list), other)
}

// found creates a cluster of this node and the nodes that answered.
func (f *bootstrapper) found(answers []found) error {
	if f.config.BeforeFounding != nil {
		if err := f.config.BeforeFounding(); err != nil {
			return err
		}
	}

	founders := []server{{ID: f.nodeID, Address: f.advertise}}
	for _, a := range answers {
		founders = append(founders, server{ID: a.intro.NodeID, Address: a.intro.Address})
	}
	slices.SortFunc(founders, func(a, b server) int { return bytes.Compare([]byte(a.ID), []byte(b.ID)) })
	id := iam.NewID().String()
	f.logger.Info("starting a new cluster", "cluster", id, "nodes", len(founders))
	f.founded = true
	return f.begin(id, founders)
}

// enter takes part in a cluster that another node has founded, either as a founder or by joining.
func (f *bootstrapper) enter(ctx context.Context, formed introduction) error {
	if slices.ContainsFunc(formed.Founders, func(s server) bool { return s.ID == f.nodeID }) {
		return f.begin(formed.ClusterID, formed.Founders)
	}

	// The members dial this node as soon as it is added, so it must adopt their cluster ID first.
	if err := f.dir.change(func(p *location) {
		p.ClusterID, p.Initial = formed.ClusterID, nil
		p.Replaces, p.Recoveries = formed.Replaces, formed.Recoveries
		p.Replaying = true
	}); err != nil {
		return err
	}

	f.members.replaying.Store(true)
	f.identity.adopt(formed.ClusterID)
	f.identity.inherit(f.dir.now())

	if err := f.open(nil); err != nil {
		return err
	}
	return f.join(ctx)
}

func (f *bootstrapper) begin(clusterID string, founders []server) error {
	if err := f.dir.adopt(clusterID, founders); err != nil {
		return err
	}
	f.identity.adopt(clusterID)
	return f.open(founders)
}
