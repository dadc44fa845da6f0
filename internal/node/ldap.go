package node

import (
	"github.com/keystone-auth/keystone/internal/accounts"
	"github.com/keystone-auth/keystone/internal/ldapserver"
	"github.com/keystone-auth/keystone/internal/ldaptree"
)

func (n *Node) newLDAPServer() ldapServer {
	directory := &ldaptree.Directory{State: n.login.State, Login: n.login, OAuth: n.tokens, Accounts: accounts.New(n.login), HasLease: n.cluster.HasLease}
	return ldapserver.New(ldapserver.Config{Directory: directory, TLS: n.authority.TLS(), Log: n.config.Logger})
}
