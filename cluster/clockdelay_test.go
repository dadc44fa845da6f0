//go:build clusters

package cluster

import (
	"log/slog"
	"testing"
	"time"
)

func TestLateAnswerBlamesNoClock(t *testing.T) {
	for _, c := range []struct {
		behind, roundTrip time.Duration
		blamed            bool
	}{
		{5 * time.Second, 5 * time.Second, false},
		{6 * time.Second, 5 * time.Second, false},
		{time.Minute, 5 * time.Second, true},
		{-5 * time.Second, 5 * time.Second, true},
		{2100 * time.Millisecond, time.Second, true},
	} {
		l := &leases{clock: func() time.Duration { return c.roundTrip }, logger: slog.New(slog.DiscardHandler)}
		l.said.recently("clock") // the log message would need a state
		if same := l.compare(0, time.Hour, time.Hour+c.behind); same || (l.apart.load() != 0) != c.blamed {
			t.Errorf("%s behind after %s: the same time: %t, noted: %s", c.behind, c.roundTrip, same, l.apart.load())
		}
	}
}

func TestHeldUpThreadDoesNotShiftTheTime(t *testing.T) {
	for _, delay := range []time.Duration{0, 3 * time.Millisecond, time.Second} {
		var passed time.Duration
		l := &leases{clock: func() time.Duration { return passed }, day: func() time.Duration {
			passed = delay
			return time.Hour + passed
		}}

		l.own.Agree(l.readBothClocks())

		if ahead := l.own.Day(l.now()) - l.day(); ahead != 0 {
			t.Errorf("after a delay of %s, the time is %s ahead", delay, ahead)
		}
	}
}
