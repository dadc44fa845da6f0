package breaks

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestClientRatesAreBounded(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	_, err = s.Update(func(tx *store.Tx) error {
		tx.PutClient(iam.Client{ID: iam.NewID(), ClientID: "shop", RatePerHour: 1_000_000})
		if b := clientRatesAreBounded(Cluster{State: &tx.Reader}); b != nil {
			t.Errorf("found %+v, want nothing", b)
		}

		tx.PutClient(iam.Client{ID: iam.NewID(), ClientID: "gateway", RatePerHour: 1_000_001})
		if b := clientRatesAreBounded(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, []string{"gateway"}) {
			t.Errorf("found %+v, want only the gateway", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
