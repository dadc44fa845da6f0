package bench

import (
	"errors"
	"fmt"
	"time"
)

// DefaultCapacityDrop is the share by which a capacity may fall. Two runs on one cluster often differ by half as much.
const DefaultCapacityDrop = 0.3

// shortestStep is the least duration of a step that shows a growing queue.
const shortestStep = 2 * time.Second

// SizeComparison holds two reports of Size side by side.
type SizeComparison struct {
	Rows  [][3]string // what is compared, and its values in both reports
	Notes []string
	Worse error // nil if the second report is as good as the first
}

// CompareSizes compares report b with the baseline a, whose capacity may fall by the share maxDrop. It returns an error
// if the reports can't be compared.
func CompareSizes(a, b *Report, maxDrop float64) (c SizeComparison, _ error) {
	if err := checkSameLoad(a, b); err != nil {
		return c, err
	}

	row := func(name string, value func(*Sizing) string) {
		c.Rows = append(c.Rows, [3]string{name, value(a.Sizing), value(b.Sizing)})
	}
	row("verdict", (*Sizing).Headline)
	row("capacity", (*Sizing).describeCapacity)
	if a.Sizing.Failover != nil || b.Sizing.Failover != nil {
		row("failover", ofFailover((*Failover).result))
		row("stopped node", ofFailover(func(f *Failover) string { return describeStopped(f.Stopped) }))
		row("longest gap", ofFailover(func(f *Failover) string { return Microseconds(float64(f.Gap)) }))
		row("failed requests", ofFailover(func(f *Failover) string { return number(float64(f.total().Errors)) }))
	}

	for _, k := range a.Sizing.Demand.kinds() {
		row(k.noun+": p50", func(z *Sizing) string { return FormatLatency(float64(z.latencyAtDemand(k).P50)) })
		row(k.noun+": p99", func(z *Sizing) string { return FormatLatency(float64(z.latencyAtDemand(k).P99)) })
	}

	c.Notes = append(differences(a, b), noteLatencies)
	for i, z := range []*Sizing{a.Sizing, b.Sizing} {
		if z.hasSpareCapacity() {
			c.Notes = append(c.Notes, fmt.Sprintf(noteLowerBound, ordinal[i]))
		}
	}
	if (a.Sizing.Failover == nil) != (b.Sizing.Failover == nil) {
		c.Notes = append(c.Notes, noteOneFailover)
	}

	c.Worse = errors.Join(checkVerdicts(a.Sizing, b.Sizing), checkCapacities(a.Sizing, b.Sizing, maxDrop))
	if b.Wrong() > 0 {
		c.Worse = errors.Join(c.Worse, errWrongInSecond)
	}
	return c, nil
}

func checkSameLoad(a, b *Report) error {
	var loads, limits [2]string
	var demands [2]Demand
	for i, r := range []*Report{a, b} {
		if r.Sizing == nil {
			return fmt.Errorf("can't compare the reports, because only the %s is from keystone bench size",
				ordinal[1-i])
		}
		if r.Plan.Duration < shortestStep {
			return fmt.Errorf("can't compare the reports, because the steps of the %s lasted under %s. "+
				"Run that test again with a longer --duration", ordinal[i], length(shortestStep))
		}

		d := r.Sizing.Demand
		loads[i] = d.describe(1)
		if r.Plan.People > 0 {
			loads[i] += " for " + countPeople(r.Plan.People)
		}

		limits[i] = fmt.Sprintf("--max-p99 %s --max-login-p99 %s --max-errors %s", d.MaxP99, d.MaxLoginP99, d.MaxErrors)
		demands[i] = d
		demands[i].UpTo = 0 // it only ends the search
	}

	const differ = "can't compare the reports, because their %s differ: %s in the first, and %s in the second"
	switch {
	case limits[0] != limits[1]:
		return fmt.Errorf(differ, "limits", limits[0], limits[1])
	case demands[0] != demands[1] || a.Plan.People != b.Plan.People:
		return fmt.Errorf(differ, "loads", loads[0], loads[1])
	}
	return nil
}

func checkVerdicts(a, b *Sizing) error {
	rank := map[string]int{NotEnough: 0, Unknown: 1, Enough: 2}
	if rank[b.Verdict] < rank[a.Verdict] {
		return fmt.Errorf("the verdict has worsened from %q to %q", a.Headline(), b.Headline())
	}
	if a.Failover != nil && b.Failover != nil && a.Failover.Verdict == Enough && b.Failover.Verdict != Enough {
		return errors.New("the failover passed in the first report, and failed in the second")
	}
	return nil
}

func checkCapacities(a, b *Sizing, maxDrop float64) error {
	if a.Capacity == 0 || threeDigits(1-b.Capacity/a.Capacity) <= maxDrop {
		return nil
	}
	if b.hasSpareCapacity() {
		return fmt.Errorf("the second test ended at %s of your load, too early to show that the capacity "+
			"is still near %s. Its report says why, under Limit", percent(b.Capacity), percent(a.Capacity))
	}
	return fmt.Errorf("the capacity has fallen by %s, from %s to %s of your load. The limit is %s: see --max-slowdown",
		percent(1-b.Capacity/a.Capacity), a.describeCapacity(), b.describeCapacity(), percent(maxDrop))
}

// hasSpareCapacity is isLowerBound, and also holds if memory was named as the limit although no step failed.
func (z *Sizing) hasSpareCapacity() bool {
	_, limit := findLimit(z.Steps)
	return z.isLowerBound() || limit == nil
}

func (z *Sizing) describeCapacity() string {
	if z.hasSpareCapacity() {
		return "at least " + percent(z.Capacity)
	}
	return percent(z.Capacity)
}

// latencyAtDemand is zero if the Demand itself was not tried.
func (z *Sizing) latencyAtDemand(k requestKind) Latency {
	for _, s := range z.ByLoad() {
		if s.Factor == 1 {
			return s.operation(k.operation).Latency
		}
	}
	return Latency{}
}

func ofFailover(value func(*Failover) string) func(*Sizing) string {
	return func(z *Sizing) string {
		if z.Failover == nil {
			return "–"
		}
		return value(z.Failover)
	}
}
