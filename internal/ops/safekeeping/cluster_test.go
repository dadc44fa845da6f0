//go:build clusters

package safekeeping_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// awaitFindings waits until the doctor's findings about backups and kits are exactly these.
func awaitFindings(t *testing.T, n *testcluster.Node, want string) {
	t.Helper()
	op := n.Operator()
	testwait.Poll(t, "the findings are not "+want, func() error {
		checkup, err := op.Doctor(t.Context())
		var got []string
		for _, f := range checkup.Findings {
			if strings.HasPrefix(f.Code, "backup") || strings.HasPrefix(f.Code, "recovery_kit") {
				got = slices.Concat(got, []string{f.Code}, f.Subjects)
			}
		}

		if err == nil && strings.Join(got, " ") != want {
			err = fmt.Errorf("they are %q", got)
		}
		return err
	})
}

func saveKitAndCopy(t *testing.T, n *testcluster.Node) {
	t.Helper()
	for _, kind := range []string{api.SavedKit, api.SavedBackup} {
		if _, err := n.Operator().RecordSavedFile(t.Context(), api.SavedFile{Kind: kind, SecretFingerprint: n.Config().Secret.Fingerprint()}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestEveryNodeBacksUpAndKnowsOfTheKit(t *testing.T) {
	c := testcluster.StartWith(t, 3, func(config *node.Config) { config.DailyBackups = t.TempDir() })
	awaitFindings(t, c.Nodes[0], "recovery_kit_missing backup_not_copied")
	c.CreateUser("ada")
	index := c.Leader().Running().Cluster().Applied()
	saveKitAndCopy(t, c.Nodes[0])

	for _, n := range c.Nodes {
		testwait.Until(t, n.Name+" has a backup with ada", func() bool {
			latest, _ := backup.Latest(n.Config().DailyBackups, n.Running().Cluster().ClusterID())
			return latest.Index >= index
		})
		awaitFindings(t, n, "")
	}

	c.Nodes[0].Stop()
	awaitFindings(t, c.Nodes[1], "")
}

func TestNewSecretOutdatesKitAndBackups(t *testing.T) {
	c := testcluster.Start(t, 1)
	n := c.Nodes[0]
	if err := n.Operator().CopyState(t.Context(), io.Discard); err != nil {
		t.Fatal(err)
	}

	awaitFindings(t, n, "backup_missing backup_not_scheduled")
	saveKitAndCopy(t, n)
	awaitFindings(t, n, "backup_not_scheduled")
	n.Stop()
	n.Configure(func(config *node.Config) {
		config.Previous = []secret.ClusterSecret{config.Secret}
		config.Secret = secret.NewClusterSecret()
	})

	n.Start()
	c.WaitReady()
	awaitFindings(t, n, "backup_outdated recovery_kit_outdated backup_not_copied backup_not_scheduled")
	saveKitAndCopy(t, n)
	awaitFindings(t, n, "backup_not_scheduled")
}

func TestOnlyTheOperatorRecordsAKit(t *testing.T) {
	c := testcluster.StartWith(t, 1, func(config *node.Config) {
		config.KitSettings = func() (map[string]string, string) { return map[string]string{"KEYSTONE_TLS": "auto"}, "" }
	})

	n := c.Nodes[0]
	c.CreateUser("root", iam.RoleAdmin)
	remote := n.Client().WithToken(testcluster.Login(t, n, "root").AccessToken)
	fingerprint := n.Config().Secret.Fingerprint()
	for _, refused := range []struct {
		by   *client.Client
		file api.SavedFile
		code iam.Code
	}{
		{remote, api.SavedFile{Kind: api.SavedKit, SecretFingerprint: fingerprint}, iam.Forbidden},
		{n.Operator(), api.SavedFile{Kind: api.SavedKit, SecretFingerprint: "00000000"}, iam.Conflict},
		{n.Operator(), api.SavedFile{Kind: "tape", SecretFingerprint: fingerprint}, iam.ValidationError},
	} {
		if _, err := refused.by.RecordSavedFile(t.Context(), refused.file); client.CodeOf(err) != string(refused.code) {
			t.Errorf("%+v: %v, want %s", refused.file, err, refused.code)
		}
	}

	if status, err := remote.BackupStatus(t.Context()); err != nil || !status.KitCreatedAt.IsZero() || status.NodeSettings != nil {
		t.Errorf("%+v, %v", status, err)
	}
}

func TestOnlyAStoredDownloadCounts(t *testing.T) {
	c := testcluster.Start(t, 1)
	n := c.Nodes[0]
	c.CreateUser("root", iam.RoleAdmin)
	remote := n.Client().WithToken(testcluster.Login(t, n, "root").AccessToken)
	if err := remote.UnconfirmedBackup(t.Context(), io.Discard); err != nil {
		t.Fatal(err)
	}

	awaitFindings(t, n, "backup_missing backup_not_scheduled")
	testwait.Poll(t, "the node is still busy with the first backup", func() error { return n.Operator().Backup(t.Context(), io.Discard) })
	awaitFindings(t, n, "recovery_kit_missing backup_not_copied backup_not_scheduled")

	if _, err := remote.RecordSavedFile(t.Context(), api.SavedFile{Kind: api.SavedDownload}); err != nil {
		t.Fatal(err)
	}

	awaitFindings(t, n, "recovery_kit_missing backup_not_scheduled")
}
