//go:build clusters

package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func offsetOf(t *testing.T, asked, about *node) time.Duration {
	for _, n := range asked.Status(t.Context()).Nodes {
		if n.Name == about.conf.Name {
			return n.ClockOffset
		}
	}
	return 0
}

func TestMemberStartedInTheWrongYearReturns(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const days = 24 * time.Hour
		nodes := three(t, []int{0, 1, 2})
		nodes[0].put("before")
		odd := nodes[2]
		for name, wrong := range map[string]time.Duration{"behind": -400 * days, "ahead": 400 * days, "battery": -time.Since(time.Unix(60, 0))} {
			odd.stop()
			clock := new(settable)
			clock.wrong.Store(int64(wrong))
			odd.conf.Now = clock.now
			odd = start(t, odd.conf)
			testwait.Until(t, name+": both sides name the wrong clock", func() bool {
				return odd.Trouble() != nil && (offsetOf(t, odd, odd)-wrong).Abs() < time.Second && (offsetOf(t, nodes[0], odd)-wrong).Abs() < time.Second
			})

			if err := odd.Trouble(); odd.HasLease() || err == nil || strings.Contains(err.Error(), "cluster recover") {
				t.Errorf("%s: lease %t, trouble: %v", name, odd.HasLease(), err)
			}

			clock.wrong.Store(0)
			odd.ready()
			testwait.Until(t, name+": the node serves again", func() bool { return odd.HasLease() && odd.Trouble() == nil })
			odd.put(name)

			if off := odd.Now().Sub(iam.Now()); off.Abs() > time.Minute {
				t.Errorf("%s: the node's time is off by %s", name, off)
			}
		}
	})
}

func TestDriftShowsWhileAllNodesServe(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const drift = -900 * time.Millisecond
		nodes := threeWith(t, fast(), func(c *cluster.Config) {
			if c.Name == "c" {
				c.Now = wrongBy(drift)
			}
		})

		near := func(got, want time.Duration) bool { return (got - want).Abs() < 300*time.Millisecond }
		for i, want := range []time.Duration{0, 0, drift} {
			testwait.Until(t, "the offset of "+nodes[i].conf.Name+" is known", func() bool {
				return nodes[i].HasLease() && near(nodes[i].ClockOffset(), want) && near(offsetOf(t, nodes[2], nodes[i]), want)
			})
		}
	})
}
