//go:build clusters

package compat

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// onlyInRecordedLogs are the kinds of rows that a node which is stopped on its own machine does not have. Their golden data is in the
// logs that package fsm records, whose test requires every command, and compares the hash of the rows that it writes.
var onlyInRecordedLogs = map[string]string{
	"acme":            "needs a certificate authority",
	"locks":           "held while a certificate is ordered or a file is applied",
	"notices":         "deleted when the logout token is delivered",
	"sweep":           "deleted when the leader has removed what has ended",
	"reviews":         "deleted when the leader has reviewed the application's sessions",
	"past_access":     "deleted with the last review",
	"reported_blocks": "needs a restore of the site, and is deleted when a feed has brought the blocks back",
	"provider_tokens": "needs a running provider, and is discarded by a restore",
	"feed_parts":      "deleted when the feed is applied",
	"undone":          "needs the restore of an extract, and is deleted when the operator has settled the changes",
}

// testNextRecording fails if today's program has a kind of row that the recording of its release would lack.
func testNextRecording(t *testing.T, program string) {
	folder := t.TempDir()
	path := func(name string) string { return filepath.Join(folder, name) }
	n := newNode(t, program).start()
	populate(n, decode[object](t, n.run("openapi"))["paths"].(object), path)
	n.stop()
	requireEveryKindOfRow(t, n, newNode(t, program).unpackFolder(path("site.tar.gz")))
}

func (d recordedData) testEveryKindOfRow(t *testing.T) {
	requireEveryKindOfRow(t, d.unpackFolder(t), d.unpackSite(t))
}

// requireEveryKindOfRow fails for each table that is empty in the state files of all the nodes, which are stopped.
func requireEveryKindOfRow(t *testing.T, nodes ...*node) {
	rows := map[string]int{}
	for _, n := range nodes {
		db, err := bolt.Open(filepath.Join(n.data, "state.db"), 0o600, &bolt.Options{ReadOnly: true})
		check(t, err)
		check(t, db.View(func(tx *bolt.Tx) error {
			return tx.ForEach(func(name []byte, bucket *bolt.Bucket) error {
				rows[string(name)] += bucket.Stats().KeyN
				return nil
			})
		}))

		check(t, db.Close())
	}

	for _, bucket := range slices.Sorted(maps.Keys(rows)) {
		isIndex := strings.Contains(bucket, "_by_") || bucket == "backlog"
		if rows[bucket] == 0 && !isIndex && onlyInRecordedLogs[bucket] == "" {
			t.Errorf("the table %s has no golden data: make populate store a row in it", bucket)
		}
	}
}
