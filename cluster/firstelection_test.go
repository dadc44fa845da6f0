//go:build clusters

package cluster_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
)

// firstTimeout is far longer than all other waits of a start.
const firstTimeout = 5 * time.Second

func slowElections() cluster.Timings {
	timings := fast()
	timings.Heartbeat = firstTimeout
	timings.Election = firstTimeout
	return timings
}

func startAlone(t *testing.T, advertise string) []*node {
	t.Helper()
	n := start(t, cluster.Config{
		Name:      "solo",
		Bind:      advertise,
		Advertise: advertise,
		Secret:    clusterSecret,
		Timings:   slowElections(),
	})
	return []*node{n}
}

// waitedForTimeout tells whether the nodes needed an election timeout to become ready.
func waitedForTimeout(t *testing.T, began time.Time, nodes []*node) bool {
	t.Helper()
	for _, n := range nodes {
		n.ready()
	}
	waited := time.Since(began) >= firstTimeout

	for _, n := range nodes {
		if c := n.Raft().ReloadableConfig(); c.HeartbeatTimeout != firstTimeout || c.ElectionTimeout != firstTimeout {
			t.Errorf("%s has the timeouts %s and %s", n.conf.Name, c.HeartbeatTimeout, c.ElectionTimeout)
		}
	}
	return waited
}

func TestFirstElectionWaitsOnlyIfALeaderMayExist(t *testing.T) {
	for name, c := range map[string]struct {
		found        func(*testing.T) []*node
		restartWaits bool
	}{
		"a lone node":                  {func(t *testing.T) []*node { return startAlone(t, "") }, false},
		"a sole voter with an address": {func(t *testing.T) []*node { return startAlone(t, freeAddress(t)) }, true},
		"three founders":               {func(t *testing.T) []*node { return threeWith(t, slowElections()) }, true},
	} {
		runVirtual(t, name, func(t *testing.T) {
			began := time.Now()
			nodes := c.found(t)
			if waitedForTimeout(t, began, nodes) {
				t.Error("the new cluster waited for an election timeout")
			}

			for _, n := range nodes {
				n.stop()
			}

			began = time.Now()
			for i, n := range nodes {
				nodes[i] = n.restart()
			}
			if waited := waitedForTimeout(t, began, nodes); waited != c.restartWaits {
				t.Errorf("waited for an election timeout after a restart: %t, want %t", waited, c.restartWaits)
			}
		})
	}
}

func TestHastenedElectionLeavesALiveLeaderAlone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := threeWith(t, slowElections())
		leader, _ := leaderOf(t, nodes)
		term := leader.Stats().Term

		for _, n := range nodes {
			if err := cluster.ExpireHeartbeatTimer(n.Raft()); err != nil {
				t.Fatal(err)
			}
		}

		for began := time.Now(); time.Since(began) < firstTimeout; time.Sleep(10 * time.Millisecond) {
			for _, n := range nodes {
				if n.Leader() != leader.conf.Name || n.Stats().Term != term {
					t.Fatalf("%s follows %q in term %d", n.conf.Name, n.Leader(), n.Stats().Term)
				}
			}
		}
	})
}
