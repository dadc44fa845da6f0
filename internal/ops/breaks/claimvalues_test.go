package breaks

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestClaimsReadValuesDifferently(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	shop := iam.Client{ID: iam.NewID(), ClientID: "shop"}
	shop.Claims = []iam.Claim{
		{Name: "frozen", From: "attributes.frozen", Type: iam.ClaimBoolean, Value: "false"},
		{Name: "limit", From: "attributes.limit", Type: iam.ClaimNumber, Value: "500"},
	}

	trades := iam.Client{ID: iam.NewID(), ClientID: "trades", Audiences: []string{"urn:trades"}}
	trades.Protocol = iam.ProtocolAPI
	trades.Claims = shop.Claims

	_, err = s.Update(func(tx *store.Tx) error {
		tx.PutClient(shop)
		tx.PutClient(trades)

		ada := iam.User{ID: iam.NewID(), Username: "ada"}
		for _, c := range []struct {
			name, value string
			want        []string
		}{
			{"frozen", "true", nil},
			{"frozen", "TRUE", []string{"shop (frozen)", "trades (frozen)"}},
			{"frozen", "perhaps", []string{"shop (frozen)"}},
			{"limit", "100", nil},
			{"limit", "2500.5", []string{"shop (limit)"}},
			{"desk", "TRUE", nil},
		} {
			ada.Attributes = map[string]string{c.name: c.value}
			tx.PutUser(ada)

			var got []string
			if b := claimsReadValuesDifferently(Cluster{State: &tx.Reader}); b != nil {
				got = b.Concerns
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s=%s concerns %q, want %q", c.name, c.value, got, c.want)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
