package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file gives an imported change the same effects that the corresponding command has.
// A source may lift the locks and holds that came from it, but never those that this cluster's administrators have set.

// noPasswordDigest is the ImportedUser.Hash of a user who has no password at the source. An empty hash says nothing.
var noPasswordDigest = sha256.Sum256([]byte(iam.UnusableHash))

func (r ImportedUser) hasNoPassword() bool { return bytes.Equal(r.Hash, noPasswordDigest[:]) }

// sameAccess reports whether all fields that followAccess looks at have been imported already.
func (b *importing) sameAccess(row ImportedUser, rec iam.Imported) bool {
	if b.m.Version.Predates(iam.ImportsFollowAccess) {
		return true
	}

	if rec.Missing || rec.Suspended != row.Suspended || rec.LeftFactor != row.LeavesFactor {
		return false
	}

	return rec.LockedUntil == row.User.LockedUntil && rec.NoPassword == row.hasNoPassword() && rec.AwaitsFactor == row.User.AwaitsFactor &&
		rec.PasswordLost == row.User.PasswordLost && rec.MailResetHeld == row.MailResetHeld &&
		!rec.Unreadable && !b.offboards(row) && !b.owesDefaultRole(rec) && !b.owesLinkMark(row)
}

func (b *importing) offboards(row ImportedUser) bool {
	return row.OffboardedAt != 0 && row.OffboardedAt > b.tx.RuleMarks(row.User.ID).OffboardedAt
}

// keepsImportedFactor tells whether the user has a second factor from an earlier import that the row says nothing about.
func (b *importing) keepsImportedFactor(row ImportedUser, rec iam.Imported) bool {
	return !b.offboards(row) && slices.ContainsFunc(b.tx.FactorsOf(row.User.ID), func(f iam.Factor) bool {
		stays := (!row.TellsApps && slices.Contains(rec.Apps, f.ID)) || (!row.TellsFactors && slices.Contains(rec.Factors, f.ID))
		return stays && f.Kind != iam.FactorRecovery
	})
}

// followAccess completes a merged user. It writes nothing, because the row may still be refused.
func (b *importing) followAccess(
	u *iam.User, old iam.User, row ImportedUser, lockChanged, rolesChanged bool, rec *iam.Imported,
) {
	if b.m.Version.Predates(iam.ImportsFollowAccess) {
		return
	}

	followLock(u, old, row.User.LockedUntil, lockChanged, rec)
	if row.hasNoPassword() && !rec.NoPassword && !old.ID.IsZero() {
		b.removePassword(u, row.User, *rec)
	}
	if !old.ID.IsZero() && b.offboards(row) {
		b.dropOwnAdditions(u, row, rec)
	}
	if row.User.AwaitsFactor != rec.AwaitsFactor {
		u.AwaitsFactor = row.User.AwaitsFactor && (b.offboards(row) || !b.hasOwnFactor(u.ID, slices.Concat(rec.Apps, rec.Factors)))
	}
	if row.User.PasswordLost && !rec.PasswordLost {
		u.PasswordLost = true
	}

	rec.PasswordLost = row.User.PasswordLost
	if row.LeavesFactor && u.AwaitsFactor && !old.AwaitsFactor {
		b.note(fieldApps, "the user's second factor was not imported. To let the user set one up, run keystone user setup-code USER")
	}
	if !b.takesRest {
		rec.LeftFactor = row.LeavesFactor
	}

	rec.NoPassword, rec.AwaitsFactor = row.hasNoPassword(), row.User.AwaitsFactor
	b.giveDefaultRole(u, rolesChanged, rec)
	rec.Unreadable = rec.Unreadable && b.takesRest && row.User.Active
	b.followOwner(u, old, row)
}

// followHeldMailReset blocks password resets by email when the source starts to block them. The source can lift the
// block only for a user who has a password or a second factor.
func (b *importing) followHeldMailReset(u iam.User, held bool, rec *iam.Imported) {
	ownerIsBack := func() bool {
		return !b.takesRest && (!iam.Unusable(u.PasswordHash) || HasSecondFactor(&b.tx.Reader, u.ID))
	}
	if held != rec.MailResetHeld && (held || ownerIsBack()) {
		setMailResetHeld(b.tx, u.ID, held)
		rec.MailResetHeld = held
	}
}

// followLock sets, changes or lifts the lock if the source has done so.
func followLock(u *iam.User, old iam.User, theirs iam.Time, lockChanged bool, rec *iam.Imported) {
	u.LockedUntil = old.LockedUntil
	switch {
	case theirs == rec.LockedUntil:
	case !lockChanged: // an earlier release has imported this lock, and kept no record of it
	case old.LockedUntil == rec.LockedUntil && !rec.LockedHere:
		u.LockedUntil = theirs
	case old.LockedUntil == iam.LockedByAdministrator:
		rec.LockedHere = true
	default:
		u.LockedUntil, rec.LockedHere = max(old.LockedUntil, theirs), false
	}

	rec.LockedUntil = theirs
}

// removePassword removes the password, unless it was set here after the source's last change.
func (b *importing) removePassword(u *iam.User, source iam.User, rec iam.Imported) {
	if u.PasswordChangedAt <= cmp.Or(source.PasswordChangedAt, rec.PasswordSet) {
		u.PasswordHash, u.PasswordChangedAt = iam.UnusableHash, max(u.PasswordChangedAt, source.PasswordChangedAt)
	} else if !iam.Unusable(u.PasswordHash) {
		b.note("password_hash", "the user has no password at the source, but keeps the newer password that was set in Keystone")
	}
}

// dropOwnAdditions removes everything from an offboarded user that the source does not have. The source may still have
// a lot, if the person has returned since.
func (b *importing) dropOwnAdditions(u *iam.User, row ImportedUser, rec *iam.Imported) {
	*u = u.WithoutMemberships(func(id iam.ID) bool {
		if role, isRole := b.tx.Role(id); isRole {
			return !slices.Contains(row.Roles, role.Name) && !b.defaultRoles.isDefaultRole(b.tx, id)
		}
		group, _ := b.tx.Group(id)
		return !slices.ContainsFunc(row.Groups, func(name string) bool { return iam.Fold(name) == iam.Fold(group.Name) })
	})

	source := row.User
	u.Active = u.Active && source.Active
	u.Superuser = source.Superuser
	u.MustChangePassword = source.MustChangePassword
	u.PasswordHash, u.PasswordChangedAt = source.PasswordHash, source.PasswordChangedAt
	u.PreviousHashes = source.PreviousHashes
	u.SitePassword = false
	if !u.Active && u.Hold == "" {
		u.Hold, rec.Hold = source.Hold, source.Hold
	}

	rec.Apps, rec.Factors, rec.SSHKeys = nil, nil, nil // all are removed, and those that the source has now are imported again
}

// endWithdrawnAccess ends the sessions and credentials that must not outlast an imported change. was is the record from before it.
func (b *importing) endWithdrawnAccess(old, u iam.User, row ImportedUser, was iam.Imported) {
	offboards := b.offboards(row)
	if offboards {
		markOffboarded(b.tx, u.ID, row.OffboardedAt)
	}

	if old.ID.IsZero() || b.m.Version.Predates(iam.ImportsFollowAccess) {
		return
	}

	signOut := func(m Meta, event access.CredentialEvent, auditType string) {
		endCredentials(b.tx, m, u.ID, event)
		endSessionsOf(b.tx, m, u.ID)
		revokeIssued(b.tx, m, iam.RevokedUser, u.ID.String())
		granted(b.tx, m, auditType, u.ID.String(), []string{"import"})
		b.out.Revoked = true
	}
	if u.LockedUntil >= iam.LockedByAdministrator && u.LockedUntil == row.User.LockedUntil && u.LockedUntil != was.LockedUntil {
		signOut(b.m.because(iam.CauseUserLocked), access.SignedOut, "user.locked_by_administrator")
	}

	if old.LockedAt(b.m.At) && !u.LockedAt(b.m.At) {
		granted(b.tx, b.m, "user.unlocked", u.ID.String(), []string{"import"})
	}
	if u.AwaitsFactor && !old.AwaitsFactor {
		noteFactorReset(b.tx, b.m, u.ID)
		signOut(b.m, access.FactorsReset, "factor.reset")
	}

	if u.Hold == iam.HoldLockedDown && old.Hold != iam.HoldLockedDown {
		signOut(b.m, access.LockedDown, "user.locked_down")
		dropTickets(b.tx, u.ID)
		b.endCredentialsMadeBy(iam.ImportUser, u.ID)
	}

	hadPassword := old.PasswordHash != iam.UnusableHash
	switch passwordRemoved := u.PasswordHash == iam.UnusableHash && hadPassword; {
	case offboards:
		signOut(b.m, access.SignedOut, "user.offboarded")
		endLeaversCredentials(b.tx, b.m, u.ID)
	case u.OwningDirectory != old.OwningDirectory && (passwordRemoved || old.OwningDirectory != ""):
		signOut(b.m, access.OwnerChanged, "user.owner_changed")
	case passwordRemoved:
		signOut(b.m, access.SignedOut, "user.updated")
	}
}

// endCredentialsMadeBy ends what a locked-down user or client has made for others, as far as the batch has room for that work.
func (b *importing) endCredentialsMadeBy(kind iam.ImportKind, maker iam.ID) {
	begun := b.tx.Changed()
	if b.m.later {
		begun = b.begun
	}
	endMadeCredentials(b.tx, b.m, maker, begun)
	if len(b.tx.MadeBy(maker, true, 1)) > 0 {
		b.note("hold", "some credentials that this "+kind.String()+" created for others still work. To end them, run keystone "+kind.String()+" lock-down")
	}
}

// followHold is like keepHold, but lets the source lift a hold that came from that source.
func (b *importing) followHold(here, theirs iam.Hold, active bool, rec *iam.Imported) (iam.Hold, bool) {
	if here != rec.Hold || b.m.Version.Predates(iam.ImportsFollowAccess) {
		rec.Hold = ""
		return b.keepHold(here, theirs, active)
	}
	rec.Hold = nextHold(here, theirs, active)
	return rec.Hold, active
}

// followClientLockDown voids the secrets and keys that a client had until the source locked it down.
func (b *importing) followClientLockDown(old iam.Client, c *iam.Client) {
	if old.ID.IsZero() || c.Hold != iam.HoldLockedDown || old.Hold == iam.HoldLockedDown {
		return
	}

	noteLeakedSecrets(b.tx, b.m, old)
	voidClientKeys(b.tx, b.m, &old)
	removeLeakedKeys(b.tx, b.m, iam.Client{}, c)
	b.endCredentialsMadeBy(iam.ImportClient, c.ID)
	granted(b.tx, b.m, "client.locked_down", c.ID.String(), []string{"import"})
	b.out.Revoked = true
}

// hasImportedDigest tells whether a client's secret is the one that the last import brought from another Keystone cluster, or has
// been voided after a lock-down.
func (b *importing) hasImportedDigest(c iam.Client, was iam.Mark) bool {
	if b.m.Version.Predates(iam.ImportsFollowAccess) {
		return false
	}

	return was == markOfHash(iam.SecretForm("", c.SecretDigest)) || !isSecretDigest(c.SecretDigest)
}

// takeOverHold records that an administrator of this cluster has decided about an imported account, so that its source can't lift
// the hold.
func takeOverHold(tx *store.Tx, kind iam.ImportKind, id iam.ID) {
	if rec, _ := tx.Imported(kind, id); rec.Hold != "" {
		rec.Hold = ""
		tx.PutImported(rec)
	}
}

// takeOverLock is like takeOverHold, for a lock.
func takeOverLock(tx *store.Tx, user iam.ID) {
	if rec, _ := tx.Imported(iam.ImportUser, user); rec.LockedUntil != 0 {
		rec.LockedHere = true
		tx.PutImported(rec)
	}
}
