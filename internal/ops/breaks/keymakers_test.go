package breaks

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestAPIsChooseKeyMakers(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	_, err = s.Update(func(tx *store.Tx) error {
		cluster := Cluster{State: &tx.Reader, Now: time.Now()}
		api := iam.Client{ID: iam.NewID(), ClientID: "orders", Audiences: []string{"urn:orders"}}
		api.Protocol = iam.ProtocolAPI
		tx.PutClient(api)

		put := func(acr string, left time.Duration) {
			id := iam.NewID()
			end := iam.TimeOf(cluster.Now.Add(left))
			tx.PutAPIKey(iam.APIKey{ID: id, Owner: id, ClientID: "orders", Digest: id[:], ACR: acr, ExpiresAt: end})
		}

		put("", time.Hour)
		put(iam.ACRPassword, -time.Hour)
		if b := apisChooseKeyMakers(cluster); b != nil {
			t.Errorf("found %+v, want nothing", b)
		}

		put(iam.ACRPassword, time.Hour)
		want := []string{"orders (self-made keys: 1)"}
		if b := apisChooseKeyMakers(cluster); b == nil || !slices.Equal(b.Concerns, want) {
			t.Errorf("found %+v, want %q", b, want)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
