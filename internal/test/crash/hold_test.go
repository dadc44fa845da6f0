//go:build system

package crash_test

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestHeldUpgrade runs the new release on all nodes with its command version held back, returns to the previous release, upgrades
// again and finishes. What was written in between is there at every step.
func TestHeldUpgrade(t *testing.T) {
	old := release.LastBefore(t, fsm.Version()).Program(t)
	next := made(t, shipped)
	for _, count := range []int{1, 3} {
		t.Run(strconv.Itoa(count), func(t *testing.T) { holdUpgrade(t, startSomeProcesses(t, old, count), old, next) })
	}
}

func holdUpgrade(t *testing.T, all []*process, old, next string) {
	tokens := newServiceTokens(t, old, all)
	was, will := checkSame(t, all[0], old, next)
	awaitAgreement(t, all[0], was)
	var people []string
	replace := func(p *process, program string) {
		p.stop()
		p.start(program)
		for _, p := range all {
			p.ready()
		}
		people = append(people, fmt.Sprint("person", len(people)))
		if _, err := p.operator().CreateUser(t.Context(), api.CreateUserRequest{Username: people[len(people)-1], Email: people[len(people)-1] + "@example.org", Password: upgradePassword}); err != nil {
			t.Fatal(err)
		}
		for _, name := range people {
			if _, err := p.client().Login(t.Context(), api.TokenRequest{Username: name, Password: upgradePassword}); err != nil {
				t.Fatalf("%s cannot sign in on %s: %v", name, p.name, err)
			}
		}
		tokens.check(t)
	}
	all[0].env = []string{fmt.Sprint("KEYSTONE_HOLD_COMMAND_VERSION=", was)} // one node is enough, and the old program ignores it
	for _, program := range []string{next, old, next} {
		for i, p := range all {
			replace(p, program)
			if program == next && i < len(all)-1 {
				all[0].prints(next, "all nodes run the newer Keystone", "upgrade", "finish", "--yes")
			}
		}
		if program == next {
			all[0].leadAnew(all)
			all[0].prints(next, `is not finished, because KEYSTONE_HOLD_COMMAND_VERSION is set on the node "a".`, "cluster", "status")
			all[0].prints(next, fmt.Sprintf(" command version %d\n", was), "cluster", "status")
			all[0].prints(next, `"upgrade_held"`, "doctor", "--json")
		}
		awaitAgreement(t, all[0], was)
	}

	last := all[len(all)-1]
	last.prints(next, "add --yes to confirm", "upgrade", "finish")
	last.prints(next, "The upgrade is finished, and the new features are available", "upgrade", "finish", "--yes")
	last.prints(next, "There is no upgrade to finish", "upgrade", "finish", "--yes")
	if awaitAgreement(t, all[0], will).Held {
		t.Error("the status still reports a hold")
	}
	tokens.check(t)
	checkNoWayBack(t, last, old, next)
}

// leadAnew gives the leadership to the last node, which holds nothing back. A new leader tries to switch versions at once.
func (p *process) leadAnew(all []*process) {
	if len(all) == 1 {
		return
	}

	for _, to := range all[1:] {
		testwait.Poll(p.t, to.name+" does not lead", func() error {
			_, err := p.operator().TransferLeadership(p.t.Context(), to.name)
			return err
		})
	}
}

// prints runs a command on the node's machine. The command may fail.
func (p *process) prints(program, want string, args ...string) {
	p.t.Helper()
	if out, _ := exec.Command(program, append(args, "--data", p.folder)...).CombinedOutput(); !strings.Contains(string(out), want) {
		p.t.Errorf("keystone %s does not print %q:\n%s", strings.Join(args, " "), want, out)
	}
}
