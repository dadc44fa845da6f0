package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxConsents limits the consents of one user. The oldest is evicted to make room.
const MaxConsents = 200

// PutConsent records that a user allows a client to have scopes, in addition to those allowed before.
type PutConsent struct {
	User   iam.ID   `cbor:"1,keyasint"`
	Client iam.ID   `cbor:"2,keyasint"` // the id of the client's row
	Scopes []string `cbor:"3,keyasint,omitempty"`
}

func (c *PutConsent) event() Event { return Event{"consent.given", c.Client.String()} }

// Validate implements Command.
func (c *PutConsent) Validate() error {
	if c.User.IsZero() || c.Client.IsZero() {
		return iam.Errorf(iam.InternalError, "A consent needs a user and a client.")
	}
	return iam.CheckText("scope", iam.JoinScopes(c.Scopes), 20_000)
}

func (c *PutConsent) apply(tx *store.Tx, m Meta) (any, error) {
	if _, err := usableUser(tx, m, c.User); err != nil {
		return nil, err
	}
	if client, ok := tx.Client(c.Client); !ok || !client.Active {
		return nil, noClient()
	}

	old, again := tx.Consent(c.User, c.Client)
	if all := tx.ConsentsOf(c.User, MaxConsents); !again && len(all) == MaxConsents {
		oldest := slices.MinFunc(all, func(a, b iam.Consent) int { return int(a.GivenAt - b.GivenAt) })
		tx.DeleteConsent(oldest.User, oldest.Client)
		voidPending(tx, m, access.ConsentID(oldest.User, oldest.Client))
	}

	if client, _ := tx.Client(c.Client); client.ThirdParty && old.ExpiresAt <= m.At {
		// A narrower consent must not revive the scopes of one that has expired or was evicted.
		old.Scopes = nil
		endSessionsAt(tx, m, c.User, client, func(s iam.Session) bool { return lacks(union(c.Scopes, []string{iam.ScopeOpenID}), s.Scope) })
	}

	tx.PutConsent(iam.Consent{
		User:      c.User,
		Client:    c.Client,
		Scopes:    union(old.Scopes, c.Scopes),
		GivenAt:   m.At,
		ExpiresAt: m.At.Add(iam.ConsentLifetime),
		Index:     m.Index,
	})
	return nil, nil
}

// EndConsent withdraws a consent, and ends the user's sessions at the client. It is idempotent. Its value is the number
// of sessions that ended.
type EndConsent struct {
	User   iam.ID `cbor:"1,keyasint"`
	Client iam.ID `cbor:"2,keyasint"` // the id of the client's row
}

func (c *EndConsent) event() Event { return Event{"consent.withdrawn", c.Client.String()} }

// Validate implements Command.
func (c *EndConsent) Validate() error {
	if c.User.IsZero() || c.Client.IsZero() {
		return iam.Errorf(iam.InternalError, "A consent needs a user and a client.")
	}
	return nil
}

func (c *EndConsent) apply(tx *store.Tx, m Meta) (any, error) {
	tx.DeleteConsent(c.User, c.Client)
	client, ok := tx.Client(c.Client)
	if !ok {
		return 0, nil
	}
	voidPending(tx, m, access.ConsentID(c.User, c.Client))
	removeAPIKeys(tx, c.User, func(k iam.APIKey) bool { return k.ClientID == client.ClientID })
	return endSessionsAt(tx, m, c.User, client, func(iam.Session) bool { return true }), nil
}

// endSessionsAt ends a user's matching sessions at one client, and returns their number.
func endSessionsAt(tx *store.Tx, m Meta, user iam.ID, client iam.Client, matches func(iam.Session) bool) (ended int) {
	for _, s := range tx.SessionsOf(user, MaxSessions+1) {
		if s.ClientID == client.ClientID && matches(s) {
			endSession(tx, m, s)
			ended++
		}
	}
	return ended
}
