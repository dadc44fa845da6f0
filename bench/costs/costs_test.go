//go:build clusters

package costs_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/harness"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

var (
	people = flag.Int("people", 50_000, "in the large company, at least 5,000; the small one has a tenth")
	only   = flag.String("only", "", "regular expression for the names of the rows to measure")
	except = flag.String("except", "^$", "regular expression for the names of the rows to leave out")
)

const (
	// interactive is the most milliseconds that a request should need while somebody waits for it.
	interactive = 50

	repeats = 3
	// enough is the number of milliseconds after which a row is not repeated any more.
	enough = 1000
)

// cost is the processor time of a job in one company, in milliseconds.
type cost struct {
	first float64 // of the first time, which may fill a cache
	usual float64 // the median of the repeats
	size  int     // of the answer, in bytes
}

type result struct {
	name         string
	small, large cost
}

func BenchmarkCosts(b *testing.B) {
	if *people < 5000 {
		b.Fatal("-people must be at least 5000, because many rows use up a person")
	}

	chosen, err := regexp.Compile(*only)
	testbench.Check(b, err)

	leftOut, err := regexp.Compile(*except)
	testbench.Check(b, err)

	siteRequest := requestOfSite(b)
	small := startCompany(b, *people/10, siteRequest)
	large := startCompany(b, *people, siteRequest)

	var results []result
	for _, j := range jobs() {
		if !chosen.MatchString(j.name) || leftOut.MatchString(j.name) {
			continue
		}

		r := result{name: j.name}
		if r.small, err = small.measure(j); err == nil {
			r.large, err = large.measure(j)
		}

		if err != nil {
			fmt.Printf("FAILED: %s: %v\n", j.name, err) // the log of a benchmark is cut off after ten lines
			b.Fail()
			continue
		}

		results = append(results, r)
		if testing.Verbose() {
			fmt.Printf("%.1f ms, %.1f ms: %s\n", r.small.usual, r.large.usual, r.name)
		}
	}

	b.ReportMetric(0, "ns/op")
	testbench.Check(b, printTable(results))
}

func (c *company) measure(j job) (cost, error) {
	first, size, err := c.measureOnce(j)
	if err != nil || first > enough {
		return cost{first: first, usual: first, size: size}, err
	}

	var figures []float64
	for spent := 0.0; len(figures) < repeats && spent < enough; {
		figure, _, err := c.measureOnce(j)
		if err != nil {
			return cost{}, err
		}

		figures = append(figures, figure)
		spent += figure
	}
	return cost{first: first, usual: bench.SpreadOf(figures).Median, size: size}, nil
}

func (c *company) measureOnce(j job) (milliseconds float64, size int, err error) {
	do, err := j.prepare(c.newAttempt())
	if err != nil {
		return 0, 0, err
	}

	before := c.processorTime()
	size, own, err := do()
	used := c.processorTime() - before + own
	return used.Seconds() * 1000, size, err
}

func (c *company) processorTime() time.Duration {
	used, err := harness.ProcessorTime(c.node)
	c.check(err)
	return used
}

// printTable puts the rows first to which the larger company adds the most time.
func printTable(results []result) error {
	added := func(r result) float64 { return r.large.usual - r.small.usual }
	slices.SortFunc(results, func(a, b result) int { return cmp.Compare(added(b), added(a)) })

	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(table, "\nms for %d\tms for %d\tgrowth\tfirst time\tKB\t\t  operation\n", *people/10, *people)
	for _, r := range results {
		fmt.Fprintf(table, "%.1f\t%.1f\t%.1f\t%.1f\t%d\t%s\t  %s\n",
			r.small.usual, r.large.usual, r.growth(), r.large.first, r.large.size/1000, r.verdict(), r.name)
	}
	return table.Flush()
}

func (r result) growth() float64 { return r.large.usual / r.small.usual }

func (r result) verdict() string {
	var words []string
	if r.large.usual > interactive {
		words = append(words, "slow")
	}

	const noise = 3 // milliseconds
	if r.growth() > 2 && r.large.usual > noise {
		words = append(words, "grows")
	}
	return strings.Join(words, ", ")
}
