package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TestActivate: the rules of a version apply from the entry on that activates it, also after a restart.
func TestActivate(t *testing.T) {
	m := start(t)
	m.atVersion(OldestVersion)
	rules := func() (version iam.CommandVersion) {
		m.view(func(r *store.Reader) { version = r.CommandVersion() })
		return version
	}
	if rules().Has(iam.VersionRule(Version())) {
		t.Errorf("before, the rules are those of version %d", rules())
	}

	m.do(&Activate{Version: Version()})
	m.reopen()
	if got, needs := rules(), m.fsm.Needs(); got != version || needs != version {
		t.Errorf("after a restart the rules are those of version %d, and the state needs %d", got, needs)
	}

	for _, version := range []uint64{0, OldestVersion - 1, Version() + 1} {
		if err := (&Activate{Version: version}).Validate(); err == nil {
			t.Errorf("version %d can be activated", version)
		}
	}

	older := &FSM{Config: Config{Version: OldestVersion}}
	if _, _, err := older.Check(m.entry(Origin{}, &Activate{Version: Version()}).Data); err == nil {
		t.Error("a node of the previous version lets the entry into the log")
	}
}

// The command line previews changes first, and would repeat a preview that is only unavailable for over a minute.
func TestRehearsalBeforeTheSwitchIsRefusedForGood(t *testing.T) {
	m := start(t)
	m.atVersion(OldestVersion)

	_, err := Rehearsal{Fork: m.store}.Propose(t.Context(), Origin{}, &Activate{Version: Version()})
	if iam.CodeOf(err) != iam.Conflict {
		t.Errorf("got %v, want a conflict", err)
	}
}

// A migration spares an entry some of today's checks, so it must not apply to any that is proposed today.
func TestNewEntriesAreSparedNoRule(t *testing.T) {
	for _, registered := range registry {
		if cmd := registered.build(); Needs(cmd) < OldestVersion {
			t.Errorf("%T needs only version %d", cmd, Needs(cmd))
		}
	}
}

// Nodes cut the log into different batches, so a rule must not depend on the version with which a batch has begun.
func TestReaderSeesAnActivationInItsBatch(t *testing.T) {
	m := start(t)
	m.atVersion(OldestVersion)

	err := m.store.DryRun(func(tx *store.Tx) error {
		_, err := m.fsm.applyEntry(tx, m.entry(Origin{}, &Activate{Version: Version()}))
		if got := tx.CommandVersion(); got != version {
			t.Errorf("the next entry would see version %d", got)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
