//go:build system && linux

package hosts_test

import (
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/hosts"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestOneMachineFollowsItsAddress never edits the configuration that keystone init wrote.
func TestOneMachineFollowsItsAddress(t *testing.T) {
	s := newSite(t)
	answers := func() {
		t.Helper()
		testwait.Poll(s.t, "the node does not answer at "+s.address(1), func() error {
			_, err := s.api(1).Health(t.Context())
			return err
		})
	}
	s.shell(1, "keystone init --name a --http :8000 --http-insecure")
	s.Must("-n", s.Name(1), "addr", "flush", "dev", hosts.Inside("n"))
	s.serve(1)
	s.shell(1, "keystone health --wait 2m && keystone scope create read:offline")

	s.network = 1
	s.Must("-n", s.Name(1), "addr", "add", s.address(1)+"/24", "dev", hosts.Inside("n"))
	s.wayOut(1)
	answers()

	// The new address must still count when the node is no longer alone.
	s.shell(1, fmt.Sprintf("keystone cluster join-command | grep -F %s:7400 > ../b/line", s.address(1)))
	s.shell(2, "sh line")
	s.serve(2)
	s.shell(2, "keystone health --wait 2m && keystone scope list | grep read:offline")
	s.stop(1)
	s.serve(1)
	answers()

	s.Must("-n", s.Name(3), "addr", "flush", "dev", hosts.Inside("n"))
	s.shell(3, "keystone init")
	s.serve(3)
	s.shell(3, "keystone health --wait 2m")
}
