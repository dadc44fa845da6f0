package admin

import (
	"context"
	"fmt"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

// named builds a command that takes exactly one argument: the name of the resource that it works on.
func named(use, what, short, example string, run func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error) *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     use + " " + what,
		Short:   short,
		Example: example,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return fmt.Errorf("%s needs one %s", cmd.CommandPath(), what)
			}
			return nil
		},
	}))

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return run(ctx, cmd, c, args[0]) })
	}
	return cmd
}

// removal builds a "delete" command that asks for confirmation. With --json, it prints nothing, and only the exit code
// shows the result.
func removal(what, short, example string, remove func(*client.Client, context.Context, string) error) *cobra.Command {
	return cli.Asking(named("delete", what, short, example+"\n"+example+" --yes", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		if err := remove(c, ctx, name); err != nil {
			return err
		}
		if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON && !cli.Summarize(cmd, "Deleted the %s %s.", cmd.Parent().Name(), name) {
			fmt.Fprintf(cmd.OutOrStdout(), "Deleted the %s %s.\n", cmd.Parent().Name(), name)
		}
		return nil
	}), func(_ *cobra.Command, args []string) string { return args[0] + " will be deleted permanently" })
}

// ruleChange adds --dry-run and --yes to a command that changes who gets access.
func ruleChange(cmd *cobra.Command) *cobra.Command { return operator.ChangesRules(withDryRun(cmd)) }

// withDryRun adds --dry-run to a command that can take access away.
func withDryRun(cmd *cobra.Command) *cobra.Command {
	return operator.WithDryRun(cmd, func(cmd *cobra.Command, loss api.AccessLoss) error {
		if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
			return cli.Present(cmd, loss, nil, nil)
		}

		cli.Announce(cmd, "This is a dry run. Nothing was changed.")
		printLoss(cmd.OutOrStdout(), &loss)
		return nil
	})
}

// listing builds a "list" command with the flags --search and --sort. show fetches and prints the entries.
func listing(short, example, sorts string, show func(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error) *cobra.Command {
	q := client.ListQuery{PerPage: 100, Filters: map[string]string{}}
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{Use: "list", Short: short, Example: example, Args: cobra.NoArgs}))
	cmd.Flags().StringVar(&q.Search, "search", "", "only entries whose name or description contains these words")
	cmd.Flags().StringVar(&q.Sort, "sort", "", "sort order, as FIELD,asc or FIELD,desc, where FIELD is "+sorts)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return show(ctx, cmd, c, q) })
	}
	return cmd
}

// walk calls page for each page of a list, until page returns an error or no next cursor.
func walk(q client.ListQuery, page func(client.ListQuery) (next *string, err error)) error {
	for {
		next, err := page(q)
		if err != nil || next == nil {
			return err
		}
		q.Cursor = *next
	}
}

// walkShowing is walk for a list that the command prints, so that the user waits for it.
func walkShowing(cmd *cobra.Command, q client.ListQuery, page func(client.ListQuery) (*string, error)) error {
	progress := cli.NewProgress(cmd.ErrOrStderr())
	defer progress.End()

	number := 0
	return walk(q, func(q client.ListQuery) (*string, error) {
		if number++; number > 1 {
			progress.Report("Reading page %d.", number)
		}
		return page(q)
	})
}

// describe prints one resource as a table with a row for each field. The resource's name is not used as the header,
// because a header loses its letter case.
func describe(cmd *cobra.Command, answer any, fields ...table.Row) error {
	return cli.Present(cmd, answer, table.Row{"field", "value"}, fields)
}
