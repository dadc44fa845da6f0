package breaks

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestMissingUsersAreDeleted(t *testing.T) {
	_, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
		for name, record := range map[string]iam.Imported{
			"kept":       {Missing: true},
			"awaited":    {Missing: true, AwaitsDeletion: true},
			"unreadable": {Suspended: true},
		} {
			record.Kind, record.ID = iam.ImportUser, iam.NewID()
			u := iam.User{ID: record.ID, Username: name}
			u.Suspension.By = iam.DoubtOfImport
			tx.PutUser(u)
			tx.PutImported(record)
		}

		if b := missingUsersAreDeleted(Cluster{State: &tx.Reader}); b == nil || !slices.Equal(b.Concerns, []string{"kept"}) {
			t.Errorf("the break is %+v", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
