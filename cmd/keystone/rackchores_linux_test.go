//go:build system

package main

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
)

const wikiHost = "wiki.ship.example"

// doChoresBehindNginx edits no file of Keystone, and never reloads nginx.
func doChoresBehindNginx(r *rack) {
	a := r.machines[0]
	r.awaitSignIn()
	startWiki(r)
	r.awaitWiki()
	askTimeWithStockChrony(r)
	loseEachMachine(r)

	if out := a.run("cluster set-time " + time.Now().Add(-time.Minute).Format(time.RFC3339Nano)); !strings.Contains(out, "will be right in 1h") {
		r.t.Fatal(out)
	}
	r.poll("the clock loses time while people sign in", func() error {
		r.signInToWiki()
		return a.checkClock(-2*time.Second, 1900*time.Millisecond, true)
	})
	replaceMachine(r)
	renumberMachines(r)
	a.awaitOutput("cluster status", `The clocks are 5\d\S* ahead`) // although all nodes were stopped
	a.run("cluster set-time " + time.Now().Format(time.RFC3339Nano))
	if out := a.run("cluster status"); strings.Contains(out, "will be right in 1h") {
		r.t.Fatalf("the first correction goes on:\n%s", out)
	}
	restoreRack(r)
}

const nginxFrame = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
    access_log off;
    server { listen 127.0.0.1:3001; return 200 "Hello, $http_x_auth_username"; }
    %s
}`

func startWiki(r *rack) {
	a := r.machines[0]
	dir := r.t.TempDir()
	a.run("client create wiki --redirect-uri https://" + wikiHost + "/.keystone/callback")
	a.run("authority issue " + wikiHost + " --dir " + dir)
	a.run("settings set KEYSTONE_TRUSTED_PROXIES=" + r.network.Address(1, visitor))
	generated, err := a.command("keystone", "proxy", "config", "nginx", "--client", "wiki", "--certificates", dir).Output()
	if err = errors.Join(err, os.WriteFile(dir+"/nginx.conf", fmt.Appendf(nil, nginxFrame, generated), 0o600)); err != nil {
		r.t.Fatal(err)
	}

	r.startWithPriority(r.network.Command(visitor, need.Program(r.t, "nginx"), "-e", "stderr", "-p", dir, "-c", "nginx.conf"))
}

func (r *rack) signInToWiki() *testbrowser.Browser {
	r.t.Helper()
	b := testbrowser.New(r.t)
	b.HTTP.Transport = r.visitorTransport()
	return b.Open("https://"+wikiHost).Submit("password", "username", "ada", "password", rackPassword).Shows("Hello, ada")
}

// awaitWiki first lets the shared address settle, because a browser does not repeat a request.
func (r *rack) awaitWiki() {
	r.t.Helper()
	r.awaitOneHolder()
	r.awaitSignIn()
	web := http.Client{Timeout: 15 * time.Second, Transport: r.visitorTransport()}
	r.poll("nginx reaches Keystone", func() error {
		answer, err := web.Get("https://" + wikiHost)
		if err != nil {
			return err
		}
		defer answer.Body.Close()

		if answer.StatusCode >= http.StatusInternalServerError {
			return errors.New(answer.Status)
		}
		return nil
	})

	r.signInToWiki()
}

// awaitOneHolder waits until the same machine has had the shared address for longer than keepalived's checks are apart.
func (r *rack) awaitOneHolder() {
	r.t.Helper()
	var last []int
	var since time.Time
	r.poll("one machine keeps the shared address", func() error {
		var holders []int
		for _, m := range r.machines {
			if m.hasSharedAddress() {
				holders = append(holders, m.number)
			}
		}

		if !slices.Equal(holders, last) {
			last = holders
			since = time.Now()
		}
		if len(holders) != 1 || time.Since(since) < 5*time.Second {
			return fmt.Errorf("the machines %v have it", holders)
		}
		return nil
	})
}

func askTimeWithStockChrony(r *rack) {
	out, err := r.network.Command(visitor, need.Program(r.t, "test-chronyd"), "-Q", "-t", "60", "-u", "root",
		"pidfile "+r.t.TempDir()+"/pid", "server "+r.shared+" iburst").CombinedOutput()
	if err != nil || !regexp.MustCompile(`System clock wrong by -?[01]\.`).Match(out) {
		r.t.Fatalf("a device does not get the time: %v\n%s", err, out)
	}
}

func (m *rackMachine) completeJoinLine(printed string) string {
	return fmt.Sprintf("%s --config keystone.yaml --name m%d", regexp.MustCompile(`echo .*`).FindString(printed), m.number)
}

// replaceMachine brings a new machine whose firewall lets only the cluster's own traffic in. Its address would win in VRRP.
func replaceMachine(r *rack) {
	a, c := r.machines[0], r.machines[2]
	c.stopServices()
	c.chronyd.Stop()
	c.dir = r.t.TempDir()
	iptables := need.Program(r.t, "iptables")
	c.output(iptables, "-A", "INPUT", "-p", "112", "-j", "DROP")
	c.output(iptables, "-A", "INPUT", "-i", c.link, "-p", "tcp", "--dport", "443", "-j", "DROP")

	r.awaitSignIn()
	line := strings.Replace(c.completeJoinLine(a.run("cluster join-command")), " --shared-address "+r.shared+"/24", "", 1)
	if out, err := c.command("sh", "-c", line+" --shared-address "+r.shared+"1").CombinedOutput(); err == nil || !strings.Contains(string(out), "must be "+r.shared) {
		r.t.Fatalf("a mistyped shared address: %v\n%s", err, out)
	}
	c.output("sh", "-c", line)
	c.startChrony(0)
	c.startServices()
	a.awaitOutput("doctor", `"m3", the other machines`)
	r.awaitWiki()
	if log := c.keepalived.Stderr(); strings.Contains(log, "MASTER") {
		r.t.Fatalf("the machine behind the firewall took the address:\n%s", log)
	}
	c.output(iptables, "-F", "INPUT")
	c.awaitOutput("settings show KEYSTONE_TRUSTED_PROXIES", r.network.Address(1, visitor))
	a.awaitOutput("cluster status", `(?s)follower.*follower`)
	r.awaitNoFindings()
}

func renumberMachines(r *rack) {
	for _, m := range r.machines {
		m.stopServices()
		m.changeAddress(r.network.Address(1, 20+m.number))
		m.run(fmt.Sprintf("cluster renumber --nodes %[1]s21,%[1]s22,%[1]s23", r.network.Network(1)))
	}

	for _, m := range r.machines {
		m.startServices()
	}

	for _, m := range r.machines {
		m.run("health --wait 2m")
	}

	r.awaitWiki()
}

// restoreRack restores on an empty machine, with other addresses again. The other two still have their old files.
func restoreRack(r *rack) {
	a := r.machines[0]
	stick := r.t.TempDir()
	a.output("sh", "-c", "umask 077; echo a long phrase for the recovery kit >"+stick+"/phrase")
	a.run(fmt.Sprintf("recovery-kit create %[1]s/ship.kit --passphrase-file %[1]s/phrase", stick))
	a.run("backup create --plain " + stick + "/last.ksb")

	for _, m := range r.machines {
		m.stopServices()
		m.changeAddress(r.network.Address(1, m.number))
	}

	a.chronyd.Stop()
	a.dir = r.t.TempDir()
	printed := a.run(fmt.Sprintf("restore %[1]s/last.ksb --kit %[1]s/ship.kit --passphrase-file %[1]s/phrase --config keystone.yaml --name m1", stick))
	a.startChrony(0)
	a.startServices()
	a.run("health --wait 2m")

	for _, m := range r.machines[1:] {
		m.output("sh", "-c", m.completeJoinLine(printed)+" --yes")
		m.startServices()
	}

	a.awaitOutput("cluster status", `(?s)follower.*follower`)
	r.awaitWiki()
}
