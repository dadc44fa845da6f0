//go:build clusters

package follow_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const saveUsers = "CREATE SCHEMA saved; CREATE TABLE saved.rows AS TABLE users"

// checked returns a call's value, and ends the test if the call has failed.
func checked[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func TestSyncSuspendsLeaversBeforeItDeletesThem(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, saveUsers)
			o := testimport.Syncing(t, n)
			o.Method = method
			o.DeleteAfter = iam.SuspensionTime
			o.OnConflict = api.ConflictRename
			testimport.CaughtUp(t, database, o)
			owner := client.KeyOwner{User: "user1"}
			checked(n.Operator().CreateAPIKey(t.Context(), owner, api.APIKeyRequest{Name: "job"}))(t)

			for _, step := range []struct {
				change, shutOut string
				deleted         int64
			}{
				{"DELETE FROM users WHERE id <= 2", "user1 suspended, user2 suspended", 0},
				// Those who wait don't add up to a mass deletion.
				{"DELETE FROM users WHERE id <= 4", "user1 suspended, user2 suspended, user3 suspended, user4 suspended", 0},
				{"INSERT INTO users SELECT * FROM saved.rows WHERE id = 1", "user2 suspended, user3 suspended, user4 suspended", 0},
				{"INSERT INTO users SELECT 11, 'User2', password_hash FROM saved.rows LIMIT 1", "user3 suspended, user4 suspended", 1},
				{"UPDATE users SET id = 12 WHERE id = 6", "user3 suspended, user4 suspended", 1},
				{"UPDATE users SET status = 'deleted' WHERE id = 5", "user3 suspended, user4 suspended", 1},
			} {
				testimport.Execute(t, database, step.change)
				if got := testimport.CaughtUp(t, database, o); got.Deleted != step.deleted || got.FailedRows != 0 {
					t.Errorf("%s: %+v", step.change, got)
				}
				wantShutOut(t, n, step.shutOut)
			}

			if list := checked(n.Operator().APIKeys(t.Context(), owner))(t); len(list.APIKeys) != 1 {
				t.Error("the user has returned without their key")
			}
			if v := testimport.Differences(t, database, n); !v.Same || v.MissingUsers != 2 {
				t.Errorf("verify: %+v", v)
			}

			checked(n.Operator().UpdateUser(t.Context(), "user3", api.UpdateUserRequest{IsActive: new(true)}))(t)
			all := testimport.CountUsers(t, n)
			soon := o
			soon.DeleteAfter = time.Second
			testwait.Until(t, "the time is over", func() bool { return testimport.CaughtUp(t, database, soon).Deleted > 0 })
			if left := testimport.CountUsers(t, n); left != all-1 || shutOut(t, n) != "" {
				t.Errorf("of %d users, %d are left. Only user4 should be gone", all, left)
			}

			testimport.Execute(t, database, "DELETE FROM users WHERE id = 7")
			o.DeleteMissing = true
			if got := testimport.CaughtUp(t, database, o); got.Deleted != 2 {
				t.Errorf("with --delete-missing: %+v", got)
			}
		})
	}
}

func TestOnlyLeaversOfAPlainTableAreEverDeleted(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	o.DeleteAfter = time.Nanosecond
	testimport.Execute(t, database, "CREATE SCHEMA behind; ALTER TABLE users SET SCHEMA behind; CREATE VIEW users AS TABLE behind.users")
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1")
	testimport.CaughtUp(t, database, o)

	state := checked(n.Operator().ImportedRows(t.Context(), o.Name, "user", ""))(t)
	if len(state.WaitedSeconds) > 0 {
		t.Errorf("these await deletion: %v", state.WaitedSeconds)
	}
	wantShutOut(t, n, "user1 suspended")
}

func TestAllowedMassDeletionWaitsToo(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.DeleteAfter = iam.SuspensionTime
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "DELETE FROM users WHERE id <= 5")
	testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "--most-deleted 5")

	for _, o.MaxDeleted = range []int{5, 0} {
		if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 || got.InDoubt {
			t.Errorf("with the limit %d: %+v", o.MaxDeleted, got)
		}
	}

	if state := checked(n.Operator().ImportedRows(t.Context(), o.Name, "user", ""))(t); len(state.WaitedSeconds) != 5 {
		t.Errorf("these await deletion: %v", state.WaitedSeconds)
	}
}

func TestImportSuspendsMissingAccountsWithinTheBrake(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, saveUsers, `CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, client_secret_hash text);
		INSERT INTO service_clients SELECT n, 'job' || n, 'h' FROM generate_series(1, 6) n;
		CREATE TABLE saved.clients AS TABLE service_clients`)
	o := testimport.Options(t, n)
	testimport.ImportFrom(t, database, o)
	works := func(id string) bool { return checked(n.Operator().ClientByID(t.Context(), id))(t).IsActive }

	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1; DELETE FROM service_clients WHERE id = 1")
	for _, o.DryRun = range []bool{true, false} {
		if report := testimport.ImportFrom(t, database, o); report.Sum().Suspended != 1 || report.FailedRows() != 0 {
			t.Errorf("dry run %t: %+v", o.DryRun, report.Tables)
		}
		if works("job1") != o.DryRun {
			t.Errorf("dry run %t: the missing client works: %t", o.DryRun, !o.DryRun)
		}
	}

	testimport.Execute(t, database, "DELETE FROM users WHERE id <= 5; DELETE FROM service_clients WHERE id <= 5")
	if got := testimport.ImportFrom(t, database, o).Sum(); got.AtBrake != 8 || !works("job2") {
		t.Errorf("with too many missing rows: %+v", got)
	}
	wantShutOut(t, n, "user1 suspended")

	testimport.Execute(t, database, `INSERT INTO users TABLE saved.rows ON CONFLICT DO NOTHING;
		INSERT INTO service_clients TABLE saved.clients ON CONFLICT DO NOTHING`)
	testimport.ImportFrom(t, database, o)
	wantShutOut(t, n, "")
	if !works("job1") {
		t.Error("the client has not returned")
	}
}

func TestMissingLastAdministratorFailsTheRun(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.DeleteAfter = iam.SuspensionTime
	testimport.CaughtUp(t, database, o)
	checked(n.Operator().UpdateUser(t.Context(), "user1", api.UpdateUserRequest{IsSuperuser: new(true)}))(t)
	testimport.Execute(t, database, "DELETE FROM users WHERE id = 1")

	if got := testimport.CaughtUp(t, database, o); got.FailedRows != 1 {
		t.Errorf("sync: %+v", got)
	}
	if report := testimport.ImportFrom(t, database, o.Options); report.FailedRows() != 1 {
		t.Errorf("import: %+v", report.Tables)
	}
}

func TestRefusedRowFailsEachSyncUntilItIsCorrected(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			o := testimport.Syncing(t, n)
			o.Method = method
			testimport.CaughtUp(t, database, o)

			for _, step := range []struct {
				change string
				failed int
			}{
				{"UPDATE users SET username = 'user2' WHERE id = 1", 1},
				{"SELECT 1", 1},
				{"UPDATE users SET username = 'user1' WHERE id = 1", 0},
			} {
				testimport.Execute(t, database, step.change)
				if got := testimport.CaughtUp(t, database, o); got.FailedRows != step.failed {
					t.Errorf("%s: %+v", step.change, got)
				}
			}
		})
	}
}

func TestRefusedSessionDoesNotFailAnImport(t *testing.T) {
	t.Parallel()
	report := importer.Report{Tables: []importer.Counts{{Kind: "session", Refused: 2}}}
	if n := report.FailedRows(); n != 0 {
		t.Errorf("%d rows have failed", n)
	}

	report.Whole = &api.ImportState{Refused: 3}
	if n := report.FailedRows(); n != 1 {
		t.Errorf("%d rows have failed, although the interrupted run has refused one", n)
	}
}

func TestExportGivesNoAccessThatKeystoneDoesNot(t *testing.T) {
	t.Parallel()
	source, first := testimport.TenUsers(t)
	testimport.ImportFrom(t, source, testimport.Options(t, first))
	operator := first.Operator()
	hour := time.Now().Add(time.Hour).Truncate(time.Second)
	users := checked(operator.Users(t.Context(), client.UserQuery{}))(t).Users
	request := api.ImportRequest{Source: "terms", Cursor: "end", OnConflict: api.ConflictSkip}
	for name, end := range map[string]time.Time{"expired": hour.Add(-2 * time.Hour), "contractor": hour} {
		u := api.ImportUser{ID: iam.NewID().String(), Username: name, PasswordHash: testimport.AnyHash, Active: true}
		u.ExpiresAt = end
		u.Superuser = true
		u.Roles = []string{iam.RoleAdmin, "user"}
		u.Memberships = []api.ImportMembership{{Role: iam.RoleAdmin, Source: "administrator", Until: hour}}
		request.Users = append(request.Users, u)
	}

	deputy := request.Users[0]
	deputy.ID = iam.NewID().String()
	deputy.Username = "deputy"
	deputy.ExpiresAt = time.Time{}
	deputy.Superuser = false
	request.Users = append(request.Users, deputy)
	if answer := checked(operator.Import(t.Context(), request))(t); answer.Created != 3 {
		t.Fatalf("%+v", answer)
	}

	exported := testpostgres.Database(t)
	write := func() { checked(export.Run(t.Context(), exported, testimport.SnapshotOf(first), export.Options{}))(t) }
	write()
	for condition, want := range map[string]int64{
		"users WHERE NOT is_active":                                           1,
		"users WHERE NOT is_active AND username = 'expired'":                  1,
		"user_roles JOIN roles ON id = role_id WHERE name = 'admin'":          0,
		"user_roles JOIN users ON id = user_id WHERE username = 'contractor'": 0,
		"user_roles JOIN users ON id = user_id WHERE username = 'deputy'":     1,
		"users WHERE is_superuser":                                            0,
	} {
		if got := testimport.Number(t, exported, "SELECT count(*) FROM "+condition); got != want {
			t.Errorf("%s: %d rows", condition, got)
		}
	}

	second := testnode.New(t)
	o := testimport.Syncing(t, second)
	o.DeleteAfter = iam.SuspensionTime
	testimport.CaughtUp(t, exported, o)
	for _, n := range []*testnode.Node{first, second} {
		if v := testimport.Compare(t, exported, n, verify.Options{}); !v.Same {
			t.Errorf("%+v", v.Differences)
		}
	}

	for u := range testimport.UsersOf(t, second) {
		hasTerms := u.Active && u.Superuser && u.ExpiresAt != 0 && len(u.Roles) == 2 && u.NextMembershipEnd(0) == iam.TimeOf(hour)
		if (u.Username == "expired" || u.Username == "contractor") && !hasTerms {
			t.Errorf("the second cluster has %+v", u)
		}
	}

	if err := operator.DeleteUser(t.Context(), users[0].ID); err != nil {
		t.Fatal(err)
	}

	write()
	testimport.CaughtUp(t, exported, o)
	if u := checked(second.Operator().User(t.Context(), users[0].ID))(t); len(u.SuspendedBy) == 0 {
		t.Error("a user who has left the export is not suspended")
	}
}
