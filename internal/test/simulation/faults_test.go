//go:build clusters

package simulation

import (
	"time"

	"github.com/keystone-auth/keystone/internal/test/simnet"
)

const day = 24 * time.Hour

// fault is something that happens to one machine, and lasts until world.repair.
type fault struct {
	name  string
	begin func(*machine)
	// alone says that a cluster recovers by itself even if the fault hits all of its nodes.
	alone bool
}

func broken(h hardware) func(*machine) { return func(m *machine) { m.set(h) } }

func restartedWith(h hardware) func(*machine) {
	return func(m *machine) {
		m.Stop()
		m.set(h)
		m.Start()
	}
}

// blocking blocks those paths from and to the machine for which the rule is true.
func blocking(rule func(p simnet.Path, host string) bool) func(*machine) {
	return func(m *machine) {
		m.world.cut(func(p simnet.Path) bool { return (p.From == m.host || p.To == m.host) && rule(p, m.host) })
	}
}

var (
	sluggishDisk = fault{"a second for each write", broken(hardware{writeTime: time.Second}), true}
	slowDisk     = fault{"slow disk", broken(hardware{writeTime: 6 * time.Second}), true}
	hungDisk     = fault{"hung disk", broken(hardware{writeTime: day}), true}
	frozenState  = fault{"frozen state machine", broken(hardware{applyTime: day}), true}
	erraticDisk  = fault{"erratic disk", broken(hardware{longestStall: 3 * time.Second}), true}
	isolated     = fault{"isolated", blocking(func(simnet.Path, string) bool { return true }), true}
	noInbound    = fault{"no inbound connections", blocking(func(p simnet.Path, host string) bool { return p.Dialer != "" && p.Dialer != host }), true}
	noOutbound   = fault{"no outbound connections", blocking(func(p simnet.Path, host string) bool { return p.Dialer == host }), true}
)

var faults = []fault{
	sluggishDisk, slowDisk, hungDisk, noInbound, noOutbound, frozenState,
	{"full disk", broken(hardware{diskFull: true}), true},
	isolated,
	{"sends nothing", blocking(func(p simnet.Path, host string) bool { return p.From == host }), true},
	{"receives nothing", blocking(func(p simnet.Path, host string) bool { return p.To == host }), true},
	{"stopped", func(m *machine) { m.Stop() }, true},
	{"restarted", restartedWith(hardware{}), true},
	{"power cut", func(m *machine) { m.world.cutPower(m) }, true},
	{"clock jumps an hour ahead", broken(hardware{clockOffset: time.Hour}), false},
	{"clock jumps 14 months ahead", broken(hardware{clockOffset: 425 * day}), true},
	{"clock jumps ten days back", broken(hardware{clockOffset: -10 * day}), true},
	{"clock runs fast", broken(hardware{clockDrift: 0.4}), false},
	{"clock runs slow", broken(hardware{clockDrift: -0.4}), false},
	{"starts 400 days behind", restartedWith(hardware{clockOffset: -400 * day}), true},
	{"starts 14 months ahead", restartedWith(hardware{clockOffset: 425 * day}), false},
}

func (w *world) inflict(f fault, machines ...*machine) {
	for _, m := range machines {
		w.note("FAULT on %s (%s): %s", m.Name, m.Running().Cluster().Role(), f.name)
		f.begin(m)
	}
}

// expectService checks that the machines serve once the time for a failover has passed, and go on serving without elections.
func (w *world) expectService(machines []*machine, spare int) {
	w.t.Helper()
	began := time.Now()
	time.Sleep(2 * time.Second) // until the leases from before the fault have ended
	w.within(failover-time.Since(began), "the healthy nodes serve", func() error { return w.serving(machines, spare) })
	w.t.Logf("the healthy nodes serve after %.1f s", time.Since(began).Seconds())
	time.Sleep(failover - time.Since(began))
	term := w.term()

	for range 2 {
		w.must(w.serving(machines, spare))
		time.Sleep(2 * time.Second)
	}

	w.expectTerm(term)
}

func (w *world) expectTerm(term uint64) {
	w.t.Helper()
	if now := w.term(); now != term {
		w.errorf("there were %d needless elections", now-term)
	}
}

// switchOff cuts the power of the whole site for so long.
func (w *world) switchOff(length time.Duration) {
	w.note("FAULT: the site has no power for %s", length)
	w.cutPower(w.machines...)
	w.closedUntil.Store(time.Now().Add(length).Unix())
	time.Sleep(length)
}
