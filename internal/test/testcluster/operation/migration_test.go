//go:build system

package operation_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// TestOldEntriesAreCut: after its first start, a single node can repair itself without replaying an old entry.
func TestOldEntriesAreCut(t *testing.T) {
	testcluster.InParallel(t)
	archives, err := filepath.Glob(filepath.Join(goldenFolder, "*.tar.gz"))
	if err != nil || len(archives) == 0 {
		t.Fatalf("there is no golden data folder: %v", err)
	}

	var folder string
	c := testcluster.Prepare(t, 1, func(n *node.Config) {
		n.Secret = secret.ClusterSecret{} // that of the folder
		folder = n.DataDir
		unpack(t, archives[0], folder)
	})
	c.Start()

	n := c.Nodes[0]
	testwait.Until(t, "the log is cut", func() bool { return n.Running().Cluster().EndOfOldLog() == 0 })
	n.Stop()

	log, err := cluster.OpenStopped(folder)
	if err != nil {
		t.Fatal(err)
	}
	spare, err := store.OpenReadOnly(cluster.SparePath(folder))
	if err != nil {
		t.Fatal(err)
	}

	meta, err := spare.Meta()
	if err := errors.Join(err, spare.Close(), log.Close()); err != nil {
		t.Fatal(err)
	}
	if meta.Needs < fsm.OldestVersion || log.First <= 1 || log.First > meta.Index+1 {
		t.Errorf("the spare has version %d and ends at %d, and the log begins at %d", meta.Needs, meta.Index, log.First)
	}
}
