//go:build clusters

package sites_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const fourteenMonths = 425 * day

func (p *place) repairClock() {
	p.t.Helper()
	n := p.Nodes[0]
	n.Stop()
	p.offset.Store(0)

	if _, _, err := node.RecoverWith(n.Config(), node.Salvage{ClockOnly: true}); err != nil {
		p.t.Fatal(err)
	}

	n.Start()
	p.WaitReady()
}

func TestSitesOutlastAClockRepair(t *testing.T) {
	testcluster.InParallel(t)
	for _, where := range []string{"center", "site", "both"} {
		t.Run(where, func(t *testing.T) {
			f := startFleet(t, "ann", "disabled", "ended")
			expire := func(name string, in time.Duration) {
				must(f.admin().UpdateUser(t.Context(), name, api.UpdateUserRequest{ExpiresAt: api.To(new(time.Now().Add(in)))}))(t)
			}
			expire("ann", 60*day)
			s := f.startSite("ship", 1)
			key := must(s.admin().CreateAPIKey(t.Context(), client.KeyOwner{User: "ann"}, api.APIKeyRequest{Name: "script"}))(t)
			wrong := map[string][]*place{"center": {f.place}, "site": {s}, "both": {f.place, s}}[where]
			for _, p := range wrong {
				p.restartUnconfirmed(fourteenMonths)
				p.CreateUser("newcomer")
			}
			f.setActive("disabled", false)
			expire("ended", time.Duration(f.offset.Load())-100*day)
			if _, err := s.take(f.feed(s).Content); (err == nil) != (where == "both") {
				t.Errorf("a feed under the wrong clock: %v", err)
			}
			f.carryBack(s)
			for _, p := range wrong {
				p.repairClock()
			}

			testwait.Until(t, "the center does not sign out the ended account", func() (done bool) {
				noError(t, f.admin().ExportAudit(t.Context(), client.AuditQuery{Type: "user.expired"}, func([]byte) error { done = true; return nil }))
				return done
			})
			f.carry(s)
			if seen := f.carryBack(s); seen.PendingRevocations != 0 || time.Until(*seen.LastContact) > time.Minute {
				t.Errorf("%d revocations are pending, and the last contact was on %s", seen.PendingRevocations, seen.LastContact)
			}
			for name, want := range map[string]bool{"ann": true, "disabled": false, "ended": false} {
				for _, p := range []*place{f.place, s} {
					if _, err := p.signIn(name); (err == nil) != want {
						t.Errorf("%s signs in at the %s: %v", name, p.name, err)
					}
				}
			}
			if !s.active(key.Key) {
				t.Error("the API key at the site has ended")
			}
		})
	}
}
