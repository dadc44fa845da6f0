package fsm

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LockUser keeps a user from logging in until a given time, after too many failures. A time in the past unlocks.
// Sessions continue, because somebody who guesses passwords must not be able to end them. Only an administrator's lock,
// iam.LockedByAdministrator, ends them. No other lock replaces that lock, and one administrator remains.
type LockUser struct {
	ID    iam.ID   `cbor:"1,keyasint"`
	Until iam.Time `cbor:"2,keyasint"`
	// IfVersion is as in UpdateUser. Locks are proposed in the background, and must not undo an unlock or a reset that overtook them.
	IfVersion uint64 `cbor:"3,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking.
func (c *LockUser) Revokes() bool { return c.Until == iam.LockedByAdministrator }

func (c *LockUser) event() Event {
	switch c.Until {
	case 0:
		return Event{"user.unlocked", c.ID.String()}
	case iam.LockedByAdministrator:
		return Event{"user.locked_by_administrator", c.ID.String()}
	}
	return Event{"user.locked", c.ID.String()}
}

// Validate implements Command.
func (c *LockUser) Validate() error { return nil }

func (c *LockUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}

	switch {
	case c.Until == iam.LockedByAdministrator:
		if err := keepAnAdmin(tx, m, u, iam.User{}); err != nil {
			return nil, err
		}
		takeOverLock(tx, u.ID)
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
		endSessionsOf(tx, m.because(iam.CauseUserLocked), u.ID)
	case c.Until != 0 && iam.LockHasNoEnd(u.LockedUntil):
		return nil, nil
	case c.Until != 0 || m.Version.Predates(iam.UnlockIsAChange): // after failed sign-ins
		u.LockedUntil, u.UpdatedAt = c.Until, m.At
		touchUser(tx, u)
		return nil, nil
	}

	u.LockedUntil = c.Until
	putChangedUser(tx, m, u)
	return nil, nil
}

// LockDownUser disables a compromised account, ends its sessions, and voids everything that was issued or emailed to it. Credentials that it
// created for others end too, and repeating the command continues that work; see endMadeCredentials. Even the last administrator can be
// locked down, because the operator can create another. Its value is the number of sessions that ended.
type LockDownUser struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (c *LockDownUser) event() Event { return Event{"user.locked_down", c.ID.String()} }

// Validate implements Command.
func (c *LockDownUser) Validate() error { return nil }

func (c *LockDownUser) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}

	begun := tx.Changed()
	endCredentials(tx, m, old.ID, access.LockedDown)

	if old.Fed { // only the center disables it
		ended := blockUser(tx, m, old, iam.Block{Reason: "locked down"})
		if !m.Version.Predates(iam.LockDownStays) {
			markSiteLockDown(tx, old.ID, m.At)
		}
		endMadeCredentials(tx, m, old.ID, begun)
		return ended, nil
	}

	u := old
	u.Active, u.Hold = false, iam.HoldLockedDown
	if m.Version.Predates(iam.LastAdminCanBeLockedDown) {
		if err := keepAnAdmin(tx, m, old, u); err != nil {
			return nil, err
		}
	}

	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	dropTickets(tx, u.ID)
	takeOverHold(tx, iam.ImportUser, u.ID)
	changeUser(tx, m, old, u, byThoroughCommand)
	ended := endSessionsOf(tx, m, u.ID)
	endMadeCredentials(tx, m, u.ID, begun)
	return ended, nil
}

// markSiteLockDown records when a site has locked down a fed user. 0 ends the lock-down, and leaves an ordinary block.
func markSiteLockDown(tx *store.Tx, user iam.ID, at iam.Time) {
	if marks := tx.RuleMarks(user); marks.LockedDownAt != at {
		marks.LockedDownAt = at
		tx.PutRuleMarks(marks)
	}
}

// LockDownClient disables a compromised client, and revokes all tokens and sessions issued to it or through it. Credentials that it created
// for others end as in LockDownUser, and no client can reuse its secrets. Its value is the number of sessions that ended.
type LockDownClient struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (c *LockDownClient) event() Event { return Event{"client.locked_down", c.ID.String()} }

// Validate implements Command.
func (c *LockDownClient) Validate() error { return nil }

func (c *LockDownClient) apply(tx *store.Tx, m Meta) (any, error) {
	n, ok := tx.Client(c.ID)
	if !ok {
		return nil, noClient()
	}

	old, begun := n, tx.Changed()
	noteLeakedSecrets(tx, m, n)
	voidClientKeys(tx, m, &n)

	// Only the center disables a fed client. One that works without a secret of the site gets a lock, which no feed lifts.
	needsLock := n.Fed && (!n.UsesSiteSecret() || n.HasProxyCallback()) && !m.Version.Predates(iam.SitesKeepCredentials)
	switch {
	case needsLock:
		n = n.WithSiteLock(true)
	case !n.UsesSiteSecret():
		n.Active, n.Hold = false, nextHold(n.Hold, iam.HoldLockedDown, false)
	}

	if n.UsesSiteSecret() {
		n.SecretDigest, n.SecretHash, n.PreviousDigest, n.PreviousHash, n.PreviousUntil = iam.NoSecret, "", nil, "", 0
		n.OlderSecrets = nil
	}

	takeOverHold(tx, iam.ImportClient, n.ID)
	_, ended := changeClient(tx, m, old, &n, clientCause{ownAudit: true, lockDown: true})
	endMadeCredentials(tx, m, n.ID, begun)
	return ended, nil
}

// nextHold returns the hold of a user or client after a change. Only enabling lifts a hold, and no other hold replaces
// a lock-down.
func nextHold(old, asked iam.Hold, active bool) iam.Hold {
	switch {
	case active:
		return ""
	case old == iam.HoldLockedDown:
		return old
	}
	return cmp.Or(asked, old)
}

// holdOfUpdatedClient is nextHold for UpdateClient, by which only administrators disable.
func holdOfUpdatedClient(old, n iam.Client) iam.Hold {
	if old.Active {
		return nextHold(old.Hold, iam.HoldDisabled, n.Active)
	}
	return nextHold(old.Hold, "", n.Active)
}

// lockedDownHere is why an import does not delete a user or client.
func lockedDownHere(kind iam.ImportKind) string {
	return keptHere(kind) + "An administrator has blocked the " + kind.String() + " with \"lock-down\", so only an administrator can delete it"
}

// keepHold returns the hold of an imported user or client, and whether it is active.
func (b *importing) keepHold(here, theirs iam.Hold, active bool) (iam.Hold, bool) {
	if active && !here.SourceMayEnable() && !b.m.Version.Predates(iam.ImportsHeedHolds) {
		b.note("is_active", "this user or client stays disabled, because an administrator has disabled it in Keystone")
		active = false
	}
	return nextHold(here, theirs, active), active
}

// disableRefusedUser disables a user whom the source has disabled, although the rest of the row is refused.
func (b *importing) disableRefusedUser(row ImportedUser) {
	if row.User.Active || b.m.Version.Predates(iam.ImportsHeedHolds) {
		return
	}

	rec, known := b.known(iam.ImportUser, row.User.ID)
	old, _ := b.tx.User(row.User.ID)
	outlastsBan := row.User.DisabledUntil == 0 && rec.Mark(goName.DisabledUntil) != iam.NoValue
	isNews := outlastsBan || (old.Active && !WasDisabledAtSource(rec))
	if !known || !isNews {
		return
	}

	u := old
	u.Active, u.DisabledUntil = false, 0
	if (old.Superuser && !b.batch.Superusers) || checkChange(b.tx, b.m, old, u) != nil {
		return
	}

	b.putUser(old, u)
	setUserMark(&rec, goName.Active, iam.NoValue) // so that the source can enable the user again
	if outlastsBan {
		rec.SetMark(goName.DisabledUntil, iam.NoValue)
	}
	b.remember(rec)
}
