package fsm

import (
	"crypto/sha256"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// IssueSetupLink stores an invitation or reset link, and invalidates the previous one. Invariant: nothing else about the account changes
// until the link is used. Its value is the iam.Time at which the link expires.
type IssueSetupLink struct {
	User      iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser: the maker's rights were checked against this row
	Digest    []byte `cbor:"3,keyasint"`
	Seconds   int64  `cbor:"4,keyasint"`
	Mailed    bool   `cbor:"5,keyasint,omitempty"` // it goes to the user's address, and to nobody else
	Maker     iam.ID `cbor:"6,keyasint,omitzero"`  // see iam.EmailToken
	// CodeDigest is the digest of the short code that can be typed instead of the link.
	CodeDigest []byte `cbor:"410,keyasint,omitempty"`
}

func (c *IssueSetupLink) event() Event { return Event{"setup_link.created", c.User.String()} }

// Validate implements Command.
func (c *IssueSetupLink) Validate() error {
	if c.User.IsZero() || len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "The command to issue a setup link needs a user and the hash of the link's token.")
	}
	if len(c.CodeDigest) > 0 && c.Mailed {
		return iam.Errorf(iam.InternalError, "A setup link that is sent by email can't have a short code.")
	}
	if len(c.CodeDigest) > 0 && (len(c.CodeDigest) != sha256.Size || equal(c.CodeDigest, c.Digest)) {
		return iam.Errorf(iam.InternalError, "The hash of a setup link's short code must be 32 bytes long, and must differ from the hash of the link's token.")
	}
	return checkLinkLifetime(c.Seconds)
}

func checkLinkLifetime(seconds int64) error {
	if seconds < int64(iam.MinSetupLifetime/time.Second) || seconds > int64(iam.MaxSetupLifetime/time.Second) {
		return iam.Invalid("expires_in", "must be between one minute and 30 days")
	}
	return nil
}

func (c *IssueSetupLink) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}
	if err := access.CheckSetupLink(momentOf(tx, m), u); err != nil {
		return nil, err
	}
	if c.Mailed && access.AddressIsInDoubt(u) {
		return nil, iam.Invalid("send_email", "can't be used, because the account was stolen or moved, and nobody has "+
			"confirmed its email address since. Give the user the link yourself, or first correct or confirm the address")
	}
	if tx.HasTicket(c.Digest) || (len(c.CodeDigest) > 0 && tx.HasTicket(c.CodeDigest)) {
		return nil, iam.Errorf(iam.Conflict, "An identical link or code already exists. Try again.")
	}

	link := iam.EmailToken{
		Purpose:    iam.SetupLink,
		User:       u.ID,
		Digest:     c.Digest,
		CodeDigest: c.CodeDigest,
		Maker:      c.Maker,
		ExpiresAt:  m.At.Add(time.Duration(c.Seconds) * time.Second),
		Index:      m.Index,
	}
	if c.Mailed {
		link.Email = u.Email
	}

	tx.PutEmailToken(link)
	return link.ExpiresAt, nil
}

// RevokeSetupLink voids the invitation or reset link of a user. It is idempotent.
type RevokeSetupLink struct {
	User iam.ID `cbor:"1,keyasint"`
}

func (c *RevokeSetupLink) event() Event { return Event{"setup_link.revoked", c.User.String()} }

// Validate implements Command.
func (*RevokeSetupLink) Validate() error { return nil }

func (c *RevokeSetupLink) apply(tx *store.Tx, _ Meta) (any, error) {
	tx.DeleteTicket(iam.SetupLink, c.User)
	return nil, nil
}

// RedeemSetupLink exchanges an invitation or a reset link for a password or a passkey. Invariant: the link works only
// once; the old password and all sessions end; every second factor stays and is still required.
type RedeemSetupLink struct {
	Digest   []byte       `cbor:"1,keyasint"`
	User     iam.ID       `cbor:"2,keyasint"`           // as in ResetPassword
	Password *NewPassword `cbor:"3,keyasint,omitempty"` // set either Password or Passkey
	Passkey  *iam.Factor  `cbor:"4,keyasint,omitempty"`
	// Locale is the language in which the person used the link. It becomes the account's locale if that is empty.
	Locale string `cbor:"1680,keyasint,omitempty"`
}

func (c *RedeemSetupLink) event() Event {
	if c.Passkey != nil {
		return Event{"factor.added", c.User.String()}
	}
	return Event{"password.reset", c.User.String()}
}

// Validate implements Command.
func (c *RedeemSetupLink) Validate() error {
	if wrong := (&iam.Profile{Locale: c.Locale}).CheckExtension(); len(wrong) > 0 {
		return wrong[0]
	}

	switch {
	case len(c.Digest) != sha256.Size:
		return BadTicket()
	case c.Password != nil && c.Passkey == nil:
		return c.Password.validate()
	case c.Password == nil && c.Passkey != nil && c.Passkey.Kind == iam.FactorPasskey && c.Passkey.User == c.User:
		return (&AddFactor{Factor: *c.Passkey}).Validate()
	}
	return iam.Errorf(iam.InternalError, "A request to use a setup link must contain either a new password or a new passkey for the link's user.")
}

func (c *RedeemSetupLink) apply(tx *store.Tx, m Meta) (any, error) {
	link, _ := tx.EmailTokenByDigest(c.Digest)
	u, _ := tx.User(c.User)
	if !access.SetupLinkWorks(momentOf(tx, m), link, u) {
		return nil, BadTicket()
	}
	if err := c.checkApplies(tx, m, u); err != nil {
		return nil, err
	}

	mailed := link.Email != ""
	if claim := access.ClaimMailbox(momentOf(tx, m), u); mailed && (claim != access.TakesAccount || !HasSecondFactor(&tx.Reader, u.ID)) {
		claimMailbox(tx, m, &u, claim)
	}

	lostFactor := removeHelpDeskAdditions(tx, m, &u)
	u.AwaitsFactor = (u.AwaitsFactor || lostFactor) && mailed // a link that is handed over proves as much as a setup code
	suspendEmailCodes(tx, tx.FactorsOf(u.ID), mailed)         // one mailbox must not be both factors
	password := NewPassword{Hash: iam.UnusableHash, Remember: len(u.PreviousHashes)}
	if c.Password != nil {
		password = *c.Password
	} else {
		f := *c.Passkey
		f.CreatedAt, f.LastUsed, f.Index = m.At, 0, m.Index
		tx.PutFactor(f)
		setMailResetHeld(tx, u.ID, false)
	}

	if u.Locale == "" && !u.Fed { // a site can't change the center's profiles
		u.Locale = c.Locale
	}

	password.setAndSignOut(tx, m, u) // ending the sessions also deletes the link
	granted(tx, m, "setup_link.used", u.ID.String(), []string{"link"})
	return nil, nil
}

func (c *RedeemSetupLink) checkApplies(tx *store.Tx, m Meta, u iam.User) error {
	if c.Password != nil {
		return c.Password.checkApplies(tx, u)
	}
	if !access.SetupLinkAddsPasskey(momentOf(tx, m), u) {
		return iam.Errorf(iam.Forbidden, "For your account, this link can only set a password, not add a passkey. Choose a password instead.")
	}
	if _, taken := tx.FactorByCredential(c.Passkey.Credential); taken {
		return iam.Errorf(iam.Conflict, "This passkey is already set up.")
	}
	return nil
}
