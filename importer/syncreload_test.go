package importer_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestReloadInStepsDeletesNobody(t *testing.T) {
	for _, method := range []string{importer.SyncLogical, importer.SyncPolling} {
		for _, loss := range []string{"TRUNCATE users", "DELETE FROM users", "DELETE FROM users WHERE id < 10"} {
			t.Run(method+"/"+loss, func(t *testing.T) {
				database, n := tenUsers(t)
				o := syncing(t, n)
				o.Method = method
				if loss == "TRUNCATE users" {
					o.MaxDeleted = 2 // a standing limit confirms nothing
				}
				caughtUp(t, database, o)
				if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(false)}); err != nil {
					t.Fatal(err)
				}
				execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users", loss)
				wantError(t, open(t, database).Sync(t.Context(), o), "--most-deleted")

				execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2 ON CONFLICT DO NOTHING")
				for range 2 {
					caughtUp(t, database, o)
					wantShutOut(t, n, "user1 disabled, user2 suspended")
				}
				execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2")
				caughtUp(t, database, o)
				wantShutOut(t, n, "user1 disabled")

				execute(t, database, "DELETE FROM users WHERE id <= 2")
				if got := caughtUp(t, database, o); got.Deleted != 2 {
					t.Errorf("an ordinary deletion after the reload: %+v", got)
				}
			})
		}
	}
}

func TestUserWhoIsEnabledDuringAReloadIsKept(t *testing.T) {
	database, n := tenUsers(t)
	o := syncing(t, n)
	o.Method = importer.SyncPolling
	caughtUp(t, database, o)
	execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users; TRUNCATE users")
	wantError(t, open(t, database).Sync(t.Context(), o), "--most-deleted")
	execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2")
	caughtUp(t, database, o)

	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := caughtUp(t, database, o); got.Deleted != 0 {
		t.Errorf("while the row is missing: %+v", got)
	}
	wantShutOut(t, n, "user2 suspended")

	execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2")
	caughtUp(t, database, o)
	execute(t, database, "DELETE FROM users WHERE id <= 2")
	if got := caughtUp(t, database, o); got.Deleted != 2 {
		t.Errorf("an ordinary deletion after the reload: %+v", got)
	}
}

func TestUserWhoWasEnabledDespiteAnUnreadableRowLosesAccessWithIt(t *testing.T) {
	database, n := tenUsers(t)
	o := syncing(t, n)
	o.Method = importer.SyncPolling
	caughtUp(t, database, o)
	execute(t, database, "UPDATE users SET locked_until = 'soon' WHERE id = 1")
	caughtUp(t, database, o)
	wantShutOut(t, n, "user1 suspended")
	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	caughtUp(t, database, o)
	wantShutOut(t, n, "")

	execute(t, database, "DELETE FROM users WHERE id = 1")
	caughtUp(t, database, o)
	wantShutOut(t, n, "user1 suspended")
}

func TestUserWhoIsEnabledAfterTheirUnreadableRowHasGoneKeepsAccess(t *testing.T) {
	database, n := tenUsers(t)
	o := syncing(t, n)
	o.Method = importer.SyncPolling
	caughtUp(t, database, o)
	execute(t, database, "UPDATE users SET locked_until = 'soon' WHERE id = 1")
	caughtUp(t, database, o)
	execute(t, database, "DELETE FROM users WHERE id = 1")
	caughtUp(t, database, o)
	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := caughtUp(t, database, o); got.Deleted+int64(got.Suspended) != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestSyncKeepsAnEnabledUserWhomAnImportMissed(t *testing.T) {
	database, n := tenUsers(t)
	o := syncing(t, n)
	o.Method = importer.SyncPolling
	o.SuspendMissing = true
	caughtUp(t, database, o)
	execute(t, database, "DELETE FROM users WHERE id = 1")
	importFrom(t, database, o.Options)
	wantShutOut(t, n, "user1 suspended")
	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := caughtUp(t, database, o); got.Deleted+int64(got.Suspended) != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestMissingLastAdministratorIsSuspendedOnceThereIsAnother(t *testing.T) {
	database, n := tenUsers(t)
	o := syncing(t, n)
	o.Method = importer.SyncPolling
	caughtUp(t, database, o)
	appoint := func(name string) {
		if _, err := n.Operator().UpdateUser(t.Context(), name, api.UpdateUserRequest{IsSuperuser: new(true)}); err != nil {
			t.Fatal(err)
		}
	}
	appoint("user1")
	execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users; TRUNCATE users")
	wantError(t, open(t, database).Sync(t.Context(), o), "--most-deleted")
	execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2")
	stop := background(t, database, o)
	testwait.Until(t, "the other missing user is suspended", func() bool { return shutOut(t, n) == "user2 suspended" })
	appoint("user3")
	testwait.Until(t, "both are suspended", func() bool { return shutOut(t, n) == "user1 suspended, user2 suspended" })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

func TestPollingSuspendsBeforeItDeletes(t *testing.T) {
	database, n := tenUsers(t)
	execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users")
	o := recovering(t, database, importer.SyncPolling, n)
	o.DeleteAfter = time.Hour
	caughtUp(t, database, o)
	all := countUsers(t, n)
	after := func(change, want string, deleted int) {
		t.Helper()
		execute(t, database, change)
		testwait.Until(t, change, func() bool { return shutOut(t, n) == want && countUsers(t, n) == all-deleted })
	}
	stop := background(t, database, o)
	after("DELETE FROM users WHERE id <= 2", "user1 suspended, user2 suspended", 0)
	after("DELETE FROM users WHERE id <= 4", "user1 suspended, user2 suspended, user3 suspended, user4 suspended", 0)
	awaitDoubts(t, n, o.Name, "") // those who wait don't add up to a mass deletion
	after("INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2", "user3 suspended, user4 suspended", 0)
	after("UPDATE users SET username = 'user3' WHERE id = 9", "user4 suspended", 1)
	after("UPDATE users SET status = 'deleted' WHERE id = 5", "user4 suspended", 2)
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	importFrom(t, database, o.Options)
	if got := caughtUp(t, database, o); got.Deleted != 1 || got.ComparedSecondsAgo <= 0 {
		t.Errorf("a one-time run: %+v", got)
	}

	o.DeleteAfter = 300 * time.Millisecond
	keepSyncing(t, database, n, o)
	after("DELETE FROM users WHERE id = 6", "", 4)
}
