//go:build clusters

package export_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/store"
)

func TestExportNamesWhatEndsOnlyInKeystone(t *testing.T) {
	end := iam.TimeOf(time.Date(2100, 3, 1, 0, 0, 0, 0, time.UTC))
	editor, team, provider := testsource.ID(12), testsource.ID(21), testsource.ID(31)
	changes := []func(*iam.User){
		func(u *iam.User) { u.ExpiresAt = end },
		func(u *iam.User) {
			u.Username = "zoe" // first by ID, last by name
			u.Roles = []iam.ID{editor}
			u.Memberships = []iam.MembershipTerms{{ID: editor, Until: end}}
		},
		func(u *iam.User) {
			u.Roles = []iam.ID{editor}
			u.Memberships = []iam.MembershipTerms{{ID: editor, Source: iam.SourceProvider, Provider: provider}}
		},
		func(u *iam.User) {
			u.Groups = []iam.ID{team}
			u.Memberships = []iam.MembershipTerms{{ID: team, Until: end}}
		},
		func(u *iam.User) { u.MustChangePassword = true },
		func(u *iam.User) { u.OwningDirectory = "office" },
	}
	s := testsource.NewState(t)
	s.Fill()
	s.Update(func(tx *store.Tx) {
		tx.PutSettings(iam.Settings{Registration: iam.RegistrationVerified, Accounts: iam.AccountRules{InactiveDays: 90}})
		tx.PutGroup(iam.Group{ID: team, Name: "Team", Roles: []iam.ID{editor}})
		tx.PutProvider(iam.Provider{ID: provider, Name: "acme"})
		tx.PutProvider(iam.Provider{ID: testsource.ID(32), Name: "office", Kind: iam.ProviderLDAP})
		tx.PutLink(iam.Link{User: testsource.SomeUser(3).ID, Provider: provider, Subject: "3"})
		tx.PutLink(iam.Link{User: testsource.SomeUser(6).ID, Provider: testsource.ID(32), Subject: "6"})
		for i, change := range changes {
			u := testsource.SomeUser(i + 1)
			change(&u)
			tx.PutUser(u)
		}
	})

	notes, err := s.Snapshot().UnusableElsewhere()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"without roles: user1 until 2100-03-01 00:00 UTC",
		"ended them: user3 has editor while the provider acme gives it",
		"leaves these out: zoe has editor until 2100-03-01 00:00 UTC",
		"user_roles: editor (user4 until 2100-03-01 00:00 UTC)",
		"temporary: user5",
		"ended them: user6",
		": KEYSTONE_INACTIVE_DAYS=90",
	} {
		if !slices.ContainsFunc(notes, func(note string) bool { return strings.HasSuffix(note, want) }) {
			t.Errorf("no note ends with %q:\n%s", want, strings.Join(notes, "\n"))
		}
	}
}

func TestExportNamesOverwrittenLimits(t *testing.T) {
	url := testpostgres.Database(t)
	s := testsource.NewState(t)
	s.Fill()
	expect := func(want ...export.OverwrittenLimits) {
		t.Helper()
		report, err := export.Run(t.Context(), url, s.Snapshot(), export.Options{Overwrite: true})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(report.OverwrittenLimits, want) {
			t.Errorf("the overwritten limits are %+v, want %+v", report.OverwrittenLimits, want)
		}
	}

	expect()
	testsource.Query(t, url, "UPDATE service_clients SET rate_limit_per_minute = 60, rate_limit_per_hour = 1000 WHERE client_id = 'old'")
	testsource.Query(t, url, "UPDATE service_clients SET rate_limit_per_hour = 5, id = gen_random_uuid() WHERE client_id = 'page'")
	expect(
		export.OverwrittenLimits{ClientID: "old", OldPerMinute: 60, OldPerHour: 1000},
		export.OverwrittenLimits{ClientID: "page", OldPerHour: 5},
	)
	expect()
}
