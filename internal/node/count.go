package node

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
)

// limitsPath is where nodes ask each other about limits.
const limitsPath = "/tally"

// startLimiter sets up the limiter that counts requests and failed logins, together with the peers that c names.
func (s *Services) startLimiter(c quorum.Config) {
	if !s.config.NoLimits {
		s.windows = ratelimit.NewLimiter(ratelimit.DefaultCallers)
	}

	c.Windows = s.windows
	c.Deadline = s.config.Consult
	c.Now = s.log.Now
	c.Began = s.log.Now()
	if s.folder.used { // its memory was lost with the last process; times of proofs are in whole seconds
		c.Began = c.Began.Add(lease.MaxApart + time.Second)
	}

	s.quorum = quorum.New(c)
}

// limiterPeers tells the limiter how to reach the other nodes.
func (n *Node) limiterPeers() quorum.Config {
	return quorum.Config{
		Self:      n.cluster.ID(),
		Members:   n.cluster.Members,
		Voters:    n.cluster.VoterIDs,
		Allowance: n.cluster.Allowance,
		Ask: func(ctx context.Context, node string, b quorum.Batch) (r quorum.Replies, err error) {
			err = n.cluster.Ask(ctx, node, limitsPath, b, &r)
			return r, err
		},
	}
}
