package node

import (
	"context"
	"net"
	"path/filepath"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/ops/certs"
	"github.com/keystone-auth/keystone/internal/state/vault"
)

// HTTPSRootFile is where a node with automatic HTTPS keeps a copy of the root certificate, for programs on its machine.
func HTTPSRootFile(dataDir string) string { return filepath.Join(dataDir, "https-ca.crt") }

func (s *Services) newAuthority(keys vault.Keys) *authority.Service {
	advertised, _, _ := net.SplitHostPort(s.config.Advertise)
	return &authority.Service{
		Keys:       keys,
		Now:        s.log.Now,
		Settings:   s.view.Settings,
		Base:       certs.ServerConfig(nil),
		Bound:      func() (none authority.Addresses) { return none },
		Hosts:      s.config.ListenerHosts,
		Advertised: advertised,
		Published:  s.config.Published,
		Members:    s.log.Addresses,
	}
}

// connectAuthority tells the certificate authority about the node's listeners, and about the other nodes.
func (n *Node) connectAuthority() {
	s := n.authority
	s.Bound = n.Protocols
	if n.cert != nil {
		s.Own = n.cert
	}
	if n.config.TLS.Auto {
		s.HTTPS = n.HTTP()
	}

	s.RootNames = n.rootNamesOfCluster
	cluster.Offer(n.cluster, rootNamesPath, n.rootNamesHere)

	var saving sync.Mutex
	s.HTTPSRootOpened = func(root authority.Trust) {
		saving.Lock()
		defer saving.Unlock()
		n.config.Logger.Info("using the cluster's certificate authority", "fingerprint", root.Fingerprint(), "names", root.Permitted())
		if err := atomicfile.WritePrivate(HTTPSRootFile(n.folder.path), []byte(root.PEM())); err != nil {
			n.config.Logger.Warn("can't save the root certificate, so commands with --url need --ca", "error", err)
		}
	}
}

// outboundAuthorities returns the roots that the node trusts for its own connections, besides those of its machine.
func (s *Services) outboundAuthorities(settings iam.Settings) string {
	return authority.RootForOutbound(s.store, s.log.Now()) + settings.Authorities
}

// maintainAuthority creates the cluster's authority before the first client needs it, and keeps it up to date.
func (n *Node) maintainAuthority() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	n.protocols.endAuthority = func() {
		cancel()
		awaitStep(done)
	}

	go func() {
		defer close(done)

		// The leader goes first, so that the nodes of a new cluster don't all generate keys at once.
		pause := jobsEvery
		if n.cluster.WaitReady(ctx) == nil && n.cluster.Leader() == n.config.Name {
			pause = 0
		}

		for failures := 0; ; pause = jobsEvery {
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}

			attempt, cancel := context.WithTimeout(ctx, time.Minute)
			err := n.authority.Maintain(attempt)
			cancel()

			failures++
			if err == nil || ctx.Err() != nil {
				failures = 0
			}

			// Warn once an hour, from the second failure on. A new cluster's first attempt comes before it has agreed
			// on a command version.
			if failures%int(time.Hour/jobsEvery) == 2 {
				n.warnOfAuthority(err)
			}
		}
	}()
}

func (n *Node) warnOfAuthority(err error) {
	if n.config.TLS.Auto {
		n.config.Logger.Warn("can't create or update the certificate authority for HTTPS yet", "error", err)
	} else {
		n.config.Logger.Warn("can't create or renew the certificate authority for LDAP and RADIUS yet", "error", err)
	}
}
