package need

import (
	"os/exec"
	"testing"
)

// Perl returns the path of a Perl that has these modules, or ends the test.
func Perl(t testing.TB, modules ...string) string {
	t.Helper()
	perl := Program(t, "perl")
	for _, module := range modules {
		if exec.CommandContext(t.Context(), perl, "-M"+module, "-e", "").Run() != nil {
			Missing(t, "the Perl module %s is not installed: run make need-tools", module)
		}
	}
	return perl
}
