//go:build clusters

package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

// TestDevPrintsARenamedAdministrator follows the advice for importing a user named admin.
func TestDevPrintsARenamedAdministrator(t *testing.T) {
	data := t.TempDir()
	flags := []string{"--nodes", "1", "--no-demo", "--port", "auto", "--data", data}
	run := startDev(t, flags...)

	for _, command := range []string{"user update admin --username keystone-admin", "admin create --username admin"} {
		if said, err := exec.Command("keystone", append(strings.Fields(command), "--data", data)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %s", command, said)
		}
	}
	run.stop(t)

	run = startDev(t, flags...)
	printed := api.TokenRequest{Username: run.Admin.Username, Password: run.Admin.Password}
	if _, err := run.node(t, 0).Login(t.Context(), printed); err != nil {
		t.Errorf("the printed username %s can't sign in: %v", printed.Username, err)
	}
	run.stop(t)
}
