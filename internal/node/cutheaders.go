package node

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/cluster"
)

const cutHeadersPath = "/proxies/cut-headers"

func (n *Node) offerCutHeaders() { cluster.Offer(n.cluster, cutHeadersPath, n.cutHeadersHere) }

func (n *Node) cutHeadersHere(context.Context, struct{}) ([]string, error) {
	return n.tokens.ClientsWithCutHeaders(), nil
}

// clientsWithCutHeaders implements doctor.Local.CutHeaders.
func (n *Node) clientsWithCutHeaders() []string {
	ctx, cancel := context.WithTimeout(context.Background(), dropsTimeout)
	defer cancel()

	// The doctor names silent nodes anyway.
	clientIDs, _ := askAllNodes(ctx, n, cutHeadersPath, struct{}{}, n.cutHeadersHere)
	slices.Sort(clientIDs)
	return slices.Compact(clientIDs)
}
