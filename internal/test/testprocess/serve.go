package testprocess

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testport"
)

// Config describes a node for Serve.
type Config struct {
	Program string
	Env     []string // the whole environment: nothing is inherited from the test
}

// Node is a process of keystone serve.
type Node struct {
	*Process
	Data, URL        string
	Public, Operator *client.Client
}

// Serve starts a lone node with a new data folder and a free port, and returns when it is ready.
func Serve(t testing.TB, c Config) *Node {
	t.Helper()
	address := testport.Free(t)
	n := &Node{Data: filepath.Join(t.TempDir(), "data"), URL: "http://" + address}
	cmd := exec.Command(c.Program, "serve", "--data", n.Data, "--http", address)
	cmd.Env = append([]string{}, c.Env...) // nil would inherit
	n.Process = Start(t, cmd)
	n.Public = Dial(t, n.URL)
	n.Operator = Dial(t, "unix:"+filepath.Join(n.Data, "keystone.sock"))
	n.AwaitReady(n.Public)
	return n
}

// AwaitReady waits until the node tells this client that it is ready.
func (p *Process) AwaitReady(c *client.Client) {
	p.t.Helper()
	p.Await("the node is ready", func() bool {
		ready, err := c.Ready(p.t.Context())
		return ready && err == nil
	})
}

// Dial returns a client that is closed when the test ends.
func Dial(t testing.TB, address string) *client.Client {
	t.Helper()
	c, err := client.New(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
