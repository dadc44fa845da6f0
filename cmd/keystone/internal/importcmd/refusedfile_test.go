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

func TestFileThatLeavesAccessIsNotComplete(t *testing.T) {
	for name, report := range map[string]api.ImportFileReport{
		"skipped removal": {SkippedRemovals: 1, Counts: []api.ImportCounts{{Kind: "user", Read: 1, Updated: 1}}},
		"brake":           {Counts: []api.ImportCounts{{Kind: "user", Read: 1, Updated: 1, RefusalEffects: api.RefusalEffects{AtBrake: 9}}}},
	} {
		report.Finished = true

		var out strings.Builder
		printFileImport(&out, report, importer.Options{FileOutcome: &importer.Outcome{}}, "")

		if text := out.String(); strings.Contains(text, "is complete") || !strings.Contains(text, "keep access") {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
