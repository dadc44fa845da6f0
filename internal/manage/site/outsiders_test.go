package site

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestSiteAdmitsOutsiders(t *testing.T) {
	v := beginVoyage(t, 1, 2)

	var guest iam.User
	v.ashore.view(func(r *store.Reader) { guest, _ = r.User(v.everybody[0]) })
	guest.Outsider = true
	v.ashore.do(&fsm.UpdateUser{User: guest})

	portal := iam.Client{ID: iam.NewID(), ClientID: "portal", Name: "Portal", Type: iam.Public, Active: true}
	portal.AdmittedGroups = []iam.ID{v.crew}
	v.ashore.do(&fsm.CreateClient{Client: portal})

	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	site.Clients = append(site.Clients, portal.ID)
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})

	v.carryFeed()
	v.wantAboard(guest.ID, "admitted [crew]")
	v.ship.view(func(r *store.Reader) {
		u, _ := r.User(guest.ID)
		subject := access.Resolve(r, u)
		if !subject.Opens(access.ClientNamed(r, "portal")) || subject.Opens(new(iam.Client)) {
			t.Errorf("the outsider should have only the portal: %+v", u)
		}
	})
}

// Release 0.10.0 disables a row with a need that it does not know.
func TestRowOfAnOutsiderHasANeed(t *testing.T) {
	if needs := needsOf(iam.FeedChange{User: &iam.FedUser{Outsider: true}}); len(needs) != 1 {
		t.Errorf("the row needs %q", needs)
	}
}

func TestCenterKnowsThatAnOlderSiteDisablesOutsiders(t *testing.T) {
	v := beginVoyage(t, 1, 2)
	want := func(release string, notReady int, needsAttention bool) {
		t.Helper()
		_, err := v.ashore.Store.Update(func(tx *store.Tx) error {
			site, _ := tx.SiteByName("ship7")
			status := tx.SiteStatus(site.ID)
			status.Report.Format = iam.FleetFormat
			status.Report.Version = release
			tx.PutSiteStatus(status)

			shown := Describe(&tx.Reader, site, v.ashore.Now())
			warns := strings.Contains(strings.Join(shown.Warnings, " "), "Outsiders")
			if slices.Contains(shown.Attention, api.AttentionOlderRelease) != needsAttention || warns != needsAttention {
				t.Errorf("release %q: the center shows %q and %q", release, shown.Attention, shown.Warnings)
			}

			got, err := Readiness(&tx.Reader, site, v.ashore.Now(), iam.ID{}, 10)
			hasOtherReason := func(p api.UnreadyPerson) bool { return p.Reason != "older_release" || p.Advice == "" }
			if got.NotReady != notReady || slices.ContainsFunc(got.People, hasOtherReason) {
				t.Errorf("release %q: the readiness is %+v", release, got)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}

	v.carryFeed()
	want("0.10.0", 0, false)

	var guest iam.User
	v.ashore.view(func(r *store.Reader) { guest, _ = r.User(v.everybody[0]) })
	guest.Outsider = true
	v.ashore.do(&fsm.UpdateUser{User: guest})
	v.carryFeed()

	want("", 1, false)
	want("0.9.0", 1, true)
	want("0.10.0", 1, true)
	want("0.11.0", 0, false)
	want("1.0.0", 0, false)
}
