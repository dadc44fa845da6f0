package loss

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestWarningsOfRemovedRulesBeforeSwitch(t *testing.T) {
	editor := iam.Role{ID: iam.NewID(), Name: "editor"}
	corp := iam.Provider{ID: iam.NewID(), Name: "corp", Kind: iam.ProviderLDAP, SyncGroups: true}
	corp.Directory = &iam.Directory{Groups: []iam.DirectoryGroup{{Role: editor.ID}}}
	deck := iam.Group{ID: iam.NewID(), Name: "Deck", Provider: corp.ID, ExternalID: "deck"}

	lena := iam.User{ID: iam.NewID(), Username: "lena", Active: true}
	lena.Roles, lena.Groups = []iam.ID{editor.ID}, []iam.ID{deck.ID}
	for _, id := range []iam.ID{editor.ID, deck.ID} {
		lena = lena.WithTerms(iam.MembershipTerms{ID: id, Source: iam.SourceProvider, Provider: corp.ID})
	}

	s, err := store.Open(filepath.Join(t.TempDir(), "state.db")) // which has activated no version
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })

	_, err = s.Update(func(tx *store.Tx) error {
		if tx.CommandVersion().Has(iam.MembershipsNeedRules) {
			t.Error("the state has made the switch")
		}

		want := func(parts ...string) {
			t.Helper()
			tx.PutProvider(corp)
			reader := iam.Permissions{Scopes: []string{iam.ScopeReadUsers}}
			got := DescribeKeptAdministrators(&tx.Reader, corp.ID, reader)
			if len(got) != len(parts) {
				t.Errorf("the warnings are %q, want %q", got, parts)
				return
			}
			for i, part := range parts {
				if !strings.Contains(got[i], part) {
					t.Errorf("the warning %q lacks %q", got[i], part)
				}
			}
		}

		tx.PutRole(editor)
		tx.PutProvider(corp)
		tx.PutGroup(deck)
		tx.PutUser(lena)
		tx.PutLink(iam.Link{User: lena.ID, Provider: corp.ID, Subject: "lena"})
		want()

		const losesRole = "has no rule: lena. They lose it when the upgrade is finished"
		corp.Directory = &iam.Directory{}
		want(losesRole)

		corp.SyncGroups = false
		want(losesRole, "no longer fills: lena. Finishing the upgrade doesn't remove them")
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
