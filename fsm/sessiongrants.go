package fsm

import (
	"crypto/sha256"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RedeemCode opens a session for an authorization code. Invariant: a code works only once in the whole cluster, and a
// second use ends the session that the first use opened (RFC 6749 §4.1.2). No session is opened if the user has since
// signed out of the browser, or if the client's sessions have since been ended. Its value is a Redemption.
type RedeemCode struct {
	Code []byte `cbor:"1,keyasint"` // SHA-256 of the code
	// Issued is the log index that the node had applied when it issued the code.
	Issued  uint64      `cbor:"2,keyasint"`
	Session iam.Session `cbor:"3,keyasint"`
}

// Redemption is the result of RedeemCode.
type Redemption struct {
	Session iam.Session `cbor:"1,keyasint"`
	Killed  bool        `cbor:"2,keyasint,omitempty"` // the code was used before, and its session has ended
}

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

// StartDevice records that a device asks for access (RFC 8628 §3.1). Invariant: no two requests that wait have the same user code.
type StartDevice struct {
	Request iam.DeviceRequest `cbor:"1,keyasint"`
}

// event is zero because anybody can start a device request, and could flood the audit log. AnswerDevice is audited instead.
func (c *StartDevice) event() Event { return Event{} }

// Validate implements Command.
func (c *StartDevice) Validate() error {
	r := c.Request
	if r.ID.IsZero() || len(r.UserCode) != sha256.Size || r.ClientID == "" || r.Answered() {
		return iam.Errorf(iam.InternalError, "The command to start a device sign-in needs an id, a user code and a client. It must not contain an approval or a denial.")
	}
	if len(iam.JoinScopes(r.Scope))+len(strings.Join(r.Audience, " ")) > maxAsked {
		return iam.Errorf(iam.InvalidRequest, "The request is too long: scope and resource together must be at most %d bytes.", maxAsked)
	}
	return nil
}

// maxAsked limits a device request's scope and audience in bytes, because anybody can have them stored for ten minutes.
const maxAsked = 4 << 10

func (c *StartDevice) apply(tx *store.Tx, m Meta) (any, error) {
	if client, ok := tx.ClientByClientID(c.Request.ClientID); !ok || !client.Active {
		return nil, noClient()
	}

	if old, taken := tx.DeviceRequestByCode(c.Request.UserCode); taken {
		if old.ExpiresAt > m.At {
			return nil, iam.Errorf(iam.Conflict, "Keystone generated a user code that another device is already using. Start the sign-in again to get a different code.")
		}
		tx.DeleteDeviceRequest(old.ID)
	}

	r := c.Request
	r.IP, r.ExpiresAt = cut(r.IP, 64), m.At.Add(iam.DeviceLifetime)
	tx.PutDeviceRequest(r)
	return nil, nil
}

// AnswerDevice records that a signed-in user has allowed or denied a device's request. Invariant: a request is answered
// only once.
type AnswerDevice struct {
	ID      iam.ID   `cbor:"1,keyasint"`
	User    iam.ID   `cbor:"2,keyasint"`
	Browser iam.ID   `cbor:"3,keyasint"`
	Allow   bool     `cbor:"4,keyasint,omitempty"`
	Scope   []string `cbor:"5,keyasint,omitempty"` // the requested scopes that the user has allowed
}

func (c *AnswerDevice) event() Event {
	if c.Allow {
		return Event{"device.allowed", c.User.String()}
	}
	return Event{"device.denied", c.User.String()}
}

// Validate implements Command.
func (c *AnswerDevice) Validate() error {
	if c.ID.IsZero() || c.User.IsZero() || c.Browser.IsZero() {
		return iam.Errorf(iam.InternalError, "The command to approve or deny a device sign-in needs the ids of the sign-in, the user and the user's browser session.")
	}
	return iam.CheckText("scope", iam.JoinScopes(c.Scope), 20_000)
}

func (c *AnswerDevice) apply(tx *store.Tx, m Meta) (any, error) {
	r, ok := tx.DeviceRequest(c.ID)
	if !ok || r.ExpiresAt <= m.At || r.Answered() {
		return nil, iam.Errorf(iam.NotFound, "The device is no longer waiting for approval. Start the sign-in on the device again.")
	}
	if b, ok := tx.Browser(c.Browser); !ok || b.UserID != c.User || b.ExpiresAt <= m.At {
		return nil, badGrant()
	}

	r.Denied, r.Index = !c.Allow, m.Index
	if c.Allow {
		r.User, r.Browser, r.Scope = c.User, c.Browser, c.Scope
	}

	tx.PutDeviceRequest(r)
	return nil, nil
}

// OpenConsole opens a session for the administration console in a browser, or continues the one that is open there. Invariant:
// only whoever holds the browser's cookie gets one, and it ends with the browser session. Its value is the iam.Session.
type OpenConsole struct {
	Secret  []byte      `cbor:"1,keyasint"` // digest of the secret in the browser's cookie
	Session iam.Session `cbor:"2,keyasint"`
	// Again says that the console was already open, as far as the node knew. The command then writes no audit entry.
	Again bool `cbor:"3,keyasint,omitempty"`
}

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

// UseProxySession records that somebody uses an application behind a proxy. Such a session refreshes no tokens, so the
// browser's login would otherwise time out. Invariant: an ended session never comes back, and no session other than a
// proxy's is prolonged. It has no value.
type UseProxySession struct {
	Session   iam.ID   `cbor:"1,keyasint"`
	ExpiresAt iam.Time `cbor:"2,keyasint"`
	// SharedBrowser replaces Session and ExpiresAt on a shared computer, where only the user's own activity counts.
	// That activity may also be on Keystone's pages. It prolongs only the browser session.
	SharedBrowser iam.ID `cbor:"1840,keyasint,omitzero"`
}

func (*UseProxySession) event() Event { return Event{} }

// Validate implements Command.
func (c *UseProxySession) Validate() error {
	if c.SharedBrowser.IsZero() && (c.Session.IsZero() || c.ExpiresAt <= 0) {
		return iam.Errorf(iam.InternalError, "A request to extend a session must specify the session's id and the new expiry time.")
	}
	return nil
}

func (c *UseProxySession) apply(tx *store.Tx, m Meta) (any, error) {
	if !c.SharedBrowser.IsZero() {
		return nil, useSharedBrowser(tx, m, c.SharedBrowser)
	}

	s, open := tx.Session(c.Session)
	if !open || s.ExpiresAt <= m.At || len(s.ProxyCookie) == 0 {
		return nil, signedOut()
	}
	if access.TimedOutWithBrowser(&tx.Reader, s, m.At) {
		return nil, signedOut()
	}

	var more iam.Activity // no token is issued, but the user counts as active
	if u, ok := tx.User(s.UserID); ok && seen(m, &u, &more) {
		touchUser(tx, u)
		countUserActivity(tx, m, u.LoadTest, more)
	}

	s.LastActivity, s.ExpiresAt = m.At, max(s.ExpiresAt, c.ExpiresAt)
	tx.PutSession(s)
	usedInBrowser(tx, m, s)
	return nil, nil
}
