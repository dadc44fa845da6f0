package engine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestReconnectingCallersAreFoundAndForgotten(t *testing.T) {
	w := newReconnectWatch(prometheus.NewRegistry())
	now := time.Now()
	call := func(who checker, connections int, checksOnEach uint64) {
		for range connections {
			w.countFirst(who, now).later.Add(checksOnEach - 1)
		}
	}

	call(checker{"192.0.2.1", "script"}, leastReconnects, 1)
	call(checker{"192.0.2.1", "pool"}, leastReconnects, 2)
	call(checker{"192.0.2.2", "monitor"}, leastReconnects-1, 1)
	for i := range 3 * maxWatchedCheckers {
		call(checker{address: fmt.Sprint("stranger ", i)}, 1, 1)
	}

	if len(w.checkers) > maxWatchedCheckers {
		t.Errorf("%d callers are watched", len(w.checkers))
	}

	for periods, want := range [][]string{{"script at 192.0.2.1"}, {"script at 192.0.2.1"}, nil} {
		if got := w.reconnecting(now.Add(time.Duration(periods) * reconnectPeriod)); !slices.Equal(got, want) {
			t.Errorf("after %d periods: %q, want %q", periods, got, want)
		}
	}
}
