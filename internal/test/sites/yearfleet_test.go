//go:build clusters

package sites_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// ship is what the year needs of a site, whichever release it runs.
type ship struct {
	name             string
	operator, public func() *client.Client
}

func shipOf(p *place) ship {
	return ship{p.name, p.admin, func() *client.Client { return p.node().Client() }}
}

func startReleasedShip(t *testing.T, name string, aboard release.Release) ship {
	t.Helper()
	n := testprocess.Serve(t, testprocess.Config{
		Program: aboard.Program(t),
		Env:     []string{"KEYSTONE_PUBLIC_URL=https://" + name + ".auth.example.com", "KEYSTONE_NO_RATE_LIMIT=true"},
	})
	must(n.Operator.CreateUser(t.Context(), api.CreateUserRequest{
		Username: name + "-admin",
		Email:    name + "@example.org",
		Password: testcluster.Password,
		Roles:    []string{"admin"},
	}))(t)
	return ship{name, func() *client.Client { return n.Operator }, func() *client.Client { return n.Public }}
}

// yearLength is how far in the past the test clocks begin. They end at the present, where the released program is all along.
const yearLength = 360 * day

// voyage is a center with a company directory and three ships.
type voyage struct {
	fleet
	directory      *company
	linked, byFile *place
	old            ship
}

func startVoyage(t *testing.T, onShip9 release.Release, people ...string) *voyage {
	t.Helper()
	v := &voyage{directory: startCompany(t, ""), old: startReleasedShip(t, "ship9", onShip9)}
	for _, name := range people {
		v.directory.add(personDN(name), "objectClass", "inetOrgPerson", "cn", name, "sn", name, "mail", name+"@example.org", "userPassword", testcluster.Password)
	}
	lastYear := func(c *node.Config) {
		now := c.Now
		c.Now = func() iam.Time { return now().Add(-yearLength) }
	}
	v.fleet = fleet{startPlace(t, "center", centerURL, 1, lastYear, func(c *node.Config) {
		c.Outbound.Roots, c.DirectoryEvery = v.directory.roots, 200*time.Millisecond
	})}
	v.linked, v.byFile = startPlace(t, "ship7", shipURL, 1, lastYear), startPlace(t, "ship8", "https://ship8.auth.example.com", 1, lastYear)

	values := map[string]string{"DIRECTORY": v.directory.address}
	for _, s := range v.ships() {
		values[strings.ToUpper(s.name)] = must(s.operator().RequestEnrollment(t.Context()))(t).Request
	}
	var file any
	var request api.ApplyRequest
	text := os.Expand(string(must(os.ReadFile("testdata/fleet.yaml"))(t)), func(name string) string { return fmt.Sprintf("%q", values[name]) })
	must(0, yaml.Unmarshal([]byte(text), &file))(t)
	must(0, json.Unmarshal(must(json.Marshal(file))(t), &request.Configuration))(t)
	must(v.admin().Apply(t.Context(), request))(t)

	for _, s := range v.ships() {
		feed := must(v.admin().SiteFeed(t.Context(), s.name))(t)
		must(s.operator().ImportFeed(t.Context(), api.FeedRequest{
			Content:     feed.Content,
			Fingerprint: feed.Fingerprint,
			Offline:     true,
		}))(t)
	}
	return v
}

func (v *voyage) ships() []ship { return []ship{shipOf(v.linked), shipOf(v.byFile), v.old} }

// sailTo sets all test clocks to a day of the year.
func (v *voyage) sailTo(number int) {
	v.t.Helper()
	v.t.Logf("day %d", number)

	for _, p := range []*place{v.linked, v.byFile, v.place} {
		p.Nodes[0].Stop()
		p.offset.Store(int64(time.Duration(number) * day))
	}

	for _, p := range []*place{v.place, v.linked, v.byFile} {
		p.Nodes[0].Start()
	}

	for _, p := range []*place{v.place, v.linked, v.byFile} {
		p.WaitReady()
		p.confirmDate()
	}
}

// callAtPort carries a feed to each ship, and a report back.
func (v *voyage) callAtPort(ships ...ship) {
	v.t.Helper()
	ctx := v.t.Context()
	for _, s := range ships {
		must(s.operator().ImportFeed(ctx, api.FeedRequest{Content: must(v.admin().SiteFeed(ctx, s.name))(v.t).Content}))(v.t)
		seen := must(v.admin().ImportSiteReport(ctx, must(s.operator().SiteReport(ctx))(v.t).Content))(v.t)
		if seen.PendingRevocations != 0 {
			v.t.Errorf("%s has %d pending revocations after a feed and its report", s.name, seen.PendingRevocations)
		}
	}
}

// expectAboard checks that exactly these people, of all who ever sail, can sign in on a ship with their password.
func (v *voyage) expectAboard(s ship, want ...string) {
	v.t.Helper()
	ctx := v.t.Context()
	if s.name == v.linked.name { // it follows within seconds. Trying passwords meanwhile would lock the accounts.
		testwait.Poll(v.t, "the linked ship does not follow the center", func() error {
			for _, name := range everybodyAtSea {
				if u, err := s.operator().User(ctx, name); (err == nil && u.IsActive && !u.Blocked) != slices.Contains(want, name) {
					return fmt.Errorf("%s is not as expected", name)
				}
			}

			if status := v.linked.status(); status.State != api.FeedValid {
				return fmt.Errorf("its feed is %s: %s", status.State, status.LinkProblem)
			}
			return nil
		})
	}

	for _, name := range everybodyAtSea {
		if _, err := s.public().Login(ctx, api.TokenRequest{Username: name, Password: testcluster.Password}); (err == nil) != slices.Contains(want, name) {
			u, missing := s.operator().User(ctx, name)
			known, _ := v.admin().UserSites(ctx, name)
			v.t.Errorf("only %q may sign in on %s, and %s gets the result %v. The ship has %q (%v), and the center knows %+v", want, s.name, name, err, u.Groups, missing, known)
		}
	}
}

func (v *voyage) muster(group string, add []string, remove ...string) {
	v.t.Helper()
	must(v.admin().ChangeMembers(v.t.Context(), group, api.MembersRequest{Add: add, Remove: remove}))(v.t)
}
