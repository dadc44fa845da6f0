package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/backupcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/rekeycmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/setup"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/upgradecmd"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// Command is keystone cluster.
func Command() *cobra.Command {
	return cli.Group("cluster", "Show and manage the cluster",
		clusterStatusCommand(), setup.JoinCommand(), clusterRemoveCommand(), clusterTransferCommand(), clusterPromoteCommand(), clusterDemoteCommand(), clusterCompactCommand(),
		setup.RenumberCommand(), clusterSetTimeCommand(),
		backupcmd.RecoverCommand(), clusterConfirmDateCommand(), clusterRepairClockCommand(), clusterRevokeAllCommand(), rekeycmd.Command())
}

func clusterStatusCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the leader, and whether all are up to date",
		Long: `Shows all nodes, as seen by the node on this machine. The column LAG shows by how many log entries a node is behind the
leader. The column STATE HASH shows whether a node has the same data as this node. The data is compared at the same
position in the log. The column CLOCK shows how far a node's clock is ahead of (+) or behind (-) the other clocks.`,
		Example: `  keystone cluster status
  keystone cluster status --data /var/lib/keystone --json`,
		Args: cobra.NoArgs,
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			status, err := c.Cluster(ctx)
			if err != nil {
				return fmt.Errorf("can't get the status from the node: %w", err)
			}
			return printStatus(cmd, status)
		})
	}
	return cmd
}

func clusterRevokeAllCommand() *cobra.Command {
	var reason string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "revoke-all",
		Short: "Revoke every token and session in the cluster",
		Long: `Revokes every token, session and emailed link on all nodes, and replaces the signing keys. Everybody has to sign in
again. Use this command if you suspect a theft, but don't know which tokens or keys were stolen. You don't need the
command after restoring a backup, because a restore already revokes everything.`,
		Example: `  keystone cluster revoke-all --reason "tokens were stolen" --yes`,
		Args:    cobra.NoArgs,
	}))

	cmd.Flags().StringVar(&reason, "reason", "", "reason, for the audit log and the cluster status")
	cli.Asking(cmd, func(*cobra.Command, []string) string {
		if reason == "" {
			return ""
		}
		return "all tokens and sessions will be revoked, and everybody will have to sign in again"
	})

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if reason == "" {
			return errors.New("give a reason with --reason; the audit log records the reason")
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			e, err := c.RevokeAll(ctx, reason)
			if err != nil {
				return fmt.Errorf("nothing was revoked: %w", err)
			}

			if cli.Summarize(cmd, "Revoked all tokens and sessions, and replaced the signing keys. Everybody has to sign in again.") {
				return nil
			}
			return cli.Present(cmd, e, table.Row{"epoch", "begun", "reason"}, []table.Row{{e.Number, e.RaisedAt, e.Reason}})
		})
	}
	return cmd
}

func printStatus(cmd *cobra.Command, status api.Cluster) error {
	out := cmd.OutOrStdout()
	if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON {
		leader := status.Leader
		if leader == "" {
			leader = "none"
		}

		fmt.Fprintf(out, "cluster %s   leader %s   term %d   data format: command version %d\n",
			status.ClusterID, leader, status.Term, status.Commands)

		if e := status.Epoch; e != nil {
			fmt.Fprintf(out, "All tokens issued before %s were revoked (epoch %d). Reason: %s\n",
				e.RaisedAt.Format("2006-01-02 15:04:05 MST"), e.Number, e.Reason)
		}

		if status.Stale {
			fmt.Fprintln(out, "This node cannot reach a leader that has a majority of the nodes. The status below is this node's own view, and may be out of date.")
		}
		if !status.HasMembers() {
			fmt.Fprintln(out, `This node waits to join a cluster. If that lasts, run "keystone doctor".`)
		}
		if status.ReadOnly {
			fmt.Fprintln(out, "DISK FULL: nothing can be changed until you free some disk space. Reading still works.")
		}

		for _, n := range status.Nodes {
			if n.DownSince != nil {
				fmt.Fprintf(out, "The node %q has not answered since %s.\n", n.Name, n.DownSince.UTC().Format("2006-01-02 15:04 MST"))
			}
			if n.Trouble != "" {
				fmt.Fprintf(out, "%s: %s\n", n.Name, n.Trouble)
			}

			tellCompaction(out, n)
			tellSetAside(out, n)
		}

		if status.Mixed {
			fmt.Fprintln(out, "The nodes run different versions of Keystone. To use the new features, upgrade the remaining nodes.")
		}

		tellHeldVersion(cmd, status)
		upgradecmd.TellUpgradeBackups(out, status.Nodes)
	}

	var rows []table.Row
	for _, n := range status.Nodes {
		applied, lag := progress(n)
		rows = append(rows, table.Row{n.Name, n.Role, n.State, n.HTTP, n.Address, n.Version, supportedVersions(n), applied, lag, hashAgreement(n), leaseOf(n), freeDisk(n), clockOffset(n)})
	}

	header := table.Row{
		"node", "role", "state", cli.Optional("http"), cli.Optional("cluster"), "version", cli.Optional("commands/format"), cli.Optional("applied"),
		"lag", "state hash", "lease", "free disk", "clock",
	}
	if err := cli.Present(cmd, status, header, rows); err != nil {
		return err
	}

	if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON {
		tellMachines(cmd, status.Nodes)
		tellOtherSettings(cmd, status.Nodes)
		tellCallers(cmd, status.Nodes)
	}
	return nil
}

// tellMachines says who has the shared address, and what is wrong with keepalived and chrony.
func tellMachines(cmd *cobra.Command, nodes []api.Node) {
	out := cmd.OutOrStdout()
	var configured, held bool
	var slowdown *api.Slowdown
	for _, n := range nodes {
		if shared := n.SharedAddress; shared != nil {
			configured = true
			if shared.Held {
				held = true
				fmt.Fprintf(out, "The node %q has the shared address %s.\n", n.Name, shared.Address)
			}
			if shared.Problem != "" {
				fmt.Fprintf(out, "On the node %q, %s.\n", n.Name, shared.Problem)
			}
		}

		switch {
		case n.LocalTime == nil:
		case n.LocalTime.Problem != "":
			fmt.Fprintf(out, "On the node %q, %s.\n", n.Name, n.LocalTime.Problem)
		case !n.LocalTime.Agreed:
			fmt.Fprintf(out, "The node %q can't tell yet which clock is right. If that lasts a minute, start the missing nodes, or run keystone cluster set-time.\n", n.Name)
		}

		if n.LocalTime != nil && slowdown == nil {
			slowdown = n.LocalTime.Slowdown
		}
	}

	if slowdown != nil {
		tellSlowdown(out, *slowdown)
	}
	if configured && !held {
		fmt.Fprintln(out, "No reachable node has the shared address.")
	}
}

// tellCallers says how many services cache token checks at each node, and names those that delay revocations.
func tellCallers(cmd *cobra.Command, nodes []api.Node) {
	for _, n := range nodes {
		if n.Callers > 0 {
			fmt.Fprintf(cmd.OutOrStdout(), "%s a cache of token introspection results from the node %q.\n", plural.Count(n.Callers, "service keeps", "services keep"), n.Name)
		}

		for _, slow := range n.SlowCallers {
			fmt.Fprintf(cmd.OutOrStdout(), "The service %q (client %q, IP address %s) was slow to update its token cache. "+
				"This delayed %s on the node %q. Check the service's load and network connection.",
				slow.Caller, slow.ClientID, slow.Address, plural.Count(slow.Late, "revocation", "revocations"), n.Name)

			if slow.Paused {
				fmt.Fprint(cmd.OutOrStdout(), " The service is not allowed to cache at the moment. This pause ends within a minute.")
			}

			fmt.Fprintln(cmd.OutOrStdout())
		}
	}
}

// tellHeldVersion says which nodes hold the upgrade back, and how to go on.
func tellHeldVersion(cmd *cobra.Command, status api.Cluster) {
	if status.Held && status.HoldsUpgrades {
		fmt.Fprintln(cmd.OutOrStdout(), "The upgrade is not finished, because KEYSTONE_HOLD_UPGRADES is set. "+
			`The new features are off, and you can still go back to the previous release, `+iam.PreviousRelease+`. `+
			`To finish the upgrade, run "keystone upgrade finish".`)
	} else if status.Held {
		names, nodes := cli.QuoteEach(status.HoldingNodes()), "nodes"
		if len(names) == 1 {
			nodes = "node"
		}

		fmt.Fprintf(cmd.OutOrStdout(), "The upgrade is not finished, because KEYSTONE_HOLD_COMMAND_VERSION is set on the %s %s. "+
			"The new features are off, and you can still go back to the previous release, "+iam.PreviousRelease+". "+
			"To finish the upgrade, run \"keystone upgrade finish\". Afterward, remove the setting.\n", nodes, strings.Join(names, ", "))
	}
}

// tellOtherSettings names the nodes whose configuration differs from the cluster's settings, which take precedence.
func tellOtherSettings(cmd *cobra.Command, nodes []api.Node) {
	found := false
	for _, n := range nodes {
		if len(n.OtherSettings) > 0 {
			found = true
			fmt.Fprintf(cmd.OutOrStdout(), "The configuration of the node %q differs from the cluster's settings for %s.\n", n.Name, strings.Join(n.OtherSettings, ", "))
		}
	}

	if found {
		fmt.Fprintln(cmd.OutOrStdout(), "Where the two differ, the cluster's settings apply. To see the cluster's settings, run \"keystone settings show\". To change a setting, run \"keystone settings set\".")
	}
}

// progress returns a node's applied index and lag. Both are unknown if the node does not answer, and showing a lag of 0
// would suggest that it is up to date.
func progress(n api.Node) (applied, lag any) {
	if n.State != "alive" {
		return "-", "-"
	}
	return n.AppliedIndex, n.Lag
}

// leaseOf tells whether a node may answer from its own state.
func leaseOf(n api.Node) string {
	switch {
	case n.State != "alive":
		return "-"
	case n.HasLease:
		return "yes"
	}
	return "no"
}

// freeDisk formats the free space on the disk with a node's data.
func freeDisk(n api.Node) string {
	if n.DiskFree == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f GiB", float64(n.DiskFree)/(1<<30))
}

func clockOffset(n api.Node) string {
	if n.ClockOffsetMS == nil {
		return "-"
	}
	offset := time.Duration(*n.ClockOffsetMS) * time.Millisecond
	if offset.Abs() >= 48*time.Hour {
		return fmt.Sprintf("%+.0fd", offset.Hours()/24)
	}
	return fmt.Sprintf("%+.2fs", offset.Seconds())
}

// supportedVersions formats the command version and the state file format that a node supports.
func supportedVersions(n api.Node) string {
	if n.Commands == 0 {
		return "-"
	}
	return fmt.Sprintf("%d/%d", n.Commands, n.Format)
}

func hashAgreement(n api.Node) string {
	switch {
	case n.Agrees == nil:
		return "not known"
	case *n.Agrees:
		return "equal"
	}
	return "DIFFERS"
}

func tellSetAside(out io.Writer, n api.Node) {
	if len(n.LostChanges) > 0 {
		fmt.Fprintf(out, "A machine was rolled back, so the cluster may have lost changes that the node %q had. Keep %s in its data folder, and run \"keystone doctor\".\n",
			n.Name, strings.Join(n.LostChanges, ", "))
	}

	damaged := slices.DeleteFunc(slices.Clone(n.DamagedCopies), func(name string) bool { return slices.Contains(n.LostChanges, name) })
	if len(damaged) > 0 {
		fmt.Fprintf(out, "The node %q found damaged data. Check its disk. When all nodes are ready, delete the damaged copies (%s) from its data folder.\n",
			n.Name, strings.Join(damaged, ", "))
	}
}
