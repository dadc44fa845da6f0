//go:build clusters

package backups_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestRollbackBeginsANewChain(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	n.Stop()
	check(t, os.CopyFS(snapshot, os.DirFS(n.Dir)))

	n.Start()
	c.WaitReady()
	c.CreateUser("lost")
	db.awaitExtract(c)
	n.Stop()

	// Without its backup, the node uses the same term and indexes for other changes.
	check(t, os.RemoveAll(n.Dir))
	check(t, os.Rename(snapshot, n.Dir))
	n.Configure(func(c *node.Config) { c.ContinuousBackup.Connect = nil })
	n.Start()
	c.WaitReady()
	for i := range 20 {
		c.CreateUser(fmt.Sprint("person", i))
	}

	n.Stop()
	n.Configure(backingUpTo(db.url))
	n.Start()
	c.WaitReady()
	db.awaitExtract(c)
	if chains := db.chains(); chains != 2 {
		t.Errorf("got %d chains, want 2", chains)
	}
}

// The clock moves on by less than a day at a time, so the node believes it.
func TestOldRowsLeaveTheTable(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	c.CreateUser("leaver")
	_, withLeaver := db.awaitExtract(c)
	check(t, n.Operator().DeleteUser(t.Context(), "leaver"))

	const step = 13 * time.Hour
	var ahead time.Duration
	for i := range 5 {
		ahead += step
		n.Stop()
		n.Configure(func(config *node.Config) {
			offset := ahead
			config.Now = func() iam.Time { return iam.Now().Add(offset) }
			config.MaxClockJump = -1
			config.ContinuousBackup.Days = 1
		})
		n.Start()
		c.WaitReady()
		c.CreateUser(fmt.Sprint("person", i))

		awaitStatus(t, n, func(s api.ContinuousBackup) bool { return s.TestedAt.After(time.Now().Add(ahead - time.Hour)) })
		db.awaitExtract(c)
	}

	poll(t, "the deleted user is still in the table", func() error {
		const query = "SELECT count(*) FROM keystone_backups WHERE last_index <= $1 AND after_index <> last_index"
		if left := db.number(query, withLeaver.Index); left > 0 {
			return fmt.Errorf("%d rows", left)
		}
		return nil
	})

	_, _, err := db.extract(time.Now().Add(ahead-24*time.Hour), "")
	check(t, err)
	if periods := db.list().Periods; len(periods) != 1 {
		t.Errorf("got %+v, want one period", periods)
	}
}
