package main

import (
	"fmt"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/backup"
)

// printConsequences tells people what a restore or a recovery has ended. With --json, the command's answer has the same facts.
func printConsequences(cmd *cobra.Command, c backup.Consequences) {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return
	}
	out := cmd.OutOrStdout()
	var rows []table.Row
	for _, l := range c.Losses {
		rows = append(rows, table.Row{l.Title, l.Count, l.Outcome, l.Remedy})
	}
	if len(rows) > 0 {
		cli.Table(out, table.Row{"affected", "count", "outcome", "what to do"}, rows)
	}
	fmt.Fprintln(out, "All access tokens are invalid, including service tokens. All signing keys were replaced, except for a shared HS256 key.")
	fmt.Fprintln(out, "New entries in the audit log and the Raft log get much higher numbers than before, so that no number is used twice.")
	if c.CommandsWere > 0 {
		fmt.Fprintf(out, "The data was upgraded from an older format (command version %d) to the format of this release. Earlier releases can no longer open the data.\n", c.CommandsWere)
	}
}
