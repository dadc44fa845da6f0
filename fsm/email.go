package fsm

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RequestEmail stores the email address that a user wants to change to, until the ticket that is sent there is
// redeemed. Invariant: the current address stays in force until then, and a user has at most one pending address.
type RequestEmail struct {
	User   iam.ID `cbor:"1,keyasint"`
	Email  string `cbor:"2,keyasint"`
	Digest []byte `cbor:"3,keyasint"`
}

func (c *RequestEmail) event() Event { return Event{"email.change_requested", c.User.String()} }

// Validate implements Command.
func (c *RequestEmail) Validate() error {
	if c.User.IsZero() || len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "An email link needs a user and the hash of its token.")
	}
	return iam.CheckEmail(c.Email)
}

func (c *RequestEmail) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	if !ok {
		return nil, noUser()
	}
	if err := checkUsable(tx, m, u); err != nil {
		return nil, err
	}

	u.Email = c.Email
	if err := checkNames(tx, u); err != nil {
		return nil, err
	}

	return nil, putEmailToken(tx, m, iam.EmailToken{
		Purpose: iam.ChangeEmail,
		User:    c.User,
		Digest:  c.Digest,
		Email:   c.Email,
	})
}

// CancelEmailChange voids a user's pending change of address. It is idempotent. Invariant: the emails that were sent
// still count toward the user's limit, so the token's row stays.
type CancelEmailChange struct {
	User iam.ID `cbor:"1,keyasint"`
}

func (c *CancelEmailChange) event() Event { return Event{"email.change_canceled", c.User.String()} }

// Validate implements Command.
func (*CancelEmailChange) Validate() error { return nil }

func (c *CancelEmailChange) apply(tx *store.Tx, _ Meta) (any, error) {
	t, _ := tx.EmailToken(iam.ChangeEmail, c.User)
	if t.Email == "" {
		return nil, nil
	}

	t.Digest = slices.Clone(t.Digest)
	t.Digest[0] ^= 0xff // no token is known to have this digest
	t.Email, t.Unsent = "", iam.Delivery{}
	tx.PutEmailToken(t)
	return nil, nil
}

// dropRequestedEmail voids a pending change of address. Sessions are often ended because one was stolen, and the thief could otherwise still
// take over the account through the new address.
func dropRequestedEmail(tx *store.Tx, m Meta, user iam.ID) {
	if !m.Version.Predates(iam.SignOutsVoidNewAddresses) {
		tx.DeleteTicket(iam.ChangeEmail, user)
	}
}

// ChangeEmail redeems a ticket, and changes the user's email address to the one that the ticket was sent to. Invariant:
// the ticket works only once, and everything that was sent to the previous address becomes void.
type ChangeEmail struct {
	Digest []byte `cbor:"1,keyasint"`
	User   iam.ID `cbor:"2,keyasint"` // as in ResetPassword
	// Browser and ByHolder are as in ConfirmEmail. Without either the new address is not verified: a stranger may have had the link
	// sent to it.
	Browser  iam.ID `cbor:"3,keyasint,omitzero"`
	ByHolder bool   `cbor:"4,keyasint,omitempty"`
}

func (c *ChangeEmail) event() Event { return Event{"email.changed", c.User.String()} }

// Validate implements Command.
func (c *ChangeEmail) Validate() error {
	if len(c.Digest) != sha256.Size {
		return BadTicket()
	}
	return nil
}

func (c *ChangeEmail) apply(tx *store.Tx, m Meta) (any, error) {
	t, ok := tx.EmailTokenByDigest(c.Digest)
	u, known := tx.User(t.User)
	if !ok || !known || t.User != c.User || t.Purpose != iam.ChangeEmail || t.ExpiresAt <= m.At {
		return nil, BadTicket()
	}
	if err := checkUsable(tx, m, u); err != nil {
		return nil, err
	}

	old := u
	u.Email = t.Email
	if err := checkNames(tx, u); err != nil {
		return nil, err
	}

	u.Verified = true
	if !m.Version.Predates(iam.MailboxesAreClaimed) && !c.ByHolder && !isSignedIn(tx, m, u.ID, c.Browser) {
		u.Verified, u.Holder = false, iam.HolderUnknown
	}

	withdrawMailbox(tx, m, u.ID, c.Browser)
	changeUser(tx, m, old, u, byThoroughCommand)
	return nil, nil
}

// claimMailbox applies the decision of access.ClaimMailbox to a user's links, factors and address. The caller replaces the password, ends
// the sessions and writes the user.
func claimMailbox(tx *store.Tx, m Meta, u *iam.User, claim access.MailboxClaim) {
	if u.Fed { // only the center verifies an address
		return
	}

	switch claim {
	case access.ProvesNothing:
		u.Verified = false
		return
	case access.TakesAccount:
		noteFactorReset(tx, m, u.ID)
		endCredentials(tx, m, u.ID, access.AccountClaimed)
	case access.TakesFirstFactors:
		endCredentials(tx, m, u.ID, access.FirstFactorsClaimed)
	case access.KeepsCredentials:
	}

	reloadMemberships(tx, u)
	u.Verified, u.MustConfirm, u.ConfirmedApart = true, false, 0
	tx.DeleteTicket(iam.VerifyEmail, u.ID)
}

// confirmWithoutHolder confirms an address for somebody who has not shown that they hold the account. It reports
// whether this has removed the account's password.
func confirmWithoutHolder(tx *store.Tx, m Meta, u *iam.User) (removed bool, err error) {
	claim := access.ClaimMailbox(momentOf(tx, m), *u)
	if claim == access.ProvesNothing {
		return false, iam.Invalid("current_password", "is required to confirm this account's email address. Send the password, or sign in to the account first")
	}

	claimMailbox(tx, m, u, claim)
	if claim == access.KeepsCredentials {
		return false, nil
	}

	u.PasswordHash, u.PasswordChangedAt = iam.UnusableHash, m.At
	endSessionsOf(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	return true, nil
}

// doubtAddress puts the address of a recovered account in doubt, and voids the links that were sent to it.
func doubtAddress(tx *store.Tx, m Meta, u iam.User) {
	if u.Email == "" {
		return
	}

	u.Holder = iam.HolderRecovered
	u.Verified = false
	u.MustConfirm = false // the owner must be able to sign in, to correct the address
	putChangedUser(tx, m, u)
	dropTickets(tx, u.ID)
}

// isSignedIn tells whether a browser session is the user's.
func isSignedIn(tx *store.Tx, m Meta, user, browser iam.ID) bool {
	b, _ := tx.Browser(browser)
	return b.UserID == user && b.ExpiresAt > m.At
}

// RecordDelivery records whether an email was delivered, so that all nodes know it, even after a restart. Invariant: it
// changes only iam.EmailToken.Unsent, and only in the token that the email carries. A notice has no token, and leaves
// only an audit entry.
type RecordDelivery struct {
	User     iam.ID                `cbor:"1,keyasint"`
	Purpose  iam.EmailTokenPurpose `cbor:"2,keyasint,omitempty"`
	Digest   []byte                `cbor:"3,keyasint,omitempty"`
	Delivery iam.Delivery          `cbor:"4,keyasint"` // an email that was sent late still names its earlier problem
}

func (c *RecordDelivery) event() Event {
	switch {
	case c.Delivery.Problem == "":
		return Event{}
	case c.Delivery.State == iam.DeliverySent:
		return Event{"mail.sent_late", c.User.String()}
	case c.Delivery.State == iam.DeliveryQueued:
		return Event{"mail.delayed", c.User.String()}
	}
	return Event{"mail.failed", c.User.String()}
}

// Validate implements Command.
func (c *RecordDelivery) Validate() error {
	d := c.Delivery
	knownState := slices.Contains([]iam.DeliveryState{iam.DeliverySent, iam.DeliveryQueued, iam.DeliveryFailed}, d.State)
	knownProblem := d.Problem == "" || d.Problem.Sentence() != ""
	if c.User.IsZero() || !knownState || !knownProblem || len(c.Digest) > sha256.Size || len(d.Node) > 255 {
		return iam.Errorf(iam.InternalError, "Keystone tried to record whether an email was delivered, but that record was incomplete or invalid.")
	}
	return nil
}

func (c *RecordDelivery) apply(tx *store.Tx, _ Meta) (any, error) {
	token, exists := tx.EmailToken(c.Purpose, c.User)
	if !exists || !bytes.Equal(token.Digest, c.Digest) {
		return nil, nil
	}
	token.Unsent = c.Delivery
	if c.Delivery.State == iam.DeliverySent {
		token.Unsent = iam.Delivery{}
	}

	tx.PutEmailToken(token)
	return nil, nil
}
