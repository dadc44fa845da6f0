package doctor

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const outsideOrganization code = "accounts_outside_organization"

var outsideOrganizationText = text{
	outsideOrganization, advice,
	"%d {account has|accounts have} an address in the domain of an organization's provider, " +
		"but {is|are} not in that organization.",
	"These people can't sign in with the provider. Move each account into the organization, change its address, " +
		`or set its owner to "local" if it is meant to stay outside.`,
	"keystone user update USER --organization NAME", "reference/providers.html#the-provider-of-an-organization",
}

func (e *examination) checkAccountsLeftOutside(r *store.Reader) {
	if !r.HasOrganizations() || !r.HasProviderDomains() {
		return
	}

	var names []string
	r.EachAccount(func(id iam.ID, account store.Account) bool {
		brief := account.User()
		isWithItsProvider := brief.OwnedByProvider() && !brief.Organization.IsZero()
		if !brief.Active || isWithItsProvider {
			return true
		}

		u, _ := r.User(id)
		p, isClaimed := access.ProviderOfDomain(r, u.Email)
		if isClaimed && !u.Ownership.KeptLocal && access.IsLeftOutside(r, p, u) {
			names = append(names, u.Username)
		}
		return true
	})
	e.reportEach(outsideOrganization, iam.ScopeReadUsers, names)
}
