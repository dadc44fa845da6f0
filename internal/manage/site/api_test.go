package site

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func tradingAPI() iam.Client {
	c := iam.Client{ID: iam.NewID(), ClientID: "trades", Name: "Trades", Type: iam.Confidential, Active: true}
	c.Protocol, c.Audiences, c.SecretDigest = iam.ProtocolAPI, []string{"https://trades.example"}, make([]byte, 32)
	c.Claims = []iam.Claim{{Name: "limit", From: "attributes.limit"}}
	return c
}

// An older site would take an API for an LDAP or RADIUS client.
func TestSiteOfAnOlderReleaseReadsNoAPI(t *testing.T) {
	api := tradingAPI()
	row := rowOf(iam.FeedChange{Kind: iam.FedKindClient, ID: api.ID, Client: &iam.FedClient{Client: api}})

	row.API = nil // as such a site reads the row
	if read, err := changeOf(store.Encode(&row)); err != nil || !read.Removes() {
		t.Errorf("the row is read as %+v, %v", read.Client, err)
	}
}

func TestSiteGetsAnAPI(t *testing.T) {
	v := beginVoyage(t, 1, 1)

	api := tradingAPI()
	v.ashore.do(&fsm.CreateClient{Client: api})
	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	site.Clients = append(site.Clients, api.ID)
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})

	v.carryFeed()
	v.ship.view(func(r *store.Reader) {
		if all := access.APIs(r); len(all) != 1 || !all[0].Active || len(all[0].Claims) != 1 {
			t.Errorf("the site has the APIs %+v", all)
		}
	})
}

func TestSiteEnablesPlaceholdersOnceItsClusterKnowsThem(t *testing.T) {
	v := beginVoyage(t, 1, 1)
	_, err := v.ship.Store.Update(func(tx *store.Tx) error { tx.Meta.Needs = fsm.OldestVersion; return nil })
	if err != nil {
		t.Fatal(err)
	}

	api := tradingAPI()
	api.Routes = iam.ParseRoutes([]string{"GET /trades/{id}"})
	api.SelfServiceKeys = []string{iam.KeysByPeople}
	v.ashore.do(&fsm.CreateClient{Client: api})
	var site iam.Site
	v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
	site.Clients = append(site.Clients, api.ID)
	v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})

	want := func(isActive bool, format uint64) {
		t.Helper()
		v.carryFeed()
		v.ship.view(func(r *store.Reader) {
			fed, exists := r.Client(api.ID)
			if knowsMakers := len(fed.SelfServiceKeys) > 0; knowsMakers != isActive {
				t.Errorf("the site knows who may create keys: %t", knowsMakers)
			}

			announced := readReport(r, iam.Center{}, iam.AuditPosition{}, 0).Report.Format
			if !exists || fed.Active != isActive || announced != format {
				t.Errorf("the site has the API: %t, enabled: %t, and announces format %d", exists, fed.Active, announced)
			}
		})
	}

	want(false, iam.FleetFormat)
	v.ship.do(&fsm.Activate{Version: fsm.Version()})
	want(true, iam.PlaceholderFormat)
}

func TestCenterNamesWhatAnOlderSiteLeavesOut(t *testing.T) {
	plain, routed := tradingAPI(), tradingAPI()
	routed.ClientID, routed.Audiences = "orders", []string{"urn:orders"}
	routed.Routes = iam.ParseRoutes([]string{"GET /orders/{id}"})
	site := iam.Site{ID: iam.NewID(), Name: "ship7", Clients: []iam.ID{plain.ID, routed.ID}}

	_, err := teststate.New(t).Store.Update(func(tx *store.Tx) error {
		tx.PutClient(plain)
		tx.PutClient(routed)
		tx.PutSite(site)

		for _, c := range []struct {
			format            uint64
			release, disabled string
			doubts            int
		}{
			{iam.FleetFormat, "0.11.0", "orders trades", 0},
			{iam.FleetFormat, "0.12.0", "orders", 0},
			{iam.FleetFormat, "0.13.0", "orders", 0}, // before its switch
			{iam.FleetFormat, "", "orders", 1},
			{iam.PlaceholderFormat, "", "", 0},
		} {
			tx.PutSiteStatus(iam.SiteStatus{Site: site.ID, Report: iam.SiteReport{Format: c.format, Version: c.release}})
			fleet := NewFleet(&tx.Reader, iam.Now())
			disabled := slices.Sorted(maps.Keys(fleet.disabledClients(site)))
			if strings.Join(disabled, " ") != c.disabled || len(fleet.warnings(site)) != len(disabled)+c.doubts {
				t.Errorf("%+v: the center warns %q", c, fleet.warnings(site))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
