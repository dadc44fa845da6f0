//go:build clusters

package cluster_test

import (
	"net"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/test/simnet"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// withLongLease lets a former leader keep its lease until its successor has confirmed a change.
func withLongLease(c *cluster.Config) { c.Timings.Lease = lease.Longest }

func TestReadIndexFailsOnAFormerLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		former, others := leaderOf(t, onThreeHosts(t, withLongLease))
		awaitHeartbeats(former)

		cutOff(former)
		expectReadIndexToFail(t, former, former, others)
	})
}

func TestReadIndexFailsOnTheFollowerOfAFormerLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		former, others := leaderOf(t, onThreeHosts(t, withLongLease))
		follower := joinFromFourthHost(t, former)
		awaitHeartbeats(former)

		cutOff(former, follower)
		expectReadIndexToFail(t, follower, former, others)
	})
}

func TestReadIndexFailsOnALeaderThatIsCutOffWhileItHandsOver(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		// The election ends long before this timeout, so only the transfer can have caused it.
		slowElections := func(c *cluster.Config) { c.Timings.Heartbeat, c.Timings.Election = 10*time.Second, 10*time.Second }
		former, others := leaderOf(t, onThreeHosts(t, withLongLease, slowElections))
		awaitHeartbeats(former)

		term, host := former.Raft().CurrentTerm(), hostOf(former)
		network.Block(func(p simnet.Path) bool {
			electionHasBegun := max(others[0].Raft().CurrentTerm(), others[1].Raft().CurrentTerm()) > term
			return electionHasBegun && (p.From == host || p.To == host)
		})

		former.Raft().LeadershipTransfer()
		expectReadIndexToFail(t, former, former, others)
	})
}

func TestReadIndexNeedsNoMessageOnALeaderWithRecentHeartbeats(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, _ := leaderOf(t, onThreeHosts(t))
		awaitHeartbeats(leader)

		cutOff(leader)
		if err := leader.ReadIndex(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// awaitHeartbeats lets enough virtual time pass for the leader to send a heartbeat to each follower.
func awaitHeartbeats(leader *node) { time.Sleep(leader.Raft().ReloadableConfig().HeartbeatTimeout / 4) }

// expectReadIndexToFail waits until the others have elected a leader, and makes a change there that the asked node lacks.
func expectReadIndexToFail(t *testing.T, asked, former *node, others []*node) {
	t.Helper()
	successor, _ := leaderOf(t, others)
	testwait.Until(t, "the successor holds a lease", successor.HasLease)
	successor.put("new")
	if !former.HasLease() {
		t.Fatal("the former leader has lost its lease too soon for this test")
	}

	if err := asked.ReadIndex(t.Context()); iam.CodeOf(err) != iam.TemporarilyUnavailable {
		t.Errorf("the node lacks a confirmed change, but ReadIndex returned %v", err)
	}
}

// joinFromFourthHost adds a non-voting node to the nodes of onThreeHosts.
func joinFromFourthHost(t *testing.T, leader *node) *node {
	t.Helper()
	conf := member(cluster.Peer{Name: "d", Address: "10.0.0.4:7000"}, nil)
	conf.Join, conf.NonVoter = []string{leader.Address()}, true
	conf.Dial = network.Dialer("10.0.0.4")
	conf.Timings.Heartbeat = time.Minute // so that it keeps asking a leader that has stepped down
	conf.Timings.Election = time.Minute
	withLongLease(&conf)

	n := start(t, conf)
	n.ready()
	n.fresh()
	return n
}

// cutOff lets these nodes reach only each other.
func cutOff(nodes ...*node) {
	inside := map[string]bool{}
	for _, n := range nodes {
		inside[hostOf(n)] = true
	}
	network.Block(func(p simnet.Path) bool { return inside[p.From] != inside[p.To] })
}

func hostOf(n *node) string {
	host, _, _ := net.SplitHostPort(n.Address())
	return host
}
