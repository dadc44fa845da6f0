//go:build system

package procedures

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

const (
	password = "Correct-horse-battery-7"
	// earlierSignIns make the log so long that a joining node applies it in several batches.
	earlierSignIns = 300
)

// site is a cluster, and what its operator knows and keeps.
type site struct {
	t                *testing.T
	random           *rand.Rand
	program, newest  string // the one that new machines get, and the one under test
	env              []string
	machines         []*machine
	names            int
	rightful, locked []string
	stick, backup    string // the folder that survives the machines, and the newest backup in it
}

// newSite installs a cluster, and gives it a history.
func newSite(t *testing.T, program string, size int) *site {
	name := fnv.New64()
	_, _ = name.Write([]byte(t.Name()))
	s := &site{
		t:       t,
		random:  rand.New(rand.NewPCG(*seed, name.Sum64())),
		program: program,
		newest:  program,
		stick:   t.TempDir(),
	}

	check(t, os.WriteFile(filepath.Join(s.stick, "phrase"), []byte("seven gulls over the harbor wall\n"), 0o600))
	out := s.found("keystone init --public-url https://auth.example.com")
	s.changePeople()

	for range earlierSignIns {
		s.requireSignIn(s.machines[0], s.rightful[0], "")
	}

	s.fill(out, size)
	return s
}

func (s *site) newName(prefix string) string {
	s.names++
	return fmt.Sprint(prefix, s.names)
}

func (s *site) newMachine() *machine {
	m := newMachine(s.t, s.newName("machine"), s.program)
	m.env = s.env
	return m
}

func (s *site) anyMachine() *machine { return s.machines[s.random.IntN(len(s.machines))] }

func (s *site) shuffled() []*machine {
	all := slices.Clone(s.machines)
	s.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

func (s *site) forget(m *machine) {
	s.machines = slices.DeleteFunc(s.machines, func(other *machine) bool { return other == m })
}

// found begins a cluster on a new machine, and returns what the command printed.
func (s *site) found(line string) string {
	s.machines = []*machine{s.newMachine()}
	return s.machines[0].setUp(line)
}

// fill adds machines with the join line in the output of found.
func (s *site) fill(out string, size int) {
	for len(s.machines) < size {
		m := s.newMachine()
		m.setUp(printed(s.t, out, "init --join"))
		s.machines = append(s.machines, m)
	}
	s.awaitHealthy()
}

func (s *site) join(m *machine) {
	m.setUp(printed(s.t, s.anyMachine().run("keystone cluster join-command"), "init --join"))
	s.machines = append(s.machines, m)
}

func (s *site) remove(m *machine) {
	destroy(m)
	s.forget(m)
	s.untilDone(s.anyMachine(), "keystone cluster remove --yes "+m.name, "not_found")
}

// untilDone repeats a command whose outcome an election has left open. A repetition may be refused with the code done.
func (s *site) untilDone(m *machine, line, done string) {
	s.t.Helper()
	poll(s.t, line, func() error {
		if out, err := m.try(line); err != nil && !strings.Contains(out, done) {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// awaitHealthy waits until exactly the site's machines vote, at their present addresses and with equal data.
func (s *site) awaitHealthy() {
	s.t.Helper()
	for _, m := range s.machines { // each node learns by itself that another one is back
		s.awaitHealthyAt(m)
	}
}

func (s *site) awaitHealthyAt(asked *machine) {
	s.t.Helper()
	operator := testprocess.Dial(s.t, "unix:"+asked.path("keystone-data/keystone.sock"))
	poll(s.t, "the cluster is not healthy", func() error {
		status, err := operator.Cluster(s.t.Context())
		if err != nil || len(status.Nodes) != len(s.machines) {
			return fmt.Errorf("%d nodes: %w", len(status.Nodes), err)
		}

		for _, n := range status.Nodes {
			known := slices.ContainsFunc(s.machines, func(m *machine) bool { return m.name == n.Name && m.address == n.Address })
			if !known || !n.HasLease || n.Role == "nonvoter" || n.Agrees == nil || !*n.Agrees {
				return fmt.Errorf("%+v", n)
			}
		}
		return nil
	})
}

// boot starts the machines in a random order. The minority starts only when the others work without it.
func (s *site) boot() {
	order := s.shuffled()
	for i, m := range order {
		m.start()
		if i >= len(order)/2 {
			for _, started := range order[:i+1] {
				started.awaitReady()
			}
		}
	}
}

// changePeople adds a person, and locks down somebody who could sign in until now.
func (s *site) changePeople() {
	m := s.anyMachine()
	for len(s.rightful) < 3 {
		name := s.newName("person")
		s.untilDone(m, fmt.Sprintf("echo %s | keystone user create --username %s --email %[2]s@example.org --password-file -", password, name), "conflict")
		s.rightful = append(s.rightful, name)
	}

	s.untilDone(m, "keystone user lock-down "+s.rightful[1], "conflict")
	s.locked = append(s.locked, s.rightful[1])
	s.rightful = slices.Delete(s.rightful, 1, 2)
}

// requireSignIn signs in as a client does, which tries again while a leader is elected. want is the error code, if any.
func (s *site) requireSignIn(m *machine, name, want string) {
	s.t.Helper()
	poll(s.t, name+" gets no answer from "+m.name, func() error {
		_, err := m.public.Login(s.t.Context(), api.TokenRequest{Username: name, Password: password})
		code := client.CodeOf(err)
		if err != nil && (code == "" || code == "temporarily_unavailable") {
			return err
		}
		if code != want {
			s.t.Fatalf("%s signs in at %s: got %v, want the code %q", name, m.name, err, want)
		}
		return nil
	})
}

func (s *site) checkPeople(machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		for _, name := range s.rightful {
			s.requireSignIn(m, name, "")
		}
		for _, name := range s.locked {
			s.requireSignIn(m, name, "account_disabled")
		}
	}
}

func (s *site) kit() string {
	return fmt.Sprintf("'%s/site.kit' --passphrase-file '%[1]s/phrase'", s.stick)
}

// updateStick copies a backup to the stick. It creates a recovery kit only if Keystone asks for one.
func (s *site) updateStick() {
	m := s.anyMachine()
	var copied struct {
		File string `json:"file"`
	}

	out := m.run("keystone backup copy --leaves-machine --json '" + s.stick + "'")
	check(s.t, json.NewDecoder(strings.NewReader(out[max(0, strings.Index(out, "{")):])).Decode(&copied))
	s.backup = copied.File
	findings, _ := m.try("keystone doctor --json") // its exit code tells of any serious finding
	if strings.Contains(findings, "recovery_kit_missing") || strings.Contains(findings, "recovery_kit_outdated") {
		m.run("keystone recovery-kit create --force " + s.kit())
	}
}

func (s *site) restoreLine() string { return "keystone restore '" + s.backup + "' --kit " + s.kit() }

// checkEverything does what must work after every procedure.
func (s *site) checkEverything() {
	s.awaitHealthy()
	s.checkPeople(s.machines...)
	s.changePeople()

	newcomer := s.newMachine()
	s.join(newcomer)
	cutPower(s.machines...)
	s.boot()
	s.checkPeople(s.machines...)
	s.remove(newcomer)
	s.awaitHealthy()

	s.updateStick()
	spare := s.newMachine()
	spare.setUp(s.restoreLine())
	s.checkPeople(spare)
	spare.run("keystone audit verify")
	destroy(spare)
}
