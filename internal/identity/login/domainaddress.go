package login

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// ReleaseAddressForIdentity takes an address that a provider has just confirmed from an account that must yield it; see
// access.YieldsAddress.
func (s *Service) ReleaseAddressForIdentity(ctx context.Context, p iam.Provider, i federation.Identity) error {
	return s.releaseUnconfirmed(ctx, i.Email, func(r *store.Reader, ofDomain iam.Provider, holder iam.User) bool {
		link, _ := r.Link(holder.ID, p.ID)
		return i.Verified && ofDomain.ID == p.ID && link.Subject != i.Subject
	})
}

// ReleaseAddressForNewcomer does the same before an account is created, if the provider of its address will open it.
// The zero id stands for no organization.
func (s *Service) ReleaseAddressForNewcomer(ctx context.Context, organization iam.ID, address string) error {
	return s.releaseUnconfirmed(ctx, address, func(r *store.Reader, ofDomain iam.Provider, holder iam.User) bool {
		_, isLinked := r.Link(holder.ID, ofDomain.ID)
		return access.ProviderServes(r, ofDomain.ID, organization) && !isLinked
	})
}

func (s *Service) releaseUnconfirmed(
	ctx context.Context, address string, isEntitled func(r *store.Reader, ofDomain iam.Provider, holder iam.User) bool,
) error {
	plan := func() (u iam.User, change *fsm.UpdateUser, err error) {
		err = s.State.Read(func(r *store.Reader) error {
			p, isClaimed := access.ProviderOfDomain(r, address)
			u, _ = Named(r.UserByEmail, address)
			if isClaimed && access.YieldsAddress(r, p, u) && isEntitled(r, p, u) {
				change = withoutAddress(u)
			}
			return nil
		})
		return u, change, err
	}

	// The account may be outside the provider's organization, so this is not done on the provider's word.
	return s.changeAddress(ctx, fsm.Origin{Actor: iam.ActorSystem}, plan, func(_, u iam.User) {
		s.Federation.Log.Warn("an account has lost its email address", "user", u.ID,
			"detail", "Nobody had confirmed the address, and it belongs to a person of an identity provider.")
	})
}

// withoutAddress also disables an account that could not sign in before a confirmation, which it now no longer needs.
func withoutAddress(u iam.User) *fsm.UpdateUser {
	u.Email = ""
	u.Active = u.Active && !u.MustConfirm
	return &fsm.UpdateUser{User: u, IfVersion: u.Version, Reported: new(fsm.AddressReport)}
}

// CheckNotLeftOutside refuses an identity without an account if its address is that of an account which its provider
// can't open; see access.IsLeftOutside. An unconfirmed address must not reveal that account.
func (s *Service) CheckNotLeftOutside(o fsm.Origin, p iam.Provider, i federation.Identity) error {
	u, isOutside, err := state.Get(s.State, func(r *store.Reader) (iam.User, bool) {
		u, known := Named(r.UserByEmail, i.Email)
		return u, known && i.Verified && access.IsLeftOutside(r, p, u)
	})
	if err != nil || !isOutside {
		return err
	}

	s.refused(o, u.ID, iam.InvalidGrant, iam.CauseOutsideOrganization)
	refusal := iam.Errorf(iam.InvalidGrant, "An administrator must move the account into the provider's organization.")
	return refusal.Because(iam.CauseOutsideOrganization)
}
