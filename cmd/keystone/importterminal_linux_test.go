package main

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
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

func TestImportAdvisesOnANameInUse(t *testing.T) {
	t.Setenv(databaseVariable, oldDatabase(t))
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

func TestImportShowsRefusalsFirst(t *testing.T) {
	accepted := importer.Reason{Kind: "user", Outcome: api.ImportKept, Field: "phone", Reason: "was left out", Rows: 1}
	refused := importer.Reason{Kind: "user", Outcome: api.ImportRefused, Field: "username", Reason: "is taken", Rows: 1}
	report := importer.Report{Reasons: append(slices.Repeat([]importer.Reason{accepted}, shownReasons), refused)}

	var shown strings.Builder
	printImportAtTerminal(&shown, &report, "")

	if !strings.HasPrefix(strings.TrimSpace(shown.String()), "- 1 user, username: is taken") {
		t.Errorf("the refusal is not the first reason:\n%s", &shown)
	}
}
