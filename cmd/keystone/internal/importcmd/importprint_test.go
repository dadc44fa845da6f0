//go:build clusters

package importcmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
)

func TestImportShowsRefusalsFirst(t *testing.T) {
	accepted := importer.Reason{Kind: "user", Outcome: api.ImportKept, Field: "phone", Reason: "was left out", Rows: 1}
	refused := importer.Reason{Kind: "user", Outcome: api.ImportRefused, Field: "username", Reason: "is taken", Rows: 1}
	report := importer.Report{Reasons: append(slices.Repeat([]importer.Reason{accepted}, shownReasons), refused)}

	var shown strings.Builder
	printImport(&shown, &report, "")

	if !strings.HasPrefix(strings.TrimSpace(shown.String()), "- 1 user, username: is taken") {
		t.Errorf("the refusal is not the first reason:\n%s", &shown)
	}
}

func TestImportNamesConflicts(t *testing.T) {
	taken := importer.Reason{Kind: "user", Outcome: api.ImportRefused, Field: "email", Rule: api.RuleTaken, Rows: 2}
	renamed := importer.Reason{Kind: "user", Outcome: api.ImportKept, Field: "username", Rule: api.RuleTaken, Rows: 1}

	var shown strings.Builder
	printConflicts(&shown, []importer.Reason{renamed})
	printConflicts(&shown, []importer.Reason{renamed, taken})

	if !strings.HasPrefix(shown.String(), "Conflict: 2 users can't be imported, because their email is already in use") {
		t.Error(&shown)
	}
}
