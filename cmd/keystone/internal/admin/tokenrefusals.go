package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func tokenRefusalsCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "refusals",
		Short: "List the latest token checks that were refused or slow, and count them by reason",
		Long: `Asks all nodes for the introspections and the checks by reverse proxies that they have refused, or answered slowly.
Each node keeps about 4,000 of them in memory until it restarts. For the details of one, run keystone token explain
--request ID.`,
		Example: `  keystone token refusals --client orders
  keystone token refusals --reason slow --limit 100 --json`,
		Args: cobra.NoArgs,
	}))

	var q api.RefusalQuery
	f := cmd.Flags()
	f.StringVar(&q.ClientID, "client", "", "only the checks of the service or website with this client_id")
	cli.SetsField(f, "client_id", "client")
	f.StringVar(&q.Reason, "reason", "", "only the checks with this reason, such as expired or slow")
	limit := f.String("limit", fmt.Sprint(api.DefaultRefusals), "number of checks to list, at most 200")
	cli.MarkNumbers(f, "limit")

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		count, err := cli.WholeNumber("limit", *limit, 1, api.MaxRefusals)
		if err != nil {
			return err
		}

		q.Limit = int(count)
		return showRefusals(cmd, q, printRefusals)
	}
	return cmd
}

// showRefusals asks all nodes, and prints their answer as JSON or with show.
func showRefusals(cmd *cobra.Command, q api.RefusalQuery, show func(*cobra.Command, api.TokenRefusals)) error {
	return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
		found, err := c.TokenRefusals(ctx, q)
		if err != nil {
			return err
		}

		if len(found.SilentNodes) > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(), "Warning: the checks of %s are missing. "+
				"A node gives no answer if it is down, cut off or not upgraded yet.\n", strings.Join(found.SilentNodes, ", "))
		}
		if q.RequestID != "" && len(found.Checks) == 0 {
			return errNoRecord
		}

		if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
			return json.NewEncoder(cmd.OutOrStdout()).Encode(found)
		}
		show(cmd, found)
		return nil
	})
}

var errNoRecord = errors.New("no refused or slow check with this ID was found. " +
	"Keystone may have accepted the token, and the service has refused the request itself. " +
	"Or the service did not pass the ID on, or the node has restarted or dropped the check since. " +
	"If the request was no token check, search the nodes' logs for the ID. " +
	"For a sign-in, also run: keystone audit sign-ins --request ID")

func printRefusals(cmd *cobra.Command, found api.TokenRefusals) {
	out := cmd.OutOrStdout()
	if len(found.Counts) == 0 {
		fmt.Fprintln(out, "No refused or slow checks were found.")
		return
	}

	var checks, counts []table.Row
	for _, c := range found.Checks {
		checks = append(checks, table.Row{cli.UTC(c.Time), c.RequestID, c.ClientID, c.Reason, c.Subject, durationOf(c), c.Node})
	}
	for _, c := range found.Counts {
		counts = append(counts, table.Row{c.ClientID, c.Reason, c.Count})
	}

	header := table.Row{"time", "request", "client", "reason", cli.Optional("subject"), cli.Optional("took"), cli.Optional("node")}
	cli.Table(out, header, checks)
	fmt.Fprintln(out, "\nSince the nodes started:")
	cli.Table(out, table.Row{"client", "reason", "count"}, counts)
}

func durationOf(c api.RecordedCheck) string { return fmt.Sprintf("%.1f ms", c.DurationMs) }

func phasesOf(p api.Phases) string {
	var waits []string
	add := func(name string, ms float64) {
		if ms > 0 {
			waits = append(waits, fmt.Sprintf("%s %.1f ms", name, ms))
		}
	}

	add("lease", p.LeaseMs)
	add("hash_wait", p.HashWaitMs)
	add("hash", p.HashMs)
	add("provider", p.ProviderMs)
	add("commit", p.CommitMs)
	add("fence", p.FenceMs)
	return strings.Join(waits, ", ")
}

// printChecksOfRequest shows the oldest first. A request has several if it was retried, or checked by several services.
func printChecksOfRequest(cmd *cobra.Command, found api.TokenRefusals) {
	for i, c := range slices.Backward(found.Checks) {
		rows := []table.Row{
			{"reason", c.Reason},
			{"explanation", printable(c.Explanation)},
			{"what to do", printable(c.Remedy)},
			{"asked by", c.ClientID},
			{"subject", printable(c.Subject)},
			{"time", cli.UTC(c.Time)},
			{"took", durationOf(c)},
			{"waited for", phasesOf(c.Phases)},
			{"node", c.Node},
			{"endpoint", c.Endpoint},
			{"request ID", c.RequestID},
			{"trace ID", c.TraceID},
		}
		rows = slices.DeleteFunc(rows, func(row table.Row) bool { return row[1] == "" })

		cli.Table(cmd.OutOrStdout(), table.Row{"field", "value"}, rows)
		if i > 0 {
			fmt.Fprintln(cmd.OutOrStdout())
		}
	}
}
