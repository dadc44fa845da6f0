package fsm

import (
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RedeemCode opens a session for an authorization code. Invariant: a code is good once over the whole cluster, and its second
// use ends the session that the first one opened (RFC 6749 §4.1.2). No session is opened for a browser in which the person
// has signed out since, nor for a client whose sessions were ended since. Its value is a Redemption.
type RedeemCode struct {
	Code []byte `cbor:"1,keyasint"` // SHA-256 of the code
	// Issued is the log index that the node had applied when it issued the code.
	Issued  uint64      `cbor:"2,keyasint"`
	Session iam.Session `cbor:"3,keyasint"`
}

// Redemption is the result of RedeemCode.
type Redemption struct {
	Session iam.Session `cbor:"1,keyasint"`
	Killed  bool        `cbor:"2,keyasint,omitempty"` // the code was used before: what it opened has ended
}

// Kind implements Command.
func (*RedeemCode) Kind() Kind { return kindRedeemCode }

// Revokes implements Command. Only the outcome says whether a session ended.
func (*RedeemCode) Revokes() bool { return false }

func (c *RedeemCode) event() Event { return Event{"session.started", c.Session.UserID.String()} }

// Validate implements Command.
func (c *RedeemCode) Validate() error {
	if len(c.Code) != sha256.Size || c.Session.Browser.IsZero() || c.Session.ClientID == "" {
		return iam.Errorf(iam.InternalError, "Keystone tried to redeem an authorization code, but the code's hash, the client or the browser session was missing.")
	}
	return validateSession(c.Session)
}

func (c *RedeemCode) apply(tx *store.Tx, m Meta) (any, error) {
	if spent, again := tx.SpentCode(c.Code); again {
		s, open := tx.Session(spent.Session)
		if open && s.ID == c.Session.ID {
			return Redemption{Session: s}, nil // the same log entry, proposed twice
		}
		if open {
			endSession(tx, m, s)
		}
		return Redemption{Killed: true}, nil
	}
	s := c.Session
	b, ok := tx.Browser(s.Browser)
	if !ok || b.UserID != s.UserID || b.ExpiresAt <= m.At {
		return nil, badCode()
	}
	entry := access.InBrowser(&tx.Reader, b)
	entry.Client, entry.Since = access.ClientNamed(&tx.Reader, s.ClientID), c.Issued
	if entry.Client == nil || admit(tx, m, entry) != access.Admitted {
		return nil, badCode()
	}
	if access.Voided(momentOf(tx, m), access.Pending{Since: c.Issued, User: s.UserID, Client: entry.Client}) {
		return nil, badCode()
	}
	if _, exists := tx.Session(s.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "Keystone generated a session id that is already in use. Start the sign-in again.")
	}
	inheritLogin(&s, b)
	s = openSession(tx, m, s)
	tx.PutSpentCode(iam.SpentCode{Digest: c.Code, Session: s.ID, ExpiresAt: m.At.Add(iam.SpentCodeLifetime)})
	tx.PutBrowser(remember(b.UsedByProgram(m.At), entry.Client.ID))
	return Redemption{Session: s}, nil
}

func badCode() *iam.Error {
	return iam.Errorf(iam.InvalidGrant, "The authorization code is not valid: it has expired, was used before, or belongs to another client.")
}
