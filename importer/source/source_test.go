//go:build clusters

package source_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// TestWhatStandsInTheWay: one clear sentence each, without the password.
func TestWhatStandsInTheWay(t *testing.T) {
	good := testsource.Database(t, fill.Schema)
	as := func(user string) string { return strings.Replace(good, "user=keystone", "user="+user, 1) }
	testsource.Execute(t, good, "CREATE ROLE reader LOGIN", "GRANT SELECT ON ALL TABLES IN SCHEMA public TO reader",
		"REVOKE SELECT ON users FROM reader", "GRANT SELECT (id, username, email, password_hash) ON users TO reader",
		"CREATE ROLE stranger LOGIN")

	t.Cleanup(func() {
		testsource.ExecuteLater(good, "DROP OWNED BY reader", "DROP ROLE reader", "DROP ROLE stranger")
	})

	for _, c := range []struct {
		name, url, want string
		statements      []string
		mapping         mapping.Mapping
	}{
		{name: "no URL", url: "postgres://u:hunter2@[::1", want: "the URL of the database cannot be read"},
		{name: "nobody answers", url: "postgres://u:hunter2@127.0.0.1:1/app?connect_timeout=1", want: "the database \"app\" at 127.0.0.1 does not answer"},
		{name: "no database", url: strings.Replace(good, "/test_", "/nope_", 1) + "&password=hunter2", want: "does not exist: correct the name"},
		{name: "no user", url: as("hunter2x"), want: "refuses the user"},
		{name: "no right", url: as("stranger"), want: "the user \"stranger\" is not allowed to read the table scopes. Connect as another user, or run this statement as the table's owner: GRANT SELECT ON"},
		{name: "no right to some", url: as("reader"), want: "the user \"reader\" is not allowed to read first_name"},
		{name: "empty", url: testsource.Database(t), want: `there is no table "users" in the schema public. If the table has another name, put that name in a mapping`},
		{name: "elsewhere", url: testsource.Database(t, "CREATE SCHEMA auth; SET search_path = auth; "+fill.Schema), want: "but there is one in the schema auth: set --schema to that schema"},
		{name: "no such schema", url: good, mapping: mapping.Mapping{Schema: "nope"}, want: "but there is one in the schema public"},
		{name: "no users", url: testsource.Database(t, fill.Schema, "DROP TABLE users CASCADE"), want: `there is no table "users"`},
		{name: "no column", url: testsource.Database(t, fill.Schema, "ALTER TABLE users RENAME password_hash TO secret"), want: "there is no column password_hash in the table users"},
		{name: "no index", url: testsource.Database(t, fill.Schema, "ALTER TABLE users DROP CONSTRAINT users_pkey CASCADE; DROP INDEX ix_users_id"), want: "has no unique index"},
		{name: "mapped to nothing", url: good, mapping: mapping.Mapping{Tables: map[string]mapping.Table{"users": {Columns: map[string]*string{"email": ptr("mail")}}}}, want: "there is no column mail in the table users"},
		{name: "left out", url: good, mapping: mapping.Mapping{Tables: map[string]mapping.Table{"users": {Table: ptr("")}}}, want: `leaves out the table "users"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := importer.Open(t.Context(), c.url, c.mapping)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			if strings.Contains(err.Error(), "hunter2") && c.name != "no user" || strings.Contains(err.Error(), "\n") {
				t.Errorf("%v", err)
			}
		})
	}
}

func ptr(s string) *string { return &s }

// TestPlan: what is extra is ignored, what is missing and not essential is named.
func TestPlan(t *testing.T) {
	url := testsource.Database(t, fill.Schema, "DROP TABLE user_sessions, refresh_tokens",
		"ALTER TABLE users ADD COLUMN shoe_size int, DROP COLUMN bio",
		"INSERT INTO scopes (id, name) VALUES (gen_random_uuid(), 'read:x'), (gen_random_uuid(), 'read:y')")

	s, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	plan := map[string]draft.PlannedTable{}
	for _, p := range s.Draft.Plan(true) {
		plan[p.Name] = p
	}

	if p := plan["scopes"]; p.Rows != 2 || p.Source != "public.scopes" || len(p.Ignored)+len(p.Missing) != 0 {
		t.Errorf("%+v", p)
	}

	users := plan["users"]
	want := []string{"failed_login_attempts", "email_verification_token", "email_verification_sent_at", "password_reset_token", "password_reset_sent_at", "shoe_size"}
	if diff := cmp.Diff(want, users.Ignored); diff != "" {
		t.Error(diff)
	}

	if diff := cmp.Diff([]string{"bio"}, users.Missing); diff != "" {
		t.Error(diff)
	}
	if p := plan["refresh_tokens"]; p.Source != "" || p.Note == "" {
		t.Errorf("%+v", p)
	}
}

// TestMapping: a database with names of its own is guessed, mapped and read.
func TestMapping(t *testing.T) {
	url := testsource.Database(t, `CREATE SCHEMA auth`, `SET search_path = auth;
		CREATE TABLE accounts (uuid uuid PRIMARY KEY, login text, mail text, password text, "created On" timestamp, enabled int, "weird, #name" text);
		INSERT INTO accounts VALUES ('00000000-0000-4000-8000-000000000001', 'ada', 'ada@example.org', 'x', '2024-02-03 04:05:06', 1)`)

	s, err := draft.Inspect(t.Context(), url, mapping.Mapping{Schema: "auth"})
	if err != nil {
		t.Fatal(err)
	}

	write := func(s *draft.Draft) (path, text string) {
		var out strings.Builder
		if err := s.WriteMapping(&out); err != nil {
			t.Fatal(err)
		}

		path = filepath.Join(t.TempDir(), "mapping.yaml")
		if err := os.WriteFile(path, []byte(out.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		return path, out.String()
	}
	for range 2 { // first the tables, then their columns
		path, _ := write(s)
		m, err := mapping.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		if s, err = draft.Inspect(t.Context(), url, m); err != nil {
			t.Fatal(err)
		}
	}

	path, text := write(s)
	for _, line := range []string{"schema: auth", "    table: accounts\n", "      username: login\n", "# The draft left out: accounts.weird, #name\n"} {
		if !strings.Contains(text, line) {
			t.Errorf("there is no %q in\n%s", line, text)
		}
	}

	m, err := mapping.Read(path)
	if err != nil {
		t.Fatal(err)
	}

	opened, err := importer.Open(t.Context(), url, m)
	if err != nil {
		t.Fatal(err)
	}

	batches := testsource.ReadAll(t, opened, source.Position{})
	user := batches[0].Request.Users[0]
	if user.Username != "ada" || user.Email != "ada@example.org" || !user.Active || user.CreatedAt.Format("2006-01-02T15:04:05Z07") != "2024-02-03T04:05:06Z" {
		t.Errorf("%+v", user)
	}

	for text, want := range map[string]string{
		"tables: {people: {}}":                           `lists the unknown table "people"`,
		"tables: {users: {columns: {user: x}}}":          `lists the column "user" of users`,
		"tabels: {}":                                     "field tabels not found",
		"tables: [":                                      "cannot be read",
		"tables: {users: {columns: {email: null}}}":      "",
		"# only a comment":                               "",
		"tables: {users: {table: a}}\n---\nschema: auth": "",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		_, err := mapping.Read(path)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n")) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestReading: every row is read once, in the order of ids, and a reader that begins anywhere reads the rest.
func TestReading(t *testing.T) {
	url := testpostgres.Database(t)
	filled, err := fill.Into(t.Context(), url, fill.Options{
		Users:   2000,
		Roles:   30,
		Clients: 250,
		Tokens:  40,
		Messy:   true,
		Seed:    1,
	})
	if err != nil {
		t.Fatal(err)
	}

	s, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	all := testsource.ReadAll(t, s, source.Position{})
	var users, clients, tokens, refused, roles int
	last := ""
	for _, b := range all {
		for _, u := range b.Request.Users {
			if u.ID <= last {
				t.Fatalf("%s comes after %s", u.ID, last)
			}
			last = u.ID
			roles += len(u.Roles)
		}

		users, clients, tokens = users+len(b.Request.Users), clients+len(b.Request.Clients), tokens+len(b.Request.Sessions)
		refused += b.Refused
	}

	if users+refused != filled.Users || clients != 250 || tokens != 40 {
		t.Errorf("%d users of %d, %d refused, %d clients, %d tokens", users, filled.Users, refused, clients, tokens)
	}
	if refused != 0 { // by this side
		t.Errorf("%d are refused", refused)
	}
	if roles < users {
		t.Errorf("%d users have %d roles", users, roles)
	}
	if end := all[len(all)-1].Request.Cursor; end != source.Ended {
		t.Errorf("it ends at %q", end)
	}

	for _, at := range []int{3, 10, len(all) - 3} {
		from, err := source.ParsePosition(all[at].Request.Cursor)
		if err != nil {
			t.Fatal(err)
		}

		rest := testsource.ReadAll(t, s, from)
		if diff := cmp.Diff(cursors(all[at+1:]), cursors(rest)); diff != "" {
			t.Errorf("behind %s: %s", from, diff)
		}
	}
}

// TestBatchesFillLogEntries: where a node may divide a batch, it holds more users, across pages.
func TestBatchesFillLogEntries(t *testing.T) {
	url := testpostgres.Database(t)
	if _, err := fill.Into(t.Context(), url, fill.Options{Users: 2000, Roles: 30, Seed: 1}); err != nil {
		t.Fatal(err)
	}

	s, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	batchesOfUsers := func(divisible bool) (n int) {
		out := make(chan *source.Batch, 100)
		if err := (&source.Reader{Source: s.Database, Rows: 1000, Divisible: divisible, Say: func(string) {}}).Run(t.Context(), source.Position{}, out); err != nil {
			t.Fatal(err)
		}

		close(out)
		all := 0
		for b := range out {
			users := b.Request.Users
			if len(users) == 0 {
				continue
			}
			if want := "users " + users[len(users)-1].ID; b.Request.Cursor != want {
				t.Errorf("the cursor is %q, want %q", b.Request.Cursor, want)
			}
			if text, err := json.Marshal(b.Request); err != nil || !divisible && len(text) > 250<<10 {
				t.Errorf("a batch that is kept as a whole has %d bytes, %v", len(text), err)
			}

			n, all = n+1, all+len(users)
		}

		if all != 2000 {
			t.Errorf("%d users of 2000 were read", all)
		}
		return n
	}
	if whole, divisible := batchesOfUsers(false), batchesOfUsers(true); 3*divisible > 2*whole {
		t.Errorf("%d batches that may be divided, and %d that may not", divisible, whole)
	}
}

func cursors(all []*source.Batch) (list []string) {
	for _, b := range all {
		list = append(list, b.Request.Cursor)
	}
	return list
}

// TestOddValues: a value that cannot be read costs nobody, whatever the type of its column, and lets nobody in.
func TestOddValues(t *testing.T) {
	url := testsource.Database(t, fill.Schema, `
		DROP TABLE user_roles, refresh_tokens, user_sessions;
		ALTER TABLE users ALTER id TYPE text, ALTER is_active TYPE text, ALTER created_at TYPE text, ALTER locked_until TYPE text;
		ALTER TABLE users DROP CONSTRAINT users_pkey;
		ALTER TABLE users ALTER id DROP NOT NULL;
		CREATE TABLE user_roles (user_id text, role_id text);
		INSERT INTO roles (id, name) VALUES ('00000000-0000-4000-8000-00000000000a', 'editor');
		INSERT INTO user_roles VALUES ('00000000-0000-4000-8000-000000000001', '00000000-0000-4000-8000-00000000000a'), ('x', 'y');`)

	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()

	insert := func(id any, name, active, created, locked any) {
		t.Helper()
		if _, err := conn.Exec(t.Context(), `INSERT INTO users (id, username, email, password_hash, is_active, is_verified, is_superuser, created_at, locked_until)
			VALUES ($1, $2::text, $2::text || '@example.org', 'h', $3, true, false, $4, $5)`, id, name, active, created, locked); err != nil {
			t.Fatal(err)
		}
	}

	insert("00000000-0000-4000-8000-000000000001", "good", "yes", "2024-01-01 00:00:00+02", "infinity")
	insert("00000000-0000-4000-8000-000000000002", "bad-active", "perhaps", "2024-01-01", nil)
	insert("00000000-0000-4000-8000-000000000003", "bad-time", "1", "yesterday", nil)
	insert("not-a-uuid", "bad-id", "1", "2024-01-01", nil)
	insert(strings.Repeat("z", 300), "long-id", "1", "2024-01-01", nil)
	insert(nil, "no-id", "1", "2024-01-01", nil)
	insert(nil, "no-id-2", "1", "2024-01-01", nil)
	s, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	reasons, nameless := map[string]string{}, false
	for _, b := range testsource.ReadAll(t, s, source.Position{}) {
		for _, n := range b.Notes {
			if n.Reason == "is null in 2 rows, so those rows were not imported. This note covers all of those rows" {
				nameless = true
				continue
			}
			reasons[n.Field+" "+strings.TrimRight(n.ID, "z…")] = n.Reason
		}

		for _, u := range b.Request.Users {
			if u.Username != "good" {
				if u.Active == (u.Username == "bad-active") {
					t.Errorf("%+v", u)
				}
				continue
			}

			if !u.Active || u.LockedUntil.Year() != 9999 || u.CreatedAt.Hour() != 22 || len(u.Roles) != 1 {
				t.Errorf("%+v", u)
			}
		}
	}

	want := map[string]string{
		"is_active 00000000-0000-4000-8000-000000000002":  "is not a valid boolean value, so Keystone treats it as false",
		"created_at 00000000-0000-4000-8000-000000000003": "is not a valid date or time, and was left out",
		"id ": "is longer than 255 characters, and was truncated",
	}

	if !nameless {
		t.Error("nothing is said of rows without an id")
	}
	if diff := cmp.Diff(want, reasons); diff != "" {
		t.Error(diff)
	}
	if _, err := source.ParsePosition("people 7"); err == nil {
		t.Error("an unknown place was taken")
	}
}
