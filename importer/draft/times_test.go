//go:build system

package draft_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// timesOfUsers lists each user's status with the years of their times.
func timesOfUsers(t *testing.T, url string, m mapping.Mapping) string {
	t.Helper()
	s, err := importer.Open(t.Context(), url, m)
	if err != nil {
		t.Fatal(err)
	}

	s.SetName("test")
	var all []string
	for _, b := range testsource.ReadAll(t, s, source.Position{}) {
		for _, u := range b.Request.Users {
			text := map[bool]string{true: "in", false: "out"}[u.Active]
			add := func(name string, at time.Time) {
				if !at.IsZero() {
					text += fmt.Sprint(":", name, at.Year())
				}
			}

			add("until", u.DisabledUntil)
			add("expires", u.ExpiresAt)
			add("password", u.PasswordExpiresAt)
			all = append(all, text)
		}
	}
	return strings.Join(all, " ")
}

func TestTimesAreSentWhereverTheyStand(t *testing.T) {
	t.Parallel()
	const (
		future = "'2990-06-01'"
		later  = "'2995-06-01'"
		past   = "'1990-06-01'"
	)
	column := func(name, kind string, values ...string) string {
		return fmt.Sprintf("ALTER TABLE users ADD %[1]s %[2]s; UPDATE users SET %[1]s = (ARRAY[%[3]s]::%[2]s[])[id];",
			name, kind, strings.Join(values, ", "))
	}
	accounts := func(name string) string {
		return "CREATE TABLE accounts (user_id int PRIMARY KEY REFERENCES users, " + name + " timestamptz);" +
			"INSERT INTO accounts VALUES (1, " + future + "), (2, " + past + "), (3, NULL)"
	}

	url := testsource.Database(t)
	for _, c := range []struct{ tables, answers, want string }{
		{column("banned_until", "timestamptz", future, past, "'infinity'"), "", "out:until2990 in out"},
		{column("banned_until", "bigint", "4118000000000", "0", "4118000000"), "", "out:until2100 in out:until2100"},
		{column("valid_from", "date", future, past, "NULL"), "", "out:until2990 in in"},
		{column("expires_at", "timestamptz", future, past, "'-infinity'"), "", "in:expires2990 in:expires1990 out"},
		{column("password_expires_at", "timestamptz", future, past, "NULL"), "", "in:password2990 in in"},
		{
			column("banned_until", "timestamptz", future, future, "NULL") + column("valid_from", "date", later, "NULL", "NULL") +
				column("is_active", "bool", "true", "false", "true"),
			"", "out:until2995 out in",
		},
		{
			column("banned_until", "timestamptz", future, future, "NULL") + column("disabled", "bool", "false", "true", "false"),
			"", "out:until2990 out in",
		},
		{
			column("banned", "bool", "true", "true", "false") + column("ban_expires", "timestamptz", future, "NULL", future),
			"", "out:until2990 out in",
		},
		{
			"CREATE TABLE bans (user_id int, expires_at timestamptz); INSERT INTO bans VALUES (1, " + future + "), (1, " +
				later + "), (2, " + future + "), (2, NULL), (3, " + past + ")",
			"bans=blocked", "out:until2995 out in",
		},
		{accounts("banned_until"), "", "out:until2990 in in"},
		{accounts("expires_at"), "accounts.expires_at=valid_until", "in:expires2990 in:expires1990 in"},
		{accounts("password_expires_at"), "", "in:password2990 in in"},
	} {
		t.Run(c.want, func(t *testing.T) {
			testsource.Execute(t, url, emptyDatabase+threeUsers+c.tables)

			explicit, older := bothMappings(t, url, c.answers)
			for _, m := range []mapping.Mapping{explicit, older} {
				if got := timesOfUsers(t, url, m); got != c.want {
					t.Errorf("version %d of %s: got %s", m.Version, c.tables, got)
				}
			}
		})
	}
}
