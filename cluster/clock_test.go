//go:build clusters

package cluster_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// wrongBy is a clock that is set wrong by that much.
func wrongBy(d time.Duration) func() iam.Time {
	return func() iam.Time { return iam.Now().Add(d) }
}

// One clock that is far ahead must neither reach the state nor lead.
func TestClockAhead(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		initial := peers(t, 3)
		var nodes []*node
		for i, p := range initial {
			c := member(p, initial)
			if i == 0 {
				c.Now = wrongBy(time.Hour)
			}
			nodes = append(nodes, start(t, c))
		}

		for _, n := range nodes[1:] {
			n.ready()
			n.put("by." + n.conf.Name)
		}

		ahead := nodes[0]
		testwait.Until(t, "another node leads and says what is wrong", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := ahead.Propose(ctx, fsm.Origin{}, &fsm.PutScope{Scope: iam.Scope{ID: iam.NewID(), Name: "from.the.future"}})
			return err != nil && strings.Contains(err.Error(), `The clock of node "a" is 1h0m0s ahead`)
		})

		for _, n := range nodes[1:] {
			n.put("after." + n.conf.Name)
			meta, err := n.store.Meta()
			if err != nil {
				t.Fatal(err)
			}
			if meta.Time > iam.Now().Add(time.Minute) {
				t.Errorf("the state's clock on %s is at %v", n.conf.Name, meta.Time.Std())
			}
		}
	})
}

// A node that is behind would call tokens good that have expired.
func TestClockBehind(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := three(t, []int{0, 1, 2})
		nodes[1].put("now")
		late := nodes[2]
		late.stop()
		late.conf.Now = wrongBy(-time.Hour)
		late = start(t, late.conf)
		testwait.Until(t, "it follows the log", func() bool { return allAgree(t, nodes[0], 3) })
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()

		if err := late.WaitReady(ctx); err == nil {
			t.Error("a node whose clock is an hour behind is ready")
		}

		late.conf.Now = nil
		late = late.restart()
		late.ready()
	})
}

// settable is a clock that can be set while a node runs.
type settable struct{ wrong atomic.Int64 }

func (s *settable) now() iam.Time { return iam.Now().Add(time.Duration(s.wrong.Load())) }

// TestClockSetWhileRunning: a node whose clock is set wrong drops its lease, says why, and is the only one that does
// not answer; what it goes by has not moved. When its clock is right again it answers.
func TestClockSetWhileRunning(t *testing.T) {
	for _, wrong := range []time.Duration{time.Hour, -time.Hour} {
		for _, which := range []string{"leader", "follower"} {
			runVirtual(t, which+wrong.String(), func(t *testing.T) {
				clocks := make([]*settable, 3)
				initial, nodes := peers(t, 3), make([]*node, 3)
				for i, p := range initial {
					clocks[i] = new(settable)
					c := member(p, initial)
					c.Now = clocks[i].now
					nodes[i] = start(t, c)
				}

				for _, n := range nodes {
					n.ready()
					n.fresh()
				}

				leader, _ := leaderOf(t, nodes)
				odd := slices.Index(nodes, leader)
				if which == "follower" {
					odd = (odd + 1) % 3
				}

				n := nodes[odd]
				clocks[odd].wrong.Store(int64(wrong))
				testwait.Until(t, "it says what is wrong", func() bool {
					if off := n.Now().Sub(iam.Now()); off.Abs() > time.Minute {
						t.Fatalf("it goes by a time that is %s off", off)
					}
					err := n.Trouble()
					return err != nil && strings.Contains(err.Error(), "the clock of this machine is 1h0m0s")
				})

				if n.HasLease() {
					t.Error("a node whose clock is wrong holds a lease")
				}
				if _, err := n.read(lease.Consistency{}); iam.CodeOf(err) != iam.TemporarilyUnavailable {
					t.Errorf("it reads, %v", err)
				}

				for i, other := range nodes {
					if i != odd {
						other.fresh()
						other.put("scope." + other.conf.Name)
					}
				}

				clocks[odd].wrong.Store(0)
				n.fresh()

				if n.Trouble() != nil || n.Now().Sub(iam.Now()).Abs() > time.Minute {
					t.Errorf("with its clock right again it says %v", n.Trouble())
				}
			})
		}
	}
}

// TestLoneClock: nobody could know better, and what was once seen as the time never comes back.
func TestLoneClock(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		clock := new(settable)
		n := start(t, cluster.Config{Name: "solo", Secret: clusterSecret, Now: clock.now})
		n.ready()
		n.fresh()
		clock.wrong.Store(int64(time.Hour))
		testwait.Until(t, "it follows", func() bool { return n.HasLease() && n.Now().Sub(iam.Now()) > 50*time.Minute })
		n.put("later")
		clock.wrong.Store(0)
		testwait.Until(t, "it notices", func() bool { return !n.HasLease() && n.Trouble() != nil })

		if n.Now().Sub(iam.Now()) < 50*time.Minute {
			t.Error("what has expired would be good again")
		}
	})
}

// TestClockJumpGuard: a jump of a year reaches no state, even if every clock makes it, and setting it back is the cure.
func TestClockJumpGuard(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		for _, size := range []int{1, 3} {
			clock, initial := new(settable), peers(t, size)
			var nodes []*node
			for _, p := range initial {
				c := member(p, initial)
				c.Now = clock.now
				nodes = append(nodes, start(t, c))
			}

			for _, n := range nodes {
				n.ready()
				n.fresh()
			}

			clock.wrong.Store(int64(365 * 24 * time.Hour))
			for _, n := range nodes {
				testwait.Until(t, "it stops answering", func() bool { return !n.HasLease() })
				n.put("during." + n.conf.Name)
				if err := n.Trouble(); err == nil || !strings.Contains(err.Error(), "KEYSTONE_MAX_CLOCK_JUMP") {
					t.Errorf("of %d nodes, one says %v", size, err)
				}
			}

			clock.wrong.Store(0)
			for _, n := range nodes {
				n.fresh()
				if off := n.Now().Sub(iam.Now()); off.Abs() > time.Minute {
					t.Errorf("of %d nodes, one is %s off", size, off)
				}
			}
		}
	})
}

// TestNonVotersDoNotDecideTheTime: the only voter leads although everybody else says that its clock is ahead.
func TestNonVotersDoNotDecideTheTime(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		initial, clock := peers(t, 1), new(settable)
		voter := start(t, member(initial[0], initial))
		voter.ready()
		edge := start(t, cluster.Config{
			Name:     "edge",
			Secret:   clusterSecret,
			Join:     []string{voter.Address()},
			NonVoter: true,
			Now:      clock.now,
		})

		edge.ready()
		clock.wrong.Store(int64(-time.Hour))
		voter.restart().ready()
		testwait.Until(t, "the non-voter blames its own clock", func() bool { return edge.Trouble() != nil })
	})
}

// A node goes by its old time until others confirm the new one. If it is elected meanwhile, the old time must not reach the state.
func TestClockCorrectedBeforeTheElection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := three(t, []int{0, 1, 2})
		for _, n := range nodes {
			n.stop()
		}

		var proposing sync.WaitGroup
		for i, stopped := range nodes {
			clock := new(settable)
			clock.wrong.Store(int64(time.Hour))
			stopped.conf.Now = clock.now
			n := start(t, stopped.conf)
			nodes[i] = n
			clock.wrong.Store(0)
			proposing.Go(func() {
				n.Propose(t.Context(), fsm.Origin{}, &fsm.PutScope{Scope: iam.Scope{ID: iam.NewID(), Name: "early." + n.conf.Name}})
			})
		}

		proposing.Wait()
		for _, n := range nodes {
			n.ready()
			n.fresh()
			if ahead := n.Now().Sub(iam.Now()); ahead > time.Minute {
				t.Errorf("the time on %s is %v ahead", n.conf.Name, ahead)
			}
		}
	})
}
