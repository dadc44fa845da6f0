package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ChangeProviderTokens stores, marks or deletes the refresh tokens that a provider has issued. Invariant: a token
// belongs to a link with its subject, and the answer about an earlier token never changes a later one. It has no value.
type ChangeProviderTokens struct {
	Provider iam.ID        `cbor:"1,keyasint"`
	Changes  []TokenChange `cbor:"2,keyasint"`
}

// MaxTokenChanges bounds one ChangeProviderTokens, so that the largest tokens fit into MaxCommand.
const MaxTokenChanges = 25

// TokenChange is what happens to the refresh token of one person.
type TokenChange struct {
	User    iam.ID `cbor:"1,keyasint"`
	Subject string `cbor:"2,keyasint,omitempty"` // for which Sealed was issued
	// IfVersion is that of the token to change. It is 0 after a sign-in, whose token replaces any other.
	IfVersion uint64 `cbor:"3,keyasint,omitempty"`
	Sealed    []byte `cbor:"4,keyasint,omitempty"` // if it is empty, the stored token stays
	Refused   bool   `cbor:"5,keyasint,omitempty"`
	Delete    bool   `cbor:"6,keyasint,omitempty"`
}

func (*ChangeProviderTokens) event() Event { return Event{} }

// Validate implements Command.
func (c *ChangeProviderTokens) Validate() error {
	isTooLarge := func(change TokenChange) bool { return len(change.Sealed) > iam.MaxProviderToken }
	if len(c.Changes) > MaxTokenChanges || slices.ContainsFunc(c.Changes, isTooLarge) {
		return iam.Errorf(iam.InternalError, "One command can change at most %d refresh tokens of at most %d bytes.",
			MaxTokenChanges, iam.MaxProviderToken)
	}
	return nil
}

func (c *ChangeProviderTokens) apply(tx *store.Tx, m Meta) (any, error) {
	for _, change := range c.Changes {
		token, exists := tx.ProviderToken(change.User, c.Provider)
		link, linked := tx.Link(change.User, c.Provider)
		isOutdated := change.IfVersion != 0 && change.IfVersion != token.Version

		switch {
		case isOutdated:
		case change.Delete:
			tx.DeleteProviderToken(change.User, c.Provider)
		case len(change.Sealed) == 0 && exists:
			token.Refused = change.Refused
			tx.PutProviderToken(token)
		case len(change.Sealed) > 0 && linked && link.Subject == change.Subject:
			tx.PutProviderToken(iam.ProviderToken{
				User:     change.User,
				Provider: c.Provider,
				Sealed:   change.Sealed,
				StoredAt: m.At,
				Version:  m.Index,
			})
		}
	}
	return nil, nil
}
