package store

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// ProviderTrait is a property by which providers are found without reading the others. Its values are stored in an
// index, so a change to their meaning needs a higher layout.
type ProviderTrait byte

// The traits.
const (
	IsListed           ProviderTrait = iota + 1 // see iam.Provider.IsListed; at most iam.MaxListedProviders
	IsDirectory                                 // of the kind iam.ProviderLDAP
	HasFaults                                   // and is enabled
	IsSigningOut                                // see iam.Provider.HasUnfinishedChange
	AwaitsInheritance                           // see the method of iam.Provider
	LinksAutomatically                          // see the method of iam.Provider; and is enabled
	MayOwnAccounts                              // see the method of iam.Provider
)

func traitKeys(p *iam.Provider) (keys [][]byte) {
	add := func(trait ProviderTrait, has bool) {
		if has {
			keys = append(keys, []byte{byte(trait)})
		}
	}

	add(IsListed, p.IsListed())
	add(IsDirectory, p.Kind == iam.ProviderLDAP)
	add(HasFaults, p.Faults != 0 && !p.Disabled)
	add(IsSigningOut, p.HasUnfinishedChange())
	add(AwaitsInheritance, p.AwaitsInheritance())
	add(LinksAutomatically, p.LinksAutomatically() && !p.Disabled)
	add(MayOwnAccounts, p.MayOwnAccounts())
	return keys
}

// ProvidersThat returns the providers with a trait, by name.
func (r *Reader) ProvidersThat(trait ProviderTrait) []iam.Provider {
	found := providers.under(r, "providers_by_trait", []byte{byte(trait)}, iam.MaxProviders)
	slices.SortFunc(found, func(a, b iam.Provider) int { return cmp.Compare(a.Name, b.Name) })
	return found
}

// HasProviderThat tells whether any provider has a trait. It reads no rows.
func (r *Reader) HasProviderThat(trait ProviderTrait) bool {
	return r.leads("providers_by_trait", []byte{byte(trait)}, 1)
}
