package site

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/store"
)

func TestFeedDuringAReviewHasAllLapses(t *testing.T) {
	const people = 1500
	org := testorg.New(t)
	crew := org.Group(iam.Group{Name: "crew"})
	app := org.Client(iam.Client{ClientID: "log"})
	ship := iam.Site{ID: iam.NewID(), Name: "ship", Groups: []iam.ID{crew.ID}, Clients: []iam.ID{app.ID}}
	if _, err := org.Store.Update(func(tx *store.Tx) error {
		tx.PutSite(ship)
		for n := range people {
			tx.PutUser(iam.User{ID: iam.NewID(), Username: fmt.Sprint("user", n), Active: true, Groups: ship.Groups})
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	app.AllowedGroups = []iam.ID{org.Group(iam.Group{Name: "others"}).ID}
	app = org.Client(app)
	app.AllowedGroups = nil
	org.Client(app)

	read := func() (lost []iam.LostApplication, pending bool) {
		org.Read(func(m access.Moment) {
			s, err := newSelection(m.State, ship)
			if err != nil {
				t.Fatal(err)
			}
			s.eachPerson(func(_ iam.ID, u *iam.FedUser) { lost = append(lost, u.Lapses.Applications...) }, func(iam.User) {})
			pending = m.State.HasReviewWork()
		})
		return lost, pending
	}
	first, pending := read()
	if !pending || len(first) != people {
		t.Fatalf("the review is pending: %t; the feed has %d lapses", pending, len(first))
	}
	for pending {
		org.Must(t, &fsm.ReviewSessions{})
		var later []iam.LostApplication
		if later, pending = read(); !reflect.DeepEqual(first, later) {
			t.Fatal("a step of the review has changed the feed")
		}
	}
}
