//go:build clusters

package backups_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func (db database) wantNoGap() {
	db.t.Helper()
	if periods := db.list().Periods; len(periods) != 1 || periods[0].Status != continuous.Covered {
		db.t.Errorf("got %+v, want one covered period", periods)
	}
}

// keptChanges returns the content of a node's files of unsent changes.
func keptChanges(t *testing.T, n *testcluster.Node) (all []byte) {
	t.Helper()
	check(t, n.Running().Store().Flush())
	paths, err := filepath.Glob(filepath.Join(n.Dir, "raft", "unsent", "*"))
	check(t, err)

	for _, path := range paths {
		data, _ := os.ReadFile(path) // the node may have deleted it meanwhile
		all = append(all, data...)
	}
	return all
}

func compact(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	operator := c.Leader().Operator()
	check(t, testcluster.ErrorOf(operator.Compact(t.Context(), api.CompactRequest{})))

	poll(t, "the compaction does not end", func() error {
		status, err := operator.Cluster(t.Context())
		for _, n := range status.Nodes {
			if n.Compaction == nil || n.Compaction.LastAt == nil {
				return fmt.Errorf("%s: %+v", n.Name, n.Compaction)
			}
		}
		return err
	})
}

func TestCompactionRightAfterAChangeLeavesNoGap(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]

	// Now only the compaction can make the leader send the changes in time.
	n.Stop()
	n.Configure(func(c *node.Config) { c.ContinuousBackup.Round = 10 * time.Second })
	n.Start()
	c.WaitReady()
	db.awaitExtract(c)

	c.CreateUser("leaver")
	check(t, n.Operator().DeleteUser(t.Context(), "leaver"))
	if !bytes.Contains(keptChanges(t, n), []byte("leaver@")) {
		t.Fatal("the search does not find the user")
	}

	compact(t, c)
	if bytes.Contains(keptChanges(t, n), []byte("leaver@")) {
		t.Error("the deleted user is still in the unsent changes")
	}

	db.awaitExtract(c)
	db.wantNoGap()
}

func TestOutageOfTheDatabaseLeavesNoGap(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 3)
	db.beforeInsert("RAISE disk_full")

	c.CreateUser("leaver")
	withLeaver := time.Now()
	check(t, c.Leader().Operator().DeleteUser(t.Context(), "leaver"))

	// No log has the changes any longer, and the leader that made them is gone.
	former := c.Leader()
	compact(t, c)
	former.Stop()
	c.WaitReady()

	db.exec("DROP FUNCTION hinder CASCADE")
	_, latest := db.awaitExtract(c)
	db.wantNoGap()

	if _, out, err := db.extract(withLeaver, ""); err != nil || out.Rows["users"] != latest.Rows["users"]+1 {
		t.Errorf("got %+v (%v), want the state during the outage", out, err)
	}

	former.Start()
	c.WaitReady()
	for _, n := range c.Nodes {
		poll(t, n.Name+" does not finish the erasure", func() error {
			if bytes.Contains(keptChanges(t, n), []byte("leaver@")) {
				return fmt.Errorf("the deleted user is in %s", n.Dir)
			}
			return nil
		})
	}
}

func TestLostUnsentChangesBeginANewChain(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	chains := db.chains()

	db.beforeInsert("RAISE disk_full")
	c.CreateUser("ada")
	check(t, n.Running().Store().Flush())
	check(t, os.RemoveAll(filepath.Join(n.Dir, "raft", "unsent")))

	db.exec("DROP FUNCTION hinder CASCADE")
	db.awaitExtract(c)
	if got := db.chains(); got != chains+1 {
		t.Errorf("got %d chains, want %d", got, chains+1)
	}

	c.CreateUser("grace")
	n.Stop()
	n.Configure(func(c *node.Config) { c.ContinuousBackup.Connect = nil })
	n.Start()
	c.WaitReady()
	if kept := keptChanges(t, n); len(kept) > 0 {
		t.Errorf("without the setting, the node keeps %d bytes", len(kept))
	}
}
