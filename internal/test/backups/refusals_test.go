//go:build clusters

package backups_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const flipContent = "content = set_byte(content, 200, get_byte(content, 200) # 1)"

// damages spoil the batch with the ID $1.
var damages = map[string]string{
	"deleted":         "DELETE FROM keystone_backups WHERE id = $1",
	"changed content": "UPDATE keystone_backups SET " + flipContent + " WHERE id = $1",
	"fitted checksum": "UPDATE keystone_backups SET content = 'x', checksum = sha256('x') WHERE id = $1",
	"changed time":    "UPDATE keystone_backups SET changed_at = 'infinity' WHERE id = $1",
	"changed index":   "UPDATE keystone_backups SET after_index = 1 WHERE id = $1",
	"other secret":    "UPDATE keystone_backups SET fingerprint = 'other' WHERE id = $1",
	"newer format":    "UPDATE keystone_backups SET format = 3 WHERE id = $1",
}

// addBatches creates three users, each in another batch. It returns the ID of the second user's batch.
func addBatches(c *testcluster.Cluster, db database, prefix string) (middleID int64) {
	db.t.Helper()
	for i := range 3 {
		c.CreateUser(fmt.Sprint(prefix, i))
		index := c.Leader().Running().Cluster().Applied()
		db.awaitExtract(c)

		if i == 1 {
			middleID = db.number("SELECT min(id) FROM keystone_backups WHERE kind = 'batch' AND last_index >= $1", index)
		}
	}
	return middleID
}

var advice = regexp.MustCompile(`add --until (\S+)(?: --chain (\S+))?$`)

// followAdvice extracts the last good time that a refusal names.
func followAdvice(t *testing.T, db database, refusal error) continuous.Extracted {
	t.Helper()
	match := advice.FindStringSubmatch(fmt.Sprint(refusal))
	if match == nil {
		t.Fatalf("got %v, want a refusal with the last good time", refusal)
	}

	until, err := time.Parse(time.RFC3339, match[1])
	check(t, err)

	_, out, err := db.extract(until, match[2])
	check(t, err)
	return out
}

func TestExtractRefusesDamage(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	middleID := addBatches(c, db, "person")
	stopAll(c)

	_, whole, err := db.extract(time.Time{}, "")
	check(t, err)

	db.exec("CREATE TABLE saved AS TABLE keystone_backups")
	const reset = "TRUNCATE keystone_backups; INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved"

	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			db := database{t: t, url: db.url, secret: db.secret}
			db.exec(reset)
			db.exec(damage, middleID)

			_, _, refusal := db.extract(time.Time{}, "")
			if out := followAdvice(t, db, refusal); out.Rows["users"] != whole.Rows["users"]-2 || !out.LeavesOutChanges {
				t.Errorf("got %+v, want the state before the damaged batch", out)
			}

			listing := db.list()
			hasGap := slices.ContainsFunc(listing.Periods, func(p continuous.Period) bool { return p.Status == continuous.Gap })
			if listing.Problem == nil || !hasGap {
				t.Errorf("the list hides the damage: %+v", listing)
			}
		})
	}

	for _, row := range []struct{ damage, want string }{
		{"DELETE FROM keystone_backups WHERE kind = 'full'", "full backup is damaged, or has not arrived"},
		{"DELETE FROM keystone_backups WHERE kind = 'part'", "full backup is damaged, or has not arrived"},
		{"UPDATE keystone_backups SET " + flipContent + " WHERE kind = 'part'", "full backup is damaged"},
		{"UPDATE keystone_backups SET format = 3", "a newer release"},
		{"TRUNCATE keystone_backups", "no continuous backup"},
	} {
		db.exec(reset)
		db.exec(row.damage)
		if _, _, err := db.extract(time.Time{}, ""); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: got %v, want %q", row.damage, err, row.want)
		}
	}

	db.exec(reset)
	if _, _, err := db.extract(time.Now().Add(-time.Hour), ""); err == nil || !strings.Contains(err.Error(), whole.ChainID) {
		t.Errorf("a time before the backup: got %v, want the covered periods", err)
	}

	stranger := database{t: t, url: db.url, secret: secret.NewClusterSecret()}
	if _, _, err := stranger.extract(time.Time{}, ""); err == nil || !strings.Contains(err.Error(), "newest recovery kit") {
		t.Errorf("another cluster's kit: got %v", err)
	}

	// Repeated rows do no harm.
	const columns = `format, kind, origin_id, cluster_id, restore_index, chain_id, fingerprint, backup_id, part, after_index,
		last_index, last_digest, changed_at, checksum, signature, content`
	db.exec("SELECT setval(pg_get_serial_sequence('keystone_backups', 'id'), 100000)")
	db.exec("INSERT INTO keystone_backups (" + columns + ") SELECT " + columns + " FROM saved")
	if _, out, err := db.extract(time.Time{}, ""); err != nil || out.StateHash != whole.StateHash {
		t.Errorf("with each row twice: got the hash %s (%v), want %s", out.StateHash, err, whole.StateHash)
	}
}

func TestStatusLeavesOutADamagedPeriod(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	olderID := addBatches(c, db, "older")
	afterOlder := time.Now()

	// A later gap brings a second full backup, and is then filled again.
	newerID := addBatches(c, db, "newer")
	db.exec("CREATE TABLE saved AS SELECT * FROM keystone_backups WHERE id = " + fmt.Sprint(newerID))
	db.exec(damages["deleted"], newerID)
	db.awaitExtract(c)
	db.exec("INSERT INTO keystone_backups OVERRIDING SYSTEM VALUE TABLE saved")

	c.CreateUser("last")
	_, newest := db.awaitExtract(c)
	awaitStatus(t, c.Nodes[0], func(s api.ContinuousBackup) bool {
		return s.CoveredFrom.Before(afterOlder) && !s.CoveredUntil.Before(newest.Created)
	})

	db.exec(damages["changed content"], olderID)
	awaitStatus(t, c.Nodes[0], func(s api.ContinuousBackup) bool { return s.CoveredFrom.After(afterOlder) })
}

func TestLeaderReplacesDamagedRows(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)

	for name, damage := range damages {
		db.exec(damage, addBatches(c, db, strings.ReplaceAll(name, " ", "-")))
		db.awaitExtract(c)
	}

	for _, damage := range []string{
		"UPDATE keystone_backups SET " + flipContent + " WHERE kind = 'part'",
		"UPDATE keystone_backups SET " + flipContent + " WHERE id = (SELECT max(id) FROM keystone_backups WHERE kind = 'batch')",
		"DELETE FROM keystone_backups WHERE kind = 'full'",
		"DELETE FROM keystone_backups WHERE kind = 'batch'",
		"TRUNCATE keystone_backups RESTART IDENTITY",
		"DROP TABLE keystone_backups",
	} {
		t.Log(damage)
		db.exec(damage)
		db.awaitExtract(c)
	}
	awaitNoFinding(t, c.Nodes[0], "backup_failing", "continuous_backup_behind", "continuous_backup_second_writer")
}
