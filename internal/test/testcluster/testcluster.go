// Package testcluster starts one to five real nodes inside one test: real logs on disk, real TLS
// between them, real HTTP in front. Nothing of a node is replaced; only its password hashes are cheap, and
// what a machine under load cannot hurry along is given more time.
//
// When the test ends, the nodes that still run must agree about the state, and every state file must
// pass its check.
//
// The package also has what the tests in its subfolders share: a browser, an application and a mailbox.
package testcluster

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime/pprof"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// Password is that of every user that a Cluster makes.
const Password = "Zx9!kestrel-Moor"

// Cluster is some nodes of one cluster.
type Cluster struct {
	Nodes []*Node
	t     testing.TB
}

// Node is one of them. It may be stopped and started again on the same data.
type Node struct {
	Name string
	Dir  string

	t      testing.TB
	config node.Config
	mu     sync.Mutex
	run    *node.Node // nil while it is stopped
}

// Start starts n nodes and returns when each of them is ready.
func Start(t testing.TB, n int) *Cluster {
	t.Helper()
	return StartWith(t, n, func(*node.Config) {})
}

// StartWith is Start with a change to the configuration of each node.
func StartWith(t testing.TB, n int, change func(*node.Config)) *Cluster {
	t.Helper()
	c := Prepare(t, n, change)
	c.Start()
	return c
}

// Prepare is StartWith for whoever has something to do in the data folders first, which do not exist yet.
func Prepare(t testing.TB, n int, change func(*node.Config)) *Cluster {
	t.Helper()
	need.FullRun(t, "starts a cluster")

	c := &Cluster{t: t}
	shared, dir := secret.NewClusterSecret(), t.TempDir()
	var initial []cluster.Peer
	for i := range n {
		initial = append(initial, cluster.Peer{Name: fmt.Sprintf("node-%d", i+1), Address: FreeAddress(t)})
	}

	for _, peer := range initial {
		config := testnode.Config(t, peer.Name, filepath.Join(dir, peer.Name))
		config.HTTP = FreeAddress(t)
		config.Secret = shared
		config.Timings = cluster.Timings{Retry: 50 * time.Millisecond, Stabilisation: 100 * time.Millisecond}
		config.Consult = testwait.Patience

		if n > 1 {
			config.Bind, config.Initial = peer.Address, initial
		}

		change(&config)
		if n > 1 && !dependsOnTimings(config) {
			WithSteadyLeader(&config)
		}

		c.Nodes = append(c.Nodes, &Node{Name: peer.Name, Dir: config.DataDir, t: t, config: config})
	}
	return c
}

// Start starts the nodes of a cluster that was prepared.
func (c *Cluster) Start() {
	c.t.Helper()
	c.t.Cleanup(c.finish)
	for _, n := range c.Nodes {
		n.Start()
	}
	c.WaitReady()
}

// FreeAddress returns a loopback address whose port was free a moment ago.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return testport.Free(t)
}

// finish checks what the test left behind.
func (c *Cluster) finish() {
	if !c.t.Failed() {
		c.WaitAgreed()
	}

	for _, n := range c.Nodes {
		n.Stop()
		s, err := store.Open(filepath.Join(n.Dir, "state.db"))
		if err != nil {
			c.t.Errorf("%s: %v", n.Name, err)
			continue
		}
		if err := s.Check(); err != nil {
			c.t.Errorf("%s: %v", n.Name, err)
		}

		_ = s.Close()
	}
}

// WaitReady returns when each running node can answer and the cluster is filled.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	for _, n := range c.running() {
		operator := n.Operator() // each client keeps its connection until the test ends
		testwait.Poll(c.t, n.Name+" is not ready", func() error {
			ready, err := operator.Ready(context.Background())
			if err == nil && !ready {
				return fmt.Errorf("not yet")
			}
			return err
		})
	}
}

// WaitAgreed returns when all running nodes have applied the same log and have the same state.
func (c *Cluster) WaitAgreed() {
	c.t.Helper()
	testwait.Poll(c.t, "the nodes do not agree", c.Agreed)
}

// Agreed says which running nodes have applied another part of the log or have another state than the first one.
func (c *Cluster) Agreed() error {
	var first store.Meta
	for i, n := range c.running() {
		meta, err := n.Running().Store().Meta()
		switch {
		case err != nil:
			return err
		case n.Running().Cluster().Applied() < meta.Index: // requests are answered from memory, which follows the store
			return fmt.Errorf("%s has stored entry %d, but does not show it yet", n.Name, meta.Index)
		case i == 0:
			first = meta
		case meta.Index != first.Index:
			return fmt.Errorf("%s is at %d, the first one at %d", n.Name, meta.Index, first.Index)
		case meta.Hash != first.Hash:
			return fmt.Errorf("%s has another state at %d", n.Name, meta.Index)
		}
	}
	return nil
}

func (c *Cluster) running() (all []*Node) {
	for _, n := range c.Nodes {
		if n.Running() != nil {
			all = append(all, n)
		}
	}
	return all
}

// Leader returns the node that leads, when there is one.
func (c *Cluster) Leader() (leader *Node) {
	c.t.Helper()
	testwait.Poll(c.t, "nobody leads", func() error {
		for _, n := range c.running() {
			if n.Running().Cluster().Role() == "leader" {
				leader = n
				return nil
			}
		}
		return fmt.Errorf("no leader among %d nodes", len(c.running()))
	})
	return leader
}

// Followers returns the running nodes that do not lead.
func (c *Cluster) Followers() (all []*Node) {
	leader := c.Leader()
	for _, n := range c.running() {
		if n != leader {
			all = append(all, n)
		}
	}
	return all
}

// CreateUser makes a user with [Password] and the given roles.
func (c *Cluster) CreateUser(name string, roles ...string) api.User {
	c.t.Helper()
	u, err := c.Nodes[0].Operator().CreateUser(c.t.Context(), api.CreateUserRequest{
		Username: name,
		Email:    name + "@example.org",
		Password: Password,
		Roles:    roles,
	})
	if err != nil {
		c.t.Fatal(err)
	}
	return u
}

// Config is what the node is started with.
func (n *Node) Config() node.Config { return n.config }

// Configure changes what a stopped node is started with.
func (n *Node) Configure(change func(*node.Config)) { change(&n.config) }

// Start starts the node on its data.
func (n *Node) Start() {
	n.t.Helper()
	testport.AwaitRelease(n.config.HTTP)
	testport.AwaitRelease(n.config.Bind)
	running, err := node.Start(context.Background(), n.config)
	if err != nil {
		n.t.Fatalf("%s: %v", n.Name, err)
	}

	n.config.HTTP = running.HTTP() // the same address after a restart
	n.mu.Lock()
	defer n.mu.Unlock()

	n.run = running
}

// Stop stops the node cleanly.
func (n *Node) Stop() {
	n.t.Helper()
	n.mu.Lock()
	running := n.run
	n.run = nil
	n.mu.Unlock()

	if running == nil {
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), testwait.Patience)
	defer cancel()

	if err := running.Close(ctx); err != nil {
		n.t.Errorf("%s did not stop cleanly: %v", n.Name, err)
		_ = pprof.Lookup("goroutine").WriteTo(n.t.Output(), 1)
	}
}

// Heal does what keystone serve does with a node that has failed because of damage.
func (n *Node) Heal() {
	n.t.Helper()
	healed, err := n.Running().Heal(context.Background())
	n.mu.Lock()
	defer n.mu.Unlock()
	n.run = healed
	if err != nil {
		n.t.Fatalf("%s: %v", n.Name, err)
	}
}

// Running returns the node itself, or nil while it is stopped.
func (n *Node) Running() *node.Node {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.run
}

// Store returns the state of the running node, for reading.
func (n *Node) Store() *store.Store { return n.Running().Store() }

// Client asks this node over HTTP, as everybody does.
func (n *Node) Client() *client.Client { return n.dial("http://" + n.config.HTTP) }

// Operator asks this node over its Unix socket.
func (n *Node) Operator() *client.Client { return n.dial("unix:" + node.Socket(n.Dir)) }

func (n *Node) dial(address string) *client.Client {
	n.t.Helper()
	c, err := client.New(address)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(c.Close)
	return c
}

// ErrorOf drops the result of a call and keeps its error.
func ErrorOf(_ any, err error) error { return err }
