package limits

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/bench"
)

// The tables of the report are made from figuresFile, which has the latest measurement of each row in the format of a report.
const (
	reportPage  = "../README.md"
	figuresFile = "testdata/figures.json"
	tableHead   = "| row | what is measured | baseline | measured release | median | range | target | verdict | details |\n|---|---|---|---|---|---|---|---|---|\n"
)

var (
	update  = flag.Bool("update", false, "write the figures and the pages that show them")
	reports = flag.String("reports", "", "with -update: the folder with the reports of make bench-all")
)

func TestPageOfPerformance(t *testing.T) {
	rows := readRows(t, figuresFile)
	if *update {
		rows = withReports(withDefinitions(rows), readReports(t, *reports))
		rows = slices.DeleteFunc(rows, func(r Row) bool { return r.Release == "" })
		text, err := json.MarshalIndent(rows, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, figuresFile, string(text)+"\n")
	}
	checkTables(t, reportPage, tableHead, tableLines(rows, false)+tableLines(rows, true))
}

// checkTables compares the lines of a page's tables that have this head. With -update, it writes them.
func checkTables(t *testing.T, path, head string, tables ...string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(string(text), head)
	if len(parts) != len(tables)+1 {
		t.Fatalf("%s must have %d tables that begin with\n%s", path, len(tables), head)
	}
	page := parts[0]
	for i, lines := range tables {
		page += head + lines + withoutTable(parts[i+1])
	}
	if *update {
		writeFile(t, path, page)
	} else if page != string(text) {
		t.Errorf("the tables of %s differ from %s: run make bench-table", path, figuresFile)
	}
}

func TestReportsReplaceOnlyTheirRows(t *testing.T) {
	measured := func(name, against, release string, figure float64) Row {
		r := Row{Name: name, What: "it", Against: against, Unit: "×", Target: 0.9, AtLeast: true, Release: release}
		r.Record([]float64{figure}, "")
		return r
	}
	short := measured("b", "bare", "2.0", 1)
	short.Verdict = tooShort
	rows := withReports(
		[]Row{measured("a", "bare", "1.0", 1), measured("a", otherBuild, "1.0", 1), measured("b", "bare", "1.0", 1234)},
		[]Row{measured("a", "bare", "2.0", 0.5), short})
	want := "| `a` | it | bare | 2.0 | **0.50** | – | ≥ 0.9 | missed |  |\n" +
		"| `b` | it | bare | 1.0 | 1,234 | – | ≥ 0.9 | met |  |\n"
	if got := tableLines(rows, false); got != want {
		t.Errorf("the table is\n%swant\n%s", got, want)
	}
}

func readRows(t *testing.T, path string) (rows []Row) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &rows)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return rows
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readReports(t *testing.T, folder string) (rows []Row) {
	t.Helper()
	if folder == "" {
		return nil
	}
	for _, pattern := range []string{"limits.json", "release/limits.json", "rows/*.json"} {
		paths, err := filepath.Glob(filepath.Join(folder, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			found := readRows(t, path)
			if slices.ContainsFunc(found, func(r Row) bool { return r.Release == "" }) {
				t.Fatalf("%s does not say which release was measured: measure again, or delete the file", path)
			}
			rows = append(rows, found...)
		}
	}
	return rows
}

func indexOfRow(rows []Row, like Row) int {
	return slices.IndexFunc(rows, func(r Row) bool { return r.Name == like.Name && r.comparesBuilds() == like.comparesBuilds() })
}

// withDefinitions returns the rows of this package with today's texts and targets and the recorded figures, and then the other rows.
func withDefinitions(recorded []Row) (rows []Row) {
	for _, m := range slices.Concat(measurements(), comparisons(new(testbed))) {
		row := m.row
		if i := indexOfRow(recorded, row); i >= 0 {
			old := recorded[i]
			row.Figure, row.Detail, row.Release, row.AgainstRelease = old.Figure, old.Detail, old.Release, old.AgainstRelease
			recorded = slices.Delete(recorded, i, i+1)
		}
		if row.Release != "" {
			row.Verdict = row.judge()
		}
		rows = append(rows, row)
	}
	return append(rows, recorded...)
}

// withReports replaces the rows that were measured again. All others keep their figures and their release.
func withReports(rows, measured []Row) []Row {
	for _, row := range measured {
		switch i := indexOfRow(rows, row); {
		case row.Verdict == tooShort:
		case i >= 0:
			rows[i] = row
		default:
			rows = append(rows, row)
		}
	}
	return rows
}

func withoutTable(text string) string {
	for strings.HasPrefix(text, "|") {
		_, text, _ = strings.Cut(text, "\n")
	}
	return text
}

var withMarkdown = strings.NewReplacer(
	"/auth/verify", "`/auth/verify`", "generator wrk", "generator `wrk`", "keystone binary", "`keystone` binary",
)

func tableLines(rows []Row, ofBuilds bool) string {
	var b strings.Builder
	for _, r := range rows {
		if r.comparesBuilds() != ofBuilds {
			continue
		}
		plain := Options{}.ForPeople(r)
		median, spread := withUnit(formatFigure(r.Figure.Median, r.Unit), r.Unit), formatRange(r.Figure, r.Unit)
		verdict := cmp.Or(map[string]string{Met: "met", Nearly: plain.Verdict, Missed: "missed"}[r.Verdict], "–")
		if r.Verdict == Nearly || r.Verdict == Missed {
			median = "**" + median + "**"
		}
		cells := []string{
			"`" + r.Name + "`", withMarkdown.Replace(plain.What), withMarkdown.Replace(cmp.Or(r.AgainstRelease, plain.Against, "–")),
			r.Release, median, spread, formatTarget(r), verdict, plain.Detail,
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
	}
	return b.String()
}

func formatTarget(r Row) string {
	number := strconv.FormatFloat(r.Target, 'f', -1, 64)
	if r.Target >= 1000 {
		number = formatFigure(r.Target, r.Unit)
	}
	switch {
	case !r.HasTarget():
		return "–"
	case r.AtLeast:
		return "≥ " + number
	}
	return "≤ " + number
}

func withUnit(number, unit string) string {
	if unit == "" || unit == "×" {
		return number
	}
	return number + " " + unit
}

func formatRange(s bench.Spread, unit string) string {
	if s.Least == s.Most {
		return "–"
	}
	return formatFigure(s.Least, unit) + "–" + formatFigure(s.Most, unit)
}

// formatFigure writes about three digits, and all digits of a large number.
func formatFigure(x float64, unit string) string {
	switch size := math.Abs(x); {
	case size >= 1000:
		digits := strconv.FormatFloat(x, 'f', 0, 64)
		for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
			digits = digits[:i] + "," + digits[i:]
		}
		return digits
	case size >= 100 || x == 0:
		return strconv.FormatFloat(x, 'f', 0, 64)
	case size >= 10:
		return strings.TrimSuffix(strconv.FormatFloat(x, 'f', 1, 64), ".0")
	case unit != "×":
		return strconv.FormatFloat(math.Round(100*x)/100, 'f', -1, 64)
	}
	return strconv.FormatFloat(x, 'f', 2, 64)
}
