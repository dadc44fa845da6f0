// Package admin serves administrators. A route that changes a person, a client or a group names its access.Action, and
// access.MayActFor decides. Other routes name a scope: read:x for reading, write:x for changes that neither remove
// anybody's permission nor grant one that the caller lacks, and admin:x for the rest.
package admin

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/protocol/sshca"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// API holds the dependencies of the handlers.
type API struct {
	State     *state.State
	Login     *login.Service
	Accounts  *accounts.Service
	OAuth     *oauth.Service
	SignIn    *signin.Service
	Audit     *audit.Log
	View      *view.View
	Store     *store.Store
	Resources *resource.Service
	Cluster   engine.Cluster
	Streams   *streams.Service
	Center    *site.Center
	Follower  *site.Follower
	Authority *authority.Service
	SSH       *sshca.Service

	// Backup returns a copy of the state and its size in bytes. It refuses to make more than one at a time. The copy is
	// encrypted with the passphrase, unless that is "".
	Backup func(passphrase string) (io.ReadCloser, int64, error)
	// CopyLog returns the Raft log, as far as this node has applied it. It is nil if there is no log.
	CopyLog func() io.ReadCloser
	// Stated returns the cluster settings that are set in this node's own configuration. It may be nil.
	Stated  func() map[string]string
	Logger  *slog.Logger
	Node    string
	Version string
	Started time.Time

	// Local returns the facts about its setup that only this node knows. It may be nil.
	Local func() doctor.Local
	// Attention returns the serious findings of all nodes.
	Attention func(context.Context) api.Attention
	// ProbeBackups returns an error if the node could not write a scheduled backup. It is nil if the node makes no
	// scheduled backups.
	ProbeBackups func() error
	Safekeeping  *Safekeeping // nil: no record is kept
	// ClusterListeners asks all nodes where they listen for LDAP and RADIUS. It may be nil.
	ClusterListeners func(context.Context) api.ClusterListeners
	// TokenRefusals asks all nodes for the token checks that they have refused.
	TokenRefusals func(context.Context, api.RefusalQuery) api.TokenRefusals
	// SetTime corrects the clocks of all machines. It may be nil.
	SetTime func(context.Context, fsm.Origin, time.Time) (api.CorrectedTime, error)
	// Compact makes all nodes erase deleted data from their files. It may be nil.
	Compact func(context.Context, fsm.Origin, api.CompactRequest) (api.CompactionStarted, error)
	// DisconnectDevices ends the RADIUS connections of a user, or those made through a client, after their access ended
	// at the log index. It may be nil.
	DisconnectDevices func(ctx context.Context, user iam.ID, clientID string, index uint64) []api.UnconfirmedDevice

	counted counted
}

// Routes returns the operations.
func (a *API) Routes() []engine.Route {
	return slices.Concat(
		engine.Group{
			Path:      engine.BasePath + "/admin",
			Auth:      engine.Bearer,
			BodyLimit: engine.MaxAdminBody,
			Limit:     engine.LimitAPI,
			NoStore:   true,
		}.Of(slices.Concat(
			a.userRoutes(), a.userAccessRoutes(), a.helpDeskRoutes(), a.recoveryRoutes(), a.offboardingRoutes(), a.setupLinkRoutes(), a.factorRoutes(), a.sessionRoutes(),
			a.clientRoutes(), a.explainRoutes(), a.tokenExplainRoutes(), a.devicePasswordRoutes(), a.posixRoutes(), a.proxyRoutes(), a.roleRoutes(), a.groupRoutes(), a.organizationRoutes(), a.invitationRoutes(), a.accessRequestRoutes(), a.scopeRoutes(), a.auditRoutes(), a.keyRoutes(),
			a.apiKeyRoutes(), a.credentialRoutes(), a.undoneRoutes(), a.siteRoutes(), a.siteProfileRoutes(), a.sitePeopleRoutes(), a.centerRoutes(), a.extensionRoutes(), a.siteAccountRoutes(), a.keyReplacementRoutes(),
			a.organizationListRoutes(), a.reportRoutes(),
			a.doctorRoutes(), a.configurationRoutes(), a.infrastructureRoutes(), a.appCertificateRoutes(), a.loadTestRoutes(),
			a.clusterRoutes(), a.statRoutes(), a.analyticsRoutes(), a.settingRoutes(), a.lookRoutes(), a.providerRoutes(), a.ownershipRoutes(), a.samlRoutes(), a.listenerRoutes(), a.ldapRoutes(), a.linuxRoutes(), a.sshRoutes(), a.webhookRoutes(), a.backupRoutes(), a.backupStatusRoutes(), a.appRoutes(), a.importStateRoutes(),
		)),
		// These routes have no rate limit, because an import sends and reads as fast as it can.
		engine.Group{
			Path:      engine.BasePath + "/admin",
			Auth:      engine.Bearer,
			BodyLimit: engine.MaxAdminBody,
			NoStore:   true,
		}.Of(a.importRoutes()),
		a.siteLinkRoutes(), a.appRenewalRoutes(),
	)
}
