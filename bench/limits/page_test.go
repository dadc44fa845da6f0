package limits

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/keystone-auth/keystone/bench"
)

const (
	figuresFile     = "testdata/figures.json" // the published rows, in the format of a report
	performancePage = "../../docs/performance.md"
	performancePlot = "../../docs/performance/latency.svg"
	tableHead       = "| what is measured | median | range | details |\n|---|---|---|---|\n"
)

// publishedTables are the rows that users decide by, table by table. No other row is published.
var publishedTables = [][]string{
	{
		"crowd-introspect-one", "crowd-introspect", "crowd-latency", "crowd-first-introspect",
		"crowd-refresh", "crowd-service-token", "crowd-login", "crowd-disable",
	},
	{"proxy-nginx", "proxy-caddy", "proxy-traefik"},
	{"million-introspect", "million-refresh", "crowd-refresh-writes"},
	{"crowd-binds-slapd"},
}

var (
	update  = flag.Bool("update", false, "write the figures and the pages that show them")
	reports = flag.String("reports", "", "with -update: the folder with the reports of the benchmarks")
)

func TestPageOfPerformance(t *testing.T) {
	if *update && *reports != "" {
		publishReports(t, filepath.Join(*reports, "rows"))
	}

	rows := readRows(t, figuresFile)
	page := readFile(t, performancePage)
	for _, row := range rows {
		if !strings.Contains(page, "measured on release "+row.Release) {
			t.Errorf("the row %s was measured on release %s, but %s names another release", row.Name, row.Release, performancePage)
		}
	}

	parts := strings.Split(page, tableHead)
	if len(parts) != len(publishedTables)+1 {
		t.Fatalf("%s must have %d tables that begin with\n%s", performancePage, len(publishedTables), tableHead)
	}

	want := parts[0]
	for i, names := range publishedTables {
		want += tableHead
		for _, name := range names {
			want += tableLine(measuredRow(t, rows, name))
		}
		want += withoutTable(parts[i+1])
	}

	if *update {
		writeFile(t, performancePage, want)
	} else if page != want {
		t.Errorf("the tables of %s differ from %s: run make bench-table", performancePage, figuresFile)
	}
}

// publishReports replaces the figures and the plot with those that were measured again.
func publishReports(t *testing.T, folder string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(folder, "*.json"))
	if err != nil {
		t.Fatal(err)
	}

	known := readRows(t, figuresFile)
	for _, path := range paths {
		known = append(known, readRows(t, path)...)
	}

	rows, err := pickPublishedRows(slices.Concat(publishedTables...), known)
	if err != nil {
		t.Fatal(err)
	}

	text, err := json.MarshalIndent(rows, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, figuresFile, string(text)+"\n")

	if plot, err := os.ReadFile(filepath.Join(folder, filepath.Base(performancePlot))); err == nil {
		writeFile(t, performancePlot, string(plot))
	}
}

// pickPublishedRows returns the last full measurement of each named row. All must be of one release.
func pickPublishedRows(names []string, known []Row) ([]Row, error) {
	latest := map[string]Row{}
	for _, row := range known {
		if row.Verdict != tooShort {
			latest[row.Name] = row
		}
	}

	var rows []Row
	first := latest[names[0]]
	for _, name := range names {
		row := latest[name]
		if row.Release == "" || row.Release != first.Release {
			return nil, fmt.Errorf("%s is of release %q, and %s of %q: measure all published rows", first.Name, first.Release, name, row.Release)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func TestReportsReplaceOnlyTheirRows(t *testing.T) {
	names := []string{"a", "b"}
	known := []Row{
		{Name: "a", Release: "1.0"},
		{Name: "b", Release: "1.0"},
		{Name: "a", Release: "1.0", Detail: "again"},
		{Name: "b", Release: "1.0", Verdict: tooShort},
		{Name: "unpublished", Release: "2.0"},
	}

	rows, err := pickPublishedRows(names, known)
	if want := []Row{known[2], known[1]}; err != nil || !slices.Equal(rows, want) {
		t.Errorf("got %+v, %v; want %+v", rows, err, want)
	}

	if rows, err := pickPublishedRows(names, append(known, Row{Name: "b", Release: "2.0"})); err == nil {
		t.Errorf("two releases are mixed: %+v", rows)
	}
}

func measuredRow(t *testing.T, rows []Row, name string) Row {
	t.Helper()
	i := slices.IndexFunc(rows, func(r Row) bool { return r.Name == name })
	if i < 0 {
		t.Fatalf("the row %s is not measured", name)
	}
	return rows[i]
}

func tableLine(r Row) string {
	median := withUnit(formatFigure(r.Figure.Median), strings.Replace(r.Unit, "/s", "per second", 1))
	if r.Against != "" {
		median += " × " + r.Against
	}

	what := strings.ToUpper(r.What[:1]) + r.What[1:]
	return fmt.Sprintf("| %s | %s | %s | %s |\n", what, median, formatRange(r.Figure), roundDetail(r.Detail))
}

func readRows(t *testing.T, path string) (rows []Row) {
	t.Helper()
	if err := json.Unmarshal([]byte(readFile(t, path)), &rows); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return rows
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func withoutTable(text string) string {
	for strings.HasPrefix(text, "|") {
		_, text, _ = strings.Cut(text, "\n")
	}
	return text
}

func withUnit(number, unit string) string {
	if unit == "" || unit == "×" {
		return number
	}
	return number + " " + unit
}

func formatRange(s bench.Spread) string {
	least, most := formatFigure(s.Least), formatFigure(s.Most)
	if least == most {
		return "–"
	}
	return least + "–" + most
}

// formatFigure writes two significant digits, because the speed of the machine varies by a third.
func formatFigure(x float64) string {
	scientific := strconv.FormatFloat(x, 'e', 1, 64)
	rounded, _ := strconv.ParseFloat(scientific, 64)
	_, exponent, _ := strings.Cut(scientific, "e")
	magnitude, _ := strconv.Atoi(exponent)

	return message.NewPrinter(language.English).Sprintf("%.*f", max(0, 1-magnitude), rounded)
}

var figureInDetail = regexp.MustCompile(`\b\d+(,\d{3})*(\.\d+)?( MiB)?`)

// roundDetail rounds the measured numbers in a row's details. An amount in MiB is a setting, and stays as it is.
func roundDetail(detail string) string {
	return figureInDetail.ReplaceAllStringFunc(detail, func(number string) string {
		digits := strings.TrimLeft(strings.NewReplacer(",", "", ".", "").Replace(number), "0")
		if len(digits) <= 2 || strings.HasSuffix(number, " MiB") {
			return number
		}

		x, _ := strconv.ParseFloat(strings.ReplaceAll(number, ",", ""), 64)
		return formatFigure(x)
	})
}

func TestFiguresHaveTwoDigits(t *testing.T) {
	for x, want := range map[float64]string{
		22948: "23,000", 827.4: "830", 996: "1,000", 22.2: "22", 9.96: "10", 6.006: "6.0", 0.996: "1.0", 0.496: "0.50",
		0.0234: "0.023",
	} {
		if got := formatFigure(x); got != want {
			t.Errorf("%v is written as %s, want %s", x, got, want)
		}
	}

	for detail, want := range map[string]string{
		"22,948 per second (baseline: 45,742)": "23,000 per second (baseline: 46,000)",
		"124 µs (baseline: 5)":                 "120 µs (baseline: 5)",
		"at most 0.7 ms, or 12.6 ms":           "at most 0.7 ms, or 13 ms",
		"with 8,320 MiB for the node":          "with 8,320 MiB for the node",
	} {
		if got := roundDetail(detail); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
