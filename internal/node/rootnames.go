package node

import (
	"cmp"
	"context"
	"time"

	"github.com/keystone-auth/keystone/internal/ops/authority"
)

const (
	rootNamesPath    = "/root-names"
	rootNamesTimeout = 3 * time.Second
)

// rootNamesOfCluster asks the other nodes for the names that this node lacks. Any node may create the root certificate,
// but only the first machine has the domain, and a machine in another network has no shared address.
func (n *Node) rootNamesOfCluster(ctx context.Context) authority.RootNames {
	ctx, cancel := context.WithTimeout(ctx, rootNamesTimeout)
	defer cancel()
	answers, _ := askAllNodes(ctx, n, rootNamesPath, true, n.rootNamesHere) // a silent node must not prevent HTTPS

	names := n.ownRootNames()
	for _, other := range answers {
		names.FirstDomain = cmp.Or(names.FirstDomain, other.FirstDomain)
		names.SharedAddress = cmp.Or(names.SharedAddress, other.SharedAddress)
	}
	return names
}

func (n *Node) rootNamesHere(context.Context, bool) ([]authority.RootNames, error) {
	return []authority.RootNames{n.ownRootNames()}, nil
}

func (n *Node) ownRootNames() authority.RootNames {
	var names authority.RootNames
	if n.config.TLS.Auto {
		names.FirstDomain = n.config.TLS.Domain
	}
	if shared := n.sharedAddress(); shared != nil {
		names.SharedAddress = shared.Address
	}
	return names
}
