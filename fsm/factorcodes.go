package fsm

import (
	"crypto/sha256"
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
		Purpose:   iam.OneTimeCode,
		User:      u.ID,
		Digest:    c.Digest,
		Maker:     c.Maker,
		ExpiresAt: m.At.Add(time.Duration(c.Seconds) * time.Second),
		Index:     m.Index,
	}

	tx.PutEmailToken(code)
	return code.ExpiresAt, nil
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

// IssueCode stores a six-digit code that is about to be sent, and invalidates the previous one. Invariant: across all nodes, a user is sent
// at most iam.MaxTickets codes per channel within iam.TicketWindow.
type IssueCode struct {
	Purpose iam.EmailTokenPurpose `cbor:"1,keyasint"` // iam.EmailCode or iam.SMSCode
	User    iam.ID                `cbor:"2,keyasint"`
	To      string                `cbor:"3,keyasint"` // the address or phone number
	Digest  []byte                `cbor:"4,keyasint"`
}

func (c *IssueCode) event() Event { return Event{"factor.code_sent", c.User.String()} }

// Validate implements Command.
func (c *IssueCode) Validate() error {
	if c.User.IsZero() || len(c.Digest) != sha256.Size {
		return iam.Errorf(iam.InternalError, "The command to issue an email or SMS code needs a user and the code's hash.")
	}

	switch c.Purpose {
	case iam.EmailCode:
		return iam.CheckEmail(c.To)
	case iam.SMSCode:
		return iam.CheckPhone(c.To)
	}
	return iam.Errorf(iam.InternalError, "A code can be sent only by e-mail or SMS.")
}

func (c *IssueCode) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.User)
	switch unusable := checkUsable(tx, m, u); {
	case !ok:
		return nil, noUser()
	case unusable != nil:
		return nil, unusable
	case c.Purpose == iam.EmailCode && iam.Fold(u.Email) != iam.Fold(c.To):
		return nil, iam.Errorf(iam.PreconditionFailed, "No code was sent, because the user's e-mail address changed while Keystone was handling the request. Try again.")
	}

	for _, f := range tx.FactorsOf(u.ID) {
		if c.Purpose == iam.EmailCode && f.Suspended {
			return nil, iam.Errorf(iam.Conflict, "The password was reset by e-mail or the address has changed, so a code sent by e-mail is not accepted as the second factor. "+
				"Use another second factor or a recovery code.")
		}
	}
	return nil, putEmailToken(tx, m, iam.EmailToken{Purpose: c.Purpose, User: c.User, Digest: c.Digest, Email: c.To})
}

// codeHolds tells whether the digest is that of the last code that was sent to the address or phone number.
func codeHolds(tx *store.Tx, m Meta, purpose iam.EmailTokenPurpose, user iam.ID, to string, digest []byte) bool {
	t, ok := tx.EmailToken(purpose, user)
	return ok && t.CodeGood(m.At) && iam.Fold(t.Email) == iam.Fold(to) && equal(t.Digest, digest)
}

// spendCode makes a code void. The row stays, because it counts the messages.
func spendCode(tx *store.Tx, purpose iam.EmailTokenPurpose, user iam.ID) {
	if t, ok := tx.EmailToken(purpose, user); ok {
		void := sha256.Sum256(t.Digest) // matches no code
		t.Digest = void[:]
		tx.PutEmailToken(t)
	}
}

// suspendEmailCodes suspends or resumes the email factors among factors. Without that, anyone who reads the mailbox would have both factors
// after a password reset by email.
func suspendEmailCodes(tx *store.Tx, factors []iam.Factor, suspended bool) {
	for _, f := range factors {
		if f.Kind == iam.FactorEmail && f.Suspended != suspended {
			f.Suspended = suspended
			tx.PutFactor(f)
		}
	}
}

// codeHolds reports whether the user has entered the code that was sent to the mailbox or phone number that they are
// adding. Other factors need no code.
func (c *AddFactor) codeHolds(tx *store.Tx, m Meta, u iam.User) bool {
	to := c.Factor.Phone
	if c.Factor.Kind == iam.FactorEmail {
		to = u.Email
	}
	purpose := c.Factor.Kind.SentCode()
	return purpose == 0 || codeHolds(tx, m, purpose, u.ID, to, c.Code)
}

// spendCode consumes the code. An emailed code also verifies the address, so that a later reset does not mistake the user's factors for a
// stranger's and remove them; see proveMailbox.
func (c *AddFactor) spendCode(tx *store.Tx, u iam.User) {
	purpose := c.Factor.Kind.SentCode()
	if purpose == 0 {
		return
	}
	if c.Proven == nil {
		spendCode(tx, purpose, u.ID)
	}

	if purpose == iam.EmailCode && !u.Verified {
		u.Verified, u.MustConfirm = true, false
		touchUser(tx, u)
		tx.DeleteTicket(iam.VerifyEmail, u.ID)
	}
}
