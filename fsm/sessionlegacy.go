package fsm

import (
	"crypto/subtle"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RedeemLegacy exchanges an imported refresh token for a session. Invariant: the token works once, even if several nodes receive it at once,
// and only for an active user who has not been signed out since it was issued. Its value is the iam.Session.
type RedeemLegacy struct {
	ID iam.ID `cbor:"1,keyasint"` // of the iam.LegacySession
	// TokenHash is the hash against which the token was verified. A later import may have stored another row under the
	// same id, and the token proves nothing about that row.
	TokenHash string      `cbor:"2,keyasint"`
	Session   iam.Session `cbor:"3,keyasint"`
}

func (c *RedeemLegacy) event() Event { return Event{"session.redeemed", c.Session.UserID.String()} }

// Validate implements Command.
func (c *RedeemLegacy) Validate() error {
	if c.ID.IsZero() || c.TokenHash == "" {
		return iam.Errorf(iam.InternalError, "The request to exchange an imported refresh token does not specify the token.")
	}
	return validateSession(c.Session)
}

func (c *RedeemLegacy) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.LegacySession(c.ID)
	if !ok || old.UserID != c.Session.UserID || old.ExpiresAt <= m.At ||
		subtle.ConstantTimeCompare([]byte(old.TokenHash), []byte(c.TokenHash)) != 1 || issuedBeforeRevocation(tx, old) {
		return nil, badRefresh()
	}

	u, _ := tx.User(old.UserID)
	entry := access.Entry{
		Occasion: access.ImportedSession,
		User:     u,
		Client:   access.ClientNamed(&tx.Reader, c.Session.ClientID),
	}

	entry.LoginIndex = max(1, old.Index)
	switch decision := admit(tx, m, entry); decision {
	case access.Admitted:
	case access.ClientDisabled:
		return nil, decision.Refusal(u)
	default:
		return nil, badRefresh()
	}

	if _, exists := tx.Session(c.Session.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "A session with this id already exists.")
	}

	tx.DeleteLegacySession(old.ID)
	limitSignIns(tx, m, u.ID, c.Session.ID)

	s := c.Session
	s.AuthTime = min(old.IssuedAt, m.At) // no password was proven now
	return openSession(tx, m, s), nil
}

// issuedBeforeRevocation tells whether all tokens of the user or the cluster were revoked after this one was issued. A
// running import may have delivered it after the revocation.
func issuedBeforeRevocation(tx *store.Tx, s iam.LegacySession) bool {
	if e, raised := tx.Epoch(); raised && s.IssuedAt <= e.At {
		return true
	}
	r, revoked := tx.Revocation(iam.RevokedUser, s.UserID.String())
	return revoked && s.IssuedAt <= r.Before
}

// EndLegacy revokes one imported refresh token, or all of a user's if ID is zero. It is idempotent. Its value is the
// number of revoked tokens.
type EndLegacy struct {
	User iam.ID `cbor:"1,keyasint"`
	ID   iam.ID `cbor:"2,keyasint,omitzero"`
	// Jti identifies the other system's access token with which the user logs out. The logout must end the matching refresh token, but the
	// access token does not identify it, so all of them are revoked.
	Jti string `cbor:"3,keyasint,omitempty"`
}

func (c *EndLegacy) event() Event { return Event{"session.ended", c.User.String()} }

// Validate implements Command.
func (c *EndLegacy) Validate() error {
	if c.User.IsZero() {
		return iam.Errorf(iam.InternalError, "The request to end a user's sessions does not specify the user.")
	}
	if len(c.Jti) > 255 {
		return iam.Errorf(iam.InvalidToken, "The token's id (jti) is missing or too long.")
	}
	return nil
}

func (c *EndLegacy) apply(tx *store.Tx, m Meta) (any, error) {
	if c.Jti != "" {
		revokeToken(tx, m, c.Jti)
	}
	if c.ID.IsZero() {
		return endLegacyOf(tx, m, c.User), nil
	}
	if s, ok := tx.LegacySession(c.ID); !ok || s.UserID != c.User {
		return 0, nil
	}

	tx.DeleteLegacySession(c.ID)
	return 1, nil
}

// maxLegacyEnded bounds the refresh tokens of another system that are removed at once for one user.
const maxLegacyEnded = 100

// endLegacyOf revokes all imported refresh tokens of a user.
func endLegacyOf(tx *store.Tx, m Meta, user iam.ID) (ended int) {
	some := tx.LegacyRows(user, maxLegacyEnded+1)
	if len(some) > maxLegacyEnded {
		endLater(tx, m, iam.RevokedLegacy, user)
		some = some[:maxLegacyEnded]
	}

	for _, s := range some {
		tx.DeleteLegacySession(s.ID)
	}
	return len(some)
}
