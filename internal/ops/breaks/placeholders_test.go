package breaks

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestRoutesHavePlaceholders(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	_, err = s.Update(func(tx *store.Tx) error {
		api := iam.Client{ID: iam.NewID(), ClientID: "orders", Audiences: []string{"urn:orders"}}
		api.Protocol = iam.ProtocolAPI
		api.Routes = iam.ParseRoutes([]string{"GET /orders", "POST /orders:cancel"})
		tx.PutClient(api)
		if b := routesHavePlaceholders(Cluster{State: &tx.Reader}); b != nil {
			t.Errorf("found %+v, want nothing", b)
		}

		api.Routes = iam.ParseRoutes([]string{"GET /orders", "GET /orders/:id.pdf", "POST /orders/:id/refund=refund"})
		tx.PutClient(api)
		want := []string{"orders (GET /orders/:id.pdf)", "orders (POST /orders/:id/refund=refund)"}
		if b := routesHavePlaceholders(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, want) {
			t.Errorf("found %+v, want %q", b, want)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
