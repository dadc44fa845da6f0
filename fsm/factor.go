package fsm

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AddFactor gives a user a second factor that they have confirmed by using it once. Recovery codes, an email factor and
// a phone number each replace the previous factor of their kind. Its value is the iam.Factor.
type AddFactor struct {
	Factor iam.Factor `cbor:"1,keyasint"`
	// Proven is the proof given so far by a user who sets up their first factor during login. The command is refused if the proof is no
	// longer valid, or if a second factor exists. A code that was sent stays valid for finishing the login.
	Proven *Proof `cbor:"3,keyasint,omitempty"`
	// Code is the digest of the code that was sent to confirm an email or SMS factor.
	Code []byte `cbor:"4,keyasint,omitempty"`
	// Caller is as in RemoveFactor.
	Caller iam.ID `cbor:"5,keyasint,omitzero"`
	// FactorCode is the digest of an administrator's code; see access.NeedsFactorCode.
	FactorCode []byte `cbor:"190,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking.
func (c *AddFactor) Revokes() bool { return c.replaces() }

// replaces tells whether the factor takes the place of an earlier one of its kind.
func (c *AddFactor) replaces() bool {
	return c.Factor.Kind != iam.FactorTOTP && c.Factor.Kind != iam.FactorPasskey
}

func (c *AddFactor) event() Event { return Event{"factor.added", c.Factor.User.String()} }

// Validate implements Command.
func (c *AddFactor) Validate() error {
	f := c.Factor
	ok := false
	switch f.Kind {
	case iam.FactorTOTP:
		ok = len(f.Seed) > 0 && f.Step > 0
	case iam.FactorPasskey:
		ok = len(f.Credential) > 0 && len(f.Credential) <= 1023 && len(f.PublicKey) > 0 && len(f.PublicKey) <= 4096
	case iam.FactorRecovery:
		ok = len(f.Codes) > 0 && len(f.Codes) <= 20 && !slices.ContainsFunc(f.Codes, func(code []byte) bool { return len(code) != sha256.Size })
	case iam.FactorEmail:
		ok = len(c.Code) == sha256.Size
	case iam.FactorSMS:
		ok = len(c.Code) == sha256.Size && iam.CheckPhone(f.Phone) == nil
	}

	if c.Proven != nil {
		if err := c.Proven.validate(); err != nil {
			return err
		}
	}

	if !ok || f.ID.IsZero() || f.User.IsZero() || len(f.Seed) > 1024 || len(f.Transports) > 10 || len(f.Model) > 16 {
		return iam.Errorf(iam.InternalError, "The second factor is not valid: it needs an id, a user, and the fields that its kind requires.")
	}
	return iam.CheckText("name", f.Name, 100)
}

func (c *AddFactor) apply(tx *store.Tx, m Meta) (any, error) {
	f := c.Factor
	u, err := usableUser(tx, m, f.User)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(checkCaller(tx, f.User, c.Caller), c.checkAtSite(tx, m, u)); err != nil {
		return nil, err
	}

	all := tx.FactorsOf(f.User)
	_, exists := tx.Factor(f.User, f.ID)
	_, taken := tx.FactorByCredential(f.Credential)
	switch {
	case c.Proven != nil && !(c.Proven.isFirst() && c.Proven.holds(tx, m, u)):
		return nil, badGrant()
	case c.Proven != nil && u.LockedAt(m.At):
		return nil, access.UserLocked.Refusal(u)
	case c.Proven != nil && HasSecondFactor(&tx.Reader, f.User):
		return nil, iam.Errorf(iam.SecondFactorRequired, "The account already has a second factor. To add another one, first log in with the existing second factor.")
	case exists || taken:
		return nil, iam.Errorf(iam.Conflict, "This passkey is already set up.")
	case f.Kind == iam.FactorRecovery && !HasSecondFactor(&tx.Reader, f.User):
		return nil, iam.Errorf(iam.Conflict, "Recovery codes are a backup for a second factor, but this account has no second factor. Set up a second factor first.")
	case !c.codeHolds(tx, m, u):
		return nil, iam.Invalid("code", "is wrong, was used already or has expired")
	}

	same := slices.IndexFunc(all, func(old iam.Factor) bool { return old.Kind == f.Kind })
	switch {
	case same >= 0 && c.replaces():
		tx.DeleteFactor(f.User, all[same].ID)
		withdrawFactorLogins(tx, m, c.Caller, all[same])
	case len(all) >= iam.MaxFactors:
		return nil, iam.Errorf(iam.Conflict, "An account can have at most %d factors: remove one first.", iam.MaxFactors)
	}

	c.spendCode(tx, u)
	tx.DeleteTicket(iam.FactorCode, u.ID)
	setAwaitsFactor(tx, m, u.ID, false)
	setMailResetHeld(tx, u.ID, false)

	if u.AwaitsFactor && !ownerOf(tx, m, u).IsDirectory() {
		setPasswordLost(tx, m, u.ID, false)
	}

	f.CreatedAt, f.LastUsed = m.At, 0
	f.Index = m.Index
	f.AddedIn = c.Caller
	trackDrift(m, &f)
	tx.PutFactor(f)
	return f, nil
}

// RemoveFactor removes a user's factor. Removing the last one also removes the recovery codes. Invariant: a user who needs a second factor
// keeps one.
type RemoveFactor struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint"`
	// Caller is the session or browser session that makes the request. It continues, while all other sessions that were
	// opened with the factor end.
	Caller iam.ID `cbor:"3,keyasint,omitzero"`
	// NeedsSetupCode says that the password alone must not replace the factor, if it is the last one.
	NeedsSetupCode bool `cbor:"1190,keyasint,omitempty"`
}

func (c *RemoveFactor) event() Event { return Event{"factor.removed", c.User.String()} }

// Validate implements Command.
func (c *RemoveFactor) Validate() error { return nil }

func (c *RemoveFactor) apply(tx *store.Tx, m Meta) (any, error) {
	if err := checkCaller(tx, c.User, c.Caller); err != nil {
		return nil, err
	}

	f, ok := tx.Factor(c.User, c.ID)
	if !ok {
		return nil, noFactor()
	}
	if u, ok := tx.User(c.User); ok && isLastFactor(tx, f) && NeedsSecondFactor(&tx.Reader, u) {
		return nil, iam.Errorf(iam.Conflict, "This account needs a second factor, so you can't remove its last one. Set up another second factor first.")
	}
	if !m.Version.Predates(iam.OnlyPasskeyStays) && isOnlyWayIn(tx, f) {
		return nil, iam.Errorf(iam.Conflict, "This passkey is the only way to sign in to the account: add another passkey before you remove it.")
	}
	if !c.NeedsSetupCode && isLastFactor(tx, f) && awaitsNewDirectoryPassword(tx, m, c.User) {
		return nil, iam.Errorf(iam.Conflict, "The password of this account was reported lost, so you can't remove its last second factor. "+
			"Change the password in the directory and sign in with it, or set up another second factor first.")
	}
	if c.NeedsSetupCode && isLastFactor(tx, f) {
		setAwaitsFactor(tx, m, c.User, true)
	}

	withdrawFactor(tx, m, f, c.Caller)
	return nil, nil
}

// isOnlyWayIn tells whether the factor is the last passkey of an account that has neither a password nor a provider.
func isOnlyWayIn(tx *store.Tx, f iam.Factor) bool {
	u, _ := tx.User(f.User)
	another := func(other iam.Factor) bool { return other.Kind == iam.FactorPasskey && other.ID != f.ID }
	return f.Kind == iam.FactorPasskey && iam.Unusable(u.PasswordHash) && len(tx.LinksOf(u.ID)) == 0 && !slices.ContainsFunc(tx.FactorsOf(u.ID), another)
}

// isLastFactor tells whether the user has no second factor without this one.
func isLastFactor(tx *store.Tx, f iam.Factor) bool {
	return f.Kind != iam.FactorRecovery &&
		!slices.ContainsFunc(tx.FactorsOf(f.User), func(other iam.Factor) bool { return other.Kind != iam.FactorRecovery && other.ID != f.ID })
}

// removeFactor removes a factor, and also the recovery codes if it was the last one.
func removeFactor(tx *store.Tx, f iam.Factor) {
	forgetDevices(tx, f.User) // somebody else may have used the factor to make their device known
	if isLastFactor(tx, f) {
		removeFactors(tx, f.User)
		return
	}
	tx.DeleteFactor(f.User, f.ID)
}

// RenameFactor gives a factor another name, so that its owner can tell it from others.
type RenameFactor struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint"`
	Name string `cbor:"3,keyasint"`
}

func (c *RenameFactor) event() Event { return Event{"factor.renamed", c.User.String()} }

// Validate implements Command.
func (c *RenameFactor) Validate() error { return iam.CheckText("name", c.Name, 100) }

func (c *RenameFactor) apply(tx *store.Tx, _ Meta) (any, error) {
	f, ok := tx.Factor(c.User, c.ID)
	if !ok {
		return nil, noFactor()
	}
	f.Name = c.Name
	tx.PutFactor(f)
	return nil, nil
}

func noFactor() *iam.Error { return iam.NoSuch("factor") }

// ResetFactors removes all factors of a user who has lost them. A thief may have them, so it also ends the user's sessions and removes
// anything the thief could have added: SSH keys, linked identities (unless they are the only way to sign in) and a pending change of
// address. Its value is the number of sessions that ended.
type ResetFactors struct {
	User iam.ID `cbor:"1,keyasint"`
	// SetupCode is the digest of a code without which the user can't set up the next factor; zero if they need none.
	SetupCode [sha256.Size]byte `cbor:"740,keyasint,omitzero"`
	// HoldMailReset sets iam.RuleMarks.MailResetHeld, if the user had a second factor.
	HoldMailReset bool `cbor:"1680,keyasint,omitempty"`
	// DoubtAddress withdraws the confirmation of the user's email address; see access.AddressIsInDoubt.
	DoubtAddress bool `cbor:"215,keyasint,omitempty"`
}

func (c *ResetFactors) hasSetupCode() bool { return c.SetupCode != [sha256.Size]byte{} }

func (c *ResetFactors) event() Event { return Event{"factor.reset", c.User.String()} }

// Validate implements Command.
func (c *ResetFactors) Validate() error { return nil }

func (c *ResetFactors) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	if !ok {
		return nil, noUser()
	}

	if c.hasSetupCode() {
		if _, err := putSetupCode(tx, m, c.User, c.SetupCode[:]); err != nil {
			return nil, err
		}
		granted(tx, m, "factor.setup_code_created", c.User.String(), []string{"reset"})
	}

	if c.HoldMailReset && access.HasFactorToReset(&tx.Reader, u) {
		setMailResetHeld(tx, u.ID, true)
	}
	if c.DoubtAddress {
		doubtAddress(tx, m, u)
	}

	setAwaitsFactor(tx, m, c.User, c.hasSetupCode())
	noteFactorReset(tx, m, c.User)
	endCredentials(tx, m, c.User, access.FactorsReset)
	dropRequestedEmail(tx, m, c.User)
	revokeIssued(tx, m, iam.RevokedUser, c.User.String())
	return endSessionsOf(tx, m, c.User), nil
}

func setAwaitsFactor(tx *store.Tx, m Meta, user iam.ID, awaits bool) {
	if u, _ := tx.User(user); u.AwaitsFactor != awaits {
		u.AwaitsFactor = awaits
		putChangedUser(tx, m, u)
	}
}

func setMailResetHeld(tx *store.Tx, user iam.ID, held bool) {
	if marks := tx.RuleMarks(user); marks.MailResetHeld != held {
		marks.MailResetHeld = held
		tx.PutRuleMarks(marks)
	}
}

func removeFactors(tx *store.Tx, user iam.ID) {
	for _, f := range tx.FactorsOf(user) {
		tx.DeleteFactor(f.User, f.ID)
	}
}

// In each response, a passkey says whether it can be copied to other devices. WebAuthn Level 3 §6.1.3 forbids this flag
// to change, but it does change when a system update starts to synchronize passkeys. The signature still proves
// possession of the key, so the change is only recorded.
