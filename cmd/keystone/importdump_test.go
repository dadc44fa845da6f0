//go:build clusters

package main

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// postgresShell returns a function that runs PostgreSQL's programs against a new database.
func postgresShell(t *testing.T) func(script string) {
	t.Helper()
	u, err := url.Parse(testpostgres.Database(t))
	if err != nil {
		t.Fatal(err)
	}

	t.Setenv("PATH", testpostgres.Folder(t)+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("PGHOST", u.Query().Get("host"))
	t.Setenv("PGUSER", u.Query().Get("user"))
	t.Setenv("PGDATABASE", u.Path[1:])
	return func(script string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
	}
}

// threeHashes are hashes of one password: Mattermost's, and Argon2 with its parameters in two orders.
const threeHashes = `(ARRAY['$pbkdf2$f=SHA256,w=1000,l=32$c2l4dGVlbiBieXRlIHNhbA$u15GGmDqFaaFCo3nwgrZXobCNtg594635u24N+YoXF8',
	'$argon2id$v=19$m=4096,p=1,t=3$q+17TSpI+M8avqbBeJCyGw$xnYWLitvEqsPqdMX8t/u6fR+Hvz4WgRxc8CLKoBQ4Tc',
	'$argon2id$v=19$p=1,t=3,m=4096$q+17TSpI+M8avqbBeJCyGw$xnYWLitvEqsPqdMX8t/u6fR+Hvz4WgRxc8CLKoBQ4Tc'])`

// Each dump is restored with the commands that Keystone prints. Between two dumps, one user is disabled and another is deleted.
func TestImportAcrossAnAirGap(t *testing.T) {
	shell := postgresShell(t)
	n := testcluster.Start(t, 1).Nodes[0]
	shell(`psql -v ON_ERROR_STOP=1 <<'END'
		CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, is_active bool);
		INSERT INTO users SELECT n, 'user' || n, ` + threeHashes + `[n % 3 + 1], true FROM generate_series(1, 20) n;
END`)

	for i, format := range []string{"-Fp", "-Fp -Z1", "-Fc", "-Ft", "-Fd"} {
		path := filepath.Join(t.TempDir(), "the shop.dump")
		shell("pg_dump " + format + " -f '" + path + "'")
		_, err := command(t, "", "import", "--from", path, "--data", n.Dir)
		steps := strings.Split(fmt.Sprint(err), "\n  ")
		if len(steps) != 9 {
			t.Fatalf("%s: %v", format, err)
		}

		shell(steps[2] + "\n" + steps[3])
		t.Setenv("DATABASE_URL", strings.TrimPrefix(steps[4], "export DATABASE_URL="))

		for _, args := range [][]string{{"import"}, {"import", "verify"}} {
			out, err := command(t, "", append(args, "--data", n.Dir)...)
			if want := fmt.Sprintf("Can sign in: %d of %d users", 20-2*i, 20-i); err != nil || !strings.Contains(out, want) {
				t.Fatalf("%s, %s: %v, want %q in\n%s", format, args, err, want, out)
			}
		}

		shell(steps[8])
		shell(fmt.Sprintf("psql -c 'UPDATE users SET is_active = id > %d; DELETE FROM users WHERE id = %d'", i+1, 20-i))
	}

	for name, want := range map[string]bool{"user1": false, "user20": false, "user9": true, "user10": true, "user11": true} {
		if _, err := n.Operator().Login(t.Context(), api.TokenRequest{Username: name, Password: "Zx9! kestrel Moor"}); (err == nil) != want {
			t.Errorf("%s signs in: %v", name, err)
		}
	}
}

func TestUnconfirmedCopyGivesNoAccess(t *testing.T) {
	shell := postgresShell(t)
	n := testcluster.Start(t, 1).Nodes[0]
	run := func(args ...string) (string, error) { return command(t, "", append(args, "--data", n.Dir)...) }

	// With UUIDs, a dump that is restored in the same place has the same default name. With numbers it has another one.
	for name, key := range map[string]string{"uuid": "md5(n::text)::uuid", "number": "n"} {
		scratch := "scratch_" + name + os.Getenv("PGDATABASE")
		t.Setenv("DATABASE_URL", "postgresql:///"+scratch)
		restore := func(active string) {
			shell(fmt.Sprintf(`dropdb --force --if-exists %[1]s; createdb %[1]s; psql %[1]s -c "CREATE TABLE users AS
				SELECT %s AS id, '%s' || n AS username, md5('x') AS password_hash, %s AS is_active FROM generate_series(1, 5) n;
				ALTER TABLE users ADD PRIMARY KEY (id)"`, scratch, key, name, active))
		}

		restore("n > 1")

		if _, err := run("import"); err != nil {
			t.Fatal(err)
		}

		restore("true")
		for _, args := range [][]string{{"import"}, {"import", "sync", "--until-idle"}} {
			if _, err := run(args...); err == nil || !strings.Contains(err.Error(), "add --latest-copy") {
				t.Errorf("%s, %s: %v", name, args, err)
			}
		}

		if out, err := run("import", "--dry-run"); err != nil || !strings.Contains(out, "Would change: users who are let in again (1).") {
			t.Errorf("%s, dry run: %v\n%s", name, err, out)
		}
		if out, err := run("import", "--latest-copy"); err != nil || !strings.Contains(out, "Can sign in: 5 of 5") {
			t.Errorf("%s, confirmed: %v\n%s", name, err, out)
		}

		shell("dropdb --force " + scratch)
	}
}

func TestDumpThatChoosesItsDatabaseGetsNoSteps(t *testing.T) {
	shell := postgresShell(t)
	path := filepath.Join(t.TempDir(), "all.sql")
	for _, dump := range []string{"pg_dump --create --clean", "pg_dump --create -Z1", "pg_dumpall --globals-only"} {
		shell(dump + " -f '" + path + "'")

		_, err := command(t, "", "import", "--from", path, "--data", t.TempDir())
		if advice := fmt.Sprint(err); !strings.Contains(advice, "pg_dump -Fc") || strings.Contains(advice, "psql") {
			t.Errorf("%s: %s", dump, advice)
		}
	}
}

func TestImportCSVOfPsql(t *testing.T) {
	shell := postgresShell(t)
	n := testcluster.Start(t, 1).Nodes[0]
	path := filepath.Join(t.TempDir(), "people.csv")
	for _, zone := range []string{"UTC", "Asia/Kolkata"} {
		shell(`PGTZ=` + zone + ` psql --csv -o '` + path + `' -c "SELECT 'ada' AS username, true AS is_active, ARRAY['one', 'two'] AS roles,
			ARRAY['Sales, North', NULL] AS groups, '2990-03-04 10:00:00+00'::timestamptz AS expires_at"`)

		out, err := command(t, "", "import", "--from", path, "--name", "people", "--data", n.Dir)
		if err != nil || !strings.Contains(out, "Can't sign in: no usable password (1).\nRoles: one (1), two (1).") {
			t.Fatalf("%v\n%s", err, out)
		}

		u, err := n.Operator().User(t.Context(), "ada")
		if err != nil || !slices.Equal(u.Groups, []string{"Sales, North"}) || !u.ExpiresAt.Equal(time.Date(2990, 3, 4, 10, 0, 0, 0, time.UTC)) {
			t.Errorf("%s: %+v, %v", zone, u, err)
		}
	}
}
