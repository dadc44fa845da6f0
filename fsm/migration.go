package fsm

import (
	"strconv"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A log from before OldestVersion was written for rules that this release lacks. Today's rules still apply its entries,
// but inexactly: the audit log gets other numbers, and the state another hash. The result also depends on the entry at
// which the replay begins. So only one node may replay such entries: see cluster/migration.go.

// migrationFormat marks the entry that ends an inexact replay. Earlier releases stop at it, as they must, because they
// would reach it with another state.
const migrationFormat = 2

// Migrated tells whether the state has reached OldestVersion.
func (f *FSM) Migrated() bool { return f.needs.Load() >= OldestVersion }

// EncodeMigration returns the entry that ends an inexact replay, and activates OldestVersion. Only its proposer applies
// it. All other nodes need a state that is past it.
func EncodeMigration(at iam.Time) []byte {
	return store.Encode(envelope{
		Format:     migrationFormat,
		Kind:       kindActivate,
		MinVersion: OldestVersion,
		At:         at,
		Origin:     Origin{Actor: iam.ActorSystem},
		Payload:    store.Encode(&Activate{Version: OldestVersion}),
	})
}

func (e envelope) endsMigration() bool { return e.Format == migrationFormat && e.Kind == kindActivate }

// headOf reads the envelope without its origin and payload. It leaves errors to decode.
func headOf(entry *raft.Log) envelope {
	var head struct {
		Format     uint64 `cbor:"1,keyasint"`
		Kind       Kind   `cbor:"2,keyasint"`
		MinVersion uint64 `cbor:"3,keyasint"`
	}
	if entry.Type != raft.LogCommand || store.Decode(entry.Data, &head) != nil {
		return envelope{}
	}
	return envelope{Format: head.Format, Kind: head.Kind, MinVersion: head.MinVersion}
}

// VersionOf returns the command version that an entry needs, or 0 if it is no command.
func VersionOf(entry *raft.Log) uint64 { return headOf(entry).MinVersion }

// BeginsOldestVersion tells whether the entry activates OldestVersion.
func BeginsOldestVersion(entry *raft.Log) bool {
	head := headOf(entry)
	return head.Kind == kindActivate && head.MinVersion == OldestVersion
}

// IsOld tells whether an entry is a command that was written for other rules, provided that no entry before it has
// needed OldestVersion. A cluster of that version may begin with Initialize, whose rules have never changed.
func IsOld(entry *raft.Log) bool {
	head := headOf(entry)
	return head.Format != 0 && head.MinVersion < OldestVersion && head.Kind != kindInitialize
}

// CountExact returns how many of the next entries have the same outcome here as on any other node.
func (f *FSM) CountExact(entries []*raft.Log) int {
	migrated := f.Migrated()
	blank := f.Time() == 0

	for i, entry := range entries {
		if entry.Index <= f.Applied() {
			continue
		}

		head := headOf(entry)
		migrated = migrated || head.MinVersion >= OldestVersion
		changesOldMembers := entry.Type == raft.LogConfiguration && !blank
		if head.endsMigration() || (!migrated && (IsOld(entry) || changesOldMembers)) {
			return i
		}

		blank = blank && entry.Type != raft.LogCommand
	}
	return len(entries)
}

// Replay applies entries of any release.
type Replay struct {
	FSM *FSM
	// Now is the machine's time, from which the audit log gets unused numbers before the first inexact entry. The old
	// numbers may have left the cluster with other content. If Now is 0, no numbers are skipped.
	Now iam.Time
	// Inexact is set once the state may differ from the one that the entries have led to before.
	Inexact bool
}

// Apply applies the next commands and configurations.
func (r *Replay) Apply(entries []*raft.Log) {
	if exact := r.FSM.CountExact(entries); exact < len(entries) && !r.Inexact {
		r.FSM.ApplyBatch(entries[:exact])
		entries = entries[exact:]
		r.Inexact = true

		if r.Now != 0 {
			r.FSM.skipAuditNumbers(r.Now)
		}
	}

	r.FSM.ApplyBatch(entries)
}

func (f *FSM) skipAuditNumbers(now iam.Time) {
	changes, err := f.update(func(tx *store.Tx) error {
		if jumps := tx.Meta.Jumps; len(jumps) > 0 && jumps[len(jumps)-1].NextIndex == 0 { // this replay was interrupted
			return nil
		}

		kept := tx.Meta.AuditSequence
		next := UnusedNumber(kept, now)
		tx.SkipAuditNumbers(next)

		tx.AppendAudit(iam.AuditEntry{
			At:     tx.Meta.Time,
			Type:   iam.AuditSkipped,
			Actor:  iam.ActorSystem,
			Target: strconv.FormatUint(kept, 10),
			Result: iam.AuditSuccess,
		})
		return tx.Err()
	})
	if err != nil {
		f.die(err)
	}

	f.Committed(changes)
}

// catchUpWithRules prepares older rows for each rule that an activation brings. Data can skip versions, and a restore
// goes straight to the newest one.
func catchUpWithRules(tx *store.Tx, m Meta) {
	brings := func(rule iam.Migration) bool {
		passes := m.formerVersion.Predates(rule) && !m.Version.Predates(rule)
		return passes || m.Version == iam.CommandVersion(rule) // old logs may activate a version twice
	}

	if brings(iam.MembershipsNeedRules) {
		noteRulesRemovedEarlier(tx)
	}
	if brings(iam.ProvisionersAreRecorded) {
		presumeProvisioners(tx, m)
	}
}
