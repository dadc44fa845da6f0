//go:build clusters

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// threeWithDisks starts three nodes. hang blocks the writes of one of them until the returned function is called.
func threeWithDisks(t *testing.T) (nodes []*node, hang func(*node) (release func())) {
	t.Helper()
	var hung sync.Map
	nodes = threeWith(t, fast(), func(c *cluster.Config) {
		c.DiskFault = func() error {
			if released, ok := hung.Load(c.Name); ok {
				<-released.(chan struct{})
			}
			return nil
		}
	})

	return nodes, func(n *node) func() {
		released := make(chan struct{})
		hung.Store(n.conf.Name, released)
		release := sync.OnceFunc(func() { close(released) })
		t.Cleanup(release)
		return release
	}
}

// Two transfers to a node that lags make raft refuse all entries (raft #696).
func TestLeaderThatRefusesEntriesAsksForARestart(t *testing.T) {
	for _, replaceable := range []bool{true, false} {
		runVirtual(t, fmt.Sprint("the others are a majority: ", replaceable), func(t *testing.T) {
			leader, others := leaderOf(t, three(t, []int{0, 1, 2}))
			healthy, away := others[0], others[1]
			if replaceable {
				away = start(t, cluster.Config{
					Name:     "reader",
					Secret:   clusterSecret,
					Join:     []string{leader.Address()},
					NonVoter: true,
				})

				away.ready()
			}

			away.stop()
			leader.put("missed")

			for range 2 {
				time.Sleep(time.Second)
				if leader.Raft().LeadershipTransferToServer(raft.ServerID(away.ID()), raft.ServerAddress(away.Address())).Error() == nil {
					t.Fatal("a stopped node took over")
				}
			}

			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()

			if _, err := healthy.Propose(ctx, fsm.Origin{}, &fsm.RevokeToken{Jti: "j"}); err == nil {
				t.Fatal("raft still accepts entries")
			}
			if faultOf(t, leader); !errors.Is(leader.fault(), cluster.ErrStuck) || leader.Trouble() == nil {
				t.Fatalf("the leader fails with %v, and reports %v", leader.fault(), leader.Trouble())
			}
			if !replaceable {
				leader.restart()
			}

			healthy.put("later")
			if took := time.Since(began); took > 15*time.Second {
				t.Errorf("the cluster saved no change for %s", took)
			}
		})
	}
}

func TestLeaderWithAHungDutyMakesWay(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, others := leaderOf(t, three(t, []int{0, 1, 2}))
		leader.Lead(func(context.Context) { <-t.Context().Done() })

		for _, next := range []*node{others[0], leader} {
			if _, err := leader.TransferTo(t.Context(), next.conf.Name); err != nil {
				t.Fatal(err)
			}
		}

		time.Sleep(10 * time.Second)
		if !others[0].HasLease() || !others[1].HasLease() {
			t.Error("the healthy nodes don't serve")
		}
		if faultOf(t, leader); !errors.Is(leader.fault(), cluster.ErrStuck) {
			t.Errorf("the leader fails with %v", leader.fault())
		}
	})
}

func TestNoTransferToANodeThatLags(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes, hang := threeWithDisks(t)
		leader, others := leaderOf(t, nodes)
		hang(others[0])
		leader.put("missed")

		for range 3 {
			if _, err := leader.TransferTo(t.Context(), others[0].conf.Name); err == nil || !strings.Contains(err.Error(), "has not caught up") {
				t.Errorf("the transfer gives %v", err)
			}
		}

		if next, err := leader.TransferTo(t.Context(), ""); next != others[1].conf.Name {
			t.Errorf("the leadership went to %q: %v", next, err)
		}
	})
}

func TestUncommittedMembershipDoesNotCount(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes, hang := threeWithDisks(t)
		leader, others := leaderOf(t, nodes)
		hang(others[0])
		release := hang(others[1])
		late := start(t, cluster.Config{
			Name:     "late",
			Secret:   clusterSecret,
			Join:     []string{leader.Address()},
			NonVoter: true,
		})

		testwait.Until(t, "the change is in the leader's log", func() bool { return len(leader.Members()) == 4 })

		if leader.MayHoldLease(late.ID()) {
			t.Error("a member that an election could remove may hold a lease")
		}
		if leader.Demote(t.Context(), "late") == nil {
			t.Error("the leader confirms the role of a member that an election could remove")
		}

		release()
		testwait.Until(t, "the committed member gets a lease", late.HasLease)
	})
}
