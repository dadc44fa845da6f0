package compat

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/release"
)

// Recorded grants, sessions, API keys, links and feeds expire, and a node treats a long pause as a possible jump of its clock.
// So recordings are opened at the time when they ended, whatever today's date is.

// firstRecordingsEnded stands in for StoppedAt, which the recordings of 0.1.0 and 0.2.0 lack.
var firstRecordingsEnded = time.Date(2026, time.December, 25, 14, 0, 0, 0, time.UTC)

// buildWithClock builds today's program with one more file, which adds a setting for the node's clock. The shipped program has none.
func buildWithClock(t *testing.T) string {
	root := release.Root(t)
	added := filepath.Join(root, "cmd/keystone/internal/config/testclock.go")
	overlay, err := json.Marshal(object{"Replace": object{added: filepath.Join(root, "internal/test/compat/testdata/clock.go.txt")}})
	check(t, err)
	path := filepath.Join(t.TempDir(), "overlay.json")
	writeFile(t, path, overlay)
	return release.Build(t, root, "-overlay="+path)
}

// newNodeAsRecorded returns a node whose clock goes on from the end of the recording, also in a restore or a recovery.
func (d recordedData) newNodeAsRecorded(t *testing.T) *node {
	n := newNode(t, d.program)
	n.clockBehind = time.Since(cmp.Or(d.StoppedAt, firstRecordingsEnded))
	return n
}
