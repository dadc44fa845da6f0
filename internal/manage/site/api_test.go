package site

import (
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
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
