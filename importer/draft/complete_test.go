//go:build system

package draft_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// Each of these would give more access if a run used the readable SQL of a mapping file.
func TestDraftInMemoryKeepsTheMeaningOfADecision(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t)
	for _, c := range []struct{ name, tables, mapping, want string }{
		{
			name:    "an end before 1970",
			tables:  "CREATE TABLE terms (user_id int REFERENCES users, ends int8); INSERT INTO terms VALUES (2, -1), (3, 4e9)",
			mapping: "decisions: {terms.ends: valid_until}",
			want:    "ann -bob cid{until 2096}",
		},
		{
			name:    "an end today",
			tables:  "CREATE TABLE terms (user_id int REFERENCES users, ends date); INSERT INTO terms VALUES (2, now() AT TIME ZONE 'UTC')",
			mapping: "decisions: {terms.ends: valid_until}",
			want:    "ann -bob cid",
		},
		{
			name: "a role that the query leaves out",
			tables: `CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'editor'), (2, 'owner');
				ALTER TABLE users ADD role_id int REFERENCES roles; UPDATE users SET role_id = id WHERE id < 3`,
			mapping: `{tables: {roles: {query: "SELECT id, name FROM roles WHERE id = 1"}}, decisions: {users.role_id: roles}}`,
			want:    "ann(editor) bob cid",
		},
	} {
		testsource.Execute(t, url, emptyDatabase+threeUsers+c.tables)
		if all, _ := people(t, url, parsed(t, c.mapping)); strings.Join(all, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.name, all, c.want)
		}
	}
}

func TestDraftInMemoryKeepsTheIDsOfRoles(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+twoRoles+"ALTER TABLE users ADD role text DEFAULT 'porter'")
	s, err := importer.Open(t.Context(), url, parsed(t, "decisions: {users.role: roles}"))
	if err != nil {
		t.Fatal(err)
	}

	s.SetName("test")

	var ids []string
	for _, role := range testsource.ReadAll(t, s, source.Position{})[0].Request.Roles {
		ids = append(ids, role.ID)
	}

	if want := iam.DerivedID("test", "role", "users.role:porter").String(); !slices.Contains(ids, want) {
		t.Errorf("the roles %v lack %s", ids, want)
	}
}

// The draft's SQL for a status calls translate, which extensions such as citext define too.
func TestDraftInMemoryPollsOnlyIfItMust(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+`ALTER TABLE users ADD status text DEFAULT 'active';
		CREATE FUNCTION translate(int) RETURNS int LANGUAGE sql AS 'SELECT 1'`)

	for _, c := range []struct{ change, want string }{
		{"", ""},
		{"ALTER TABLE users ADD banned bool, ADD ban_expires timestamptz", "the column users.ban_expires holds a time"},
	} {
		testsource.Execute(t, url, c.change)
		s, err := importer.Open(t.Context(), url, mapping.Mapping{})
		if err != nil {
			t.Fatal(err)
		}

		if got, _, _ := strings.Cut(s.NeedsPolling, " at which"); got != c.want {
			t.Errorf("after %q: %s", c.change, s.NeedsPolling)
		}
	}
}

func TestDatabaseWithoutPasswordsGetsACompleteDraft(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t)
	for name, tables := range map[string]string{
		"Auth.js with Prisma": `CREATE TYPE "Role" AS ENUM ('editor', 'viewer');
			CREATE TABLE "User" (id text PRIMARY KEY, name text, email text UNIQUE, "emailVerified" timestamp, image text,
				role "Role", "isBlocked" bool);
			CREATE TABLE "Account" (id text PRIMARY KEY, "userId" text REFERENCES "User", type text, provider text,
				"providerAccountId" text, access_token text, expires_at int);
			CREATE TABLE "Session" (id text PRIMARY KEY, "sessionToken" text, "userId" text REFERENCES "User", expires timestamp);
			CREATE TABLE "VerificationToken" (identifier text, token text, expires timestamp);
			INSERT INTO "User" (id, email, role, "isBlocked") VALUES
				('a', 'ann@example.org', 'editor', false), ('b', 'bob@example.org', 'viewer', true), ('c', 'cid@example.org', 'viewer', false)`,
		"Auth.js with pg": `CREATE TABLE users (id serial PRIMARY KEY, name text, email text, "emailVerified" timestamptz, image text,
				role text, blocked bool);
			CREATE TABLE accounts (id serial PRIMARY KEY, "userId" int, type text, provider text, "providerAccountId" text,
				access_token text, expires_at int8);
			CREATE TABLE sessions (id serial PRIMARY KEY, "userId" int, expires timestamptz, "sessionToken" text);
			INSERT INTO users (email, role, blocked) VALUES
				('ann@example.org', 'editor', false), ('bob@example.org', 'viewer', true), ('cid@example.org', 'viewer', false)`,
		"links by email": `CREATE TABLE members (id int PRIMARY KEY, email text UNIQUE, role text, banned_at date);
			INSERT INTO members VALUES
				(1, 'ann@example.org', 'editor', NULL), (2, 'bob@example.org', 'viewer', '2020-01-01'), (3, 'cid@example.org', 'viewer', NULL)`,
	} {
		testsource.Execute(t, url, emptyDatabase+tables)
		text := draftText(t, url)
		if !strings.Contains(text, "\nversion: 2") || !strings.Contains(text, "\nprofile:") || !strings.Contains(text, "found no passwords") {
			t.Errorf("%s: the draft is:\n%s", name, text)
		}

		all, _ := people(t, url, parsed(t, text))
		slices.Sort(all)
		if got := strings.ReplaceAll(strings.Join(all, " "), "@example.org", ""); got != "-bob(viewer) ann(editor) cid(viewer)" {
			t.Errorf("%s: the people are %s", name, got)
		}
	}
}

func TestFailedDraftRunsOnlyOnceItIsCompleted(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, kennung text, role text);
		INSERT INTO users VALUES (1, 'ann', 'editor')`)

	write := func(from mapping.Mapping) string {
		var text strings.Builder
		d, err := draft.Inspect(t.Context(), url, from)
		if err == nil {
			err = d.WriteMapping(&text)
		}
		if err != nil {
			t.Fatal(err)
		}
		return text.String()
	}

	corrected := parsed(t, strings.Replace(write(mapping.Mapping{}), `username: ""`, "username: kennung", 1))
	if _, err := importer.OpenAgain(t.Context(), url, corrected); !errors.Is(err, draft.ErrUnfinished) {
		t.Errorf("the corrected draft: %v", err)
	}

	if all, _ := people(t, url, parsed(t, write(corrected))); strings.Join(all, " ") != "ann(editor)" {
		t.Errorf("with the completed draft, the people are %v", all)
	}
}

// Clusters store this digest, by which a sync recognizes that its mapping has worked before.
func TestInvocationIsStable(t *testing.T) {
	t.Parallel()
	m := parsed(t, `{tables: {users: {table: a, access: {b: blocked}, columns: {email: c}}}, decisions: {d: [e]}}`)
	if got, err := draft.InvocationOf("postgres://u@db:5432/app", m); got != "run 5cb99c7c" {
		t.Errorf("got %s: %v", got, err)
	}
}
