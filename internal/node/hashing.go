package node

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/run/confined"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

const (
	hashingPath = "/hashing"
	// otherHashersTimeout is shorter than the second for which a readiness probe usually waits.
	otherHashersTimeout = 500 * time.Millisecond
	// otherHashersEvery bounds the questions to other nodes, because anybody can call the health check.
	otherHashersEvery = time.Second
)

// hashingReport is the answer of one node.
type hashingReport struct {
	Node      string
	Serves    bool // apart from hashing
	Condition secret.Condition
}

func (s *Services) startHasher() *secret.Hasher {
	c := s.config.Hasher
	c.Log = s.config.Logger
	c.Fallback = func(err error) {
		c.Log.Warn("cannot start the processes for password hashing: logins will slow down other requests", "error", err)
	}

	s.hasher = secret.NewHasher(c)
	if c.MemoryKiB > 0 {
		confined.TakeMemoryFrom(s.hasher.Reserve)
	}

	return s.hasher
}

func (n *Node) offerHashing() { cluster.Offer(n.cluster, hashingPath, n.hashingHere) }

func (n *Node) hashingHere(context.Context, bool) ([]hashingReport, error) {
	serves := n.current.Load() && n.cluster.HasLease() && n.cluster.Trouble() == nil
	return []hashingReport{{Node: n.config.Name, Serves: serves, Condition: n.hasher.Condition()}}, nil
}

func (n *Node) hashingReports(within time.Duration) []hashingReport {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	reports, _ := askAllNodes(ctx, n, hashingPath, true, n.hashingHere) // a silent node can't take over, and the doctor names it anyway
	return reports
}

// hashingConditions implements doctor.Local.Hashing.
func (n *Node) hashingConditions() map[string]secret.Condition {
	byNode := map[string]secret.Condition{}
	for _, r := range n.hashingReports(time.Second) {
		byNode[r.Node] = r.Condition
	}
	return byNode
}

// otherHashers knows whether another node could take over this node's sign-ins.
type otherHashers struct {
	node *Node

	asking wait.Lock
	asked  time.Time
	found  bool
}

func (o *otherHashers) exist(ctx context.Context) bool {
	if o.asking.Acquire(ctx) != nil {
		return false
	}
	defer o.asking.Release()

	if time.Since(o.asked) >= otherHashersEvery {
		o.found = slices.ContainsFunc(o.node.hashingReports(otherHashersTimeout), func(r hashingReport) bool {
			return r.Serves && r.Condition.Failure == ""
		})
		o.asked = time.Now()
	}
	return o.found
}
