// Package addressguard keeps the shared address off a machine with a closed firewall. keepalived takes the address whenever it hears
// nobody, and its announcements still get out. So the nodes compare notes over the cluster port, and keepalived's check asks for the
// result. See cluster/DESIGN.md.
package addressguard

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
)

const (
	askPath = "/shared-address"

	roundPause  = 2 * time.Second
	dialTimeout = 1500 * time.Millisecond // enough to repeat one lost packet
	askTimeout  = 2500 * time.Millisecond
)

// Config connects a Guard to its node.
type Config struct {
	Cluster *cluster.Node
	API     string                    // host:port at which other machines reach this node's API
	TLS     bool                      // whether the API uses it
	Shared  func() *api.SharedAddress // returns nil if the machine has no shared address
	Ready   func() bool
	Log     *slog.Logger
}

// Guard decides whether this machine may have the shared address.
type Guard struct {
	Config
	verdict atomic.Pointer[verdict]
}

// New returns a Guard that answers the other nodes.
func New(c Config) *Guard {
	g := &Guard{Config: c}
	g.verdict.Store(&verdict{untested: c.Shared() != nil})
	cluster.Offer(c.Cluster, askPath, func(ctx context.Context, callerAPI string) (machine, error) {
		reaches := acceptsConnections(ctx, callerAPI)
		own := g.describeMachine()
		own.ReachesCaller = reaches
		return own, nil
	})
	return g
}

// Yields tells whether this machine must leave the address to the others.
func (g *Guard) Yields() bool {
	v := g.verdict.Load()
	return v.untested || v.problem != ""
}

// Problem describes what the operator must fix, or is "". The Guard may be nil.
func (g *Guard) Problem() string {
	if g == nil {
		return ""
	}
	return g.verdict.Load().problem
}

// Run keeps the verdict up to date until the context ends.
func (g *Guard) Run(ctx context.Context) {
	for {
		before := *g.verdict.Load()
		next := g.examine(ctx, before)

		if ctx.Err() != nil {
			return
		}

		g.verdict.Store(&next)
		if next.problem != "" && next.problem != before.problem {
			g.Log.Warn("this machine leaves the shared address to the others", "reason", next.problem)
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(roundPause):
		}
	}
}

func (g *Guard) examine(ctx context.Context, before verdict) verdict {
	if g.Shared() == nil {
		return verdict{}
	}

	members := g.Cluster.Members()
	if !slices.Contains(members, g.Cluster.ID()) { // behind a closed firewall, a node never finishes joining
		return verdict{untested: true}
	}

	peers := g.askPeers(ctx, members)
	if len(peers) == 0 && !g.Ready() {
		others := slices.DeleteFunc(g.Cluster.Addresses(), func(address string) bool { return address == g.Cluster.Address() })
		return verdict{untested: g.isClusterServingAt(ctx, others)}
	}
	return judge(before, g.describeMachine(), peers, func(peer machine) bool { return acceptsConnections(ctx, peer.API) })
}

func (g *Guard) describeMachine() machine {
	m := machine{API: g.API, Ready: g.Ready(), Yields: g.Yields()}
	if shared := g.Shared(); shared != nil && shared.Problem == "" {
		m.Shared = shared.Address
		m.Holds = shared.Held
	}
	return m
}

// askPeers leaves out the members that don't answer.
func (g *Guard) askPeers(ctx context.Context, members []string) []machine {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	peers := make([]machine, len(members))
	var asking sync.WaitGroup
	for i, id := range members {
		if id == g.Cluster.ID() {
			continue
		}

		asking.Go(func() {
			var peer machine
			if g.Cluster.Ask(ctx, id, askPath, g.API, &peer) == nil {
				peers[i] = peer
			}
		})
	}

	asking.Wait()
	return slices.DeleteFunc(peers, func(peer machine) bool { return peer.API == "" })
}

func acceptsConnections(ctx context.Context, address string) bool {
	dialer := net.Dialer{Timeout: dialTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}
