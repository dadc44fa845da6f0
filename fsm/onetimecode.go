package fsm

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// IssueOneTimeCode stores a code that replaces the second factor for one sign-in, and invalidates the previous code. Invariant: the user's
// factors stay, and the code is useless without the first factor. Its value is the iam.Time at which it expires.
type IssueOneTimeCode struct {
	User      iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser: the maker's rights were checked against this row
	Digest    []byte `cbor:"3,keyasint"`
	Seconds   int64  `cbor:"4,keyasint"`
	Maker     iam.ID `cbor:"5,keyasint,omitzero"` // see iam.EmailToken
}

// Kind implements Command.
func (*IssueOneTimeCode) Kind() Kind { return kindIssueOneTimeCode }

// Revokes implements Command.
func (*IssueOneTimeCode) Revokes() bool { return false }

func (c *IssueOneTimeCode) event() Event { return Event{"one_time_code.created", c.User.String()} }

// Validate implements Command.
func (c *IssueOneTimeCode) Validate() error {
	if c.User.IsZero() || len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "The command to issue a one-time code needs a user and the code's SHA-256 hash.")
	}
	if c.Seconds < int64(iam.MinSetupLifetime/time.Second) || c.Seconds > int64(iam.MaxOneTimeCodeLifetime/time.Second) {
		return iam.Invalid("expires_in", "must be between one minute and 24 hours")
	}
	return nil
}

func (c *IssueOneTimeCode) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.User)
	if !exists {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}
	switch usable := access.Usable(momentOf(tx, m), u); {
	case usable != access.Admitted:
		return nil, iam.Errorf(iam.Conflict, "%s You can't create a one-time code for a person who can't sign in.", usable.Reason(nil))
	case !access.HasSecondFactor(&tx.Reader, u.ID):
		return nil, iam.Errorf(iam.Conflict, "A one-time code stands in for a second factor, such as a lost phone. This person has no second factor here, so you can't create a code for them.")
	case iam.Unusable(u.PasswordHash) && len(tx.LinksOf(u.ID)) == 0:
		return nil, iam.Errorf(iam.Conflict, "This person has no password, and a one-time code works only together with one. Create a reset link first.")
	case tx.HasTicket(c.Digest):
		return nil, iam.Errorf(iam.Conflict, "Keystone generated a code that is already in use. Try again to get a different code.")
	}
	code := iam.EmailToken{
		Purpose: iam.OneTimeCode, User: u.ID, Digest: c.Digest, Maker: c.Maker, ExpiresAt: m.At.Add(time.Duration(c.Seconds) * time.Second), Index: m.Index,
	}
	tx.PutEmailToken(code)
	return code.ExpiresAt, nil
}

func usesOneTimeCode(proofs []Proof) bool {
	return slices.ContainsFunc(proofs, func(p Proof) bool { return p.Method == ByOneTimeCode })
}

// spendOneTimeCode also removes the record of the maker, because sign-ins skip recordMakers.
func spendOneTimeCode(tx *store.Tx, m Meta, user iam.ID) {
	tx.DeleteTicket(iam.OneTimeCode, user)
	for _, made := range tx.MadeFor(user) {
		if made.Type == iam.TypeOneTimeCode {
			tx.DeleteMade(made)
		}
	}
	granted(tx, m, "one_time_code.used", user.String(), []string{"code"})
}
