//go:build clusters

package cluster_test

import (
	"os"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// joinAsVoter returns when keystone health --wait would.
func joinAsVoter(t *testing.T, c cluster.Config, through *node) *node {
	t.Helper()
	c.Initial = nil
	c.Join = []string{through.Address()}
	n := start(t, c)
	n.ready()
	testwait.Until(t, c.Name+" votes", func() bool { return !n.AwaitsVote() })
	return n
}

// stopAndCopy returns the configuration that starts the node on a copy of its data folder.
func stopAndCopy(t *testing.T, n *node) cluster.Config {
	t.Helper()
	n.stop()
	snapshot := n.conf
	snapshot.DataDir = t.TempDir()
	if err := os.CopyFS(snapshot.DataDir, os.DirFS(n.conf.DataDir)); err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// growAfterSnapshot returns three nodes, and the configuration that starts the first one as it was while alone.
func growAfterSnapshot(t *testing.T) (nodes []*node, snapshot cluster.Config) {
	t.Helper()
	all := peers(t, 3)
	a := start(t, member(all[0], nil))
	a.ready()
	snapshot = stopAndCopy(t, a)
	a = start(t, a.conf)
	a.ready()
	return []*node{a, joinAsVoter(t, member(all[1], nil), a), joinAsVoter(t, member(all[2], nil), a)}, snapshot
}

// The others have no leader when they meet the rolled-back node, which still calls itself one.
func TestOlderListProvesNoRemoval(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes, snapshot := growAfterSnapshot(t)
		for _, n := range nodes {
			n.stop()
		}

		a := start(t, snapshot)
		a.ready()
		b := start(t, nodes[1].conf)
		faultOf(t, a)
		time.Sleep(10 * time.Second)

		if !cluster.IsDivergence(a.fault()) || a.HasLease() {
			t.Errorf("the rolled-back node has a lease: %t, and says: %v", a.HasLease(), a.fault())
		}
		if err := b.fault(); err != nil {
			t.Fatal(err)
		}

		start(t, nodes[2].conf).ready()
		b.put("without.a")
	})
}

// The snapshot knows b as a non-voter, so the rolled-back node sends it entries, in a higher term than the cluster's.
func TestRolledBackLeaderStopsBeforeItOverwritesAStartingNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		all := peers(t, 3)
		a := start(t, member(all[0], nil))
		a.ready()
		reader := member(all[1], nil)
		reader.NonVoter = true
		reader.Join = []string{a.Address()}
		b := start(t, reader)
		b.ready()
		snapshot := stopAndCopy(t, a)
		a = start(t, a.conf)
		a.ready()
		b.stop()
		b.conf.NonVoter = false
		b = joinAsVoter(t, b.conf, a)
		c := joinAsVoter(t, member(all[2], nil), a)
		kept := b.put("kept")
		b.stop()
		c.stop()
		for range 3 {
			a.stop()
			a = start(t, snapshot)
			a.ready()
		}

		b = start(t, b.conf)
		testwait.Until(t, "b runs raft", func() bool { return len(b.Members()) > 0 })
		if !cluster.IsDivergence(a.fault()) {
			t.Fatalf("b accepts entries, and the rolled-back node says: %v", a.fault())
		}
		a.stop()
		start(t, c.conf).ready()
		b.ready()
		if !b.has(kept) {
			t.Error("the change is lost")
		}
	})
}

func TestCloneDoesNotStopItsOriginal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := start(t, member(peers(t, 1)[0], nil))
		a.ready()
		elsewhere := stopAndCopy(t, a)
		elsewhere.Bind = freeAddress(t)
		clone := start(t, elsewhere)
		clone.ready()
		testwait.Until(t, "the clone saves its address", func() bool { return clone.Addresses()[0] == elsewhere.Bind })
		clone.put("on.clone")
		a = start(t, a.conf)
		a.ready()
		clone.Greet(t.Context(), a.Address())

		if err := a.fault(); err != nil {
			t.Fatal(err)
		}

		a.put("on.original")
	})
}

func TestNodeWithoutLeaderStopsASnapshotFromBeforeTheRecovery(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		all := peers(t, 2)
		old := start(t, member(all[0], nil))
		old.ready()
		old.stop()
		recovered := member(all[1], nil)
		recovered.DataDir = t.TempDir()
		seed, err := cluster.NewSeed(iam.NewID().String(), recovered.Name, recovered.Bind)
		if err != nil {
			t.Fatal(err)
		}
		if err := seed.Replacing(old.ClusterID()).Begin(recovered.DataDir); err != nil {
			t.Fatal(err)
		}
		b := start(t, recovered)
		b.ready()
		joinAsVoter(t, member(all[0], nil), b).stop()
		testwait.Until(t, "b has no leader", func() bool { return b.Leader() == "" })

		old = start(t, old.conf)
		if said := faultOf(t, old); !cluster.IsFormerMember(old.fault()) {
			t.Errorf("the rolled-back node says: %s", said)
		}
	})
}

func TestNodeCatchesUpAfterAllOthersWereReplaced(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		old := three(t, []int{0, 1, 2})
		old[2].stop()
		var successors []*node
		for _, p := range peers(t, 5)[3:] {
			successors = append(successors, joinAsVoter(t, member(p, nil), old[0]))
		}

		for _, n := range old[:2] {
			if err := successors[0].Remove(t.Context(), n.conf.Name); err != nil {
				t.Fatal(err)
			}
			n.stop()
		}

		missed := successors[0].put("missed")
		back := start(t, old[2].conf)
		back.ready()

		if !back.has(missed) || back.ID() != old[2].ID() {
			t.Error("the node has not caught up as itself")
		}
	})
}

// Other nodes may apply a membership before the leader does, and greet it with that list.
func TestSlowLeaderIsNotTakenForRolledBack(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		all := peers(t, 2)
		a := start(t, member(all[0], nil))
		a.ready()
		asBefore := a.RememberMembership()
		reader := member(all[1], nil)
		reader.NonVoter = true
		reader.Join = []string{a.Address()}
		b := start(t, reader)
		b.ready()
		asBefore()
		b.Greet(t.Context(), a.Address())

		if a.fault() != nil || b.AwaitsVote() {
			t.Errorf("the leader says %v, and the non-voter awaits a vote: %t", a.fault(), b.AwaitsVote())
		}
	})
}

func TestNodesAreReplacedInQuickSuccession(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := threeWith(t, cluster.Timings{Stabilisation: time.Hour})
		kept := nodes[0].put("kept")

		for i, n := range nodes {
			n.wipe()
			nodes[i] = joinAsVoter(t, n.conf, nodes[(i+1)%3])
		}

		if !nodes[2].has(kept) {
			t.Error("the data is lost")
		}
	})
}
