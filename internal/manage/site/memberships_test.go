package site

import (
	"fmt"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/loss"
	"github.com/keystone-auth/keystone/store"
)

func (v *voyage) carryFeed() {
	v.Helper()
	v.makeFeed()
	v.ship.Advance(v.ashore.Now() - v.ship.Now())
	if _, err := v.ship.follower().ImportFeed(v.Context(), operator, fsm.Origin{}, api.FeedRequest{Content: v.feeds[len(v.feeds)-1].Content}); err != nil {
		v.Fatal(err)
	}
}

func (v *voyage) wantAboard(user iam.ID, want string) {
	v.Helper()
	v.ship.view(func(r *store.Reader) {
		u, _ := r.User(user)
		subject := access.Resolve(r, u)
		decision := access.Admit(access.Moment{State: r, Now: v.ship.Now()}, access.Entry{User: u})
		if got := fmt.Sprint(decision, " ", subject.GroupNames()); got != want {
			v.Errorf("at the site: %s, want %s", got, want)
		}
	})
}

func TestSiteEndsMembershipsWithoutTheCenter(t *testing.T) {
	v := beginVoyage(t, 1, 2)
	officer, guest, watch := v.everybody[0], v.everybody[1], iam.NewID()
	end := v.ashore.Now().Add(time.Hour)
	v.ashore.do(&fsm.PutGroup{Group: iam.Group{ID: watch, Name: "watch", Parents: []iam.ID{v.crew}}})
	v.ashore.do(&fsm.ChangeMembers{Group: watch, Add: []iam.ID{officer}, Until: end})
	v.ashore.do(&fsm.ChangeMembers{Group: v.crew, Add: []iam.ID{guest}, Until: end})
	v.carryFeed()
	v.wantAboard(officer, "admitted [crew watch]")
	v.wantAboard(guest, "admitted [crew]")

	v.ship.Advance(end - v.ship.Now())
	v.wantAboard(officer, "admitted [crew]")
	v.wantAboard(guest, "user_expired [crew]")
	v.ship.do(&fsm.SignOutExpired{})
	v.ship.view(func(r *store.Reader) {
		if u, _ := r.User(officer); u.IsMember(watch) || len(r.ExpiredUsers(end+1, 1)) > 0 {
			t.Errorf("the site has not carried out the ends: %+v", u)
		}
	})
}

// The rows at the center are unchanged, but the site has not stored all of their fields.
func TestUpgradedSiteReadsAllRowsAgain(t *testing.T) {
	v := beginVoyage(t, 1, 1)
	var rows []iam.FedRow
	v.ship.view(func(r *store.Reader) { r.EachFedRow(func(row iam.FedRow) { rows = append(rows, row) }) })

	if _, err := v.ship.Store.Update(func(tx *store.Tx) error { // as if it had joined under the previous version
		for _, row := range rows {
			row.Commands = fsm.OldestVersion
			tx.PutFedRow(row)
		}
		tx.Meta.Needs = fsm.OldestVersion
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	wiki := iam.Client{ID: iam.NewID(), ClientID: "open-wiki", Name: "Wiki", Type: iam.Public, Active: true}
	wiki.AdmittedGroups = []iam.ID{v.crew}
	v.ashore.do(&fsm.CreateClient{Client: wiki})
	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	site.Clients = append(site.Clients, wiki.ID)
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})
	aboard := func() (c iam.Client, asksForAllRows bool) {
		l := link{Follower: v.ship.follower()}
		v.ship.view(func(r *store.Reader) { c, _ = r.Client(wiki.ID); l.center, _ = r.Center() })
		return c, l.nextPoll().List == nil
	}

	v.carryFeed()
	if _, err := v.ship.Store.Update(func(tx *store.Tx) error { // as if the site had not known this field
		c, _ := tx.Client(wiki.ID)
		c.AdmittedGroups = nil
		tx.PutClient(c)
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	if c, all := aboard(); !c.Active || len(c.AdmittedGroups) != 0 || all {
		t.Fatalf("before the upgrade the site has %+v, and asks for all rows: %v", c, all)
	}

	v.ship.do(&fsm.Activate{Version: fsm.Version()})
	if _, all := aboard(); !all {
		t.Error("the upgraded site does not ask its center for all rows")
	}

	v.carryFeed()
	if c, all := aboard(); len(c.AdmittedGroups) != 1 || all {
		t.Errorf("after the upgrade the site has the admitted groups %v, and asks for all rows: %v", c.AdmittedGroups, all)
	}
}

func TestFeedLeavesOutMembersOfADisabledProvider(t *testing.T) {
	v := beginVoyage(t, 1, 1)
	p := iam.Provider{
		ID:       iam.NewID(),
		Name:     "acme",
		Title:    "Acme",
		Kind:     iam.ProviderOIDC,
		Issuer:   "https://acme.example",
		ClientID: "keystone",
	}
	agency := iam.Group{ID: iam.NewID(), Name: "agency", Parents: []iam.ID{v.crew}, Provider: p.ID, ExternalID: "agency"}
	lena := iam.User{
		ID:           iam.NewID(),
		Username:     "lena",
		PasswordHash: v.newHash(),
		Active:       true,
		Groups:       []iam.ID{agency.ID},
	}
	v.ashore.do(&fsm.PutProvider{Provider: p})
	v.ashore.do(&fsm.PutGroup{Group: agency})
	if _, err := v.ashore.Propose(t.Context(), fsm.Origin{Actor: iam.ActorSystem}, &fsm.CreateUser{User: lena, Link: &iam.Link{User: lena.ID, Provider: p.ID, Subject: "l"}}); err != nil {
		t.Fatal(err)
	}
	v.carryFeed()
	v.wantAboard(lena.ID, "admitted [agency crew]")

	p.Disabled = true
	if err := v.ashore.Store.Fork(func(before *store.Store) error {
		v.ashore.do(&fsm.PutProvider{Provider: p})
		return before.View(func(was *store.Reader) error {
			v.ashore.view(func(is *store.Reader) {
				c := loss.Compare(was, is, []store.Change{{Row: p}})
				CompareSelections(c, was, is)
				if total := c.Count(t.Context()); total.People != 1 || total.Sites["ship7"] != 1 {
					t.Errorf("the loss is %+v", total)
				}
			})
			return nil
		})
	}); err != nil {
		t.Fatal(err)
	}
	v.carryFeed()
	v.wantAboard(lena.ID, "unknown_user []")
}
