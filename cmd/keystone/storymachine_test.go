//go:build system && unix

package main

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// installMachine puts the program on the PATH, and prepares what the organization has beside Keystone.
func (s *story) installMachine([]string) {
	s.ts.Check(os.Mkdir(s.ts.MkAbs("bin"), 0o700))
	s.replaceLink("bin/keystone", s.program)
	s.ts.Setenv("PATH", s.ts.MkAbs("bin")+":"+s.ts.Getenv("PATH"))
	s.ts.Setenv("KEYSTONE_TEST_CLOCK_LINK", s.ts.MkAbs("clock"))
	s.ts.Setenv("SCHEMA", fill.Schema)
	website := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.Cleanup(website.Close)
	s.ts.Setenv("WEBSITE", website.URL)
}

func (s *story) replaceLink(name, target string) {
	link := s.ts.MkAbs(name)
	s.ts.Check(os.Symlink(target, link+".new"))
	s.ts.Check(os.Rename(link+".new", link))
}

// storyEnvironment names the variables that reach the node. Its other settings are in keystone.yaml.
var storyEnvironment = []string{"PATH", "HOME", "TMPDIR", "GOGC", "KEYSTONE_TEST_CLOCK_LINK"}

// machineCommand prepares a program with the script's folder and environment.
func (s *story) machineCommand(program string, args ...string) *exec.Cmd {
	cmd := exec.Command("env", append([]string{program}, args...)...)
	cmd.Dir = s.ts.MkAbs(".")
	for _, name := range storyEnvironment {
		cmd.Env = append(cmd.Env, name+"="+s.ts.Getenv(name))
	}
	return cmd
}

func (s *story) publicURL() string { return "http://" + s.ts.Getenv("HTTP") }

func (s *story) now() time.Time { return time.Now().Add(s.ahead) }

func (s *story) bootMachine([]string) {
	s.node = testprocess.Start(s, s.machineCommand("keystone", "serve", "--config", "keystone.yaml"))
	s.public = testprocess.Dial(s, s.publicURL())
	s.operator = testprocess.Dial(s, "unix:"+node.Socket(s.ts.MkAbs("keystone-data")))
	s.node.AwaitReady(s.public)
}

func (s *story) shutDownMachine([]string) {
	s.public.Close()
	s.operator.Close()
	http.DefaultClient.CloseIdleConnections()
	s.node.Stop()
	s.node = nil
}

// upgradeMachine installs today's program, and waits until the node uses its commands.
func (s *story) upgradeMachine([]string) {
	s.shutDownMachine(nil)
	s.replaceLink("bin/keystone", s.nextProgram)
	s.bootMachine(nil)
	s.awaitOutput([]string{fmt.Sprintf(`"%d"`, fsm.Version()), "keystone", "audit", "list", "--type", "cluster.version_activated", "--json"})
}

func (s *story) durationOf(count, unit string) time.Duration {
	n, err := strconv.Atoi(count)
	s.ts.Check(err)
	length, known := map[string]time.Duration{
		"minute": time.Minute,
		"hour":   time.Hour,
		"day":    24 * time.Hour,
	}[strings.TrimSuffix(unit, "s")]
	if !known {
		s.Fatalf("%s is no unit of time", unit)
	}
	return time.Duration(n) * length
}

// nameDay is "day VARIABLE in COUNT UNIT".
func (s *story) nameDay(args []string) {
	s.ts.Setenv(args[0], s.now().Add(s.durationOf(args[2], args[3])).UTC().Format(time.DateOnly))
}

// passTime is "pass COUNT UNIT". The node's timers count real time, so a restart stands in for the jobs that they would have run.
func (s *story) passTime(args []string) {
	const workingDay = 23 * time.Hour // a node takes a longer step for a wrong clock
	for left := s.durationOf(args[0], args[1]); left > 0; left -= workingDay {
		s.advanceClock(min(left, workingDay))
	}
	if s.node != nil {
		s.shutDownMachine(nil)
		s.bootMachine(nil)
		s.awaitDailyBackup()
	}
}

// awaitDailyBackup waits until a restarted node has made up for the backups of the skipped days. It is ready before that.
func (s *story) awaitDailyBackup() {
	testwait.Until(s, "the daily backup is overdue", func() bool {
		checkup, err := s.operator.Doctor(s.Context())
		s.ts.Check(err)
		return !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool { return f.Code == "backup_old" })
	})
}

// advanceClock returns when a running node has written something at the new time, as it does on every working day.
func (s *story) advanceClock(by time.Duration) {
	s.ahead += by
	s.replaceLink("clock", s.ahead.String())

	if s.node == nil {
		return
	}

	due := s.now().Add(-time.Second)
	testwait.Poll(s, "the node does not follow the clock", func() error {
		edited, err := s.operator.PatchClient(s.Context(), "website", api.PatchClientRequest{Description: api.To(rand.Text())})
		if err == nil && edited.UpdatedAt.Before(due) {
			return fmt.Errorf("it shows %s", edited.UpdatedAt)
		}
		return err
	})
}

// runDirectory is "directory start" and "directory change FILE".
func (s *story) runDirectory(args []string) {
	address := "ldap://" + s.ts.Getenv("DIRECTORY")
	bind := []string{"-x", "-H", address, "-D", "cn=manager,dc=example,dc=org", "-w", strings.TrimSpace(s.ts.ReadFile("directory.secret"))}
	if args[0] == "change" {
		s.ts.Check(s.ts.Exec("ldapmodify", append(bind, "-a", "-f", args[1])...))
		return
	}

	const years = 1000 * 24 * time.Hour
	ca := testca.NewLasting(s, years)
	ca.Issue(s.ts.MkAbs("directory"), years)
	s.ts.Check(os.Rename(ca.File, s.ts.MkAbs("directory/ca.pem")))
	testprocess.Start(s, s.machineCommand(need.Program(s, "slapd"), "-d", "0", "-f", "directory/slapd.conf", "-h", address))
	s.awaitOutput(append([]string{"cn=manager", "ldapwhoami"}, bind...))
}
