//go:build clusters

package importer_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func TestDryRunImportAndVerifyAgreeOnTheOutcome(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users ADD shoe_size int, ADD two_factor_enabled bool;
		UPDATE users SET status = 'banned' WHERE id = 3;
		UPDATE users SET status = 'deleted' WHERE id = 4;
		UPDATE users SET password_hash = NULL WHERE id = 5;
		UPDATE users SET locked_until = '2999-01-01' WHERE id = 6;
		UPDATE users SET username = 'user1' WHERE id = 7;
		UPDATE users SET two_factor_enabled = true WHERE id = 8;
		CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'clerk'), (2, 'user');
		CREATE TABLE user_roles (user_id int, role_id int); INSERT INTO user_roles VALUES (1, 1), (2, 1), (7, 1), (2, 2)`)

	source, err := importer.Open(t.Context(), database, mapping.Mapping{Tables: map[string]mapping.Table{
		"users": {Access: map[string]mapping.Access{"two_factor_enabled": {Rule: "second_factor"}}},
	}})
	if err != nil {
		t.Fatal(err)
	}

	want := importer.Outcome{
		Users:     9,
		CanSignIn: 4,
		CannotSignIn: map[string]int{
			"user_disabled":       1,
			"no_first_factor":     1,
			"user_locked":         1,
			"second_factor_unset": 1,
			"not_imported":        1,
		},
		Roles:        map[string]int{"clerk": 2, "user": 1},
		StayedBehind: []string{"users.shoe_size"},
	}

	o := testimport.Options(t, n)
	o.Batch = 3
	for _, o.DryRun = range []bool{true, false} {
		report, err := source.Import(t.Context(), o)
		if diff := cmp.Diff(want, report.Outcome); diff != "" || err != nil {
			t.Errorf("dry run %t: %v (-want +got):\n%s", o.DryRun, err, diff)
		}
	}

	v, err := verify.Run(t.Context(), source, testimport.SnapshotOf(n), verify.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, v.Outcome); diff != "" {
		t.Errorf("verify (-want +got):\n%s", diff)
	}

	u, err := n.Operator().User(t.Context(), "user9")
	if err != nil || !slices.Contains(u.Scopes, "read:profile") || slices.Contains(u.Roles, "user") {
		t.Errorf("want the profile without the application's role \"user\": %v, %v, %v", u.Roles, u.Scopes, err)
	}
}

func TestOutcomeSaysWhenUsernamesStayBehind(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users RENAME username TO call_sign;
		ALTER TABLE users ADD email text; UPDATE users SET email = call_sign || '@example.org'`)

	o := testimport.Options(t, n)
	o.DryRun = true
	for emailOnly, columns := range map[bool]map[string]*string{true: nil, false: {"username": new("call_sign")}} {
		source, err := importer.Open(t.Context(), database, mapping.Mapping{Tables: map[string]mapping.Table{"users": {Columns: columns}}})
		if err != nil {
			t.Fatal(err)
		}
		if report, err := source.Import(t.Context(), o); err != nil || report.Outcome.EmailOnly != emailOnly {
			t.Errorf("with the columns %v: %+v, %v", columns, report, err)
		}
	}
}

// shopSchema has one row with the ID 1 in each table.
const shopSchema = `
	CREATE TABLE accounts (id int PRIMARY KEY, login text, email text, digest text, first_name text, is_active bool, is_verified bool, is_superuser bool,
		deleted_at timestamptz, locked_until timestamptz, ends timestamptz, renew bool, last_login timestamptz, created_at timestamptz, shoe_size int);
	INSERT INTO accounts VALUES (1, 'ada', 'ada@example.org', HASH, 'Ada', true, true, true, NULL, NULL, '2999-01-01', false, '2020-01-01', '2019-01-01', 38);
	CREATE TABLE roles (id int PRIMARY KEY, name text, description text, color text); INSERT INTO roles VALUES (1, 'clerk', 'Clerks', 'red');
	CREATE TABLE user_roles (id int, user_id int, role_id int); INSERT INTO user_roles VALUES (1, 1, 1);
	CREATE TABLE authenticator_apps (id int, user_id int, secret text, digits int);
	CREATE TABLE orders (id int, account_id int REFERENCES accounts ON UPDATE CASCADE, total int); INSERT INTO orders VALUES (1, 1, 5)`

func TestVerifyNoticesEachCellOrListsIt(t *testing.T) {
	t.Parallel()
	database, n := testpostgres.Database(t), testnode.New(t)
	testimport.Execute(t, database, strings.Replace(shopSchema, "HASH", testimport.QuotedHash(t), 1))
	source, err := importer.Open(t.Context(), database, mapping.Mapping{Tables: map[string]mapping.Table{"users": {
		Table:   new("accounts"),
		Columns: map[string]*string{"username": new("login"), "password_hash": new("digest")},
		Access:  map[string]mapping.Access{"ends": {Rule: "valid_until"}, "renew": {Rule: "must_change_password"}},
	}}})

	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	must(source, err)
	must(source.Import(t.Context(), testimport.Options(t, n)))
	must(n.Operator().Login(t.Context(), api.TokenRequest{
		Username: "ada",
		Password: testimport.HashedPassword,
	})) // which replaces the hash

	testimport.Execute(t, database, "INSERT INTO authenticator_apps VALUES (1, 1, 'JBSWY3DPEHPK3PXPJBSWY3DP', 6); UPDATE accounts SET renew = true")
	must(source.Import(t.Context(), testimport.Options(t, n)))
	verify := func() *verify.Report {
		v, err := verify.Run(t.Context(), source, testimport.SnapshotOf(n), verify.Options{Name: "old", Most: 5})
		must(v, err)
		return v
	}

	listed := slices.Concat(verify().NotCompared, verify().Outcome.StayedBehind)
	conn, err := pgx.Connect(t.Context(), database)
	must(conn, err)
	defer func() { _ = conn.Close(t.Context()) }()

	rows, err := conn.Query(t.Context(), "SELECT table_name::text, column_name::text, udt_name::text FROM information_schema.columns WHERE table_schema = 'public'")
	must(rows, err)
	cells, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Table, Column, Type string }])
	must(cells, err)
	changes := map[string][]string{
		"int4":        {"@ + 1"},
		"bool":        {"NOT @"},
		"text":        {"'x' || @", "NULL", "'" + testimport.AnyHash + "'"},
		"timestamptz": {"coalesce(@, '2020-01-01') + '1 day'", "CASE WHEN @ > now() THEN NULL ELSE '2001-01-01'::timestamptz END"},
	}
	for _, cell := range cells {
		name := cell.Table + "." + cell.Column
		if slices.Contains(listed, name) || slices.Contains(listed, cell.Table) || slices.Contains(listed, "older values of "+name) {
			continue
		}

		var was string
		must(nil, conn.QueryRow(t.Context(), "SELECT quote_nullable("+cell.Column+") FROM "+cell.Table).Scan(&was))
		set := "UPDATE " + cell.Table + " SET " + cell.Column + " = "
		for _, change := range changes[cell.Type] {
			must(conn.Exec(t.Context(), set+strings.ReplaceAll(change, "@", cell.Column)))
			if verify().Same {
				t.Errorf("%s = %s is neither noticed nor in %q", name, change, listed)
			}
			must(conn.Exec(t.Context(), set+was))
		}
	}

	if v := verify(); !v.Same || slices.Contains(listed, "accounts.digest") {
		t.Errorf("without a change: %+v", v)
	}
}

func TestRecognizeName(t *testing.T) {
	t.Parallel()
	n := testnode.New(t)
	first, second := testpostgres.Database(t), testpostgres.Database(t)
	fill := func(database, key, name string, rows int) {
		testimport.Execute(t, database, fmt.Sprintf(`DROP TABLE IF EXISTS users;
			CREATE TABLE users AS SELECT %s AS id, %s AS username, 'h' AS password_hash FROM generate_series(1, %d) n;
			ALTER TABLE users ADD PRIMARY KEY (id)`, key, name, rows))
	}

	const uuidA, uuidB = "md5('a' || n)::uuid", "md5('b' || n)::uuid"
	o := testimport.Options(t, n)
	for name, key := range map[string]string{"shop": "n", "wiki": uuidA, "chat": uuidB} {
		fill(first, key, "'"+name+"' || n", 6)
		o.Name = name
		testimport.ImportFrom(t, first, o)
	}

	for _, c := range []struct {
		key, name string
		rows      int
		want      string
	}{
		{"n", "'shop' || n", 5, "shop"},
		{"n", "'shop' || n", 50, "shop"},
		{"n", "'shop' || n", 1, "asks"},
		{"n", "'shop' || n * n", 6, "new"}, // only the first user is the same
		{"n", "'wiki' || n", 6, "new"},
		{uuidA, "'wiki' || n", 6, "wiki"},
	} {
		fill(second, c.key, c.name, c.rows)
		source := testimport.Open(t, second)
		got, err := source.RecognizeName(t.Context(), o)
		if err != nil {
			testimport.WantError(t, err, "add --name shop")
			got = "asks"
		} else if got == source.Name() {
			got = "new"
		}

		if got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}

	if v := testimport.Compare(t, second, n, verify.Options{}); !v.Same || !slices.Contains(v.NotCompared, "users of the import chat (6)") {
		t.Errorf("beside another source with UUIDs: %+v", v)
	}
}
