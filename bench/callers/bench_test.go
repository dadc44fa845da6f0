//go:build system

package callers_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// Each benchmark is one row. It measures both sides in turn, reports the median ratio, and fails if that misses the target. The nodes run
// in this process. With -short, a benchmark only shows that it works.

// scale returns the size for a measurement, or a fraction of it with -short.
func scale[T int | time.Duration](full T) T {
	if testing.Short() {
		return max(1, full/10)
	}
	return full
}

// bed is a cluster of three nodes with a client that has the option cache_lease.
type bed struct {
	b       *testing.B
	cluster *testcluster.Cluster
	client  api.Client
	urls    []string
	nodes   []*client.Client // with the client's credentials

	rounds   int           // of a comparison
	duration time.Duration // of one measurement of a rate
}

func newBed(b *testing.B) *bed {
	s := &bed{
		b:        b,
		cluster:  testcluster.StartWith(b, 3, testcluster.WithProductionTimings),
		rounds:   5,
		duration: 2 * time.Second,
	}

	testwait.Poll(b, "a client", func() (err error) {
		s.client, err = s.cluster.Leader().Operator().CreateClient(b.Context(), api.CreateClientRequest{
			ClientID:      "shop",
			Name:          "Shop",
			Audiences:     []string{"shop"},
			ClientOptions: api.ClientOptions{CacheLease: api.To(true)},
		})
		return err
	})

	s.cluster.WaitAgreed()

	for _, n := range s.cluster.Nodes {
		s.urls, s.nodes = append(s.urls, "http://"+n.Config().HTTP), append(s.nodes, n.Client().WithCredentials("shop", s.client.ClientSecret))
	}
	return s
}

func (s *bed) must(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

func (s *bed) tokens(count int) (all []string) {
	for range count {
		issued, err := s.nodes[0].ServiceToken(s.b.Context(), api.ServiceTokenRequest{})
		s.must(err)
		all = append(all, issued.AccessToken)
	}
	return all
}

func (s *bed) introspector(node int, cacheLease bool) *client.Introspector {
	caller, err := client.NewIntrospector(client.IntrospectorConfig{
		URLs:         s.urls[node : node+1],
		ClientID:     "shop",
		ClientSecret: s.client.ClientSecret,
		Audience:     "shop",
		CacheLease:   cacheLease,
	})

	s.must(err)
	s.b.Cleanup(caller.Close)
	return caller
}

// withCallers measures while so many callers hold a lease, spread over the first nodes.
func (s *bed) withCallers(count, nodes int, measure func() float64) float64 {
	var callers []*client.Introspector
	for n := range count {
		callers = append(callers, s.introspector(n%nodes, true))
		defer callers[n].Close()
	}

	testwait.Poll(s.b, "leases", func() error {
		if slices.ContainsFunc(callers, func(c *client.Introspector) bool { return !c.CacheStats().Leased }) {
			return errors.New("a caller has none")
		}
		return nil
	})
	return measure()
}

// rate returns how often per second so many workers get something done.
func (s *bed) rate(workers int, do func(n int) error) float64 {
	var done atomic.Int64
	var over atomic.Bool
	var all sync.WaitGroup
	begun := time.Now()
	time.AfterFunc(scale(s.duration), func() { over.Store(true) })

	for range workers {
		all.Go(func() {
			for !over.Load() {
				if err := do(int(done.Add(1))); err != nil {
					s.b.Error(err)
					return
				}
			}
		})
	}

	all.Wait()
	return float64(done.Load()) / time.Since(begun).Seconds()
}

// compare reports both sides and their ratio.
func (s *bed) compare(row limits.Row, unit string, with, without func() float64) {
	var withs, withouts, ratios []float64
	for range scale(s.rounds) {
		base, ours := without(), with()
		withs, withouts, ratios = append(withs, ours), append(withouts, base), append(ratios, ours/base)
	}

	median := func(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }
	s.b.ReportMetric(0, "ns/op")
	s.b.ReportMetric(median(withs), unit+"-with")
	s.b.ReportMetric(median(withouts), unit+"-without")
	s.b.ReportMetric(median(ratios), "ratio")
	row.Record(ratios, fmt.Sprintf("%.1f %s (baseline: %.1f)", median(withs), strings.Replace(unit, "/s", " per second", 1), median(withouts)))
	testbench.Write(s.b, row)
}

func active(said api.Introspection, err error) error {
	if err == nil && !said.Active {
		return errors.New("a good token is inactive")
	}
	return err
}

// BenchmarkCallerCache is the row caller-cache: one sequential Go caller with 10,000 tokens, during ten revocations a second.
func BenchmarkCallerCache(b *testing.B) {
	s := newBed(b)
	tokens, doomed := s.tokens(scale(10_000)), s.tokens(scale(600))
	cached, plain := s.introspector(0, true), s.introspector(0, false)
	ctx, cancel := context.WithCancel(b.Context())
	var revoker sync.WaitGroup
	defer revoker.Wait()
	defer cancel()

	for _, token := range tokens {
		s.must(active(cached.Introspect(ctx, token)))
	}

	revoker.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()

		for _, token := range doomed {
			<-tick.C
			if err := errors.Join(active(cached.Introspect(ctx, token)), s.nodes[1].Revoke(ctx, token)); err != nil {
				if ctx.Err() == nil {
					b.Error(err)
				}
				return
			}
		}
	})

	checks := func(caller *client.Introspector) func() float64 {
		return func() float64 {
			return s.rate(1, func(n int) error { return active(caller.Introspect(ctx, tokens[n%len(tokens)])) })
		}
	}

	row := testbench.AtLeast(50, "caller-cache", "rate of token checks in one Go service that caches the results (cache lease)", "an introspection request for every check")
	s.compare(row, "checks/s", checks(cached), checks(plain))
}

// BenchmarkCallerCacheFastAPI is the row caller-cache for a protected FastAPI route, against the same route without protection.
func BenchmarkCallerCacheFastAPI(b *testing.B) {
	benchmarkApp(b, "FastAPI", need.Python(b), "testdata/app.py")
}

// BenchmarkCallerCacheExpress is the same for Express. It needs npm ci --prefix sdk/js.
func BenchmarkCallerCacheExpress(b *testing.B) {
	benchmarkApp(b, "Express", need.Program(b, "node"), "testdata/app.mjs")
}

func benchmarkApp(b *testing.B, framework, interpreter, file string) {
	s := newBed(b)
	s.compareRoutes(s.startApp(interpreter, file), framework, 0.85, "the same route without token checks")
}

const appWorkers = 8

// app is a running application of testdata, with the routes /open and /protected.
type app struct {
	url    string
	tokens []string
	web    *http.Client
}

func (s *bed) startApp(program string, arguments ...string) app {
	address := testcluster.FreeAddress(s.b)
	_, port, _ := net.SplitHostPort(address)
	process := exec.CommandContext(s.b.Context(), program, arguments...)
	process.Env = append(os.Environ(), "PORT="+port, "KEYSTONE_URLS="+s.urls[0], "KEYSTONE_CLIENT_ID=shop", "KEYSTONE_CLIENT_SECRET="+s.client.ClientSecret, "KEYSTONE_AUDIENCE=shop")
	process.Stderr = os.Stderr
	s.must(process.Start())
	s.b.Cleanup(func() { _ = process.Wait() }) // it was killed with the context
	a := app{
		url:    "http://" + address,
		tokens: s.tokens(100),
		web:    &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: appWorkers}},
	}

	testwait.Poll(s.b, "the application", func() error { return a.get(s.b.Context(), "/protected", 0) })
	return a
}

func (a app) get(ctx context.Context, path string, n int) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, a.url+path, nil)
	if err != nil {
		return err
	}

	request.Header.Set("Authorization", "Bearer "+a.tokens[n%len(a.tokens)])
	response, err := a.web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", path, response.Status)
	}
	return err
}

func (s *bed) compareRoutes(a app, framework string, target float64, baseline string) {
	ctx := s.b.Context()
	requests := func(path string) func() float64 {
		return func() float64 { return s.rate(appWorkers, func(n int) error { return a.get(ctx, path, n) }) }
	}

	for n := range scale(10_000) { // fills the cache, and lets the runtime compile both routes
		s.must(errors.Join(a.get(ctx, "/protected", n), a.get(ctx, "/open", n)))
	}

	s.rounds, s.duration = 41, 300*time.Millisecond // the machine's speed drifts by more than the difference that is measured
	what := "request rate of a protected " + framework + " route that caches token checks (cache lease)"
	row := testbench.AtLeast(target, "caller-cache-"+strings.ToLower(framework), what, baseline)
	s.compare(row, "requests/s", requests("/protected"), requests("/open"))
}

// revocationTimes revokes new tokens one after the other, and returns how many milliseconds each took.
func (s *bed) revocationTimes(count int) (times []float64) {
	for _, token := range s.tokens(count) {
		begun := time.Now()
		s.must(s.nodes[0].Revoke(s.b.Context(), token))
		times = append(times, time.Since(begun).Seconds()*1000)
	}
	return times
}

// BenchmarkCallerRevoke is the row caller-revoke: the p99 of a revocation with 100 callers, against none.
func BenchmarkCallerRevoke(b *testing.B) {
	s := newBed(b)
	p99 := func() float64 {
		times := slices.Sorted(slices.Values(s.revocationTimes(scale(500))))
		return times[len(times)*99/100]
	}

	row := limits.Row{
		Name:    "caller-revoke",
		What:    "p99 latency of a revocation while 100 services cache token checks",
		Against: "no caching services",
		Unit:    "×",
		Target:  3,
	}

	s.compare(row, "ms", func() float64 { return s.withCallers(100, 3, p99) }, p99)
}

// BenchmarkCallerRevokeSilent is the second part of caller-revoke: a caller that is killed or paused delays one revocation by one lease at
// most, and no later one.
func BenchmarkCallerRevokeSilent(b *testing.B) {
	s := newBed(b)
	node := &fasthttp.HostClient{Addr: s.cluster.Nodes[1].Config().HTTP}
	defer node.CloseIdleConnections()

	for reply := (api.CacheLease{}); reply.LeaseMs == 0; {
		var err error
		reply, err = s.pollLease(node, api.CacheLeaseRequest{Caller: "silent", Stream: reply.Stream, Ack: reply.Index})
		s.must(err)
	}

	times := s.revocationTimes(20)
	first, later := times[0], slices.Max(times[1:])
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(first, "ms-first")
	b.ReportMetric(later, "ms-later")
	row := limits.Row{
		Name:   "caller-revoke-silent",
		What:   "latency of the first revocation after a caching service stops responding",
		Unit:   "ms",
		Target: 1050,
	}

	row.Record([]float64{first}, fmt.Sprintf("later revocations took at most %.0f ms", later))

	if later > 100 {
		row.Verdict = limits.Missed
	}

	testbench.Write(s.b, row)
}

// pollLease sends one request of the cache lease protocol.
func (s *bed) pollLease(node *fasthttp.HostClient, in api.CacheLeaseRequest) (out api.CacheLease, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, err
	}

	request, response := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
	defer fasthttp.ReleaseRequest(request)
	defer fasthttp.ReleaseResponse(response)

	request.SetRequestURI("http://" + node.Addr + "/api/v1/auth/cache-lease")
	request.Header.SetMethod(http.MethodPost)
	request.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(s.client.ClientID+":"+s.client.ClientSecret)))
	request.Header.SetContentType("application/json")
	request.SetBodyRaw(body)

	if err := node.Do(request, response); err != nil {
		return out, err
	}
	if response.StatusCode() != http.StatusOK {
		return out, fmt.Errorf("%s answers %d: %s", node.Addr, response.StatusCode(), response.Body())
	}

	err = json.Unmarshal(response.Body(), &out)
	return out, err
}

// withBareCallers measures while so many callers hold a lease from the first node. They send the requests of an SDK and do nothing else.
func (s *bed) withBareCallers(count int, measure func() float64) float64 {
	node := &fasthttp.HostClient{Addr: s.cluster.Nodes[0].Config().HTTP, MaxConns: 2 * count}
	defer node.CloseIdleConnections()

	var over atomic.Bool
	var callers sync.WaitGroup
	defer callers.Wait()
	defer over.Store(true)

	for n := range count {
		callers.Go(func() {
			reply, err := s.pollLease(node, api.CacheLeaseRequest{Caller: fmt.Sprintf("idle-%d", n)})
			for err == nil && !over.Load() {
				reply, err = s.pollLease(node, api.CacheLeaseRequest{Stream: reply.Stream, Ack: reply.Index})
			}

			if err == nil {
				_, err = s.pollLease(node, api.CacheLeaseRequest{Stream: reply.Stream, Release: true})
			}
			if err != nil {
				s.b.Error(err)
			}
		})
	}

	allLeased := func() error {
		if leased := s.leasedCallers(); leased != count {
			return fmt.Errorf("%d of %d callers hold a lease", leased, count)
		}
		return nil
	}

	testwait.Poll(s.b, "leases", allLeased)
	figure := measure()
	s.must(allLeased())
	return figure
}

// leasedCallers is how many callers hold a lease, as the nodes count them.
func (s *bed) leasedCallers() (leased int) {
	status, err := s.cluster.Nodes[0].Operator().Cluster(s.b.Context())
	s.must(err)
	for _, n := range status.Nodes {
		leased += n.Callers
	}
	return leased
}

// BenchmarkCallerIdle is the row caller-idle: introspection at a node with 1,000 idle callers, against none. Real callers have their own
// machines, so these do as little work as they can.
func BenchmarkCallerIdle(b *testing.B) {
	s := newBed(b)
	introspections := s.introspections()
	row := testbench.AtLeast(0.85, "caller-idle", "introspection rate of a node while 1,000 idle services hold cache leases", "no caching services")
	s.compare(row, "requests/s", func() float64 { return s.withBareCallers(scale(1000), introspections) }, introspections)
}

// BenchmarkCallerIdleSDK is the same with 1,000 copies of the Go SDK, whose own work then takes processor time from the node.
func BenchmarkCallerIdleSDK(b *testing.B) {
	s := newBed(b)
	introspections := s.introspections()
	row := testbench.AtLeast(0, "caller-idle-sdk", "introspection rate of a node while 1,000 idle Go SDK clients hold cache leases and share the node's processors", "no caching services")
	s.compare(row, "requests/s", func() float64 { return s.withCallers(scale(1000), 1, introspections) }, introspections)
}

// introspections returns a function that measures how many introspections the first node answers in a second. It warms up
// first, because the heap grows for a moment after a thousand connections were opened.
func (s *bed) introspections() func() float64 {
	tokens := s.tokens(scale(1000))
	introspect := func(n int) error { return active(s.nodes[0].Introspect(s.b.Context(), tokens[n%len(tokens)])) }
	return func() float64 {
		s.rate(32, introspect)
		return s.rate(32, introspect)
	}
}
