//go:build clusters

package compaction_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestSingleNodeRepairsItselfAfterCompactions also checks that the newest backups can still be brought up to date from the log.
func TestSingleNodeRepairsItselfAfterCompactions(t *testing.T) {
	t.Parallel()
	daily, scheduled := t.TempDir(), t.TempDir()
	c := testcluster.StartWith(t, 1, func(config *node.Config) {
		config.DailyBackups = daily
		config.Backup = backup.Schedule{Folder: scheduled, Every: time.Hour, Keep: 2}
	})

	n := c.Nodes[0]
	backedUp := func() uint64 {
		one, _ := backup.Latest(daily, n.Running().Cluster().ClusterID())
		other, _ := backup.Latest(scheduled, n.Running().Cluster().ClusterID())
		return min(one.Index, other.Index)
	}

	testwait.Until(t, "there are backups", func() bool { return backedUp() > 0 })

	for _, name := range []string{"ada", "grace"} {
		c.CreateUser(name)
		index, began := n.Running().Cluster().Applied(), time.Now()
		check(t, testcluster.ErrorOf(n.Operator().Compact(t.Context(), api.CompactRequest{})))
		awaitCompacted(t, n, began)

		if backedUp() < index {
			t.Errorf("a backup ends at %d, but the log has lost entry %d", backedUp(), index)
		}
	}

	c.CreateUser("latecomer")
	n.Stop()
	path := filepath.Join(n.Dir, "state.db")
	state, err := os.ReadFile(path)
	check(t, err)
	check(t, os.WriteFile(path, bytes.ReplaceAll(state, []byte("grace"), []byte("frace")), 0o600))

	if found, err := node.Inspect(n.Config()); err != nil || !found.StateDamaged || len(found.Missing) > 0 {
		t.Errorf("a recovery would find %+v, %v", found, err)
	}

	n.Start()
	c.WaitReady()

	for _, name := range []string{"ada", "grace", "latecomer"} {
		testcluster.Login(t, n, name)
	}

	check(t, n.Running().Store().Check())
}
