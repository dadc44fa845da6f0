package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

func runningNodes(n int) api.Cluster {
	return api.Cluster{Nodes: slices.Repeat([]api.Node{{State: "alive", Role: "follower"}}, n)}
}

func TestSizeFindsTheCapacity(t *testing.T) {
	for _, c := range []struct {
		capacity, least, ownCPU float64
		headline, nodeDown      string
	}{
		{100, 8, 0, "enough", Enough},
		{2.9, 2.5, 0, "enough", Enough},
		{1.3, 1.1, 0, "enough", NotEnough},
		{0.99, 0.85, 0, "not enough: password hashing", NotEnough},
		{0.002, 0.0017, 0, "not enough: password hashing", NotEnough},
		{0, 0, 0, "not enough: password hashing", NotEnough},
		{0.6, 0.5, 0.9, "unknown: load generator", Unknown},
	} {
		stalled := false
		steps := climb(t.Context(), minFactor, 8, func(factor float64) Step {
			s := Step{Factor: factor, Round: Round{OwnCPU: c.ownCPU}}
			if factor > c.capacity {
				s.Misses = []Miss{{Operation: opLogin, Achieved: c.capacity / factor}}
			} else if factor == 0.25 && !stalled {
				s.Misses, stalled = []Miss{{Operation: opLogin, Achieved: 1}}, true
			}
			return s
		})

		var r Report
		r.conclude(Demand{Logins: 20}, steps, runningNodes(3))
		z := r.Sizing
		if z.Headline() != c.headline || z.Capacity < c.least || z.Capacity > c.capacity || !strings.HasPrefix(z.describeNodeDown(), c.nodeDown) {
			t.Errorf("capacity %v: %s, %v", c.capacity, z.Headline(), z.Findings())
		}

		page, err := r.HTML()
		if top, _, hasChart := strings.Cut(string(page), "<svg"); err != nil || !hasChart || !strings.Contains(top, c.headline) {
			t.Errorf("capacity %v: the page does not open with the verdict and a chart: %v", c.capacity, err)
		}
	}
}

func TestStallsDoNotLowerTheLimit(t *testing.T) {
	for _, capacity := range []float64{0.3, 1.5, 7.5} {
		for stalls := range 16 { // each subset of the first four steps
			tried := 0
			steps := climb(t.Context(), minFactor, 8, func(factor float64) Step {
				stalled := stalls>>tried&1 == 1
				tried++
				if stalled || factor > capacity {
					return Step{Factor: factor, Misses: []Miss{{Operation: opRefresh, Achieved: min(1, capacity/factor)}}}
				}
				return Step{Factor: factor}
			})

			found, _ := findLimit(steps)
			if found < (1-sizePrecision)*capacity || found > capacity || (found < 1 && !triedDemand(steps)) {
				t.Errorf("stalls %04b: %d steps found %v of %v", stalls, len(steps), found, capacity)
			}
		}
	}
}

func TestSizeNotesDisturbances(t *testing.T) {
	passed := func(factor, cpu float64) Step { return Step{Factor: factor, Round: Round{AllCPU: cpu}} }
	failed := func(factor float64) Step { return Step{Factor: factor, Misses: []Miss{{Operation: opRefresh}}} }
	for name, c := range map[string]struct {
		steps []Step
		want  []string
	}{
		"the load fills the machine": {[]Step{passed(0.25, 0.3), passed(0.5, 0.92), passed(1, 1), failed(2)}, nil},
		"other programs fill it":     {[]Step{passed(0.25, 1), passed(1, 1), failed(2)}, []string{noteOtherPrograms}},
		"a stall": {
			[]Step{failed(0.25), passed(1, 0.5), failed(2)},
			[]string{fmt.Sprintf(noteStall, percent(0.25))},
		},
		"a stall that was repeated": {[]Step{failed(0.25), passed(0.25, 0.1), passed(1, 0.5)}, nil},
	} {
		r := Report{Targets: []string{"a", "b", "c"}}
		r.conclude(Demand{Refreshes: 20}, c.steps, runningNodes(3))
		if !slices.Equal(r.Notes, c.want) {
			t.Errorf("%s: %q", name, r.Notes)
		}
	}
}

func TestSizePageMentionsARepeatedStep(t *testing.T) {
	for want, steps := range map[bool][]Step{
		false: {{Factor: 1}, {Factor: 2}},
		true:  {{Factor: 1}, {Factor: 2}, {Factor: 2}},
	} {
		var page markup
		(&Sizing{Steps: steps}).write(&page)
		if strings.Contains(page.String(), "the second try") != want {
			t.Errorf("%d steps:\n%s", len(steps), page.String())
		}
	}
}

func TestLostNodeIsNoVerdictOnCapacity(t *testing.T) {
	for lostAt, want := range map[float64]string{0.25: "unknown: node failure", 4: Enough} {
		steps := climb(t.Context(), minFactor, 8, func(factor float64) Step {
			if factor < lostAt {
				return Step{Factor: factor}
			}
			return Step{Factor: factor, Misses: []Miss{{Operation: opIntrospect, Achieved: 0.9}}, LostNode: "https://n3"}
		})

		var r Report
		r.conclude(Demand{Checks: 20}, steps, runningNodes(3))

		if z := r.Sizing; z.Headline() != want || z.Limit != NodeFailure || z.Capacity != lostAt/2 {
			t.Errorf("lost at %v: %s, %v", lostAt, z.Headline(), z.Findings())
		}
	}
}

func TestFindLostNode(t *testing.T) {
	var started atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "# TYPE process_start_time_seconds gauge\nprocess_start_time_seconds %d\n", started.Load())
	}))
	defer server.Close()

	site := Target{Nodes: []string{server.URL}, ClientID: "app", ClientSecret: "secret"}
	nodes, _, err := site.resolve()
	if err != nil {
		t.Fatal(err)
	}

	s := &fixtures{nodes: nodes, cluster: api.Cluster{Nodes: []api.Node{{HTTP: server.URL}}}}
	before := s.scrapeNodes(t.Context())
	expect := func(what, want string) {
		t.Helper()
		if got := s.findLostNode(t.Context(), before); got != want {
			t.Errorf("%s: got %q, want %q", what, got, want)
		}
	}

	expect("running", "")
	started.Add(60)
	expect("restarted", server.URL)
	s.cluster.Nodes = nil
	expect("another node behind a load balancer", "")
	server.Close()
	expect("stopped", server.URL)
}

func TestOneNodeDownNeedsAMajority(t *testing.T) {
	for _, c := range []struct {
		voters int
		other  []api.Node
		want   bool
	}{
		{1, nil, false},
		{3, nil, true},
		{2, []api.Node{{State: "dead"}}, false},
		{2, []api.Node{{State: "alive", Role: "nonvoter"}}, false},
		{4, []api.Node{{State: "dead"}}, true},
	} {
		if _, got := countNodes(api.Cluster{Nodes: append(runningNodes(c.voters).Nodes, c.other...)}); got != c.want {
			t.Errorf("%d voters and %+v: %t", c.voters, c.other, got)
		}
	}
}

func TestBottleneck(t *testing.T) {
	login, refresh, check := Operation{
		Name:    opLogin,
		Latency: Latency{Mean: 3e6},
	}, Operation{Name: opRefresh}, Operation{Name: opIntrospect}
	for i, c := range []struct {
		missed   Operation
		own, all float64
		nodes    *NodeUsage
		want     Bottleneck
	}{
		{login, 0.1, 1, &NodeUsage{HashBacklog: 9}, Hashing},
		{login, 0.1, 0.2, &NodeUsage{Write: 2.8e6, Disk: 1e6}, Disk},
		{refresh, 0.1, 1, &NodeUsage{Disk: 2e5, Network: 1e3}, Disk},
		{refresh, 0.1, 1, &NodeUsage{Disk: 1e3, Network: 3e5}, Network},
		{refresh, 0.1, 1, &NodeUsage{Disk: 13e3, Network: 11e3}, Processors},
		{refresh, 0.1, 1, &NodeUsage{Disk: 11e3, Network: 13e3}, Processors},
		{refresh, 0.1, 0.2, &NodeUsage{CPU: 0.9, Disk: 13e3, Network: 11e3}, Processors},
		{refresh, 0.1, 0.2, &NodeUsage{Disk: 13e3, Network: 11e3}, Disk},
		{refresh, 0.1, 0.2, &NodeUsage{Disk: 1e3, Network: 3e5}, Network},
		{refresh, 0.1, 0.2, &NodeUsage{CPU: 0.9, Disk: 1e3}, Processors},
		{check, 0.3, 1, &NodeUsage{CPU: 0.3}, Processors},
		{check, 0.6, 1, &NodeUsage{CPU: 0.3}, LoadGenerator},
		{check, 0.1, 0.2, &NodeUsage{CPU: 0.1}, Network},
		{check, 0.44, 0.89, &NodeUsage{CPU: 0.45}, Processors},
		{check, 0.1, 0.2, nil, Undetermined},
		{Operation{Name: opLogin, Errors: 9, Refused: 9}, 0.1, 0.2, nil, Refusals},
	} {
		s := Step{
			Round:  Round{OwnCPU: c.own, AllCPU: c.all, Operations: []Operation{c.missed}},
			Misses: []Miss{{Operation: c.missed.Name}},
			Nodes:  c.nodes,
		}
		if got, _ := bottleneckOf(s, true); got != c.want {
			t.Errorf("case %d: %s, want %s", i, got, c.want)
		}
	}
}

func TestDescribeSlowness(t *testing.T) {
	for p99, want := range map[int64]string{
		250_200: "the p99 latency of refresh was just above the limit of 250 ms",
		280_000: "the p99 latency of refresh was 280 ms, above the limit of 250 ms",
	} {
		refresh := Operation{Name: opRefresh, Latency: Latency{P99: p99}}
		if got := describeSlowness(refresh, 250*time.Millisecond); got != want {
			t.Errorf("%d µs: %s", p99, got)
		}
	}
}

func TestWhatMissesADemand(t *testing.T) {
	d := Demand{MaxP99: 100 * time.Millisecond, MaxLoginP99: 2 * time.Second, MaxErrors: ErrorLimit{Percent: 1}}
	f := func(o Operation, want bool) {
		t.Helper()
		o.Requests = 100
		if why := d.whyMissed(o, 10); (why != "") != want {
			t.Errorf("%+v: %q", o, why)
		}
	}

	f(Operation{Errors: 1}, false)
	f(Operation{Errors: 1, Unsent: 1}, true)
	f(Operation{Wrong: 1}, true)
	f(Operation{Latency: Latency{P99: 1e6}}, true)
	f(Operation{Name: opLogin, Late: 10, Latency: Latency{Min: 1e6, P99: 1e6}}, false)
	f(Operation{Name: opLogin, Late: 10, Latency: Latency{Min: 1e5, P99: 1e6}}, true)
}

func TestSizeStopsAtTheLowestUsefulLoad(t *testing.T) {
	for d, want := range map[Demand]float64{{Logins: 20}: 0.05, {Logins: 20, Checks: 5000}: 0.001, {Logins: 2}: firstFactor} {
		steps := climb(t.Context(), d.lowestFactor(), 8, func(factor float64) Step {
			return Step{Factor: factor, Misses: []Miss{{Operation: opLogin}}}
		})

		var r Report
		r.conclude(d, steps, runningNodes(3))

		if room := r.Sizing.describeRoom(); len(steps) > 4 || steps[len(steps)-1].Factor != want || !strings.Contains(room, d.describe(want)) {
			t.Errorf("%s: %d steps. %s", d.describe(1), len(steps), room)
		}
	}
}

func TestInterruptedDuringPreparation(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	site := Target{Nodes: []string{server.URL}, ClientID: "app", ClientSecret: "secret"}
	d := Demand{Checks: 1, UpTo: 1, MaxP99: time.Second, MaxLoginP99: time.Second}
	if _, err := Size(ctx, site, d, Plan{Duration: time.Second, Connections: 1}, Options{}); !errors.Is(err, errInterrupted) {
		t.Errorf("got %v", err)
	}
}

func TestSizeRecoversFromAStepWithoutAnswers(t *testing.T) {
	const capacity = 0.1
	steps := climb(t.Context(), minFactor, 8, func(factor float64) Step {
		if factor > capacity {
			return Step{Factor: factor, Misses: []Miss{{Operation: opLogin}}}
		}
		return Step{Factor: factor}
	})

	var r Report
	r.conclude(Demand{Logins: 20}, steps, runningNodes(3))

	if found := r.Sizing.Capacity; len(steps) > 11 || found < (1-sizePrecision)*capacity || found > capacity {
		t.Errorf("%d steps found a capacity of %v", len(steps), found)
	}
}
