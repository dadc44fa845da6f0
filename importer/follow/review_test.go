//go:build clusters

package follow_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func awaitDoubts(t *testing.T, n *testnode.Node, name, want string) {
	t.Helper()
	testwait.Until(t, "the sync does not report the doubts: "+want, func() bool {
		state, err := n.Operator().ImportState(t.Context(), name)
		return err == nil && state.Sync != nil && strings.Join(state.Sync.Doubts, " ") == want
	})
}

func TestSyncInDoubtOnlyRevokes(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD standing text")
	for _, method := range []string{follow.Logical, follow.Polling} {
		for _, c := range []struct{ named, change, undo string }{
			{"standing", "UPDATE users SET standing = 'suspended'", "UPDATE users SET standing = NULL"},
			{"banned", "ALTER TABLE users ADD banned bool", "ALTER TABLE users DROP banned"},
			{"user_two_factor", "CREATE TABLE user_two_factor AS SELECT id AS user_id FROM users", "DROP TABLE user_two_factor"},
		} {
			o := testimport.Syncing(t, n)
			o.Method = method
			testimport.Execute(t, database, "UPDATE users SET status = CASE id WHEN 1 THEN 'banned' ELSE 'active' END")
			testimport.CaughtUp(t, database, o)
			planned := testimport.Open(t, database)
			testimport.Execute(t, database, c.change, "UPDATE users SET status = (ARRAY['active', 'banned', 'deleted'])[id] WHERE id <= 3")
			testimport.WantError(t, follow.Sync(t.Context(), planned, o), c.named)
			wantShutOut(t, n, "user1 disabled, user2 disabled, user3 suspended")
			awaitDoubts(t, n, o.Name, "restriction")

			testimport.Execute(t, database, c.undo, "UPDATE users SET status = 'active' WHERE id = 3")
			testimport.CaughtUp(t, database, o)
			wantShutOut(t, n, "user2 disabled")
			awaitDoubts(t, n, o.Name, "")
		}
	}
}

func TestPollNoticesANewStatusColumn(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD updated_at timestamptz; UPDATE users SET status = 'banned' WHERE id = 1")
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	o.FullEvery = time.Hour
	stop := testimport.Background(t, database, o)
	awaitDoubts(t, n, o.Name, "")
	testimport.Execute(t, database, "ALTER TABLE users ADD banned bool; UPDATE users SET banned = status = 'banned', status = 'active', updated_at = now()")
	awaitDoubts(t, n, o.Name, "restriction")
	wantShutOut(t, n, "user1 disabled")

	if err := stop(); err != nil {
		t.Error(err)
	}
}

func TestSyncStartsDespiteQuestions(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	testimport.CaughtUp(t, database, o)

	for _, step := range []struct {
		change, named, shutOut string
		fails                  bool
	}{
		{"CREATE TABLE addresses AS SELECT 1 AS user_id, false AS is_active", "addresses.is_active", "", false},
		{"UPDATE users SET status = (ARRAY['sabbatical', 'banned'])[id] WHERE id <= 2", "users.status", "user1 suspended, user2 disabled", true},
	} {
		testimport.Execute(t, database, step.change)
		var said string
		o.Say = func(text string) { said += text }
		source, err := importer.OpenAgain(t.Context(), database, mapping.Mapping{})
		if err != nil {
			t.Fatal(err)
		}
		if err := follow.Sync(t.Context(), source, o); (err != nil) != step.fails || !strings.Contains(said, step.named) {
			t.Errorf("%s: the sync ended with %v, and said %s", step.named, err, said)
		}

		wantShutOut(t, n, step.shutOut)
	}
}

func TestWithheldChangesOfEveryKindArriveLater(t *testing.T) {
	t.Parallel()
	database, n := testpostgres.Database(t), testnode.New(t)
	testimport.Some(t, database, 30)
	o := testimport.Syncing(t, n)
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, writes...)
	o.MaxDeleted = 30
	o.CopyDoubt = errors.New("it has moved")
	if got := testimport.CaughtUp(t, database, o); got.Created+got.Deleted > 0 || got.Restricted == 0 {
		t.Errorf("in doubt: %+v", got)
	}

	o.CopyDoubt = nil
	testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, n)
}

func TestRunningSyncOutlastsAnEmptyTable(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	testimport.CaughtUp(t, database, o)
	stop := testimport.Background(t, database, o)
	testimport.Execute(t, database, "CREATE SCHEMA aside; CREATE TABLE aside.saved AS TABLE users; TRUNCATE users")
	awaitDoubts(t, n, o.Name, "empty_table")
	wantShutOut(t, n, "")
	testimport.Execute(t, database, "INSERT INTO users TABLE aside.saved; UPDATE users SET username = 'renamed' WHERE id = 1")
	awaitDoubts(t, n, o.Name, "")
	testimport.Eventually(t, database, n)

	if err := stop(); err != nil {
		t.Error(err)
	}
}

func TestRunningSyncOutlastsMigrations(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		database, n := testimport.TenUsers(t)
		o := testimport.Syncing(t, n)
		o.Method = method
		testimport.CaughtUp(t, database, o)
		stop := testimport.Background(t, database, o)
		awaitDoubts(t, n, o.Name, "")

		for i, step := range []struct{ change, doubts string }{
			{"ALTER TABLE users DROP locked_until; UPDATE users SET status = 'banned'", "unreadable"},
			{"ALTER TABLE users RENAME status TO phase; ALTER TABLE users RENAME TO staff; UPDATE staff SET phase = 'banned'", "unreadable"},
			{"ALTER TABLE staff RENAME phase TO status; ALTER TABLE staff ADD locked_until text; ALTER TABLE staff RENAME TO users; UPDATE users SET status = 'banned'", ""},
			{"ALTER TABLE users RENAME TO staff; CREATE TABLE users (LIKE staff INCLUDING ALL); INSERT INTO users TABLE staff; UPDATE users SET status = 'banned'", ""},
		} {
			testimport.Execute(t, database, fmt.Sprint(step.change, " WHERE id = ", i+1))
			testwait.Until(t, method+" misses "+step.change, func() bool { return strings.Count(shutOut(t, n), "disabled") > i })
			awaitDoubts(t, n, o.Name, step.doubts)
		}

		wantShutOut(t, n, "user1 disabled, user2 disabled, user3 disabled, user4 disabled")
		if err := stop(); err != nil {
			t.Error(err)
		}
	}
}

func TestSyncKeepsUsersWithPaddedIDs(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ALTER id TYPE char(8) USING CASE id WHEN 1 THEN 'short' ELSE lpad(id::text, 8, '0') END")
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	if got := testimport.CaughtUp(t, database, o); got.Deleted > 0 {
		t.Errorf("the second run: %+v", got)
	}
}
