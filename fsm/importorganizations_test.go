package fsm

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ofCompany returns a row from a source that has only a text for each company. name is that text, simplified.
func ofCompany(row ImportedUser, text, name string) ImportedUser {
	row.Organization = &NamedOrganization{ID: ImportedOrganizationID(text), Name: name, KeyMayBeTitle: true}
	if text != name {
		row.Organization.Title = text
	}
	if strings.ToLower(text) == name {
		row.Organization.Key = name
	}
	return row
}

func TestSimplifiedNameJoinsNoTwoCompanies(t *testing.T) {
	s := importInto(withOrganizations(t))
	bring := func(n int, username, company string) iam.ID {
		row := ofCompany(theirs(n, username, "hash"), company, "muller")
		s.bring(people(row))
		return s.account(row.User.ID).Organization
	}

	first, second := bring(31, "uta", "Müller"), bring(32, "sam", "Muller")
	if first.IsZero() || second.IsZero() || first == second {
		t.Fatalf("the people of two companies are in %v and %v", first, second)
	}

	s.do(s.changedOrganization(first, func(o *iam.Organization) { o.Title = "Müller AG" }))
	if got := bring(33, "tom", "Muller"); got != second {
		t.Errorf("after a change of the other's title, a colleague is in %v, want %v", got, second)
	}
	if got := bring(34, "eva", "muller"); got != first {
		t.Errorf("the exact name means %v, want %v", got, first)
	}
}

func TestKeyDoesNotMeanAnotherCompanysTitle(t *testing.T) {
	s := importInto(withOrganizations(t))
	uta, sam := theirs(31, "uta", "hash"), theirs(32, "sam", "hash")
	uta.Organization = &NamedOrganization{ID: ImportedOrganizationID("k1"), Key: "k1", Name: "alpha", Title: "Alpha"}
	sam.Organization = &NamedOrganization{ID: ImportedOrganizationID("alpha"), Key: "alpha", Name: "beta", Title: "Beta"}
	s.bring(people(uta))
	s.bring(people(sam))

	first, second := s.account(uta.User.ID).Organization, s.account(sam.User.ID).Organization
	if first.IsZero() || second.IsZero() || first == second {
		t.Errorf("the people of two companies are in %v and %v", first, second)
	}
}

func TestImportCreatesAnOrganizationsOwnGroup(t *testing.T) {
	s := importInto(withOrganizations(t))
	row := ofCompany(theirs(31, "uta", "hash"), "bolt", "bolt")
	row.Groups = []string{"org/bolt/Buyers"}
	s.bring(people(row))

	s.view(func(r *store.Reader) {
		group, _ := r.GroupByName("org/bolt/Buyers")
		if u, _ := r.User(row.User.ID); group.Organization != boltID || !u.IsMember(group.ID) {
			t.Errorf("the group is %+v, and the user is in %v", group, u.Groups)
		}
	})
}

func TestImportedMoveEndsThePasswordForSites(t *testing.T) {
	s := importInto(withOrganizations(t))
	s.addSite()

	row := theirs(31, "uta", iam.UnusableHash)
	row.User.Email = "uta@acme.example"
	s.bring(people(ofCompany(row, "acme", "acme")))
	s.write(func(tx *store.Tx, m Meta) {
		changeSitePerson(tx, m, row.User.ID, func(p *iam.SitePerson) { p.Password.Hash = keptHash })
	})

	s.bring(people(ofCompany(row, "bolt", "bolt")))
	if got := s.account(row.User.ID).Organization; got != boltID {
		t.Fatalf("the account is in %v", got)
	}
	s.wantEndedAtSites(row.User.ID)
}

func TestImportSaysThatAMoveEndsThePassword(t *testing.T) {
	s := importInto(withOrganizations(t))
	row := theirs(31, "uta", "hash")
	row.User.Email = "uta@acme.example"
	s.bring(people(ofCompany(row, "acme", "acme")))

	move := people(ofCompany(row, "bolt", "bolt"))
	planned, err := DryRun(s.store, s.now, s.command(move))
	if err != nil || !slices.Contains(planned.Changes, iam.ImportLosesSignIn) {
		t.Errorf("the dry run counts %v: %v", planned.Changes, err)
	}

	_, done := s.bring(move)
	isSaid := func(n ImportNote) bool { return strings.HasSuffix(n.Reason, "These credentials end: Password") }
	for _, out := range []ImportOutcome{planned, done} {
		if !slices.ContainsFunc(out.Notes, isSaid) {
			t.Errorf("the notes are %+v", out.Notes)
		}
	}
}
