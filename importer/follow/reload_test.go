//go:build clusters

package follow_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestReloadInStepsDeletesNobody(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		for _, loss := range []string{"TRUNCATE users", "DELETE FROM users", "DELETE FROM users WHERE id < 10"} {
			t.Run(method+"/"+loss, func(t *testing.T) {
				database, n := testimport.TenUsers(t)
				o := testimport.Syncing(t, n)
				o.Method = method
				if loss == "TRUNCATE users" {
					o.MaxDeleted = 2 // a standing limit confirms nothing
				}
				testimport.CaughtUp(t, database, o)
				if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(false)}); err != nil {
					t.Fatal(err)
				}
				testimport.Execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users", loss)
				testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "--most-deleted")

				testimport.Execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2 ON CONFLICT DO NOTHING")
				for range 2 {
					testimport.CaughtUp(t, database, o)
					wantShutOut(t, n, "user1 disabled, user2 suspended")
				}
				testimport.Execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2")
				testimport.CaughtUp(t, database, o)
				wantShutOut(t, n, "user1 disabled")

				testimport.Execute(t, database, "DELETE FROM users WHERE id <= 2")
				testimport.CaughtUp(t, database, o)
				wantAwaitingDeletion(t, n, 2)
			})
		}
	}
}

func TestUserWhoIsEnabledDuringAReloadIsKept(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users; TRUNCATE users")
	testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "--most-deleted")
	testimport.Execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2")
	testimport.CaughtUp(t, database, o)

	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 {
		t.Errorf("while the row is missing: %+v", got)
	}
	wantShutOut(t, n, "user2 suspended")

	testimport.Execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2")
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "DELETE FROM users WHERE id <= 2")
	testimport.CaughtUp(t, database, o)
	wantAwaitingDeletion(t, n, 2)
}

func wantAwaitingDeletion(t *testing.T, n *testnode.Node, users int) {
	t.Helper()
	if rows := checked(n.Operator().ImportedRows(t.Context(), "old", "user", ""))(t); len(rows.WaitedSeconds) != users {
		t.Errorf("these await deletion: %v, want %d users", rows.WaitedSeconds, users)
	}
}

func TestUserWhoWasEnabledDespiteAnUnreadableRowLosesAccessWithIt(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "UPDATE users SET locked_until = 'soon' WHERE id = 1")
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "user1 suspended")
	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "")

	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1")
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "user1 suspended")
}

func TestUserWhoIsEnabledAfterTheirUnreadableRowHasGoneKeepsAccess(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "UPDATE users SET locked_until = 'soon' WHERE id = 1")
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1")
	testimport.CaughtUp(t, database, o)

	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := testimport.CaughtUp(t, database, o); got.Deleted+int64(got.Suspended) != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestSyncKeepsAnEnabledUserWhomAnImportMissed(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1")
	testimport.ImportFrom(t, database, o.Options)
	wantShutOut(t, n, "user1 suspended")

	if _, err := n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsActive: new(true)}); err != nil {
		t.Fatal(err)
	}
	if got := testimport.CaughtUp(t, database, o); got.Deleted+int64(got.Suspended) != 0 {
		t.Errorf("got %+v", got)
	}
}

func TestMissingLastAdministratorIsSuspendedOnceThereIsAnother(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	appoint := func(name string) {
		if _, err := n.Operator().UpdateUser(t.Context(), name, api.UpdateUserRequest{IsSuperuser: new(true)}); err != nil {
			t.Fatal(err)
		}
	}

	appoint("user1")
	testimport.Execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users; TRUNCATE users")
	testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "--most-deleted")
	testimport.Execute(t, database, "INSERT INTO users SELECT * FROM saved.rows WHERE id > 2")
	stop := testimport.Background(t, database, o)
	testwait.Until(t, "the other missing user is suspended", func() bool { return shutOut(t, n) == "user2 suspended" })
	appoint("user3")
	testwait.Until(t, "both are suspended", func() bool { return shutOut(t, n) == "user1 suspended, user2 suspended" })

	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

func TestPollingSuspendsBeforeItDeletes(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users")
	o := recovering(t, database, follow.Polling, n)
	o.DeleteAfter = time.Hour
	testimport.CaughtUp(t, database, o)
	all := testimport.CountUsers(t, n)
	after := func(change, want string, deleted int) {
		t.Helper()
		testimport.Execute(t, database, change)
		testwait.Until(t, change, func() bool { return shutOut(t, n) == want && testimport.CountUsers(t, n) == all-deleted })
	}
	stop := testimport.Background(t, database, o)
	after("DELETE FROM users WHERE id <= 2", "user1 suspended, user2 suspended", 0)
	after("DELETE FROM users WHERE id <= 4", "user1 suspended, user2 suspended, user3 suspended, user4 suspended", 0)
	awaitDoubts(t, n, o.Name, "") // those who wait don't add up to a mass deletion
	after("INSERT INTO users SELECT * FROM saved.rows WHERE id <= 2", "user3 suspended, user4 suspended", 0)
	after("UPDATE users SET username = 'user3' WHERE id = 9", "user4 suspended", 1)
	after("UPDATE users SET status = 'deleted' WHERE id = 5", "user4 suspended", 2)
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	testimport.ImportFrom(t, database, o.Options)
	if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 || got.ComparedSecondsAgo <= 0 {
		t.Errorf("a one-time run: %+v", got)
	}

	o.DeleteAfter = 300 * time.Millisecond
	keepSyncing(t, database, n, o)
	after("DELETE FROM users WHERE id = 6", "", 4)
}

// watchComparisons returns a function that waits for two more comparisons, and gives the status after them.
func watchComparisons(t *testing.T, o *follow.Options) func() follow.Status {
	type timedStatus struct {
		follow.Status
		compared time.Time
	}

	var last atomic.Pointer[timedStatus]
	last.Store(&timedStatus{})
	o.Status = func(s follow.Status) {
		if age := time.Duration(s.ComparedSecondsAgo * float64(time.Second)); age > 0 {
			last.Store(&timedStatus{s, time.Now().Add(-age)})
		}
	}

	return func() follow.Status {
		t.Helper()
		for range 2 {
			now := time.Now()
			testwait.Until(t, "the next comparison", func() bool { return last.Load().compared.After(now) })
		}
		return last.Load().Status
	}
}

const (
	namedTables = `CREATE TABLE roles (id int PRIMARY KEY, name text); CREATE TABLE scopes (LIKE roles INCLUDING ALL);
		CREATE TABLE groups (LIKE roles INCLUDING ALL); CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, name text, client_secret_hash text);
		CREATE TABLE user_roles AS SELECT 1 AS user_id, 1 AS role_id; CREATE TABLE user_groups AS SELECT 1 AS user_id, 1 AS group_id`
	namedRows = `INSERT INTO roles VALUES (1, 'editor'); INSERT INTO scopes VALUES (1, 'read:news');
		INSERT INTO groups VALUES (1, 'staff'); INSERT INTO service_clients VALUES (1, 'billing', 'Billing', 'h')`
	noNamedRows = "DELETE FROM roles; DELETE FROM scopes; DELETE FROM groups; DELETE FROM service_clients"
)

func TestPollingKeepsOtherRowsThroughAReload(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, namedTables, namedRows)
	o := recovering(t, database, follow.Polling, n)
	o.DeleteAfter, o.ReviewEvery = time.Hour, time.Hour
	compared := watchComparisons(t, &o)
	source, err := importer.Open(t.Context(), database, mapping.Mapping{Tables: map[string]mapping.Table{
		"groups": {Table: new("groups")}, "user_groups": {Table: new("user_groups")},
	}})
	if err != nil {
		t.Fatal(err)
	}
	stop := testimport.SyncInBackground(t, source, o)
	compared()
	billing := client.KeyOwner{Client: "billing"}
	if _, err := n.Operator().CreateAPIKey(t.Context(), billing, api.APIKeyRequest{Name: "job"}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		change    string
		hasAccess bool
		deleted   int64
	}{
		{noNamedRows, false, 0},
		{namedRows, true, 0},
		{"UPDATE service_clients SET id = 2; UPDATE roles SET id = 2; UPDATE user_roles SET role_id = 2", true, 1},
	} {
		testimport.Execute(t, database, step.change)
		if got := compared(); got.Deleted != step.deleted || got.InDoubt {
			t.Fatalf("%s: %+v", step.change, got)
		}
		if c, err := n.Operator().ClientByID(t.Context(), "billing"); err != nil || c.IsActive != step.hasAccess {
			t.Errorf("%s: the client is active: %v, %v", step.change, c.IsActive, err)
		}
		if list, err := n.Operator().APIKeys(t.Context(), billing); err != nil || len(list.APIKeys) != 1-int(step.deleted) {
			t.Errorf("%s: the client has the keys %v, %v", step.change, list, err)
		}
		u, err := n.Operator().User(t.Context(), "user1")
		if err != nil || slices.Contains(u.Roles, "editor") != step.hasAccess || slices.Contains(u.Groups, "staff") != step.hasAccess {
			t.Errorf("%s: the user has %v and %v, %v", step.change, u.Roles, u.Groups, err)
		}
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

func TestRoleAndScopeThatReturnUnderNewIDsStay(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		method       string
		importsFirst bool // like a poll, an import brings new rows and deletes none
	}{
		"after a poll":    {follow.Polling, true},
		"in a comparison": {follow.Polling, false},
		"in the log":      {follow.Logical, false},
	} {
		t.Run(name, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, namedTables, namedRows, "ALTER TABLE user_roles ADD PRIMARY KEY (user_id, role_id)")
			o := testimport.Syncing(t, n)
			o.Method = c.method
			testimport.CaughtUp(t, database, o)

			for range 2 {
				testimport.Execute(t, database, "UPDATE roles SET id = id + 1; UPDATE scopes SET id = id + 1; UPDATE user_roles SET role_id = role_id + 1")
				if c.importsFirst {
					testimport.ImportFrom(t, database, o.Options)
				}
				if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 || got.Refused != 0 {
					t.Errorf("under the new IDs: %+v", got)
				}

				testimport.Eventually(t, database, n)
			}

			testimport.Execute(t, database, "DELETE FROM roles; DELETE FROM scopes")
			if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 {
				t.Errorf("after their deletion: %+v", got)
			}
			if v := testimport.Differences(t, database, n); !v.Same || len(v.Paused) != 2 {
				t.Errorf("verify: %+v", v)
			}

			o.DeleteMissing = true
			if got := testimport.CaughtUp(t, database, o); got.Deleted != 2 {
				t.Errorf("with --delete-missing: %+v", got)
			}
		})
	}
}

func TestClientThatIsDisabledDuringAReloadStaysSo(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, namedTables, namedRows)
	o := recovering(t, database, follow.Polling, n)
	o.DeleteAfter, o.ReviewEvery = time.Hour, time.Hour
	compared := watchComparisons(t, &o)
	keepSyncing(t, database, n, o)
	compared()
	testimport.Execute(t, database, noNamedRows)
	compared()
	var disable api.PatchClientRequest
	disable.IsActive = api.To(new(false))
	if _, err := n.Operator().PatchClient(t.Context(), "billing", disable); err != nil {
		t.Fatal(err)
	}

	testimport.Execute(t, database, namedRows)
	compared()

	if c, err := n.Operator().ClientByID(t.Context(), "billing"); err != nil || c.IsActive {
		t.Errorf("the client is active: %v, %v", c.IsActive, err)
	}
}

func TestSyncFollowsARecreatedRole(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, namedTables, namedRows, "ALTER TABLE user_roles ADD PRIMARY KEY (user_id, role_id)")
			keepSyncing(t, database, n, recovering(t, database, method, n))

			for _, change := range []string{
				"UPDATE roles SET id = 2; UPDATE user_roles SET role_id = 2; INSERT INTO scopes VALUES (2, 'write:news')",
				"UPDATE roles SET name = 'author'",
				"DELETE FROM user_roles; DELETE FROM roles",
			} {
				testimport.Execute(t, database, change)
				testimport.Eventually(t, database, n)
			}

			if v := testimport.Differences(t, database, n); !slices.Equal(v.Paused, []string{"role author"}) {
				t.Errorf("these are paused: %v", v.Paused)
			}
		})
	}
}

func TestRefusedRowRestsUntilSomethingChanges(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := recovering(t, database, follow.Polling, n)
	o.ReviewEvery = time.Hour
	compared := watchComparisons(t, &o)
	keepSyncing(t, database, n, o)
	testimport.Execute(t, database, "INSERT INTO users SELECT 11, username, password_hash FROM users WHERE id = 1")
	compared()
	cursor := func() string { // each batch of rows moves it
		state, err := n.Operator().ImportState(t.Context(), o.Name)
		if err != nil {
			t.Fatal(err)
		}
		return state.Cursor
	}

	before := cursor()
	if got := compared(); got.Refused == 0 || cursor() != before {
		t.Errorf("the cursor went from %s to %s: %+v", before, cursor(), got)
	}

	all := testimport.CountUsers(t, n)
	testimport.Execute(t, database, "UPDATE users SET username = 'other' WHERE id = 1")
	testwait.Until(t, "the refused user arrives", func() bool { return testimport.CountUsers(t, n) == all+1 })
}
