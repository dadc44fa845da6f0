package benchcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

// errWrongAnswers makes a load test exit with an error, so that scripts notice wrong answers.
var errWrongAnswers = errors.New("the server gave wrong answers, which is a bug in the server")

// printReport prints what was measured.
func printReport(out io.Writer, r *bench.Report, asJSON bool) error {
	switch {
	case asJSON:
		if err := json.NewEncoder(out).Encode(r); err != nil {
			return err
		}
	case r.Sizing != nil:
		printSizing(out, r)
	default:
		printOperations(out, r)
	}

	if r.Wrong() > 0 {
		return errWrongAnswers
	}
	return nil
}

func printOperations(out io.Writer, r *bench.Report) {
	m := r.Machine
	fmt.Fprintf(out, "%s on %d nodes, %s\n", r.Scenario, len(r.Targets), describePlan(out, r.Plan))
	fmt.Fprintf(out, "%s, %d processors, %s, %.1f GiB. The benchmark itself used %s of the processor time.\n",
		m.System, m.Processors, m.Processor, float64(m.Memory)/(1<<30), share(ownCPU(r)))

	t := newTable(out, table.Row{
		"operation", "per second", "range",
		"p50", "p90", "p99", "p99.9", "max", "errors", "unsent", "wrong", "gap",
	})

	for _, sum := range r.Totals() {
		name := sum.Name
		rate := r.Over(name, func(o bench.Operation) float64 { return o.PerSecond })
		us := func(figure func(bench.Latency) int64) string {
			return bench.FormatLatency(r.LatencyOver(name, figure).Median)
		}

		t.AppendRow(table.Row{
			name, fmt.Sprintf("%.0f", rate.Median), fmt.Sprintf("%.0f–%.0f", rate.Least, rate.Most),
			us(func(l bench.Latency) int64 { return l.P50 }), us(func(l bench.Latency) int64 { return l.P90 }),
			us(func(l bench.Latency) int64 { return l.P99 }), us(func(l bench.Latency) int64 { return l.P999 }),
			us(func(l bench.Latency) int64 { return l.Max }),
			sum.Errors, sum.Unsent, sum.Wrong,
			bench.Microseconds(r.Over(name, func(o bench.Operation) float64 { return float64(o.Gap) }).Median),
		})
	}

	t.Render()
	printRemarks(out, r)
}

func printRemarks(out io.Writer, r *bench.Report) {
	for _, kind := range errorKinds(r) {
		fmt.Fprintln(out, kind)
	}

	printNotes(out, r.Notes)
	if r.Unusable != "" {
		fmt.Fprintln(out, "Don't use these figures: "+r.Unusable)
	}
}

func describePlan(out io.Writer, p bench.Plan) string {
	how := fmt.Sprintf("as fast as possible over %d connections", p.Connections)
	if p.Rate > 0 {
		how = fmt.Sprintf("%.0f requests per second over %d connections", p.Rate, p.Connections)
	}
	return fmt.Sprintf("%s, %d rounds of %s after a warm-up of %s", how, p.Rounds, p.Duration, p.Warmup)
}

func share(of float64) string { return fmt.Sprintf("%.0f %%", 100*of) }

func ownCPU(r *bench.Report) float64 {
	var all []float64
	for _, round := range r.Rounds {
		all = append(all, round.OwnCPU)
	}
	return bench.SpreadOf(all).Median
}

// errorKinds returns lines such as "refresh: 12 × 429 rate_limit_exceeded", with advice if a remedy is known.
func errorKinds(r *bench.Report) (lines []string) {
	for _, sum := range r.Totals() {
		name, kinds := sum.Name, sum.Kinds
		for _, kind := range slices.Sorted(maps.Keys(kinds)) {
			often := "once"
			if kinds[kind] != 1 {
				often = fmt.Sprintf("%d times", kinds[kind])
			}

			line := fmt.Sprintf("%s: %s (%s)", name, bench.Describe(kind), often)
			if kind == "429 rate_limit_exceeded" {
				line += ". To turn off the rate limits for the run, add --exempt"
			}

			lines = append(lines, line)
		}
	}
	return lines
}

func benchCompareCommand() *cobra.Command {
	var maxSlowdown string
	cmd := &cobra.Command{
		Use:   "compare A B",
		Short: "Compare two reports",
		Long: `Compares report B with the earlier report A.

Reports of keystone bench size must have the same load. The exit code is 1 if the verdict has worsened, or if the
capacity has fallen by more than 30 %. Reports of a scenario fail only with --max-slowdown.`,
		Example: "  keystone bench compare ./before ./after/report.json\n  keystone bench compare ./before ./after --max-slowdown 10%",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return errors.New("keystone bench compare needs two reports. Give two folders that --report created, or their report.json files")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			hasLimit := cmd.Flags().Changed("max-slowdown")
			limit, err := parseSlowdown(maxSlowdown)
			if hasLimit && err != nil {
				return err
			}

			a, err := bench.Load(args[0])
			if err != nil {
				return err
			}

			b, err := bench.Load(args[1])
			if err != nil {
				return err
			}
			if a.Sizing != nil || b.Sizing != nil {
				if !hasLimit {
					limit = bench.DefaultCapacityDrop
				}
				return compareSizes(cmd.OutOrStdout(), a, b, limit)
			}

			printComparison(cmd.OutOrStdout(), bench.Compare(a, b))
			if !hasLimit {
				return nil
			}
			return bench.CheckSlowdown(a, b, limit)
		},
	}

	cmd.Flags().StringVar(&maxSlowdown, "max-slowdown", "",
		"exit with code 1 if B is slower than A by more than this percentage, such as 10%. A figure whose ranges overlap passes. "+
			"For keystone bench size, it limits the fall in capacity instead of the usual 30%")
	return cmd
}

func parseSlowdown(limit string) (share float64, err error) {
	number, hasSign := strings.CutSuffix(limit, "%") // without it, 0.1 could mean a tenth
	percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if inRange := percent >= 0 && percent < 100; err != nil || !hasSign || !inRange {
		return 0, cli.BadValue("max-slowdown", "must be a percentage below 100, such as 10%%")
	}
	return percent / 100, nil
}

func printComparison(out io.Writer, c bench.Comparison) {
	t := newTable(out, table.Row{"operation", "figure", "A", "B", "ratio B/A", ""})

	for _, r := range c.Rows {
		for _, f := range []struct {
			name  string
			of    bench.Figure
			write func(float64) string
		}{{"per second", r.PerSecond, bench.FormatRate}, {"p50", r.P50, bench.FormatLatency}, {"p99", r.P99, bench.FormatLatency}} {
			t.AppendRow(table.Row{
				r.Operation, f.name, formatSpread(f.of.A, f.write), formatSpread(f.of.B, f.write), fmt.Sprintf("%.2f", f.of.Ratio), bench.Describe(f.of.Verdict),
			})
		}

		t.AppendRow(table.Row{r.Operation, "errors", r.Errors[0], r.Errors[1], "", ""})
		gapA, gapB := bench.FormatLatency(r.Gap[0]), bench.FormatLatency(r.Gap[1])
		t.AppendRow(table.Row{r.Operation, "longest gap", gapA, gapB, "", ""})
	}

	t.Render()
	printNotes(out, c.Warnings)
}

func compareSizes(out io.Writer, a, b *bench.Report, maxDrop float64) error {
	c, err := bench.CompareSizes(a, b, maxDrop)
	if err != nil {
		return err
	}

	t := newTable(out, table.Row{"", "A", "B"})
	for _, row := range c.Rows {
		t.AppendRow(table.Row{row[0], row[1], row[2]})
	}

	t.Render()
	printNotes(out, c.Notes)
	return c.Worse
}

func newTable(out io.Writer, header table.Row) table.Writer {
	t := table.NewWriter()
	t.SetStyle(table.StyleLight)
	t.SetOutputMirror(out)
	t.AppendHeader(header)
	return t
}

func printNotes(out io.Writer, notes []string) {
	for _, note := range notes {
		fmt.Fprintln(out, "note: "+note)
	}
}

func formatSpread(s bench.Spread, write func(float64) string) string {
	if none := bench.FormatLatency(0); write(s.Most) == none {
		return none
	}
	return fmt.Sprintf("%s (%s–%s)", write(s.Median), write(s.Least), write(s.Most))
}

func showMoments(live *cli.LiveLine) func(bench.Moment) {
	return func(m bench.Moment) {
		where := "warming up"
		if m.Round > 0 {
			where = fmt.Sprintf("round %d of %d", m.Round, m.Rounds)
		}

		live.Show("%s, %d s: %d answers, p50 %s, p99 %s, %d errors",
			where, m.At+1, m.Requests, bench.FormatLatency(float64(m.P50)), bench.FormatLatency(float64(m.P99)), m.Errors)
	}
}

func showWork(live *cli.LiveLine) func(bench.Work) {
	return func(w bench.Work) {
		bar := live.Bar(int64(w.Done), int64(w.Total))
		live.Show("%s %s %d of %d, %s left", w.What, bar, w.Done, w.Total, w.Left.Round(time.Second))
	}
}
