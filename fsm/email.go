package fsm

import (
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RequestEmail remembers the e-mail address that a user wants to have, until a ticket that is sent there comes
// back. Invariant: the present address stays in force until then; a user wants one address at a time.
type RequestEmail struct {
	User   iam.ID `cbor:"1,keyasint"`
	Email  string `cbor:"2,keyasint"`
	Digest []byte `cbor:"3,keyasint"`
}

// Kind implements Command.
func (*RequestEmail) Kind() Kind { return kindRequestEmail }

// Revokes implements Command.
func (*RequestEmail) Revokes() bool { return false }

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
	return nil, putEmailToken(tx, m, iam.EmailToken{Purpose: iam.ChangeEmail, User: c.User, Digest: c.Digest, Email: c.Email})
}

// dropRequestedEmail voids a pending change of address. Sessions are often ended because one was stolen, and the thief could otherwise still
// take over the account through the new address.
func dropRequestedEmail(tx *store.Tx, m Meta, user iam.ID) {
	if m.Version >= 2 {
		tx.DeleteTicket(iam.ChangeEmail, user)
	}
}

// ChangeEmail exchanges a ticket for the e-mail address that it was sent to. Invariant: the
// ticket is good once, and what was sent to the address before is void.
type ChangeEmail struct {
	Digest []byte `cbor:"1,keyasint"`
	User   iam.ID `cbor:"2,keyasint"` // as in ResetPassword
	// Browser and ByHolder are as in ConfirmEmail. Without either the new address is not verified: a stranger may have had the link
	// sent to it.
	Browser  iam.ID `cbor:"3,keyasint,omitzero"`
	ByHolder bool   `cbor:"4,keyasint,omitempty"`
}

// Kind implements Command.
func (*ChangeEmail) Kind() Kind { return kindChangeEmail }

// Revokes implements Command.
func (*ChangeEmail) Revokes() bool { return true }

func (c *ChangeEmail) needsVersion() uint64 { return withField(c.ByHolder || !c.Browser.IsZero(), 4) }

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
	u.Email = t.Email
	if err := checkNames(tx, u); err != nil {
		return nil, err
	}
	u.Verified, u.UpdatedAt, u.Version = true, m.At, m.Index
	if m.Version >= 4 && !c.ByHolder && !isSignedIn(tx, m, u.ID, c.Browser) {
		u.Verified, u.Holder = false, iam.HolderUnknown
	}
	withdrawMailbox(tx, m, u.ID, c.Browser)
	tx.PutUser(u)
	return nil, nil
}
