package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/leader"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/events"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
)

// Log puts commands in order, and applies them to the state machine. cluster.Node implements it with Raft, and explains
// the methods. Package testnode implements it without.
type Log interface {
	fsm.Proposer
	Now() iam.Time
	Applied() uint64
	ReadIndex(context.Context) error
	Read(context.Context, lease.Consistency) (lease.Reading, error)
	Leased() (lease.Reading, bool)
	AwaitRevocation(context.Context) (*fsm.Receipt, error)
	AgreedVersion(context.Context) uint64
	ClusterID() string
	Members() []string
	Addresses() []string
}

// Services are the half of a node that works on any Log: the state, and the parts that answer requests. They open no
// port, ask no other node, and do none of the leader's work by themselves.
type Services struct {
	config  Config
	folder  *folder
	secrets *clusterSecrets
	store   *store.Store

	// These are below the log. See loadState.
	view      *view.View
	machine   *fsm.FSM
	applied   func() uint64 // see fsm.FSM.Applied
	current   atomic.Bool   // whether this node has caught up with the cluster since it was started
	callers   *cluster.Callers
	agreement *agreement
	events    events.Hub
	center    *site.Center
	follower  *site.Follower
	signed    signedTokens

	// These are above it. See connect.
	log       Log
	proposals *proposals
	duties    *leader.Jobs
	windows   *ratelimit.Limiter // nil: no limits
	quorum    *quorum.Limiter
	web       *outbound.Client // for requests to servers that administrators chose
	strangers *outbound.Client // for requests to all other servers
	authority *authority.Service
	audit     *audit.Log
	mailer    *mail.Mailer
	texts     mail.Deliveries
	hasher    *secret.Hasher
	login     *login.Service
	tokens    *oauth.Service
	backups   *backup.Source
}

// StartServices starts the services without a cluster, on the log that newLog returns for their state machine. It also
// returns the configuration of their API, which lacks only its Cluster.
func StartServices(c Config, newLog func(*fsm.FSM) Log) (_ *Services, _ httpapi.Config, err error) {
	s := &Services{config: c}
	if s.folder, err = openFolder(c.DataDir); err == nil {
		err = s.openStore()
	}
	if err == nil {
		err = fsm.ClearSnapshots(s.folder.snapshotPath()) // backups are made there
	}
	if err == nil {
		err = s.loadState(func(store.Change) {})
	}
	if err != nil {
		return nil, httpapi.Config{}, errors.Join(err, s.release())
	}

	s.current.Store(true)
	return s, s.connect(newLog(s.machine), quorum.Config{}), nil
}

// openStore finds the cluster secrets, and opens the state file in the locked data folder.
func (s *Services) openStore() error {
	current, others, err := s.folder.clusterSecret(s.config.Secret, s.config.first())
	if err != nil {
		return err
	}

	s.config.Previous = append(s.config.Previous, others...)
	s.secrets = newClusterSecrets(current, s.config.Previous)
	s.store, err = store.Open(s.folder.statePath())
	return err
}

// loadState creates the state machine, and the parts that follow its commits. It calls changed for each committed change.
func (s *Services) loadState(changed func(store.Change)) (err error) {
	c := s.config
	s.store.SearchMemory = c.SearchMemory
	s.center = site.NewCenter()
	s.follower = new(site.Follower)
	s.callers = cluster.NewCallers(c.Timings, c.Clock)
	s.view, err = view.New(view.Config{
		Open:      s.secrets.sealer.Open,
		Marks:     token.Marks{Make: s.secrets.marker.Make, Check: s.secrets.marker.Check},
		Own:       c.Settings,
		Fatal:     c.Fatal,
		Bytes:     int64(c.Memory.TokenCache()),
		ReadIndex: func(ctx context.Context) error { return s.log.ReadIndex(ctx) },
		Signed:    s.signed.add,
		Behind:    func() bool { return !s.current.Load() },
	}, s.store)
	if err != nil {
		return fmt.Errorf("the data in %s cannot be used: %w", c.DataDir, err)
	}

	s.agreement = &agreement{config: c, view: s.view}
	s.agreement.logWarnings()
	s.machine, err = fsm.New(fsm.Config{
		Store:     s.store,
		Committed: func(changes []store.Change) { s.committed(changes, changed) },
		Restored:  s.restored,
		Fatal:     c.Fatal,
	})
	if err != nil {
		return err
	}

	s.applied = s.machine.Applied
	return nil
}

// committed runs after each transaction.
func (s *Services) committed(changes []store.Change, changed func(store.Change)) {
	if s.config.Committed != nil {
		s.config.Committed() // first, because a slow disk also delays the view
	}

	s.commitToView(s.view, changes)
	s.center.Commit(changes)
	s.follower.Commit(changes)

	for _, change := range changes {
		changed(change)
		switch row := change.Row.(type) {
		case iam.Epoch:
			s.config.Logger.Warn("a new epoch has begun: all earlier tokens and sessions are invalid", "epoch", row.Number, "reason", row.Reason)
		case iam.Settings:
			s.agreement.logWarnings()
		case iam.AuditEntry:
			if !change.Deleted {
				s.events.Publish(row)
			}
		}
	}
}

// restored runs after a snapshot has replaced the state.
func (s *Services) restored() {
	s.view.Reload(s.store)
	s.clearCallers()
	s.agreement.logWarnings()
	s.events.Reset()
	s.center.Reload()
}

// Duties returns the work of a leader. Its first round fills a new cluster.
func (s *Services) Duties() *leader.Jobs { return s.duties }

// Login returns the service that signs people in on this node, over any protocol.
func (s *Services) Login() *login.Service { return s.login }

// Store returns the node's state, for reading.
func (s *Services) Store() *store.Store { return s.store }
