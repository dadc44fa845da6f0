//go:build clusters

package follow_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

const withMail = "ALTER TABLE users ADD mail text; UPDATE users SET mail = username || '@example.org'"

const versioned = "version: 2\nprofile: {confirmed: true}\n"

func syncWithMappingText(t *testing.T, database string, o follow.Options, text string) error {
	t.Helper()
	path := filepath.Join(t.TempDir(), "mapping.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	m, err := mapping.Read(path)
	if err != nil {
		t.Fatal(err)
	}

	source, err := follow.Open(t.Context(), database, m, o)
	if err != nil {
		return err
	}
	return follow.Sync(t.Context(), source, o)
}

func syncWithoutMapping(t *testing.T, database string, o follow.Options) (said string, isInDoubt bool) {
	t.Helper()
	o.Say = func(text string) { said += text + "\n" }
	o.Status = func(s follow.Status) { isInDoubt = s.InDoubt }
	source, err := follow.Open(t.Context(), database, mapping.Mapping{}, o)
	if err == nil {
		err = follow.Sync(t.Context(), source, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	return said, isInDoubt
}

func wantDoubtWithoutMapping(t *testing.T, database string, o follow.Options, warning string) {
	t.Helper()
	if said, isInDoubt := syncWithoutMapping(t, database, o); !isInDoubt || !strings.Contains(said, warning) {
		t.Errorf("want a doubt about %q, got %t and %s", warning, isInDoubt, said)
	}
}

func TestForgottenMappingLosesNothing(t *testing.T) {
	t.Parallel()
	const deleted = "ALTER TABLE users ADD deleted_at date; UPDATE users SET deleted_at = now() WHERE id = 1"
	for _, c := range []struct{ schema, mapping string }{
		{withMail, versioned + "tables: {users: {access: {status: [active]}, columns: {email: mail}}}"},
		{"ALTER TABLE users ADD given text DEFAULT 'Ada'", versioned + "tables: {users: {access: {status: [active]}, columns: {first_name: given}}}"},
		{"ALTER TABLE users ADD tier int DEFAULT 1", versioned + "tables: {users: {access: {status: [active], tier: ['1']}}}"},
		{"ALTER TABLE users ADD tier int DEFAULT 2", "tables: {users: {access: {tier: ['1']}}}"},
		{"ALTER TABLE users ADD tier bool DEFAULT false", "tables: {users: {columns: {is_active: tier}}}"},
		{"SELECT", "tables: {users: {query: 'SELECT *, id > 1 AS is_active FROM users'}}"},
		{"UPDATE users SET password_hash = 'x' || password_hash", "tables: {users: {query: 'SELECT id, username, substr(password_hash, 2) AS password_hash FROM users'}}"},
		{"UPDATE users SET password_hash = 'x' || password_hash", versioned + "tables: {users: {access: {status: [active]}, sql: {password_hash: 'substr(password_hash, 2)'}}}"},
		{"UPDATE users SET status = 'approved' WHERE id = 1", "tables: {users: {access: {status: [active]}}}"},
		{"SELECT", `{version: 2, profile: {confirmed: true}, tables: {users: {access: {status: [active]},
			sql: {roles: "SELECT 1 AS user_id, 'editor' AS name"}}}}`},
		{"ALTER TABLE users ADD expires_at timestamp", `{version: 2, profile: {confirmed: true}, time_zone: Asia/Tokyo,
			tables: {users: {access: {status: [active], expires_at: valid_until}}}}`},
		{deleted, "tables: {users: {access: {deleted_at: blocked}}}"},
		{deleted, "tables: {users: {access: {deleted_at: ignored}}}"},
		{
			`CREATE TABLE jobs (id int PRIMARY KEY, name text); INSERT INTO jobs VALUES (1, 'editor');
			CREATE TABLE user_jobs (user_id int PRIMARY KEY, role_id int); INSERT INTO user_jobs VALUES (1, 1)`,
			versioned + "tables: {users: {access: {status: [active]}}, roles: {table: jobs}, user_roles: {table: user_jobs}}",
		},
	} {
		t.Run(c.mapping, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, c.schema)
			o := testimport.Syncing(t, n)
			o.Method = follow.Auto
			describe := func() string {
				u, err := n.Operator().User(t.Context(), "user1")
				if err != nil {
					t.Fatal(err)
				}
				return fmt.Sprint(u.Email, u.FirstName, u.Roles)
			}

			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			before, blocked := describe(), shutOut(t, n)
			_, err := testimport.Open(t, database).Import(t.Context(), o.Options)
			testimport.WantError(t, err, "Add --mapping")
			wantDoubtWithoutMapping(t, database, o, "Add --mapping")

			if c.schema != deleted { // which suspends the user meanwhile
				wantShutOut(t, n, blocked)
			}
			if after := describe(); after != before {
				t.Errorf("%s became %s", before, after)
			}
			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			wantShutOut(t, n, blocked)
		})
	}
}

func TestMappingMayEndWithItsColumns(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD tier int DEFAULT 1, ADD given text; UPDATE users SET tier = 2 WHERE id = 2")
	o := testimport.Syncing(t, n)
	if err := syncWithMappingText(t, database, o, "tables: {users: {access: {tier: ['1']}, columns: {first_name: given}}}"); err != nil {
		t.Fatal(err)
	}

	testimport.Execute(t, database, "ALTER TABLE users DROP tier; ALTER TABLE users RENAME given TO first_name")
	wantDoubtWithoutMapping(t, database, o, "Add --mapping")
	testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 2; INSERT INTO users (id, username) VALUES (11, 'newcomer')")

	if got := testimport.CaughtUp(t, database, o); got.Created != 1 {
		t.Errorf("without the mapping: %+v", got)
	}

	wantShutOut(t, n, "newcomer without password, user2 disabled")
}

func TestOlderMappingMayBeDropped(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ schema, mapping, shutOut string }{
		{withMail, "tables: {users: {columns: {email: mail}}}", ""},
		{"ALTER TABLE users ADD job text DEFAULT 'editor'", "decisions: {users.job: roles}", ""},
		{"ALTER TABLE users ADD tier int DEFAULT 1; UPDATE users SET tier = 2, status = 'banned' WHERE id = 2", "tables: {users: {access: {tier: ['1']}}}", "user2 disabled"},
		{"SELECT", "tables: {users: {query: 'SELECT * FROM users WHERE id < 4'}}", ""},
		{"CREATE VIEW everybody AS TABLE users UNION SELECT 20, 'guest', password_hash, status, NULL FROM users", "tables: {users: {table: everybody}}", "guest suspended"},
		{
			`CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'editor');
			CREATE TABLE user_roles (user_id int PRIMARY KEY, role_id int); INSERT INTO user_roles VALUES (1, 1)`,
			`tables: {user_roles: {table: ""}}`, "",
		},
	} {
		t.Run(c.mapping, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, c.schema)
			o := testimport.Syncing(t, n)
			o.Method = follow.Polling
			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			testimport.Execute(t, database, "INSERT INTO users VALUES (11, 'newcomer', "+testimport.QuotedHash(t)+")")
			dry := o.Options
			dry.DryRun = true
			testimport.ImportFrom(t, database, dry)

			if said, isInDoubt := syncWithoutMapping(t, database, o); isInDoubt || !strings.Contains(said, "had a mapping") {
				t.Errorf("want only a warning, got %t and %s", isInDoubt, said)
			}
			if _, err := n.Operator().User(t.Context(), "newcomer"); err != nil {
				t.Error(err)
			}

			wantShutOut(t, n, c.shutOut)
		})
	}
}

func TestMappingMayLoseItsLastRule(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD tier int DEFAULT 2")
	o := testimport.Syncing(t, n)
	for _, text := range []string{"tables: {users: {access: {tier: ['1']}}}", "tables: {}"} {
		if err := syncWithMappingText(t, database, o, text); err != nil {
			t.Fatal(err)
		}
	}

	wantShutOut(t, n, "")
	testimport.ImportFrom(t, database, o.Options)
}

func TestOrdinaryGainsDoNotKeepAMapping(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ before, mapping, after string }{
		{"SELECT", "query: 'SELECT * FROM users WHERE id < 4'", "SELECT"},
		{"ALTER TABLE users RENAME TO staff", "table: staff", "ALTER TABLE staff RENAME TO users"},
		{"ALTER TABLE users ADD ok bool DEFAULT true", "columns: {is_active: ok}", "ALTER TABLE users RENAME ok TO is_active"},
		{"ALTER TABLE users ADD went date; UPDATE users SET went = now() WHERE id = 5", "access: {went: deleted}", "ALTER TABLE users RENAME went TO deleted_at"},
	} {
		database, n := testimport.TenUsers(t)
		testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 1", c.before)
		o := testimport.Syncing(t, n)
		o.Method = follow.Polling
		if err := syncWithMappingText(t, database, o, "tables: {users: {"+c.mapping+"}}"); err != nil {
			t.Fatal(err)
		}

		testimport.Execute(t, database, c.after, "UPDATE users SET status = 'active'; INSERT INTO users VALUES (11, 'newcomer', "+testimport.QuotedHash(t)+")")
		testimport.ImportFrom(t, database, o.Options)
		wantShutOut(t, n, "")
	}
}

func TestForgottenQueryLetsNoLeaverIn(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)

	if err := syncWithMappingText(t, database, o, "tables: {users: {query: 'SELECT * FROM users WHERE id > 1'}}"); err != nil {
		t.Fatal(err)
	}

	wantDoubtWithoutMapping(t, database, o, "Add --mapping")
	wantShutOut(t, n, "user1 suspended")
}
