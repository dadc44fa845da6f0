//go:build clusters

package cluster_test

import (
	"context"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

const next = fsm.OldestVersion + 1

// proposeNew proposes a change that only the next version can apply.
func (n *node) proposeNew(scope string) (iam.ID, error) {
	n.t.Helper()
	id := iam.NewID()
	data, err := fsm.Encode(fsm.Origin{RequestID: iam.NewID()}, iam.Now(), &fsm.PutScope{Scope: iam.Scope{
		ID:   id,
		Name: scope,
	}})
	if err != nil {
		n.t.Fatal(err)
	}

	var envelope map[uint64]any
	if err := store.Decode(data, &envelope); err != nil {
		n.t.Fatal(err)
	}

	envelope[3] = uint64(next) // MinVersion
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	defer cancel()
	return id, n.ProposeEntry(ctx, store.Encode(envelope), next)
}

func (n *node) refusesNew(sentence string) {
	n.t.Helper()
	_, err := n.proposeNew("too.early")
	if err == nil || !strings.Contains(err.Error(), sentence) {
		n.t.Errorf("%s answered a command that not every node knows with %v, want %q", n.conf.Name, err, sentence)
	}
}

// TestMixedVersions rolls a cluster from one version to the next. What only the next one knows is refused on whichever
// node it is asked for until the last node has it, and no node of the old version gets in or goes on afterwards.
func TestMixedVersions(t *testing.T) {
	initial := peers(t, 3)
	nodes := make([]*node, 3)
	for i, p := range initial {
		nodes[i] = startOf(t, member(p, initial), fsm.OldestVersion)
	}
	for _, n := range nodes {
		n.ready()
	}
	for i := range nodes {
		nodes[i].stop()
		if i == 2 {
			// The last one is down: it counts with what it said before.
			testwait.Until(t, "a leader of the others refuses", func() bool {
				_, err := nodes[0].proposeNew("too.early")
				return err != nil && strings.Contains(err.Error(), `node "c" runs an older release`)
			})
		}
		nodes[i] = startOf(t, nodes[i].conf, next)
		nodes[i].ready()
		before := nodes[i].put("old." + nodes[i].conf.Name)
		for _, n := range nodes {
			testwait.Until(t, "a mixed cluster replicates", func() bool { return n.has(before) })
		}
		testwait.Until(t, "the status tells whether versions are mixed", func() bool { return nodes[0].Status(t.Context()).Mixed == (i < 2) })
		if i < 2 {
			nodes[0].refusesNew("not possible until all nodes run the newer Keystone")
			nodes[1].refusesNew("not possible until all nodes run the newer Keystone")
		}
	}
	var scope iam.ID
	testwait.Until(t, "the new command is taken", func() (done bool) {
		var err error
		scope, err = nodes[1].proposeNew("new")
		return err == nil
	})
	for _, n := range nodes {
		testwait.Until(t, n.conf.Name+" has applied it", func() bool { return n.has(scope) })
	}
	status := nodes[0].Status(t.Context())
	if s := status.Nodes[0]; status.Commands != next || s.Commands != next || s.Format != store.Format {
		t.Errorf("the status tells of %+v", status)
	}

	old := startOf(t, cluster.Config{
		Name:   "d",
		Bind:   freeAddress(t),
		Join:   []string{initial[0].Address},
		Secret: clusterSecret,
	}, fsm.OldestVersion)
	if got := faultOf(t, old); !strings.Contains(got, `"d" is too old to join: its Keystone release lacks features that the cluster already uses. Start that node with the same release as the other nodes`) {
		t.Errorf("a node that cannot apply the log gave up with %q", got)
	}
	nodes[2].stop()
	if _, err := tryStartOf(t, nodes[2].conf, fsm.OldestVersion); err == nil || !strings.Contains(err.Error(), "needs version 13 of Keystone's internal command set, but this release supports only version 12") {
		t.Errorf("an older program went on with the state: %v", err)
	}
	nodes[2] = startOf(t, nodes[2].conf, next)
	nodes[2].ready()
}

// TestUnknownVersionHoldsTheGate: a member that never answered since this node leads may be of any version.
func TestUnknownVersionHoldsTheGate(t *testing.T) {
	initial := peers(t, 3)
	nodes := make([]*node, 3)
	for i, p := range initial {
		nodes[i] = startOf(t, member(p, initial), fsm.OldestVersion)
	}

	for _, n := range nodes {
		n.ready()
	}

	for _, n := range nodes {
		n.stop()
	}

	two := []*node{startOf(t, nodes[0].conf, next), startOf(t, nodes[1].conf, next)}
	for _, n := range two {
		n.ready()
	}

	two[0].refusesNew(`node "c" does not answer`)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	if err := two[0].Remove(ctx, "c"); err != nil {
		t.Fatal(err)
	}
	if _, err := two[0].proposeNew("after"); err != nil {
		t.Errorf("without the node that is gone: %v", err)
	}
}

// TestHeldVersion: the hold of one member keeps a new command out of the log, whichever node is asked, and also while that
// member is down.
func TestHeldVersion(t *testing.T) {
	initial := peers(t, 3)
	nodes := make([]*node, 3)
	for i, p := range initial {
		conf := member(p, initial)
		if i == 2 {
			conf.HoldCommands = 1 // from an old configuration, and counts as the oldest version
		}
		nodes[i] = startOf(t, conf, next)
	}

	for _, n := range nodes {
		n.ready()
	}

	if _, err := nodes[0].TransferTo(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}

	activate := func(actor string) error {
		_, err := nodes[1].Propose(t.Context(), fsm.Origin{Actor: actor}, &fsm.Activate{Version: next})
		return err
	}

	const held = `until you finish the Keystone upgrade. The upgrade is on hold, because KEYSTONE_HOLD_COMMAND_VERSION is set on node "c".`
	testwait.Until(t, "the leader has heard of the hold", func() bool {
		err := activate(iam.ActorSystem)
		return err != nil && strings.Contains(err.Error(), held)
	})

	for _, n := range nodes {
		n.refusesNew(held)
	}

	nodes[2].stop()
	nodes[0].refusesNew(held)

	if err := activate(iam.ActorOperator); err == nil || !strings.Contains(err.Error(), `node "c" does not answer`) {
		t.Errorf("finishing without c gives %v", err)
	}

	nodes[2] = startOf(t, nodes[2].conf, next)
	nodes[2].ready()
	testwait.Until(t, "the operator finishes", func() bool { return activate(iam.ActorOperator) == nil })

	if _, err := nodes[2].proposeNew("after"); err != nil {
		t.Errorf("the hold outlasts the upgrade: %v", err)
	}
}
