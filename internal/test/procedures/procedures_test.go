//go:build system

package procedures

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/keystone-auth/keystone/internal/test/testport"
)

const (
	upgrade    = "upgrade"
	leftBehind = "the cluster was recovered without this node"
)

var procedures = map[string]func(*site){
	"replace":    (*site).replaceMachine,
	"grow":       (*site).grow,
	"renumber":   (*site).renumber,
	"rename":     (*site).rename,
	"new-secret": func(s *site) { s.replaceSecret("keystone secret replace") },
	"new-keys":   (*site).replaceKeys,
	"compact":    func(s *site) { s.anyMachine().run("keystone cluster compact") },
	"recover":    (*site).recoverFromOne,
	"restore":    (*site).restore,
	upgrade:      (*site).upgrade,
}

// replaceMachine gives a new machine the name of a lost one, and sometimes its address.
func (s *site) replaceMachine() {
	lost, m := s.anyMachine(), s.newMachine()
	destroy(lost)
	s.forget(lost)
	m.name = lost.name
	if s.random.IntN(2) == 0 {
		m.address = lost.address
	}
	s.join(m)
}

// grow goes from three machines to five.
func (s *site) grow() {
	for len(s.machines) > 3 {
		s.remove(s.anyMachine())
	}
	s.join(s.newMachine())
	s.join(s.newMachine())
}

// renumber moves all machines at once. They share the loopback address, so each is told which port is its own.
func (s *site) renumber() {
	cutPower(s.machines...)
	var addresses []string
	for _, m := range s.machines {
		m.address = testport.Free(s.t)
		addresses = append(addresses, m.address)
	}

	for _, m := range s.machines {
		m.run("keystone cluster renumber --nodes " + strings.Join(addresses, ",") + " --own " + m.address)
	}

	s.boot()
}

func (s *site) rename() {
	s.anyMachine().run(fmt.Sprintf("keystone settings set KEYSTONE_PUBLIC_URL=https://%s.example.com JWT_ISSUER=https://%[1]s.example.com", s.newName("auth")))
}

func (s *site) replaceSecret(line string) {
	order := s.shuffled()
	old := order[0].read("cluster-secret")
	out := order[0].run(line)
	order[0].restart()

	for _, m := range order[1:] {
		m.run(printed(s.t, out, "secret replace"))
		m.restart()
	}

	s.anyMachine().run(printed(s.t, out, "secret status"))
	for _, m := range order {
		if strings.Contains(m.read("cluster-secret"), old) {
			s.t.Fatalf("%s still has the old secret", m.name)
		}
	}

	stranger := s.newMachine()
	stranger.refuses(fmt.Sprintf("echo %s | keystone init --config keystone.yaml --cluster %s --join %s", strings.TrimSpace(old), stranger.address, order[0].address),
		"a different cluster secret")

	s.awaitDailyBackup(order[0])
}

// awaitDailyBackup waits until the machine's newest backup fits its secret. Machines from earlier releases make none.
func (s *site) awaitDailyBackup(m *machine) {
	if !strings.Contains(m.read("keystone.yaml"), "\nkeystone_daily_backup_dir") {
		return
	}

	poll(s.t, "no backup fits the new secret", func() error {
		files, _ := filepath.Glob(m.path("keystone-backups/*.ksb"))
		if len(files) == 0 {
			return errors.New("there is none")
		}
		if out, err := m.try("keystone backup verify '" + files[len(files)-1] + "'"); err != nil {
			return errors.New(out)
		}
		return nil
	})
}

// replaceKeys deals with the theft of a machine.
func (s *site) replaceKeys() {
	stolen := s.anyMachine()
	destroy(stolen)
	s.forget(stolen)
	m := s.anyMachine()
	s.checkPeople(m)
	steps := m.refuses("keystone cluster replace-keys --again --yes", "not replaced yet")
	s.untilDone(m, printed(s.t, steps, "cluster remove "+stolen.name)+" --yes", "not_found")
	s.replaceSecret(printed(s.t, steps, "secret"))
	s.untilDone(m, "keystone cluster replace-keys", "Replaced all keys")
	s.join(s.newMachine())
}

// recoverFromOne gives up all machines but one. They come back later, and must never admit the person who was locked down meanwhile.
func (s *site) recoverFromOne() {
	order := s.shuffled()
	survivor, lost := order[0], order[1:]
	cutPower(order...)
	s.recoverOn(survivor)
	s.changePeople()
	requireStop(lost)
	cutPower(survivor)
	requireStop(lost)
	survivor.start()

	for _, m := range lost {
		check(s.t, os.RemoveAll(m.path("keystone-data")))
		m.set("keystone_join", survivor.address)
		m.start()
	}

	s.machines = order
	for _, m := range order {
		m.awaitReady()
	}
}

func (s *site) recoverOn(m *machine) {
	m.startLine = printed(s.t, m.run("keystone cluster recover --yes"), "serve")
	m.start()
	m.awaitReady()
	s.machines = []*machine{m}
}

// requireStop switches on machines that were left behind.
func requireStop(machines []*machine) {
	for _, m := range machines {
		m.start()
	}
	for _, m := range machines {
		m.awaitRefusal(leftBehind)
	}
}

func (s *site) restore() {
	if s.backup == "" {
		s.updateStick()
	}
	destroy(s.machines...)
	s.fill(s.found(s.restoreLine()), 3)
}

func (s *site) upgrade() {
	s.installNewest()
	s.awaitHealthy()
	s.anyMachine().run("keystone upgrade finish --yes")
}

// installNewest restarts one machine after the other with the program under test.
func (s *site) installNewest(env ...string) {
	s.program, s.env = s.newest, env
	for _, m := range s.shuffled() {
		m.install(s.program)
		m.env = env
		m.restart()
	}
}
