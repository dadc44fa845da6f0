package importcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	wrapping "github.com/jedib0t/go-pretty/v6/text"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// previewedPeople is how many people a dry run shows, which is enough to check the columns and the encoding.
const previewedPeople = 5

func printRows(out io.Writer, header table.Row, rows []table.Row) {
	if len(rows) == 0 {
		return
	}

	t := table.NewWriter()
	t.SetStyle(table.StyleLight)
	t.SetOutputMirror(out)
	t.SetColumnConfigs([]table.ColumnConfig{{Name: "reason", WidthMax: 70, WidthMaxEnforcer: wrapping.WrapSoft}})
	t.AppendHeader(header)
	t.AppendRows(rows)
	t.Render()
}

func printFileImport(out io.Writer, r api.ImportFileReport, o importer.Options, notesFile string) {
	fmt.Fprintf(out, "The file was read as %s (encoding: %s). This import is named %q.\n", r.Format, r.Encoding, r.Source)

	printOutcome(out, *o.FileOutcome, r.Resumed || !r.Finished)
	printFileConflicts(out, r)

	refused := 0
	var columns, people, counts []table.Row
	for _, c := range r.Columns {
		columns = append(columns, table.Row{c.Header, cmp.Or(c.Field, "(ignored)")})
	}

	for _, p := range r.People[:min(len(r.People), previewedPeople)] {
		people = append(people, table.Row{p.Line, p.Username, p.Email, p.Name, p.Active, strings.Join(p.Roles, "; "), strings.Join(p.Groups, "; ")})
	}

	if r.DryRun {
		printRows(out, table.Row{"column", "read as"}, columns)
		printRows(out, table.Row{"line", "username", "email", "name", "active", "roles", "groups"}, people)
	}

	for _, c := range r.Counts {
		refused += c.Refused
		counts = append(counts, table.Row{c.Kind + "s", c.Read, c.Created, c.Updated, c.Unchanged, c.Refused})
	}

	printRows(out, table.Row{"", "read", "created", "updated", "unchanged", "refused"}, counts)
	printRefusalEffects(out, effectsOfFile(r), r.DryRun)
	printFileNotes(out, r, notesFile)

	printMissingPeople(out, r, o.FileIsComplete)
	if err := skippedRemovalsError(r); err != nil && r.DryRun {
		cli.PrintWrapped(out, "The import would fail: ", err.Error()+".")
	}

	if len(r.LeftBehind) > 0 {
		fmt.Fprintln(out, "The file also has this data, which Keystone does not import:")
	}

	for _, left := range r.LeftBehind {
		if left.Count == 1 {
			fmt.Fprintf(out, "  %s\n", left.What)
			continue
		}
		fmt.Fprintf(out, "  %s (occurrences in the file: %d)\n", left.What, left.Count)
	}

	if r.UnverifiedAddresses > 0 {
		fmt.Fprintf(out, "%s not marked as confirmed in the file. To mark all addresses as confirmed, add --verify-addresses. "+
			"Do this only if they belong to your organization.\n", plural.Count(r.UnverifiedAddresses, "email address is", "email addresses are"))
	}

	if r.WithoutPassword > 0 {
		fmt.Fprintln(out, plural.Count(r.WithoutPassword, "person has", "people have")+" no usable password in the file. "+
			"With --invite FILE, each gets an invitation link, unless they already have a password in Keystone.")
	}

	if r.Resumed {
		fmt.Fprintln(out, "An earlier run already imported the first rows of the file. The numbers above do not include those rows.")
	}

	isAllRefused := !slices.ContainsFunc(r.Counts, func(c api.ImportCounts) bool { return c.Refused < c.Read })
	if nobodyKept(r) && isAllRefused && r.Finished && !r.DryRun {
		fmt.Fprintln(out, nothingImported(effectsOfFile(r))+".")
		return
	}

	keepsAccess := r.SkippedRemovals > 0 || effectsOfFile(r).AtBrake > 0
	if keepsAccess && r.Finished && !r.DryRun && refused == 0 {
		fmt.Fprintln(out, "The import has ended, but some people keep access that the file does not give them.")
		return
	}

	fmt.Fprintln(out, ending(r.DryRun, r.Finished, refused)+".")
}

func printMissingPeople(out io.Writer, r api.ImportFileReport, suspends bool) {
	if r.Missing > 0 {
		advice := ". If the file has everybody, add --suspend-missing."
		if suspends {
			advice = ": " + someOf(r.MissingPeople, r.Missing) + "."
		}
		people := plural.Count(r.Missing, "person of this import has", "people of this import have")
		cli.PrintWrapped(out, "Missing: ", people+" no row in the file"+advice)
	}

	if r.Uncovered > 0 && suspends {
		cli.PrintWrapped(out, "Not covered: ", "--suspend-missing won't notice when these people leave the file, "+
			"because they belong to another import: "+someOf(r.UncoveredPeople, r.Uncovered)+
			". To cover them, add --take-over.")
	}
}

// someOf lists names, which may be only the first ones of total.
func someOf(names []string, total int) string {
	if more := total - len(names); more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), more)
	}
	return strings.Join(names, ", ")
}

// printFileConflicts comes early, because the operator must decide each conflict of names.
func printFileConflicts(out io.Writer, r api.ImportFileReport) {
	at := slices.IndexFunc(r.Notes, func(n api.ImportFileNote) bool {
		return isNameConflict(n.Outcome, n.Rule, n.Field)
	})
	if at < 0 {
		return
	}

	first := r.Notes[at]
	cli.PrintWrapped(out, "Conflict: ", fmt.Sprintf("some names are already in use (example: the %s of %q in line %d). "+
		"If these are other people, add --on-conflict rename.", first.Field, first.Name, first.Line))

	if r.EarlierImport != "" {
		fmt.Fprintf(out, "Some of these people may come from the import %[1]q. To update them, add --name %[1]s.\n",
			r.EarlierImport)
	}
}

// printFileNotes shows refusals first, each with its line, and other notes once for all rows that have them.
func printFileNotes(out io.Writer, r api.ImportFileReport, notesFile string) {
	var refused, renamed, kept []api.ImportFileNote
	alike := map[[2]string]int{}
	for _, n := range r.Notes {
		switch {
		case n.Outcome == api.ImportRefused:
			refused = append(refused, n)
		case n.Rule == api.RuleSkippedRemoval && len(renamed) < shownReasons, // each one needs a decision
			n.Field == "posix_name": // each one may need a change on hosts
			renamed = append(renamed, n)
		default:
			key := [2]string{n.Field, n.Reason}
			alike[key]++
			if alike[key] == 1 {
				kept = append(kept, n)
			}
		}
	}

	var rows []table.Row
	for _, n := range slices.Concat(refused[:min(len(refused), shownReasons)], kept[:min(len(kept), shownReasons)], renamed) {
		name := n.Kind + " " + n.Name
		if others := alike[[2]string{n.Field, n.Reason}] - 1; others > 0 && n.Outcome != api.ImportRefused {
			name += fmt.Sprintf(" and %d more", others)
		}
		rows = append(rows, table.Row{n.Line, name, shownOutcome(n.Outcome), n.Field, n.Reason})
	}

	printRows(out, table.Row{"line", "", "outcome", "field", "reason"}, rows)
	saved := notesFile != "" && len(rows) > 0
	shortened := len(rows) < len(r.Notes)+r.NotesLeftOut
	if saved || shortened {
		tellWhereNotesAre(out, notesFile)
	}
}

// isNameConflict tells whether --on-conflict applies to a note. It can't rename an ID, a passkey or an API key.
func isNameConflict(outcome, rule, field string) bool {
	isName := field == "username" || field == "email" || field == "client_id"
	return isName && rule == api.RuleTaken && outcome == api.ImportRefused
}
