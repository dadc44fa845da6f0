//go:build clusters

package cluster

import (
	"slices"
	"testing"
)

func TestWhichListsANodeHears(t *testing.T) {
	const here, elsewhere = "10.0.0.7:7400", "10.0.0.9:7400"
	sender := server{"b.1", "10.0.0.8:7400"}
	for name, c := range map[string]struct {
		cluster string
		list    memberList
		want    bool
	}{
		"it is named":                       {"ours", memberList{9, []server{{"a.1", here}, sender}}, true},
		"it has moved since":                {"ours", memberList{9, []server{{"a.1", elsewhere}, sender}}, true},
		"it was replaced since":             {"ours", memberList{9, []server{{"a.2", here}, sender}}, true},
		"the same list":                     {"ours", memberList{5, []server{{"a.1", here}, sender}}, false},
		"left behind by a restore":          {"ours", memberList{4, []server{{"a.0", here}, sender}}, false},
		"no list":                           {"ours", memberList{}, false},
		"no node of a cluster":              {"", memberList{9, []server{{"a.1", here}, sender}}, false},
		"from a removed node":               {"ours", memberList{9, []server{{"a.1", here}}}, false},
		"a practice copy":                   {"ours", memberList{9, []server{{"a.2", elsewhere}, sender}}, false},
		"a practice copy with this address": {"ours", memberList{9, []server{{sender.ID, here}}}, false},
	} {
		s := &self{nodeID: "a.1", advertise: here, identity: &identity{clusterID: "ours"}, members: new(members)}
		s.members.committed.Store(&committedMembership{index: 5})
		s.hearList(caller{clusterID: c.cluster, nodeID: sender.ID}, c.list)
		if heard := s.members.newerList().Index != 0; heard != c.want {
			t.Errorf("%s: heard is %t", name, heard)
		}
	}
}

func TestCopyWithLostChangesIsKeptApart(t *testing.T) {
	d, err := openDataDir(t.TempDir(), "a")
	noError(t, err)
	lost, err := d.newDamagedFolder()
	noError(t, err)
	noError(t, lost.markLostChanges(divergence{}), d.change(func(p *location) { p.Healing = new(healing) }))

	if !slices.Contains(damagedCopyPaths(d.path), lost.path) {
		t.Error("a recovery would not find the only data of a node that waits for its cluster")
	}

	for range maxDamagedCopies + 1 {
		_, err := d.newDamagedFolder()
		noError(t, err)
	}

	n := &Node{self: &self{dir: d}, members: new(members)}
	noError(t, n.FinishHealing())

	if !HoldsLostChanges(lost.path) || len(n.DamagedCopies()) != maxDamagedCopies+1 {
		t.Errorf("after later repairs, the node keeps %q", n.DamagedCopies())
	}
	if slices.Contains(damagedCopyPaths(d.path), lost.path) {
		t.Error("a recovery would mix the abandoned history into the cluster's")
	}
}
