package accounts_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/test/testlogin"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

// withStaff returns a service whose n users are all in the organization acme, and have an address at acme.example.
func withStaff(t *testing.T, n int) (*teststate.State, *accounts.Service) {
	state, people := testlogin.New(t)
	acme := iam.Organization{ID: iam.NewID(), Name: "acme"}
	update(t, state, func(tx *store.Tx) {
		tx.PutOrganization(acme)
		tx.PutGroup(iam.Group{ID: acme.ID, Name: acme.GroupName(), Organization: acme.ID})
		for i := range n {
			name := fmt.Sprintf("u%06d", i)
			u := iam.User{ID: iam.NewID(), Username: name, Email: name + "@acme.example", Active: true}
			tx.PutUser(u.InOrganization(acme.ID))
		}
	})

	// A flush in the background would count as the work of a job.
	if err := state.Store.Flush(); err != nil {
		t.Fatal(err)
	}
	return state, accounts.New(people)
}

func update(t *testing.T, state *teststate.State, change func(*store.Tx)) {
	if _, err := state.Store.Update(func(tx *store.Tx) error { change(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}

// allocatedBy counts bytes, which grow with the rows that a job reads.
func allocatedBy(job func()) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	job()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// listAll returns the usernames of all pages. It calls between after each page.
func listAll(t *testing.T, s *accounts.Service, q accounts.UserQuery, between func(read int)) (names []string) {
	for {
		page, err := s.FindUsers(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}

		for _, u := range page.Users {
			names = append(names, u.Username)
		}
		if page.Next == nil {
			return names
		}

		q.After, q.Listing = page.Next, page.Listing
		between(len(names))
	}
}

func TestLongJobsGrowWithThePeople(t *testing.T) {
	list := func(q accounts.UserQuery) func(*accounts.Service) int {
		q.Most = 100
		return func(s *accounts.Service) int { return len(listAll(t, s, q, func(int) {})) }
	}

	dryRun := func(s *accounts.Service) (seen int) {
		p := iam.Provider{ID: iam.NewID(), Name: "acme", Kind: iam.ProviderOIDC, Domains: []string{"acme.example"}}
		p.Issuer = "https://login.acme.example"
		part := accounts.Part{DryRun: true, By: accounts.By{Permissions: iam.Permissions{All: true}}}
		for {
			done, err := s.HandOverDomains(t.Context(), p, part)
			if err != nil {
				t.Fatal(err)
			}

			seen += done.Changed + len(done.Skipped)
			if part.After = done.Next; done.Next.IsZero() {
				return seen
			}
		}
	}

	_, few := withStaff(t, 500)
	_, many := withStaff(t, 5000)
	for name, job := range map[string]func(*accounts.Service) int{
		"by name":         list(accounts.UserQuery{Order: store.UsersByName}),
		"by organization": list(accounts.UserQuery{Order: store.UsersByCreation, Organization: "acme"}),
		"by state":        list(accounts.UserQuery{Order: store.UsersByEmail, Descending: true, Active: new(true)}),
		"a dry run":       dryRun,
	} {
		if a, b := job(few), job(many); a != 500 || b != 5000 {
			t.Fatalf("%s has found %d and %d people", name, a, b)
		}

		growth := allocatedBy(func() { job(many) }) / allocatedBy(func() { job(few) })
		if t.Logf("%s: %.1f", name, growth); growth > 12 {
			t.Errorf("%s costs %.1f times as much for 10 times the people", name, growth)
		}
	}
}

func TestALongListFollowsChanges(t *testing.T) {
	state, s := withStaff(t, 100)
	edit := func(name string, change func(*iam.User)) {
		update(t, state, func(tx *store.Tx) {
			u, _ := tx.UserByUsername(name)
			change(&u)
			tx.Meta.Index++
			u.Version = tx.Meta.Index
			tx.PutUser(u)
		})
	}

	edit("u000090", func(u *iam.User) { u.Active = false })
	q := accounts.UserQuery{Order: store.UsersByUsername, Active: new(true), Most: 10}
	names := listAll(t, s, q, func(read int) {
		switch read {
		case 30:
			edit("u000050", func(u *iam.User) { u.Active = false })
		case 70:
			edit("u000090", func(u *iam.User) { u.Active = true })
			state.Advance(iam.Time(0).Add(time.Minute))
		}
	})

	isInOrder := slices.IsSorted(names) && len(slices.Compact(slices.Clone(names))) == len(names)
	if len(names) != 99 || !isInOrder || slices.Contains(names, "u000050") {
		t.Errorf("the list has %d users: %v", len(names), names)
	}
}

func TestACursorKeepsNoFilterOfAnotherQuery(t *testing.T) {
	_, s := withStaff(t, 30)
	q := accounts.UserQuery{Order: store.UsersByName, Most: 10}
	for range 2 {
		page, _ := s.FindUsers(t.Context(), q)
		q.After, q.Listing = page.Next, page.Listing
	}

	q.Organization = "beta"
	if page, err := s.FindUsers(t.Context(), q); err != nil || len(page.Users) > 0 {
		t.Errorf("another organization's list has %d users: %v", len(page.Users), err)
	}
}
