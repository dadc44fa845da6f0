package testcluster

import (
	"context"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// WithProtocols turns on the listeners for LDAP and RADIUS. A node that is started again gets other ports.
func WithProtocols(c *node.Config) {
	const anyPort = "127.0.0.1:0"
	c.Protocols = authority.Addresses{LDAP: anyPort, LDAPS: anyPort, RADIUS: anyPort, RadSec: anyPort}
}

// Protocols returns the addresses at which the node listens for LDAP and RADIUS.
func (n *Node) Protocols() authority.Addresses { return n.Running().Protocols() }

// AuthorityPEM returns the certificate that clients of those listeners have to trust.
func (n *Node) AuthorityPEM() (text string) {
	n.t.Helper()
	operator := n.Operator()
	testwait.Poll(n.t, n.Name+" has no certificate authority", func() error {
		listeners, err := operator.Listeners(context.Background())
		text = listeners.CACertificate
		return err
	})
	return text
}
