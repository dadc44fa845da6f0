package fsm

import (
	"cmp"
	"crypto/subtle"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// NewPassword holds the hash of a new password and the hash that it replaces.
type NewPassword struct {
	Hash string `cbor:"1,keyasint"`
	// OldHash is the hash that the new one replaces. The new password was compared with this hash and the earlier ones,
	// so a password that was changed in the meantime must not be overwritten.
	OldHash   string `cbor:"2,keyasint"`
	Remember  int    `cbor:"3,keyasint,omitempty"` // how many earlier hashes are kept
	Temporary bool   `cbor:"4,keyasint,omitempty"` // the person has to replace it; only in SetPassword
}

func (p NewPassword) validate() error {
	if p.Hash == "" || p.OldHash == "" || p.Hash == p.OldHash || p.Remember < 0 || p.Remember > iam.MaxPreviousHashes {
		return iam.Errorf(iam.InternalError, "A password change needs the old hash and a different new hash.")
	}
	return nil
}

// checkApplies refuses the change if the user may have no new password, or their hash is no longer OldHash.
func (p NewPassword) checkApplies(tx *store.Tx, u iam.User) error {
	if err := access.CheckMayHavePassword(&tx.Reader, u); err != nil && !iam.Unusable(p.Hash) {
		return err
	}
	if subtle.ConstantTimeCompare([]byte(p.OldHash), []byte(u.PasswordHash)) != 1 {
		return iam.Errorf(iam.PreconditionFailed, "The new password was not saved, because another request changed the password first. Try again.")
	}
	return nil
}

// set stores the new password. It also cancels any pending password reset or email change, because a user may be changing the password to
// stop an account takeover.
func (p NewPassword) set(tx *store.Tx, m Meta, u iam.User) {
	u = u.WithHash(p.Hash, p.Remember)
	u.PasswordChangedAt, u.PasswordExpiresAt = m.At, 0
	u.MustChangePassword, u.SitePassword = p.Temporary, u.Fed
	putChangedUser(tx, m, u)
	tx.DeleteTicket(iam.ResetPassword, u.ID)
	tx.DeleteTicket(iam.ChangeEmail, u.ID)

	if !iam.Unusable(p.Hash) {
		setMailResetHeld(tx, u.ID, false)
	}
}

// ChangePassword changes the password of a user who has entered the current one. Invariant: the user's other sessions end, because somebody
// else may know the old password. Its value is the number of sessions that it ended.
type ChangePassword struct {
	ID          iam.ID      `cbor:"1,keyasint"`
	New         NewPassword `cbor:"2,keyasint"`
	KeepSession iam.ID      `cbor:"3,keyasint"` // the session to keep
	// KeepBrowser is the browser session to keep, with its applications' sessions. Zero means the browser of KeepSession.
	KeepBrowser iam.ID `cbor:"4,keyasint,omitzero"`
}

func (c *ChangePassword) event() Event { return Event{"password.changed", c.ID.String()} }

// Validate implements Command.
func (c *ChangePassword) Validate() error { return c.New.validate() }

func (c *ChangePassword) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	if err := checkUsable(tx, m, u); err != nil {
		return nil, err
	}
	if err := c.New.checkApplies(tx, u); err != nil {
		return nil, err
	}

	ended := c.endOtherLogins(tx, m)
	endCredentials(tx, m, u.ID, access.SignedOut)
	voidMailed(tx, m, u.ID)
	endLegacyOf(tx, m, u.ID)
	forgetDevices(tx, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String()) // affects only tokens without a session
	c.New.set(tx, m, u)
	return ended, nil
}

func (c *ChangePassword) endOtherLogins(tx *store.Tx, m Meta) int {
	return endMatchingLogins(tx, m, c.ID, cmp.Or(c.KeepSession, c.KeepBrowser), func(access.Login) bool { return true })
}

// SetPassword is an administrator's change of a user's password. Invariant: a lock after failed sign-ins is lifted, and all of the user's
// sessions end. Its value is the number of sessions that it ended.
type SetPassword struct {
	ID        iam.ID      `cbor:"1,keyasint"`
	New       NewPassword `cbor:"2,keyasint"`
	IfVersion uint64      `cbor:"3,keyasint,omitempty"` // as in UpdateUser
}

func (c *SetPassword) event() Event { return Event{"password.set", c.ID.String()} }

// Validate implements Command.
func (c *SetPassword) Validate() error { return c.New.validate() }

func (c *SetPassword) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}
	if err := c.New.checkApplies(tx, u); err != nil {
		return nil, err
	}

	suspendEmailCodes(tx, tx.FactorsOf(u.ID), false) // the mailbox has no part in this password
	if u.LockedUntil == iam.LockedUntilUnlocked {
		u.LockedUntil = 0
	}

	if m.Actor == iam.ActorOperator || makerOfCommand(&tx.Reader, m, c).person { // a provisioning service only passes a password on
		lostFactor := removeHelpDeskAdditions(tx, m, &u)
		if lostFactor && iam.Unusable(c.New.Hash) { // a password that is handed over proves as much as a setup code, but the mailbox does not
			u.AwaitsFactor = true
		}
	}
	return c.New.setAndSignOut(tx, m, u), nil
}

// setAndSignOut sets the password of an account that may be compromised, and revokes its sessions and tokens.
func (p NewPassword) setAndSignOut(tx *store.Tx, m Meta, u iam.User) (ended int) {
	if access.OpenedByHelpDesk(momentOf(tx, m), u) {
		recoverAccount(tx, m, &u)
	}

	ended = endSessionsOf(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())

	if !iam.LockHasNoEnd(u.LockedUntil) {
		u.LockedUntil = 0
	}

	p.set(tx, m, u)
	return ended
}

// NoteLostPassword sets iam.User.PasswordLost. Invariant: it changes nothing about a sign-in. It has no value.
type NoteLostPassword struct {
	User iam.ID `cbor:"1,keyasint"`
}

func (c *NoteLostPassword) event() Event { return Event{"password.reported_lost", c.User.String()} }

// Validate implements Command.
func (*NoteLostPassword) Validate() error { return nil }

func (c *NoteLostPassword) apply(tx *store.Tx, m Meta) (any, error) {
	if _, exists := tx.User(c.User); !exists {
		return nil, noUser()
	}
	setPasswordLost(tx, m, c.User, true)
	return nil, nil
}

// awaitsNewDirectoryPassword reports whether the user's password is in a directory and was reported lost. Users of an
// identity provider are left out, because a provider never reports that a password has changed.
func awaitsNewDirectoryPassword(tx *store.Tx, m Meta, user iam.ID) bool {
	u, _ := tx.User(user)
	return u.PasswordLost && ownerOf(tx, m, u).IsDirectory()
}

func setPasswordLost(tx *store.Tx, m Meta, user iam.ID, lost bool) {
	if u, _ := tx.User(user); u.PasswordLost != lost {
		u.PasswordLost = lost
		putChangedUser(tx, m, u)
	}
}
