//go:build system

package tokens_test

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

const (
	overviewPeople = 10_000
	overviewRounds = 5
	handshakes     = 50 * overviewRounds // requests that open the connections, and leave equal rounds
)

// BenchmarkOverview is make bench. It needs no other program, and only a refusal or a wrong answer fails it.
func BenchmarkOverview(b *testing.B) {
	began := time.Now()
	c := startCompany(testbench.Start(b, 3, behindProxy))
	url := c.addWebsite(b)
	sessions := c.Fill(overviewPeople, c.shop.ClientID)
	cookies := c.proxied(b, url, "Cookie", c.FillCookies(overviewPeople, website))
	refreshes, tokens := c.refreshers(b, sessions)
	refreshes.Send(b, handshakes)
	anyToken := slices.Max(tokens) // the others get theirs when refreshes are measured
	c.handOutTokens(b, []string{anyToken})

	bare := c.forms(b, c.bare.IntrospectURL, "token="+anyToken, `"active":true`)
	grant := "grant_type=client_credentials&client_id=" + c.service.ClientID + "&client_secret=" + c.service.ClientSecret
	serviceTokens := c.forms(b, c.Nodes[0].URL+"/oauth2/token", grant, `"access_token"`)
	for _, senders := range []*testbench.Crowd{bare, serviceTokens} {
		senders.Send(b, handshakes)
	}

	table := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "request\tper second\trange\tbare handler\tratio")
	fmt.Fprintln(table, overviewLine(b, "refresh", everybodyOnce(refreshes), bare))
	checks := c.checks(b, tokens, "").Crowd
	checks.Send(b, handshakes)
	fmt.Fprintln(table, overviewLine(b, "first check", everybodyOnce(checks), bare))
	fmt.Fprintln(table, overviewLine(b, "warm check", checks.Rate, bare))
	bearers := c.proxiedTokens(b, url, tokens)
	fmt.Fprintln(table, overviewLine(b, "proxy's token", warmUp(b, bearers, overviewPeople).Crowd.Rate, bare))
	fmt.Fprintln(table, overviewLine(b, "cookie", warmUp(b, cookies, overviewPeople).Crowd.Rate, bare))
	fmt.Fprintln(table, overviewLine(b, "service token", serviceTokens.Rate, bare))
	fmt.Fprint(os.Stdout, testbench.Sprintf("\n%d people on three nodes with TLS, which share %d processors with the load generator:\n\n", overviewPeople, runtime.GOMAXPROCS(0)))
	testbench.Check(b, table.Flush())
	fmt.Fprintln(os.Stdout, "\nA check is an introspection. The first one for a person reads the database, and warm ones come from the node's cache.")
	fmt.Fprintf(os.Stdout, "Measured in %.0f seconds, without a refusal or a wrong answer.\n\n", time.Since(began).Seconds())
	b.ReportMetric(0, "ns/op")
}

// forms posts the same form again and again.
func (c *company) forms(b *testing.B, url, form, want string) *testbench.Crowd {
	return c.requests(b, 1, url, want, func(r *fasthttp.Request, _ int) {
		r.Header.SetMethod(fasthttp.MethodPost)
		r.Header.SetContentType("application/x-www-form-urlencoded")
		r.SetBodyString(form)
	}).Crowd
}

// everybodyOnce returns a round that is so short that nobody comes twice in all rounds, however fast the machine is.
func everybodyOnce(people *testbench.Crowd) func(*testing.B) float64 {
	const requests = (overviewPeople - handshakes) / overviewRounds
	return func(b *testing.B) float64 {
		began := time.Now()
		people.Send(b, requests)
		return requests / time.Since(began).Seconds()
	}
}

// overviewLine measures a kind of request and the bare handler in turn.
func overviewLine(b *testing.B, name string, round func(*testing.B) float64, bare *testbench.Crowd) string {
	var rates, bareRates, ratios []float64
	for i := range overviewRounds {
		rates = append(rates, round(b))
		bareRates = append(bareRates, bare.Rate(b))
		ratios = append(ratios, rates[i]/bareRates[i])
	}

	rate := bench.SpreadOf(rates)
	return testbench.Sprintf("%s\t%.0f\t%.0f–%.0f\t%.0f\t%.2f",
		name, rate.Median, rate.Least, rate.Most, bench.SpreadOf(bareRates).Median, bench.SpreadOf(ratios).Median)
}
