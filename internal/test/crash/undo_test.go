//go:build system

package crash_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// TestUpgradeIsUndoneByPrintedSteps runs the commands that keystone upgrade undo prints, after an upgrade without any preparation.
func TestUpgradeIsUndoneByPrintedSteps(t *testing.T) {
	old := release.LastBefore(t, fsm.Version()).Program(t)
	next := made(t, shipped)
	all := startSomeProcesses(t, old, 3)
	all[0].hire("before")
	status, err := all[0].operator().Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	was := status.Nodes[0].Commands
	awaitAgreement(t, all[0], was)
	for _, p := range all {
		p.stop()
		p.start(next)
		p.ready()
	}
	awaitAgreement(t, all[0], fsm.Version())
	all[0].hire("after")
	all[0].shell(next, "keystone settings set ACCESS_TOKEN_EXPIRE_MINUTES=7 --data "+all[0].folder)
	awaitAgreement(t, all[0], fsm.Version())

	printed := all[0].shell(next, "keystone cluster status --data "+all[0].folder)
	holder := slices.IndexFunc(all, func(p *process) bool { return strings.Contains(printed, `"`+p.name+`" has a backup`) })
	if holder < 0 {
		t.Fatalf("the status names no backup:\n%s", printed)
	}
	first := all[holder]
	for _, p := range all {
		p.stop()
	}
	printed = first.shell(next, "keystone upgrade undo --name "+first.name+" --cluster "+first.peer+" --data "+first.folder)
	here, elsewhere, _ := strings.Cut(printed, "On each other machine")
	stopped, running, _ := strings.Cut(here, "Start Keystone on this machine")
	first.shell(old, commandsIn(stopped))
	first.start(old)
	first.shell(old, commandsIn(running))
	if shown := first.shell(old, "keystone settings show ACCESS_TOKEN_EXPIRE_MINUTES --json --data "+first.folder); !regexp.MustCompile(`"value": ?"7"`).MatchString(shown) {
		t.Errorf("the setting is lost: %s\n%s", shown, printed)
	}
	if !strings.Contains(running, "keystone import sync") {
		t.Errorf("no step restarts a sync, which the restore ends:\n%s", printed)
	}
	for _, p := range slices.Delete(slices.Clone(all), holder, holder+1) {
		p.shell(old, strings.ReplaceAll(commandsIn(elsewhere), first.folder, p.folder))
		p.start(old)
		p.ready()
	}

	awaitAgreement(t, first, was)
	for _, p := range all {
		for name, exists := range map[string]bool{"before": true, "after": false} {
			if _, err := p.client().Login(t.Context(), api.TokenRequest{Username: name, Password: upgradePassword}); (err == nil) != exists {
				t.Errorf("%s signs in on %s: %v", name, p.name, err)
			}
		}
	}
}

func commandsIn(steps string) string {
	return strings.Join(regexp.MustCompile(`(?m)^ +.*$`).FindAllString(steps, -1), "\n")
}

func (p *process) hire(name string) {
	p.t.Helper()
	if _, err := p.operator().CreateUser(p.t.Context(), api.CreateUserRequest{Username: name, Email: name + "@example.org", Password: upgradePassword}); err != nil {
		p.t.Fatal(err)
	}
}

// shell runs a script on the node's machine, where the program is installed as keystone.
func (p *process) shell(program, script string) string {
	p.t.Helper()
	bin := p.t.TempDir()
	if err := os.Symlink(program, filepath.Join(bin, "keystone")); err != nil {
		p.t.Fatal(err)
	}

	cmd := exec.Command("sh", "-ec", script)
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "KEYSTONE_SECRET="+p.secret)
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}
