//go:build system

package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// TestMachinesLookAfterThemselves uses one cluster for everything, because each boot takes seconds.
func TestMachinesLookAfterThemselves(t *testing.T) {
	t.Parallel()
	r := installRack(t)
	doChoresBehindNginx(r)
	const year = 365 * 24 * time.Hour
	for _, clocks := range [][3]time.Duration{{}, {-20 * year, 0, 0}, {0, -20 * year, 0}, {0, 5 * time.Second, -20 * year}, {year, 0, 0}} {
		began := r.powerCycle(clocks)
		r.awaitSignIn()
		took := time.Since(began)
		if t.Logf("clocks %v: signed in after %v", clocks, took); took > 2*time.Minute {
			t.Error("the manual promises two minutes")
		}

		r.awaitClocks(0)
	}

	r.powerCycle([3]time.Duration{-20 * year, -20 * year, -20 * year})
	correctTheTime(r)
	breakServices(r)
	moveToAnotherNetwork(r)
	loseMajority(r)
}

func correctTheTime(r *rack) {
	a := r.machines[0]
	for _, m := range r.machines { // the command needs a majority, and the others may still be booting
		m.awaitOutput("doctor", "keystone cluster set-time")
	}

	for i, shift := range []time.Duration{0, time.Minute} {
		r.machines[i].run("cluster set-time --yes " + time.Now().Add(shift).Format(time.RFC3339Nano))
		r.awaitClocks(shift)
	}

	r.awaitSignIn()
	a.awaitOutput("audit list", "cluster.time_set")

	for _, m := range r.machines {
		if tracking := m.chronyc("tracking"); !strings.Contains(tracking, "Frequency       : 0.000 ppm") {
			r.t.Errorf("the corrections have changed the speed of a clock:\n%s", tracking)
		}
	}
}

func breakServices(r *rack) {
	a, b := r.machines[0], r.machines[1]
	r.awaitNoFindings()
	a.refuses("cluster renumber --shared-address "+r.network.Address(1, 2), "belongs to the node")
	a.refuses("cluster renumber --shared-address "+r.network.Address(1, visitor), "another machine answers")
	a.run("health --data /nonexistent --fallback-port 443")

	r.setMulticast("off")
	a.awaitOutput("cluster status", `(?s)did not hear.*did not hear`)
	r.awaitOneHolder()
	r.awaitSignIn()
	cutOffHolder(r)
	r.setMulticast("on")

	for _, m := range r.machines {
		m.keepalived.Stop()
	}
	a.awaitOutput("doctor", "shared_address_unheld")
	a.awaitOutput("doctor", `"m2", keepalived is not running`)
	b.ip("link set neta down")
	b.ip("link set neta name renamed up")
	b.link = "renamed"
	a.awaitOutput("doctor", `"m2", keepalived waits for the interface neta`)
}

// cutOffHolder closes the cluster port of the machine that has the shared address while VRRP is blocked.
func cutOffHolder(r *rack) {
	c := r.machines[2]
	iptables := need.Program(r.t, "iptables")
	for _, chain := range []string{"INPUT", "OUTPUT"} {
		c.output(iptables, "-A", chain, "-p", "tcp", "--dport", "7400", "-j", "DROP")
	}
	c.awaitOutput("health --live --fallback-port 443", "shared address")
	r.awaitSignIn()
	c.output(iptables, "-F")
}

func moveToAnotherNetwork(r *rack) {
	r.shared = r.network.Address(2, 10)
	line := fmt.Sprintf("cluster renumber --nodes %[1]s1,%[1]s2,%[1]s3", r.network.Network(2))
	r.network.Must("-n", r.network.Name(visitor), "address", "add", r.network.Address(2, visitor)+"/24", "dev", "neta")

	for _, m := range r.machines {
		m.node.Kill()
		m.changeAddress(r.network.Address(2, m.number))
		m.refuses(line, "--shared-address must be in a network of this machine")
		m.refuses(line+" --shared-address "+r.network.Address(2, visitor), "another machine answers")
		m.run(line + " --shared-address " + r.shared)
		m.startServices()
		r.awaitStatus(http.MethodGet, "/health/live", "", http.StatusOK)
	}

	r.awaitSignIn()
	a := r.machines[0]
	a.run("settings unset KEYSTONE_TRUSTED_PROXIES") // nginx stays behind, so the old URL can't be a proxy's
	a.awaitOutput("doctor", "public_url_unreachable")
	a.run("settings set KEYSTONE_PUBLIC_URL=https://" + r.shared)
	r.awaitNoFindings()
}

func loseMajority(r *rack) {
	a := r.machines[0]
	a.chronyd.Stop()
	r.machines[1].node.Kill()
	r.machines[2].node.Kill()
	r.awaitStatus(http.MethodGet, "/health", "", http.StatusServiceUnavailable)
	a.awaitOutput("doctor", "local_time_broken")
	a.awaitOutput("cluster status", `"m1" has the shared address`)
	r.awaitStatus(http.MethodGet, "/docs/guide/run/recover.html", "", http.StatusOK)
	r.awaitStatus(http.MethodGet, "/console/", "", http.StatusServiceUnavailable) // it leads to the sign-in page
}
