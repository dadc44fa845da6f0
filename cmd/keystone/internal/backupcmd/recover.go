package backupcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/setup"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// RecoverCommand is keystone cluster recover.
func RecoverCommand() *cobra.Command {
	var inspect, resetDates bool
	var with salvageFlags
	cmd := cli.JSONFlag(&cobra.Command{
		Use:   "recover",
		Short: "Recover a cluster from one node when most nodes are permanently lost",
		Long: `Turns one stopped node into a single-node cluster. Use this command only if most nodes are permanently lost. If you can
start a majority of the nodes again, do that instead. If only the clock was wrong, use keystone cluster repair-clock.

If several nodes are left, run the command with --inspect on each node. The output shows the term (election number) and
the index of the node's last log entry. Run the recovery on the node with the highest term. If several nodes have that
term, choose the node with the highest index. On each of the other nodes, move the data folder to another place, and
then start the node with --join.

The command uses all intact data in the data folder. This includes the subfolders named damaged-*, in which the node
keeps files from earlier repairs. With --with, you can add data from other places:
  - If --inspect shows damage on any node, copy the data folders of the other nodes to this machine. Pass each folder
    to --with.
  - If the node's database (the state file) is damaged, you can pass a backup to --with. The command then starts from
    the backup, and applies the later changes from the log.

If a change was stored only on the lost nodes, that change is gone. The lost changes may include revocations. For this
reason, all tokens, sessions and emailed links stop working, and the signing keys are replaced. The shared key for
HS256, if you use one, is not replaced. API keys are suspended until you resume them. The command lists everything that
was revoked or suspended. The cluster gets a new ID. The other nodes of the old cluster stop when they have contact
with the recovered cluster, and don't start again with their old data. So practice only on a machine that can't reach them.
Old nodes that have had no such contact can still form a majority, so move their data aside before you reconnect them.

Timestamps in the future are reset to this machine's current time, so check this machine's clock first.

The old data is kept in a subfolder of the data folder. Protect that subfolder as carefully as the current data.`,
		Example: `  keystone cluster recover --data /var/lib/keystone --inspect
  keystone cluster recover --data /var/lib/keystone --yes
  keystone cluster recover --data /var/lib/keystone --with /root/data-of-b --with /root/data-of-c --yes
  keystone cluster recover --data /var/lib/keystone --with monday.ksb --identity ./backup-key --yes`,
		Args: cobra.NoArgs,
	})
	config.AddFlags(cmd.Flags(), "data", "config", "cluster")
	cmd.Flags().BoolVar(&inspect, "inspect", false, "change nothing, and show how recent this node's data is, so that you can choose the node to recover from")
	with.add(cmd)
	AddResetDatesFlag(cmd, &resetDates)
	cli.Asking(cmd, func(*cobra.Command, []string) string {
		if inspect {
			return ""
		}
		return "the other nodes will be removed from the cluster, and everybody will have to sign in again. " +
			"Even a practice run on a copy stops the real nodes if it can reach them. To look at this node first without changing anything, use --inspect"
	})
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := config.OfNode(cmd.Flags())
		if err != nil {
			return err
		}
		salvage, err := with.salvage(cmd)
		if err != nil {
			return err
		}
		if inspect {
			s, err := node.InspectWith(c.Node, salvage)
			if err != nil {
				return err
			}
			return printStanding(cmd, s)
		}
		salvage.ResetFutureDates = resetDates
		salvage.Approve = CheckOldNodes(cmd)
		out, kept, err := node.RecoverWith(c.Node, salvage)
		if err != nil {
			return err
		}
		cli.Announce(cmd, "Recovered the node %q as a single-node cluster.", out.Node)
		if err := PrintRecovered(cmd, out, kept); err != nil {
			return err
		}
		setup.PrintStartAdvice(cmd, c, out.Node)
		return nil
	}
	return cmd
}

func warnOfClockRepair(cmd *cobra.Command, c backup.ClockRepair) {
	if !c.ClockWas.IsZero() {
		fmt.Fprintf(cmd.ErrOrStderr(), "The last change was dated %s, which is in the future. Keystone has reset all future timestamps to this machine's current time. It did not change the audit log, or dates that people entered before the clock went wrong.\n", c.ClockWas.Format(time.RFC3339))
	}
	if len(c.MovedEnds) > 0 {
		fmt.Fprintln(cmd.ErrOrStderr(), "These end dates were set back too, so that nobody regains access or keeps it for longer. If an old date was right, enter it again.")
	}

	for _, end := range c.MovedEnds {
		what := "account"
		if end.Membership != "" {
			what = fmt.Sprintf("membership in %q", end.Membership)
		}
		fmt.Fprintf(cmd.ErrOrStderr(), "  %q, %s: from %s to %s\n", end.Username, what, end.Was.Format(time.RFC3339), end.Ends.Format(time.RFC3339))
	}
}

func printStanding(cmd *cobra.Command, s backup.Standing) error {
	warnOfDamage(cmd, s)
	rows := []table.Row{
		{"node", s.Node},
		{"cluster", s.ClusterID},
		{"last term", s.LastTerm},
		{"last index", s.LastIndex},
		{"applied index", s.Applied},
		{"commands", s.Commands},
	}
	for _, m := range s.Members {
		role := "voter"
		if !m.Voter {
			role = "non-voter"
		}
		rows = append(rows, table.Row{"member", fmt.Sprintf("%s at %s, %s", m.Name, m.Address, role)})
	}
	return cli.Present(cmd, s, table.Row{"standing", ""}, rows)
}

// PrintRecovered says what a recovery has done. kept is the folder with the previous data.
func PrintRecovered(cmd *cobra.Command, out backup.Recovered, kept string) error {
	warnOfDamage(cmd, out.Standing)
	warnOfClockRepair(cmd, out.ClockRepair)
	dropped := strings.Join(out.Dropped, ", ")
	if dropped == "" {
		dropped = "nobody"
	}

	w := cmd.OutOrStdout()
	err := cli.Present(cmd, out, table.Row{"recovered", ""}, []table.Row{
		{"node", out.Node},
		{"last log entry kept", out.LastIndex},
		{"cluster", out.NewClusterID},
		{"previous cluster", out.ClusterID},
		{"removed nodes", dropped},
		{"only tokens with this epoch number are valid", out.NewEpoch},
		{"sessions ended", out.Sessions},
		{"previous data saved in", kept},
	})
	if asJSON, _ := cmd.Flags().GetBool("json"); err == nil && !asJSON {
		if out.InexactReplay {
			fmt.Fprintln(w, "Some changes in the Raft log were from a release before 0.12.0, "+
				"and were applied by today's rules. Their audit entries have new numbers.")
		}
		printConsequences(cmd, out.Consequences)
		fmt.Fprintln(w, "All earlier tokens and sessions are invalid. Start this node. Then start each of the other nodes with an empty data folder and --join.")
		if len(out.Dropped) > 0 {
			fmt.Fprintln(w, oldNodesLimit)
		}
	}
	return err
}

// AddResetDatesFlag defines --reset-future-dates.
func AddResetDatesFlag(cmd *cobra.Command, to *bool) {
	cmd.Flags().BoolVar(to, "reset-future-dates", false, "confirm that this machine's clock is right although the data is dated later, and reset those timestamps")
}
