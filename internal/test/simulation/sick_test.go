//go:build clusters

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

const (
	diskSlow    = "keystone_disk_slow"
	portBlocked = "keystone_cluster_port_blocked"
)

func TestSickNodeMakesWay(t *testing.T) {
	for _, row := range []struct {
		fault       fault
		metric      string
		size        int
		first, last int // of the sick nodes; 0 is the leader
	}{
		{slowDisk, diskSlow, 3, 0, 0},
		{sluggishDisk, diskSlow, 3, 0, 0},
		{slowDisk, diskSlow, 3, 1, 1},
		{hungDisk, diskSlow, 5, 0, 1},
		{noInbound, portBlocked, 3, 0, 0},
		{noInbound, portBlocked, 3, 1, 1},
		{noInbound, portBlocked, 5, 0, 1},
		{noOutbound, portBlocked, 3, 0, 0},
	} {
		t.Run(fmt.Sprintf("%s on %d to %d of %d", row.fault.name, row.first, row.last, row.size), func(t *testing.T) {
			simulate(t, row.size, func(w *world) {
				all := w.byRole()
				sick, healthy := all[row.first:row.last+1], slices.Concat(all[:row.first], all[row.last+1:])
				w.inflict(row.fault, sick...)
				w.expectService(healthy, 0)

				for _, m := range sick {
					if m.ready() == nil || m.Running().Cluster().Role() == "leader" {
						w.errorf("%s is ready, or calls itself the leader", m.Name)
					}
					w.expectMetric(m, row.metric+" 1")
					w.expectCauseNamed(m, m)
					w.expectCauseNamed(m, healthy[0])
				}

				w.expectMetric(healthy[0], row.metric+" 0")
			})
		})
	}
}

// Left to itself, Raft hands the leadership to the first other voter in its list.
func TestLeaderChoosesAHealthySuccessor(t *testing.T) {
	clockOff := func(by time.Duration) fault {
		return fault{name: "wrong clock", begin: broken(hardware{clockOffset: by})}
	}
	for _, f := range []fault{clockOff(-time.Hour), noInbound} {
		t.Run(f.name, func(t *testing.T) {
			simulate(t, 5, func(w *world) {
				first := w.machines[0]
				_, err := first.Running().Cluster().TransferTo(w.t.Context(), first.Name)
				w.must(err)
				w.repair()
				w.stopUsers() // so that all logs stay equally long
				term := w.term()
				w.inflict(f, w.machines[1])
				w.inflict(clockOff(time.Hour), first)
				w.expectService(w.machines[2:], 0)
				w.expectTerm(term + 1)
			})
		})
	}
}

// Without users, only the leader's test writes show that its disk hangs.
func TestIdleLeaderMakesWay(t *testing.T) {
	simulate(t, 3, func(w *world) {
		w.stopUsers()
		all := w.byRole()
		w.must(w.serving(all, 0)) // the next test write is now as far away as possible
		w.inflict(hungDisk, all[0])
		w.within(failover, "another node leads", func() error {
			if leader := all[1].Running().Cluster().Leader(); leader == all[0].Name {
				return fmt.Errorf("%s leads", leader)
			}
			return w.serving(all[1:], 0)
		})
	})
}

// Without a healthy majority, an election would only stop the token checks too.
func TestSlowLeaderStaysIfNobodyIsBetter(t *testing.T) {
	for _, row := range []struct{ size, slow, stopped int }{{1, 1, 0}, {3, 3, 0}, {3, 2, 0}, {3, 1, 1}} {
		t.Run(fmt.Sprintf("%+v", row), func(t *testing.T) {
			simulate(t, row.size, func(w *world) {
				all, term := w.byRole(), w.term()
				leader := all[0]
				token, err := leader.signIn()
				w.must(err)

				for _, m := range all[row.size-row.stopped:] {
					m.Stop()
				}

				w.inflict(slowDisk, all[:row.slow]...)
				time.Sleep(3 * failover)
				w.expectTerm(term)
				var health api.Health
				w.must(leader.public.get("/health/ready", &health))

				if accepted, err := leader.accepts(token); !accepted || health.Notice == "" {
					w.errorf("accepted: %t, error: %v, notice: %q", accepted, err, health.Notice)
				}

				w.expectMetric(leader, diskSlow+" 1")
				w.expectCauseNamed(leader, leader)
			})
		})
	}
}

func TestElectionOnSlowDisks(t *testing.T) {
	simulate(t, 3, func(w *world) {
		all := w.byRole()
		w.inflict(fault{name: "cheap disk", begin: broken(hardware{writeTime: 300 * time.Millisecond})}, all...)
		time.Sleep(5 * time.Second)
		w.inflict(hungDisk, all[0])
		w.within(2*failover, "the others serve", func() error { return w.serving(all[1:], 0) })
	})
}

func TestShortStallCausesNoElection(t *testing.T) {
	simulate(t, 3, func(w *world) {
		term := w.term()
		w.inflict(hungDisk, w.byRole()[0])
		time.Sleep(2500 * time.Millisecond)
		w.repair()
		w.expectService(w.machines, 0)
		w.expectTerm(term)
	})
}

// Virtual machines often share their storage. After it has stalled, no node is better than the leader.
func TestStallOfAllDisksCausesNoElection(t *testing.T) {
	simulate(t, 3, func(w *world) {
		term := w.term()
		for _, stall := range []time.Duration{3200 * time.Millisecond, 4500 * time.Millisecond, 8 * time.Second} {
			w.inflict(hungDisk, w.machines...)
			go func() { _, _ = w.machines[0].signIn() }() // gives the leader something to write
			time.Sleep(stall)
			w.repair()
			w.expectTerm(term)
		}
	})
}

func (w *world) expectMetric(m *machine, line string) {
	w.t.Helper()
	var page string
	w.must(m.public.get("/metrics", &page))
	if !strings.Contains(page, "\n"+line+"\n") {
		w.errorf("%s does not report %s", m.Name, line)
	}
}

// expectCauseNamed checks that the status and the doctor of the asked node repeat the fault of the sick one.
func (w *world) expectCauseNamed(sick, asked *machine) {
	w.t.Helper()
	cause := fmt.Sprint(sick.Running().Cluster().Impairment())
	var status api.Cluster
	w.must(asked.operator.get(base+"/admin/cluster", &status))

	if !slices.ContainsFunc(status.Nodes, func(n api.Node) bool { return n.Name == sick.Name && n.Trouble == cause }) {
		w.errorf("the status on %s does not say %q: %+v", asked.Name, cause, status.Nodes)
	}

	var checkup api.Checkup
	w.must(asked.operator.get(base+"/admin/doctor", &checkup))

	if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
		return f.Code == "node_trouble" && slices.Contains(f.Subjects, sick.Name) && strings.Contains(f.Summary, cause)
	}) {
		w.errorf("the doctor on %s does not say %q: %+v", asked.Name, cause, checkup.Findings)
	}
}
