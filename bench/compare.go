package bench

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// The verdicts of a Figure. They describe the second report relative to the first.
const (
	Faster = "faster"
	Slower = "slower"
	// Same means that the ranges of the two reports' rounds overlap, so the difference is within the noise.
	Same = "the same within the spread"
	// NotMeasured means that one of the reports lacks the figure, for example because no request was answered.
	NotMeasured = "not measured"
)

// leastDifference is the share below which two figures count as equal, even if their rounds don't overlap.
const leastDifference = 0.01

// manyErrors is the error rate above which a comparison is unfair, because a server can return errors quickly.
const manyErrors = 0.01

// Comparison holds two reports side by side.
type Comparison struct {
	Rows     []Compared `json:"rows"`               // operations that both have, in the order of the first
	Warnings []string   `json:"warnings,omitempty"` // why the comparison may be unfair, in sentences
}

// Compared is one operation in both reports.
type Compared struct {
	Operation string `json:"operation"`
	PerSecond Figure `json:"per_second"`
	P50       Figure `json:"p50"` // microseconds
	P99       Figure `json:"p99"` // microseconds

	// These are not judged. Each has the values of both reports, over all rounds.
	Errors [2]uint64  `json:"errors"`
	Gap    [2]float64 `json:"longest_gap"` // microseconds
}

// Figure is one quantity in both reports, each over its rounds.
type Figure struct {
	A       Spread  `json:"a"`
	B       Spread  `json:"b"`
	Ratio   float64 `json:"ratio"` // of the medians, B to A; 0: A is 0
	Verdict string  `json:"verdict"`
}

// Compare compares report b with the baseline a.
func Compare(a, b *Report) Comparison {
	c := Comparison{Warnings: append(differences(a, b), troubles(a, b)...)}
	totalsA, totalsB := Round{Operations: a.Totals()}, Round{Operations: b.Totals()}
	inB := b.Names()
	var only [2][]string
	for _, name := range a.Names() {
		if !slices.Contains(inB, name) {
			only[0] = append(only[0], name)
			continue
		}

		throughput := func(o Operation) float64 { return o.PerSecond }
		p50 := func(l Latency) int64 { return l.P50 }
		p99 := func(l Latency) int64 { return l.P99 }
		sumA, sumB := totalsA.operation(name), totalsB.operation(name)
		c.Rows = append(c.Rows, Compared{
			Errors:    [2]uint64{sumA.lost(), sumB.lost()},
			Gap:       [2]float64{float64(sumA.Gap), float64(sumB.Gap)},
			Operation: name,
			PerSecond: compareFigures(a.Over(name, throughput), b.Over(name, throughput), true),
			P50:       compareFigures(a.LatencyOver(name, p50), b.LatencyOver(name, p50), false),
			P99:       compareFigures(a.LatencyOver(name, p99), b.LatencyOver(name, p99), false),
		})
	}

	for _, name := range inB {
		if !slices.Contains(a.Names(), name) {
			only[1] = append(only[1], name)
		}
	}

	for i, names := range only {
		if len(names) > 0 {
			c.Warnings = append(c.Warnings, fmt.Sprintf(warningOnlyOne, ordinal[i], strings.Join(names, ", ")))
		}
	}
	return c
}

var ordinal = [2]string{"first", "second"}

func compareFigures(a, b Spread, moreIsFaster bool) Figure {
	f := Figure{A: a, B: b, Verdict: Same}
	if a.Median > 0 {
		f.Ratio = b.Median / a.Median
	}

	switch {
	case !moreIsFaster && (a.Most == 0 || b.Most == 0):
		f.Verdict = NotMeasured // a latency of zero means that there is no data
	case a.Least <= b.Most && b.Least <= a.Most, math.Abs(f.Ratio-1) < leastDifference:
	case (b.Least > a.Most) == moreIsFaster:
		f.Verdict = Faster
	default:
		f.Verdict = Slower
	}
	return f
}

// LatencyOver returns an operation's latency over the rounds that measured one. Over would count the other rounds as zero.
func (r *Report) LatencyOver(operation string, figure func(Latency) int64) Spread {
	var figures []float64
	for _, round := range r.Rounds {
		for _, o := range round.Operations {
			if o.Name == operation && o.Latency.Max > 0 {
				figures = append(figures, float64(figure(o.Latency)))
			}
		}
	}
	return SpreadOf(figures)
}

// differences returns a warning for each condition that differed between the two runs.
func differences(a, b *Report) (warnings []string) {
	mix := func(m Mix) string {
		if len(m) == 0 {
			return "none"
		}
		return m.String()
	}

	loop := func(p Plan) string {
		if p.Rate > 0 {
			return "open loop at " + number(p.Rate) + " requests per second"
		}
		return "closed loop"
	}

	place := func(m Machine) string {
		if m.Local {
			return placeShared
		}
		return placeOwn
	}
	for _, d := range []struct{ what, a, b string }{
		{"scenario", a.Scenario, b.Scenario},
		{"kind of load", loop(a.Plan), loop(b.Plan)},
		{"number of connections", count(a.Plan.Connections), count(b.Plan.Connections)},
		{"warm-up", length(a.Plan.Warmup), length(b.Plan.Warmup)},
		{"length of a round", length(a.Plan.Duration), length(b.Plan.Duration)},
		{"number of tokens", count(a.Plan.Tokens), count(b.Plan.Tokens)},
		{"number of users", count(a.Plan.Users), count(b.Plan.Users)},
		{"number of active people", count(a.Plan.People), count(b.Plan.People)},
		{"mix of tokens", mix(a.Plan.Mix), mix(b.Plan.Mix)},
		{"number of nodes under load", count(len(a.Targets)), count(len(b.Targets))},
		{"load generator's operating system or architecture", a.Machine.System, b.Machine.System},
		{"load generator's processor model", a.Machine.Processor, b.Machine.Processor},
		{"load generator's number of processors", count(a.Machine.Processors), count(b.Machine.Processors)},
		{"load generator's machine", place(a.Machine), place(b.Machine)},
	} {
		if d.a != d.b {
			warnings = append(warnings, fmt.Sprintf(warningDiffers, d.what, known(d.a), known(d.b)))
		}
	}
	return warnings
}

// troubles returns a warning for each problem that makes a report unreliable by itself.
func troubles(a, b *Report) (warnings []string) {
	for i, r := range []*Report{a, b} {
		var good, bad uint64
		for _, o := range r.Totals() {
			good, bad = good+o.Requests, bad+o.lost()
		}

		if len(r.Rounds) < 2 {
			warnings = append(warnings, fmt.Sprintf(warningOneRound, ordinal[i]))
		}
		if n := r.Wrong(); n > 0 {
			warnings = append(warnings, fmt.Sprintf(warningWrong, ordinal[i], number(float64(n))))
		}
		if all := float64(good + bad); float64(bad) > manyErrors*all {
			warnings = append(warnings, fmt.Sprintf(warningErrors, ordinal[i], percent(float64(bad)/all)))
		}
	}
	return warnings
}

func known(s string) string {
	if s == "" {
		return "not known"
	}
	return s
}

func count(n int) string { return number(float64(n)) }

// length formats a duration of a plan in seconds or minutes, as people enter it.
func length(d time.Duration) string {
	if d >= 2*time.Minute && d%time.Minute == 0 {
		return number(d.Minutes()) + " min"
	}
	return number(d.Seconds()) + " s"
}
