//go:build system

package crash_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

// TestMoreConnectionsThanFiles: with a limit of 1,024 files and 1,100 idle connections, a node still writes its log and its
// files, and serves again when the connections end.
func TestMoreConnectionsThanFiles(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has many loopback addresses without configuration")
	}

	limited := filepath.Join(t.TempDir(), "keystone")
	if err := os.WriteFile(limited, fmt.Appendf(nil, "#!/bin/sh\nulimit -n 1024 && exec %q \"$@\"\n", made(t, shipped)), 0o700); err != nil {
		t.Fatal(err)
	}

	p := startSomeProcesses(t, limited, 1)[0]
	var idle []net.Conn
	for i := range 1100 {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+i%20))}} // each stays below the limit per address
		c, err := dialer.Dial("tcp", p.http)
		if err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
		defer c.Close()

		idle = append(idle, c)
	}

	if _, err := idle[len(idle)-1].Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the last connection was not refused: %v", err)
	}
	if open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", p.cmd.PID())); err == nil && len(open) > 600 {
		t.Errorf("the node has %d files open", len(open))
	}

	operator := p.operator()
	if _, err := operator.CreateUser(t.Context(), api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: upgradePassword}); err != nil {
		t.Errorf("the node cannot make a change: %v", err)
	}
	if err := operator.Backup(t.Context(), io.Discard); err != nil {
		t.Errorf("the node cannot make a backup: %v", err)
	}

	for _, c := range idle {
		c.Close()
	}

	p.ready()
}
