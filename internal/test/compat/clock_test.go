//go:build clusters

package compat

import (
	"cmp"
	"testing"
	"time"
)

// Recorded grants, sessions, API keys, links and feeds expire, and a node treats a long pause as a possible jump of its clock.
// So recordings are opened at the time when they ended, whatever today's date is.

// firstRecordingsEnded stands in for StoppedAt, which the recordings of 0.1.0 and 0.2.0 lack.
var firstRecordingsEnded = time.Date(2026, time.December, 25, 14, 0, 0, 0, time.UTC)

// newNodeAsRecorded returns a node whose clock goes on from the end of the recording, also in a restore or a recovery.
func (d recordedData) newNodeAsRecorded(t *testing.T) *node {
	n := newNode(t, d.program)
	n.clockBehind = time.Since(cmp.Or(d.StoppedAt, firstRecordingsEnded))
	return n
}
