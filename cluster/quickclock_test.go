//go:build clusters

package cluster

import (
	"testing"
	"time"
)

// TestQuickClock: it always tells the time since the start, and asks for that only when the machine may have slept.
func TestQuickClock(t *testing.T) {
	day, monotonic, boot, asked := 1000*time.Hour, time.Second, time.Hour, 0
	c := &quickClock{
		read: func() (_, _ time.Duration) { return day, monotonic },
		boot: func() time.Duration { asked++; return boot },
	}
	for _, step := range []struct {
		what             string
		runs, slept, set time.Duration
		asks             int
	}{
		{"the first time", 0, 0, 0, 1},
		{"a moment later", time.Millisecond, 0, 0, 0},
		{"after a sleep", time.Microsecond, time.Minute, 0, 1},
		{"after a short one", time.Microsecond, clockTolerance, 0, 1},
		{"a moment after that", time.Millisecond, 0, 0, 0},
		{"after the time was set back", 0, 0, -time.Hour, 1},
		{"after a sleep that the time of day hides", readingsLast, time.Minute, -time.Minute, 1},
	} {
		monotonic, boot, day, asked = monotonic+step.runs, boot+step.runs+step.slept, day+step.runs+step.slept+step.set, 0
		if got := c.now(); got != boot || asked != step.asks {
			t.Errorf("%s: %v instead of %v, with %d system calls", step.what, got, boot, asked)
		}
	}

	quick := newQuickClock()
	for range 1000 {
		before, got, after := bootTime(), quick.now(), bootTime()
		if got < before-clockTolerance || got > after+clockTolerance {
			t.Fatalf("%v is not between %v and %v", got, before, after)
		}
	}
}
