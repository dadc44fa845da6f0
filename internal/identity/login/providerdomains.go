package login

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/store"
)

// ConfirmsAddress tells whether an OpenID or SAML provider's word confirms the address of an identity. A provider with
// domains or of an organization confirms only the addresses in its domains, and no other provider confirms those. A
// domain stands in for a missing claim, but not for a no, because people may be able to edit their own address.
func ConfirmsAddress(r *store.Reader, p iam.Provider, i federation.Identity) bool {
	holder, isClaimed := ProviderOfAddress(r, i.Email)
	if !isClaimed {
		return i.Verified && len(p.Domains) == 0 && access.ProviderServes(r, p.ID, iam.ID{})
	}

	isGuest := i.Guest || i.GuestFrom != "" // another tenant has chosen their address
	if holder.ID != p.ID || isGuest {
		return false
	}

	// If several tenants share the provider, each of them can give its users any address, unless Microsoft vouches for it.
	_, isShared := iam.MicrosoftTenant(p.Issuer)
	isOneOrganization := !isShared || len(p.Organizations) == 1
	return i.Verified || (isOneOrganization && (!i.Disclaimed || p.TrustEmail))
}

// MayOpen tells whether any sign-in at a provider could be linked to the account, once the provider owns it: by its
// address, or by an ID from SCIM. See provisionedFor.
func MayOpen(r *store.Reader, p iam.Provider, u iam.User) bool {
	hasObjectID := p.IsMicrosoft() && u.ExternalID != ""
	hasNameID := p.Kind == iam.ProviderSAML && p.TrustEmail && u.Email == ""
	if u.DirectoryName != "" && (hasObjectID || hasNameID) {
		return true
	}

	atBest := federation.Identity{Email: u.Email, Verified: p.Kind != iam.ProviderSAML || p.TrustEmail}
	return u.Email != "" && ConfirmsAddress(r, p, atBest)
}
