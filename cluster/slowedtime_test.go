//go:build clusters

package cluster_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestLoneClockCorrected: a single node whose clock ran fast keeps serving, and its time neither goes back nor stands still.
func TestLoneClockCorrected(t *testing.T) {
	for _, how := range []string{"running", "restarted"} {
		runVirtual(t, how, func(t *testing.T) {
			clock := new(settable)
			clock.wrong.Store(int64(10 * time.Minute))
			n := start(t, cluster.Config{Name: "solo", Secret: clusterSecret, Now: clock.now})
			n.ready()
			n.put("fast")
			fast, _ := n.store.Meta()
			shown := fast.Time
			if how == "running" {
				shown = n.Now()
			}

			clock.wrong.Store(0)
			if how == "restarted" {
				n = n.restart()
				n.ready()
			}

			began := shown
			testwait.Until(t, "it serves, and its time goes on", func() bool {
				now := n.Now()
				if now < shown.Add(-100*time.Millisecond) {
					t.Fatalf("its time went back by %s", shown.Sub(now))
				}
				shown = now
				return n.HasLease() && n.Trouble() == nil && n.TimeAhead() > 9*time.Minute && now.Sub(began) > 300*time.Millisecond
			})

			n.put("corrected")

			if meta, err := n.store.Meta(); err != nil || meta.Time < shown {
				t.Errorf("a revocation would be dated before the tokens that it ends: %v", err)
			}

			clock.wrong.Store(int64(11 * time.Minute))
			testwait.Until(t, "it follows a clock that has caught up", func() bool {
				return n.HasLease() && n.TimeAhead() == 0 && n.Now().Sub(iam.Now()) > 11*time.Minute-time.Second
			})
		})
	}
}
