package fsm

import (
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// IssueEmailToken stores a token that is about to be emailed to a user, and voids the previous one. Invariant: it goes to the user's current
// address, and the whole cluster issues at most iam.MaxTickets to it within iam.TicketWindow.
type IssueEmailToken struct {
	Purpose iam.EmailTokenPurpose `cbor:"1,keyasint"`
	User    iam.ID                `cbor:"2,keyasint"`
	Digest  []byte                `cbor:"3,keyasint"`
	Email   string                `cbor:"4,keyasint"`
	// Unasked says that nobody asked for the message. The command is then refused while the previous message may still
	// arrive, because the new token would void the previous one.
	Unasked bool `cbor:"5,keyasint,omitempty"`
	// Client becomes iam.EmailToken.Client.
	Client string `cbor:"145,keyasint,omitempty"`
}

func (c *IssueEmailToken) event() Event {
	if c.Purpose == iam.ResetPassword {
		return Event{"password.reset_requested", c.User.String()}
	}
	return Event{"email.verification_requested", c.User.String()}
}

// Validate implements Command.
func (c *IssueEmailToken) Validate() error {
	if (c.Purpose != iam.ResetPassword && c.Purpose != iam.VerifyEmail) || c.User.IsZero() || len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "An email link needs a purpose, a user and the hash of its token.")
	}
	return iam.CheckEmail(c.Email)
}

func (c *IssueEmailToken) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	switch unusable := checkUsable(tx, m, u); {
	case !ok:
		return nil, noUser()
	case unusable != nil:
		return nil, unusable
	case iam.Fold(u.Email) != iam.Fold(c.Email):
		return nil, iam.Errorf(iam.PreconditionFailed, "No link was sent, because the user's e-mail address changed while Keystone was handling the request. Try again.")
	case c.Purpose == iam.VerifyEmail && u.Verified:
		return nil, iam.Errorf(iam.Conflict, "The e-mail address is already confirmed.")
	}

	if last, sent := tx.EmailToken(c.Purpose, c.User); c.Unasked && !m.Version.Predates(iam.UnaskedMailWaits) && sent &&
		len(last.Issued) > 0 && m.At.Sub(last.Issued[0]) < iam.MailDelivery {
		return nil, iam.Errorf(iam.Conflict, "No new email was sent, because the previous email was requested recently and may still arrive.")
	}

	return nil, putEmailToken(tx, m, iam.EmailToken{
		Purpose: c.Purpose,
		User:    c.User,
		Digest:  c.Digest,
		Email:   c.Email,
		Client:  c.Client,
	})
}

// putEmailToken stores the token, unless its user was sent too many recently.
func putEmailToken(tx *store.Tx, m Meta, t iam.EmailToken) error {
	if tx.HasTicket(t.Digest) {
		return iam.Errorf(iam.Conflict, "An identical link or code already exists. Try again.")
	}

	issued := []iam.Time{m.At}
	if old, ok := tx.EmailToken(t.Purpose, t.User); ok {
		for _, at := range old.Issued {
			if m.At.Sub(at) < iam.TicketWindow {
				issued = append(issued, at)
			}
		}
	}

	if len(issued) > iam.MaxTickets {
		return iam.Errorf(iam.RateLimitExceeded, "Too many messages were sent to this user: wait an hour.")
	}

	t.ExpiresAt, t.Issued = m.At.Add(t.Purpose.Lifetime()), issued
	t.Index = m.Index

	tx.PutEmailToken(t)
	return nil
}

// redeem checks a ticket and returns its user. All invalid tickets get the same error.
func redeem(tx *store.Tx, m Meta, purpose iam.EmailTokenPurpose, user iam.ID, digest []byte) (iam.User, error) {
	t, ok := tx.EmailTokenByDigest(digest)
	u, known := tx.User(t.User)
	if !ok || !known || t.User != user || t.Purpose != purpose || t.ExpiresAt <= m.At || iam.Fold(t.Email) != iam.Fold(u.Email) {
		return u, BadTicket()
	}
	return u, checkUsable(tx, m, u)
}

// BadTicket is the refusal of a ticket that is unknown, used or expired.
func BadTicket() *iam.Error {
	return iam.Errorf(iam.InvalidRequest, "The link or code is not valid, has already been used, or has expired. Ask for a new one.")
}

// ResetPassword redeems a ticket for a new password. Invariant: the ticket works only once; the account is unlocked,
// and all of its sessions end. Its value is the number of sessions that ended.
type ResetPassword struct {
	Digest []byte      `cbor:"1,keyasint"`
	User   iam.ID      `cbor:"2,keyasint"` // the ticket's user, as the proposer has found it
	New    NewPassword `cbor:"3,keyasint"`
}

func (c *ResetPassword) event() Event { return Event{"password.reset", c.User.String()} }

// Validate implements Command.
func (c *ResetPassword) Validate() error {
	if len(c.Digest) != sha256.Size {
		return BadTicket()
	}
	return c.New.validate()
}

func (c *ResetPassword) apply(tx *store.Tx, m Meta) (any, error) {
	u, err := redeem(tx, m, iam.ResetPassword, c.User, c.Digest)
	if err == nil {
		err = c.New.checkApplies(tx, u)
	}
	if err != nil {
		return nil, err
	}

	switch {
	case !access.MayResetByMail(momentOf(tx, m), u):
		return nil, BadTicket()
	case !m.Version.Predates(iam.MailboxesAreClaimed):
		claimMailbox(tx, m, &u, access.ClaimMailbox(momentOf(tx, m), u))
	case !m.Version.Predates(iam.MailboxesAreProven) && (!u.Verified || m.At.Sub(u.ConfirmedApart) < iam.ClaimTime):
		proveMailbox(tx, m, &u)
	}

	suspendEmailCodes(tx, tx.FactorsOf(u.ID), true)
	return c.New.setAndSignOut(tx, m, u), nil // the ticket goes with the old password
}

// ConfirmEmail redeems a ticket, and marks the user's email address as verified. Invariant: the ticket works only once,
// and only for the address that it was sent to. Its value is true if credentials were removed, because somebody else
// may have set them up.
type ConfirmEmail struct {
	Digest []byte `cbor:"1,keyasint"`
	User   iam.ID `cbor:"2,keyasint"` // as in ResetPassword
	// Browser is the browser session in which the address was confirmed. If it is the user's, the account and the mailbox belong to the
	// same person.
	Browser iam.ID `cbor:"3,keyasint,omitzero"`
	// ByHolder says that the same was shown in another way, such as by the password.
	ByHolder bool `cbor:"4,keyasint,omitempty"`
}

func (c *ConfirmEmail) event() Event { return Event{"email.verified", c.User.String()} }

// Validate implements Command.
func (c *ConfirmEmail) Validate() error {
	if len(c.Digest) != sha256.Size {
		return BadTicket()
	}
	return nil
}

func (c *ConfirmEmail) apply(tx *store.Tx, m Meta) (any, error) {
	u, err := redeem(tx, m, iam.VerifyEmail, c.User, c.Digest)
	if err != nil {
		return nil, err
	}

	var removed any
	switch {
	case u.Verified || c.ByHolder || isSignedIn(tx, m, u.ID, c.Browser):
	case !m.Version.Predates(iam.MailboxesAreClaimed):
		if removed, err = confirmWithoutHolder(tx, m, &u); err != nil {
			return nil, err
		}
	case !m.Version.Predates(iam.MailboxesAreProven):
		removed = confirmApart(tx, m, &u)
	}

	u.Verified, u.MustConfirm = true, false
	putChangedUser(tx, m, u)
	tx.DeleteTicket(iam.VerifyEmail, u.ID)
	return removed, nil
}
