//go:build clusters

package cluster

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/lease"
)

// TestLateComparison: an answer about the clock of before does not count any more once a later one has come.
func TestLateComparison(t *testing.T) {
	var d difference
	for _, answer := range []struct {
		asked   lease.Stamp
		by      time.Duration
		counts  bool
		current time.Duration
	}{
		{1, time.Hour, true, time.Hour},
		{3, 0, true, 0},
		{2, time.Hour, false, 0},
		{4, -time.Hour, true, -time.Hour},
	} {
		if counts := d.learn(answer.asked, answer.by); counts != answer.counts || d.load() != answer.current {
			t.Errorf("the answer %+v counts: %v, and the difference is %s", answer, counts, d.load())
		}
	}
}
