package httpapi

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/account"
	"github.com/keystone-auth/keystone/httpapi/admin"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/live"
	"github.com/keystone-auth/keystone/httpapi/openapi"
	"github.com/keystone-auth/keystone/httpapi/pages"
	"github.com/keystone-auth/keystone/httpapi/platform"
	"github.com/keystone-auth/keystone/httpapi/scimapi"
	"github.com/keystone-auth/keystone/httpapi/signalapi"
	"github.com/keystone-auth/keystone/httpapi/sshapi"
	"github.com/keystone-auth/keystone/httpapi/tokenapi"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/internal/ops/refusals"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/scim"
	"github.com/keystone-auth/keystone/internal/protocol/sshca"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/state/events"
)

//go:generate go test -run ^TestAPIDoc$ . -update

// Config holds the API's dependencies and settings. Fields are required unless noted.
type Config struct {
	engine.Config // the defaults are no Limits, the machine's clock as Now, and a new Registry

	Resources *resource.Service
	Hasher    *secret.Hasher
	Site      *hosted.Site // the pages that people see
	Events    *events.Hub  // if nil, event streams get no new events
	Streams   *streams.Service
	Center    *site.Center
	Follower  *site.Follower
	SSH       *sshca.Service
	Callers   tokenapi.Callers // nil: no cache leases are granted
	// Backup returns a copy of the state and its size in bytes. It refuses to make more than one at a time. The copy is
	// encrypted with the passphrase, unless that is "".
	Backup func(passphrase string) (io.ReadCloser, int64, error)
	// CopyLog returns the Raft log, as far as this node has applied it. It is nil if there is no log.
	CopyLog func() io.ReadCloser
	// Stated returns the cluster settings that are set in this node's own configuration. It may be nil.
	Stated       func() map[string]string
	MetricsToken secret.Text // required for reading the metrics; if empty, they are public
	// WithoutLease tells whether the node answers even without a lease, and returns a notice that explains this. If it
	// is nil, the node never does.
	WithoutLease func() (notice string, answers bool)
	// CanIssue tells whether the cluster has its settings and a signing key. If it is nil, the node is healthy only
	// while it knows a leader.
	CanIssue func() bool
	// Impairment returns a fault despite which the node keeps working, because no other node can take over. The
	// function may be nil.
	Impairment func() error
	// YieldsAddress tells whether this machine must leave the shared address to the others. It may be nil.
	YieldsAddress func() bool
	// OthersCanHash tells whether another node is in service and can check passwords. Nil: none can.
	OthersCanHash func(context.Context) bool
	Version       string
	Node          string
	// Local returns the facts about its setup that only this node knows. It may be nil.
	Local func() doctor.Local
	// Attention returns the serious findings of all nodes. Nil: they are unknown.
	Attention func(context.Context) api.Attention
	// ProbeBackups returns an error if the node could not write a scheduled backup. It is nil if the node makes no
	// scheduled backups.
	ProbeBackups func() error
	Safekeeping  *admin.Safekeeping // nil: no record is kept
	// ClusterListeners asks all nodes where they listen for LDAP and RADIUS. It may be nil.
	ClusterListeners func(context.Context) api.ClusterListeners
	// TokenRefusals searches the Refusals of all nodes. If it is nil, this node is the only one, and gets a new record.
	TokenRefusals func(context.Context, api.RefusalQuery) api.TokenRefusals
	// SetTime corrects the clocks of all machines. It may be nil.
	SetTime func(context.Context, fsm.Origin, time.Time) (api.CorrectedTime, error)
	// Compact makes all nodes erase deleted data from their files. It may be nil.
	Compact func(context.Context, fsm.Origin, api.CompactRequest) (api.CompactionStarted, error)
	// DisconnectDevices ends the RADIUS connections of a user, or those made through a client, after their access ended
	// at the log index. It may be nil.
	DisconnectDevices func(ctx context.Context, user iam.ID, clientID string, index uint64) []api.UnconfirmedDevice
}

// New creates a server for the whole API. It does not start serving.
func New(c Config) *engine.Server {
	if c.Registry == nil {
		c.Registry = prometheus.NewRegistry()
	}
	if c.Limits == nil {
		c.Limits = func() ratelimit.Set { return ratelimit.Set{} }
	}
	if c.Now == nil {
		c.Now = iam.Now
	}
	if c.Events == nil {
		c.Events = new(events.Hub)
	}

	if c.Attention == nil {
		c.Attention = func(context.Context) api.Attention {
			return api.Attention{Status: api.AttentionUnknown, Time: c.Now().Std()}
		}
	}

	if c.TokenRefusals == nil {
		c.Refusals = new(refusals.Record)
		c.TokenRefusals = func(_ context.Context, q api.RefusalQuery) api.TokenRefusals {
			return refusals.Merge(q, nil, []refusals.Report{c.Refusals.Find(c.Node, q)})
		}
	}

	registerGauges(c)
	registerLimits(c)
	var server *engine.Server
	ofNode := c.Local
	c.Local = func() (facts doctor.Local) {
		if ofNode != nil {
			facts = ofNode()
		}
		signs := server.ProxySigns()
		facts.UntrustedProxies, facts.Relays, facts.SignInWithoutAddress = signs.Untrusted, signs.Relays, signs.NoAddress
		return facts
	}

	c.ShowRefusal = (&pages.API{Site: c.Site}).ShowRefusal
	server = engine.New(c.Config, c.routes())
	return server
}

// OpenAPI is the OpenAPI 3.1 document of the whole API.
func OpenAPI(version string) []byte {
	return openapi.Document(version, RouteTable())
}

// RouteTable describes all routes. Their handlers must not be called.
func RouteTable() []engine.Route { return Config{Site: new(hosted.Site)}.routes() }

// routes returns the routes of all mounts, in the order in which the OpenAPI document lists them.
func (c Config) routes() []engine.Route {
	tokens := &tokenapi.API{State: c.State, OAuth: c.OAuth, Login: c.Login, View: c.View, Site: c.Site, Callers: c.Callers}
	browsers := &pages.API{Site: c.Site, SignIn: c.Site.SignIn}
	people := &account.API{
		State:    c.State,
		Accounts: c.Site.Accounts,
		OAuth:    c.OAuth,
		SignIn:   c.Site.SignIn,
		Store:    c.Store,
	}

	admins := &admin.API{
		State:             c.State,
		Login:             c.Login,
		Accounts:          c.Site.Accounts,
		OAuth:             c.OAuth,
		SignIn:            c.Site.SignIn,
		Audit:             c.Audit,
		View:              c.View,
		Store:             c.Store,
		Resources:         c.Resources,
		Cluster:           c.Cluster,
		Streams:           c.Streams,
		Center:            c.Center,
		Follower:          c.Follower,
		Authority:         c.Site.Authority,
		SSH:               c.SSH,
		DisconnectDevices: c.DisconnectDevices,
		ClusterListeners:  c.ClusterListeners,
		TokenRefusals:     c.TokenRefusals,
		Compact:           c.Compact,
		SetTime:           c.SetTime,
		Backup:            c.Backup,
		CopyLog:           c.CopyLog,
		Stated:            c.Stated,
		Local:             c.Local,
		ProbeBackups:      c.ProbeBackups,
		Safekeeping:       c.Safekeeping,
		Logger:            c.Logger,
		Node:              c.Node,
		Version:           c.Version,
		Started:           time.Now(),
		Attention:         c.Attention,
	}

	directories := &scimapi.API{SCIM: &scim.Service{
		State:     c.State,
		Login:     c.Login,
		Accounts:  c.Site.Accounts,
		Resources: c.Resources,
	}}

	receivers := &signalapi.API{Streams: c.Streams, View: c.View}
	hosts := &sshapi.API{OAuth: c.OAuth, SSH: c.SSH}
	followers := &live.API{Audit: c.Audit, Hub: c.Events, Store: c.Store}
	monitors := &platform.API{
		Cluster:       c.Cluster,
		Hasher:        c.Hasher,
		Registry:      c.Registry,
		WithoutLease:  c.WithoutLease,
		CanIssue:      c.CanIssue,
		Impairment:    c.Impairment,
		MetricsToken:  c.MetricsToken,
		Node:          c.Node,
		Version:       c.Version,
		YieldsAddress: c.YieldsAddress,
		OthersCanHash: c.OthersCanHash,
		Attention:     c.Attention,
		OpenAPI:       func() []byte { return OpenAPI(c.Version) },
		CommonOpenAPI: func() []byte { return openapi.CommonDocument(c.Version, RouteTable()) },
	}
	return slices.Concat(tokens.Routes(), browsers.Routes(), people.Routes(), admins.Routes(), directories.Routes(), followers.Routes(), receivers.Routes(), hosts.Routes(), monitors.Routes())
}
