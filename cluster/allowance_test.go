//go:build clusters

package cluster

import (
	"testing"
	"time"
)

func TestQuickAnswerEndsTheAllowanceOfAnOutage(t *testing.T) {
	for name, c := range map[string]struct{ handshake, answer, want time.Duration }{
		"outage":       {3 * time.Second, time.Millisecond, 0},
		"distant":      {3 * time.Second, time.Second, maxAllowance},
		"stall":        {400 * time.Millisecond, time.Millisecond, 0},
		"short stall":  {200 * time.Millisecond, time.Millisecond, 0},
		"slow machine": {200 * time.Millisecond, 70 * time.Millisecond, 600 * time.Millisecond},
	} {
		var l latencies
		l.observe("a", c.handshake)
		l.observeAnswer("a", c.answer)

		if got := l.allowance("a"); got != c.want {
			t.Errorf("%s: the allowance is %s, want %s", name, got, c.want)
		}
		if got := l.latestAllowance("a"); got != c.want {
			t.Errorf("%s: the latest allowance is %s, want %s", name, got, c.want)
		}
	}
}
