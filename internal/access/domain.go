package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A provider's domain belongs to it, even while it is disabled. This file has that rule for every entrance:
//
//   - CheckChosenAddress: registering on a page or by the API, an application's sign-up form, joining with an
//     invitation, and changing one's own address.
//   - ProviderAwaiting: an invitation or reset link, its code, a reset by email, and a password from staff.
//   - YieldsAddress: a sign-in at the provider, and a new account from its organization or from SCIM.
//
// An administrator of the cluster, an import and an LDAP directory may still create a local account in the domain.

// ProviderOfDomain returns the provider to which an address belongs. At a site there is none, because its people must be
// able to sign in while it is offline.
func ProviderOfDomain(r *store.Reader, address string) (iam.Provider, bool) {
	if _, isSite := r.FeedTerm(); isSite {
		return iam.Provider{}, false
	}
	return providerOfAddress(r, address)
}

// CheckChosenAddress refuses an address that people may not give to their own account, because it belongs to a
// provider. was is the account's present address, if any. Whoever is in the provider's domains may move within them.
func CheckChosenAddress(r *store.Reader, was, address string) error {
	p, isClaimed := ProviderOfDomain(r, address)
	if former, _ := ProviderOfDomain(r, was); !isClaimed || former.ID == p.ID {
		return nil
	}

	return iam.Invalid("email", "is in the domain of an identity provider: sign in with that provider, "+
		"or use another address").Breaks(iam.RuleProviderDomain)
}

// ProviderAwaiting returns the provider that takes an account without a password at the person's next sign-in there.
// Such an account gets no password, which would work without the provider until then.
func ProviderAwaiting(r *store.Reader, u iam.User) (iam.Provider, bool) {
	p, isClaimed := ProviderOfDomain(r, u.Email)
	if !isClaimed || !iam.Unusable(u.PasswordHash) || !MayTakeAccount(r, p, u) {
		return iam.Provider{}, false
	}

	_, isLinked := r.Link(u.ID, p.ID)
	if !isLinked && (!MayLinkAsOwner(r, p, u, true) || YieldsAddress(r, p, u)) {
		return iam.Provider{}, false
	}
	return p, true
}

// CheckNoProviderAwaits refuses a password for an account that has a ProviderAwaiting.
func CheckNoProviderAwaits(r *store.Reader, u iam.User) error {
	p, awaits := ProviderAwaiting(r, u)
	if !awaits {
		return nil
	}

	advice := "Sign in with that provider"
	if p.Disabled {
		advice = "Enable that provider"
	}
	return iam.Errorf(iam.Conflict, "This account can't get a password, because its email address is in the domain of "+
		"the identity provider %q. %s, or ask an administrator to set the account's owner to \"local\".", p.Name, advice)
}

// YieldsAddress tells whether an account loses its address in a provider's domain as soon as the provider has a person
// for it. Nobody has confirmed or vouched for such an address, and the provider can't give the person that account.
func YieldsAddress(r *store.Reader, p iam.Provider, u iam.User) bool {
	isUpToAdministrators := u.Fed || u.Hold == iam.HoldLockedDown || AddressIsInDoubt(u)
	if u.Email == "" || AddressIdentifies(u) || isUpToAdministrators || u.Ownership.Provider == p.ID {
		return false
	}

	if !ProviderServes(r, p.ID, u.Organization) {
		// Many sources don't record confirmations. Their people wait to be moved, and must not get second accounts.
		_, isImported := r.Imported(iam.ImportUser, u.ID)
		return !isImported || !u.Organization.IsZero()
	}

	// An employee must not inherit a visitor's limits.
	isVisitor := u.ExpiresAt != 0 || (u.Outsider && u.Organization.IsZero())
	return IsSelfRegistered(u) && (isVisitor || !MayLinkAsOwner(r, p, u, true))
}

// IsLeftOutside tells whether an account has an address in the domain of an organization's provider, which can't open it
// until an administrator moves it into that organization.
func IsLeftOutside(r *store.Reader, p iam.Provider, u iam.User) bool {
	o, isOwn := r.OrganizationOfProvider(p.ID)
	return isOwn && u.Organization != o.ID && !u.Fed && !YieldsAddress(r, p, u)
}
