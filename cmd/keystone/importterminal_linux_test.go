//go:build clusters

package main

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestImportPlanFitsTheTerminal(t *testing.T) {
	t.Setenv("DATABASE_URL", oldDatabase(t))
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

func TestImportAdvisesOnANameInUse(t *testing.T) {
	t.Setenv("DATABASE_URL", oldDatabase(t))
	c := testcluster.Start(t, 1)
	const advice = "To resolve a conflict"

	if shown := atTerminal(t, "import", "--dry-run", "--data", c.Nodes[0].Dir); strings.Contains(shown, advice) {
		t.Errorf("there is no conflict, but the dry run says:\n%s", shown)
	}

	c.CreateUser("ada")
	if shown := atTerminal(t, "import", "--dry-run", "--data", c.Nodes[0].Dir); !strings.Contains(shown, advice) {
		t.Errorf("the advice is missing:\n%s", shown)
	}
}
