//go:build clusters

package backups_test

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// beforeInsert makes the database run a statement of PL/pgSQL for each new row.
func (db database) beforeInsert(statement string) {
	db.exec(`CREATE FUNCTION hinder() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ` + statement + `; RETURN NEW; END $$;
		CREATE TRIGGER hinder BEFORE INSERT ON keystone_backups FOR EACH ROW EXECUTE FUNCTION hinder()`)
}

func TestFullDestinationIsReported(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]

	db.beforeInsert("RAISE disk_full")
	c.CreateUser("ada")
	awaitFinding(t, n, "backup_failing", "is full")
	awaitFinding(t, n, "continuous_backup_behind", "")
	awaitStatus(t, n, func(s api.ContinuousBackup) bool { return s.WaitSeconds > 0 })

	db.exec("DROP FUNCTION hinder CASCADE")
	db.awaitExtract(c)
	awaitNoFinding(t, n, "backup_failing", "continuous_backup_behind")
}

func TestUnusableDestinationsNameTheirCause(t *testing.T) {
	testcluster.InParallel(t)
	const password = "Hush-hush-7"
	good := testpostgres.Database(t)
	database{t: t, url: good}.exec("CREATE ROLE without_rights LOGIN")

	silent, err := net.Listen("tcp", "127.0.0.1:0") // the system accepts its connections, but nobody reads them
	check(t, err)
	t.Cleanup(func() { silent.Close() })

	for _, row := range []struct{ name, url, want string }{
		{"no URL", "mysql://backup:" + password + "@127.0.0.1/db", "it must look like postgres://"},
		{"closed port", "postgres://backup:" + password + "@" + testcluster.FreeAddress(t) + "/db", "does not answer"},
		{"never answers", "postgres://backup:" + password + "@" + silent.Addr().String() + "/db", "does not answer"},
		{"no database", strings.Replace(good, "/test_", "/missing_", 1) + "&password=" + password, "does not exist"},
		{"no schema", good + "&schema=missing", "CREATE SCHEMA"},
		{"no user", strings.Replace(good, "user=keystone", "user=missing", 1), `refuses the user "missing"`},
		{"no rights", strings.Replace(good, "user=keystone", "user=without_rights", 1), "can't create it"},
	} {
		t.Run(row.name, func(t *testing.T) {
			testcluster.InParallel(t)
			c := testcluster.StartWith(t, 1, backingUpTo(row.url))
			c.CreateUser("ada")
			testcluster.Login(t, c.Nodes[0], "ada")

			awaitFinding(t, c.Nodes[0], "backup_failing", row.want)
			awaitFinding(t, c.Nodes[0], "continuous_backup_behind", "")
			if findings := fmt.Sprint(findingsOf(t, c.Nodes[0])); strings.Contains(findings, password) {
				t.Errorf("the findings have the password: %s", findings)
			}
		})
	}
}

func TestLeaderWithoutTheSettingIsNoticed(t *testing.T) {
	testcluster.InParallel(t)
	destination := testpostgres.Database(t)
	c := testcluster.Start(t, 3)
	leader := c.Leader()
	for code := range findingsOf(t, leader) {
		if strings.HasPrefix(code, "continuous") {
			t.Errorf("without the setting, the doctor reports %s", code)
		}
	}

	follower := c.Followers()[0]
	follower.Stop()
	follower.Configure(backingUpTo(destination))
	follower.Start()
	c.WaitReady()

	awaitFinding(t, leader, "continuous_backup_nodes_differ", leader.Name)
	awaitFinding(t, leader, "continuous_backup_behind", "")
}

func TestUploadOutlastsTheLog(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1, func(c *node.Config) {
		c.Timings.SnapshotInterval = 50 * time.Millisecond
		c.Timings.SnapshotThreshold = 5
		c.Timings.TrailingLogs = 10
	})
	running := c.Nodes[0].Running().Cluster()

	holder := db.connect()
	check(t, testcluster.ErrorOf(holder.Exec(t.Context(), "SELECT pg_advisory_lock(1)")))
	db.beforeInsert("IF NEW.kind = 'part' THEN PERFORM pg_advisory_xact_lock(1); END IF")
	db.exec("TRUNCATE keystone_backups")
	poll(t, "no upload waits", func() error {
		const query = `SELECT count(*) FROM pg_locks JOIN pg_database d ON d.oid = database
			WHERE locktype = 'advisory' AND NOT granted AND d.datname = current_database()`
		if db.number(query) == 0 {
			return fmt.Errorf("no lock is wanted")
		}
		return nil
	})

	copied, people := running.Applied(), 0
	poll(t, "the log still reaches back to the full backup", func() error {
		if db.number("SELECT max(last_index) FROM keystone_backups") >= int64(running.Applied()) {
			people++
			c.CreateUser(fmt.Sprint("person", people))
		}
		if _, err := running.EntryAt(copied + 1); err == nil || running.Applied() <= copied {
			return fmt.Errorf("after %d changes", people)
		}
		return nil
	})

	check(t, holder.Close(t.Context()))
	db.awaitExtract(c)
	if chains := db.number("SELECT count(DISTINCT chain_id) FROM keystone_backups"); chains != 1 {
		t.Errorf("got %d chains, want 1", chains)
	}
}

// A round without changes reads the table, so the database's count of scans shows how many rounds have passed.
func TestIdleClusterWritesNoBatch(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	const scans = "SELECT seq_scan + idx_scan FROM pg_stat_user_tables WHERE relname = 'keystone_backups'"

	poll(t, "the cluster never rests", func() error {
		db.awaitExtract(c)
		rows, before := db.number("SELECT count(*) FROM keystone_backups"), db.number(scans)
		poll(t, "no rounds pass", func() error {
			if passed := db.number(scans) - before; passed < 30 {
				return fmt.Errorf("%d scans", passed)
			}
			return nil
		})

		if added := db.number("SELECT count(*) FROM keystone_backups") - rows; added > 0 {
			return fmt.Errorf("%d new rows", added)
		}
		return nil
	})
}

func TestLimitedAccountBehindPgBouncer(t *testing.T) {
	testcluster.InParallel(t)
	pgbouncer := need.Program(t, "pgbouncer")
	db := database{t: t, url: testpostgres.Database(t)}

	manual, err := os.ReadFile("../../../docs/schema.md")
	check(t, err)
	_, columns, _ := strings.Cut(string(manual), "CREATE TABLE keystone_backups")
	columns, _, _ = strings.Cut(columns, ";")
	db.exec("CREATE SCHEMA kept; CREATE TABLE kept.keystone_backups" + columns)
	db.exec(`CREATE ROLE limited LOGIN; GRANT USAGE ON SCHEMA kept TO limited;
		GRANT SELECT, INSERT ON kept.keystone_backups TO limited`)

	pooled := startPgBouncer(t, pgbouncer, db.url, "limited") + "&schema=kept"
	c := testcluster.StartWith(t, 1, backingUpTo(pooled))
	awaitFinding(t, c.Nodes[0], "backup_failing", "needs SELECT, INSERT and DELETE")

	db.exec("GRANT DELETE ON kept.keystone_backups TO limited")
	c.CreateUser("ada")
	database{t: t, url: pooled, secret: c.Nodes[0].Config().Secret}.awaitExtract(c)
	awaitNoFinding(t, c.Nodes[0], "backup_failing")
}

// startPgBouncer returns the URL of a pooler in its strictest mode, which allows no transactions.
func startPgBouncer(t *testing.T, program, direct, user string) string {
	t.Helper()
	target, err := url.Parse(direct)
	check(t, err)

	address := testcluster.FreeAddress(t)
	host, port, _ := net.SplitHostPort(address)
	settings := filepath.Join(t.TempDir(), "pgbouncer.ini")
	check(t, os.WriteFile(settings, fmt.Appendf(nil, `[databases]
backups = host=%s dbname=%s user=%s
[pgbouncer]
listen_addr = %s
listen_port = %s
unix_socket_dir =
auth_type = any
pool_mode = statement
`, target.Query().Get("host"), target.Path[1:], user, host, port), 0o600))

	args := []string{settings}
	if os.Geteuid() == 0 {
		args = []string{"--user", "postgres", settings}
	}
	t.Cleanup(testprocess.Start(t, exec.Command(program, args...)).Kill) // it has no clean way to stop at once

	pooled := "postgres://" + user + "@" + address + "/backups?sslmode=disable"
	poll(t, "PgBouncer does not answer", func() error {
		conn, err := pgx.Connect(t.Context(), pooled)
		if err != nil {
			return err
		}
		return conn.Close(t.Context())
	})
	return pooled
}
