//go:build system

package draft_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

func draftText(t *testing.T, url string) string {
	t.Helper()
	s, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	if err := s.WriteMapping(&text); err != nil || s.Problem() != nil {
		t.Fatal(err, s.Problem())
	}
	return strings.Replace(text.String(), "confirmed: false", "confirmed: true", 1)
}

// waysToRestrict each set the user with the ID @ apart, by a column COL, and tables TBL and MID.
var waysToRestrict = []struct{ shownAs, sql string }{
	{"users.COL", "ALTER TABLE users ADD COL bool; UPDATE users SET COL = id = @"},
	{"users.COL", "ALTER TABLE users ADD COL int DEFAULT 1; UPDATE users SET COL = 2 WHERE id = @"},
	{"users.COL", "ALTER TABLE users ADD COL text DEFAULT 'Current'; UPDATE users SET COL = 'Former' WHERE id = @"},
	{"users.COL", "ALTER TABLE users ADD COL uuid; UPDATE users SET COL = md5((id = @)::text)::uuid"},
	{"users.COL", "ALTER TABLE users ADD COL date; UPDATE users SET COL = '2001-01-01' WHERE id = @"},
	{"users.COL", "ALTER TABLE users ADD COL int8; UPDATE users SET COL = CASE id WHEN @ THEN 1e9 ELSE 4e9 + id END"},
	{"users.COL", "ALTER TABLE users ADD COL text; UPDATE users SET COL = '" + appKey + "' WHERE id = @"},
	{"users.COL", "ALTER TABLE users ADD COL int; UPDATE users SET COL = CASE WHEN id = @ THEN 4096 WHEN id > 11 THEN id ELSE 0 END"},
	{"users.MID[COL]", "ALTER TABLE users ADD MID jsonb; UPDATE users SET MID = jsonb_build_object('n', id, 'COL', id = @)"},
	{"TBL", "CREATE TABLE TBL (MID int REFERENCES users, COL int REFERENCES users); INSERT INTO TBL VALUES (NULL, @)"},
	{"TBL", "CREATE TABLE TBL (COL int REFERENCES users); INSERT INTO TBL SELECT id FROM users WHERE id <> @"},
	{"TBL.COL", "CREATE TABLE TBL (MID int REFERENCES users, COL bool); INSERT INTO TBL SELECT id, id = @ FROM users"},
	{"TBL.COL", `CREATE TABLE TBL (id int PRIMARY KEY, COL bool); INSERT INTO TBL SELECT id, id = @ FROM users;
		ALTER TABLE users ADD MID int REFERENCES TBL; UPDATE users SET MID = id`},
	{"TBL.COL", `CREATE TABLE TBL (id int PRIMARY KEY, COL bool); INSERT INTO TBL SELECT id, id = @ FROM users;
		CREATE TABLE MID (a int REFERENCES users, b int REFERENCES TBL); INSERT INTO MID SELECT id, id FROM users`},
}

// The names are noise, or words that make the guesses look away.
func TestRestrictionUnderAnyNameIsUsedOrShown(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t)
	words := slices.Concat(draft.Unrelated, draft.Neutral, []string{"orders", "logs", "created", "show", "name", "author", "version"})
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		name := func() string {
			noise := make([]byte, 6)
			for i := range noise {
				noise[i] = byte('a' + random.IntN(26))
			}
			return string(noise) + []string{"", "_" + words[random.IntN(len(words))]}[min(1, random.IntN(4))]
		}

		schema := emptyDatabase + `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text);
			INSERT INTO users SELECT n, 'user' || n, 'h' FROM generate_series(0, 29) n;`

		var keys []string
		for i, way := range waysToRestrict {
			names := strings.NewReplacer("COL", name(), "TBL", name(), "MID", name(), "@", fmt.Sprint(i))
			schema += names.Replace(way.sql) + ";\n"
			keys = append(keys, names.Replace(way.shownAs))
		}

		testsource.Execute(t, url, schema)
		text := draftText(t, url)
		m := parsed(t, text)
		all, _ := people(t, url, m)
		for i, key := range keys {
			isUsed := (all[i] == fmt.Sprint("user", i)) != (all[29] == "user29")
			if m.Profile.Unused[key] == nil && !isUsed {
				t.Errorf("seed %d: %s is neither used nor shown in\n%s", seed, key, text)
			}
		}

		if strings.Contains(text, appKey) {
			t.Errorf("seed %d: the profile shows a secret", seed)
		}
	}
}

func TestProfileReachesTablesWithoutALink(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+`ALTER TABLE users ADD email text, ADD phase int; UPDATE users SET email = username || '@example.org', phase = id;
		CREATE TABLE holds (who int REFERENCES users, what text); INSERT INTO holds VALUES (1, ''), (NULL, 'Bob@example.org');
		CREATE VIEW logins AS SELECT id, username, email, password_hash FROM users;
		CREATE SCHEMA app; ALTER TABLE users SET SCHEMA app`)
	profile := func() string {
		s, err := importer.Open(t.Context(), url, parsed(t, "{version: 2, tables: {users: {table: logins}}}"))
		if err != nil {
			t.Fatal(err)
		}
		entries, err := s.Draft.Profile(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, e := range entries {
			lines = append(lines, e.Line())
		}
		return strings.ReplaceAll(strings.Join(lines, "; "), `"`, "")
	}
	if got := profile(); got != "holds/what: [rows]; users.phase: [1, 2, 3]; public.holds: [rows]" {
		t.Errorf("the profile is %s", got)
	}

	testsource.Execute(t, url, "CREATE OR REPLACE VIEW logins AS SELECT id, username, email, password_hash, 1 / (id - 1) AS broken FROM app.users")
	if got := profile(); !strings.Contains(got, "logins: [unreadable]") {
		t.Errorf("with a query that fails, the profile is %s", got)
	}
}

func TestExplicitMappingOnlyNamesWhatIsNew(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+"ALTER TABLE users ADD baja bool DEFAULT false, ADD phase int, ADD desk int; UPDATE users SET phase = id, desk = id")
	text := draftText(t, url)
	testsource.Execute(t, url, `ALTER TABLE users ADD banned bool; UPDATE users SET baja = true, banned = true, phase = 4 WHERE id = 2;
		CREATE TABLE passkeys AS SELECT 3 AS user_id`)

	for _, source := range []string{"table: users", "query: SELECT id, username, password_hash, baja FROM users"} {
		m := parsed(t, strings.Replace(text, "table: users", source, 1))
		if all, _ := people(t, url, m); strings.Join(all, " ") != "ann bob cid" {
			t.Errorf("%s: the people are %v", source, all)
		}

		s, err := importer.Open(t.Context(), url, m)
		if err != nil {
			t.Fatal(err)
		}

		news, err := s.Draft.NewInProfile(t.Context())
		var keys []string
		for _, e := range news {
			keys = append(keys, e.Key)
		}

		if err != nil || strings.Join(keys, " ") != "users.baja users.phase users.banned passkeys" {
			t.Errorf("%s: new are %v, %v", source, news, err)
		}
	}
}

func TestUnconfirmedProfileIsADoubt(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+"CREATE TABLE bans (user_id int)")
	m := parsed(t, draftText(t, url))
	m.Profile.Confirmed = false
	doubt := func() error {
		s, err := importer.OpenAgain(t.Context(), url, m)
		if err != nil {
			t.Fatal(err)
		}
		s.Draft.ReviewProfile(t.Context())
		return s.Doubt()
	}

	if err := doubt(); err != nil {
		t.Errorf("with nothing to confirm: %v", err)
	}

	testsource.Execute(t, url, "INSERT INTO bans VALUES (1); ALTER TABLE users ADD valid_id int; UPDATE users SET valid_id = id % 2")
	if err := doubt(); err == nil || !strings.Contains(err.Error(), "users.valid_id, bans") {
		t.Errorf("before the confirmation: %v", err)
	}

	m.Profile.Confirmed = true
	if err := doubt(); err != nil {
		t.Errorf("after the confirmation: %v", err)
	}
}

func TestExplicitMappingNeedsWhatItLists(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t)
	for name, change := range map[string]string{"is_active": "ALTER TABLE users RENAME is_active TO enabled", "roles": "DROP TABLE roles"} {
		testsource.Execute(t, url, emptyDatabase+threeUsers+twoRoles+"ALTER TABLE users ADD is_active bool DEFAULT true")
		m := parsed(t, draftText(t, url))
		testsource.Execute(t, url, change)
		if _, err := importer.OpenAgain(t.Context(), url, m); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", change, err)
		}
	}
}

func TestAnswerMustExplainAStatus(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+"ALTER TABLE users ADD is_restricted bool; UPDATE users SET is_restricted = true WHERE id = 2")
	text := draftText(t, url)
	_, err := draft.WithAnswers(t.Context(), url, parsed(t, text), []byte(text), map[string]mapping.Decision{"users.is_restricted": {Rule: mapping.AnswerRoles}})
	if err == nil || !strings.Contains(err.Error(), "is_restricted of the table users") {
		t.Errorf("the answer gave %v", err)
	}
}

func TestEditsOutlastAnAnswer(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+twoRoles+`ALTER TABLE roles ADD is_locked bool DEFAULT true; CREATE TABLE bans AS SELECT 2 AS user_id;
		CREATE TABLE user_roles AS SELECT 1 AS user_id, 1 AS role_id`)

	text := strings.NewReplacer(
		"is_locked: blocked", "",
		"blocked: nobody", "blocked: id = 3 # has left",
		"groups: nobody", "groups: SELECT 1 AS user_id, 'Board' AS name",
	).Replace(draftText(t, url))

	answered, err := draft.WithAnswers(t.Context(), url, parsed(t, text), []byte(text), map[string]mapping.Decision{"bans": {Rule: mapping.Blocked}})
	if err != nil || !strings.Contains(string(answered), "# has left") {
		t.Fatalf("%v\n%s", err, answered)
	}

	for _, text := range []string{string(answered), text + "decisions: {bans: blocked}"} {
		if all, _ := people(t, url, parsed(t, text)); strings.Join(all, " ") != "ann(clerk)<Board> -bob -cid" {
			t.Errorf("the people are %v by\n%s", all, text)
		}
	}
}

func TestSQLOfAMapping(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+"CREATE FUNCTION is_out(int) RETURNS bool LANGUAGE sql AS 'SELECT true'")
	for sql, want := range map[string]string{
		"blocked: lower(username) = 'bob'": "replicates",
		"blocked: is_out(id)":              "polls",
		"blocked: id IN (SELECT 1)":        "polls",
		"blocked: now() IS NULL":           "polls",
		"blocked: usrname = 'bob'":         "refuses tables.users.sql.blocked",
		"blokced: id = 1":                  "unknown key",
		"valid_until: id = 1":              "needs a date",
		"roles: SELECT id FROM users":      "needs the column user_id",
	} {
		got := "replicates"
		if s, err := importer.Open(t.Context(), url, parsed(t, "{version: 2, tables: {users: {sql: {"+sql+"}}}}")); err != nil {
			got = err.Error()
		} else if s.NeedsPolling != "" {
			got = "polls"
		}

		if !strings.Contains(got, want) {
			t.Errorf("%s: %s", sql, got)
		}
	}
}

func TestTimesAndPaddedHashes(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, threeUsers+`ALTER TABLE users ALTER password_hash TYPE char(128), ADD expires_at date DEFAULT '2990-01-01',
		ADD locked_until timestamp DEFAULT '2990-01-01 12:00';
		DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET timezone = %L', current_database(), 'Asia/Tokyo'); END $$`)
	for text, want := range map[string]string{"{}": "h 00:00:00 12:00:00", draftText(t, url): "h 15:00:00 03:00:00"} {
		s, err := importer.Open(t.Context(), url, parsed(t, text))
		if err != nil {
			t.Fatal(err)
		}

		u := testsource.ReadAll(t, s, source.Position{})[0].Request.Users[0]
		if got := u.PasswordHash + " " + u.ExpiresAt.Format(time.TimeOnly) + " " + u.LockedUntil.Format(time.TimeOnly); got != want || u.ExpiresAt.Day() != 1 {
			t.Errorf("got %s on day %d, want %s", got, u.ExpiresAt.Day(), want)
		}
	}
}
