//go:build clusters

package cluster_test

import (
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/simnet"
)

// network is that of the running test, or nil if the test uses real time and real sockets.
var network *simnet.Network

// inVirtualTime runs a test in which a busy machine causes no timeout or election, and waiting costs little.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	need.FullRun(t, "starts a cluster")
	defer func() { network = nil }()
	simnet.Run(t, func(t *testing.T, n *simnet.Network) {
		network = n
		test(t)
	})
}

// runVirtual is t.Run in virtual time.
func runVirtual(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { inVirtualTime(t, test) })
}

// simulate connects a node to the simulated network and clock, if the test has them.
func simulate(c *cluster.Config) {
	if network == nil {
		return
	}

	c.Listen, c.ListenPacket = network.Listen, network.ListenPacket
	if c.Dial == nil {
		c.Dial = network.Dialer("127.0.0.1")
	}
	if c.Clock == nil {
		c.Clock = simnet.Uptime
	}
}
