//go:build clusters

package compat

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// TestPreviousCommandVersion applies the logs of today's fsm tests at the last release's command version, with the code of both. The
// outcomes must be equal, or the nodes of a mixed cluster would diverge. Each use of a newer rule must have a case among these logs.
func TestPreviousCommandVersion(t *testing.T) {
	last, root := release.Last().Source(t), release.Root(t)
	version := strconv.FormatUint(release.Last().CommandVersion(t), 10)
	var switchable map[string]string
	if version != strconv.FormatUint(fsm.Version(), 10) {
		switchable = makeNewestGuardsSwitchable(t, root)
	}

	// These tests repeat the logs of others, or apply none of their own.
	const leftOut = "TestRecordedLogs|TestOldLogs|TestReplicasAgree|TestNoCommandIsUnbounded|FullDisk|Fuzz"
	recording := filepath.Join(last, "fsm/testdata/releases/today.gob.gz")
	testFSM(t, root, release.Overlay(t, root, switchable), "-short", "-skip", leftOut, "-record", recording, "-record-version", version)
	testFSM(t, last, "-run", "TestRecordedLogs/today")
}

func testFSM(t *testing.T, source string, flags ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "./fsm", "-vet=off", "-count=1", "-timeout=30m", "-tags=hashicorpmetrics"}, flags...)...)
	cmd.Dir = source
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// makeNewestGuardsSwitchable returns the files of fsm in which each use of a rule of today's version is a variable that its tests can reach.
func makeNewestGuardsSwitchable(t *testing.T, root string) map[string]string {
	paths, err := filepath.Glob(filepath.Join(root, "fsm/*.go"))
	check(t, err)
	files := map[string]string{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}

		source, err := os.ReadFile(path)
		check(t, err)
		files["fsm/"+filepath.Base(path)] = string(source)
	}

	guard := regexp.MustCompile(`Version(?:\(\))?\.Has\(iam\.\w+\)`)
	var variables []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		lines := strings.Split(files[name], "\n")
		for i, line := range lines {
			lines[i] = guard.ReplaceAllStringFunc(line, func(call string) string {
				variable := fmt.Sprint("guard", len(variables))
				place := fmt.Sprintf("%s:%d %s", name, i+1, call)
				variables = append(variables, fmt.Sprintf("var %s iam.VersionRule = version\n", variable))
				files["fsm/unreleased_test.go"] += fmt.Sprintf("func init() { unreleasedGuards[%q] = &%s }\n", place, variable)
				receiver, _, _ := strings.Cut(call, ".Has(")
				return receiver + ".Has(iam.VersionRule(" + variable + "))" // the conversion keeps the import of iam in use
			})
		}

		files[name] = strings.Join(lines, "\n")
	}

	files["fsm/unreleased.go"] = "package fsm\nimport \"github.com/keystone-auth/keystone/internal/iam\"\n" + strings.Join(variables, "")
	files["fsm/unreleased_test.go"] = "package fsm\n" + files["fsm/unreleased_test.go"]
	return files
}
