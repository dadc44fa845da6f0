//go:build system

package operation_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

// TestBench runs every scenario of the bench for a moment: each finds the cluster as it should be, gives no
// wrong answer, and leaves nothing behind.
func TestBench(t *testing.T) {
	c := testcluster.StartProvider(t)
	site := bench.Target{Admin: c.Nodes[0].Operator(), AdminIsSocket: true}
	for _, n := range c.Nodes {
		site.Nodes = append(site.Nodes, "http://"+n.Running().HTTP())
	}

	for _, s := range bench.Scenarios() {
		t.Run(s.Name, func(t *testing.T) {
			p := bench.Plan{
				Connections: 6,
				Duration:    time.Second,
				Rounds:      1,
				Tokens:      20,
				Users:       2,
				Seed:        1,
				Mix:         bench.Mix{bench.MixValid: 8, bench.MixRevoked: 1, bench.MixGarbage: 1},
			}

			r, err := bench.Run(t.Context(), site, s.Name, p, bench.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if s.Name == "failover" && r.Unusable == "" {
				t.Error("the report is usable, although no node failed")
			}
			if names := r.Names(); len(names) == 0 || names[0] == "" {
				t.Fatalf("operations %q were measured", names)
			}

			for _, o := range r.Rounds[0].Operations {
				if o.Requests == 0 || o.Errors+o.Wrong+o.Unsent > 0 {
					t.Errorf("%s: %d answers, %v", o.Name, o.Requests, o.Kinds)
				}
			}

			leftovers(t, site.Admin)
		})
	}
}

// TestBenchSize sends every kind of request. The verdict depends on the machine, so it is not checked.
func TestBenchSize(t *testing.T) {
	n := testcluster.StartWith(t, 1, testcluster.WithProtocols).Nodes[0]
	site := bench.Target{Admin: n.Operator(), Nodes: []string{"http://" + n.Running().HTTP()}}
	testldap.NewApp(t, site.Admin, "wiki", api.ClientOptions{}) // both wait until the node is ready for LDAP
	testldap.Of(n).Dial(t)
	d := bench.Demand{
		Logins:        1,
		Checks:        1,
		GatewayChecks: 1,
		Refreshes:     1,
		ServiceTokens: 1,
		LDAPBinds:     1,
		UpTo:          1,
		MaxP99:        10 * time.Second,
		MaxLoginP99:   10 * time.Second,
	}

	r, err := bench.Size(t.Context(), site, d, bench.Plan{
		Connections: 1,
		Duration:    100 * time.Millisecond,
		Users:       1,
		Exempt:      true,
	}, bench.Options{})
	if err != nil {
		t.Fatal(err)
	}

	first := r.Sizing.Steps[0]
	if len(first.Operations) != 6 || first.Nodes == nil || r.Sizing.SurvivesNodeDown || r.Sizing.Crowd.SignedIn != r.Sizing.Crowd.People {
		t.Errorf("%+v", r.Sizing)
	}

	for _, o := range first.Operations {
		if o.Requests != 1 {
			t.Errorf("%s: %d answers, %v", o.Name, o.Requests, o.Kinds)
		}
	}

	leftovers(t, site.Admin)
}

// TestBenchUnderFailure kills the leader under load: what fails is counted, no answer is wrong, and when the
// node is back everything is removed.
func TestBenchUnderFailure(t *testing.T) {
	c := testcluster.Start(t, 3)
	leader := c.Leader()
	site := bench.Target{Admin: c.Followers()[0].Operator(), AdminIsSocket: true}
	for _, n := range c.Nodes {
		site.Nodes = append(site.Nodes, "http://"+n.Running().HTTP())
	}

	p := bench.Plan{
		Connections: 6,
		Duration:    9 * time.Second,
		Rounds:      1,
		Tokens:      20,
		Users:       2,
		Seed:        1,
		Mix:         bench.Mix{bench.MixValid: 8, bench.MixRevoked: 1, bench.MixGarbage: 1},
	}

	r, err := bench.Run(t.Context(), site, "failover", p, bench.Options{StopNode: func(context.Context) error { leader.Stop(); return nil }})
	if err != nil {
		t.Fatal(err)
	}
	if n := r.Wrong(); n > 0 {
		t.Errorf("%d answers were wrong: %+v", n, r.Rounds[0].Operations)
	}
	if len(r.Stopped) != 1 || r.Stopped[0].Role != "leader" || r.Unusable != "" {
		t.Errorf("stopped: %+v, unusable: %q", r.Stopped, r.Unusable)
	}
	if names := strings.Join(r.Names(), " "); names != "introspect refresh" {
		t.Errorf("the operations are %s", names)
	}

	leftovers(t, site.Admin)
	leader.Start()
	c.WaitReady()
}

// leftovers looks for what a bench did not remove.
func leftovers(t *testing.T, admin *client.Client) {
	t.Helper()
	users, err := admin.Users(t.Context(), client.UserQuery{Search: "bench-", PerPage: 100})
	if err != nil || len(users.Users) > 0 {
		t.Errorf("%d users are left over, %v", len(users.Users), err)
	}

	clients, err := admin.Clients(t.Context(), client.ListQuery{Search: "bench-", PerPage: 100})
	if err != nil || len(clients.Clients) > 0 {
		t.Errorf("%d clients are left over, %v", len(clients.Clients), err)
	}
}
