package node

import (
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/ops/alerts"
	"github.com/keystone-auth/keystone/internal/ops/leader"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/protocol/sshca"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// api creates the services and the HTTP API on top of them.
func (n *Node) api(memory *view.View, sealer *secret.Sealer, web *secret.WebSealer, duties *leader.Jobs) *engine.Server {
	c := n.config
	hasher := n.startHasher()
	n.store.SetClock(n.cluster.Now)
	replica := &state.State{
		Store:    n.store,
		Proposer: n.proposals,
		CatchUp:  state.SkipRepeats(n.cluster.ReadIndex),
		Lease:    n.cluster.Read,
		Applied:  n.cluster.Applied,
	}

	keys := vault.Keys{State: replica, Sealer: sealer, RSA: c.RSAKeys}
	n.authority = n.newAuthority(keys, memory.Settings)
	samlKeys := &vault.SAML{Keys: keys, Now: n.cluster.Now}
	providers := &federation.Service{Web: n.web, Now: n.cluster.Now, Log: c.Logger, Keys: keys, SAML: samlKeys}
	people := &login.Service{
		State:     replica,
		Hasher:    hasher,
		Settings:  memory.Settings,
		Now:       n.cluster.Now,
		Mailer:    n.startMailer(memory.Settings, keys),
		Languages: n.languages(),
		SMS:       n.textMessages(),
		Limiter:   n.quorum,
		Throttle:  &login.Throttle{Limits: func() ratelimit.Set { return ratelimit.Set{} }},
		Passkeys:  &mfa.Passkeys{State: replica, Settings: memory.Settings, Web: web, Now: n.cluster.Now},
		Codes: &mfa.Codes{
			State:    replica,
			Settings: memory.Settings,
			Sealer:   sealer,
			Now:      n.cluster.Now,
		},
		Web:              web,
		Federation:       providers,
		Vault:            keys,
		HasRADIUSClients: func() bool { return len(memory.RADIUSClients()) > 0 },
	}

	replica.AskOwner = people.FollowDirectory
	n.resumeMail(people.Letters(), keys)

	administration := accounts.New(people)
	administration.Links = c.Links
	n.audit = audit.New(audit.Config{
		Store:    n.store,
		Proposer: n.proposals,
		Now:      n.cluster.Now,
		Logger:   c.Logger,
		Every:    c.AuditEvery,
	})

	people.Refused = n.audit.Refused
	tokens := &oauth.Service{
		State:           replica,
		View:            memory,
		Login:           people,
		Now:             n.cluster.Now,
		Seal:            sealer.Seal,
		Web:             web,
		RSAKeys:         c.RSAKeys,
		SharedKey:       c.SharedKey,
		AwaitRevocation: n.cluster.AwaitRevocation,
		Outbound:        n.web,
		Strangers:       n.strangers,
		ClientRoots:     c.MTLSRoots,
	}

	n.tokens = tokens
	n.notifyApplications(memory)

	site := &hosted.Site{
		SignIn: &signin.Service{
			State:      replica,
			View:       memory,
			Login:      people,
			Accounts:   administration,
			OAuth:      tokens,
			Web:        web,
			Now:        n.cluster.Now,
			Federation: providers,
			SAML:       samlKeys,
		},
		State:     replica,
		Login:     people,
		Accounts:  administration,
		Settings:  memory.Settings,
		Authority: n.authority,
		Languages: people.Languages,
		Now:       n.cluster.Now,
		Log:       c.Logger,
	}

	people.Callback = site.SignIn.Callback
	n.watchOwners(people, c.DirectoryEvery)

	tokens.Resources = &resource.Service{
		State:              replica,
		View:               memory,
		Vault:              keys,
		Federation:         providers,
		Streams:            n.sendStreams(memory, replica, sealer),
		KeepKeyFor:         tokens.KeepKeyFor,
		UseSharedKey:       tokens.UseSharedKey,
		AwaitRevocation:    n.cluster.AwaitRevocation,
		ServiceMetadataURL: site.SignIn.ServiceMetadataURL,
	}

	site.Resources = tokens.Resources

	n.shareSeen(memory, tokens)
	n.connectSites(keys)
	api := httpapi.Config{
		Config: engine.Config{
			State: replica,
			OAuth: tokens,
			Login: people,
			View:  memory,
			Store: n.store,
			Audit: n.audit,
			Cluster: clusterView{
				Node:     n.cluster,
				memory:   memory,
				current:  &n.serves,
				duties:   duties,
				absences: new(alerts.Absences),
			},
			AllowedOrigins: c.AllowedOrigins,
			AllowedHosts:   c.AllowedHosts,
			TrustedProxies: c.TrustedProxies,
			Connections:    c.Connections,
			BodyMemory:     c.BodyMemory,
			Now:            n.cluster.Now,
			Logger:         c.Logger,
			Registry:       n.registry(),
			Leased:         n.cluster.Leased,
			PendingSites:   n.center.Pending,
		},
		Resources:         tokens.Resources,
		Hasher:            hasher,
		Site:              site,
		Events:            &n.events,
		Streams:           tokens.Resources.Streams,
		Backup:            n.openBackup,
		CopyLog:           n.cluster.CopyLog,
		Compact:           n.compaction.Start,
		Center:            n.center,
		Follower:          n.follower,
		Callers:           n.callers,
		SSH:               &sshca.Service{Keys: keys, OAuth: tokens, Now: n.cluster.Now},
		DisconnectDevices: n.disconnectDevices,
		ClusterListeners:  n.clusterListeners,
		Stated:            n.agreement.stated,
		Local:             n.localFacts,
		ProbeBackups:      n.probeBackups,
		Safekeeping:       n.safekeeper.forAPI(),
		Impairment:        n.cluster.Impairment,
		WithoutLease:      n.cluster.WithoutLease,
		CanIssue:          clusterView{Node: n.cluster, memory: memory}.canIssue,
		MetricsToken:      c.MetricsToken,
		Version:           c.Version,
		Node:              c.Name,
	}

	api.YieldsAddress = func() bool { return n.addressGuard.Load().Yields() }
	api.SetTime = n.setTime
	api.OthersCanHash = (&otherHashers{node: n}).exist
	if !c.NoLimits {
		api.Limiter, api.Limits = n.quorum, func() ratelimit.Set { return settings.Limits(memory.Settings()) }
		tokens.Limiter, tokens.Guesses = n.quorum, func() ratelimit.Limit { return api.Limits().ServiceToken }
		people.Throttle.Limiter, people.Throttle.Limits = api.Limiter, api.Limits
	}

	n.login = people
	n.offerRADIUS()
	n.offerSecretUses()
	n.offerProviderVerdicts()
	n.offerCutHeaders()
	n.offerMailTrouble()
	n.shareRefusals(&api)
	n.leadKeyReplacement(api, samlKeys)
	n.connectCompaction()
	n.connectSelfCheck(&api)
	return httpapi.New(api)
}
