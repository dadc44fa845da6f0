//go:build clusters

package simulation

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// Two founders elect a leader before the third has learned that there is a cluster.
func TestNewClusterWithALateFounderNeedsNoUpgrade(t *testing.T) {
	lateFounder := func(c *node.Config) {
		if c.Name == "node-2" {
			c.Timings.Retry = 3 * time.Second
		}
	}

	simulate(t, 3, func(w *world) {
		leader := w.byRole()[0]
		meta, err := leader.Running().Store().Meta()
		w.must(err)
		saved, err := filepath.Glob(filepath.Join(leader.Dir, backup.BeforeUpgradePrefix+"*"))
		w.must(err)

		if meta.Needs != fsm.Version() || len(saved) > 0 {
			w.errorf("the new cluster serves with command version %d, and has saved %q", meta.Needs, saved)
		}
	}, lateFounder)
}
