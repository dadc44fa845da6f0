package main

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestImportPlanFitsTheTerminal(t *testing.T) {
	t.Setenv(databaseVariable, oldDatabase(t))
	shown := atTerminal(t, "import", "--dry-run", "--data", testcluster.Start(t, 1).Nodes[0].Dir)
	t.Log(shown)
	shown = shown[strings.LastIndex(shown, "\033[K")+len("\033[K"):] // the line of progress is erased
	if !strings.HasPrefix(shown, "Can sign in: ") || !strings.Contains(shown, "Ready to import") {
		t.Error("the outcome or the verdict is missing")
	}
	for line := range strings.SplitSeq(shown, "\n") {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("too wide: %s", line)
		}
	}
}
