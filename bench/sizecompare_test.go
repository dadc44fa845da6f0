package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// sized is the report of a test that held at the capacity, and failed at twice as much unless it ended there.
func sized(capacity float64, ended bool, changes ...func(*Report)) *Report {
	steps := []Step{{Factor: capacity}}
	if !ended {
		steps = append(steps, Step{Factor: max(1, 2*capacity), Misses: []Miss{{Operation: opLogin}}})
	}

	r := &Report{Plan: Plan{Duration: 2 * time.Second}}
	r.conclude(Demand{Logins: 20, UpTo: capacity}, steps, runningNodes(3))
	for _, change := range changes {
		change(r)
	}
	return r
}

func TestCompareSizes(t *testing.T) {
	failover := func(verdict string) func(*Report) {
		return func(r *Report) { r.concludeFailover(&Failover{Verdict: verdict}) }
	}
	changed := func(change func(*Report)) *Report { return sized(2, false, change) }
	usual := sized(2, false)

	const passes = "worse: <nil>, refused: <nil>"
	for name, c := range map[string]struct {
		a, b *Report
		want string
	}{
		"itself":         {usual, usual, passes},
		"30 % less":      {usual, sized(1.4, false), passes},
		"35 % less":      {usual, sized(1.3, false), "worse: the capacity has fallen by 35 %"},
		"verdict":        {sized(1, false), sized(0.9, false), "worse: the verdict has worsened"},
		"better verdict": {sized(0.9, false), sized(1, false), passes},
		"both bounds":    {sized(8, true), sized(8, true), "capacity is only a lower bound"},
		"below a bound":  {sized(8, true), usual, "from at least 800 % to 200 %"},
		"a low bound":    {sized(8, false), sized(2, true), "worse: the second test ended at 200 %"},
		"new failover":   {usual, changed(failover(Enough)), passes},
		"no node failed": {changed(failover(Enough)), changed(failover(Unknown)), "worse: the verdict has worsened"},
		"only failover": {
			sized(0.5, false, failover(Enough)), sized(0.5, false, failover(NotEnough)), "worse: the failover passed in the first",
		},
		"slow answers": {
			sized(1, false), sized(1, false, func(r *Report) {
				r.Sizing.Steps[0].Operations = []Operation{{Name: opLogin, Latency: Latency{P99: 1e6}}}
			}), "1 s]] " + passes,
		},
		"wrong":       {usual, changed(func(r *Report) { r.Rounds[0].Operations = []Operation{{Wrong: 1}} }), "worse: the server gave wrong"},
		"other rate":  {usual, changed(func(r *Report) { r.Sizing.Demand.GatewayChecks = 1 }), "their loads differ"},
		"more people": {usual, changed(func(r *Report) { r.Plan.People = 9 }), "their loads differ"},
		"other limit": {usual, changed(func(r *Report) { r.Sizing.Demand.MaxErrors.Count = 1 }), "their limits differ"},
		"short steps": {usual, changed(func(r *Report) { r.Plan.Duration = time.Second }), "steps of the second lasted under 2 s"},
		"a scenario":  {&Report{}, usual, "only the second is from keystone bench size"},
	} {
		got, err := CompareSizes(c.a, c.b, DefaultCapacityDrop)
		text := fmt.Sprintf("%v worse: %v, refused: %v %v", got.Rows, got.Worse, err, got.Notes)
		if !strings.Contains(text, c.want) {
			t.Errorf("%s: %s", name, text)
		}
	}

	if got, _ := CompareSizes(usual, sized(1.5, false), 0.2); got.Worse == nil {
		t.Error("a fall of 25 % passes a limit of 20 %")
	}
}
