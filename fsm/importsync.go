package fsm

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has what a sync needs beyond an import: its status reports, and batches from a source that it does not
// fully trust.

const maxRestrictions = 64 << 10

func (c *ImportBatch) checkSync() error {
	if c.Restrictions != nil && len(*c.Restrictions) > maxRestrictions {
		return iam.Invalid("restrictions", "must be at most 64 KiB")
	}
	if err := checkCursor("confirmed_copy", c.ConfirmedCopy); err != nil || c.Sync == nil {
		return err
	}
	return c.Sync.Check()
}

func (c *ImportBatch) recordSync(state *iam.Import) {
	state.Sync = cmp.Or(c.Sync, state.Sync)
	state.ConfirmedCopy = cmp.Or(c.ConfirmedCopy, state.ConfirmedCopy)
	if c.Restrictions != nil {
		state.Restrictions = *c.Restrictions
	}
}

// syncAfterReset remembers a running sync, which the new import will displace, so that its silence raises the alarm.
func syncAfterReset(state iam.Import, now iam.Time) *iam.ImportSync {
	if state.Sync == nil || state.Sync.State != iam.SyncRunning || state.SyncHasDied(now) {
		return nil
	}
	return state.Sync
}

// isSignOfLife tells whether a batch only says that its sync still runs. One comes every minute, which would fill the audit log.
func (c *ImportBatch) isSignOfLife() bool {
	changesNothing := c.rows()+len(c.Blocked) == 0 && c.Cursor == c.After && c.StrictFactors == nil && c.ConfirmedCopy == ""
	return changesNothing && c.Sync != nil && c.Sync.State == iam.SyncRunning
}

// takesNewPassword tells whether a password only replaces one with which the same person could sign in, so that nobody gains access.
func (b *importing) takesNewPassword(row ImportedUser, old, wanted iam.User) bool {
	isSamePerson := iam.Fold(old.Username) == iam.Fold(wanted.Username) && iam.Fold(old.Email) == iam.Fold(wanted.Email)
	return b.batch.TrustPasswords && !row.Refused && isSamePerson && !iam.Unusable(old.PasswordHash)
}

// takeOnlyLosses applies a batch with WithholdGains.
func (b *importing) takeOnlyLosses() {
	for _, row := range b.batch.Roles {
		rec, _ := b.known(iam.ImportRole, row.Role.ID)
		if here, exists := b.tx.Role(rec.Local()); exists && !rec.Missing {
			row.Role.Name = here.Name // applications give rights by the name
			b.takeRestOfRow(iam.ImportRole, row.Role.ID, func() { b.role(row) })
		}
	}

	for _, row := range b.batch.Groups {
		if rec, _ := b.known(iam.ImportGroup, row.Group.ID); !rec.Missing {
			b.takeRestOfRow(iam.ImportGroup, row.Group.ID, func() { b.group(row) })
		}
	}

	for _, row := range b.batch.Users {
		b.takeRestOfUser(row)
	}

	for _, row := range b.batch.Clients {
		b.takeRestOfClient(row)
	}

	for _, account := range b.batch.Blocked {
		b.takeBlocked(account)
	}
}
