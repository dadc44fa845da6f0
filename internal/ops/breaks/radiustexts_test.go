package breaks

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestRADIUSTextsWereLogged(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	clientWith := func(name string, a iam.RADIUSAttribute) iam.Client {
		client := iam.Client{ID: iam.NewID(), ClientID: name}
		client.RADIUS = &iam.RADIUSOptions{Attributes: []iam.RADIUSAttribute{a}}
		return client
	}

	_, err = s.Update(func(tx *store.Tx) error {
		tx.PutClient(iam.Client{ID: iam.NewID(), ClientID: "shop"})
		tx.PutClient(clientWith("switches", iam.RADIUSAttribute{VLAN: 20}))
		if b := radiusTextsWereLogged(Cluster{State: &tx.Reader}); b != nil {
			t.Errorf("found %+v, want nothing", b)
		}

		tx.PutClient(clientWith("wifi", iam.RADIUSAttribute{Attribute: "9.1", Text: "psk=secret"}))
		if b := radiusTextsWereLogged(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, []string{"wifi"}) {
			t.Errorf("found %+v, want only wifi", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
