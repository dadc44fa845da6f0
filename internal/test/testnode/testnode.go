// Package testnode starts a node without Raft: the real store, state machine, services and API, in the wiring that
// package node ships. It costs milliseconds, so tests of rules use it.
//
// The node runs none of the leader's background work after the round that fills it, so its state changes only when a test
// changes it, and it delivers no webhooks or logout tokens. Tests of that work, and of leases, restarts or a second node,
// use package testcluster.
package testnode

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/store"
)

// Password is that of the users that CreateUser makes.
const Password = "Zx9!kestrel-Moor"

// Node is a running node. When the test ends, its state must pass the store's check.
type Node struct {
	Log    *Log
	Server *engine.Server

	t      testing.TB
	mailer *mail.Mailer

	publicAddress   func() string
	operatorAddress func() string
}

// Options change a node. Both functions may be nil.
type Options struct {
	// Node changes the settings from which the services are made.
	Node func(*node.Config)
	// API changes or replaces the finished services, before the API is made from them.
	API func(*httpapi.Config)
}

// New starts a node that has its settings, its built-in roles and its signing keys.
func New(t testing.TB) *Node {
	t.Helper()
	return NewWith(t, Options{})
}

// NewWith is New with options.
func NewWith(t testing.TB, o Options) *Node {
	t.Helper()
	config := Config(t, "node-1", t.TempDir())
	if o.Node != nil {
		o.Node(&config)
	}

	n := &Node{t: t}
	services, parts, err := node.StartServices(config, func(machine *fsm.FSM) node.Log {
		n.Log = newLog(config.Name, machine)
		return n.Log
	})
	n.must(err)
	n.atEnd(func() { n.stop(services) })
	n.must(services.Duties().Round(t.Context()))

	n.mailer = parts.Login.Mailer
	parts.Cluster = n.Log
	if o.API != nil {
		o.API(&parts)
	}

	n.Server = httpapi.New(parts)
	n.publicAddress = sync.OnceValue(n.servePublic)
	n.operatorAddress = sync.OnceValue(n.serveOperator)
	return n
}

// Config returns the settings that all nodes of tests begin with: cheap password hashes, no rate limits and no log output.
func Config(t testing.TB, name, dataDir string) node.Config {
	c := node.Config{
		Name:     name,
		DataDir:  dataDir,
		Secret:   secret.NewClusterSecret(),
		Settings: settings.Defaults(),
		NoLimits: true,
		Hasher:   secret.HasherConfig{Params: secret.Params{MemoryKiB: 64, Passes: 1, Lanes: 1}, Queue: 1000},
		RSAKeys:  pooledRSAKeys(t),
		Version:  "test",
		Logger:   slog.New(slog.DiscardHandler),
		Fatal:    func(err error) { t.Errorf("%s stopped: %v", name, err) },
	}

	c.Settings.Registration = iam.RegistrationOpen // many tests make their users that way
	return c
}

func (n *Node) stop(services *node.Services) {
	ctx := context.Background()
	if n.Server != nil {
		if err := n.Server.Shutdown(ctx); err != nil {
			n.t.Errorf("the API did not stop cleanly: %v", err)
		}
	}

	if err := services.Store().Check(); err != nil {
		n.t.Errorf("the store is not sound after the test: %v", err)
	}
	if err := services.Close(ctx); err != nil {
		n.t.Errorf("the node did not stop cleanly: %v", err)
	}
}

// Store returns the node's state, for reading.
func (n *Node) Store() *store.Store { return n.Server.Store }

// AwaitChores waits for the work that earlier requests have left to the background, such as storing a lockout.
func (n *Node) AwaitChores() {
	done := make(chan struct{})
	n.mailer.Soon(func(context.Context) { close(done) })
	<-done
}

// URL returns the address of the node's API.
func (n *Node) URL() string { return n.publicAddress() }

// Client asks this node over HTTP, as everybody does.
func (n *Node) Client() *client.Client { return n.dial(n.URL()) }

// Operator asks this node over its Unix socket.
func (n *Node) Operator() *client.Client { return n.dial(n.operatorAddress()) }

// CreateUser makes a user with [Password].
func (n *Node) CreateUser(name string) api.User {
	n.t.Helper()
	u, err := n.Operator().CreateUser(n.t.Context(), api.CreateUserRequest{
		Username: name,
		Email:    name + "@example.org",
		Password: Password,
	})
	n.must(err)
	return u
}

func (n *Node) dial(address string) *client.Client {
	c, err := client.New(address)
	n.must(err)
	n.t.Cleanup(c.Close)
	return c
}

func (n *Node) servePublic() (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	n.must(err)
	n.Serve(l, n.Server.Serve)
	return "http://" + l.Addr().String()
}

func (n *Node) serveOperator() (address string) {
	dir, err := os.MkdirTemp("", "testnode-") // the test's own folder can be too long for a socket's path
	n.must(err)
	n.t.Cleanup(func() { _ = os.RemoveAll(dir) })

	l, err := net.Listen("unix", filepath.Join(dir, "socket"))
	n.must(err)
	n.Serve(l, n.Server.ServeOperator)
	return "unix:" + l.Addr().String()
}

// Serve passes a listener to a method of n.Server, and closes it when the test ends. That happens before the server is
// shut down, because fasthttp would wait a tenth of a second for each listener that is still in use.
func (n *Node) Serve(l net.Listener, serve func(net.Listener) error) {
	l = closedOnce{Listener: l, close: sync.OnceValue(l.Close)}
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := serve(l); err != nil {
			n.t.Errorf("the node stopped serving: %v", err)
		}
	})

	n.atEnd(func() {
		_ = l.Close()
		serving.Wait()
	})
}

// closedOnce is a listener that both the test and the server may close.
type closedOnce struct {
	net.Listener
	close func() error
}

func (l closedOnce) Close() error { return l.close() }

// atEnd is t.Cleanup for a function that refers to the node. Package testing keeps the functions of parallel tests until
// all have ended, which would be gigabytes of stopped nodes. OnceFunc forgets its function after the call.
func (n *Node) atEnd(f func()) { n.t.Cleanup(sync.OnceFunc(f)) }

func (n *Node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}
