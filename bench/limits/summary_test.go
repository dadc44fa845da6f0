package limits

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	performancePage = "../../docs/performance.md"
	performancePlot = "../../docs/performance/latency.svg"
	summaryHead     = "| what is measured | median | range | details |\n|---|---|---|---|\n"
)

// summaryTables are the rows of the performance page, table by table.
var summaryTables = [][]string{
	{"crowd-introspect-calm", "crowd-introspect", "crowd-latency", "crowd-first-introspect", "crowd-refresh", "crowd-service-token", "crowd-login", "crowd-disable"},
	{"caller-sdk", "caller-body", "caller-proxy-token", "caller-cookie", "caller-cookie-release"},
	{"million-introspect", "large-introspect-release", "million-memory", "small-node-memory", "crowd-refresh-writes"},
	{"shift-sign-ins-many", "shift-time-many", "shift-failed-checks-many", "shift-introspect", "shift-refresh"},
	{"crowd-binds-slapd", "crowd-pap"},
	{"private-memory", "crowd-tokens-memory", "crowd-binds-memory", "crowd-pap-memory", "crowd-write-pages"},
}

// TestPageOfPerformanceInTheManual runs after TestPageOfPerformance, which writes the figures.
func TestPageOfPerformanceInTheManual(t *testing.T) {
	rows := readRows(t, figuresFile)
	page, err := os.ReadFile(performancePage)
	if err != nil {
		t.Fatal(err)
	}
	tables := make([]string, len(summaryTables))
	for i, names := range summaryTables {
		for _, name := range names {
			row := measuredRow(t, rows, name)
			if !strings.Contains(string(page), "measured on release "+row.Release) {
				t.Errorf("the row %s was measured on release %s, but %s names another release", name, row.Release, performancePage)
			}
			tables[i] += summaryLine(row)
		}
	}
	checkTables(t, performancePage, summaryHead, tables...)
	if plot, err := os.ReadFile(filepath.Join(*reports, "rows", filepath.Base(performancePlot))); *update && err == nil {
		writeFile(t, performancePlot, string(plot))
	}
}

func measuredRow(t *testing.T, rows []Row, name string) Row {
	t.Helper()
	i := slices.IndexFunc(rows, func(r Row) bool { return r.Name == name && !r.comparesBuilds() && r.Release != "" })
	if i < 0 {
		t.Fatalf("the row %s is not measured", name)
	}
	return rows[i]
}

func summaryLine(r Row) string {
	plain := Options{}.ForPeople(r)
	median := withUnit(formatFigure(r.Figure.Median, r.Unit), strings.Replace(r.Unit, "/s", "per second", 1))
	if plain.Against != "" {
		median += " × " + plain.Against
	}
	return fmt.Sprintf("| %s | %s | %s | %s |\n", strings.ToUpper(plain.What[:1])+plain.What[1:], median, formatRange(r.Figure, r.Unit), plain.Detail)
}
