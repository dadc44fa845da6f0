//go:build clusters

package backups_test

import (
	"bytes"
	"crypto/sha256"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

// rewriteBatch changes the decoded content of a batch, and signs it again, as a faulty or newer release might write it.
func (db database) rewriteBatch(id int64, change func(batch map[uint64]any)) {
	t := db.t
	t.Helper()
	table := backuptable.Open(db.url)
	defer table.Close()

	rows, err := table.List(t.Context(), id-1, 1)
	check(t, err)
	sealed, err := table.Read(t.Context(), rows)
	check(t, err)
	opened, err := backup.OpenStream(bytes.NewReader(sealed[0]), db.secret)
	check(t, err)
	defer opened.Close()
	encoded, err := io.ReadAll(opened)
	check(t, err)

	var batch map[uint64]any
	check(t, store.Decode(encoded, &batch))
	change(batch)

	var content bytes.Buffer
	check(t, backup.SealStream(&content, bytes.NewReader(store.Encode(batch)), db.secret))
	header := rows[0].Header
	header.Checksum = sha256.Sum256(content.Bytes())
	signature := db.secret.SignContinuousBackup(store.Encode(header))

	db.exec("UPDATE keystone_backups SET content = $1, checksum = $2, signature = $3 WHERE id = $4",
		content.Bytes(), header.Checksum[:], signature[:], id)
}

// The numbers of the fields that the tests change.
const batchRelease, batchEffects = 1, 4

// withEffect changes the first effect of a batch.
func withEffect(t *testing.T, change func(*store.Effect)) func(map[uint64]any) {
	return func(batch map[uint64]any) {
		effects := batch[batchEffects].([]any)
		var effect store.Effect
		check(t, store.Decode(effects[0].([]byte), &effect))

		change(&effect)
		effects[0] = store.Encode(effect)
	}
}

func withWrongHash(e *store.Effect) { e.Meta.Hash[0]++ }

// forgery is a change of a batch, and what an extract must say about it.
type forgery struct {
	change func(map[uint64]any)
	want   string
}

func TestExtractRefusesRowsThatItCannotWrite(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	refusesForgeries(t, c, db, []forgery{
		{withEffect(t, withWrongHash), "the state hash differs"},
		{withEffect(t, func(e *store.Effect) { e.Rows = e.Rows[1:] }), "the state hash differs"},
		{withEffect(t, func(e *store.Effect) { e.Rows[0].Table = "future" }), `no table "future"`},
		{withEffect(t, func(e *store.Effect) { e.Meta.Needs = 999 }), "needs command version 999"},
	})
}

func refusesForgeries(t *testing.T, c *testcluster.Cluster, db database, forgeries []forgery) {
	middleID := addBatches(c, db, "person")
	stopAll(c)
	db.exec("CREATE TABLE saved AS TABLE keystone_backups")

	for _, row := range forgeries {
		db.exec("TRUNCATE keystone_backups; INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved")
		db.rewriteBatch(middleID, func(batch map[uint64]any) {
			batch[batchRelease] = "9.9.9"
			row.change(batch)
		})

		_, _, err := db.extract(time.Time{}, "")
		followAdvice(t, db, err)
		if !strings.Contains(err.Error(), row.want) || !strings.Contains(err.Error(), "Keystone 9.9.9") {
			t.Errorf("got %v, want %q and the release", err, row.want)
		}
	}
}

func TestFailedDailyExtractIsReportedAndMended(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n := c.Nodes[0]
	middleID := addBatches(c, db, "person")
	n.Stop()

	db.rewriteBatch(middleID, withEffect(t, withWrongHash))
	db.beforeInsert("IF NEW.kind = 'part' THEN PERFORM pg_advisory_xact_lock(1); END IF")
	holder := db.connect()
	check(t, testcluster.ErrorOf(holder.Exec(t.Context(), "SELECT pg_advisory_lock(1)")))

	n.Configure(func(c *node.Config) {
		c.Now = func() iam.Time { return iam.Now().Add(13 * time.Hour) }
		c.MaxClockJump = -1
	})
	n.Start()
	c.WaitReady()
	awaitFinding(t, n, "backup_failing", "the state hash differs")

	check(t, holder.Close(t.Context()))
	db.awaitExtract(c)
	awaitNoFinding(t, n, "backup_failing")
	if !slices.ContainsFunc(db.list().Periods, func(p continuous.Period) bool { return p.Status == continuous.Covered }) {
		t.Error("no period is covered")
	}
}
