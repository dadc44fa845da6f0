//go:build system

package failover_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

var runs = flag.Int("runs", 30, "how often each fault is caused")

// A stopped process is as silent as a machine without power: it closes no connection.
const kill, silence = syscall.SIGKILL, syscall.SIGSTOP

func BenchmarkKilledLeader(b *testing.B) { measureLoss(b, "failover-killed", "is killed", kill) }

func BenchmarkSilentLeader(b *testing.B) { measureLoss(b, "failover-silent", "goes silent", silence) }

// measureLoss asks only the healthy nodes, and never repeats a request.
func measureLoss(b *testing.B, name, what string, fault os.Signal) {
	o := newOffice(b)
	var seen tally
	for range *runs {
		leader, others, _ := o.awaitLeader()
		o.loseLeader(leader, fault, o.startTraffic(&seen, o.everyRequest(), others[0].URL, others[1].URL))
	}
	seen.report(b, name, fmt.Sprintf("the leader %s, in %d runs", what, *runs))
}

func BenchmarkNginx(b *testing.B) {
	o := newOffice(b, "KEYSTONE_TRUSTED_PROXIES=127.0.0.1", "JWT_ISSUER=office")
	url := o.StartNginx()
	var seen tally
	for _, fault := range []os.Signal{kill, silence} {
		leader, _, _ := o.awaitLeader()
		o.loseLeader(leader, fault, o.startTraffic(&seen, []request{o.tokenCheck()}, url, url, url, url))
	}
	seen.report(b, "failover-nginx", "the leader behind nginx is killed, and then goes silent")
}

func BenchmarkStall(b *testing.B) {
	o := newOffice(b)
	var seen tally
	elections := 0
	for range *runs {
		leader, others, term := o.awaitLeader()
		stop := o.startTraffic(&seen, []request{o.tokenCheck()}, leader.URL, others[0].URL, others[1].URL)
		time.Sleep(rand.N(time.Second))
		o.Signal(syscall.SIGSTOP, o.Nodes...)
		time.Sleep(400 * time.Millisecond)
		o.Signal(syscall.SIGCONT, o.Nodes...)
		time.Sleep(time.Second)

		if _, _, now := o.awaitLeader(); now != term {
			elections++
		}

		stop()
	}

	row := limits.Row{
		Name:   "failover-stall-elections",
		What:   "Stalls of all nodes for 0.4 seconds that cause an election",
		Unit:   "%",
		Target: 10,
	}

	testbench.Run(b, row, []float64{100 * float64(elections) / float64(*runs)}, fmt.Sprintf("%d of %d runs", elections, *runs))
	seen.report(b, "failover-stall", fmt.Sprintf("all nodes stall for 0.4 seconds, in %d runs", *runs))
}

// loseLeader brings the node back only after every request has been answered without it.
func (o *office) loseLeader(leader *harness.Node, fault os.Signal, stopTraffic func()) {
	time.Sleep(500*time.Millisecond + rand.N(time.Second))
	o.Signal(fault, leader)
	time.Sleep(3 * time.Second)
	stopTraffic()
	o.Restart(leader)
}

// awaitLeader waits until all nodes have a lease.
func (o *office) awaitLeader() (leader *harness.Node, others []*harness.Node, term uint64) {
	testwait.Until(o.b, "all nodes follow a leader", func() bool {
		leader = nil
		for i, n := range o.Nodes {
			status, err := n.Operator.Cluster(o.b.Context())
			if err != nil || status.Stale {
				return false
			}

			if health, err := n.Operator.Health(o.b.Context()); err == nil && health.Role == "leader" {
				leader = n
				others = slices.Concat(o.Nodes[:i], o.Nodes[i+1:])
				term = status.Term
			}
		}
		return leader != nil
	})
	return leader, others, term
}
