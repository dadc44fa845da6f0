package importcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// shownReasons limits how many notes about rows are printed.
const shownReasons = 20

// printConflicts comes early, because the operator must decide each conflict of names.
func printConflicts(out io.Writer, reasons []importer.Reason) {
	conflicts := slices.DeleteFunc(slices.Clone(reasons), func(n importer.Reason) bool {
		return !isNameConflict(n.Outcome, n.Rule, n.Field)
	})

	for _, n := range conflicts {
		cli.PrintWrapped(out, "Conflict: ", fmt.Sprintf(
			"%s can't be imported, because their %s is already in use (example: %s).",
			plural.Count(n.Rows, n.Kind, n.Kind+"s"), n.Field, exampleRow(n)))
	}

	if len(conflicts) > 0 {
		cli.PrintWrapped(out, "", "To resolve a conflict, change the name on one side, as with keystone user update NAME "+
			"--username NEW. Or add --on-conflict rename to import, import sync and import verify, which gives the imported "+
			"name a suffix.")
	}
}

// planVerdict is the sentence above the plan.
func planVerdict(r *importer.Report) string {
	if !r.DryRun {
		return "From " + r.Database + ":"
	}

	sum := r.Sum()
	if !r.Finished {
		return "The dry run did not finish. This is the plan for " + r.Database + "."
	}
	if sum.Refused > 0 {
		return fmt.Sprintf("%d of %s in %s can't be imported. The reasons are at the end.", sum.Refused, plural.Count(sum.Read, "row", "rows"), r.Database)
	}
	return fmt.Sprintf("Ready to import: %s has %s, and Keystone refuses none.", r.Database, plural.Count(sum.Read, "row", "rows"))
}

// printPlan lists the tables that the database has. Only a dry run lists their columns, for the operator to check.
func printPlan(out io.Writer, r *importer.Report, plan []draft.PlannedTable) {
	fmt.Fprintln(out)
	cli.PrintWrapped(out, "", planVerdict(r))

	list := func(title string, columns []string) {
		if len(columns) > 0 {
			cli.PrintWrapped(out, "  ", title+": "+strings.Join(columns, ", "))
		}
	}

	for _, p := range plan {
		switch {
		case p.IsAbsent:
		case p.Note != "":
			cli.PrintWrapped(out, "", p.Name+", not imported: "+p.Note)
		case r.DryRun:
			heading := p.Name + ", from " + p.Source
			if p.Rows > 0 {
				heading += " (" + plural.Count(p.Rows, "row", "rows") + ")"
			}

			cli.PrintWrapped(out, "", heading)
			list("imported columns", p.Used)
			list("status columns", p.Access)
			list("not imported", p.Ignored)
			list("missing columns", p.Missing)
		}
	}
}

func printImport(out io.Writer, r *importer.Report, file string) {
	for _, c := range r.Tables {
		if c.Read > 0 {
			cli.PrintWrapped(out, "", describeCounts(c))
		}
	}

	fmt.Fprintln(out)
	for _, n := range refusalsFirst(r.Reasons)[:min(len(r.Reasons), shownReasons)] {
		cli.PrintWrapped(out, "- ", fmt.Sprintf("%s, %s: %s (%s; example: %s)",
			plural.Count(n.Rows, n.Kind, n.Kind+"s"), n.Field, n.Reason, shownOutcome(n.Outcome), exampleRow(n)))
	}

	if len(r.Reasons) > 0 {
		tellWhereNotesAre(out, file)
	}

	printSummary(out, r)
}

func describeCounts(c importer.Counts) string {
	line := fmt.Sprintf("%ss: %d read", c.Kind, c.Read)
	add := func(outcome string, rows int) {
		if rows > 0 {
			line += fmt.Sprintf(", %d %s", rows, outcome)
		}
	}

	add("created", c.Created)
	add("updated", c.Updated)
	add("unchanged", c.Unchanged)
	add("deleted at source", c.Deleted)
	add("refused", c.Refused)
	return line
}

// refusalsFirst keeps the reasons why rows are missing from being lost among the notes about accepted rows.
func refusalsFirst(reasons []importer.Reason) []importer.Reason {
	var refusals, others []importer.Reason
	for _, reason := range reasons {
		if reason.Outcome == api.ImportRefused {
			refusals = append(refusals, reason)
		} else {
			others = append(others, reason)
		}
	}

	return append(refusals, others...)
}

func exampleRow(n importer.Reason) string {
	if n.NameOfFirst == "" {
		return cmp.Or(n.First, "none")
	}
	return fmt.Sprintf("%q with the ID %s", n.NameOfFirst, n.First)
}

// shownOutcome tells a person that the outcome is that of the whole row, and not of the field in the next column. It avoids
// "imported", which would be false in a dry run and for a group that already exists.
func shownOutcome(outcome string) string {
	switch outcome {
	case api.ImportKept:
		return "row accepted"
	case api.ImportRefused:
		return "row refused"
	}
	return outcome
}

// tellWhereNotesAre names the file of --report, or suggests that flag.
func tellWhereNotesAre(out io.Writer, file string) {
	if file != "" {
		fmt.Fprintf(out, "The full list of notes is in %s.\n", file)
		return
	}
	cli.PrintWrapped(out, "", "To save the notes about all rows in a file, add --report FILE.")
}

// formAtSource describes the format of a user's password hash in the source database, without a final period.
func formAtSource(ctx context.Context, url string, mapping mapping.Mapping, username string) (string, error) {
	source, err := importer.OpenAgain(ctx, url, mapping)
	if err != nil {
		return "", err
	}

	hash, found, err := source.HashOf(ctx, username)
	if err != nil {
		return "", err
	}
	if !found {
		return "The source database has no user with this name, or marks the user as deleted", nil
	}

	form, err := secret.Recognize(hash)
	if err != nil {
		sentence := "Keystone can't use this user's password hash from the source database, because " + err.Error()
		if hash == "" {
			sentence = "This user has no password in the source database"
		}
		if beginning := secret.Beginning(hash); beginning != "" {
			sentence += ". The hash begins with " + beginning
		}
		return sentence, nil
	}

	sentence := "In the source database, the user's password hash has the format " + form + ", which Keystone supports"
	if strings.HasPrefix(form, "Firebase") {
		sentence += ". However, even the correct password fails on a node that lacks KEYSTONE_FIREBASE_KEY, so make sure that every node has this setting"
	}
	return sentence, nil
}
