package bench

import (
	"cmp"
	_ "embed" // for the template
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

//go:embed report.css
var reportStyle string

// page holds the report's content as formatted text, so that write only handles layout.
type page struct {
	*Report
	When       string
	Sentence   string // the plan
	Facts      []fact
	Warning    string // about wrong answers; empty: there were none
	Operations []operationRow
	Kinds      []kindRow
	OwnCPU     cell
	AllCPU     cell
	Drawings   []string // SVG
	Calm       bool     // it was measured, and no second had an error
}

type fact struct{ Name, Value string }

// cell is a figure over the rounds.
type cell struct {
	Median, Range string // no range where all rounds agree
}

type operationRow struct {
	Name                  string
	Figures               []cell
	Errors, Unsent, Wrong string
	Bad, Never            bool // Bad: errors or unsent requests. Never: wrong answers.
}

type kindRow struct{ Operation, Kind, Count string }

// HTML writes the report for people: one page that needs nothing else, neither a script nor the network.
func (r *Report) HTML() ([]byte, error) {
	p := page{
		Report:   r,
		Sentence: r.Plan.sentence(),
		Facts:    r.facts(),
		Kinds:    r.kinds(),
		OwnCPU:   r.share(func(round Round) float64 { return round.OwnCPU }),
		AllCPU:   r.share(func(round Round) float64 { return round.AllCPU }),
	}
	if r.Sizing != nil {
		p.Sentence = r.Sizing.method(r.Plan)
	}
	if !r.Started.IsZero() {
		p.When = r.Started.Format("2 January 2006, 15:04:05 MST")
	}
	if n := r.Wrong(); n > 0 {
		p.Warning = number(float64(n))
	}

	for _, sum := range r.Totals() {
		p.Operations = append(p.Operations, r.row(sum))
	}

	for _, c := range r.Charts() {
		p.Drawings = append(p.Drawings, c.SVG())
	}

	p.Calm = len(p.Drawings) > 0 && !r.anyErrors() && r.CheckErrors(ErrorLimit{}) == nil
	return []byte(p.write()), nil
}

// sentence describes how the scenario was run.
func (p Plan) sentence() string {
	how := fmt.Sprintf("Closed loop: %s. Each connection sends its next request as soon as it gets a response", plural(p.Connections, "connection"))
	if p.Rate > 0 {
		how = fmt.Sprintf("Open loop: %s requests per second, sent on a fixed schedule, using %s",
			number(p.Rate), plural(p.Connections, "connection"))
	}

	warmup := "There was no warm-up"
	if p.Warmup > 0 {
		warmup = "The warm-up lasted " + length(p.Warmup)
	}
	return fmt.Sprintf("%s. %s. The test measured %s, with %s per round.", how, warmup, plural(p.Rounds, "round"), length(p.Duration))
}

// facts lists the known conditions of the run.
func (r *Report) facts() (facts []fact) {
	add := func(name string, known bool, value string) {
		if known {
			facts = append(facts, fact{name, value})
		}
	}

	p, m := r.Plan, r.Machine
	add("Mix of tokens", len(p.Mix) > 0, p.Mix.String())
	add("Distinct tokens", p.Tokens > 0 && p.People == 0, count(p.Tokens))
	add("Active people", p.People > 0, count(p.People))
	add("Users", p.Users > 0 && p.People == 0, count(p.Users))
	add("Seed", p.Seed > 0, strconv.FormatUint(p.Seed, 10))
	var parts []string
	for _, part := range []struct {
		known bool
		text  string
	}{
		{m.Processor != "", m.Processor},
		{m.Processors > 0, plural(m.Processors, "processor")},
		{m.Memory > 0, fmt.Sprintf("%.1f GiB of memory", float64(m.Memory)/(1<<30))},
		{m.System != "", m.System},
		{m.Go != "", m.Go},
		{m.Local, "also runs a node under test"},
	} {
		if part.known {
			parts = append(parts, part.text)
		}
	}

	add("Load generator's machine", len(parts) > 0, strings.Join(parts, ", "))
	add("Measured by", r.Version != "", "keystone bench "+r.Version)
	return facts
}

// row is one operation in the table.
func (r *Report) row(sum Operation) operationRow {
	name := sum.Name
	throughput := r.Over(name, func(o Operation) float64 { return o.PerSecond })
	row := operationRow{Name: name, Figures: []cell{cellOf(throughput, FormatRate)}}
	for _, figure := range []func(Latency) int64{
		func(l Latency) int64 { return l.P50 }, func(l Latency) int64 { return l.P90 }, func(l Latency) int64 { return l.P99 },
		func(l Latency) int64 { return l.P999 }, func(l Latency) int64 { return l.Max },
	} {
		row.Figures = append(row.Figures, cellOf(r.LatencyOver(name, figure), FormatLatency))
	}

	row.Errors, row.Unsent = number(float64(sum.Errors)), number(float64(sum.Unsent))
	row.Wrong = number(float64(sum.Wrong))
	row.Bad, row.Never = sum.lost() > 0, sum.Wrong > 0
	return row
}

// kinds are the kinds of errors over all rounds, the most frequent first.
func (r *Report) kinds() (rows []kindRow) {
	for _, total := range r.Totals() {
		name, sums := total.Name, total.Kinds
		kinds := slices.Sorted(maps.Keys(sums))
		slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(sums[b], sums[a]) })

		for _, kind := range kinds {
			rows = append(rows, kindRow{name, Describe(kind), number(float64(sums[kind]))})
		}
	}
	return rows
}

// share summarizes a CPU share over the rounds in which it is known.
func (r *Report) share(of func(Round) float64) cell {
	var shares []float64
	for _, round := range r.Rounds {
		if share := of(round); share > 0 {
			shares = append(shares, share)
		}
	}

	if len(shares) == 0 {
		return cell{Median: "not known"}
	}
	return cellOf(SpreadOf(shares), percent)
}

// Charts returns the report's charts, for the HTML page and the docs. It omits charts without data, and the error chart if there were no
// errors.
func (r *Report) Charts() (charts []Chart) {
	if lines := r.percentiles(); len(lines) > 0 {
		charts = append(charts, Chart{
			Title:  "Latency by percentile",
			X:      "percentile of requests (logarithmic scale)",
			Y:      "latency",
			LogX:   true,
			LogY:   true,
			LabelX: percentileAt,
			LabelY: Microseconds,
			Lines:  lines,
		})
	}

	over := func(title, y string, log bool, label func(float64) string, lines ...Line) {
		if len(lines[0].Points) > 0 {
			charts = append(charts, Chart{
				Title:  title,
				X:      "time in seconds (rounds are shown in sequence)",
				Y:      y,
				LogY:   log,
				LabelY: label,
				Lines:  lines,
			})
		}
	}

	over("Throughput over time", "requests per second", false, nil,
		r.overTime("answered requests", func(s Second) float64 { return float64(s.Requests) }))

	if r.anyErrors() {
		over("Errors over time", "errors per second", false, nil, r.overTime("errors", func(s Second) float64 { return float64(s.Errors) }))
	}

	over("Latency over time", "latency", true, Microseconds,
		r.overTime("max", func(s Second) float64 { return float64(s.Max) }),
		r.overTime("p99", func(s Second) float64 { return float64(s.P99) }),
		r.overTime("p50", func(s Second) float64 { return float64(s.P50) }))
	return charts
}

func (r *Report) anyErrors() bool {
	return slices.ContainsFunc(r.Rounds, func(round Round) bool {
		return slices.ContainsFunc(round.Series, func(s Second) bool { return s.Errors > 0 })
	})
}

// overTime plots the rounds one after the other. A gap separates them, because time passed between them.
func (r *Report) overTime(name string, figure func(Second) float64) Line {
	l := Line{Name: name}
	begin := 0
	for _, round := range r.Rounds {
		next := begin + int(round.Seconds)
		for _, s := range round.Series {
			l.Points = append(l.Points, [2]float64{float64(begin + s.At), figure(s)})
			next = max(next, begin+s.At+1)
		}

		if len(round.Series) > 0 {
			l.Points = append(l.Points, [2]float64{math.NaN(), math.NaN()})
		}

		begin = next
	}
	return l
}

// percentiles plots each operation's latency (the median of the rounds) against 1/(1-p). On a logarithmic axis, this spaces p90, p99 and
// p99.9 evenly. The maximum is omitted, because it would be at infinity.
func (r *Report) percentiles() (lines []Line) {
	for _, name := range r.Names() {
		var curves [][]Point
		var marks []float64
		for _, round := range r.Rounds {
			for _, o := range round.Operations {
				if o.Name != name || len(o.Latency.Curve) == 0 {
					continue
				}

				curves = append(curves, o.Latency.Curve)
				for _, p := range o.Latency.Curve {
					marks = append(marks, p.Percentile)
				}
			}
		}

		slices.Sort(marks)
		line := Line{Name: name}
		for _, mark := range slices.Compact(marks) {
			if !(mark >= 0 && mark < 100) {
				continue
			}

			var at []float64
			for _, curve := range curves {
				at = append(at, float64(latencyAt(curve, mark)))
			}

			line.Points = append(line.Points, [2]float64{100 / (100 - mark), SpreadOf(at).Median})
		}

		if len(line.Points) > 0 {
			lines = append(lines, line)
		}
	}
	return lines
}

// latencyAt returns the latency of the first point at or above the percentile, because each round's curve has different points.
func latencyAt(curve []Point, percentile float64) int64 {
	for _, p := range curve {
		if p.Percentile >= percentile {
			return p.Microseconds
		}
	}
	return curve[len(curve)-1].Microseconds
}

func percentileAt(x float64) string { return number(100-100/x) + " %" }

func cellOf(s Spread, write func(float64) string) cell {
	c := cell{Median: write(s.Median)}
	if least, most := write(s.Least), write(s.Most); least != most {
		c.Range = least + " – " + most
	}
	return c
}

// Microseconds writes a latency in the unit that suits it, with three digits.
func Microseconds(us float64) string {
	const milli, second = 1e3, 1e6
	switch rounded := threeDigits(us); {
	case rounded < milli:
		return number(rounded) + " µs"
	case rounded < second:
		return number(rounded/milli) + " ms"
	default:
		return number(rounded/second) + " s"
	}
}

// FormatLatency is Microseconds for a measured latency. It writes a dash for 0, which means that no request was answered.
func FormatLatency(us float64) string {
	if us == 0 {
		return "–"
	}
	return Microseconds(us)
}

// FormatRate formats a rate, without decimals from 100 up.
func FormatRate(v float64) string {
	if v >= 100 {
		return number(math.Round(v))
	}
	return number(threeDigits(v))
}

func percent(share float64) string { return number(threeDigits(100*share)) + " %" }

// threeDigits rounds to three significant digits, because no measurement is more precise.
func threeDigits(v float64) float64 {
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 3, 64), 64)
	if err != nil {
		return v
	}
	return rounded
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return count(n) + " " + what + "s"
}
