package node

import (
	"github.com/keystone-auth/keystone/internal/state/vault"
)

// connectSites lets this node be a center or a site. Both have followed the state since before the first log entry was applied.
func (s *Services) connectSites(keys vault.Keys) {
	c, f := s.center, s.follower
	c.State = keys.State
	c.Keys = keys
	c.Now = s.log.Now
	c.Applied = s.applied
	c.CheckDirectories = s.tokens.Login.CheckDirectories
	if !s.config.NoLimits {
		c.Limiter = s.quorum
	}

	f.State = keys.State
	f.Keys = keys
	f.Web = s.web
	f.Now = s.log.Now
	f.Log = s.config.Logger
	f.Version = s.config.Version
}

// followCenter has the leader of a site read its center's feed.
func (n *Node) followCenter() {
	n.follower.DiskEncryption = n.weakestDiskEncryption
	n.cluster.Lead(n.follower.Run)
}
