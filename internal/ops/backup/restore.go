package backup

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/undone"
	"github.com/keystone-auth/keystone/store"
)

// A restore starts a one-node cluster with the state of a backup, and with two changes: everything that was issued
// before becomes invalid, and this node is the only member. Both changes are ordinary log entries that follow the
// backup's last entry. They are applied before the state file is moved into place, so that no node ever serves without
// them.

// Restore describes how to fill a data folder from a backup.
type Restore struct {
	File   string
	Keys   Keys
	Folder string // the data folder, which is empty
	// Scratch is a folder on the same disk. If a crash leaves files there, the node removes them at its next start.
	Scratch string
	State   string // the path of the state file

	Name, Address string // of the node
	Secret        secret.ClusterSecret
	Previous      []secret.ClusterSecret
	Now           func() iam.Time // this machine's clock
	// NewCluster gives the cluster a new id. Only then may the backup be of a cluster with another secret.
	NewCluster bool
	// ResetFutureDates accepts a backup that is dated after this machine's clock.
	ResetFutureDates bool
	// Accept can refuse a backup that is verified. It may be nil.
	Accept func(Meta) error
	// Place is called after everything is verified, and before anything is changed.
	Place func() error
}

// ErrSecretDiffers is part of the error of a restore that lacks the backup's cluster secret.
var ErrSecretDiffers = errors.New("secret differs from this node's secret")

// Restored is the result of a Restore.
type Restored struct {
	Report
	ClockRepair
	Consequences
	NewClusterID string `json:"new_cluster_id"` // that of the backup, or a new one
	NewEpoch     uint64 `json:"new_epoch"`
	NewIndex     uint64 `json:"new_index"`

	LastChange time.Time `json:"last_change,omitzero"` // before the restore
}

// Run restores the backup. It verifies the whole backup before the first change, and after an error the folder is
// unchanged.
func (r *Restore) Run() (out Restored, err error) {
	u, err := unpackFile(r.File, r.Keys, r.Scratch)
	if err != nil {
		return out, err
	}
	defer func() { _ = u.Remove() }() // does nothing after the file was renamed

	if out.Report, err = u.examine(append([]secret.ClusterSecret{r.Secret}, r.Previous...)); err != nil {
		return out, err
	}
	if out.Signature != SignatureGood && !r.NewCluster {
		return out, fmt.Errorf("the backup %s belongs to cluster %s, whose %w. Nothing was changed. Put that cluster's secret in KEYSTONE_SECRET or KEYSTONE_SECRET_FILE. "+
			"If the secret is lost, add --force-new-cluster. That creates a new cluster, and you lose encrypted data, such as authenticator apps and the mail server's password", r.File, u.Meta.ClusterID, ErrSecretDiffers)
	}
	if r.Accept != nil {
		if err := r.Accept(u.Meta); err != nil {
			return out, err
		}
	}

	out.NewClusterID = u.Meta.ClusterID
	if r.NewCluster {
		out.NewClusterID = iam.NewID().String()
	}

	seed, err := cluster.NewSeed(out.NewClusterID, r.Name, r.Address)
	if err != nil {
		return out, err
	}

	state, err := r.revive(u, seed, out.Signature != SignatureGood)
	if errors.Is(err, ErrClockBehind) {
		return out, err
	}
	if err != nil {
		return out, fmt.Errorf("the data in the backup cannot be prepared for the restore: %w", err)
	}

	out.NewEpoch = state.epoch
	out.NewIndex = state.index
	out.LastChange = state.lastChange
	out.ClockRepair = state.clock
	out.Consequences = state.consequences
	if err := r.Place(); err != nil {
		return out, err
	}

	return out, seed.Plant(r.Folder, state.term, func() error {
		if err := os.Rename(u.Path, r.State); err != nil {
			return fmt.Errorf("the restored database file cannot be renamed to its final name: %w", err)
		}
		return store.SyncDir(r.Folder)
	})
}

// revived describes a state that revive has prepared.
type revived struct {
	index, term, epoch uint64
	lastChange         time.Time
	clock              ClockRepair
	consequences       Consequences
}

// revive prepares the unpacked state as the start of a new cluster.
func (r *Restore) revive(u *Unpacked, seed cluster.Seed, foreign bool) (out revived, err error) {
	s, err := store.Open(u.Path)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	s.SetClock(r.Now)

	before, err := s.Meta()
	if err != nil {
		return out, err
	}

	if !r.ResetFutureDates {
		if err := checkClock(s, r.Now(), maxAhead); err != nil {
			return out, err
		}
	}

	clock, err := repairClock(s, r.Now())
	if err != nil {
		return out, err
	}

	ended, err := consequences(s, foreign, restoreWording)
	if err != nil {
		return out, err
	}
	if u.Meta.Later != nil {
		ended.dropGuesses()
	}

	a := &applier{store: s, now: r.Now, index: u.Meta.Index, term: u.Meta.Term + 1}
	reason := "restored from the backup of " + u.Meta.Created.Format(time.RFC3339) + u.Meta.Later.auditNote() + clock.auditNote()
	end, err := invalidation(s, r.Now(), reason, r.Secret, foreign || u.sharedKeyWasReplaced())
	if err != nil {
		return out, err
	}
	if err := a.beginHistory(end); err != nil {
		return out, err
	}
	if err := a.listUndoneChanges(u); err != nil {
		return out, err
	}

	if foreign {
		if err := errors.Join(r.signAudit(a), r.replaceDataKeys(a)); err != nil {
			return out, err
		}
	}

	if err := a.apply(&raft.Log{Type: raft.LogConfiguration, Data: seed.Configuration()}); err != nil {
		return out, err
	}

	err = s.View(func(reader *store.Reader) error {
		e, _ := reader.Epoch()
		ended.Undone = undone.Summarize(undone.All(reader))
		out = revived{a.index, a.term, e.Number, before.Time.Std(), clock, ended}
		return nil
	})
	return out, errors.Join(err, s.Flush())
}

// invalidation returns the command that invalidates everything that was issued before. With HS256, other services share
// the signing key with the cluster, so the key stays. But if that key is unusable, because it was replaced later or is
// sealed under a secret that this node lacks, an ES256 key replaces it until the leader imports JWT_SECRET_KEY again.
func invalidation(s *store.Store, now iam.Time, reason string, clusterSecret secret.ClusterSecret, sharedKeyIsUnusable bool) (*fsm.RevokeAll, error) {
	var settings iam.Settings
	var epoch iam.Epoch
	if err := s.View(func(reader *store.Reader) error {
		settings, _ = reader.Settings()
		epoch, _ = reader.Epoch()
		return nil
	}); err != nil {
		return nil, err
	}

	cmd := &fsm.RevokeAll{Reason: reason, MinNumber: unusedEpoch(epoch.Number, now)}
	algorithm := settings.Algorithm
	if algorithm == "HS256" {
		if !sharedKeyIsUnusable {
			return cmd, nil
		}
		algorithm = "ES256"
	}

	key, err := token.NewKey(algorithm, now, now, secret.NewSealer(clusterSecret).Seal)
	cmd.Key = key
	return cmd, err
}

// signAudit signs the audit log's checkpoints with this cluster's secret, because their own signatures can't be checked
// here. The operator who restores a foreign backup vouches for its content.
func (r *Restore) signAudit(a *applier) error {
	notary := secret.NewAuditSigner(r.Secret)
	for after := uint64(0); ; {
		var page []iam.AuditCheckpoint
		if err := a.store.View(func(reader *store.Reader) error {
			page = reader.Checkpoints(after, fsm.MaxSign)
			return nil
		}); err != nil || len(page) == 0 {
			return err
		}

		after = page[len(page)-1].Sequence
		for i, c := range page {
			page[i] = notary.Sign(c)
		}

		if err := a.propose(&fsm.SignAudit{Checkpoints: page}); err != nil {
			return err
		}
	}
}

// replaceDataKeys replaces the data keys, which this node can't open. The secrets that they sealed are lost, so users
// with an authenticator app must sign in with a recovery code.
func (r *Restore) replaceDataKeys(a *applier) error {
	var keys []iam.DataKey
	if err := a.store.View(func(reader *store.Reader) error {
		keys = reader.DataKeys()
		return nil
	}); err != nil {
		return err
	}

	for _, k := range keys {
		if err := a.propose(&fsm.PutDataKey{Key: secret.NewDataKey(k.Name, secret.NewSealer(r.Secret)), Was: k.Sealed}); err != nil {
			return err
		}
	}
	return nil
}

// applier applies commands to a state that belongs to no cluster yet. Its entries are never written to a log.
type applier struct {
	store       *store.Store
	now         func() iam.Time
	index, term uint64 // of the last entry
}

func (a *applier) propose(cmd fsm.Command) error {
	entry, err := fsm.Encode(fsm.Origin{Actor: iam.ActorOperator}, a.now(), cmd)
	if err != nil {
		return err
	}
	return a.apply(&raft.Log{Type: raft.LogCommand, Data: entry})
}

// activate switches the state to this release's command version, which all nodes of the new cluster have. Under the
// first version's rules, everything that ends would be removed in one change, which needs more memory than a node may
// have.
func (a *applier) activate() error {
	meta, err := a.store.Meta()
	if err != nil || meta.Needs >= fsm.Version() {
		return err
	}
	return a.propose(&fsm.Activate{Version: fsm.Version()})
}

func (a *applier) apply(entry *raft.Log) error {
	a.index++
	entry.Index, entry.Term = a.index, a.term
	failed := make(chan error, 1)
	go func() { // a state machine that fails ends the goroutine that it runs in, so it gets its own
		machine, err := fsm.New(fsm.Config{
			Store:     a.store,
			Committed: func([]store.Change) {},
			Fatal:     func(err error) { failed <- err },
		})
		if err != nil {
			failed <- err
			return
		}

		response, _ := machine.Apply(entry).(fsm.Response)
		if response.Refusal != nil {
			failed <- response.Refusal
			return
		}

		failed <- nil
	}()
	return <-failed
}
