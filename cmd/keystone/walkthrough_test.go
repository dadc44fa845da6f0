//go:build clusters

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// damageHeading begins the sections of the backup reference that TestRecoveryPage follows.
const damageHeading = "\n## Most nodes are damaged"

var (
	shellBlock = regexp.MustCompile("(?ms)^ *```sh\n(?: *# on ([a-z, ]+)\n)?(.*?)^ *```")
	// copiedValues are the placeholders that a reader fills in from earlier output.
	copiedValues = map[string]*regexp.Regexp{
		"kss_…":          regexp.MustCompile(`echo (kss_\S+)`),
		"keystone-….ksb": regexp.MustCompile(`stick/(keystone-\S+\.ksb)`),
		"SECRET":         regexp.MustCompile(`(ksc_[\w-]+)`),
		"REFRESH":        regexp.MustCompile(`"refresh_token":"([^"]+)"`),
		"TOKEN":          regexp.MustCompile(`"access_token":"([^"]+)"`),
	}
)

// TestWalkthrough runs the sh blocks of the pages that a new operator follows, in order. Each machine is a folder with its own
// loopback ports, and the test plays systemd. The upgrade installs the same version: it tests the page, not compatibility.
func TestWalkthrough(t *testing.T) {
	need.FullRun(t, "starts nodes")
	w := newWalkthrough(t)
	w.follow(w.readPage("README.md"), "laptop")
	w.follow(w.readPage("docs/connect/api.md"), "laptop")
	w.dev.stop(t)
	w.follow(w.readPage("docs/start/install.md"), "a")
	w.follow(w.readPage("docs/start/first-application.md"), "a")

	backUp, restore, _ := strings.Cut(w.readPage("docs/run/backup.md"), "## Restore a backup")
	otherWays, _, _ := strings.Cut(w.readPage("docs/reference/backups.md"), damageHeading)
	byHand, practice, _ := strings.Cut(otherWays, "## Restore a copy")
	w.shell(w.machines["a"], "mkdir ../stick")
	w.follow(backUp, "a")
	w.follow(byHand, "a")
	w.shell(w.machines["a"], "cp monday.ksb phrase ../spare")
	for _, name := range []string{"c", "b", "a"} {
		w.stopNode(w.machines[name])
		w.shell(w.machines[name], "rm -r keystone-data keystone-backups keystone.yaml cluster-secret")
	}
	w.follow(practice, "a")
	w.follow(restore, "a")
	w.stopNode(w.machines["spare"])

	testwait.Until(t, "all nodes vote", func() bool {
		return strings.Count(w.shell(w.machines["a"], "keystone cluster status"), "follower") == 2
	})
	w.follow(w.readPage("docs/run/upgrade.md"), "a")
	w.runLine(w.machines["c"], "keystone user roles grace # prints sales")
}

type walkthrough struct {
	t        *testing.T
	machines map[string]*manualMachine
	copied   map[string]string
	dev      *devRun
}

type manualMachine struct {
	name, folder, http, cluster string
	node                        *testprocess.Process
}

func newWalkthrough(t *testing.T) *walkthrough {
	w := &walkthrough{t: t, machines: map[string]*manualMachine{}, copied: map[string]string{}}
	root := t.TempDir()
	for _, name := range []string{"laptop", "a", "b", "c", "spare"} {
		m := &manualMachine{name: name, folder: filepath.Join(root, name), http: testport.Free(t), cluster: testport.Free(t)}
		w.machines[name] = m

		if err := os.MkdirAll(filepath.Join(m.folder, "bin"), 0o700); err != nil {
			t.Fatal(err)
		}

		// Scripts, because the test binary acts as the program only under the name keystone.
		w.shell(m, `printf '#!/bin/sh\nexec "%s" "$@"\n' "$(command -v keystone)" > keystone-new; chmod +x keystone-new; cp keystone-new bin/keystone`)
	}
	return w
}

func (w *walkthrough) readPage(name string) string {
	text, err := os.ReadFile(filepath.Join("..", "..", name))
	if err != nil {
		w.t.Fatal(err)
	}
	return string(text)
}

// follow runs each block of the text on the machines that it names, or else on the usual one.
func (w *walkthrough) follow(text, usual string) {
	blocks := shellBlock.FindAllStringSubmatch(text, -1)
	if len(blocks) == 0 {
		w.t.Fatalf("no sh block in %.40q", text)
	}

	for _, block := range blocks {
		if block[1] == "" {
			block[1] = usual
		}

		for name := range strings.SplitSeq(block[1], ", ") {
			if w.machines[name] == nil {
				w.t.Fatalf("there is no machine %q", name)
			}
			for line := range strings.Lines(strings.ReplaceAll(block[2], "\\\n", " ")) {
				w.runLine(w.machines[name], strings.TrimSpace(line))
			}
		}
	}
}

func (w *walkthrough) runLine(m *manualMachine, line string) {
	w.t.Logf("%s$ %s", m.name, line)
	line, want, _ := strings.Cut(w.localize(m, line), "# prints ")
	switch {
	case strings.HasPrefix(line, "make "):
		target := strings.Fields(line)[1]
		if !strings.Contains(w.readPage("Makefile"), "\n"+target+":") {
			w.t.Errorf("the Makefile has no target %s", target)
		}
		if target == "run" {
			w.dev = startDev(w.t, "--data", filepath.Join(m.folder, "keystone-dev"), "--no-demo", "--port", strconv.Itoa(testport.Row(w.t, 4)))
		}
	case line == "systemctl enable --now keystone", line == "systemctl restart keystone":
		w.stopNode(m)
		w.startNode(m, "keystone serve --config keystone.yaml")
	case strings.Contains(line, "systemctl"), strings.Contains(line, "sudo "):
		w.t.Fatalf("%q would change this machine: use a block without sh", line)
	case strings.HasPrefix(line, "keystone serve"):
		w.startNode(m, line)
	default:
		out := w.shell(m, line)
		if !strings.Contains(out, want) {
			w.t.Fatalf("the output has no %s:\n%s", want, out)
		}
		for placeholder, pattern := range copiedValues {
			if found := pattern.FindStringSubmatch(out); found != nil {
				w.copied[placeholder] = found[1]
			}
		}
	}
}

// localize replaces the addresses, paths and placeholders of the manual.
func (w *walkthrough) localize(m *manualMachine, line string) string {
	pairs := []string{
		"keystone init", "keystone init --config keystone.yaml --name " + m.name + " --cluster " + m.cluster + " --http " + m.http,
		"keystone restore /media/", "keystone restore --config keystone.yaml --name " + m.name + " ../",
		"/media/", "../",
		"10.0.0.7:7400", w.machines["a"].cluster,
		"127.0.0.1:8090", m.http,
		"https://auth.example.com/", "http://" + m.http + "/",
		"/etc/keystone/", "./",
		"/var/lib/keystone", "keystone-data",
		"/usr/bin/", "bin/",
		"KEYSTONE_SECRET", "KEYSTONE_SECRET", "KEYSTONE_TOKEN", "KEYSTONE_TOKEN", // not placeholders
	}
	if w.dev != nil {
		pairs = append(pairs, "http://localhost:8000", w.dev.URL)
	}

	for placeholder, value := range w.copied {
		pairs = append(pairs, placeholder, value)
	}
	return strings.NewReplacer(pairs...).Replace(line)
}

func (m *manualMachine) command(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", line)
	cmd.Dir = m.folder
	cmd.Env = append(os.Environ(), "KEYSTONE_ARGON2_MEMORY_KIB=64", "KEYSTONE_ARGON2_PASSES=1", "GORACE=atexit_sleep_ms=0", "no_proxy=*")
	if m.name == "laptop" { // or commands would prefer a Keystone that is installed here
		cmd.Env = append(cmd.Env, "KEYSTONE_DATA=keystone-dev")
	}
	return cmd
}

func (w *walkthrough) shell(m *manualMachine, line string) string {
	out, err := m.command(line).CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s$ %s: %v\n%s", m.name, line, err, out)
	}
	return string(out)
}

func (w *walkthrough) launchNode(m *manualMachine, line string) {
	m.node = testprocess.Start(w.t, m.command("exec bin/"+line))
	w.t.Cleanup(m.node.Kill)
}

func (w *walkthrough) startNode(m *manualMachine, line string) {
	w.launchNode(m, line)
	m.node.Await(m.name+" is ready", func() bool { return m.command("curl -sf http://"+m.http+"/health/ready").Run() == nil })
}

func (w *walkthrough) stopNode(m *manualMachine) {
	if m.node == nil {
		return
	}
	m.node.Stop()
	m.node = nil
}
