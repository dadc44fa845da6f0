//go:build system

package ldap_test

import (
	"crypto/tls"
	"flag"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

var (
	crowd    = flag.Int("crowd", 20_000, "people who bind")
	mornings = flag.Int("mornings", 3, "measurements of first binds, each on a new cluster")
)

const crowdConnections = 12

// office is a cluster whose people each have a device password for one application.
type office struct {
	*testbench.Cluster
	app       testldap.App
	servers   []testldap.Server
	passwords []string
}

func startOffice(b *testing.B, c *testbench.Cluster) office {
	o := office{Cluster: c, app: testldap.App{Name: "bench"}}
	o.app.Secret = o.CreateApplication(api.CreateClientRequest{
		ClientID:      o.app.Name,
		ClientOptions: api.ClientOptions{Protocol: api.To("ldap")},
	})

	o.passwords = o.Fill(*crowd, o.app.Name)
	for _, n := range o.Nodes {
		o.servers = append(o.servers, testldap.Server{
			Address: n.LDAPS,
			TLS:     &tls.Config{RootCAs: o.Roots, ServerName: "127.0.0.1"},
		})
	}
	return o
}

// binds are those of the first so many people, over connections that are spread over the servers.
func (o office) binds(b *testing.B, people int, servers ...testldap.Server) *testbench.Crowd {
	requests := make([][]byte, people)
	for i := range requests {
		requests[i] = bind(o.app.Person(fill.Username(i+1)), o.passwords[i])
	}

	var senders []testbench.Sender
	for i := range crowdConnections {
		c := dial(b, servers[i%len(servers)], o.app)
		b.Cleanup(func() { c.Close() })
		senders = append(senders, func(person int) error {
			_, _, err := c.ask(requests[person])
			return err
		})
	}
	return testbench.NewCrowd(people, senders)
}

// BenchmarkCrowdOnThreeNodes begins as a morning after a power cut does: the nodes have just started, and everybody binds.
func BenchmarkCrowdOnThreeNodes(b *testing.B) {
	var answeredRates, auditedRates, laterRates, ratios, memory []float64
	for morning := range *mornings {
		o := startOffice(b, testbench.Start(b, 3, testbench.FixedMemory))
		peak, everybody := o.WatchMemory(), o.binds(b, *crowd, o.servers...)
		profiled := o.Profile(b)
		answered, audited := o.FirstSignIns(b, *crowd, func() { everybody.Send(b, *crowd) })
		profiled()
		first, later := float64(*crowd)/audited.Seconds(), bench.SpreadOf([]float64{everybody.Rate(b), everybody.Rate(b), everybody.Rate(b)}).Median
		answeredRates, auditedRates = append(answeredRates, float64(*crowd)/answered.Seconds()), append(auditedRates, first)
		laterRates, ratios = append(laterRates, later), append(ratios, first/later)

		if morning == 0 {
			what := testbench.Sprintf("LDAP binds of %d people", *crowd)
			o.CompareCrowds(b, testbench.AtLeast(0.5, "crowd-binds", what, "one person who binds again and again"), everybody, o.binds(b, 1, o.servers...))
		}

		memory = append(memory, peak())
		testbench.Check(b, o.Stop())
	}

	what := testbench.Sprintf("First LDAP binds of %d people after a start, until all nodes have the audit entries", *crowd)
	testbench.Run(b, testbench.AtLeast(0.5, "crowd-first-binds", what, "their later binds"), ratios,
		testbench.Sprintf("%.0f per second (baseline: %.0f). The clients got %.0f answers per second",
			bench.SpreadOf(auditedRates).Median, bench.SpreadOf(laterRates).Median, bench.SpreadOf(answeredRates).Median))

	testbench.Run(b, testbench.MemoryRow("crowd-binds-memory", "the LDAP binds"), memory, "")
}

func BenchmarkCrowdBesideSlapd(b *testing.B) {
	o := startOffice(b, testbench.Start(b, 1))
	ours, theirs := o.binds(b, *crowd, o.servers...), o.binds(b, *crowd, startSlapd(b, o.app, o.passwords))
	o.FirstSignIns(b, *crowd, func() { ours.Send(b, *crowd) })
	theirs.Send(b, *crowd)
	what := testbench.Sprintf("LDAP binds of %d people, on one node", *crowd)
	o.CompareCrowds(b, testbench.AtLeast(0.65, "crowd-binds-slapd", what, "OpenLDAP"), ours, theirs)

	old := startOffice(b, testbench.StartProgram(b, release.Last().Program(b), 1))
	before := old.binds(b, *crowd, old.servers...)
	old.FirstSignIns(b, *crowd, func() { before.Send(b, *crowd) })
	row := testbench.AtLeast(0.9, "crowd-binds-release", what, "release "+release.Last().Version)
	cost, oldCost := o.CompareReleases(b, row, old.Cluster, ours, before)
	faults := limits.Row{Name: "crowd-binds-faults", What: "Page faults for each LDAP bind", Target: 0.6}
	testbench.Run(b, faults, []float64{cost.Faults}, testbench.Sprintf("%s: %.2f", row.Against, oldCost.Faults))
}
