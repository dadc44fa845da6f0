// Package need finds the outside programs that tests use. A test whose program is missing is skipped, except under
// `make check`, which installs them all with install.sh and sets REQUIRE_TOOLS.
package need

import (
	"os"
	"os/exec"
	"testing"
)

// Program returns the path of a program, or ends the test.
func Program(t testing.TB, name string) string {
	t.Helper()
	FullRun(t, "runs "+name)

	for _, candidate := range []string{name, "/usr/sbin/" + name} { // servers are not on everybody's PATH
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}

	Missing(t, "%s is not installed: run make need-tools", name)
	return ""
}

// Missing ends a test that lacks something.
func Missing(t testing.TB, format string, args ...any) {
	t.Helper()
	if os.Getenv("REQUIRE_TOOLS") != "" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

// FullRun leaves a long model out of `make test`, which is quick and needs only Go. CI runs it all the same. Helpers that
// start another program call it, so that tests need not.
func FullRun(t testing.TB, because string) {
	t.Helper()
	if _, isBenchmark := t.(*testing.B); testing.Short() && !isBenchmark { // for a benchmark, -short asks for a small run
		t.Skipf("only make test-all runs this test, because it %s", because)
	}
}
