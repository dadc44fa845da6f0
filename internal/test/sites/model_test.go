//go:build clusters

package sites_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// modelPerson is a fed person, with the reasons for which the model expects the center to refuse them.
type modelPerson struct {
	name      string
	directory bool
	refusals  map[string]bool
	tokens    api.TokenResponse // of a session at the site that must end with the next refusal
}

// modelReason is a lasting reason to refuse somebody, which can be set and lifted.
type modelReason struct {
	name          string
	directoryOnly bool
	everybody     bool // it holds for all directory accounts at once
	set           func(name string, on bool)
}

func lastingReasons(f fleet, c *company) []modelReason {
	t, ctx := f.t, f.t.Context()
	return []modelReason{
		{name: "disabled", set: func(name string, on bool) { f.setActive(name, !on) }},
		{name: "expired", set: func(name string, on bool) {
			end := time.Now().Add(300 * day)
			if on {
				end = time.Now().Add(-time.Minute)
			}
			must(f.admin().UpdateUser(ctx, name, api.UpdateUserRequest{ExpiresAt: api.To(&end)}))(t)
		}},
		{name: "locked", set: func(name string, on bool) {
			if on {
				must(f.admin().LockUser(ctx, name))(t)
			} else {
				must(f.admin().UnlockUser(ctx, name))(t)
			}
		}},
		{name: "left the directory", directoryOnly: true, set: func(name string, on bool) {
			c.set(name, "employeeType", map[bool]string{true: "former", false: "staff"}[on])
		}},
		{name: "directory disabled", directoryOnly: true, everybody: true, set: func(_ string, on bool) {
			must(f.admin().PatchProvider(ctx, "ldap", api.ProviderSettings{Enabled: api.To(!on)}))(t)
		}},
		{
			name: "ashore",
			set:  func(name string, on bool) { f.setCrew(name, !on) },
		}, // the one reason for which only the site refuses
	}
}

// TestSiteAdmitsNobodyWhomTheCenterRefuses sets and lifts lasting reasons at random. After each feed, everybody tries to sign in at
// both clusters. The site must refuse whomever the center refuses, and admit everybody else who is selected.
func TestSiteAdmitsNobodyWhomTheCenterRefuses(t *testing.T) {
	t.Parallel()
	const feeds = 25
	c, random := startCompany(t, datesPasswords), rand.New(rand.NewPCG(47, 1))
	f := c.startFleet(day)
	s := f.startSite("ship7", 1, func(n *node.Config) { n.Settings.Lockout.Attempts = 0 })
	var people []*modelPerson
	for i := range 4 {
		p := &modelPerson{name: fmt.Sprint("sailor", i), directory: i%2 == 0, refusals: map[string]bool{}}
		if people = append(people, p); p.directory {
			c.employ(f, p.name)
			f.setCrew(p.name, true)
			f.signInAndOut(p.name, testcluster.Password)
		} else {
			f.hire(p.name)
		}
	}

	reasons, decided := lastingReasons(f, c), map[string]bool{}
	var history []string
	for range feeds {
		for range 2 {
			history = append(history, changeAtRandom(random, reasons, people))
		}

		f.carry(s)
		for _, p := range people {
			if problem := p.compare(f, s); problem != "" {
				t.Fatalf("%s, with %v: %s. After:\n%s", p.name, p.refusals, problem, strings.Join(history, "\n"))
			}
			for reason := range p.refusals {
				decided[reason] = decided[reason] || len(p.refusals) == 1
			}
		}
	}

	for _, reason := range reasons {
		if !decided[reason.name] {
			t.Errorf("nobody was refused only for %q", reason.name)
		}
	}
}

// changeAtRandom lifts one of a person's reasons, or mostly sets one if they have none.
func changeAtRandom(random *rand.Rand, reasons []modelReason, people []*modelPerson) string {
	for {
		p, reason := people[random.IntN(len(people))], reasons[random.IntN(len(reasons))]
		on := !p.refusals[reason.name]
		if (reason.directoryOnly && !p.directory) || (on && random.IntN(2+8*len(p.refusals)) > 0) {
			continue
		}

		reason.set(p.name, on)
		for _, other := range people {
			if other != p && (!reason.everybody || !other.directory) {
				continue
			}
			if delete(other.refusals, reason.name); on {
				other.refusals[reason.name] = true
			}
		}
		return fmt.Sprintf("%s %s: %v", p.name, reason.name, on)
	}
}

func (p *modelPerson) compare(f fleet, s *place) (problem string) {
	earlierWorks := p.tokens.AccessToken != "" && s.active(p.tokens.AccessToken)
	tokens, atSite := s.signIn(p.name)
	ashore, atCenter := f.signIn(p.name)
	if p.tokens = tokens; atCenter == nil { // a session would make the center ask the directory for its own sake
		noError(f.t, f.node().Client().WithToken(ashore.AccessToken).SignOut(f.t.Context()))
	}

	onlyAshore := len(p.refusals) == 1 && p.refusals["ashore"]
	switch {
	case atCenter != nil && (atSite == nil || earlierWorks):
		return fmt.Sprintf("the site admits them, and the center says %s", client.CodeOf(atCenter))
	case (atCenter == nil) != (len(p.refusals) == 0 || onlyAshore):
		return fmt.Sprintf("the center differs from the model: %v", atCenter)
	case (atSite == nil) != (len(p.refusals) == 0):
		return fmt.Sprintf("the site differs from the model: %v", atSite)
	case atSite == nil && !s.active(tokens.AccessToken):
		return "their new token does not work"
	}
	return ""
}
