package limits

import (
	"testing"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/internal/test/need"
)

func TestVerdicts(t *testing.T) {
	f := func(least, median, most float64, atLeast bool, want string) {
		t.Helper()
		r := Row{Target: 0.8, AtLeast: atLeast, Figure: bench.Spread{Least: least, Median: median, Most: most}}
		if got := r.judge(); got != want {
			t.Errorf("%v–%v–%v against 0.8 is %s, want %s", least, median, most, got, want)
		}
	}

	f(0.7, 0.8, 0.9, true, Met)
	f(0.7, 0.79, 0.8, true, Nearly)
	f(0.7, 0.75, 0.79, true, Missed)
	f(0.1, 0.8, 0.9, false, Met)
	f(0.8, 0.9, 1, false, Nearly)
	f(0.81, 0.9, 1, false, Missed)
}

func TestWhichMissedTargetsFail(t *testing.T) {
	for name, c := range map[string]struct {
		row    Row
		rounds []float64
		fails  bool
	}{
		"another program":       {Row{Against: "OpenLDAP", Unit: "×", Target: 1, AtLeast: true}, []float64{0.1}, false},
		"a time":                {Row{Unit: "ms", Target: 1}, []float64{2}, false},
		"a count":               {Row{Unit: "requests"}, []float64{1}, true},
		"a count that is met":   {Row{Target: 2}, []float64{2}, false},
		"a leak":                {Row{Against: quarterBefore, Unit: "×", Target: 1.1}, []float64{1.2}, true},
		"one good round":        {Row{Against: otherBuild, Unit: "×", Target: 0.95, AtLeast: true}, []float64{0.5, 0.5, 0.9}, false},
		"slower in every round": {Row{Against: "release 1.0.0", Unit: "×", Target: 1, AtLeast: true}, []float64{0.8, 0.89}, true},
		"a smaller gain":        {Row{Against: "release 1.0.0", Unit: "×", Target: 0.5}, []float64{0.7}, false},
		"a higher cost":         {Row{Against: otherBuild, Unit: "×", Target: 1.1}, []float64{1.2}, true},
	} {
		if c.row.Record(c.rounds, ""); c.row.Fails() != c.fails {
			t.Errorf("%s: Fails is %t", name, !c.fails)
		}
	}
}

// TestEveryRowHasANameOfItsOwn: --only finds rows by it.
func TestEveryRowHasANameOfItsOwn(t *testing.T) {
	seen := map[string]bool{}
	for _, m := range measurements() {
		if m.row.Name == "" || seen[m.row.Name] || m.take == nil || m.row.What == "" {
			t.Errorf("a row is incomplete or there twice: %+v", m.row)
		}
		seen[m.row.Name] = true
	}
}

// TestInside measures what needs no cluster, for a moment.
func TestInside(t *testing.T) {
	need.FullRun(t, "measures for several seconds")

	if raceDetector { // which makes the count meaningless, and a million hits take minutes
		times = 50_000
	}

	l := &testbed{options: Options{Rounds: 1}, folder: t.TempDir()}
	figures, _, err := hitAllocations(t.Context(), l)
	if err != nil || len(figures) != 1 || figures[0] != 0 && !raceDetector {
		t.Errorf("a hit makes %v allocations, %v", figures, err)
	}

	figures, _, err = firstSight(t.Context(), l)
	if err != nil || len(figures) != 1 || figures[0] <= 0 {
		t.Errorf("first sight costs %v verifications, %v", figures, err)
	}
}

func TestRowsNameTheNumberOfTokens(t *testing.T) {
	chosen, err := choose(measurements(), []string{"memory-million"})
	if err != nil {
		t.Fatal(err)
	}

	got := Options{Tokens: 5000}.withTokens(chosen[0].row.What)
	if want := "extra memory that a node uses to check 5000 different tokens"; got != want {
		t.Errorf("the row is called %q, want %q", got, want)
	}
}
