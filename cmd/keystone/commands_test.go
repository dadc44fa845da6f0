//go:build clusters

package main

import (
	"io"
	"strings"
	"testing"
)

func TestUnknownCommandsAndFlags(t *testing.T) {
	for given, want := range map[string]string{
		"usr list":          "there is no command keystone usr: did you mean keystone user?",
		"client craete x":   "there is no command keystone client craete: did you mean keystone client create?",
		"client frobnicate": "there is no command keystone client frobnicate: see keystone client --help",
		"user list --serch": "unknown flag: --serch: did you mean --search?",
		"user list --x9":    "unknown flag: --x9: see keystone user list --help",
		"admin create ada":  "keystone admin create takes no arguments: use --username ada",
		"user list ada":     "keystone user list takes no arguments\nUsage: keystone user list [flags]",
		"status":            "there is no command keystone status: did you mean keystone cluster status?",
		"app list":          "there is no command keystone app: did you mean keystone client list?",
		"people rm ada":     "there is no command keystone people: did you mean keystone user delete?",
		"user add ada":      "there is no command keystone user add: did you mean keystone user create?",
		"site create ship":  "there is no command keystone site create: did you mean keystone site add?",
		"import people.csv": "keystone import takes no arguments: did you mean keystone import --from people.csv?",
		"import password=x": "keystone import takes no arguments: put the database's URL in the variable DATABASE_URL",
		"import verfy":      "there is no command keystone import verfy: did you mean keystone import verify?",
		"promote b":         "there is no command keystone promote: did you mean keystone cluster promote?",
		"start":             "there is no command keystone start: did you mean keystone serve?",
		"backup create":     "accepts 1 arg(s), received 0\nUsage: keystone backup create FILE [flags]",
	} {
		root := rootCommand()
		root.SetArgs(strings.Fields(given))
		root.SetOut(io.Discard)
		if err := root.Execute(); err == nil || err.Error() != want {
			t.Errorf("keystone %s: %v, want %s", given, err, want)
		}
	}
}

// TestVersionFlag: --version is what people try first.
func TestVersionFlag(t *testing.T) {
	var out strings.Builder
	root := rootCommand()
	root.SetArgs([]string{"--version"})
	root.SetOut(&out)
	if err := root.Execute(); err != nil || !strings.Contains(out.String(), version) {
		t.Errorf("keystone --version: %v, %q", err, out.String())
	}
}
