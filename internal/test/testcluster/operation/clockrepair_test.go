//go:build system

package operation_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestClockRepair: a lone node ran under a clock a year ahead. After a recovery or a restore it serves, with all its users.
func TestClockRepair(t *testing.T) {
	testcluster.InParallel(t)
	for _, way := range []string{"recover", "restore"} {
		t.Run(way, func(t *testing.T) {
			c := testcluster.StartWith(t, 1, func(c *node.Config) {
				if way == "restore" { // the shared key outlives the new epoch
					c.Settings.Algorithm, c.SharedKey = "HS256", secret.NewText(strings.Repeat("k3y-", 12))
				}
				c.Now = func() iam.Time { return iam.Now().Add(365 * 24 * time.Hour) }
			})

			n := c.Nodes[0]
			c.CreateUser("alice")
			old := testcluster.Login(t, n, "alice").AccessToken
			file, _ := testcluster.TakeBackup(t, n)
			n.Stop()
			n.Configure(func(c *node.Config) { c.Now = nil })

			if way == "recover" {
				if _, _, err := node.Recover(n.Config()); !errors.Is(err, backup.ErrClockBehind) {
					t.Fatalf("without the flag: %v", err)
				}
				if out, _, err := node.RecoverWith(n.Config(), node.Salvage{ResetFutureDates: true}); err != nil || out.ClockWas.IsZero() {
					t.Fatalf("%+v, %v", out, err)
				}
			} else {
				os.RemoveAll(n.Dir)
				if _, err := node.Restore(n.Config(), file, backup.Keys{}, false); !errors.Is(err, backup.ErrClockBehind) || node.IsUsed(n.Dir) {
					t.Fatalf("without the flag: %v", err)
				}
				if out, err := node.RestoreWith(n.Config(), file, backup.Keys{}, node.RestoreOptions{ResetFutureDates: true}); err != nil || out.ClockWas.IsZero() {
					t.Fatalf("%+v, %v", out, err)
				}

				node.RestoreDone(n.Dir)
			}

			n.Start()
			c.WaitReady()
			expectActive(t, n, old, false)
			expectActive(t, n, testcluster.Login(t, n, "alice").AccessToken, true)
			c.CreateUser("bob")
			tomorrow := time.Now().Add(24 * time.Hour).Format(time.RFC3339)
			for _, q := range []client.AuditQuery{{Type: "user.created", To: tomorrow}, {Type: "user.created", From: tomorrow}} {
				found := 0
				if err := n.Operator().ExportAudit(t.Context(), q, func([]byte) error { found++; return nil }); err != nil || found != 1 {
					t.Errorf("%+v finds %d entries: %v", q, found, err)
				}
			}
		})
	}
}
