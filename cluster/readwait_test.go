//go:build clusters

package cluster_test

import (
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/test/simnet"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// onThreeHosts starts nodes whose packets the simulated network can drop separately.
func onThreeHosts(t *testing.T, changes ...func(*cluster.Config)) (nodes []*node) {
	initial := []cluster.Peer{{
		Name:    "a",
		Address: "10.0.0.1:7000",
	}, {
		Name:    "b",
		Address: "10.0.0.2:7000",
	}, {
		Name:    "c",
		Address: "10.0.0.3:7000",
	}}
	for _, p := range initial {
		conf := member(p, initial)
		host, _, _ := net.SplitHostPort(p.Address)
		conf.Dial = network.Dialer(host)
		for _, change := range changes {
			change(&conf)
		}
		nodes = append(nodes, start(t, conf))
	}

	t.Cleanup(func() { network.Block(nil) })
	for _, n := range nodes {
		n.ready()
		n.fresh()
	}
	return nodes
}

func (n *node) silence() {
	host, _, _ := net.SplitHostPort(n.Address())
	network.Block(func(p simnet.Path) bool { return p.From == host || p.To == host })
}

func TestRequestsOutlastASilentLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, others := leaderOf(t, onThreeHosts(t))
		leader.silence()
		var all sync.WaitGroup
		for i := range 20 {
			n := others[i%2]
			for name, request := range map[string]func() error{
				"read":     func() error { _, err := n.read(lease.Consistency{}); return err },
				"strict":   func() error { _, err := n.read(lease.Consistency{Level: lease.Strict}); return err },
				"catch up": func() error { return n.ReadIndex(t.Context()) },
				"write": func() error {
					_, err := n.Propose(t.Context(), fsm.Origin{}, &fsm.RevokeToken{Jti: strconv.Itoa(i)})
					return err
				},
			} {
				all.Go(func() {
					if err := request(); err != nil {
						t.Errorf("%s %d: %v", name, i, err)
					}
				})
			}

			time.Sleep(100 * time.Millisecond)
		}

		all.Wait()
	})
}

func TestCutOffNodeLetsItsCallersGo(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		_, others := leaderOf(t, onThreeHosts(t))
		n := others[0]
		n.silence()
		testwait.Until(t, "the lease is over", func() bool { return !n.HasLease() })

		for _, longest := range []time.Duration{1100 * time.Millisecond, 0} {
			began := time.Now()
			if _, err := n.read(lease.Consistency{}); err == nil || time.Since(began) > longest {
				t.Errorf("after %s, with %s allowed: %v", time.Since(began), longest, err)
			}
			time.Sleep(2500 * time.Millisecond)
		}
	})
}

func TestShortStallCausesNoElection(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		leader, _ := leaderOf(t, onThreeHosts(t))
		term := leader.Raft().CurrentTerm()

		for range 5 {
			leader.silence()
			time.Sleep(390 * time.Millisecond)
			network.Block(nil)
			time.Sleep(time.Second)
		}

		if now := leader.Raft().CurrentTerm(); now != term {
			t.Errorf("the term rose from %d to %d", term, now)
		}
	})
}
