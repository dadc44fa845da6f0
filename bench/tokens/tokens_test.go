//go:build system

package tokens_test

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

var crowd = flag.Int("crowd", 100_000, "people, each of whom has a session")

const (
	connections     = 64
	writesPerSecond = 50
	bareHandler     = "a bare TLS handler"
)

var duringWrites = fmt.Sprintf(", during %d writes per second", writesPerSecond)

// company has people who sign in to a shop, and a service that introspects their tokens. The service has an access rule of its own.
type company struct {
	*testbench.Cluster
	shop    bench.Target // all nodes
	service bench.Target // the first node
	bare    bench.Target // gets the same requests as service
}

func startCompany(cluster *testbench.Cluster) *company {
	c := &company{Cluster: cluster}
	application := func(id string) bench.Target {
		return bench.Target{
			Roots:        c.Roots,
			ClientID:     id,
			ClientSecret: c.CreateApplication(api.CreateClientRequest{ClientID: id}),
		}
	}

	c.shop, c.service = application("shop"), application("orders")
	for _, n := range c.Nodes {
		c.shop.Nodes = append(c.shop.Nodes, n.URL)
	}
	return c
}

// handOutTokens gives the tokens to the service, and starts its baseline.
func (c *company) handOutTokens(b *testing.B, tokens []string) {
	rand.Shuffle(len(tokens), func(i, j int) { tokens[i], tokens[j] = tokens[j], tokens[i] })
	c.service.Nodes, c.service.Tokens, c.service.Turn = c.shop.Nodes[:1], tokens, new(bench.Turn)
	c.bare = c.service
	c.bare.Turn, c.bare.IntrospectURL = new(bench.Turn), fmt.Sprintf("%s/introspect/%d", c.StartBare(), c.answerSize(b))
}

func BenchmarkCrowdOnOneNode(b *testing.B) {
	c := startCompany(testbench.Start(b, 1))
	tokens, _ := c.refreshAll(b, c.Fill(*crowd, c.shop.ClientID))
	c.handOutTokens(b, tokens)
	c.firstChecks(b)
	what := testbench.Sprintf("Introspections for %d people on one node", *crowd)
	c.compareIntrospection(b, testbench.AtLeast(0.8, "crowd-introspect-calm", what+", without writes", bareHandler), c.introspectCalmly)
	c.compareIntrospection(b, testbench.AtLeast(0.6, "crowd-introspect-one", what+duringWrites, bareHandler), c.introspectDuringWrites)
}

func BenchmarkCrowd(b *testing.B) {
	c := startCompany(testbench.Start(b, 3, testbench.FixedMemory))
	sessions := c.Fill(*crowd, c.shop.ClientID)
	peak := c.WatchMemory()
	tokens, rates := c.refreshAll(b, sessions)
	testbench.Run(b, testbench.WithoutTarget("crowd-refresh", testbench.Sprintf("Token refreshes of %d people", *crowd), "/s"), rates, "")
	c.handOutTokens(b, tokens)

	if rates := c.firstChecks(b); len(rates) > 0 {
		testbench.Run(b, testbench.WithoutTarget("crowd-first-introspect", "Introspections of people whom the node has not checked before", "/s"), rates, "")
	}

	// The writes of three nodes take much of the processors that they share, so this row has no target.
	row := testbench.WithoutTarget("crowd-introspect", testbench.Sprintf("Introspections for %d people", *crowd)+duringWrites, "×")
	row.Against = bareHandler
	c.compareIntrospection(b, row, c.introspectDuringWrites)
	b.Run("crowd-latency", c.latency)
	testbench.Run(b, testbench.MemoryRow("crowd-tokens-memory", testbench.Sprintf("the refreshes and introspections of %d people", *crowd)), []float64{peak()}, "")
	b.Run("crowd-service-token", c.serviceTokens)
	b.Run("crowd-login", c.logins)
	b.Run("crowd-disable", c.disable)
}

func (c *company) connect(b *testing.B, node int) *client.Client {
	conn, err := client.NewTrusting(c.Nodes[node].URL, c.Roots)
	testbench.Check(b, err)
	b.Cleanup(conn.Close)
	return conn
}

// refreshers returns people who refresh their sessions, and the access tokens that they will get.
func (c *company) refreshers(b *testing.B, sessions []string) (*testbench.Crowd, []string) {
	tokens := make([]string, len(sessions))
	var senders []testbench.Sender
	for i := range connections {
		node := c.connect(b, i%len(c.Nodes))
		senders = append(senders, func(person int) error {
			got, err := node.Refresh(b.Context(), api.RefreshRequest{
				RefreshToken: sessions[person],
				ClientID:     c.shop.ClientID,
				ClientSecret: c.shop.ClientSecret,
			})

			tokens[person] = got.AccessToken
			sessions[person] = got.RefreshToken
			return err
		})
	}
	return testbench.NewCrowd(len(sessions), senders), tokens
}

// refreshAll measures a refresh of each session, a tenth of them in each round, and returns the access tokens.
func (c *company) refreshAll(b *testing.B, sessions []string) (tokens []string, rates []float64) {
	everybody, tokens := c.refreshers(b, sessions)
	for left := len(sessions); left > 0; {
		some, began := min(left, (len(sessions)+9)/10), time.Now()
		everybody.Send(b, some)
		left, rates = left-some, append(rates, float64(some)/time.Since(began).Seconds())
	}
	return tokens, rates
}

// answerSize returns the bytes of an answer to an introspection, with its headers.
func (c *company) answerSize(b *testing.B) int {
	r, err := http.NewRequestWithContext(b.Context(), http.MethodPost, c.Nodes[0].URL+"/api/v1/auth/introspect", strings.NewReader("token="+c.service.Tokens[0]))
	testbench.Check(b, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.SetBasicAuth(c.service.ClientID, c.service.ClientSecret)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: c.Roots}}
	defer transport.CloseIdleConnections()

	answer, err := transport.RoundTrip(r)
	testbench.Check(b, err)
	defer answer.Body.Close()

	whole, err := httputil.DumpResponse(answer, true)
	testbench.Check(b, err)
	return len(whole)
}

// plan is one round. The TLS handshakes are over when its warm-up ends.
func plan() bench.Plan {
	return bench.Plan{
		Connections: connections,
		Warmup:      200 * time.Millisecond,
		Duration:    testbench.Round,
		Rounds:      1,
		Seed:        rand.Uint64(),
	}
}

// measure ends the benchmark if any request fails or gets a wrong answer.
func measure(b *testing.B, target bench.Target, scenario string, p bench.Plan) bench.Operation {
	report, err := bench.Run(b.Context(), target, scenario, p, bench.Options{})
	testbench.Check(b, err)
	o := report.Rounds[0].Operations[0]
	if o.Requests == 0 || o.Errors+o.Wrong+o.Unsent > 0 {
		b.Fatalf("%s: %d good answers, %d requests not sent, failures: %v", scenario, o.Requests, o.Unsent, o.Kinds)
	}
	return o
}

// firstChecks shows each token to the node once. The round in which the tokens begin to repeat does not count.
func (c *company) firstChecks(b *testing.B) (rates []float64) {
	for {
		rate := measure(b, c.service, "introspect", plan()).PerSecond
		if c.service.Turn.Asked() >= *crowd {
			return rates
		}
		rates = append(rates, rate)
	}
}

// introspectDuringWrites changes random people meanwhile, on a fixed schedule. Each change outdates what the nodes have cached.
func (c *company) introspectDuringWrites(b *testing.B, p bench.Plan) bench.Operation {
	ctx, stop := context.WithCancel(b.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer stop()

	writing.Go(func() {
		for due := time.Now(); ctx.Err() == nil; time.Sleep(time.Until(due)) {
			due = due.Add(time.Second / writesPerSecond)
			writing.Go(func() {
				change := api.UpdateUserRequest{ProfileChange: api.ProfileChange{LastName: new(fmt.Sprint("Name ", rand.Uint32()))}}
				if _, err := c.Nodes[rand.N(len(c.Nodes))].Operator.UpdateUser(b.Context(), fill.Username(1+rand.N(*crowd)), change); err != nil {
					b.Error(err)
				}
			})
		}
	})
	return measure(b, c.service, "introspect", p)
}

func (c *company) introspectCalmly(b *testing.B, p bench.Plan) bench.Operation {
	return measure(b, c.service, "introspect", p)
}

func (c *company) compareIntrospection(b *testing.B, row limits.Row, round func(*testing.B, bench.Plan) bench.Operation) {
	b.Run(row.Name, func(b *testing.B) {
		defer c.Profile(b)()
		bare := func() float64 { return measure(b, c.bare, "introspect", plan()).PerSecond }
		ratios, detail := testbench.Compare(func() float64 { return round(b, plan()).PerSecond }, bare)
		testbench.Record(b, row, ratios, detail)
	})
}

// latency draws the plot of the performance page. Each point is the median of three rounds.
func (c *company) latency(b *testing.B) {
	const usualLoad = 5000
	lines := []bench.Line{{Name: "Keystone, p99"}, {Name: "Keystone, median"}, {Name: "bare TLS handler, p99"}, {Name: "bare TLS handler, median"}}
	for _, load := range []float64{1000, usualLoad, 10_000, 15_000, 20_000, 25_000} {
		p, rounds := plan(), make([][]float64, len(lines))
		p.Rate, p.Duration = load, time.Second
		for range 3 {
			ours, bare := c.introspectDuringWrites(b, p).Latency, measure(b, c.bare, "introspect", p).Latency
			for i, micros := range []int64{ours.P99, ours.P50, bare.P99, bare.P50} {
				rounds[i] = append(rounds[i], float64(micros)/1000)
			}
		}

		for i := range lines {
			lines[i].Points = append(lines[i].Points, [2]float64{load, bench.SpreadOf(rounds[i]).Median})
		}

		if load == usualLoad {
			row := testbench.WithoutTarget("crowd-latency", testbench.Sprintf("p99 latency of introspections for %d people, at %d per second", *crowd, usualLoad), "ms")
			testbench.Record(b, row, rounds[0], fmt.Sprintf("half of the requests need at most %.1f ms", bench.SpreadOf(rounds[1]).Median))
		}
	}

	b.Log(lines)
	testbench.WriteChart(b, "latency.svg", bench.Chart{
		Title: testbench.Sprintf("Introspection over TLS: %d people, an access rule and %d writes per second", *crowd, writesPerSecond),
		X:     "introspections per second",
		Y:     "latency in ms",
		LogY:  true,
		Lines: lines,
	})
}

func ratesOf(b *testing.B, target bench.Target, scenario string, p bench.Plan) (rates []float64) {
	for range 5 {
		p.Seed++
		rates = append(rates, measure(b, target, scenario, p).PerSecond)
	}
	return rates
}

func (c *company) serviceTokens(b *testing.B) {
	testbench.Record(b, testbench.WithoutTarget("crowd-service-token", "Service tokens for one client", "/s"), ratesOf(b, c.shop, "service-token", plan()), "")
}

func (c *company) logins(b *testing.B) {
	target, p := c.shop, plan()
	for i := range *crowd {
		target.Usernames = append(target.Usernames, fill.Username(i+1))
	}
	target.Password, p.Connections, p.Duration = fill.Password, len(c.Nodes), 3*time.Second
	testbench.Record(b, testbench.WithoutTarget("crowd-login", "Password sign-ins (Argon2id)", "/s"), ratesOf(b, target, "login", p), "")
}

// disable checks after each change that no node accepts the person's token.
func (c *company) disable(b *testing.B) {
	var nodes []*client.Client
	for i := range c.Nodes {
		nodes = append(nodes, c.connect(b, i).WithCredentials(c.service.ClientID, c.service.ClientSecret))
	}

	expect := func(token string, active bool) (username string) {
		for i, node := range nodes {
			answer, err := node.Introspect(b.Context(), token)
			if err != nil || answer.Active != active {
				b.Fatalf("node %d says active: %t, %v", i+1, answer.Active, err)
			}
			username = answer.Username
		}
		return username
	}

	var times []float64
	for i, token := range c.service.Tokens[:min(*crowd, 100)] {
		username := expect(token, true)
		began := time.Now()
		_, err := c.Nodes[i%len(nodes)].Operator.UpdateUser(b.Context(), username, api.UpdateUserRequest{IsActive: new(false)})
		times = append(times, time.Since(began).Seconds()*1000)
		testbench.Check(b, err)
		expect(token, false)
	}

	testbench.Record(b, testbench.WithoutTarget("crowd-disable", "Time to disable a user, until all nodes refuse the user's token", "ms"), times, "")
}
