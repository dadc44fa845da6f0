//go:build clusters

package compaction_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/node/compaction"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// leaver is in the name, the address and the password hash of the imported users that the tests delete.
const leaver = "leaver"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func importAndDelete(t *testing.T, n *testcluster.Node, people int) {
	t.Helper()
	operator := n.Operator()
	add, remove := api.ImportRequest{
		Source:     "hr",
		Cursor:     "1",
		OnConflict: "fail",
	}, api.ImportRequest{
		Source:     "hr",
		After:      "1",
		Cursor:     "2",
		OnConflict: "fail",
	}
	for i := range people {
		id, name := iam.NewID().String(), fmt.Sprint(leaver, i)
		hash := "$argon2id$v=19$m=64,t=1,p=1$" + leaver + "AAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
		add.Users = append(add.Users, api.ImportUser{
			ID:           id,
			Username:     name,
			Email:        name + "@example.org",
			PasswordHash: hash,
			Active:       true,
		})

		remove.Deleted = append(remove.Deleted, api.ImportDeleted{Kind: "user", ID: id})
	}

	check(t, testcluster.ErrorOf(operator.Import(t.Context(), add)))
	check(t, operator.DeleteUser(t.Context(), add.Users[0].ID))
	check(t, testcluster.ErrorOf(operator.Import(t.Context(), remove)))
}

// traces returns the files in which a byte search finds a deleted user.
func traces(t *testing.T, n *testcluster.Node) (files []string) {
	t.Helper()
	folder := os.DirFS(n.Dir)
	check(t, fs.WalkDir(folder, ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}

		data, err := fs.ReadFile(folder, path)
		if bytes.Contains(data, []byte(leaver)) {
			files = append(files, path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a temporary file
			return nil
		}
		return err
	}))
	return files
}

func setAside(t *testing.T, n *testcluster.Node, name string) {
	t.Helper()
	check(t, errors.Join(os.Mkdir(filepath.Join(n.Dir, name), 0o700), os.WriteFile(filepath.Join(n.Dir, name, "state.db"), []byte(leaver), 0o600)))
}

func awaitStatus(t *testing.T, n *testcluster.Node, wanted func(api.Compaction) bool) {
	t.Helper()
	operator := n.Operator()
	testwait.Poll(t, n.Name, func() error {
		status, err := operator.Cluster(t.Context())
		for _, own := range status.Nodes {
			if own.Name == n.Name && !wanted(*own.Compaction) {
				return fmt.Errorf("%+v", *own.Compaction)
			}
		}
		return err
	})
}

func awaitCompacted(t *testing.T, n *testcluster.Node, after time.Time) {
	t.Helper()
	awaitStatus(t, n, func(c api.Compaction) bool {
		return c.State == api.CompactionIdle && c.LastAt != nil && c.LastAt.After(after)
	})
}

func TestDeletedUsersLeaveEveryFile(t *testing.T) {
	c := testcluster.Start(t, 3)
	first := c.Nodes[0]
	check(t, testcluster.ErrorOf(first.Operator().FinishUpgrade(t.Context())))
	c.CreateUser("stayer")
	importAndDelete(t, first, 200)
	c.CreateUser(leaver)
	testcluster.Login(t, first, leaver)
	check(t, first.Operator().DeleteUser(t.Context(), leaver))
	setAside(t, first, "damaged-20260101T000000.000Z")
	setAside(t, first, "before-recovery-20260101T000000Z")

	if found := traces(t, first); !slices.Contains(found, "raft/log.db") {
		t.Fatalf("the search finds only %v", found)
	}

	check(t, testcluster.ErrorOf(c.Followers()[0].Operator().Compact(t.Context(), api.CompactRequest{DeleteCopies: true})))
	for _, n := range c.Nodes {
		awaitCompacted(t, n, time.Time{})
		var backup bytes.Buffer
		check(t, n.Operator().Backup(t.Context(), &backup))
		if found, inBackup := traces(t, n), bytes.Contains(backup.Bytes(), []byte(leaver)); len(found) > 0 || inBackup {
			t.Errorf("%s has deleted users in %v, and in its backup: %t", n.Name, found, inBackup)
		}
	}

	for _, n := range c.Nodes {
		n.Stop()
	}

	for _, n := range c.Nodes {
		n.Start()
	}

	c.WaitReady()
	testcluster.Login(t, first, "stayer")

	if page, err := first.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: compaction.EventFinished}); err != nil || len(page.Events) != 3 {
		t.Errorf("audit entries: %+v, %v", page.Events, err)
	}
}

func TestAbsentNodeCatchesUpInAnUnfinishedUpgrade(t *testing.T) {
	c := testcluster.StartWith(t, 3, func(config *node.Config) { config.HoldCommands = fsm.OldestVersion })
	leader, absent := c.Leader(), c.Followers()[0]
	absent.Stop()
	importAndDelete(t, leader, 2)
	started, err := leader.Operator().Compact(t.Context(), api.CompactRequest{})
	if err != nil || !slices.Equal(started.Skipped, []string{absent.Name}) {
		t.Fatalf("%+v, %v", started, err)
	}

	for _, n := range c.Nodes {
		if n != absent {
			awaitCompacted(t, n, time.Time{})
		}
	}

	if found := traces(t, leader); len(found) > 0 {
		t.Errorf("the leader has deleted users in %v", found)
	}

	absent.Start()
	c.WaitReady()
	c.WaitAgreed()

	if found := traces(t, absent); len(found) > 0 {
		t.Errorf("erased users were sent to the node that was absent, and are in %v", found)
	}

	check(t, absent.Operator().CopyLog(t.Context(), io.Discard)) // the snapshot has left a gap in its log
	check(t, testcluster.ErrorOf(absent.Operator().Compact(t.Context(), api.CompactRequest{})))

	for _, n := range c.Nodes {
		awaitCompacted(t, n, time.Time{})
	}

	if found := traces(t, absent); len(found) > 0 {
		t.Errorf("the node that was absent has deleted users in %v", found)
	}
}

func TestInterruptedOrderSparesLaterCopies(t *testing.T) {
	t.Parallel()
	const earlier, later = "damaged-20260101T000000.000Z", "before-recovery-20260102T000000Z"
	c := testcluster.Start(t, 1)
	n := c.Nodes[0]
	n.Stop()
	setAside(t, n, earlier)
	setAside(t, n, later)
	record := `{"pending": {"index": 1, "delete_copies": true}, "unwanted": ["` + earlier + `"]}`
	check(t, os.WriteFile(filepath.Join(n.Dir, "compaction.json"), []byte(record), 0o600))
	n.Start()
	c.WaitReady()
	awaitCompacted(t, n, time.Time{})
	awaitStatus(t, n, func(c api.Compaction) bool { return slices.Equal(c.Copies, []string{later}) })
}

// startWeekly starts a single node with deleted users and a copy of old data, and returns when its schedule has seen that copy.
func startWeekly(t *testing.T) (*testcluster.Cluster, *testcluster.Node) {
	t.Helper()
	c := testcluster.StartWith(t, 1, func(config *node.Config) { config.CompactEveryDays, config.MaxClockJump = 7, -1 })
	n := c.Nodes[0]
	check(t, testcluster.ErrorOf(n.Operator().FinishUpgrade(t.Context())))
	awaitRecord(t, n, "since")
	importAndDelete(t, n, 2)
	restartOnDay(t, c, 0)
	return c, n
}

// restartOnDay restarts the node with its clock so many days ahead. It leaves a new copy of old data, by which it sees that the
// schedule has looked at the clock.
func restartOnDay(t *testing.T, c *testcluster.Cluster, day int) time.Time {
	t.Helper()
	n, ahead := c.Nodes[0], time.Duration(day)*24*time.Hour
	n.Stop()
	n.Configure(func(config *node.Config) { config.Now = func() iam.Time { return iam.Now().Add(ahead) } })
	name, today := fmt.Sprintf("migrating-%d.db", day), time.Now().Add(ahead)
	check(t, os.WriteFile(filepath.Join(n.Dir, name), nil, 0o600))
	n.Start()
	c.WaitReady()
	awaitRecord(t, n, name)
	return today
}

func awaitRecord(t *testing.T, n *testcluster.Node, text string) {
	t.Helper()
	testwait.Poll(t, "the schedule has not noted "+text, func() error {
		if data, _ := os.ReadFile(filepath.Join(n.Dir, "compaction.json")); !bytes.Contains(data, []byte(text)) {
			return fmt.Errorf("it has %q", data)
		}
		return nil
	})
}

func confirmDate(t *testing.T, n *testcluster.Node, today time.Time) {
	t.Helper()
	check(t, testcluster.ErrorOf(n.Operator().ConfirmDate(t.Context(), today.Format(time.DateOnly))))
}

func TestScheduleErasesWithinTwoIntervals(t *testing.T) {
	t.Parallel()
	c, n := startWeekly(t)
	for _, week := range []struct {
		day            int
		traces, copies []string
	}{
		{8, []string{"raft/log.db"}, []string{"migrating-0.db", "migrating-8.db"}},
		{16, nil, []string{"migrating-16.db", "migrating-8.db"}},
	} {
		today := restartOnDay(t, c, week.day)
		confirmDate(t, n, today)
		awaitCompacted(t, n, today)
		awaitStatus(t, n, func(c api.Compaction) bool { return slices.Equal(c.Copies, week.copies) })

		if found := traces(t, n); !slices.Equal(found, week.traces) {
			t.Errorf("day %d: deleted users are in %v", week.day, found)
		}
	}
}

func TestJumpInTimeErasesNothingUntilConfirmed(t *testing.T) {
	t.Parallel()
	c, n := startWeekly(t)
	restartOnDay(t, c, 200)
	today := restartOnDay(t, c, 400)
	awaitStatus(t, n, func(c api.Compaction) bool { return c.LastAt == nil && !c.Overdue && len(c.Copies) == 3 })
	confirmDate(t, n, today)
	awaitCompacted(t, n, today)

	if found := traces(t, n); len(found) > 0 {
		t.Errorf("deleted users are in %v", found)
	}
}

func TestTooLittleSpace(t *testing.T) {
	t.Parallel()
	c, n := startWeekly(t)
	n.Configure(func(config *node.Config) { config.MinFree = 1 << 60 })
	confirmDate(t, n, restartOnDay(t, c, 15))
	if _, err := n.Operator().Compact(t.Context(), api.CompactRequest{}); client.CodeOf(err) != string(iam.Conflict) {
		t.Errorf("Compact: %v", err)
	}
	awaitStatus(t, n, func(c api.Compaction) bool { return c.State == api.CompactionFailed && c.Overdue && c.LastAt == nil })
}

func TestScheduleKeepsLostChanges(t *testing.T) {
	t.Parallel()
	const lost = "damaged-20260101T000000.000Z"
	c, n := startWeekly(t)
	setAside(t, n, lost)
	check(t, os.WriteFile(filepath.Join(n.Dir, lost, "lost-changes"), nil, 0o600))
	restartOnDay(t, c, 1)
	confirmDate(t, n, restartOnDay(t, c, 20))
	awaitStatus(t, n, func(c api.Compaction) bool { return slices.Equal(c.Copies, []string{lost, "migrating-20.db"}) })
}
