//go:build clusters

package proxies_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testproxy"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// forEachProxy runs a test for nginx, Caddy and Traefik side by side.
func forEachProxy(t *testing.T, test func(t *testing.T, proxy string)) {
	t.Parallel()
	for _, proxy := range testproxy.Names {
		t.Run(proxy, func(t *testing.T) {
			need.Program(t, proxy)
			t.Parallel()
			test(t, proxy)
		})
	}
}

// startProgram runs a server until the test ends, and shows its output if the test fails.
func startProgram(t *testing.T, address, name string, args ...string) {
	t.Helper()
	startCommand(t, address, name, exec.Command(need.Program(t, name), args...))
}

func startCommand(t *testing.T, address, name string, process *exec.Cmd) (outputFile string) {
	t.Helper()
	output := must(os.Create(filepath.Join(t.TempDir(), "output")))(t)
	process.Stdout, process.Stderr = output, output
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}

	ended := make(chan struct{})
	go func() {
		process.Wait()
		close(ended)
	}()

	t.Cleanup(func() {
		process.Process.Kill()
		<-ended
		output.Close()
		if text, _ := os.ReadFile(output.Name()); t.Failed() && name != "python3" {
			t.Logf("%s wrote:\n%s", name, text[max(0, len(text)-3000):])
		}
	})

	testwait.Poll(t, name+" does not listen", func() error {
		select {
		case <-ended:
			t.Fatalf("%s has ended", name)
		default:
		}

		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
	return output.Name()
}

// startProxy runs a proxy with these files as they are, and returns the path of its log.
func startProxy(t *testing.T, proxy, address string, files ...string) (log string) {
	t.Helper()
	command := testproxy.Command(t, proxy, files...)
	output := startCommand(t, address, proxy, command)
	if proxy == "nginx" {
		return filepath.Join(command.Dir, "access.log")
	}
	return output
}
