package accounts

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
)

// checkChosenAddress is access.CheckChosenAddress.
func (s *Service) checkChosenAddress(was, address string) error {
	address, _ = typed.DomainSpellings(address)
	return s.State.Read(func(r *store.Reader) error { return access.CheckChosenAddress(r, was, address) })
}

// checkNoProviderAwaits is access.CheckNoProviderAwaits.
func (s *Service) checkNoProviderAwaits(u iam.User) error {
	return s.State.Read(func(r *store.Reader) error { return access.CheckNoProviderAwaits(r, u) })
}

// providerAwaiting is access.ProviderAwaiting.
func (s *Service) providerAwaiting(u iam.User) (p iam.Provider, awaits bool) {
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		p, awaits = access.ProviderAwaiting(r, u)
		return nil
	})
	return p, awaits
}
