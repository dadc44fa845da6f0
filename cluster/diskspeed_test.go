//go:build clusters

package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

func TestProbationOfASlowDisk(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		var s diskSpeed
		for i, row := range []struct{ pause, write, probation time.Duration }{ // in seconds
			{0, 2, 0}, {0, 0, 0}, {0, 2, 0}, {0, 1, 5}, {0, 6, 10}, {0, 6, 20}, {0, 6, 40}, {0, 6, 60}, {180, 6, 5},
		} {
			time.Sleep(row.pause * time.Second)
			end := s.begin()
			time.Sleep(row.write * time.Second)
			end()
			ended := time.Now()

			for s.slow() {
				time.Sleep(time.Second)
			}

			if got := time.Since(ended); got != row.probation*time.Second {
				t.Errorf("after write %d, the disk counts as slow for %s", i, got)
			}
		}
	})
}

func TestPausedProcessIsNoSlowDisk(t *testing.T) {
	for _, paused := range []bool{false, true} {
		virtualtime.Test(t, func(t *testing.T) {
			var s diskSpeed
			running, pause := context.WithCancel(t.Context())
			defer pause()

			go s.watchForPauses(running)
			time.Sleep(time.Second)
			end := s.begin()

			if paused {
				pause()
			}

			time.Sleep(time.Minute)
			end()

			if s.slow() == paused {
				t.Errorf("paused: %t, slow: %t", paused, s.slow())
			}
		})
	}
}
