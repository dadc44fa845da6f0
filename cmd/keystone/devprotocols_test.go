//go:build clusters

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testport"
)

func TestDevWithLDAPAndRADIUS(t *testing.T) {
	data := filepath.Join(t.TempDir(), "dev")
	r := startDev(t, "--data", data, "--nodes", "1", "--no-demo", "--port", strconv.Itoa(testport.Row(t, 2)), "--ldap", "--radius")
	defer r.stop(t)

	saved, err := os.ReadFile(r.CAFile)
	if err != nil {
		t.Fatal(err)
	}

	exported, err := exec.CommandContext(t.Context(), "keystone", "authority", "export", "--data", data).Output()
	if err != nil || string(exported) != string(saved) || !strings.HasPrefix(string(saved), "-----BEGIN CERTIFICATE-----") {
		t.Errorf("ca_file has %q, and the command prints %q: %v", saved, exported, err)
	}

	shown, err := exec.CommandContext(t.Context(), "keystone", "authority", "show", "--data", data).Output()
	n := r.Nodes[0]
	for _, address := range []string{n.LDAP, n.LDAPS, n.RADIUS, n.RadSec} {
		if address == "" || !strings.Contains(string(shown), address) {
			t.Errorf("the node does not listen at %q: %s, %v", address, shown, err)
		}
	}
}
