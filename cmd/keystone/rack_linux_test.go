//go:build system

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/hosts"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	visitor      = 4 // the host that signs in, and asks for the time
	rackPassword = "Correct-Horse-7-Battery"

	// The timings are three times the defaults, because other tests keep the processors busy. With a longer election
	// timeout, pages fail: an election with a split vote takes up to five timeouts, and a page survives only eight
	// seconds without a leader. That is what remains of the lease, and a wait of three seconds at each of two nodes.
	rackElectionTimeout = "1500ms"
	rackLease           = "3s"
)

// rack is three machines in a private network, each with a node, keepalived and chronyd.
type rack struct {
	t        *testing.T
	network  *hosts.Set
	shared   string
	machines []*rackMachine
}

type rackMachine struct {
	*rack
	number                    int
	dir, link, address        string
	node, keepalived, chronyd *testprocess.Process
}

// installRack follows the install page. The clocks of the joining machines were never set.
func installRack(t *testing.T) *rack {
	r := &rack{t: t, network: hosts.NewIsolated(t, visitor)}
	r.network.Connect("a", func(i int) string { return r.network.Address(1, i) })
	r.shared = r.network.Address(1, 10)
	line := fmt.Sprintf("keystone init --public-url https://%s --tls auto --domain ship.example --shared-address %[1]s --time local", r.shared)
	for i, clock := range []time.Duration{0, -100_000 * time.Hour, 2 * time.Hour} {
		m := &rackMachine{rack: r, number: i + 1, dir: t.TempDir(), link: "neta", address: r.network.Address(1, i+1)}
		r.machines = append(r.machines, m)
		line = m.output("sh", "-c", fmt.Sprintf("%s --config keystone.yaml --name m%d", line, m.number))
		m.startChrony(clock)
		m.startServices()
		m.run("health --wait 2m")

		if i > 0 {
			line = m.run("cluster join-command")
		}

		line = regexp.MustCompile(`echo .*`).FindString(line)
	}

	first := r.machines[0]
	first.output("sh", "-c", "echo "+rackPassword+" | keystone admin create --username ada --password-file -")
	first.awaitOutput("cluster status", `(?s)follower.*follower`)
	return r
}

func (m *rackMachine) command(program string, args ...string) *exec.Cmd {
	cmd := m.network.Command(m.number, program, args...)
	cmd.Dir = m.dir
	cmd.Env = append(os.Environ(), "KEYSTONE_HASH_NICENESS=0", "KEYSTONE_NO_RATE_LIMIT=true", "GORACE=atexit_sleep_ms=0",
		"KEYSTONE_ELECTION_TIMEOUT="+rackElectionTimeout, "KEYSTONE_LEASE="+rackLease)
	return cmd
}

func (m *rackMachine) output(program string, args ...string) string {
	m.t.Helper()
	out, err := m.command(program, args...).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s %s: %v\n%s", program, args, err, out)
	}
	return string(out)
}

func (m *rackMachine) run(line string) string { return m.output("keystone", strings.Fields(line)...) }

func (m *rackMachine) ip(line string) { m.output("ip", strings.Fields(line)...) }

func (m *rackMachine) chronyc(line string) string {
	return m.output(need.Program(m.t, "test-chronyc"), "-n", "-h", m.dir+"/run/sock", line)
}

func (m *rackMachine) refuses(line, reason string) {
	m.t.Helper()
	if out, err := m.command("keystone", strings.Fields(line)...).CombinedOutput(); err == nil || !strings.Contains(string(out), reason) {
		m.t.Fatalf("%s: want a refusal with %q, got %v\n%s", line, reason, err, out)
	}
}

// startChrony runs the file that init wrote. test-chronyd only tracks an offset from the real clock, and can't step that clock.
func (m *rackMachine) startChrony(wrongBy time.Duration) {
	m.output("sh", "-ec", `rm -rf run; mkdir -m 700 run; grep -v ^makestep chrony.conf >run/conf
		printf 'pidfile %s/run/pid\nbindcmdaddress %s/run/sock\n' "$PWD" "$PWD" >>run/conf
		printf 'allow\nport %s\n' `+chronyPort+` >>run/conf`)

	m.chronyd = testprocess.Start(m.t, m.command(need.Program(m.t, "test-chronyd"), "-d", "-u", "root", "-f", m.dir+"/run/conf"))
	m.chronyd.Await("chronyd listens", func() bool {
		_, err := os.Stat(m.dir + "/run/sock")
		return err == nil
	})

	m.chronyc(fmt.Sprintf("doffset %f", -wrongBy.Seconds()))
	m.poll("the clock is wrong as planned", func() error { return m.checkClock(wrongBy, wrongBy.Abs()/1000+time.Second, false) })
}

func (m *rackMachine) startServices() {
	m.node = m.startWithPriority(m.command("serve-by-chrony", "--config", m.dir+"/keystone.yaml"))
	m.keepalived = m.startWithPriority(m.command(need.Program(m.t, "keepalived"), "--dont-fork", "--vrrp", "--log-console", "--no-syslog",
		"--use-file", m.dir+"/keepalived.conf", "--pid", m.dir+"/main.pid", "--vrrp_pid", m.dir+"/vrrp.pid"))
}

// startWithPriority keeps other tests from stalling a service, because real machines have processors of their own.
// After a slow handshake, nginx gives up on a node, and a node lengthens its election timeout.
// If the priority is not allowed, nice only warns.
func (r *rack) startWithPriority(service *exec.Cmd) *testprocess.Process {
	service.Args = append([]string{"nice", "-n", "-10", service.Path}, service.Args[1:]...)
	service.Path = need.Program(r.t, "nice")
	return testprocess.Start(r.t, service)
}

func (m *rackMachine) stopServices() {
	m.keepalived.Stop()
	m.node.Kill()
}

func (m *rackMachine) changeAddress(address string) {
	m.address = address
	m.ip("address flush " + m.link)
	m.ip("address add " + address + "/24 dev " + m.link)
}

// powerCycle returns when the machines were switched on again, with clocks that are wrong by the given times.
func (r *rack) powerCycle(clocks [3]time.Duration) time.Time {
	for _, m := range r.machines {
		m.node.Kill()
		m.chronyd.Kill()
	}

	for i, m := range r.machines {
		m.keepalived.Stop()
		m.startChrony(clocks[i])
	}

	began := time.Now()
	for _, m := range r.machines {
		m.startServices()
	}
	return began
}

func (r *rack) setMulticast(state string) {
	for _, m := range r.machines {
		r.network.Must("-n", r.network.Name(0), "link", "set", r.network.Cable("a", m.number), "type", "bridge_slave", "mcast_flood", state)
	}
}

// poll leaves the processor to the machines.
func (r *rack) poll(what string, done func() error) {
	r.t.Helper()
	pace := time.NewTicker(time.Second)
	defer pace.Stop()

	testwait.Poll(r.t, what, func() error {
		err := done()
		if err != nil {
			<-pace.C
		}
		return err
	})
}

func (m *rackMachine) awaitOutput(line, pattern string) {
	m.t.Helper()
	m.poll(line+" prints "+pattern, func() error {
		if out, _ := m.command("keystone", strings.Fields(line)...).CombinedOutput(); !regexp.MustCompile(pattern).Match(out) {
			return errors.New(string(out))
		}
		return nil
	})
}

func (r *rack) awaitNoFindings() {
	r.t.Helper()
	r.poll("the doctor is content with the machines", func() error {
		out, err := r.machines[0].command("keystone", "doctor").CombinedOutput()
		if err != nil || regexp.MustCompile(`\[(node_|failover|public_url|local_time|clock)`).Match(out) {
			return errors.New(string(out))
		}
		return nil
	})
}

// checkClock reads the time that chronyd would have set.
func (m *rackMachine) checkClock(want, tolerance time.Duration, wantOffered bool) error {
	conn, err := m.network.Dial(m.t.Context(), visitor, "udp", m.address+":"+chronyPort)
	if err != nil {
		return err
	}
	defer conn.Close()

	offset, offered, err := askChrony(conn)
	if err == nil && (offered != wantOffered || (offset-want).Abs() > tolerance) {
		return fmt.Errorf("machine %d is off by %v; time offered: %t", m.number, offset, offered)
	}
	return err
}

func (r *rack) awaitClocks(want time.Duration) {
	r.t.Helper()
	for _, m := range r.machines {
		r.poll("the clock is right", func() error { return m.checkClock(want, 4*time.Second, true) })
		m.run("health --wait 2m")
	}
}

func (r *rack) awaitSignIn() {
	r.t.Helper()
	r.awaitStatus(http.MethodPost, "/api/v1/auth/token", `{"username": "ada", "password": "`+rackPassword+`"}`, http.StatusOK)
}

func (r *rack) visitorTransport() *http.Transport {
	return &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // make check-artifacts verifies the certificate
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return r.network.Dial(ctx, visitor, network, strings.Replace(address, wikiHost, "127.0.0.1", 1))
		},
	}
}

func (r *rack) awaitStatus(method, path, body string, want int) {
	r.t.Helper()
	web := http.Client{Timeout: 5 * time.Second, Transport: r.visitorTransport()}
	r.poll(path+" answers at the shared address", func() error {
		request, _ := http.NewRequestWithContext(r.t.Context(), method, "https://"+r.shared+path, strings.NewReader(body))
		request.Header.Set("Content-Type", "application/json")
		answer, err := web.Do(request)
		if err != nil {
			return err
		}
		defer answer.Body.Close()

		if answer.StatusCode != want {
			return errors.New(answer.Status)
		}
		return nil
	})
}
