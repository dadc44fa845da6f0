//go:build system

package operation_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestRestoreAndRecoveryDoubtAClockFarAhead: the time by which things are deleted and disabled stays at the date of the data.
func TestRestoreAndRecoveryDoubtAClockFarAhead(t *testing.T) {
	t.Parallel()
	ahead := func() iam.Time { return iam.Now().Add(425 * 24 * time.Hour) }
	c := testcluster.Start(t, 1)
	n := c.Nodes[0]
	file, _ := testcluster.TakeBackup(t, n)
	n.Stop()
	n.Configure(func(config *node.Config) { config.Now = ahead })

	if _, _, err := node.Recover(n.Config()); err != nil {
		t.Fatal(err)
	}

	n.Start()
	c.WaitReady()
	restored, _ := testcluster.RestoreBackup(t, 1, file, false, func(config *node.Config) {
		testcluster.RestoreAs(n)(config)
		config.Now = ahead
	})
	for name, survivor := range map[string]*testcluster.Node{"recovered": n, "restored": restored.Nodes[0]} {
		meta, err := survivor.Running().Store().Meta()
		if err != nil || len(meta.Gaps) != 1 || !meta.Gaps[0].Shared || meta.TrustedTime(ahead()) > iam.Now().Add(time.Hour) {
			t.Errorf("the %s cluster has the gaps %+v, %v", name, meta.Gaps, err)
		}
	}
}
