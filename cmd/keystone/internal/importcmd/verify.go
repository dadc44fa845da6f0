package importcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/admin"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func verifyCommand() *cobra.Command {
	var most, name, onConflict string
	var strict bool
	cmd := cli.JSONFlag(sourceFlags(operator.Command(&cobra.Command{
		Use:   "verify",
		Short: "Compare a PostgreSQL database with the cluster, row by row",
		Long: `Compares every row of a PostgreSQL database with Keystone's data. Use this command before you switch to Keystone, or to
check an export. It names each row and the fields that differ, but shows no other values. It exits with an error
if it finds any difference.

These are never reported as differences:
  - roles and scopes with the same name but another ID
  - usernames and email addresses that differ only in capitalization
  - an empty access_token_lifetime of a client, compared with a value that equals the cluster's default
  - address ranges in another order
  - a password hash in a format that Keystone cannot verify. Such users need a new password, and are counted in the
    column "must reset"

Keystone's data also changes after the import. The command counts these changes, and does not treat them as
differences unless you add --strict, which you should for an export:
  - rows that were created or deleted in Keystone
  - fields that were changed in Keystone, if the database has not changed them since the import
  - a newer password, last_login, locked_until, last_used, total_requests or updated_at
  - passwords whose hash Keystone replaced at a sign-in

A row that was deleted from the database after the import is a difference if Keystone still has it, unless it is a
user who is suspended or disabled. An API key that works in the database but not in Keystone is a difference too.
Sessions, refresh tokens and emailed links are not compared. The result lists the columns that are not compared.`,
		Example: `  keystone import verify --from postgres://reader@db.example.org/auth
  keystone import verify --from postgres://reader@db.example.org/reports --strict --json`,
		Args: cobra.NoArgs,
	})))
	flags := cmd.Flags()
	flags.StringVar(&name, "name", "", "name of the import to verify (default: the import that has this database's users)")
	flags.StringVar(&onConflict, "on-conflict", api.ConflictSkip, "the value that you gave keystone import. With \"rename\", the names that the import has chosen are not differences")
	flags.StringVar(&most, "list", "20", "maximum number of differences to list")
	cli.MarkNumbers(flags, "list")
	flags.BoolVar(&strict, "strict", false, "also count changes made in Keystone since the import as differences, such as new users, groups and passwords")
	addSampleKeyFlag(cmd, "It is a difference if that key does not work in Keystone")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		n, err := cli.WholeNumber("list", most, 0, 1_000_000)
		if err != nil {
			return err
		}
		if err := checkOnConflict(onConflict); err != nil {
			return err
		}
		sample, err := sampleKey(cmd)
		if err != nil {
			return err
		}
		url, m, err := sourceOf(cmd)
		if err != nil {
			return err
		}
		ctx, stop := untilInterrupted(cmd)
		defer stop()
		source, err := importer.OpenAgain(ctx, url, m)
		if err == nil {
			source.Draft.ReviewProfile(ctx)
			err = source.Doubt()
		}
		if err != nil {
			return err
		}
		for _, q := range source.Draft.OpenQuestions() {
			cli.PrintWrapped(cmd.ErrOrStderr(), "warning: ", q.Warning())
		}
		// The usual time limit of commands does not apply, because there may be much data to read.
		return operator.Run(cmd, func(_ context.Context, c *client.Client) error {
			return runVerify(ctx, cmd, c, source, verify.Options{
				Name:    name,
				Strict:  strict,
				Most:    n,
				Renamed: onConflict == api.ConflictRename,
				Sample:  sample,
			})
		})
	}
	return cmd
}

// errDifferent makes a comparison exit with an error, so that scripts notice differences.
var errDifferent = errors.New("the database and the cluster differ: see the list of differences")

func runVerify(ctx context.Context, cmd *cobra.Command, c *client.Client, source *importer.Source, o verify.Options) error {
	live := cli.NewLiveLine(cmd.ErrOrStderr())
	defer live.End()

	o.Progress = showRowsDone(live, "compared")
	snapshot, err := takeSnapshot(ctx, c)
	if err != nil {
		return err
	}
	defer func() { _ = snapshot.Store.Close() }()

	v, err := verify.Run(ctx, source, snapshot, o)
	live.End()

	if err != nil {
		return err
	}
	if err := printDifferences(cmd, v); err != nil {
		return err
	}

	warnOfProfileNews(cmd.ErrOrStderr(), v.NewInProfile)
	if !v.Same {
		return errDifferent
	}
	return nil
}

func printDifferences(cmd *cobra.Command, v *verify.Report) error {
	out := cmd.OutOrStdout()
	asJSON, _ := cmd.Flags().GetBool("json")
	if !asJSON {
		printOutcome(out, v.Outcome, false)
		notCompared := v.NotCompared
		if len(v.Outcome.StayedBehind) > 0 {
			notCompared = append([]string{"the columns and tables that are not imported"}, notCompared...)
		}

		printNames(out, "Not compared: ", notCompared)
		printNames(out, "Changed in Keystone: ", largestFirst(v.OwnChanges))
		printNames(out, "More access than in the source: ", v.MoreAccess)
		if v.MissingUsers > 0 {
			cli.PrintWrapped(out, "Missing in the database: ", plural.Count(v.MissingUsers, "user", "users")+", without access in Keystone.")
		}
		if v.MissingClients > 0 {
			clients := plural.Count(v.MissingClients, "client", "clients")
			cli.PrintWrapped(out, "Missing in the database: ", clients+", disabled in Keystone.")
		}
		if len(v.Paused) > 0 {
			printNames(out, "Missing in the database, and paused in Keystone: ", v.Paused)
		}
		if v.MissingUsers+v.MissingClients > 0 || len(v.Paused) > 0 {
			cli.PrintWrapped(out, "", "Keystone still has their data. To delete it, run keystone import sync --until-idle --delete-missing, with your --mapping if you have one.")
		}

		for _, d := range v.Differences {
			line := fmt.Sprintf("%s %s: %s", d.Kind, admin.Dash(d.ID), d.What)
			if d.Name != "" {
				line = fmt.Sprintf("%s %q with the ID %s: %s", d.Kind, d.Name, admin.Dash(d.ID), d.What)
			}
			if len(d.Fields) > 0 {
				line += " (" + strings.Join(d.Fields, ", ") + ")"
			}
			if d.Reason != "" {
				line += ": " + d.Reason
			}

			fmt.Fprintln(out, line)
			if d.Key != "" && d.What == verify.OnlyInCluster {
				fmt.Fprintf(out, "  in Keystone: %s %s\n", d.Kind, d.Key)
			} else if d.Key != "" {
				fmt.Fprintf(out, "  in the source: %s %s\n", d.Kind, d.Key)
			}
		}

		if v.More > 0 {
			fmt.Fprintf(out, "and %d more differences\n", v.More)
		}
	}

	var rows []table.Row
	for _, k := range v.Kinds {
		rows = append(rows, table.Row{
			k.Kind, k.Source, k.Cluster, k.Same, k.Different, k.OnlyAtSource, k.OnlyInCluster, k.Unrepresentable,
			k.Own, k.DeletedHere, k.MovedOn, k.HashedAnew, k.MustReset,
		})
	}

	header := table.Row{
		"kind", "source", "cluster", "same", "different", "only at source", "only here", "cannot be imported",
		"created in Keystone", "deleted in Keystone", "newer in Keystone",
		"password rehashed at a sign-in", "password must be reset",
	}

	var err error
	if cli.IsTerminal(out) && !asJSON {
		printCountsAboveZero(out, header, rows)
		adviseOnMissingRows(out, v)
	} else {
		err = cli.Present(cmd, v, header, rows)
	}

	switch {
	case err != nil || asJSON || !v.Same:
	case v.Outcome.UnprovenKeys != "":
		fmt.Fprintln(out, "The compared data is the same, but the API keys are unproven: see above.")
	default:
		fmt.Fprintln(out, "The database and the cluster have no differences in the compared data.")
	}
	return err
}

func adviseOnMissingRows(out io.Writer, v *verify.Report) {
	if slices.ContainsFunc(v.Kinds, func(k verify.Kind) bool { return k.OnlyAtSource > 0 }) {
		cli.PrintWrapped(out, "", "A row that is only at the source is new, or was refused. "+
			"To see the reasons, run keystone import --dry-run, with your --mapping if you have one.")
	}
}

// printCountsAboveZero prints one line for each kind of row.
func printCountsAboveZero(out io.Writer, header table.Row, rows []table.Row) {
	for _, row := range rows {
		var counts []string
		for i := 1; i < len(row); i++ {
			if row[i] != int64(0) {
				counts = append(counts, fmt.Sprintf("%s (%d)", header[i], row[i]))
			}
		}

		printNames(out, fmt.Sprintf("%ss: ", row[0]), counts)
	}
}
