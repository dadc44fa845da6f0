package node

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/ops/refusals"
)

const (
	refusalsPath    = "/token-refusals"
	refusalsTimeout = 2 * time.Second
)

// shareRefusals gives the API a record of refused checks, and lets it search the records of all nodes.
func (n *Node) shareRefusals(c *httpapi.Config) {
	record := new(refusals.Record)
	here := func(_ context.Context, q api.RefusalQuery) ([]refusals.Report, error) {
		return []refusals.Report{record.Find(n.config.Name, q)}, nil
	}
	cluster.Offer(n.cluster, refusalsPath, here)

	c.Refusals = record
	c.TokenRefusals = func(ctx context.Context, q api.RefusalQuery) api.TokenRefusals {
		ctx, cancel := context.WithTimeout(ctx, refusalsTimeout)
		defer cancel()

		reports, _ := askAllNodes(ctx, n, refusalsPath, q, here) // Merge names the silent nodes
		return refusals.Merge(q, n.cluster.MemberNames(), reports)
	}
}
