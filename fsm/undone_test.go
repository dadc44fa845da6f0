package fsm

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (m *machine) settleUndone(confirm bool, numbers ...uint64) (settled []uint64) {
	m.Helper()
	return decoded[[]uint64](m, m.do(&SettleUndoneChanges{Numbers: numbers, Confirm: confirm}))
}

func (m *machine) rowOfBob() (u iam.User) {
	m.view(func(r *store.Reader) { u, _ = r.User(bob) })
	return u
}

func TestConfirmMakesAnUndoneChangeAgain(t *testing.T) {
	end := iam.Now().Add(10 * 365 * 24 * time.Hour)
	for name, c := range map[string]struct {
		change iam.UndoneChange
		holds  func(iam.User) bool
	}{
		"deleted":   {iam.UndoneChange{Kind: iam.UndoneDeletion}, func(u iam.User) bool { return u.ID.IsZero() }},
		"disabled":  {iam.UndoneChange{Kind: iam.UndoneDisabling}, func(u iam.User) bool { return !u.Active }},
		"lock-down": {iam.UndoneChange{Kind: iam.UndoneLockDown}, func(u iam.User) bool { return u.Hold == iam.HoldLockedDown }},
		"locked":    {iam.UndoneChange{Kind: iam.UndoneLock}, func(u iam.User) bool { return u.LockedUntil == iam.LockedByAdministrator }},
		"left":      {iam.UndoneChange{Kind: iam.UndoneDirectoryExit}, func(u iam.User) bool { return u.LeftDirectory }},
		"outsider":  {iam.UndoneChange{Kind: iam.UndoneOutsider}, func(u iam.User) bool { return u.Outsider }},
		"expiry":    {iam.UndoneChange{Kind: iam.UndoneExpiry, Until: end}, func(u iam.User) bool { return u.ExpiresAt == end }},
		"role":      {iam.UndoneChange{Kind: iam.UndoneRoleLoss, Item: roleUser}, func(u iam.User) bool { return !u.Has(roleUser) }},
		"end of a role": {
			iam.UndoneChange{Kind: iam.UndoneRoleLoss, Item: roleUser, Until: end},
			func(u iam.User) bool { return u.Has(roleUser) && u.NextMembershipEnd(0) == end },
		},
		"suspended by its owner": {
			iam.UndoneChange{Kind: iam.UndoneSuspension, Doubts: iam.DoubtOfProvider},
			func(u iam.User) bool { return u.SuspendedBy(iam.DoubtOfProvider) },
		},
		"suspended": {
			iam.UndoneChange{Kind: iam.UndoneSuspension, Doubts: iam.DoubtOfImport},
			func(u iam.User) bool { return u.SuspendedBy(iam.DoubtOfImport) },
		},
	} {
		m := peopled(t)
		c.change.SubjectType, c.change.Subject = iam.SubjectUser, bob
		m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{c.change}})
		if u := m.rowOfBob(); !u.SuspendedBy(iam.DoubtOfRestore) || c.holds(u) {
			t.Errorf("%s: got %+v, want only a suspension", name, u)
		}

		m.settleUndone(true, 1)
		if u := m.rowOfBob(); u.SuspendedBy(iam.DoubtOfRestore) || !c.holds(u) {
			t.Errorf("%s: got %+v after the confirmation", name, u)
		}
		m.check()
	}
}

func TestClientIsEnabledOnlyIfAllItsChangesAreMistakes(t *testing.T) {
	for _, confirm := range []bool{false, true} {
		m := peopled(t)
		m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{
			{Kind: iam.UndoneDisabling, SubjectType: iam.SubjectClient, Subject: id('c', 1)},
			{Kind: iam.UndoneDeletion, SubjectType: iam.SubjectClient, Subject: id('c', 1)},
		}})

		if m.settleUndone(confirm, 1); m.client().Active {
			t.Error("the client is enabled while its deletion is listed")
		}
		if m.settleUndone(false, 2); m.client().Active == confirm {
			t.Errorf("the disabling is confirmed: %t, and the client is enabled: %t", confirm, m.client().Active)
		}
	}
}

func TestUndonePasswordNeverReplacesANewerOne(t *testing.T) {
	m := peopled(t)
	m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{{Kind: iam.UndonePassword, Slot: iam.SlotPassword, Subject: bob}}})
	m.do(&SetPassword{ID: bob, New: NewPassword{Hash: keptHash, OldHash: iam.UnusableHash, Remember: 3}})

	if settled := m.settleUndone(false, 1); len(settled) > 0 || m.rowOfBob().PasswordHash != keptHash {
		t.Errorf("settled %v, and got the hash %q", settled, m.rowOfBob().PasswordHash)
	}

	m.do(&DeleteUser{ID: bob})
	m.view(func(r *store.Reader) {
		if left := r.UndoneChangesOf(bob); len(left) > 0 {
			t.Errorf("the hash of a deleted user is kept: %+v", left)
		}
	})
}

func TestEndedFactorLeavesNoWeakerAccount(t *testing.T) {
	m := peopled(t)
	app := authenticator(bob, 5)
	m.do(&AddFactor{Factor: app})

	ended := iam.UndoneChange{Kind: iam.UndoneCredential, Slot: iam.SlotFactor, Subject: bob, Item: app.ID, NeedsFactor: true}
	if m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{ended}}); !m.rowOfBob().AwaitsFactor {
		t.Error("the password alone is enough")
	}

	if settled := m.settleUndone(false, 1); !slices.Equal(settled, []uint64{1}) || m.rowOfBob().AwaitsFactor {
		t.Errorf("settled %v, and got %+v", settled, m.rowOfBob())
	}
}

func TestRestoreKeepsAProviderDisabled(t *testing.T) {
	for _, c := range []struct {
		kind             iam.UndoneKind
		confirm          bool
		exists, disabled bool
	}{
		{iam.UndoneDisabling, true, true, true},
		{iam.UndoneDisabling, false, true, false},
		{iam.UndoneDeletion, true, false, false},
		{iam.UndoneDeletion, false, true, false},
	} {
		m := peopled(t)
		m.atVersion(version)
		p := provider(1, "corp")
		m.do(&PutProvider{Provider: p})
		m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{{Kind: c.kind, SubjectType: iam.SubjectProvider, Subject: p.ID}}})
		if !stored(m, (*store.Reader).Provider, p.ID).Disabled {
			t.Errorf("%+v: the provider is enabled while its change is listed", c)
		}

		m.settleUndone(c.confirm, 1)
		if got := stored(m, (*store.Reader).Provider, p.ID); got.ID.IsZero() == c.exists || got.Disabled != c.disabled {
			t.Errorf("%+v: got %+v", c, got)
		}
		m.check()
	}
}

func TestConfirmPutsAHoldOnADisabledUser(t *testing.T) {
	m := peopled(t)
	u := m.rowOfBob()
	u.Active = false
	m.do(&UpdateUser{User: u, Source: iam.SourceSCIM})

	m.do(&ListUndoneChanges{Changes: []iam.UndoneChange{{Kind: iam.UndoneDisabling, SubjectType: iam.SubjectUser, Subject: bob}}})
	m.settleUndone(true, 1)
	if u := m.rowOfBob(); u.Active || u.Hold.SourceMayEnable() {
		t.Errorf("got %+v", u)
	}
}
