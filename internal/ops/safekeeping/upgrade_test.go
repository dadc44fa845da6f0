//go:build clusters

package safekeeping_test

import (
	"bytes"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func awaitAlarm(t *testing.T, n *testcluster.Node, code string) {
	t.Helper()
	testwait.Until(t, code+" rings", func() bool {
		attention, _ := n.Operator().Attention(t.Context())
		return slices.ContainsFunc(attention.Alerts, func(a api.Alert) bool { return a.Code == code })
	})
}

func statusOf(t *testing.T, n *testcluster.Node) api.Cluster {
	t.Helper()
	status, err := n.Operator().Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return status
}

func TestSwitchWaitsForItsBackup(t *testing.T) {
	c := testcluster.StartWith(t, 1, func(config *node.Config) { config.HoldCommands = fsm.Version() - 1 })
	n := c.Nodes[0]
	restart := func(minFree uint64) {
		n.Stop()
		n.Configure(func(config *node.Config) {
			config.HoldCommands = 0
			config.MinFree = minFree
		})
		n.Start()
		c.WaitReady()
	}
	restart(math.MaxInt64)
	awaitAlarm(t, n, "upgrade_postponed")
	c.CreateUser("ada")
	if _, err := n.Operator().FinishUpgrade(t.Context()); err == nil || statusOf(t, n).Commands == fsm.Version() {
		t.Fatalf("the upgrade was finished without a backup: %v", err)
	}

	restart(0)
	testwait.Until(t, "the upgrade is finished", func() bool { return statusOf(t, n).Commands == fsm.Version() })
	copies := statusOf(t, n).Nodes[0].Compaction.Copies
	if len(copies) != 1 {
		t.Fatalf("the copies that will be erased are %q", copies)
	}
	config := n.Config()
	report, err := backup.VerifyRestores(filepath.Join(config.DataDir, copies[0], backup.BeforeUpgradeFile), backup.ClusterKey(config.Secret), t.TempDir(), config.Secret)
	if err != nil || report.StateVersion != fsm.Version()-1 || report.Rows["users"] != 1 {
		t.Errorf("the backup is %+v: %v", report, err)
	}
}

// slowBackupLog holds up the backup before an upgrade for longer than a proposal waits for it.
type slowBackupLog struct{}

func (slowBackupLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("saved a backup for the previous release")) {
		<-time.After(3 * time.Second)
	}
	return len(line), nil
}

func TestOneCallFinishesDespiteASlowBackup(t *testing.T) {
	c := testcluster.StartWith(t, 3, func(config *node.Config) {
		config.HoldCommands = fsm.Version() - 1
		config.Logger = slog.New(slog.NewTextHandler(slowBackupLog{}, nil))
	})
	c.CreateUser("ada")
	if done, err := c.Followers()[0].Operator().FinishUpgrade(t.Context()); err != nil || !done.Changed {
		t.Errorf("%+v, %v", done, err)
	}
}

func TestUpkeepSettingsReachEveryNode(t *testing.T) {
	c := testcluster.Start(t, 3)
	first := c.Nodes[0]
	set := func(value string) {
		if _, err := first.Operator().ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_DAILY_BACKUPS": &value, "KEYSTONE_HOLD_UPGRADES": &value}); err != nil {
			t.Fatal(err)
		}
	}

	set("true")

	for i, n := range c.Nodes {
		testwait.Until(t, n.Name+" backs up and holds its version", func() bool {
			made, _ := backup.List(filepath.Join(n.Config().DataDir, node.DailyBackupsName))
			status := statusOf(t, n).Nodes[i]
			return len(made) > 0 && status.HoldCommands == fsm.Version() && len(status.Compaction.Copies) == 0
		})
	}

	set("false")
	if status := statusOf(t, first).Nodes[0]; status.HoldCommands != 0 || !slices.Contains(status.Compaction.Copies, node.DailyBackupsName) {
		t.Errorf("the hold goes on, or the backups will never be erased: %+v", status)
	}
}

func TestRecoveredNodeMissesItsPeers(t *testing.T) {
	c := testcluster.Start(t, 3)
	for _, n := range c.Nodes {
		n.Stop()
	}

	n := c.Nodes[0]
	n.Configure(func(config *node.Config) { config.Initial = nil })
	os.Remove(filepath.Join(n.Config().DataDir, "safekeeping.json")) // earlier releases did not note the peers

	if _, _, err := node.Recover(n.Config()); err != nil {
		t.Fatal(err)
	}

	n.Start()
	awaitAlarm(t, n, "no_redundancy")
}
