//go:build clusters

package cluster_test

import (
	"context"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// knows tells whether every node of the list is alive under its own address, as that node sees it.
func knows(t *testing.T, n *node, nodes []*node) bool {
	t.Helper()
	for _, other := range nodes {
		s, ok := nodeStatus(t, n, other.conf.Name)
		if !ok || s.State != "alive" || s.Address != other.conf.Bind {
			return false
		}
	}
	return true
}

// TestAllNodesMove gives all nodes other addresses at once, so that the configuration of each leads nowhere. Two are
// told at the restart where the third one is, and that one is told nothing.
func TestAllNodesMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := three(t, []int{0, 1, 2})
		kept := nodes[0].put("kept")

		for _, n := range nodes {
			n.stop()
		}

		after := peers(t, 3)
		for i, n := range nodes {
			n.conf.Bind, n.conf.Initial = after[i].Address, nil
			if i > 0 {
				n.conf.Join = []string{after[0].Address}
			}
			nodes[i] = start(t, n.conf)
		}

		for _, n := range nodes {
			n.ready()
			if !n.has(kept) {
				t.Errorf("%s has lost what it had", n.conf.Name)
			}
			n.put("after." + n.conf.Name)
		}

		for _, n := range nodes {
			testwait.Until(t, "everybody's new address is known", func() bool { return knows(t, n, nodes) })
			n.conf.Join = nil
		}

		// The new addresses are in the configuration: nobody needs to be told again.
		for _, n := range nodes {
			n.stop()
		}

		for i, n := range nodes {
			nodes[i] = start(t, n.conf)
		}

		for _, n := range nodes {
			n.ready()
		}
	})
}

// TestAddressesAreSwapped gives each node the address that another one had: what the configuration says leads to
// the wrong node.
func TestAddressesAreSwapped(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := three(t, []int{0, 1, 2})
		kept := nodes[0].put("kept")
		var after []cluster.Peer
		for i, n := range nodes {
			n.stop()
			after = append(after, cluster.Peer{Name: n.conf.Name, Address: nodes[(i+1)%3].conf.Bind})
		}

		for i, n := range nodes {
			n.conf.Bind, n.conf.Initial = after[i].Address, after
			nodes[i] = start(t, n.conf)
		}

		for _, n := range nodes {
			n.ready()
			if !n.has(kept) {
				t.Errorf("%s has lost what it had", n.conf.Name)
			}
			n.put("after." + n.conf.Name)
		}
	})
}

// TestFirstNodeMovesLast starts the node that knows no other address when the others already work without it.
func TestFirstNodeMovesLast(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		nodes := three(t, []int{0, 1, 2})
		nodes[0].put("kept")
		after := peers(t, 3)
		for i, n := range nodes {
			n.stop()
			n.conf.Bind, n.conf.Initial = after[i].Address, nil
			n.conf.Join = []string{after[0].Address}
		}

		nodes[2].conf.Join = append(nodes[2].conf.Join, after[1].Address)
		nodes[1], nodes[2] = start(t, nodes[1].conf), start(t, nodes[2].conf)
		for _, n := range nodes[1:] {
			testwait.Until(t, "the majority has saved its addresses", func() bool { return knows(t, n, nodes[1:]) })
		}

		nodes[0] = start(t, nodes[0].conf)
		nodes[0].ready()
		nodes[0].put("after")
	})
}

// TestMajorityMovesOverASlowLink lets a member report its address before the new leader's first commit, which needs that member.
func TestMajorityMovesOverASlowLink(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, others := leaderOf(t, three(t, []int{0, 1, 2}))
		lagging := others[0]
		lagging.stop()

		for i := range 600 {
			leader.put("missed." + strconv.Itoa(i))
		}

		others[1].stop()
		leader.stop()
		nodes := []*node{leader, lagging}
		after := peers(t, 2)
		for i, n := range nodes {
			n.conf.Bind, n.conf.Initial = after[i].Address, nil
			n.conf.Join = []string{after[1-i].Address}
			n.conf.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				conn, err := network.Dialer("127.0.0.1")(ctx, address)
				return delayedConn{conn}, err
			}

			nodes[i] = start(t, n.conf)
		}

		for _, n := range nodes {
			testwait.Until(t, "the majority has saved its addresses", func() bool { return knows(t, n, nodes) })
			n.put("after." + n.conf.Name)
		}
	})
}

type delayedConn struct{ net.Conn }

func (c delayedConn) Read(into []byte) (int, error) {
	n, err := c.Conn.Read(into)
	time.Sleep(20 * time.Millisecond)
	return n, err
}

// An address can pass to another member while the leader still has connections to its former owner.
func TestNoMemberAnswersForAnother(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, others := leaderOf(t, three(t, []int{0, 1, 2}))
		address := others[0].conf.Bind
		if err := leader.SendEmptyAppend(others[0].conf.Name, address); err != nil {
			t.Fatal(err)
		}
		if leader.SendEmptyAppend(others[1].conf.Name, address) == nil {
			t.Error("the wrong member has answered")
		}
	})
}
