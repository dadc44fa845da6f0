//go:build clusters

package follow_test

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

const byImport = "import"

// eachWayToCopy runs a test with an import and with both kinds of sync. run returns the deleted and the failed rows.
func eachWayToCopy(t *testing.T, test func(*testing.T, string, *testnode.Node, func() (int, int))) {
	for _, way := range []string{byImport, follow.Logical, follow.Polling} {
		t.Run(way, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, "ALTER TABLE users ADD email text; UPDATE users SET email = username || '@example.org'")
			testimport.Execute(t, database, saveUsers, namedTables, namedRows, grantedScopes,
				"ALTER TABLE user_roles ADD PRIMARY KEY (user_id, role_id)")

			o := testimport.Syncing(t, n)
			o.Method = way
			o.DeleteAfter = iam.SuspensionTime
			run := func() (deleted, failed int) {
				if way == byImport {
					report := testimport.ImportFrom(t, database, o.Options)
					return report.Sum().Deleted, report.FailedRows()
				}

				got := testimport.CaughtUp(t, database, o)
				return int(got.Deleted), got.FailedRows
			}

			run()
			test(t, database, n, run)
		})
	}
}

const grantedScopes = `CREATE TABLE service_client_scopes (service_client_id int, scope_id int,
	PRIMARY KEY (service_client_id, scope_id)); INSERT INTO service_client_scopes VALUES (1, 1)`

func wantRun(t *testing.T, after string, run func() (int, int), deleted, failed int) {
	t.Helper()
	if gotDeleted, gotFailed := run(); gotDeleted != deleted || gotFailed != failed {
		t.Errorf("%s: %d deleted and %d failed, want %d and %d", after, gotDeleted, gotFailed, deleted, failed)
	}
}

func TestRowsDeletedInKeystoneFailNoRun(t *testing.T) {
	t.Parallel()
	eachWayToCopy(t, func(t *testing.T, database string, n *testnode.Node, run func() (int, int)) {
		operator := n.Operator()
		for _, err := range []error{
			operator.DeleteUser(t.Context(), "user1"),
			operator.DeleteClient(t.Context(), "billing"),
			operator.DeleteRole(t.Context(), "editor"),
			operator.DeleteScope(t.Context(), "read:news"),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}

		all := testimport.CountUsers(t, n)
		testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 1; UPDATE service_clients SET name = 'Bills'")
		wantRun(t, "the deletions", run, 0, 0)
		if testimport.CountUsers(t, n) != all {
			t.Error("the user has come back")
		}
	})
}

func TestNewRowTakesTheNamesOfAMissingOne(t *testing.T) {
	t.Parallel()
	eachWayToCopy(t, func(t *testing.T, database string, n *testnode.Node, run func() (int, int)) {
		owner := client.KeyOwner{User: "user2"}
		checked(n.Operator().CreateAPIKey(t.Context(), owner, api.APIKeyRequest{Name: "job"}))(t)

		for _, step := range []struct {
			change, shutOut string
			deleted, failed int
		}{
			{"UPDATE users SET id = 11 WHERE id = 1", "", 1, 0},
			{"UPDATE service_clients SET id = 2", "", 1, 0},
			{"INSERT INTO users SELECT 12, 'twin', password_hash, status, NULL, email FROM users WHERE id = 2", "", 0, 1},
			{"DELETE FROM users WHERE id = 2", "user2 suspended", 0, 0},
			{"INSERT INTO users SELECT * FROM saved.rows WHERE id = 2", "user2 suspended", 0, 1},
			{"DELETE FROM users WHERE id = 12", "twin suspended", 0, 0},
		} {
			testimport.Execute(t, database, step.change)
			wantRun(t, step.change, run, step.deleted, step.failed)
			wantShutOut(t, n, step.shutOut)
		}

		if list := checked(n.Operator().APIKeys(t.Context(), owner))(t); len(list.APIKeys) != 1 {
			t.Error("the user has returned without their key")
		}
		if v := testimport.Differences(t, database, n); !v.Same {
			t.Errorf("verify: %+v", v.Differences)
		}
	})
}

func TestImportDeletesFewUsersForTheirNames(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Options(t, n)
	testimport.ImportFrom(t, database, o)
	testimport.Execute(t, database, "UPDATE users SET id = 11 WHERE id = 1")

	dry := o
	dry.DryRun = true
	if got := testimport.ImportFrom(t, database, dry).Sum(); got.Deleted != 1 || got.Refused+got.Suspended != 0 {
		t.Errorf("dry run: %+v", got)
	}

	keeping := o
	keeping.KeepMissing = true
	if got := testimport.ImportFrom(t, database, keeping).Sum(); got.Deleted != 0 {
		t.Errorf("with --suspend-missing=false: %+v", got)
	}

	testimport.Execute(t, database, "UPDATE users SET id = id + 20 WHERE id < 6")
	for _, o.MostSuspended = range []int{0, 100} {
		if got := testimport.ImportFrom(t, database, o).Sum(); got.Deleted != 0 {
			t.Errorf("with many new IDs and the limit %d: %+v", o.MostSuspended, got)
		}
	}
}

func TestClientKeepsItsKeysThroughAReload(t *testing.T) {
	t.Parallel()
	eachWayToCopy(t, func(t *testing.T, database string, n *testnode.Node, run func() (int, int)) {
		billing := client.KeyOwner{Client: "billing"}
		checked(n.Operator().CreateAPIKey(t.Context(), billing, api.APIKeyRequest{Name: "job"}))(t)

		testimport.Execute(t, database, "DELETE FROM service_clients")
		wantRun(t, "the row is gone", run, 0, 0)
		if checked(n.Operator().ClientByID(t.Context(), "billing"))(t).IsActive {
			t.Error("the missing client works")
		}
		if v := testimport.Differences(t, database, n); !v.Same || v.MissingClients != 1 {
			t.Errorf("verify: %+v", v)
		}

		testimport.Execute(t, database, "DELETE FROM scopes; DELETE FROM roles; DELETE FROM groups")
		run()
		testimport.Execute(t, database, namedRows)
		wantRun(t, "the rows are back", run, 0, 0)

		c := checked(n.Operator().ClientByID(t.Context(), "billing"))(t)
		keys := checked(n.Operator().APIKeys(t.Context(), billing))(t).APIKeys
		if !c.IsActive || !slices.Contains(c.Scopes, "read:news") || len(keys) != 1 {
			t.Errorf("the client has returned as %+v, with %d keys", c, len(keys))
		}
	})
}

func TestSyncDeletesMissingClientsOnlyWhenAsked(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, `CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, client_secret_hash text);
				INSERT INTO service_clients SELECT n, 'job' || n, 'h' FROM generate_series(1, 10) n`)
			o := testimport.Syncing(t, n)
			o.Method = method
			o.DeleteAfter = time.Nanosecond
			testimport.CaughtUp(t, database, o)

			for _, last := range []string{"2", "4"} { // those that wait don't add up to a mass deletion
				testimport.Execute(t, database, "DELETE FROM service_clients WHERE id <= "+last)
				if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 || got.InDoubt {
					t.Errorf("up to %s: %+v", last, got)
				}
			}

			testimport.Execute(t, database, "DELETE FROM service_clients WHERE id <= 8")
			for range 2 {
				testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "--most-deleted")
			}

			o.MaxDeleted = 8
			o.DeleteMissing = true
			if got := testimport.CaughtUp(t, database, o); got.Deleted != 8 {
				t.Errorf("with --delete-missing: %+v", got)
			}
		})
	}
}
