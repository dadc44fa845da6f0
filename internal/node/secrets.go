package node

import (
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
)

// clusterSecrets are the node's cluster secrets, and the keys derived from them. They can change while the node runs.
type clusterSecrets struct {
	all    atomic.Pointer[[]secret.ClusterSecret]
	sealer *secret.Sealer
	marker *secret.Marker
	web    *secret.WebSealer
	audit  *secret.AuditSigner
}

func newClusterSecrets(current secret.ClusterSecret, previous []secret.ClusterSecret) *clusterSecrets {
	s := &clusterSecrets{
		sealer: secret.NewSealer(current, previous...),
		marker: secret.NewMarker(current, previous...),
		web:    secret.NewWebSealer(current, previous...),
		audit:  secret.NewAuditSigner(current, previous...),
	}
	s.all.Store(new(append([]secret.ClusterSecret{current}, previous...)))
	return s
}

// held returns the accepted secrets, the current one first.
func (s *clusterSecrets) held() []secret.ClusterSecret { return *s.all.Load() }

// useSecrets gives all parts of the node these secrets. The cluster comes last, because it reports them to the other nodes.
func (n *Node) useSecrets(all []secret.ClusterSecret) error {
	s := n.secrets
	for _, use := range []func(secret.ClusterSecret, ...secret.ClusterSecret){s.sealer.Use, s.marker.Use, s.web.Use, s.audit.Use} {
		use(all[0], all[1:]...)
	}
	s.all.Store(&all)
	return n.cluster.UseSecrets(all[0], all[1:]...)
}
