//go:build system

package procedures

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// sharedProcessor are the settings for many nodes on one busy machine.
var sharedProcessor = []string{"GOMAXPROCS=1", "KEYSTONE_NO_RATE_LIMIT=true", "KEYSTONE_HASH_NICENESS=0", "KEYSTONE_ELECTION_TIMEOUT=2s"}

// machine is a folder with its own program, and two ports on the loopback address.
type machine struct {
	t                        *testing.T
	name, dir, address, http string
	env                      []string
	startLine                string
	node                     *testprocess.Process // nil: it is switched off
	public                   *client.Client
}

func newMachine(t *testing.T, name, program string) *machine {
	m := &machine{t: t, name: name, dir: t.TempDir(), address: testport.Free(t), http: testport.Free(t)}
	m.public = testprocess.Dial(t, "http://"+m.http)
	m.install(program)
	return m
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// poll is testwait.Poll at a pace that leaves the processor to the nodes.
func poll(t *testing.T, what string, done func() error) {
	t.Helper()
	pace := time.NewTicker(250 * time.Millisecond)
	defer pace.Stop()

	testwait.Poll(t, what, func() error {
		err := done()
		if err != nil {
			<-pace.C
		}
		return err
	})
}

func (m *machine) path(name string) string { return filepath.Join(m.dir, name) }

func (m *machine) read(name string) string {
	m.t.Helper()
	text, err := os.ReadFile(m.path(name))
	check(m.t, err)
	return string(text)
}

func (m *machine) install(program string) {
	check(m.t, os.RemoveAll(m.path("keystone")))
	check(m.t, os.Symlink(program, m.path("keystone")))
}

func (m *machine) shell(line string) *exec.Cmd {
	cmd := exec.Command("/bin/sh", "-c", line)
	cmd.Dir = m.dir
	cmd.Env = slices.Concat([]string{"PATH=" + m.dir, "HOME=" + m.dir, "TMPDIR=" + os.TempDir()}, sharedProcessor, m.env)
	return cmd
}

func (m *machine) try(line string) (string, error) {
	out, err := m.shell(line).CombinedOutput()
	return string(out), err
}

func (m *machine) run(line string) string {
	m.t.Helper()
	out, err := m.try(line)
	if err != nil {
		m.t.Fatalf("%s# %s: %v\n%s", m.name, line, err, out)
	}
	return out
}

func (m *machine) refuses(line, reason string) string {
	m.t.Helper()
	out, err := m.try(line)
	if err == nil || !strings.Contains(out, reason) {
		m.t.Fatalf("%s# %s: want a refusal with %q, got %v\n%s", m.name, line, reason, err, out)
	}
	return out
}

// printed returns the indented command line in the output that runs the given keystone command.
func printed(t *testing.T, output, command string) string {
	t.Helper()
	match := regexp.MustCompile(`(?m)^ +(?:\$ )?((?:echo \S+ \| )?keystone ` + command + `.*)$`).FindStringSubmatch(output)
	if match == nil {
		t.Fatalf("keystone %s is not among the printed commands:\n%s", command, output)
	}
	return match[1]
}

// setUp runs a command that writes the configuration, with flags for what a real machine would detect, and starts the node.
func (m *machine) setUp(line string) string {
	m.t.Helper()
	out := m.run(line + " --config keystone.yaml --name " + m.name + " --cluster " + m.address + " --http " + m.http)
	m.startLine = printed(m.t, out, "serve")
	m.start()
	m.awaitReady()
	return out
}

// set changes a line of the configuration file.
func (m *machine) set(setting, value string) {
	text := regexp.MustCompile(`(?m)^`+setting+`: .*$`).ReplaceAllLiteralString(m.read("keystone.yaml"), setting+": "+value)
	check(m.t, os.WriteFile(m.path("keystone.yaml"), []byte(text), 0o600))
}

func (m *machine) move() {
	m.address = testport.Free(m.t)
	m.set("keystone_cluster", m.address)
}

func (m *machine) start() { m.node = testprocess.Start(m.t, m.shell("exec "+m.startLine)) }

func (m *machine) awaitReady() {
	m.t.Helper()
	poll(m.t, m.name+" is not ready", func() error {
		if m.node.HasEnded() {
			m.t.Fatalf("%s has stopped:\n%s", m.name, m.node.Stderr())
		}
		_, err := m.public.Health(m.t.Context())
		return err
	})
}

// awaitRefusal waits until the node stops by itself.
func (m *machine) awaitRefusal(reason string) {
	m.t.Helper()
	if err := m.node.Wait(); err == nil || !strings.Contains(m.node.Stderr(), reason) {
		m.t.Fatalf("%s did not stop with %q: %v\n%s", m.name, reason, err, m.node.Stderr())
	}
	m.node = nil
}

func (m *machine) restart() {
	m.t.Helper()
	m.node.Stop()
	m.start()
	m.awaitReady()
}

func cutPower(machines ...*machine) {
	for _, m := range machines {
		if m.node.HasEnded() {
			m.t.Fatalf("%s has stopped:\n%s", m.name, m.node.Stderr())
		}
		m.node.Kill()
		m.node = nil
	}
}

// destroy cuts the power, and leaves nothing on the disks.
func destroy(machines ...*machine) {
	isOff := func(m *machine) bool { return m.node == nil }
	cutPower(slices.DeleteFunc(slices.Clone(machines), isOff)...)

	for _, m := range machines {
		check(m.t, os.RemoveAll(m.dir))
	}
}
