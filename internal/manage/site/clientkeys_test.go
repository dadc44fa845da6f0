package site

import (
	"bytes"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestKeysAtASiteOutlastARemovedRedirectURI(t *testing.T) {
	both := []string{"https://a.example" + iam.ProxyCallback, "https://b.example" + iam.ProxyCallback}
	setURIs := func(uris []string) func(*voyage) {
		return func(v *voyage) {
			var wiki iam.Client
			v.ashore.view(func(r *store.Reader) { wiki, _ = r.ClientByClientID("wiki") })
			wiki.RedirectURIs = uris
			v.ashore.do(&fsm.UpdateClient{Client: wiki})
		}
	}

	remove, undo := setURIs(both[:1]), setURIs(both)
	revoke := func(v *voyage) { v.ashore.do(&fsm.RevokeIssued{Client: "wiki"}) }
	type steps []func(*voyage)
	for name, c := range map[string]struct {
		betweenFeeds steps
		ends         bool
	}{
		"removed":           {steps{remove}, false},
		"removed and back":  {steps{remove, undo}, false},
		"revoked before":    {steps{revoke, remove}, true},
		"revoked afterward": {steps{remove, revoke}, true},
	} {
		t.Run(name, func(t *testing.T) {
			v := beginVoyage(t, 1, 1)
			wiki := iam.Client{ID: iam.NewID(), ClientID: "wiki", Name: "Wiki", Type: iam.Public, Active: true}
			wiki.RedirectURIs = both
			v.ashore.do(&fsm.CreateClient{Client: wiki})

			var site iam.Site
			v.ashore.view(func(r *store.Reader) { site, _ = r.SiteByName("ship7") })
			site.Clients = append(site.Clients, wiki.ID)
			v.ashore.do(&fsm.PutSite{Site: site, IfVersion: site.Version})
			v.carryFeed()

			key := iam.APIKey{ID: iam.NewID(), Owner: v.everybody[0], ClientID: "wiki", Name: "script"}
			key.Digest = bytes.Repeat([]byte{7}, 32)
			v.ship.do(&fsm.CreateAPIKey{Key: key, Days: 30})

			for _, step := range c.betweenFeeds {
				step(v)
			}
			v.carryFeed()

			v.ship.view(func(r *store.Reader) {
				stored, exists := r.APIKey(key.ID)
				if ends := !exists || access.APIKeyEnded(access.Moment{State: r, Now: v.ship.Now()}, stored); ends != c.ends {
					t.Errorf("the key has ended: %t", ends)
				}
				if client, _ := r.Client(wiki.ID); client.SessionsFrom < stored.Index {
					t.Error("the sessions go on")
				}
			})
		})
	}
}
