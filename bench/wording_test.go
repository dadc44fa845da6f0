package bench

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestWordingsKeepTheirValues(t *testing.T) {
	for _, w := range wordings {
		values := []any{"12 %", "1,000"}[:strings.Count(w.forScripts, "%s")]
		got := ForPeople(fmt.Sprintf(w.forScripts, values...))
		if want := fmt.Sprintf(w.forPeople, values...); got != want || strings.Contains(got, "%!") {
			t.Errorf("%q became %q, want %q", w.forScripts, got, want)
		}
	}
	if got := ForPeople("429 rate_limit_exceeded"); got != "429 rate_limit_exceeded" {
		t.Errorf("a text without another wording became %q", got)
	}
}

func TestNotesAndWarningsAreReworded(t *testing.T) {
	a := &Report{Rounds: []Round{{OwnCPU: 0.8}}}
	b := &Report{
		Targets: []string{"node"}, Plan: Plan{Exempt: true}, Machine: Machine{System: "linux/amd64", Processor: "Z80", Processors: 2, Local: true},
		Rounds: []Round{{OwnCPU: 0.5, AllCPU: 1, Operations: []Operation{{Wrong: 1, Errors: 1}}}},
	}
	for _, text := range slices.Concat(a.judge(), b.judge(), differences(a, b), differences(b, a), troubles(a, b)) {
		if ForPeople(text) == text {
			t.Errorf("%q has no wording for people", text)
		}
	}
}
