//go:build clusters

package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// The indexes in the log of an oldCluster.
const (
	lastOld     = 20
	migrationAt = 21
	servedAt    = 22 // a change that was confirmed after the migration
)

// oldCluster makes the folders of a cluster that has run with command version 9.
type oldCluster struct {
	t       *testing.T
	members []cluster.Peer
	entries []*raft.Log // from index 2
	scopes  map[uint64]iam.ID
}

func newOldCluster(t *testing.T, size int) *oldCluster {
	t.Helper()
	c := &oldCluster{t: t, members: peers(t, size), scopes: map[uint64]iam.ID{}}
	for range lastOld - 1 {
		c.appendScope(2, 9)
	}

	c.entries = append(c.entries, &raft.Log{Index: migrationAt, Term: 3, Data: fsm.EncodeMigration(iam.Now())})
	c.appendScope(3, fsm.OldestVersion)
	return c
}

func (c *oldCluster) appendScope(term, version uint64) {
	index := uint64(len(c.entries)) + 2
	c.scopes[index] = iam.NewID()
	scope := iam.Scope{ID: c.scopes[index], Name: fmt.Sprint("scope.", index)}
	data, err := fsm.Encode(fsm.Origin{RequestID: iam.NewID()}, iam.Now(), &fsm.PutScope{Scope: scope})

	var envelope map[uint64]any
	if err = errors.Join(err, store.Decode(data, &envelope)); err != nil {
		c.t.Fatal(err)
	}

	envelope[3] = version // MinVersion
	c.entries = append(c.entries, &raft.Log{Index: index, Term: term, Data: store.Encode(envelope)})
}

// files says up to which entries a node has got.
type files struct {
	log      int
	applied  int // by the old release
	replayed int // by this one; 0: none
}

// plant writes the folder of a member.
func (c *oldCluster) plant(i int, f files) cluster.Config {
	c.t.Helper()
	conf := member(c.members[i], c.members)
	conf.DataDir = c.t.TempDir()
	conf.HoldCommands = 9
	log := cluster.PlantMember(c.t, conf.DataDir, conf.Name, c.members, c.entries[:f.log-1])

	s, err := store.Open(filepath.Join(conf.DataDir, "state.db"))
	if err != nil {
		c.t.Fatal(err)
	}

	machine, err := fsm.New(fsm.Config{Store: s, Committed: func([]store.Change) {}, Fatal: func(err error) { c.t.Error(err) }})
	if err != nil {
		c.t.Fatal(err)
	}

	machine.ApplyBatch(log[:f.applied])
	if f.replayed > 0 {
		replay := fsm.Replay{FSM: machine, Now: iam.Now()}
		replay.Apply(log[f.applied:f.replayed])
	}

	if err := s.Close(); err != nil {
		c.t.Fatal(err)
	}
	return conf
}

// checkWhole waits until the nodes serve the same state, which must have every change up to an index.
func (c *oldCluster) checkWhole(nodes []*node, confirmed uint64) {
	c.t.Helper()
	for _, n := range nodes {
		n.ready()
		for index, scope := range c.scopes {
			if index <= confirmed && !n.has(scope) {
				c.t.Errorf("%s lacks the change of entry %d", n.conf.Name, index)
			}
		}
	}

	nodes[0].put("after." + iam.NewID().String())
	testwait.Until(c.t, "all agree", func() bool { return allAgree(c.t, nodes[0], len(nodes)) })

	if version := nodes[0].Status(c.t.Context()).Commands; version != fsm.OldestVersion {
		c.t.Errorf("the cluster has command version %d", version)
	}
}

func (n *node) skippedAuditNumbers() bool {
	meta, err := n.store.Meta()
	if _, restored := meta.LastJump(); err != nil || restored {
		n.t.Errorf("%s counts as restored, or: %v", n.conf.Name, err)
	}
	return len(meta.Jumps) > 0
}

// TestMigrationKilledAtEachStep starts from the files that the first leader, a, leaves behind at each step.
func TestMigrationKilledAtEachStep(t *testing.T) {
	for name, step := range map[string]struct {
		a         files
		logOfB    int
		confirmed uint64
	}{
		"before it leads":        {files{lastOld, 10, 0}, lastOld, lastOld},
		"entry stored":           {files{migrationAt, 10, 0}, lastOld, lastOld},
		"entry committed":        {files{migrationAt, 10, 0}, migrationAt, lastOld},
		"half replayed":          {files{migrationAt, 10, 15}, migrationAt, lastOld},
		"all but the entry":      {files{migrationAt, 10, lastOld}, migrationAt, lastOld},
		"replayed":               {files{migrationAt, 10, migrationAt}, migrationAt, lastOld},
		"served, but not stored": {files{servedAt, 10, migrationAt}, servedAt, servedAt},
		"served":                 {files{servedAt, 10, servedAt}, servedAt, servedAt},
	} {
		runVirtual(t, name+"/alone", func(t *testing.T) {
			c := newOldCluster(t, 1)
			n := start(t, c.plant(0, step.a))
			c.checkWhole([]*node{n}, step.confirmed)

			if !n.skippedAuditNumbers() {
				t.Error("audit numbers were used again")
			}
		})

		for _, late := range []bool{false, true} {
			runVirtual(t, fmt.Sprintf("%s/returns late %t", name, late), func(t *testing.T) {
				c := newOldCluster(t, 3)
				nodes := []*node{start(t, c.plant(1, files{step.logOfB, 7, 0})), start(t, c.plant(2, files{5, 3, 0}))}
				if late {
					nodes[0].ready()
					nodes[0].put("meanwhile")
				}

				c.checkWhole(append(nodes, start(t, c.plant(0, step.a))), step.confirmed)
			})
		}
	}
}

func TestMigrationReplaysNothingThatAMemberHasApplied(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newOldCluster(t, 3)
		nodes := []*node{start(t, c.plant(0, files{lastOld, 4, 0})), start(t, c.plant(1, files{lastOld, lastOld, 0}))}
		nodes[0].ready()
		c.checkWhole(append(nodes, start(t, c.plant(2, files{lastOld, 1, 0}))), lastOld)

		if nodes[0].skippedAuditNumbers() {
			t.Error("the entries were replayed")
		}
	})
}

func TestJoinAndCutAfterMigration(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newOldCluster(t, 1)
		conf := c.plant(0, files{lastOld, 10, 0})
		if err := os.MkdirAll(filepath.Join(conf.DataDir, "migration.part", "raft", "log.db"), 0o700); err != nil {
			t.Fatal(err) // as after a crash during the copy
		}

		nodes := []*node{start(t, conf)}
		join := func(name string) {
			joining := cluster.Config{Name: name, Bind: freeAddress(t), Join: []string{conf.Bind}, Secret: clusterSecret}
			nodes = append(nodes, start(t, joining))
			c.checkWhole(nodes, lastOld)
		}

		join("before-the-cut")
		first := nodes[0].EndOfOldLog()
		if err := errors.Join(nodes[0].store.Flush(), nodes[0].CompactLog(first, t.Context().Err)); err != nil {
			t.Fatal(err)
		}
		if first <= lastOld || nodes[0].FirstLogIndex(t) != first || nodes[0].EndOfOldLog() != 0 {
			t.Errorf("after a cut at %d, the log begins at %d", first, nodes[0].FirstLogIndex(t))
		}
		join("after-the-cut")

		kept, _ := filepath.Glob(filepath.Join(conf.DataDir, cluster.BeforeMigrationPrefix+"*"))
		if len(kept) != 1 {
			t.Fatalf("copies: %v", kept)
		}

		copied, err := cluster.Gather(cluster.Sources{Folder: kept[0], StateName: "state.db"})
		if err != nil {
			t.Fatal(err)
		}
		if copied.Meta.Index != 10 || copied.LastIndex != lastOld || len(copied.Damaged) > 0 || copied.Close() != nil {
			t.Errorf("the copy has %+v", copied)
		}
	})
}

func TestNoMigrationBesideAnEarlierRelease(t *testing.T) {
	for _, applied := range []int{10, lastOld} {
		runVirtual(t, fmt.Sprint("applied ", applied), func(t *testing.T) {
			c := newOldCluster(t, 3)
			earlier := startOf(t, c.plant(0, files{5, 5, 0}), fsm.OldestVersion) // its log is too short to lead at first
			n := start(t, c.plant(1, files{lastOld, applied, 0}))

			testwait.Until(t, "the newer node has yielded", func() bool { return earlier.Role() == "leader" })

			// This program only plays the earlier release, and so migrates when it leads.
			c.checkWhole([]*node{n, earlier, start(t, c.plant(2, files{5, 5, 0}))}, lastOld)
		})
	}
}

func TestOldDataIsNotServed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newOldCluster(t, 3)
		conf := c.plant(0, files{lastOld, lastOld, 0})
		conf.StaleReads = time.Hour
		n := start(t, conf)

		if _, err := n.Read(t.Context(), lease.Consistency{Level: lease.Local}); err == nil {
			t.Error("a node below the oldest version has answered")
		}
	})
}

func TestNewClusterBeginsWithTheVersionThatItsFoundersAllow(t *testing.T) {
	for hold, want := range map[uint64]uint64{0: fsm.Version(), 4: fsm.OldestVersion, 12: fsm.OldestVersion} {
		runVirtual(t, fmt.Sprint("hold ", hold), func(t *testing.T) {
			nodes := threeWith(t, fast(), func(c *cluster.Config) {
				if c.Name == "c" {
					c.HoldCommands = hold
				}
			})

			if slices.ContainsFunc(nodes, func(n *node) bool { return n.Status(t.Context()).Commands != want }) {
				t.Errorf("not all nodes have version %d", want)
			}
		})
	}
}
