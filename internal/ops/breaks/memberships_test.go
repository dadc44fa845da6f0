package breaks

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestMembershipsWithoutRule(t *testing.T) {
	editor, clerk := iam.Role{ID: iam.NewID(), Name: "editor"}, iam.Role{ID: iam.NewID(), Name: "clerk"}
	corp := iam.Provider{ID: iam.NewID(), Name: "corp", Kind: iam.ProviderLDAP, SyncGroups: true}
	corp.Directory = &iam.Directory{Groups: []iam.DirectoryGroup{{Role: editor.ID}, {Role: clerk.ID}}}
	deck := iam.Group{ID: iam.NewID(), Name: "Deck", Provider: corp.ID, ExternalID: "deck"}
	takenOver := iam.Group{ID: iam.NewID(), Name: "Club"}

	lena := iam.User{ID: iam.NewID(), Username: "lena", Active: true}
	lena.Roles, lena.Groups = []iam.ID{editor.ID, clerk.ID}, []iam.ID{deck.ID, takenOver.ID}
	for _, id := range slices.Concat(lena.Roles, lena.Groups) {
		lena = lena.WithTerms(iam.MembershipTerms{ID: id, Source: iam.SourceProvider, Provider: corp.ID})
	}

	_, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
		want := func(c check, names ...string) {
			t.Helper()
			var got []string
			if b := c(Cluster{State: &tx.Reader}); b != nil {
				got = b.Concerns
			}
			if !slices.Equal(got, names) {
				t.Errorf("it concerns %v, want %v", got, names)
			}
		}

		tx.PutRole(editor)
		tx.PutRole(clerk)
		tx.PutProvider(corp)
		tx.PutGroup(deck)
		tx.PutGroup(takenOver)
		tx.PutUser(lena)
		tx.PutLink(iam.Link{User: lena.ID, Provider: corp.ID, Subject: "lena"})
		want(rolesWithoutRule)
		want(groupsWithoutRule)

		corp.SyncGroups, corp.Directory = false, &iam.Directory{Groups: corp.Directory.Groups[:1]}
		tx.PutProvider(corp)
		want(rolesWithoutRule, "lena (clerk)")
		want(groupsWithoutRule, "Deck")
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
