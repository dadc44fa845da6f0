//go:build clusters

package accessmodel

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// checkSequences runs a property for a number of sequences. Flags of rapid on the command line win.
func checkSequences(t *testing.T, sequences int, property func(*rapid.T)) {
	t.Helper()
	defaults := map[string]int{"rapid.checks": sequences, "rapid.steps": 40, "rapid.seed": 7}
	if os.Getenv("KEYSTONE_TORTURE") != "" {
		defaults["rapid.checks"], defaults["rapid.seed"] = 20*sequences, 0
	}

	flag.Visit(func(given *flag.Flag) { delete(defaults, given.Name) })
	for name, value := range defaults {
		if err := flag.Lookup(name).Value.Set(strconv.Itoa(value)); err != nil {
			t.Fatal(err)
		}
	}

	rapid.Check(t, property)
}

// pick draws evenly. The generators of rapid prefer the first options, and would seldom reach the end of a long list.
func pick[T any](t *rapid.T, label string, options ...T) T {
	t.Helper()
	picked := options[tenBits.Draw(t, label)%len(options)]
	if name, ok := any(picked).(string); ok {
		t.Logf("%s: %s", label, name)
	}
	return picked
}

var tenBits = rapid.Custom(func(t *rapid.T) (n int) {
	for range 10 {
		if n *= 2; rapid.Bool().Draw(t, "bit") {
			n++
		}
	}
	return n
})

func flip(t *rapid.T, label string) bool {
	t.Helper()
	return rapid.Bool().Draw(t, label)
}

// outcomes counts how often each kind of request was granted and refused.
type outcomes map[string]map[bool]int

func (o outcomes) count(request string, granted bool) {
	if o[request] == nil {
		o[request] = map[bool]int{}
	}
	o[request][granted]++
}

// requireBoth fails if a request always had the same outcome: then the sequences don't reach what they are meant to check.
func (o outcomes) requireBoth(t *testing.T) {
	t.Helper()
	for _, request := range sortedKeys(o) {
		report := t.Logf
		if len(o[request]) < 2 {
			report = t.Errorf
		}
		report("%s: %d times yes, %d times no", request, o[request][true], o[request][false])
	}
}

// sequenceTB makes a helper for ordinary tests fail the sequence, which rapid can then shrink.
type sequenceTB struct {
	testing.TB
	fatalf func(string, ...any)
}

func (s sequenceTB) Fatal(args ...any)                 { s.fatalf("%v", args) }
func (s sequenceTB) Fatalf(format string, args ...any) { s.fatalf(format, args...) }

func sortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }
