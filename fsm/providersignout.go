package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ContinueSignOut ends more of the sessions that a provider has opened, where PutProvider found too many for one command. It is
// repeated until the provider's SignOut is nil. Invariant: none of these sessions can be continued meanwhile.
type ContinueSignOut struct {
	Provider iam.ID `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*ContinueSignOut) Kind() Kind { return kindContinueSignOut }

// Revokes implements Command.
func (*ContinueSignOut) Revokes() bool { return true }

func (*ContinueSignOut) event() Event { return Event{} }

// Validate implements Command.
func (*ContinueSignOut) Validate() error { return nil }

func (c *ContinueSignOut) apply(tx *store.Tx, m Meta) (any, error) {
	if p, ok := tx.Provider(c.Provider); ok && p.SignOut != nil {
		p.SignOut = advanceSignOut(tx, m, p.ID, *p.SignOut)
		tx.PutProvider(p)
	}
	return nil, nil
}

// beginSignOut ends the sessions that a change of a provider withdraws. It returns what is left to do, or nil.
func beginSignOut(tx *store.Tx, m Meta, old, p iam.Provider) *iam.ProviderSignOut {
	kind := access.WithdrawnByChange(old, p)
	if m.Version < 4 || kind == 0 {
		return old.SignOut
	}
	if old.SignOut != nil && old.SignOut.Kind == iam.CredentialProvider {
		kind = iam.CredentialProvider // the wider one is not finished
	}
	voidPending(tx, m, p.ID)
	drops := m.Version >= access.MembershipTermsSince && (access.AdmitsFewerOrganizations(old, p) || (old.SignOut != nil && old.SignOut.DropMemberships))
	return advanceSignOut(tx, m, p.ID, iam.ProviderSignOut{Kind: kind, DropMemberships: drops})
}

// maxSignOutWork is the number of changed rows at which a command stops signing out users. One user may add 1,300 more.
const maxSignOutWork = 700

// advanceSignOut signs out the next users of a provider. It returns what is left to do, or nil.
func advanceSignOut(tx *store.Tx, m Meta, provider iam.ID, progress iam.ProviderSignOut) *iam.ProviderSignOut {
	users, begun := tx.LinkedUsers(provider, progress.After, maxUnlinked), tx.Changed()
	for _, user := range users {
		if tx.Changed()-begun >= maxSignOutWork {
			return &progress
		}
		if progress.DropMemberships {
			dropMembershipsFrom(tx, m, user, provider)
		}
		if progress.Kind == iam.CredentialProvider {
			withdrawOwner(tx, m, user, provider)
			suspendMembershipsFrom(tx, m, user, provider)
		}
		endMatchingLogins(tx, m, user, iam.ID{}, func(l access.Login) bool { return l.UsedProvider(progress.Kind, provider) })
		dropRequestedEmail(tx, m, user)
		progress.After = user
	}
	if len(users) == maxUnlinked {
		return &progress
	}
	return nil
}
