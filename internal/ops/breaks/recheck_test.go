package breaks

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestRefreshTokensConfirmLess(t *testing.T) {
	for _, c := range []struct {
		provider  iam.Provider
		concerned bool
	}{
		{iam.Provider{Kind: iam.ProviderOIDC}, false},
		{iam.Provider{Kind: iam.ProviderOIDC, Recheck: new(true)}, true},
		{iam.Provider{Kind: iam.ProviderOIDC, Recheck: new(true), Disabled: true}, false},
		{iam.Provider{Kind: iam.ProviderMicrosoft}, false},
		{iam.Provider{Kind: iam.ProviderMicrosoft, SyncGroups: true}, true},
	} {
		p := c.provider
		p.ID, p.Name, p.Issuer = iam.NewID(), "acme", "https://login.acme.example"

		if _, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
			tx.PutProvider(p)
			if found := refreshTokensConfirmLess(Cluster{State: &tx.Reader}); (found != nil) != c.concerned {
				t.Errorf("for %+v, the break is %+v", c.provider, found)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}
