package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ExcludeGuest records that a linked identity was refused as a guest of a Microsoft tenant. Invariant: the provider
// counts as disabled for that user, until it signs them in again. If it owns the account, they are suspended.
type ExcludeGuest struct {
	User     iam.ID `cbor:"1,keyasint"`
	Provider iam.ID `cbor:"2,keyasint"`
	Subject  string `cbor:"3,keyasint"`
}

func (c *ExcludeGuest) event() Event { return Event{"identity.excluded", c.User.String()} }

// Validate implements Command.
func (c *ExcludeGuest) Validate() error { return nil }

func (c *ExcludeGuest) apply(tx *store.Tx, m Meta) (any, error) {
	link, linked := tx.Link(c.User, c.Provider)
	if !linked || link.Subject != c.Subject {
		return nil, iam.Errorf(iam.NotFound, "This identity is no longer connected to the account.")
	}

	link.GuestFrom = iam.UnlistedTenant
	link.Excluded = true
	tx.PutLink(link)

	usedProvider := func(l access.Login) bool { return l.UsedProvider(iam.CredentialProvider, c.Provider) }
	dropMembershipsFrom(tx, m, c.User, c.Provider)
	if isOwned := suspendOwned(tx, m, c.User, c.Provider); !isOwned {
		withdrawCredential(tx, m, c.User, iam.ID{}, usedProvider)
	}
	dropRequestedEmail(tx, m, c.User)

	u, _ := tx.User(c.User)
	u.Version = m.Index // so that caches and sites follow
	touchUser(tx, u)
	return nil, nil
}
