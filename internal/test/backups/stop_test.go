//go:build clusters

package backups_test

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// pausableTable stands for the time between two rounds, in which the connections of the running jobs add nothing.
type pausableTable struct {
	continuous.Table
	paused *atomic.Bool
}

func (p pausableTable) Add(ctx context.Context, row continuous.Row, content []byte) error {
	if p.paused.Load() {
		return continuous.ErrUnreachable
	}
	return p.Table.Add(ctx, row, content)
}

// pausingRounds spares the connections that are made during the pause.
func pausingRounds(paused *atomic.Bool) func(*node.Config) {
	return func(config *node.Config) {
		connect := config.ContinuousBackup.Connect
		config.ContinuousBackup.Connect = func() continuous.Table {
			if paused.Load() {
				return connect()
			}
			return pausableTable{connect(), paused}
		}
	}
}

func stopAtOnce(c *testcluster.Cluster) {
	var stopping sync.WaitGroup
	for _, n := range c.Nodes {
		stopping.Go(n.Stop)
	}
	stopping.Wait()
}

func stopFollowersFirst(c *testcluster.Cluster) {
	leader := c.Leader()
	for _, n := range c.Nodes {
		if n != leader {
			n.Stop()
		}
	}
	leader.Stop()
}

func TestCleanStopSendsTheLastBatch(t *testing.T) {
	for name, way := range map[string]struct {
		size int
		stop func(*testcluster.Cluster)
	}{
		"one node":        {1, stopAll},
		"at once":         {3, stopAtOnce},
		"followers first": {3, stopFollowersFirst},
	} {
		t.Run(name, func(t *testing.T) {
			testcluster.InParallel(t)
			var paused atomic.Bool
			c, db := start(t, way.size, pausingRounds(&paused))

			paused.Store(true)
			c.CreateUser("last")
			state := must(c.Leader().Running().Store().Meta())(t)
			way.stop(c)

			_, out, err := db.extract(time.Time{}, "")
			check(t, err)
			if out.Index < state.Index {
				t.Errorf("the backup ends at entry %d, want %d", out.Index, state.Index)
			}
		})
	}
}

func TestStopGivesUpOnAHangingDatabase(t *testing.T) {
	testcluster.InParallel(t)
	log := must(os.Create(filepath.Join(t.TempDir(), "log")))(t)
	defer log.Close()

	c, db := start(t, 1, func(config *node.Config) { config.Logger = slog.New(slog.NewTextHandler(log, nil)) })
	db.beforeInsert("PERFORM pg_sleep(5)")
	c.CreateUser("last")
	stopAll(c)

	if logged := must(os.ReadFile(log.Name()))(t); !bytes.Contains(logged, []byte("cannot send the last changes")) {
		t.Errorf("got no warning: %s", logged)
	}
}
