package fsm

import (
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OpenConsole opens a session for the administration console in a browser, or continues the one that is open there. Invariant:
// only whoever holds the browser's cookie gets one, and it ends with the browser session. Its value is the iam.Session.
type OpenConsole struct {
	Secret  []byte      `cbor:"1,keyasint"` // digest of the secret in the browser's cookie
	Session iam.Session `cbor:"2,keyasint"`
	// Again says that the console was open already, as far as the node knew. The audit log says only once that it was opened.
	Again bool `cbor:"3,keyasint,omitempty"`
}

// Kind implements Command.
func (*OpenConsole) Kind() Kind { return kindOpenConsole }

// Revokes implements Command.
func (*OpenConsole) Revokes() bool { return false }

func (c *OpenConsole) event() Event {
	if c.Again {
		return Event{}
	}
	return Event{"console.opened", c.Session.UserID.String()}
}

// Validate implements Command.
func (c *OpenConsole) Validate() error {
	if len(c.Secret) != sha256.Size || c.Session.Browser.IsZero() || c.Session.ClientID != "" || c.Session.Offline {
		return iam.Errorf(iam.InternalError, "The command to start a console session needs a browser session and the hash of that browser's cookie. It must not name a client or ask for offline access.")
	}
	return validateSession(c.Session)
}

func (c *OpenConsole) apply(tx *store.Tx, m Meta) (any, error) {
	b, ok := tx.Browser(c.Session.Browser)
	if !ok || b.UserID != c.Session.UserID || b.ExpiresAt <= m.At || !equal(b.Secret, c.Secret) {
		return nil, signedOut()
	}
	if admit(tx, m, access.InBrowser(&tx.Reader, b)) != access.Admitted {
		return nil, signedOut()
	}
	if s, open := ConsoleOf(&tx.Reader, b); open && s.ExpiresAt > m.At {
		countToken(tx, m, &s, s.LastActivity)
		s.TokenID, s.LastActivity, s.ExpiresAt = c.Session.TokenID, m.At, max(s.ExpiresAt, c.Session.ExpiresAt)
		s.AMR, s.ACR, s.AuthTime, s.KnownDevice, s.OpenedBy = b.AMR, b.ACR, b.AuthTime, b.KnownDevice, b.OpenedBy
		tx.PutSession(s)
		usedInBrowser(tx, m, s)
		return s, nil
	}
	if _, exists := tx.Session(c.Session.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "Keystone could not sign you in to the console, because it generated a session ID that is already in use. Try again.")
	}
	s := c.Session
	inheritLogin(&s, b)
	s = openSession(tx, m, s)
	tx.PutBrowser(b.UsedByProgram(m.At))
	return s, nil
}

// ConsoleOf returns the session that the console has in a browser. It may have expired.
func ConsoleOf(r *store.Reader, b iam.Browser) (iam.Session, bool) {
	for _, s := range r.SessionsOf(b.UserID, MaxSessions+1) {
		if s.Browser == b.ID && s.ClientID == "" {
			return s, true
		}
	}
	return iam.Session{}, false
}

func signedOut() *iam.Error {
	return iam.Errorf(iam.Unauthorized, "You are not signed in with this browser: sign in first.")
}
