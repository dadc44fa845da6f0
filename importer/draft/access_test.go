//go:build system

package draft_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// people reads all users of a source: a name each, with a sign before those who cannot log in, and behind those whose address is verified,
// their roles, their authenticator apps and their accounts at identity providers.
func people(t *testing.T, url string, m mapping.Mapping) (all []string, deleted int) {
	t.Helper()
	s, err := importer.Open(t.Context(), url, m)
	if err != nil {
		t.Fatal(err)
	}

	s.SetName("test")
	ids := map[string]bool{}
	for _, b := range testsource.ReadAll(t, s, source.Position{}) {
		deleted += len(b.Request.Deleted)
		for _, n := range b.Notes {
			t.Log(n)
		}

		for _, u := range b.Request.Users {
			text := u.Username
			if source.IsDisabled(&u) {
				text = "-" + text
			}
			if u.Verified {
				text += "+"
			}
			if u.Superuser {
				text += "*"
			}
			if len(u.Roles) > 0 {
				text += "(" + strings.Join(u.Roles, ",") + ")"
			}
			if len(u.Groups) > 0 {
				text += "<" + strings.Join(u.Groups, ",") + ">"
			}

			for _, m := range u.Memberships {
				text += fmt.Sprintf("{%s%s until %d}", m.Role, m.Group, m.Until.Year())
			}

			if !source.IsDisabled(&u) && !u.ExpiresAt.IsZero() {
				text += fmt.Sprintf("{until %d}", u.ExpiresAt.Year())
			}

			for _, app := range u.Apps {
				text += fmt.Sprintf("[%s %s %s%d/%d]", app.Secret, app.Encoding, app.Algorithm, app.Digits, app.Period)
			}

			if u.AwaitsFactor && len(u.Apps) == 0 {
				text += "{factor}"
			}
			if u.MustChangePassword {
				text += "{change}"
			}

			for _, one := range u.Identities {
				text += fmt.Sprintf("[%s %s]", one.Provider, one.Subject)
			}

			if ids[u.ID] {
				t.Errorf("%s comes twice", u.ID)
			}

			ids[u.ID] = true
			all = append(all, text)
		}
	}
	return all, deleted
}

// TestWhoIsOut: whoever cannot log in at the source cannot do so here, and whoever can has his name, also where it was somebody
// else's who is gone.
func TestWhoIsOut(t *testing.T) {
	t.Parallel()
	const columns = "id serial PRIMARY KEY, username text, email text, password_hash text"
	row := func(name, column, value string) string {
		return "INSERT INTO users (username, email, password_hash, " + column + ") VALUES ('" + name + "', '" + name + "@example.org', 'h', " + value + ");"
	}
	for _, c := range []struct{ column, kind, values, want string }{
		{"deleted_at", "timestamptz", "now() | NULL", "mira"},
		{"is_deleted", "boolean", "true | false", "mira"},
		{"deleted", "smallint", "1 | 0", "mira"},
		{"deleted_at", "text", "'2024-01-01' | ''", "mira"},
		{"status", "text", "'deleted' | 'active'", "mira"},
		{"banned_until", "timestamptz", "now() + interval '1 day' | now() - interval '1 day'", "-mira-X mira"},
		{"banned_until", "timestamp", "'infinity' | '-infinity'", "-mira-X mira"},
		{"banned_until", "bigint", "4102444800000 | 0", "-mira-X mira"},
		{"is_approved", "boolean", "NULL | true", "-mira-X mira"},
		{"blocked", "boolean", "true | NULL", "-mira-X mira"},
		{"suspended_at", "date", "current_date | NULL", "-mira-X mira"},
		{"enabled", "integer", "0 | 1", "-mira-X mira"},
		{"status", "varchar(20)", "'Suspended' | 'ACTIVE'", "-mira-X mira"},
		{"expires_at", "timestamptz", "now() - interval '1 day' | '2990-03-04'", "-mira-X mira{until 2990}"},
		{"email_confirmed", "boolean", "false | true", "mira mira+"},
	} {
		t.Run(c.column+" "+c.kind, func(t *testing.T) {
			out, in, _ := strings.Cut(c.values, " | ")
			url := testsource.Database(t, "CREATE TABLE users ("+columns+", "+c.column+" "+c.kind+");"+row("mira", c.column, out)+row("mira", c.column, in))
			all, _ := people(t, url, mapping.Mapping{})
			for i, name := range all {
				if strings.HasPrefix(name, "-mira-") {
					all[i] = "-mira-X"
				}
			}

			if got := strings.Join(all, " "); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// TestDoubt: an import does not begin while it is not clear whom a column keeps out, and does once a mapping says so.
func TestDoubt(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, email text, password_hash text, shadow_banned bool, status text);
		INSERT INTO users VALUES (1, 'ann', 'ann@example.org', 'h', false, 'gold'), (2, 'bob', 'bob@example.org', 'h', true, 'gold'), (3, 'cid', 'cid@example.org', 'h', false, 'left')`)

	_, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err == nil || !strings.Contains(err.Error(), "the column shadow_banned or status of the table users looks like an account status") {
		t.Fatalf("%v", err)
	}

	all, _ := people(t, url, parsed(t, `tables: {users: {access: {shadow_banned: blocked, status: [Gold]}}}`))
	if got := strings.Join(all, " "); got != "ann -bob -cid" {
		t.Error(got)
	}

	all, _ = people(t, url, parsed(t, `tables: {users: {access: {shadow_banned: ignored, status: ignored}}}`))
	if got := strings.Join(all, " "); got != "ann bob cid" {
		t.Error(got)
	}
}
