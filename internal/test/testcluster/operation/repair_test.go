//go:build system

package operation_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// restoreInPlace replaces the data of a single node with a backup, and starts the node.
func restoreInPlace(t *testing.T, c *testcluster.Cluster, file string) backup.Restored {
	t.Helper()
	n := c.Nodes[0]
	n.Stop()

	if err := os.RemoveAll(n.Dir); err != nil {
		t.Fatal(err)
	}

	out, err := node.Restore(n.Config(), file, backup.Keys{}, false)
	if err != nil {
		t.Fatal(err)
	}

	n.Start()
	c.WaitReady()
	return out
}

// TestNumbersAreNeverUsedAgain: a webhook receiver that drops known sequence numbers, as the manual tells it to, misses no event.
func TestNumbersAreNeverUsedAgain(t *testing.T) {
	testcluster.InParallel(t)
	var mu sync.Mutex
	received := map[uint64]string{}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message api.WebhookMessage
		json.NewDecoder(r.Body).Decode(&message)
		mu.Lock()
		defer mu.Unlock()

		for _, e := range message.Events {
			if _, known := received[e.Sequence]; !known {
				received[e.Sequence] = e.Target
			}
		}
	}))
	defer receiver.Close()

	rule, err := outbound.ParseRule(receiver.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}

	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{rule} })
	n := c.Nodes[0]
	if _, err := n.Operator().CreateWebhook(t.Context(), api.WebhookSettings{URL: api.To(receiver.URL)}); err != nil {
		t.Fatal(err)
	}

	file, _ := testcluster.TakeBackup(t, n)
	var index, sequence, epoch uint64
	for i, way := range []string{"original", "restore", "restore", "recover"} {
		began := epoch + 1
		switch way {
		case "restore":
			began = restoreInPlace(t, c, file).NewEpoch
		case "recover":
			n.Stop()
			out, _, err := node.Recover(n.Config())
			if began = out.NewEpoch; err != nil {
				t.Fatal(err)
			}
			n.Start()
			c.WaitReady()
		}

		user := c.CreateUser(fmt.Sprint("user", i))
		testwait.Poll(t, way+": the event is dropped as a duplicate", func() error {
			mu.Lock()
			defer mu.Unlock()

			for at, target := range received {
				if target == user.ID && at > sequence {
					return nil
				}
			}
			return errors.New("not received")
		})

		meta, _ := n.Running().Store().Meta()
		if jump, _ := meta.LastJump(); i > 0 && (jump.NextIndex <= index || jump.NextAudit <= sequence || began <= epoch) || meta.Index >= 1<<53 {
			t.Errorf("%s: %+v and epoch %d follow index %d, sequence %d and epoch %d", way, jump, began, index, sequence, epoch)
		}

		index, sequence, epoch = meta.Index, meta.AuditSequence, began
		if _, err := n.Running().Store().VerifyAudit(secret.NewAuditSigner(n.Config().Secret).Check); err != nil {
			t.Errorf("%s: %v", way, err)
		}
	}
}

// TestRestoreListsLosses: the report names what has ended, and with another cluster secret also what cannot be decrypted.
func TestRestoreListsLosses(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Settings.URL = "http://" + c.HTTP })
	n, ctx := c.Nodes[0], t.Context()
	c.CreateUser("alice")
	testcluster.Login(t, n, "alice")
	mail := &api.MailServerRequest{
		MailServer: api.MailServer{Host: "127.0.0.1", From: "auth@example.org", Username: "auth"},
		Password:   "of the mail server",
	}

	_, linkErr := n.Operator().CreateSetupLink(ctx, "alice", api.SetupLinkRequest{})
	_, keyErr := n.Operator().CreateAPIKey(ctx, client.KeyOwner{User: "alice"}, api.APIKeyRequest{Name: "script"})
	_, hookErr := n.Operator().CreateWebhook(ctx, api.WebhookSettings{
		URL:     api.To("https://127.0.0.1/hook"),
		Enabled: api.To(false),
	})

	_, mailErr := n.Operator().ChangeInfrastructure(ctx, api.InfrastructureChange{Mail: api.To(mail)})

	// A syslog server has no signing key to lose. The workload's keys are never fetched, because it asks for no token.
	_, syslogErr := n.Operator().CreateWebhook(ctx, api.WebhookSettings{
		URL:     api.To("syslog+tcp://127.0.0.1"),
		Enabled: api.To(false),
	})

	workload := &api.Workload{Issuer: "https://ci.example", Subject: "job", BearerToken: new("for-the-keys")}
	_, clientErr := n.Operator().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "job",
		Name:          "Job",
		ClientOptions: api.ClientOptions{Workload: api.To(workload)},
	})
	if err := errors.Join(linkErr, keyErr, hookErr, mailErr, syslogErr, clientErr); err != nil {
		t.Fatal(err)
	}

	file, _ := testcluster.TakeBackup(t, n)
	n.Stop()
	list := func(c backup.Consequences) (all []string) {
		for _, l := range c.Losses {
			if all = append(all, fmt.Sprint(l.Kind, " ", l.Count, " ", l.Outcome)); l.Title == "" || l.Remedy == "" {
				t.Errorf("%+v does not say what to do", l)
			}
		}

		slices.Sort(all)
		return all
	}

	always := []string{"api_key 1 suspended", "session 1 ended", "setup_link 1 ended"}
	recovered, _, err := node.Recover(n.Config())
	if err != nil || !slices.Equal(list(recovered.Consequences), always) {
		t.Errorf("a recovery lists %q, %v", list(recovered.Consequences), err)
	}
	if text := fmt.Sprint(recovered.Losses); strings.Contains(text, "backup") {
		t.Errorf("a recovery speaks of a backup: %s", text)
	}

	for _, foreign := range []bool{false, true} {
		config, want := n.Config(), always
		if config.DataDir = t.TempDir(); foreign {
			config.Secret = secret.NewClusterSecret()
			want = slices.Sorted(slices.Values(append([]string{"mail_password 1 lost", "webhook_key 1 lost", "workload_bearer_token 1 lost"}, always...)))
		}
		if out, err := node.Restore(config, file, backup.Keys{}, foreign); err != nil || !slices.Equal(list(out.Consequences), want) {
			t.Errorf("a restore lists %q, want %q: %v", list(out.Consequences), want, err)
		}
	}
}

// TestClustersShareABackupFolder: an empty cluster and a restored copy make their own backups, delete none of production's, and say so.
func TestClustersShareABackupFolder(t *testing.T) {
	testcluster.InParallel(t)
	folder := t.TempDir()
	var production *testcluster.Node
	schedule := func(c *node.Config) {
		if c.Backup = (backup.Schedule{Folder: folder, Every: time.Hour, Keep: 1}); production != nil {
			testcluster.RestoreAs(production)(c)
		}
	}

	holds := func(n *testcluster.Node, want int) (all []backup.Kept) {
		testwait.Poll(t, "the cluster makes no backup", func() error {
			events, err := n.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: backup.EventMade})
			if all, _ = backup.List(folder); err != nil || len(all) != want || len(events.Events) == 0 {
				return fmt.Errorf("%+v, %w", all, err)
			}
			return nil
		})
		return all
	}

	production = testcluster.StartWith(t, 1, schedule).Nodes[0]
	first := holds(production, 1)[0]
	empty := testcluster.StartWith(t, 1, schedule).Nodes[0]
	holds(empty, 2)
	file, _ := testcluster.TakeBackup(t, production)
	copied, _ := testcluster.RestoreBackup(t, 1, file, false, schedule)
	holds(copied.Nodes[0], 3)
	checkup, err := empty.Operator().Doctor(t.Context())
	if err != nil || !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
		return f.Code == "backups_of_others" && slices.Contains(f.Subjects, first.Name)
	}) {
		t.Errorf("the doctor says %+v, %v", checkup, err)
	}

	empty.Stop()
	copied.Nodes[0].Stop() // which waits for its retention

	if all, _ := backup.List(folder); len(all) != 3 {
		t.Errorf("the folder holds %+v", all)
	}
}

// TestNodeDeletesOnlyItsOwnFiles: neither a file in snapshots nor the socket of the node whose data folder was copied.
func TestNodeDeletesOnlyItsOwnFiles(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 1)
	n := c.Nodes[0]
	n.Stop()
	kept, socket := filepath.Join(n.Dir, "snapshots", "monday.ksb"), filepath.Join(t.TempDir(), "keystone.sock")
	if err := errors.Join(os.WriteFile(kept, nil, 0o600), os.WriteFile(socket, nil, 0o600), os.WriteFile(filepath.Join(n.Dir, "keystone.sock.path"), []byte(socket), 0o600)); err != nil {
		t.Fatal(err)
	}

	if _, err := node.Inspect(n.Config()); err != nil {
		t.Fatal(err)
	}

	n.Start()
	c.WaitReady()

	for _, path := range []string{kept, socket} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
}

// TestSingleNodeAfterAFastClock: it serves after a small correction without reviving a token, and names the clock after a large one.
func TestSingleNodeAfterAFastClock(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Settings.AccessSeconds = 300 })
	n := c.Nodes[0]
	c.CreateUser("alice")
	expired := testcluster.Login(t, n, "alice").AccessToken
	runAhead := func(by time.Duration, user string) {
		n.Stop()
		n.Configure(func(c *node.Config) { c.Now = func() iam.Time { return iam.Now().Add(by) } })
		n.Start()
		c.WaitReady()
		c.CreateUser(user)
		n.Stop()
		n.Configure(func(c *node.Config) { c.Now = nil })
		n.Start()
	}
	runAhead(10*time.Minute, "bob")
	c.WaitReady()
	expectActive(t, n, expired, false)
	expectActive(t, n, testcluster.Login(t, n, "bob").AccessToken, true)

	runAhead(3*time.Hour, "carol")
	answer, err := http.Post("http://"+n.Running().HTTP()+"/oauth2/token", "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(body), "the clock of this machine is") {
		t.Errorf("%d %s", answer.StatusCode, body)
	}
}

// TestBackupsOfEarlierReleases: of the files without a cluster ID, only those that the audit log names are deleted.
func TestBackupsOfEarlierReleases(t *testing.T) {
	testcluster.InParallel(t)
	c, folder := testcluster.Start(t, 1), t.TempDir()
	n, made := c.Nodes[0], time.Now().UTC().Add(-5*time.Minute)
	own, other := made.Format("keystone-20060102T150405Z")+"-1.ksb", made.Format("keystone-20060102T150405Z")+"-2.ksb"
	entry := iam.AuditEntry{
		At:     iam.TimeOf(made),
		Type:   backup.EventMade,
		Actor:  iam.ActorSystem,
		Target: own,
		Result: iam.AuditSuccess,
	}

	_, err := n.Running().Cluster().Propose(t.Context(), fsm.Origin{Actor: iam.ActorSystem}, &fsm.RecordAudit{Entries: []iam.AuditEntry{entry}})
	if err := errors.Join(err, os.WriteFile(filepath.Join(folder, own), nil, 0o600), os.WriteFile(filepath.Join(folder, other), nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	n.Stop()
	n.Configure(func(c *node.Config) { c.Backup = backup.Schedule{Folder: folder, Every: time.Minute, Keep: 1} })
	n.Start()
	testwait.Poll(t, "the wrong files are kept", func() error {
		if all, err := backup.List(folder); len(all) != 2 || all[0].ClusterID == "" || all[1].Name != other {
			return fmt.Errorf("%+v, %w", all, err)
		}
		return nil
	})
}
