//go:build clusters

package compat

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/release"
)

func TestPromises(t *testing.T) {
	program := release.Build(t, release.Root(t))
	var waiting sync.WaitGroup // the recording is idle for minutes, so it takes no place among the parallel tests
	defer waiting.Wait()

	waiting.Go(func() { t.Run("next recording", func(t *testing.T) { testNextRecording(t, program) }) })
	t.Run("programs", func(t *testing.T) { testProgramsKeepWorking(t, program) })
	t.Run("upgrade check", func(t *testing.T) { testUpgradeCheckNamesBreaks(t, program) })
	t.Run("data", func(t *testing.T) {
		withClock := release.BuildWithClock(t, release.Root(t))
		for _, r := range release.All() {
			d := recordedData{r, withClock, decode[facts](t, readFile(t, fixture(r, "facts.json.gz")))}
			tests := map[string]func(*testing.T){
				"folder": d.testFolder, "log": d.testLog, "recover": d.testRecover, "backup": d.testBackup, "export": d.testExport,
				"import again": d.testImportAgain, "export again": d.testExportAgain,
			}
			if r == release.Last() {
				tests["exact log"] = d.testExactLog
			}
			if d.PersonalKey != "" {
				maps.Copy(tests, map[string]func(*testing.T){
					"rows": d.testEveryKindOfRow, "organization": d.testOrganization, "apply": d.testApplyFile, "site": d.testSite,
				})
			}

			for name, test := range tests {
				t.Run(r.Version+"/"+name, func(t *testing.T) {
					t.Parallel()
					test(t)
				})
			}
		}
	})
}

func testProgramsKeepWorking(t *testing.T, program string) {
	commands := programSurface(t, program)
	routes := readOpenAPI(t, (&node{T: t, program: program}).run("openapi"))

	last := release.Last()
	was := surface{}
	for line := range strings.Lines(string(readFile(t, fixture(last, "surface.txt")))) {
		was[strings.TrimSpace(line)] = true
	}

	reportBreaks(t, last, slices.Concat(
		was.missingFrom(commands),
		readOpenAPI(t, readFile(t, fixture(last, "openapi.json.gz"))).brokenBy(routes),
	))
}

// reportBreaks fails for each break that is not in testdata/exceptions.txt, where * stands for any text.
func reportBreaks(t *testing.T, r release.Release, breaks []string) {
	t.Helper()
	exceptions := readFile(t, "testdata/exceptions.txt")
	for line := range strings.Lines(string(exceptions)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(line), `\*`, ".*") + "$")
			breaks = slices.DeleteFunc(breaks, pattern.MatchString)
		}
	}

	if slices.Sort(breaks); len(breaks) > 0 {
		t.Errorf("users of %s can no longer rely on:\n%s", r.Version, strings.Join(breaks, "\n"))
	}
}
