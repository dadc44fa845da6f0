package breaks

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestImportedGroupsOfOrganizations(t *testing.T) {
	sales := iam.Group{ID: iam.NewID(), Name: "Sales"}

	_, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
		tx.PutGroup(sales)
		for source, organization := range map[string]iam.ID{"staff": {}, "customers": iam.NewID()} {
			u := iam.User{ID: iam.NewID(), Username: source, Organization: organization, Groups: []iam.ID{sales.ID}}
			tx.PutUser(u.WithTerms(iam.MembershipTerms{ID: sales.ID, Source: iam.SourceImport}))
			tx.PutImported(iam.Imported{Kind: iam.ImportUser, ID: u.ID, Source: source})
		}

		b := importedGroupsAreTheOrganizations(Cluster{State: &tx.Reader})
		if b == nil || !slices.Equal(b.Concerns, []string{"customers"}) {
			t.Errorf("the break is %+v", b)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
