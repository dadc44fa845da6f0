//go:build clusters

package backups_test

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

const insertUnsigned = `INSERT INTO keystone_backups (format, kind, origin_id, cluster_id, restore_index, chain_id,
	fingerprint, backup_id, part, after_index, last_index, last_digest, changed_at, checksum, signature, content) `

// restartIDs leaves the table as logical replication does, after old rows have expired.
const restartIDs = `CREATE TEMPORARY TABLE saved AS TABLE keystone_backups;
	UPDATE saved SET id = id + 1000 WHERE id > 1;
	TRUNCATE keystone_backups RESTART IDENTITY;
	INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved`

func TestMovedTableGivesTheNewestState(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	file, old := db.awaitExtract(c)
	stopAll(c)
	db.exec(restartIDs)

	restored := db.restore(file, c.Nodes[0], backingUpTo(db.url))
	restored.CreateUser("ada")
	_, newest := db.awaitExtract(restored)
	stopAll(restored)

	// Keystone 0.10.0 left the numbering to the sequence.
	db.exec(`CREATE TEMPORARY TABLE saved AS TABLE keystone_backups;
		UPDATE saved SET id = id + 5000 WHERE chain_id = '` + old.ChainID + `';
		TRUNCATE keystone_backups;
		INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved`)

	if _, out, err := db.extract(time.Time{}, ""); err == nil || !strings.Contains(err.Error(), "--chain") {
		t.Errorf("got the chain %s (%v), want a refusal that names --chain", out.ChainID, err)
	}
	if _, out, err := db.extract(time.Time{}, newest.ChainID); err != nil || out.Index < newest.Index {
		t.Errorf("with --chain: got entry %d (%v), want %d", out.Index, err, newest.Index)
	}
}

// flipBit damages a page of a relation of the table. Page -1 is the last one.
func (db database) flipBit(server *testpostgres.Server, relation string, page int) {
	t := db.t
	t.Helper()

	var path string
	conn := db.connect()
	check(t, conn.QueryRow(t.Context(), `SELECT current_setting('data_directory') || '/' ||
		pg_relation_filepath(`+relation+`) FROM pg_class WHERE relname = 'keystone_backups'`).Scan(&path))
	check(t, conn.Close(t.Context()))

	server.Stop()
	pages, err := os.ReadFile(path)
	check(t, err)
	pages[(len(pages)+page*8192+8000)%len(pages)] ^= 1
	check(t, os.WriteFile(path, pages, 0o600))
	server.Start(t)
}

// addStrangersRows fills some pages, because PostgreSQL can't add to a damaged last page.
func (db database) addStrangersRows() {
	db.exec(insertUnsigned + `SELECT 1, '', '', '', 0, '', '', '', 0, 0, 0, '', now(), '', '',
		(SELECT string_agg(sha256(int4send(i)), '') FROM generate_series(1, 300) AS i) FROM generate_series(1, 100)`)
}

func TestDamagedLastRowsAreNotSkipped(t *testing.T) {
	testcluster.InParallel(t)
	server := testpostgres.New(t)
	c, db := startOn(t, server.Database(t), 1)
	db.addStrangersRows()
	c.CreateUser("ada")
	_, newest := db.awaitExtract(c)
	stopAll(c)

	db.flipBit(server, "oid", -1)
	_, _, refusal := db.extract(time.Time{}, "")
	if out := followAdvice(t, db, refusal); out.Index > newest.Index || db.list().Problem == nil {
		t.Errorf("got entry %d of %d, and the list %+v", out.Index, newest.Index, db.list())
	}
}

func TestRunningNodeNoticesAFlippedBit(t *testing.T) {
	testcluster.InParallel(t)
	server := testpostgres.New(t)
	c, db := startOn(t, server.Database(t), 1)
	db.addStrangersRows()

	db.flipBit(server, "reltoastrelid", 0)
	db.awaitExtract(c)
}

func TestFlippedBitOnTheDatabaseDisk(t *testing.T) {
	testcluster.InParallel(t)
	server := testpostgres.New(t)
	c, db := startOn(t, server.Database(t), 1)

	for _, relation := range []string{"reltoastrelid", "oid"} { // large values, and the rows themselves
		_, last := db.awaitExtract(c)
		awaitStatus(t, c.Nodes[0], func(s api.ContinuousBackup) bool { return !s.CoveredUntil.Before(last.Created) })
		db.addStrangersRows()

		stopAll(c)
		db.flipBit(server, relation, 0)

		if listing := db.list(); relation == "reltoastrelid" && listing.Problem == nil {
			t.Errorf("the list hides the damage: %+v", listing)
		}
		c.Start()
		c.CreateUser("after-" + relation)
		db.awaitExtract(c)
		awaitFinding(t, c.Nodes[0], "continuous_backup_lost", "")
	}
}

func TestOversizedRowsAreNotRead(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	db.exec(insertUnsigned + `SELECT 1, huge, huge, huge, 0, huge, huge, huge, 0, 0, 0, huge::bytea, now(), huge::bytea, huge::bytea, ''
		FROM repeat('x', 1000000) AS huge`)

	table := backuptable.Open(db.url)
	defer table.Close()
	rows, err := table.List(t.Context(), 0, 1000)
	check(t, err)
	if size := len(fmt.Sprint(rows)); size > 1000*len(rows) {
		t.Errorf("the headers of %d rows have %d bytes", len(rows), size)
	}

	db.awaitExtract(c)
}

func TestVanishedRowsAreReported(t *testing.T) {
	testcluster.InParallel(t)
	for name, damage := range map[string]string{
		"emptied":       "TRUNCATE keystone_backups",
		"deleted batch": "DELETE FROM keystone_backups WHERE id = %d",
	} {
		t.Run(name, func(t *testing.T) {
			testcluster.InParallel(t)
			c, db := start(t, 1)
			n := c.Nodes[0]
			middleID := addBatches(c, db, "person")
			_, last := db.awaitExtract(c)
			awaitStatus(t, n, func(s api.ContinuousBackup) bool { return !s.CoveredUntil.Before(last.Created) })
			awaitNoFinding(t, n, "continuous_backup_lost")

			n.Stop()
			db.exec(strings.Replace(damage, "%d", fmt.Sprint(middleID), 1))
			c.Start()

			awaitFinding(t, n, "continuous_backup_lost", "")
			events, err := n.Operator().AuditEvents(t.Context(), client.AuditQuery{Type: continuous.EventLost})
			if err != nil || len(events.Events) != 1 {
				t.Errorf("the audit log has %+v (%v), want one entry", events.Events, err)
			}

			// Another database has never had these rows.
			n.Stop()
			n.Configure(backingUpTo(testpostgres.Database(t)))
			c.Start()
			awaitStatus(t, n, func(s api.ContinuousBackup) bool { return !s.TestedAt.IsZero() })
			awaitNoFinding(t, n, "continuous_backup_lost")
		})
	}
}

func TestSeveralHosts(t *testing.T) {
	testcluster.InParallel(t)
	standby, primary := testpostgres.New(t).Database(t), testpostgres.New(t).Database(t)
	const makeReadOnly = `DO $$ BEGIN
		EXECUTE format('ALTER DATABASE %I SET default_transaction_read_only = on', current_database()); END $$`
	database{t: t, url: standby}.exec(makeReadOnly)

	silent, err := net.Listen("tcp", "127.0.0.1:0") // the system accepts its connections, but nobody reads them
	check(t, err)
	t.Cleanup(func() { silent.Close() })

	both, err := url.Parse(primary)
	check(t, err)
	other, err := url.Parse(standby)
	check(t, err)
	query := both.Query()
	query.Set("host", strings.Join([]string{silent.Addr().String(), other.Query().Get("host"), query.Get("host")}, ","))
	query.Set("connect_timeout", "1")
	both.RawQuery = query.Encode()

	c, db := startOn(t, both.String(), 1)
	db.awaitExtract(c)
	stopAll(c)

	database{t: t, url: standby}.exec("SET default_transaction_read_only = off; COMMIT; ALTER DATABASE test_1 RESET ALL")
	if _, _, err := db.extract(time.Time{}, ""); err == nil || !strings.Contains(err.Error(), "several hosts") {
		t.Errorf("with two primaries: got %v, want a refusal", err)
	}

	database{t: t, url: primary}.exec(makeReadOnly)
	survivor := backuptable.Open(primary + "&target_session_attrs=read-write")
	defer survivor.Close()
	if rows, err := survivor.List(t.Context(), 0, 1); len(rows) != 1 || !survivor.IsStandby() {
		t.Errorf("got %d rows (%v), from a standby: %t", len(rows), err, survivor.IsStandby())
	}
}

func TestIdleConnectionIsReplacedQuietly(t *testing.T) {
	testcluster.InParallel(t)
	db := database{t: t, url: testpostgres.Database(t)}
	table := backuptable.OpenPrimary(db.url + "&application_name=idle&options=-cidle_session_timeout%3D100")
	defer table.Close()

	for range 2 {
		check(t, testcluster.ErrorOf(table.Summarize(t.Context(), 0)))
		poll(t, "the connection stays", func() error {
			const idle = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'idle'"
			if left := db.number(idle); left > 0 {
				return fmt.Errorf("%d are left", left)
			}
			return nil
		})
	}
}

func TestRowSecurityIsRefused(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	n.Stop()
	db.exec(`CREATE ROLE under_policy LOGIN; GRANT SELECT, INSERT, DELETE ON keystone_backups TO under_policy;
		ALTER TABLE keystone_backups ENABLE ROW LEVEL SECURITY;
		CREATE POLICY reads ON keystone_backups FOR SELECT USING (true)`)

	db.url = strings.Replace(db.url, "user=keystone", "user=under_policy", 1)
	if _, _, err := db.extract(time.Time{}, ""); err == nil || !strings.Contains(err.Error(), "row-level security") {
		t.Errorf("got %v, want a refusal", err)
	}

	n.Configure(backingUpTo(db.url))
	c.Start()
	awaitFinding(t, n, "backup_failing", "row-level security")
}
