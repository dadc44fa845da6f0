//go:build clusters

package importcmd

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
)

func TestReportOfARefusedFile(t *testing.T) {
	for _, isDryRun := range []bool{false, true} {
		counts := api.ImportCounts{Kind: "user", Read: 1, Refused: 1, RefusalEffects: api.RefusalEffects{Suspended: 1}}
		report := api.ImportFileReport{
			DryRun:   isDryRun,
			Finished: true,
			Columns:  []api.ImportColumn{{Header: "Login", Field: "username"}},
			Counts:   []api.ImportCounts{counts},
		}

		var out strings.Builder
		printFileImport(&out, report, importer.Options{FileOutcome: &importer.Outcome{}}, "")

		hasColumns := strings.Contains(out.String(), "Login")
		endsWithSuspension := strings.HasSuffix(out.String(), "But 1 user was suspended.\n")
		if hasColumns != isDryRun || endsWithSuspension == isDryRun {
			t.Errorf("dry run %t:\n%s", isDryRun, &out)
		}
	}
}
