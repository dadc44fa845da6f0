//go:build system

package procedures

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/release"
)

var (
	seed     = flag.Uint64("seed", 1, "chooses the sequences, the machines and the order in which they boot")
	pairs    = flag.Bool("pairs", false, "run every ordered pair of procedures; -parallel says how many sequences run at once")
	sequence = flag.String("sequence", "", "run these procedures, with commas between them; a space begins another sequence")
	built    = flag.String("program", "", "test the program at this absolute path, instead of building one")
)

// inParallel returns the program under test. It builds before the test becomes parallel, so that no package is compiled twice.
func inParallel(t *testing.T) string {
	program := *built
	if program == "" {
		program = release.Build(t, release.Root(t))
	}
	t.Parallel()
	return program
}

func procedureNames() []string { return slices.Sorted(maps.Keys(procedures)) }

func chosenSequences() (all [][]string) {
	if *pairs {
		return everyPair()
	}

	for text := range strings.FieldsSeq(*sequence) {
		all = append(all, strings.Split(text, ","))
	}

	if all != nil {
		return all
	}

	names := procedureNames()
	rand.New(rand.NewPCG(*seed, 0)).Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return [][]string{names[:2], names[2:4]}
}

// everyPair chains the pairs, so that most procedures end one pair and begin the next. Pairs with an upgrade stand alone, because only a
// cluster's first upgrade changes anything.
func everyPair() (all [][]string) {
	const longest = 7
	names := slices.DeleteFunc(procedureNames(), func(name string) bool { return name == upgrade })
	followers := map[string][]string{}
	for i, name := range names {
		followers[name] = slices.Concat(names[i:], names[:i])
	}

	for _, first := range names {
		for len(followers[first]) > 0 {
			chain := []string{first}
			for last := first; len(chain) < longest && len(followers[last]) > 0; last = chain[len(chain)-1] {
				chain = append(chain, followers[last][0])
				followers[last] = followers[last][1:]
			}
			all = append(all, chain)
		}
	}

	for _, name := range names {
		all = append(all, []string{upgrade, name}, []string{name, upgrade})
	}
	return append(all, []string{upgrade, upgrade})
}

func TestEveryPairIsCovered(t *testing.T) {
	covered := map[[2]string]bool{}
	for _, names := range everyPair() {
		for i := range names[1:] {
			covered[[2]string(names[i:])] = true
		}
	}

	if want := len(procedures) * len(procedures); len(covered) != want {
		t.Errorf("the sequences cover %d of %d pairs", len(covered), want)
	}
}

func TestSequences(t *testing.T) {
	program := inParallel(t)
	for _, names := range chosenSequences() {
		if slices.ContainsFunc(names, func(name string) bool { return procedures[name] == nil }) {
			t.Fatalf("-sequence: the procedures are %v", procedureNames())
		}

		t.Run(strings.Join(names, ","), func(t *testing.T) {
			t.Parallel()
			s := siteFor(t, program, names)
			for _, name := range names {
				t.Logf("seed %d: %s", *seed, name)
				procedures[name](s)
				s.checkEverything()
			}
		})
	}
}

// siteFor begins with the last release if the sequence has an upgrade. Procedures before that upgrade run with the new program, while
// the cluster keeps the way back open.
func siteFor(t *testing.T, program string, names []string) *site {
	if !slices.Contains(names, upgrade) {
		return newSite(t, program, 3)
	}

	releases := release.All()
	s := newSite(t, releases[len(releases)-1].Program(t), 3)
	s.newest = program
	if names[0] != upgrade {
		var status api.Cluster
		check(t, json.Unmarshal([]byte(s.anyMachine().run("keystone cluster status --json")), &status))
		s.installNewest(fmt.Sprint("KEYSTONE_HOLD_COMMAND_VERSION=", status.Commands))
		s.awaitHealthy()
	}
	return s
}
