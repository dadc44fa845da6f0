//go:build clusters

package cluster_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestFirstNodeRejoins: whichever way the first node was configured, it knows no other node when it has lost its data.
func TestFirstNodeRejoins(t *testing.T) {
	all := peers(t, 3)
	own := all[0].Address
	nodes := []*node{start(t, member(all[0], all[:1]))}
	nodes[0].ready()

	for _, p := range all[1:] {
		c := member(p, nil)
		c.Join = []string{own}
		nodes = append(nodes, start(t, c))
	}

	id, scope := nodes[0].ClusterID(), nodes[0].put("kept")
	for _, way := range []cluster.Config{{Join: []string{own}}, {Initial: all[:1]}, {}} {
		testwait.Until(t, "all nodes vote", func() bool {
			return !slices.ContainsFunc(nodes, func(n *node) bool { return n.Role() != "leader" && n.Role() != "follower" })
		})

		nodes[0].wipe()

		if host, err := cluster.ExpectsMember(t.Context(), own); host == "" || err != nil {
			t.Fatalf("no member calls the first node's address: %v", err)
		}

		c := nodes[0].conf
		c.Advertise, c.Join, c.Initial, c.Timings.Retry = own, way.Join, way.Initial, 0
		nodes[0] = start(t, c)
		nodes[0].ready()

		if nodes[0].ClusterID() != id || !nodes[0].has(scope) {
			t.Fatalf("with join %v and initial %v, the node is not in its cluster", c.Join, c.Initial)
		}
	}
}

func TestWaitingNewcomerExpectsNoMember(t *testing.T) {
	all := peers(t, 2)
	c := member(all[1], nil)
	c.Join = []string{all[0].Address}
	start(t, c)
	if host, err := cluster.ExpectsMember(t.Context(), all[0].Address); host != "" || err != nil {
		t.Errorf("a node that waits to join counts as a cluster: %q, %v", host, err)
	}
}
