package accounts_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/test/testlogin"
	"github.com/keystone-auth/keystone/internal/text/search"
	"github.com/keystone-auth/keystone/store"
)

// TestFindUsers compares pages with a list that is filtered and sorted in the plain way, whether matches
// are sorted in memory or met on a walk.
func TestFindUsers(t *testing.T) {
	s, people := testlogin.New(t)
	random := rand.New(rand.NewPCG(1, 2))
	names := []string{"ann", "Ann", "ANNA", "bob", "\u212aelvin", "\u0130pek", "x_y", "Größe", "a b", ""}
	var all []iam.User
	var role iam.Role
	if err := s.Store.View(func(r *store.Reader) error { role, _ = r.RoleByName("user"); return nil }); err != nil || role.ID.IsZero() {
		t.Fatal("there is no role", err)
	}

	for n := range 200 {
		u := iam.User{
			ID:           iam.NewID(),
			Username:     fmt.Sprintf("u%d", random.IntN(1000)*1000+n),
			Email:        fmt.Sprintf("%d-%d@example.org", random.IntN(9), n),
			PasswordHash: "h",
			Profile:      iam.Profile{FirstName: names[random.IntN(len(names))], LastName: names[random.IntN(len(names))]},
			Active:       random.IntN(2) == 0,
		}
		if random.IntN(5) == 0 {
			u.DisplayName = "Ö" + u.LastName
		}
		if random.IntN(9) == 0 {
			u.Roles = []iam.ID{role.ID}
		}

		s.Advance(iam.Time(random.IntN(3)))
		s.Must(t, &fsm.CreateUser{User: u})
	}

	if err := s.Store.View(func(r *store.Reader) error { all = r.Users(iam.ID{}, 1000); return nil }); err != nil {
		t.Fatal(err)
	}

	yes, no := true, false
	orders := []store.UserOrder{store.UsersByCreation, store.UsersByUsername, store.UsersByEmail, store.UsersByName}
	for _, most := range []int{50_000, 10} {
		restore := accounts.SortAtMost(most)
		for _, q := range []accounts.UserQuery{
			{},
			{Search: "ann"},
			{Search: "kelvin"},
			{Search: "i\u0307pek"},
			{Search: "x_y"},
			{Search: "größe"},
			{Search: "n b"},
			{Search: "a b"},
			{Search: "%"},
			{Active: &yes},
			{Active: &no, Search: "bob"},
			{Locked: &yes},
			{Verified: &no},
			{Role: "user"},
			{Role: "user", Search: "ann"},
			{Role: "nope"},
		} {
			for _, order := range orders {
				q.Order, q.Descending, q.Most = order, random.IntN(2) == 0, 7
				compare(t, people, q, expected(all, q))
			}
		}

		restore()
	}
}

func expected(all []iam.User, q accounts.UserQuery) (ids []iam.ID) {
	var left []iam.User
	for _, u := range all {
		named := search.Matches(q.Search, u.Username, u.Email, u.DisplayName, u.FirstName, u.LastName)
		is := func(want *bool, got bool) bool { return want == nil || *want == got }
		if named && is(q.Active, u.Active) && is(q.Verified, u.Verified) && is(q.Locked, false) && (q.Role == "" || q.Role == "user" && len(u.Roles) > 0) {
			left = append(left, u)
		}
	}

	slices.SortFunc(left, func(a, b iam.User) int {
		if q.Descending {
			a, b = b, a
		}

		switch q.Order {
		case store.UsersByUsername:
			return cmp.Compare(iam.Fold(a.Username), iam.Fold(b.Username))
		case store.UsersByName:
			name := func(u iam.User) string { return search.Fold(cmp.Or(u.Name(), u.Username)) }
			return cmp.Or(cmp.Compare(name(a), name(b)), slices.Compare(a.ID[:], b.ID[:]))
		case store.UsersByEmail:
			return cmp.Compare(iam.Fold(a.Email), iam.Fold(b.Email))
		}
		return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), slices.Compare(a.ID[:], b.ID[:]))
	})

	for _, u := range left {
		ids = append(ids, u.ID)
	}
	return ids
}

func compare(t *testing.T, people *login.Service, q accounts.UserQuery, want []iam.ID) {
	t.Helper()
	for _, byCursor := range []bool{true, false} {
		var got []iam.ID
		q.After, q.Skip, q.Listing = nil, 0, iam.ID{}
		service := accounts.New(people)
		for pages := 0; ; pages++ {
			page, err := service.FindUsers(t.Context(), q)
			if err != nil || page.Total != len(want) || pages > len(want) {
				t.Fatalf("%+v: total %d, want %d, %v", q, page.Total, len(want), err)
			}

			for _, u := range page.Users {
				got = append(got, u.ID)
			}

			if page.Next == nil {
				break
			}

			if byCursor {
				q.After, q.Listing = page.Next, page.Listing
			} else {
				q.Skip += q.Most
			}
		}

		if !slices.Equal(got, want) {
			t.Errorf("%+v: %d users that are not the %d wanted in this order", q, len(got), len(want))
		}
	}
}
