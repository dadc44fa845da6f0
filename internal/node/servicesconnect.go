package node

import (
	"slices"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/ops/leader"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/protocol/sshca"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// connect creates the services on top of the log, and returns their part of the API's configuration.
func (s *Services) connect(log Log, peers quorum.Config) httpapi.Config {
	s.log = log
	s.proposals = measure(log)
	s.store.SetClock(log.Now)
	s.duties = s.newDuties()
	s.backups = s.backupSource(s.secrets.held)
	s.startLimiter(peers)
	s.connectOutbound()

	replica := &state.State{
		Store:    s.store,
		Proposer: s.proposals,
		CatchUp:  state.SkipRepeats(s.catchUp),
		Lease:    log.Read,
		Applied:  log.Applied,
	}

	s.audit = audit.New(audit.Config{
		Store:    s.store,
		Proposer: s.proposals,
		Now:      log.Now,
		Logger:   s.config.Logger,
		Every:    s.config.AuditEvery,
	})

	keys := vault.Keys{State: replica, Sealer: s.secrets.sealer, RSA: s.config.RSAKeys}
	s.authority = s.newAuthority(keys)
	s.login = s.newLogin(keys)
	replica.AskOwner = s.login.FollowDirectory
	s.tokens = s.newTokens()

	site := s.newSite()
	s.login.Callback = site.SignIn.Callback
	s.tokens.Resources = s.newResources(site.SignIn)
	site.Resources = s.tokens.Resources

	s.connectSites(keys)
	return s.apiConfig(site)
}

func (s *Services) newDuties() *leader.Jobs {
	c := s.config
	return &leader.Jobs{
		Store:         s.store,
		Proposer:      s.proposals,
		Sealer:        s.secrets.sealer,
		Settings:      c.Settings,
		SharedSecret:  c.SharedKey,
		Every:         jobsEvery,
		Now:           s.log.Now,
		Log:           c.Logger,
		AgreedVersion: s.log.AgreedVersion,
		AuditSigner:   s.secrets.audit,
		RSAKeys:       c.RSAKeys,

		ImportDefaultRole:   !slices.Contains(c.Stated, "KEYSTONE_IMPORT_DEFAULT_ROLE"),
		AuditRefreshesDaily: !slices.Contains(c.Stated, "KEYSTONE_AUDIT_REFRESHES"),
	}
}

func (s *Services) connectOutbound() {
	way := s.config.Outbound
	way.Cluster = s.log.Addresses
	way.Authorities = func() string { return s.outboundAuthorities(s.view.Settings()) }
	s.web = outbound.New(way)

	way.Public, way.Allow = true, nil // the operator's exceptions are meant only for chosen applications
	s.strangers = outbound.New(way)
}

func (s *Services) newLogin(keys vault.Keys) *login.Service {
	return &login.Service{
		State:     keys.State,
		Hasher:    s.startHasher(),
		Settings:  s.view.Settings,
		Now:       s.log.Now,
		Mailer:    s.startMailer(s.view.Settings, keys),
		Languages: s.languages(),
		SMS:       s.textMessages(),
		Limiter:   s.quorum,
		Throttle:  &login.Throttle{Limits: func() ratelimit.Set { return ratelimit.Set{} }},
		Passkeys:  &mfa.Passkeys{State: keys.State, Settings: s.view.Settings, Web: s.secrets.web, Now: s.log.Now},
		Codes:     &mfa.Codes{State: keys.State, Settings: s.view.Settings, Sealer: keys.Sealer, Now: s.log.Now},
		Web:       s.secrets.web,
		Federation: &federation.Service{
			Web:  s.web,
			Now:  s.log.Now,
			Log:  s.config.Logger,
			Keys: keys,
			SAML: &vault.SAML{Keys: keys, Now: s.log.Now},
		},
		Vault:            keys,
		Refused:          s.audit.Refused,
		HasRADIUSClients: func() bool { return len(s.view.RADIUSClients()) > 0 },
	}
}

func (s *Services) newTokens() *oauth.Service {
	return &oauth.Service{
		State:           s.login.State,
		View:            s.view,
		Login:           s.login,
		Now:             s.log.Now,
		Seal:            s.secrets.sealer.Seal,
		Web:             s.secrets.web,
		RSAKeys:         s.config.RSAKeys,
		SharedKey:       s.config.SharedKey,
		AwaitRevocation: s.awaitRevocation,
		Outbound:        s.web,
		Strangers:       s.strangers,
		ClientRoots:     s.config.MTLSRoots,
	}
}

func (s *Services) newSite() *hosted.Site {
	people := s.login
	administration := accounts.New(people)
	administration.Links = s.config.Links

	return &hosted.Site{
		SignIn: &signin.Service{
			State:      people.State,
			View:       s.view,
			Login:      people,
			Accounts:   administration,
			OAuth:      s.tokens,
			Web:        s.secrets.web,
			Now:        s.log.Now,
			Federation: people.Federation,
			SAML:       people.Federation.SAML,
		},
		State:     people.State,
		Login:     people,
		Accounts:  administration,
		Settings:  s.view.Settings,
		Authority: s.authority,
		Languages: people.Languages,
		Now:       s.log.Now,
		Log:       s.config.Logger,
	}
}

func (s *Services) newResources(signIn *signin.Service) *resource.Service {
	replica := s.login.State
	return &resource.Service{
		State:      replica,
		View:       s.view,
		Vault:      s.login.Vault,
		Federation: s.login.Federation,
		Streams: &streams.Service{
			State: replica,
			View:  s.view,
			Web:   s.web,
			Now:   s.log.Now,
			Log:   s.config.Logger,
			Keys:  vault.Keys{State: replica, Sealer: s.secrets.sealer},
		},
		KeepKeyFor:         s.tokens.KeepKeyFor,
		UseSharedKey:       s.tokens.UseSharedKey,
		AwaitRevocation:    s.awaitRevocation,
		ServiceMetadataURL: signIn.ServiceMetadataURL,
	}
}

func (s *Services) apiConfig(site *hosted.Site) httpapi.Config {
	c := s.config
	api := httpapi.Config{
		Config: engine.Config{
			State:          s.login.State,
			OAuth:          s.tokens,
			Login:          s.login,
			View:           s.view,
			Store:          s.store,
			Audit:          s.audit,
			AllowedOrigins: c.AllowedOrigins,
			AllowedHosts:   c.AllowedHosts,
			TrustedProxies: c.TrustedProxies,
			Connections:    c.Connections,
			BodyMemory:     c.BodyMemory,
			Now:            s.log.Now,
			Logger:         c.Logger,
			Tracer:         c.Tracer,
			Leased:         s.log.Leased,
			PendingSites:   s.center.Pending,
		},
		Resources:    s.tokens.Resources,
		Hasher:       s.hasher,
		Site:         site,
		Events:       &s.events,
		Streams:      s.tokens.Resources.Streams,
		Backup:       s.openBackup,
		Center:       s.center,
		Follower:     s.follower,
		SSH:          &sshca.Service{Keys: s.login.Vault, OAuth: s.tokens, Now: s.log.Now},
		Stated:       s.agreement.stated,
		MetricsToken: c.MetricsToken,
		Version:      c.Version,
		Node:         c.Name,
	}

	if !c.NoLimits {
		api.Limiter, api.Limits = s.quorum, func() ratelimit.Set { return settings.Limits(s.view.Settings()) }
		s.tokens.Limiter, s.tokens.Guesses = s.quorum, func() ratelimit.Limit { return api.Limits().ServiceToken }
		s.login.Throttle.Limiter, s.login.Throttle.Limits = api.Limiter, api.Limits
	}
	return api
}
