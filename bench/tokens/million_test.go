//go:build system

package tokens_test

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// largeNode gives the token cache at least 2 GiB.
const largeNode = "KEYSTONE_MEMORY_MIB=20480"

// advisedMiB is what the load test advises for a million people on two processors.
const advisedMiB = 8320

func warmCrowd(b *testing.B, cluster *testbench.Cluster, people int) testbench.Load {
	c := startCompany(cluster)
	return c.warmChecks(b, c.signTokens(b, people))
}

func checkAmong(people int) string {
	return testbench.Sprintf("an introspection among %d people", people)
}

func (c *company) cacheMisses(b *testing.B) int {
	conn := &fasthttp.Client{TLSConfig: &tls.Config{RootCAs: c.Roots}}
	defer conn.CloseIdleConnections()

	_, metrics, err := conn.Get(nil, c.Nodes[0].URL+"/metrics")
	testbench.Check(b, err)
	_, value, _ := strings.Cut(string(metrics), "\nkeystone_view_misses_total ")
	var misses float64
	_, err = fmt.Sscan(value, &misses)
	testbench.Check(b, err)
	return int(misses)
}

// BenchmarkMillion needs several gigabytes of free memory. Nearly all of its time goes into preparing.
func BenchmarkMillion(b *testing.B) {
	const quickSignatures = "JWT_ALGORITHM=EdDSA" // this shortens only the preparation, because a warm check verifies no signature
	settings := []string{fmt.Sprint("KEYSTONE_MEMORY_MIB=", advisedMiB), "KEYSTONE_HASH_WORKERS=2", quickSignatures}
	people := 10 * *crowd

	c := startCompany(testbench.Start(b, 1, settings...))
	sessions := c.Fill(people, c.shop.ClientID)
	issued, _ := c.refreshAll(b, sessions[:1])
	tokens := c.SignTokensLike(issued[0], people)

	peak := c.WatchMemory()
	many := c.warmChecks(b, tokens)
	few := warmCrowd(b, testbench.Start(b, 1, settings...), *crowd)

	row := costRow(1.5, "million-introspect", checkAmong(people), testbench.Sprintf("one among %d", *crowd))
	before := c.cacheMisses(b)
	testbench.CompareCosts(b, row, many, few)
	if misses := c.cacheMisses(b) - before; misses > *crowd/100 {
		b.Errorf("%d checks missed the cache during the comparison", misses)
	}

	rand.Shuffle(people, func(i, j int) { sessions[i], sessions[j] = sessions[j], sessions[i] })
	_, rates := c.refreshAll(b, sessions[:people/50])
	memory := testbench.Sprintf("with %d MiB for the node", advisedMiB)
	what := testbench.Sprintf("Token refreshes among %d people, on one node", people)
	testbench.Run(b, testbench.WithoutTarget("million-refresh", what, "/s"), rates, memory)

	what = testbench.Sprintf("Highest private memory of a node during the introspections and refreshes of %d people", people)
	testbench.Run(b, testbench.WithoutTarget("million-memory", what, "MB"), []float64{peak()}, memory)
}

// BenchmarkSmallNode shows a node about three times as many people as fit into its cache.
func BenchmarkSmallNode(b *testing.B) {
	c := startCompany(testbench.Start(b, 1, "KEYSTONE_MEMORY_MIB=512"))
	tokens := c.signTokens(b, *crowd)
	peak := c.WatchMemory()
	c.checks(b, tokens, "").Crowd.Send(b, 2*len(tokens))
	row := testbench.MemoryRow("small-node-memory", testbench.Sprintf("the introspections of %d people, with 512 MiB", *crowd))
	testbench.Run(b, row, []float64{peak()}, "half of the 512 MiB is kept for hashing")
}

func BenchmarkCacheBesideEarlierRelease(b *testing.B) {
	earlier := release.Named("0.7.0") // the targets are gains over this release
	compare := func(target float64, name string, people int) {
		b.Run(name, func(b *testing.B) {
			ours := warmCrowd(b, testbench.Start(b, 1, largeNode), people)
			theirs := warmCrowd(b, testbench.StartProgram(b, earlier.Program(b), 1, largeNode), people)
			testbench.CompareCosts(b, costRow(target, name, checkAmong(people), "release "+earlier.Version), ours, theirs)
		})
	}

	compare(1.1, "crowd-introspect-release", *crowd)
	compare(0.5, "large-introspect-release", 3**crowd)
}
