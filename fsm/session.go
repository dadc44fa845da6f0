package fsm

import (
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxSessions bounds the sessions that one user may have at a time; the oldest makes room.
const MaxSessions = 100

// StartSession logs a user in. Invariant: only an active user who is not locked gets a session, and only if every proof
// still holds. Its value is the iam.Session.
type StartSession struct {
	Session iam.Session `cbor:"1,keyasint"`
	// VerifiedHash and Rehashed are the proof of a password in the form of version 1, which has no other proofs.
	VerifiedHash string `cbor:"2,keyasint,omitempty"`
	Rehashed     string `cbor:"3,keyasint,omitempty"`
	// Proofs take their place from version 2 on, and tell the session how the user logged in.
	Proofs []Proof `cbor:"4,keyasint,omitempty"`
}

func (c *StartSession) event() Event { return Event{"session.started", c.Session.UserID.String()} }

// Validate implements Command.
func (c *StartSession) Validate() error {
	if (c.VerifiedHash == "") == (len(c.Proofs) == 0) || len(c.Proofs) > 0 && c.Rehashed != "" {
		return iam.Errorf(iam.InternalError, "Keystone tried to start a session, but its record of how the user signed in was missing or contradictory.")
	}
	for _, p := range c.Proofs {
		if err := p.validate(); err != nil {
			return err
		}
	}
	return validateSession(c.Session)
}

// validateSession refuses a new session that is incomplete, or that sets AMR or ACR, which are derived from the proofs.
func validateSession(s iam.Session) error {
	if s.ID.IsZero() || len(s.Family) != sha256.Size || len(s.Refresh) != sha256.Size || s.TokenID == "" || s.ExpiresAt <= 0 {
		return iam.Errorf(iam.InternalError, "A session needs an id, a token id, the hashes of its refresh token and token family, and an expiry time.")
	}
	if len(s.AMR) > 0 || s.ACR != "" {
		return iam.Errorf(iam.InternalError, "A new browser session must not set amr or acr. Keystone derives both from the credentials that it has verified.")
	}
	if len(s.KeyThumbprint) > 64 || len(s.CertThumbprint) > 64 {
		return iam.Errorf(iam.InternalError, "A thumbprint must be 43 characters long.")
	}
	return iam.CheckText("scope", iam.JoinScopes(s.Scope), 20_000)
}

// proofs returns the proofs of either form.
func (c *StartSession) proofs() []Proof {
	if len(c.Proofs) > 0 {
		return c.Proofs
	}
	return []Proof{{Method: iam.MethodPassword, Hash: c.VerifiedHash, Rehashed: c.Rehashed}}
}

func (c *StartSession) apply(tx *store.Tx, m Meta) (any, error) {
	u, how, err := admitLogin(tx, m, c.Session.UserID, c.Session.ClientID, c.proofs(), assurance{})
	if err != nil {
		return nil, err
	}
	if _, exists := tx.Session(c.Session.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "A session with this id already exists.")
	}
	if passwordStep(tx, m, u, c.proofs()) != 0 {
		return nil, iam.ErrPasswordMustChange()
	}
	limitSignIns(tx, m, u.ID, c.Session.ID)
	s := c.Session
	s.AuthTime, s.OpenedBy = m.At, how.openedBy
	if len(c.Proofs) > 0 {
		s.AMR, s.ACR = how.amr, how.acr
	}
	loggedIn(tx, m, u, c.proofs())
	return openSession(tx, m, s), nil
}

// openSession stores a new session. At MaxSessions, it evicts the oldest session that a browser can reopen without prompting the user, or
// the oldest of all if there is none.
func openSession(tx *store.Tx, m Meta, s iam.Session) iam.Session {
	if tx.HasSessions(s.UserID, MaxSessions) { // else there is no need to read them
		renewable := func(s iam.Session) bool { return !s.Browser.IsZero() && !s.Offline }
		if open := tx.SessionsOf(s.UserID, MaxSessions); len(open) == MaxSessions {
			removeSession(tx, m.because(iam.CauseSessionLimit), open[max(0, slices.IndexFunc(open, renewable))])
		}
	}
	s.UserAgent = cut(s.UserAgent, 256)
	s.CreatedAt, s.LastActivity, s.Index = m.At, m.At, m.Index
	countToken(tx, m, &s, 0)
	tx.PutSession(s)
	return s
}

func badGrant() *iam.Error {
	return iam.Errorf(iam.InvalidGrant, "The credentials are not valid.")
}

// RotateSession exchanges a refresh token for the next one. Invariant: each token works once. The token that was just replaced gets the
// same response again, because its owner may not have received it; see iam.RefreshGrace. An older token means that it or its successor was
// stolen, and ends the session (RFC 9700 §4.14.2). A user who now needs a second factor must log in with it. Its value is a Rotation.
type RotateSession struct {
	ID        iam.ID   `cbor:"1,keyasint"`
	Family    []byte   `cbor:"2,keyasint"`           // digest of the chain's shared part, as presented
	Presented []byte   `cbor:"3,keyasint"`           // digest of the token presented
	Next      []byte   `cbor:"4,keyasint"`           // digest of the token that replaces it
	Replay    []byte   `cbor:"5,keyasint"`           // that token, sealed under the one presented
	TokenID   string   `cbor:"6,keyasint"`           // jti of the access token that will be issued
	ClientID  string   `cbor:"7,keyasint,omitempty"` // the client that presents it, "" when none was named
	ExpiresAt iam.Time `cbor:"8,keyasint"`
	Narrowed  []string `cbor:"9,keyasint,omitempty"`
	// Arrived means that the earlier response to the presented token was delivered, because its access token has been seen.
	Arrived bool `cbor:"10,keyasint,omitempty"`
	// Limit is how often the session may rotate. The log orders the rotations, so the nodes need not count them separately.
	Limit iam.Rate `cbor:"1560,keyasint,omitzero"`
	// AuditDaily is iam.Settings.AuditRefreshesDaily.
	AuditDaily bool `cbor:"1561,keyasint,omitempty"`
	// DailyAddresses is how many different addresses of the session AuditDaily records in a day. 0 records each change of address.
	DailyAddresses int `cbor:"1562,keyasint,omitempty"`
}

// Rotation is the result of RotateSession.
type Rotation struct {
	Session  iam.Session `cbor:"1,keyasint"` // as it is now; open its Replay with the token presented
	Replayed bool        `cbor:"2,keyasint"` // the answer that was given before
	Killed   bool        `cbor:"3,keyasint"` // an old token was presented: the session is gone
	// ReissuedAt is the new issue time for the access token of a repeated response, because the original may have expired. 0 keeps the original
	// time.
	ReissuedAt iam.Time `cbor:"4,keyasint,omitempty"`
	// Limited means that the session has used up its limit. Nothing has changed, and the presented token stays valid.
	Limited bool `cbor:"1560,keyasint,omitempty"`
}

func (c *RotateSession) event() Event { return Event{"session.refreshed", c.ID.String()} }

// Validate implements Command.
func (c *RotateSession) Validate() error {
	if c.ID.IsZero() || len(c.Family) != sha256.Size || len(c.Presented) != sha256.Size || len(c.Next) != sha256.Size || c.TokenID == "" || c.ExpiresAt <= 0 {
		return iam.Errorf(iam.InternalError, "The command to rotate a refresh token needs a session, a token id and an expiry time. It also needs the hashes of the old token, the new token and their token family.")
	}
	if equal(c.Presented, c.Next) {
		return iam.Errorf(iam.InternalError, "The new refresh token must differ from the token that it replaces.")
	}
	return nil
}

func (c *RotateSession) apply(tx *store.Tx, m Meta) (any, error) {
	s, ok := tx.Session(c.ID)
	if !ok || !equal(s.Family, c.Family) || s.ExpiresAt <= m.At {
		return nil, badRefresh()
	}
	if entry := access.InSession(&tx.Reader, s); !c.presentedBy(entry.Client) || admit(tx, m, entry) != access.Admitted {
		return nil, badRefresh()
	}
	switch {
	case equal(s.Refresh, c.Presented):
		return c.rotate(tx, m, s), nil
	case equal(s.Previous, c.Presented) && m.At.Sub(s.RotatedAt) <= iam.RefreshGrace:
		return Rotation{Session: s, Replayed: true}, nil
	case equal(s.Previous, c.Presented) && !m.Version.Predates(iam.LostAnswersAreRepeated) && !c.Arrived &&
		answerWasLost(tx, m, &s):
		tx.PutSession(s)
		return Rotation{Session: s, Replayed: true, ReissuedAt: m.At}, nil
	}
	endSession(tx, m.because(iam.CauseRefreshReplayed), s)
	return Rotation{Killed: true}, nil
}

// answerWasLost tells whether the owner of the token that was replaced last may not have received the new one, and
// counts that. The new one was not used, or it would have been replaced itself.
func answerWasLost(tx *store.Tx, m Meta, s *iam.Session) bool {
	retry := iam.RefreshRetry
	if settings, _ := tx.Settings(); settings.RetrySeconds > 0 {
		retry = time.Duration(settings.RetrySeconds) * time.Second
	}
	if m.At.Sub(s.RotatedAt) > retry {
		return false
	}
	if s.LostAt != s.Rotations {
		if s.LostAt+1 != s.Rotations {
			s.Lost = 0
		}
		s.Lost, s.LostAt = s.Lost+1, s.Rotations
	}
	s.LastActivity = m.At
	return s.Lost <= iam.MaxLostAnswers
}

// presentedBy tells whether the token comes from the session's client, which may be nil. A session of a confidential client is
// continued by that client alone (RFC 6749 §6); the proposer names a confidential client only after it proved its secret.
func (c *RotateSession) presentedBy(client *iam.Client) bool {
	if client == nil {
		return c.ClientID == ""
	}
	return c.ClientID == client.ClientID || c.ClientID == "" && client.Type == iam.Public
}

func (c *RotateSession) rotate(tx *store.Tx, m Meta, s iam.Session) Rotation {
	recent, allowed := s.RecentRotations.Admit(c.Limit, m.At)
	if !allowed {
		return Rotation{Session: s, Limited: true}
	}
	s.RecentRotations = recent
	s.RotatedFrom = c.auditedAddresses(m, s)
	s.Previous, s.Refresh, s.Replay = c.Presented, c.Next, c.Replay
	s.TokenID, s.Narrowed = c.TokenID, c.Narrowed
	countToken(tx, m, &s, s.LastActivity)
	s.RotatedAt, s.LastActivity = m.At, m.At
	// Access tokens never outlive their session. If the session lifetime was shortened meanwhile, the row must still stay until earlier tokens
	// expire, or they could not be revoked.
	s.ExpiresAt = max(c.ExpiresAt, min(s.ExpiresAt, m.At.Add(iam.MaxTokenLifetime)))
	s.Rotations++
	tx.PutSession(s)
	if !s.Browser.IsZero() {
		usedInBrowser(tx, m, s)
	}
	return Rotation{Session: s}
}

// repeatsAuditedRotation tells whether the audit log already has a rotation of the session from this day, and gains no address.
func (c *RotateSession) repeatsAuditedRotation(m Meta, s iam.Session) bool {
	return c.AuditDaily && rotatedToday(m, s) && s.RotatedFrom == c.auditedAddresses(m, s)
}

// auditedAddresses returns the session's RotatedFrom after this rotation.
func (c *RotateSession) auditedAddresses(m Meta, s iam.Session) string {
	recorded := strings.Fields(s.RotatedFrom)
	switch {
	case !c.AuditDaily:
		return ""
	case c.DailyAddresses == 0 || !rotatedToday(m, s):
		return m.IP
	case len(recorded) >= c.DailyAddresses || slices.Contains(recorded, m.IP):
		return s.RotatedFrom
	}
	return strings.TrimSpace(s.RotatedFrom + " " + m.IP)
}

// rotatedToday goes by days in UTC.
func rotatedToday(m Meta, s iam.Session) bool {
	const day = 24 * time.Hour
	return s.RotatedAt.Truncate(day) == m.At.Truncate(day)
}

func equal(a, b []byte) bool { return subtle.ConstantTimeCompare(a, b) == 1 }

func badRefresh() *iam.Error {
	return iam.Errorf(iam.InvalidGrant, "The refresh token is not valid.")
}

// EndSessions logs a user out of one session, or of all if Session is zero. It is idempotent, and silently skips a session that does not
// match User, Family or Client. Its value is the number of sessions that it ended.
type EndSessions struct {
	User    iam.ID `cbor:"1,keyasint"` // zero matches any owner of Session
	Session iam.ID `cbor:"2,keyasint"`
	// Jti identifies the request's access token. It is revoked even if its session is unknown, as with legacy tokens.
	Jti string `cbor:"3,keyasint,omitempty"`
	// Family proves possession of one of the session's refresh tokens, for a caller who presents
	// one: the session's id alone is no secret.
	Family []byte `cbor:"4,keyasint,omitempty"`
	Client string `cbor:"5,keyasint,omitempty"` // through which client it was opened; "" = any
}

func (c *EndSessions) event() Event {
	if c.User.IsZero() {
		return Event{"session.ended", c.Session.String()}
	}
	return Event{"session.ended", c.User.String()}
}

// Validate implements Command.
func (c *EndSessions) Validate() error {
	if c.User.IsZero() && (c.Session.IsZero() || len(c.Family) == 0) {
		return iam.Errorf(iam.InternalError, "The request to end a user's sessions does not specify the user.")
	}
	if len(c.Family) != 0 && len(c.Family) != sha256.Size {
		return iam.Errorf(iam.InternalError, "In the command to end a session, the hash that identifies the session's refresh tokens must be 32 bytes long.")
	}
	if len(c.Jti) > 255 {
		return iam.Errorf(iam.InvalidToken, "The token's id (jti) is missing or too long.")
	}
	return nil
}

func (c *EndSessions) apply(tx *store.Tx, m Meta) (any, error) {
	if c.Jti != "" {
		revokeToken(tx, m, c.Jti)
	}
	if c.Session.IsZero() {
		revokeIssued(tx, m, iam.RevokedUser, c.User.String())
		dropRequestedEmail(tx, m, c.User)
		return endSessionsOf(tx, m, c.User), nil
	}
	s, ok := tx.Session(c.Session)
	switch {
	case !ok || !c.means(s):
		return 0, nil
	case c.Client != "": // the client itself does it, and need not be told
		removeSession(tx, m, s)
	default:
		endSession(tx, m, s)
	}
	return 1, nil
}

func (c *EndSessions) means(s iam.Session) bool {
	return (c.User.IsZero() || c.User == s.UserID) &&
		(c.Client == "" || c.Client == s.ClientID) &&
		(c.Family == nil || equal(c.Family, s.Family))
}

// endSessionsOf ends all of a user's sessions, including legacy sessions that were not redeemed yet, and returns the number of Keystone
// sessions. It also invalidates the user's known devices, API keys, and mailed links and codes.
func endSessionsOf(tx *store.Tx, m Meta, user iam.ID) int {
	endCredentials(tx, m, user, access.SignedOut)
	return endLoginsOf(tx, m, user)
}

// endLoginsOf is the part of endSessionsOf that the user can undo by signing in again.
func endLoginsOf(tx *store.Tx, m Meta, user iam.ID) int {
	forgetDevices(tx, user)
	voidMailed(tx, m, user)
	if m.later {
		if len(tx.SessionsOf(user, 1)) > 0 || len(tx.LegacyRows(user, 1)) > 0 || len(tx.BrowsersOf(user, 1)) > 0 {
			endLater(tx, m, iam.RevokedSessions, user)
		}
		return 0
	}
	endLegacyOf(tx, m, user)
	open := tx.SessionsOf(user, MaxSessions+1)
	for _, s := range open {
		endSession(tx, m, s)
	}
	for _, b := range tx.BrowsersOf(user, MaxBrowsers+1) {
		removeBrowser(tx, m, b)
	}
	if len(open) > MaxSessions {
		endLater(tx, m, iam.RevokedSessions, user)
	}
	return len(open)
}

// endLater revokes a user's sessions at once, and leaves their rows to a later sweep. Its cost does not depend on their number.
func endLater(tx *store.Tx, m Meta, kind iam.RevocationKind, user iam.ID) {
	tx.PutRevocation(iam.Revocation{
		Kind: kind, Subject: user.String(), Before: m.At, ExpiresAt: m.At.Add(RevocationLifetime), Index: m.Index,
	})
	tx.BeginSweep(0)
}

// endSession ends a session, and notifies its client if the client wants logout notices.
func endSession(tx *store.Tx, m Meta, s iam.Session) {
	notify(tx, m, s)
	removeSession(tx, m, s)
}

// removeSession deletes the session and revokes its tokens.
func removeSession(tx *store.Tx, m Meta, s iam.Session) {
	notifyIfKept(tx, m, s)
	tx.DeleteSession(s.ID)
	r := iam.Revocation{Kind: iam.RevokedSession, Subject: s.ID.String(), Before: m.At, ExpiresAt: m.At.Add(RevocationLifetime)}
	r.Ended = iam.EndedSession{User: s.UserID, Client: s.ClientID, Cause: m.cause}
	copy(r.Ended.Chain[:], s.Family)
	tx.PutRevocation(r)
}
