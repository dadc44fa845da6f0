//go:build clusters

package cluster_test

import (
	"strconv"
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestReturningNodeFollowsALeaderThatJoinedMeanwhile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, followers := leaderOf(t, three(t, []int{0, 1, 2}))
		away := followers[0]
		away.stop()
		newcomer := joinAndLead(t, leader, "d")
		scope := newcomer.put("meanwhile")

		back := start(t, away.conf)
		testwait.Until(t, "the returning node catches up", func() bool { return back.has(scope) })
		// Raft lets the former leader finish a retry, which may have brought that change. A later one can come only from the new leader.
		testwait.Until(t, "the returning node follows the new leader", func() bool { return back.Leader() == "d" })
		later := newcomer.put("later")
		testwait.Until(t, "the returning node gets a later change", func() bool { return back.has(later) })
	})
}

// The log begins with a membership that has none of today's nodes.
func TestJoiningNodeReplaysTheMembershipOfOtherNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		initial := peers(t, 1)
		founder := start(t, member(initial[0], initial))
		founder.ready()
		for i := range 600 {
			founder.put("scope" + strconv.Itoa(i))
		}
		successor := joinAndLead(t, founder, "b")
		testwait.Poll(t, "the founder is removed", func() error { return successor.Remove(t.Context(), "a") })
		founder.stop()
		scope := successor.put("latest")

		if !joinAndLead(t, successor, "c").has(scope) {
			t.Error("the new node lacks the latest change")
		}
	})
}

func joinAndLead(t *testing.T, leader *node, name string) *node {
	t.Helper()
	n := start(t, cluster.Config{Name: name, Secret: clusterSecret, Join: []string{leader.Address()}})
	n.ready()
	testwait.Poll(t, name+" leads", func() error {
		_, err := leader.TransferTo(t.Context(), name)
		return err
	})
	return n
}
