package node

import (
	"context"
	"time"
)

const reconnectsPath = "/reconnecting-callers"

func (n *Node) ownReconnectingCallers(context.Context, struct{}) ([]string, error) {
	return n.server.ReconnectingCallers(), nil
}

// reconnectingCallers leaves out the nodes that don't answer.
func (n *Node) reconnectingCallers() []string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	all, _ := askAllNodes(ctx, n, reconnectsPath, struct{}{}, n.ownReconnectingCallers)
	return all
}
