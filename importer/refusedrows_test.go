//go:build clusters

package importer_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func TestInvalidRowTakesAccessAway(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"import", follow.Polling, follow.Logical} {
		t.Run(method, func(t *testing.T) {
			database, n := testpostgres.Database(t), testnode.NewWith(t, testnode.Options{Node: withoutDefaultRole})
			testimport.Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, is_active bool, locked_until timestamptz);
				CREATE TABLE roles (id int PRIMARY KEY, name text); CREATE TABLE user_roles (user_id int, role_id int, PRIMARY KEY (user_id, role_id));
				INSERT INTO users (id) VALUES (1); INSERT INTO roles VALUES (1, 'clerk'), (2, 'boss'); INSERT INTO user_roles VALUES (1, 1)`)

			hash := testimport.QuotedHash(t)
			for _, step := range []struct{ row, role, want string }{
				{"'ann', " + hash + ", true, NULL", "1", "active=true locked=false password=true roles=1"},
				{"NULL, " + hash + ", true, NULL", "1", "active=true locked=false password=true roles=1"},
				{"NULL, NULL, true, '2999-01-01'", "2", "active=true locked=true password=false roles=0"},
				{"NULL, " + hash + ", false, NULL", "2", "active=false locked=true password=false roles=0"},
				{"'ann', " + hash + ", true, NULL", "2", "active=true locked=false password=true roles=1"},
			} {
				testimport.Execute(t, database, "UPDATE users SET (username, password_hash, is_active, locked_until) = ("+step.row+"); UPDATE user_roles SET role_id = "+step.role)
				o := testimport.Syncing(t, n)
				if o.Method, o.FullEvery = method, time.Hour; method != "import" {
					testimport.CaughtUp(t, database, o)
				} else if _, err := testimport.Open(t, database).Import(t.Context(), o.Options); err != nil {
					t.Fatal(err)
				}

				got := ""
				for u := range testimport.UsersOf(t, n) {
					if u.Username == "ann" {
						got = fmt.Sprintf("active=%t locked=%t password=%t roles=%d", u.Active, u.LockedUntil != 0, !iam.Unusable(u.PasswordHash), len(u.Roles))
					}
				}

				if got != step.want {
					t.Errorf("after the row %s: %s, want %s", step.row, got, step.want)
				}
			}
		})
	}
}

// A renamed account can't sign in with the name that it has at the source.
func TestVerifyReportsTheNamesThatAnImportChose(t *testing.T) {
	t.Parallel()
	database, n := testpostgres.Database(t), testnode.New(t)
	testimport.Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, email text, is_verified bool, password_hash text);
		INSERT INTO users VALUES (1, 'ann', 'a@example.org', true, 'h'), (2, 'Ann', 'a@example.org', true, 'h');
		CREATE TABLE service_clients (id int PRIMARY KEY, client_id text, client_secret_hash text);
		INSERT INTO service_clients VALUES (1, 'shop', 'h'), (2, 'shop', 'h')`)

	o := testimport.Options(t, n)
	o.OnConflict, o.Name = api.ConflictRename, testimport.Open(t, database).Name()
	if report, err := testimport.Open(t, database).Import(t.Context(), o); err != nil || report.Sum().Created != 4 {
		t.Fatal(report, err)
	}

	var got []string
	for _, d := range testimport.Differences(t, database, n).Differences {
		got = append(got, d.Fields...)
	}

	if want := []string{"username", "email", "is_verified", "client_id"}; !slices.Equal(got, want) {
		t.Errorf("the fields %v differ, want %v", got, want)
	}
	if v := testimport.Compare(t, database, n, verify.Options{Renamed: true}); !v.Same {
		t.Errorf("although renaming is accepted: %+v", v.Differences)
	}

	testimport.Execute(t, database, "UPDATE users SET username = 'Anna' WHERE id = 2")
	if v := testimport.Compare(t, database, n, verify.Options{Renamed: true}); v.Same || v.Differences[0].Key != "2" {
		t.Errorf("after a change of the name: %+v", v.Differences)
	}
}

func TestPollingEndsDespiteARefusedRow(t *testing.T) {
	t.Parallel()
	database, target := testpostgres.Database(t), testnode.New(t)
	target.CreateUser("ann")
	testimport.Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, updated_at timestamptz);
		INSERT INTO users VALUES (1, 'ann', 'h', '2999-01-01'), (2, 'bob', 'h', now())`)

	o := testimport.Syncing(t, target)
	o.Method, o.FullEvery = follow.Polling, time.Hour
	named := false
	o.Note = func(n api.ImportNote) error {
		named = named || (n.Outcome == api.ImportRefused && n.Field == "username" && n.ID != "")
		return nil
	}
	if status := testimport.CaughtUp(t, database, o); status.Created != 1 || status.Refused == 0 || !named {
		t.Errorf("want bob created and ann refused with a note: %+v", status)
	}
}

func TestUnreadableColumnsSuspend(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"import", follow.Polling, follow.Logical} {
		t.Run(method, func(t *testing.T) {
			database, target := testpostgres.Database(t), testnode.New(t)
			testimport.Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, is_active text, locked_until text);
				INSERT INTO users SELECT n, 'user' || n, 'h' FROM generate_series(1, 10) n`)

			for _, step := range []struct {
				change string
				most   int
				want   string
			}{
				{"is_active = 'yes'", 0, "0 suspended, 0 revoked, 0 at the brake"},
				{"is_active = 'jawohl' WHERE id = 1", 0, "1 suspended, 0 revoked, 0 at the brake"},
				{"locked_until = '12/31/2045', is_active = (id <> 2)::text", 0, "1 suspended, 1 revoked, 8 at the brake"},
				{"id = id WHERE false", 8, "9 suspended, 1 revoked, 0 at the brake"},
				{"locked_until = NULL", 0, "0 suspended, 1 revoked, 0 at the brake"},
			} {
				testimport.Execute(t, database, "UPDATE users SET "+step.change)
				o := testimport.Syncing(t, target)
				o.Method = method
				o.FullEvery = time.Hour
				o.MostSuspended = step.most
				var effects api.RefusalEffects
				if method != "import" {
					effects = testimport.CaughtUp(t, database, o).RefusalEffects
				} else if report, err := testimport.Open(t, database).Import(t.Context(), o.Options); err == nil {
					effects = report.Sum().RefusalEffects
				} else {
					t.Fatal(err)
				}

				var suspended, revoked int
				for u := range testimport.UsersOf(t, target) {
					if !u.Active || u.LockedUntil != 0 {
						revoked++
					} else if u.Suspended() {
						suspended++
					}
				}

				if got := fmt.Sprintf("%d suspended, %d revoked, %d at the brake", suspended, revoked, effects.AtBrake); got != step.want {
					t.Errorf("after %s: %s, want %s", step.change, got, step.want)
				}
			}
		})
	}
}
