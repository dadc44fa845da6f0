//go:build clusters

package serve

import (
	"testing"
	"time"
)

func TestRest(t *testing.T) {
	var r rest
	asked := uint64(0)
	const mib = 1 << 20
	f := func(what string, seconds int, mibPerLook, live uint64, want int) {
		t.Helper()
		got := 0
		for range time.Duration(seconds) * time.Second / restCheck {
			asked += mibPerLook * mib
			if r.due(asked, live*mib) {
				got++
			}
		}

		if got != want {
			t.Errorf("%s: memory was given back %d times, want %d", what, got, want)
		}
	}

	f("a start", 2, 30, 8, 0)
	f("a short rest after it", 18, 0, 8, 0)
	f("a real rest", 2, 0, 8, 1)
	f("nothing since", 60, 0, 8, 0)
	f("a little since", 2, 3, 8, 0)
	f("a little more", 2, 3, 8, 1)
	f("light work", 60, 6, 8, 3)
	f("logins", 60, 64, 8, 0)
	f("rest after them", 20, 0, 8, 1)
	f("some, of a large heap", 20, 1, 200, 0)
	f("logins, of a large heap", 2, 128, 200, 0)
	f("rest of a large heap", 20, 0, 200, 1)

	if r.wake(asked+mib) || !r.resting {
		t.Error("heartbeats end the rest")
	}
	if !r.wake(asked+64*mib) || r.resting {
		t.Error("a login does not end the rest")
	}
}

func TestPace(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		live uint64
		busy bool
		want int
	}{
		{0, true, 400},
		{5 * mib, true, 400},
		{16 * mib, true, 300},
		{32 * mib, true, 150},
		{48 * mib, true, 100},
		{96 * mib, true, 50},
		{2000 * mib, true, 50},
		{5 * mib, false, 100},
		{32 * mib, false, 100},
		{96 * mib, false, 50},
	} {
		if got := pace(c.live, c.busy); got != c.want {
			t.Errorf("with %d MiB in use, busy %t, there may be %d %% of it in garbage, and not %d %%", c.live/mib, c.busy, got, c.want)
		}
	}
}
