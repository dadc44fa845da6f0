//go:build system

package tokens_test

import (
	"flag"
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

var (
	baselineProgram = flag.String("against", "", "the program of the last release; default: it is built")
	runs            = flag.Int("runs", 10, "of each program in BenchmarkCostBesideLastRelease")
)

// BenchmarkCostBesideLastRelease compares the processor time of three nodes. Password hashes are cheap here, because
// they would hide everything else that a sign-in does.
func BenchmarkCostBesideLastRelease(b *testing.B) {
	program := *baselineProgram
	if program == "" {
		program = release.Last().Program(b)
	}

	ours := startWorkload(b, testbench.Program(b))
	theirs := startWorkload(b, program)

	for _, m := range []struct {
		name, what string
		target     float64
		requests   int
	}{
		{"cost-refresh", "a refresh", 0.9, 2000},
		{"cost-sign-in", "a password sign-in", 1.05, 600},
		{"cost-introspect", "an introspection", 1.05, 30_000},
	} {
		b.Run(m.name, func(b *testing.B) {
			ourRun := runsOf(b, ours[m.name], m.requests)
			theirRun := runsOf(b, theirs[m.name], m.requests)

			defer ours[m.name].Cluster.Profile(b)()
			costs, ratios, err := harness.InTurns(*runs, ourRun, theirRun)
			testbench.Check(b, err)

			spread := bench.SpreadOf(ratios)
			detail := testbench.Sprintf("%.0f µs on all nodes (baseline: %.0f); the ratios lie between %.2f and %.2f",
				bench.SpreadOf(costs[0]).Median, bench.SpreadOf(costs[1]).Median, spread.Least, spread.Most)

			testbench.Record(b, limits.Row{
				Name:    m.name,
				What:    "Processor time for " + m.what + " on three nodes",
				Against: "release " + release.Last().Version,
				Unit:    "×",
				Target:  m.target,
			}, ratios, detail)
		})
	}
}

// startWorkload returns the requests of each row.
func startWorkload(b *testing.B, program string) map[string]testbench.Load {
	settings := append([]string{"KEYSTONE_NO_RATE_LIMIT=true"}, testprocess.CheapHashes...)
	c := startCompany(testbench.StartProgram(b, program, 3, settings...))

	const checked = 2000
	refreshers, tokens := c.refreshers(b, c.Fill(max(checked, *crowd/5), c.shop.ClientID))
	refreshers.Send(b, checked)

	var issued []string
	for _, token := range tokens {
		if token != "" {
			issued = append(issued, token)
		}
	}

	return map[string]testbench.Load{
		"cost-refresh":    {Cluster: c.Cluster, Crowd: refreshers},
		"cost-sign-in":    {Cluster: c.Cluster, Crowd: c.cheapSignIns(b)},
		"cost-introspect": c.warmChecks(b, issued),
	}
}

// cheapSignIns creates people whose hashes have the cluster's cost, unlike those that Fill adds.
func (c *company) cheapSignIns(b *testing.B) *testbench.Crowd {
	const people, atOnce = 500, 8
	name := func(person int) string { return fmt.Sprint("guest-", person) }

	var creators, senders []testbench.Sender
	for i := range atOnce {
		creators = append(creators, func(person int) error {
			user := api.CreateUserRequest{Username: name(person), Password: fill.Password, Groups: []string{testbench.Group}}
			_, err := c.Nodes[0].Operator.CreateUser(b.Context(), user)
			return err
		})

		node := c.connect(b, i%len(c.Nodes))
		senders = append(senders, func(person int) error {
			_, err := node.Login(b.Context(), api.TokenRequest{
				Username:     name(person),
				Password:     fill.Password,
				ClientID:     c.shop.ClientID,
				ClientSecret: c.shop.ClientSecret,
			})
			return err
		})
	}

	testbench.NewCrowd(people, creators).Send(b, people)
	return testbench.NewCrowd(people, senders)
}

// runsOf returns a function that sends one run of requests, and returns the microseconds of processor time that all
// nodes needed for each. It counts from the end of the previous run, because nodes write their files seconds later.
func runsOf(b *testing.B, load testbench.Load, requests int) func() (float64, error) {
	var last testbench.Usage
	run := func() (float64, error) {
		load.Crowd.Send(b, requests)

		before := last
		last = load.Cluster.Usage()
		return (last.Microseconds - before.Microseconds) * float64(len(load.Cluster.Nodes)) / float64(requests), nil
	}

	_, _ = run() // for the TLS handshakes and the caches
	return run
}
