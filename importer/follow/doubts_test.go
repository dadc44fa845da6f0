//go:build clusters

package follow_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/store"
)

// wantShutOut checks who is disabled, suspended or without a password.
func wantShutOut(t *testing.T, n *testnode.Node, want string) {
	t.Helper()
	if got := shutOut(t, n); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func shutOut(t *testing.T, n *testnode.Node) string {
	t.Helper()
	var all []string
	for u := range testimport.UsersOf(t, n) {
		switch {
		case !u.Active:
			all = append(all, u.Username+" disabled")
		case u.ExpiredAt(iam.Now()):
			all = append(all, u.Username+" expired")
		case u.Suspended():
			all = append(all, u.Username+" suspended")
		case iam.Unusable(u.PasswordHash):
			all = append(all, u.Username+" without password")
		}
	}

	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestUnsupportedHashEndsTheOldPassword(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, client_secret_hash text);
		INSERT INTO service_clients VALUES (1, 'shop', `+testimport.QuotedHash(t)+`)`)

	testimport.ImportFrom(t, database, testimport.Options(t, n))

	for _, hash := range []string{"'$new$0123456789$0123456789'", "'plain text'", "repeat('x', 3000)"} {
		if _, err := n.Operator().Login(t.Context(), api.TokenRequest{Username: "user1", Password: testimport.HashedPassword}); err != nil {
			t.Fatal(err)
		}

		testimport.Execute(t, database, "UPDATE users SET password_hash = "+hash+" WHERE id = 1", "UPDATE service_clients SET client_secret_hash = "+hash)
		testimport.ImportFrom(t, database, testimport.Options(t, n))
		wantShutOut(t, n, "user1 without password")

		if err := n.Store().View(func(r *store.Reader) error {
			if c, _ := r.ClientByClientID("shop"); !iam.Unusable(c.SecretHash) {
				t.Errorf("the old secret outlasts %s", hash)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}

		testimport.Execute(t, database, "UPDATE users SET password_hash = "+testimport.QuotedHash(t), "UPDATE service_clients SET client_secret_hash = "+testimport.QuotedHash(t))
		testimport.ImportFrom(t, database, testimport.Options(t, n))
	}
}

func TestNewStatusWordSuspends(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	running := testimport.Open(t, database) // it has seen only the word "active"
	for _, step := range [][2]string{
		{"status = 'active'", ""},
		{"status = (ARRAY['sabbatical', 'Enabled', 'banned', NULL])[id] WHERE id <= 4", "user1 suspended, user3 disabled, user4 suspended"},
		{"status = 'active' WHERE id <> 3", "user3 disabled"},
	} {
		testimport.Execute(t, database, "UPDATE users SET "+step[0])
		if err := follow.Sync(t.Context(), running, o); err != nil {
			t.Fatal(err)
		}
		wantShutOut(t, n, step[1])
	}
}

func TestBrakeJudgesTheWholeRun(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Batch = 2
	testimport.ImportFrom(t, database, o.Options)
	testimport.Execute(t, database, "UPDATE users SET locked_until = '12/31/2045'")
	file := func(date string) api.RefusalEffects {
		text := strings.ReplaceAll("username,password_hash,expires_at\nada,@\nben,@\ncem,@\ndan,@\n", "@", strings.Trim(testimport.QuotedHash(t), "'")+","+date)
		f, err := importfile.Open(t.Context(), strings.NewReader(text), int64(len(text)), importfile.Options{Name: "people"})
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()

		report, err := importer.ImportFile(t.Context(), f, o.Options, nil)
		if err != nil {
			t.Fatal(err)
		}
		return report.Counts[0].RefusalEffects
	}

	file("2999-12-31")

	for _, o.DryRun = range []bool{true, false} {
		if got := testimport.ImportFrom(t, database, o.Options).Sum().RefusalEffects; got.AtBrake != 10 || got.Suspended != 0 {
			t.Errorf("database, dry run %t: %+v", o.DryRun, got)
		}
		if got := file("12/31/2999"); got.AtBrake != 4 || got.Suspended != 0 {
			t.Errorf("file, dry run %t: %+v", o.DryRun, got)
		}
	}

	if got := testimport.CaughtUp(t, database, o); got.AtBrake != 10 || got.Suspended != 0 {
		t.Errorf("sync: %+v", got)
	}

	o.MostSuspended = 10
	if got := testimport.ImportFrom(t, database, o.Options).Sum(); got.Suspended != 10 {
		t.Errorf("after the decision: %+v", got)
	}
}

func TestLeavingAViewSuspends(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "CREATE SCHEMA behind; ALTER TABLE users SET SCHEMA behind; CREATE VIEW users AS TABLE behind.users")
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	o.FullEvery = time.Hour
	for _, step := range []struct {
		change, shutOut string
		deleted         int64
	}{
		{"CREATE SCHEMA aside; CREATE TABLE aside.saved AS TABLE users", "", 0},
		{"DELETE FROM users WHERE id <= 3", "user1 suspended, user2 suspended, user3 suspended", 0},
		{"DELETE FROM users WHERE id = 4", "user1 suspended, user2 suspended, user3 suspended, user4 suspended", 0},
		{"INSERT INTO users SELECT * FROM aside.saved WHERE id <= 2", "user3 suspended, user4 suspended", 0},
		{"UPDATE users SET username = 'User3' WHERE id = 9", "user4 suspended", 1},
		{"UPDATE users SET status = 'deleted' WHERE id = 5", "user4 suspended", 1},
	} {
		testimport.Execute(t, database, step.change)
		if got := testimport.CaughtUp(t, database, o); got.Deleted != step.deleted || got.Refused != 0 {
			t.Errorf("%s: %+v", step.change, got)
		}
		wantShutOut(t, n, step.shutOut)
	}

	testimport.Execute(t, database, "DROP VIEW users; ALTER TABLE behind.users SET SCHEMA public; DELETE FROM users WHERE id = 6")
	o.MaxDeleted = 100
	if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 {
		t.Errorf("from a plain table: %+v", got)
	}

	wantShutOut(t, n, "user4 suspended, user6 suspended")
	wantAwaitingDeletion(t, n, 2)
	o.DeleteMissing = true
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "")
}
