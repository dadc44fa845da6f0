package breaks

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestRequestsAndStoppedWebhooksAreNamed(t *testing.T) {
	s, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	_, err = s.Update(func(tx *store.Tx) error {
		tx.PutGroup(iam.Group{ID: iam.NewID(), Name: "Finance"})
		tx.PutGroup(iam.Group{ID: iam.NewID(), Name: "Wiki", AllowRequests: true})
		if b := groupsWithRequestsAreListed(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, []string{"Wiki"}) {
			t.Errorf("found %+v, want only the group Wiki", b)
		}

		gone := iam.Stream{ID: iam.NewID(), Kind: iam.StreamWebhook, State: iam.StreamPaused, Status: http.StatusGone}
		tx.PutStream(gone)
		tx.PutStream(iam.Stream{ID: iam.NewID(), Kind: iam.StreamWebhook, State: iam.StreamPaused})
		if b := stoppedWebhooksAreFindings(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, []string{gone.ID.String()}) {
			t.Errorf("found %+v, want only the webhook that is gone", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
