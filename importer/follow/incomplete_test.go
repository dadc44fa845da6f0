//go:build clusters

package follow_test

import (
	"fmt"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestIncompleteRowsStillChangePasswords(t *testing.T) {
	t.Parallel()
	const (
		rules       = "access: {status: [active]}, columns: {email: mail, password_changed_at: stamp}"
		plain       = versioned + "tables: {users: {" + rules + "}}"
		query       = versioned + "tables: {users: {query: 'SELECT * FROM users', " + rules + "}}"
		newPassword = "a replacement for the old password"
	)

	hash, err := bcrypt.GenerateFromPassword([]byte(newPassword), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct{ mapping, renamed string }{
		"forgotten columns": {plain, ""}, "forgotten query": {query, ""}, "renamed address": {plain, "mail"}, "renamed date": {plain, "stamp"},
	} {
		t.Run(name, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, withMail, "ALTER TABLE users ADD stamp timestamptz DEFAULT '2020-01-01'")
			o := testimport.Syncing(t, n)
			o.Method = follow.Polling
			check := func() {
				t.Helper()
				for _, try := range []struct {
					login, password string
					works           bool
				}{
					{"user1@example.org", newPassword, true},
					{"user1", testimport.HashedPassword, false},
					{"user2", testimport.HashedPassword, false},
					{"user3", testimport.HashedPassword, false},
					{"user4@example.org", testimport.HashedPassword, true},
				} {
					if _, err := n.Operator().Login(t.Context(), api.TokenRequest{Username: try.login, Password: try.password}); (err == nil) != try.works {
						t.Errorf("%+v: %v", try, err)
					}
				}
			}

			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			testimport.Execute(t, database, fmt.Sprintf("UPDATE users SET password_hash = '%s', stamp = now() WHERE id = 1", hash),
				"UPDATE users SET password_hash = NULL WHERE id = 2; UPDATE users SET locked_until = '2090-01-01 00:00:00' WHERE id = 3")

			if c.renamed == "" {
				wantDoubtWithoutMapping(t, database, o, "Add --mapping")
			} else {
				testimport.Execute(t, database, "ALTER TABLE users RENAME "+c.renamed+" TO other")
				testimport.WantError(t, syncWithMappingText(t, database, o, c.mapping), c.renamed)
				testimport.Execute(t, database, "ALTER TABLE users RENAME other TO "+c.renamed)
			}

			check()
			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			check()
			testimport.Execute(t, database, "UPDATE users SET password_hash = "+testimport.QuotedHash(t))

			if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
				t.Fatal(err)
			}

			wantShutOut(t, n, "")
		})
	}
}

func TestTruncatedSmallTableDeletesNothing(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'editor')")
	o := testimport.Syncing(t, n)
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "TRUNCATE roles")
	testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "truncated")

	if got := testimport.CaughtUp(t, database, o); got.Deleted != 0 || got.InDoubt {
		t.Errorf("the next run: %+v", got)
	}
	if v := testimport.Differences(t, database, n); len(v.Paused) != 1 {
		t.Errorf("these are paused: %v", v.Paused)
	}
}

func TestEmptyPasswordDateIsNoMissingColumn(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD password_changed_at timestamptz DEFAULT '2020-01-01'")
	testimport.ImportFrom(t, database, testimport.Options(t, n))
	other, err := bcrypt.GenerateFromPassword([]byte("another password"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ user, change, works string }{
		{"user1", "UPDATE users SET password_changed_at = NULL WHERE id = 1", testimport.HashedPassword}, // as in an older dump
		{"user2", "ALTER TABLE users DROP password_changed_at", "another password"},
	} {
		testimport.Execute(t, database, c.change, fmt.Sprintf("UPDATE users SET password_hash = '%s' WHERE username = '%s'", other, c.user))
		testimport.ImportFrom(t, database, testimport.Options(t, n))
		if _, err := n.Operator().Login(t.Context(), api.TokenRequest{Username: c.user, Password: c.works}); err != nil {
			t.Errorf("%s: %v", c.change, err)
		}
	}
}
