package breaks

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestDomainsBelongToProviders(t *testing.T) {
	s := teststate.New(t)
	p := iam.Provider{ID: iam.NewID(), Name: "acme", Title: "Acme", Kind: iam.ProviderOIDC, ClientID: "x"}
	p.Issuer = "https://acme.example"

	for _, p.Domains = range [][]string{nil, {"acme.example"}} {
		s.Must(t, &fsm.PutProvider{Provider: p})

		var found *Break
		err := s.Store.View(func(r *store.Reader) error {
			found = domainsBelongToProviders(Cluster{State: r})
			return nil
		})

		isNamed := found != nil && slices.Equal(found.Concerns, []string{"acme"})
		if err != nil || isNamed != (p.Domains != nil) {
			t.Errorf("with the domains %q: %+v, %v", p.Domains, found, err)
		}
	}
}
