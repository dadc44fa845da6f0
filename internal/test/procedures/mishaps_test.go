//go:build system

package procedures

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func startSite(t *testing.T, size int) *site {
	t.Helper()
	return newSite(t, inParallel(t), size)
}

func TestOldLogEntriesAfterNewSecret(t *testing.T) {
	s := startSite(t, 1)
	m := s.machines[0]
	old := m.read("cluster-secret")
	s.replaceSecret("keystone secret replace")
	m.awaitAudit("cluster.secret_replaced", 1)
	cutPower(m)

	m.run("keystone secret save new-secret --from cluster-secret")
	check(t, os.WriteFile(m.path("cluster-secret"), []byte(old), 0o600))
	m.start()
	m.awaitRefusal("a different cluster secret")
	check(t, os.WriteFile(m.path("keystone-data/state.db"), []byte("damaged"), 0o600))
	m.start() // the repair must not make the wrong secret acceptable
	m.awaitRefusal("a different cluster secret")

	check(t, os.Rename(m.path("new-secret"), m.path("cluster-secret")))
	check(t, os.WriteFile(m.path("keystone-data/state.db"), []byte("damaged"), 0o600))
	s.boot()
	s.join(s.newMachine())
	s.checkPeople(s.machines...)
}

func TestCancelNewSecret(t *testing.T) {
	const begin, cancel = "keystone secret replace", "keystone secret replace --cancel"
	s := startSite(t, 2)
	a, b := s.machines[0], s.machines[1]
	old := a.read("cluster-secret")
	a.refuses(cancel, "nothing to cancel")
	line := printed(t, a.run(begin), "secret replace")
	b.run(begin) // by mistake
	b.refuses(line, "already has another new secret")
	b.run(cancel)
	a.restart()
	b.refuses(begin, "already accepts another secret")
	a.refuses("keystone cluster join-command", "is being replaced")
	a.refuses("keystone recovery-kit create "+s.kit(), "is being replaced")
	a.refuses("keystone secret rotate", "is being replaced")
	a.refuses("keystone secret status --wait 1ms", b.name)
	a.run("keystone audit verify")

	if printed(t, a.run(begin), "secret replace") != line {
		t.Error("repeating the command created another secret")
	}

	b.run(line)
	for _, m := range s.machines {
		m.run(cancel)
		m.restart()
	}

	a.run("keystone secret status --wait 3m")
	if a.read("cluster-secret") != old || b.read("cluster-secret") != old {
		t.Error("the old secret is not back")
	}

	s.checkPeople(a, b)
	a.awaitAudit("cluster.secret_change_started", 3)
	a.awaitAudit("cluster.secret_change_canceled", 3)
	a.awaitAudit("cluster.secret_replaced", 0)
}

func (m *machine) awaitAudit(event string, want int) {
	m.t.Helper()
	poll(m.t, "the audit log is wrong", func() error {
		if got := strings.Count(m.run("keystone audit list --type "+event), event); got != want {
			return fmt.Errorf("it has %s %d times, want %d", event, got, want)
		}
		return nil
	})
}

func TestPracticeRecoveryLosesNothing(t *testing.T) {
	const recovery = "keystone cluster recover --yes"
	s := startSite(t, 2)
	a, b := s.machines[0], s.machines[1]
	spare := s.newMachine()
	cutPower(a)
	check(t, os.Remove(a.path("keystone-data/keystone.sock")))
	check(t, os.CopyFS(spare.path("keystone-data"), os.DirFS(a.path("keystone-data"))))
	spare.env = []string{"KEYSTONE_SECRET_FILE=" + a.path("cluster-secret"), "KEYSTONE_CLUSTER=" + spare.address, "KEYSTONE_HTTP=" + spare.http}
	a.start()
	a.awaitReady()
	spare.refuses(recovery, "this data folder is a copy")
	s.changePeople()

	cutPower(a) // now the copy looks like a survivor
	out := spare.run(recovery)
	if !strings.Contains(out, "may have newer data: "+b.name) || !strings.Contains(out, "can still form a majority") {
		t.Errorf("a warning is missing:\n%s", out)
	}
	spare.startLine = printed(t, out, "serve")
	spare.start()
	b.awaitRefusal("only a practice copy")
	destroy(spare)
	check(t, os.Remove(b.path("keystone-data/replaced")))
	s.boot()
	s.checkPeople(a, b)
}

// The old majority knows neither the address nor the secret of the cluster, which was recovered twice and has lost its first machine.
func TestOldMajorityIsFound(t *testing.T) {
	s := startSite(t, 3)
	first, old := s.machines[0], s.machines[1:]
	cutPower(s.machines...)
	firstAddress := first.address
	first.move()
	s.recoverOn(first)
	s.replaceSecret("keystone secret replace")
	second := s.newMachine()
	s.join(second)
	cutPower(first, second)
	for _, m := range old {
		m.start()
	}
	old[0].awaitReady()
	s.recoverOn(second)
	for _, m := range old {
		m.awaitRefusal(leftBehind)
	}
	cutPower(second)
	requireStop(old)

	// The way out, had the recovery been a test. A backup is then restored in the place of a member.
	s.machines = old
	for _, m := range old {
		check(t, os.Remove(m.path("keystone-data/replaced")))
	}
	s.boot()
	s.updateStick()
	restored := s.newMachine()
	restored.address = firstAddress
	restored.setUp(s.restoreLine())
	for _, m := range old {
		m.awaitRefusal("restored from a backup")
	}
}
