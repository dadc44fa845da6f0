package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/ops/undone"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

const undoneAdvice = `First make rightful deletions again: keystone restore confirm NAME...
For a mistake, give the access back, as in: keystone restore resume --change deleted
Make the other changes again: keystone restore confirm --all
Changes that are only "listed" stay on the list. Repeat them yourself.
On the node, these commands need no sign-in.`

func restoreListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "list",
		Short: "List the changes that a restore to an earlier time has undone",
		Long: `Lists the changes that took access away after the time to which the cluster was restored. The effect says
what the restore did about each: the user or client is "suspended", the credential stays "ended", or the change is only
"listed".`,
		Example: "  keystone restore list",
		Args:    cobra.NoArgs,
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			list, err := allUndoneChanges(ctx, c)
			if err != nil {
				return err
			}
			return printUndoneChanges(cmd, list)
		})
	}
	return cmd
}

func allUndoneChanges(ctx context.Context, c *client.Client) (api.UndoneChanges, error) {
	list, err := c.UndoneChanges(ctx, "")
	for err == nil && list.NextCursor != nil {
		var page api.UndoneChanges
		page, err = c.UndoneChanges(ctx, *list.NextCursor)

		list.Changes = append(list.Changes, page.Changes...)
		list.NextCursor = page.NextCursor
	}
	return list, err
}

var undoneColumns = table.Row{"number", "time", "change", "of", "detail", "actor", "effect"}

func undoneRows(changes []api.UndoneChange) (rows []table.Row) {
	for _, c := range changes {
		subject := c.SubjectType + " " + cmp.Or(c.Name, c.SubjectID)
		rows = append(rows, table.Row{c.Number, c.At, c.Change, subject, c.Detail, cmp.Or(c.ActorName, c.Actor), c.Effect})
	}
	return rows
}

func printUndoneChanges(cmd *cobra.Command, list api.UndoneChanges) error {
	rows := undoneRows(list.Changes)
	err := cli.Present(cmd, list, undoneColumns, rows)
	if asJSON, _ := cmd.Flags().GetBool("json"); err != nil || asJSON || len(rows) == 0 {
		return err
	}

	w := cmd.ErrOrStderr()
	printUndoneGroups(w, list.Groups)
	fmt.Fprintf(w, "The list knows the changes up to %s.\n%s\n", formatLocalAndUTC(list.KnownUntil), undoneAdvice)
	return nil
}

var countedByEffect = map[string]string{
	undone.EffectSuspended: "users, clients, organizations or providers",
	undone.EffectEnded:     "credentials",
	undone.EffectListed:    "rules or keys",
}

func printUndoneGroups(w io.Writer, groups []api.UndoneGroup) {
	var rows []table.Row
	for _, g := range groups {
		rows = append(rows, table.Row{g.Count, countedByEffect[g.Effect], g.Change, cmp.Or(g.ActorName, g.Actor), g.Effect})
	}
	cli.Table(w, table.Row{"count", "of", "change", "actor", "effect"}, rows)
}

func countChanges(groups []api.UndoneGroup) (total int) {
	for _, g := range groups {
		total += g.Count
	}
	return total
}

// undoneDecision holds the differences between keystone restore resume and keystone restore confirm.
type undoneDecision struct {
	question, outcome string
	refusal, withheld string
	confirms          bool
	send              func(*client.Client, context.Context, api.UndoneChangesRequest) (api.UndoneChangesSettled, error)
}

func restoreResumeCommand() *cobra.Command {
	return undoneDecision{
		question: "the access that these changes took away will be given back",
		outcome:  "Resumed",
		refusal:  "their credentials were replaced after the restore",
		withheld: "These changes stay in force. If one was a mistake too, select it with --number or --change:",
		send:     (*client.Client).ResumeUndoneChanges,
	}.command(&cobra.Command{
		Use:   "resume [NAME...]",
		Short: "Give back the access that was taken away by mistake, after a restore to an earlier time",
		Long: `Treats changes from "keystone restore list" as mistakes. Select them by the names of their users or clients,
by flags, or by both. A suspension ends when no change is left for it.

An ended credential returns only with --change, --actor or --number, and the command names it first. A suspension by a
provider or an import needs one of these flags too. A lock-down is resumed only with --number or --change locked_down.
So --all lets in neither a locked-down thief nor an old password.`,
		Example: `  keystone restore resume --change deleted
  keystone restore resume --change role_lost --actor hr-sync
  keystone restore resume ada grace`,
	})
}

func restoreConfirmCommand() *cobra.Command {
	return undoneDecision{
		question: "these changes will be made again, except for those that are only listed",
		outcome:  "Confirmed",
		refusal:  "they must first arrive with the main cluster's next feed, or their organization is gone or not empty",
		withheld: "These changes were not made again. Repeat them yourself, and then select them with --number or --change:",
		confirms: true,
		send:     (*client.Client).ConfirmUndoneChanges,
	}.command(&cobra.Command{
		Use:   "confirm [NAME...]",
		Short: "Make the rightful changes again, after a restore to an earlier time",
		Long: `Treats changes from "keystone restore list" as right. Select them by the names of their users or clients, by
flags, or by both. Suspended users and clients are deleted, disabled or locked down again, or lose their role or group
again. Ended credentials can no longer return.

Changes that are only "listed", such as a narrowed role, are not made again. Repeat them yourself, and then take them
off the list with --number or --change.`,
		Example: `  keystone restore confirm --all
  keystone restore confirm --change locked_down`,
	})
}

func (d undoneDecision) command(cmd *cobra.Command) *cobra.Command {
	cmd = cli.JSONFlag(operator.Command(cmd))
	cmd.Args = cobra.ArbitraryArgs

	var request api.UndoneChangesRequest
	var numbers []uint
	cmd.Flags().StringVar(&request.Change, "change", "", "select only this kind of change, such as deleted")
	cmd.Flags().StringVar(&request.Actor, "actor", "", "select only the changes of this actor")
	cmd.Flags().UintSliceVar(&numbers, "number", nil, "select only the changes with these numbers")
	cmd.Flags().BoolVar(&request.All, "all", false, "select all changes")
	cmd.Flags().Bool("yes", false, cli.YesUsage)

	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		request.Names = names
		for _, number := range numbers {
			request.Numbers = append(request.Numbers, uint64(number))
		}

		selects := len(names) > 0 || len(numbers) > 0 || request.Change != "" || request.Actor != ""
		if request.All == selects {
			return errors.New("give either --all, or names, --change, --actor or --number. " +
				"To see the changes, run keystone restore list")
		}

		if err := d.ask(cmd, request); err != nil {
			return err
		}

		return operator.Run(cmd, func(_ context.Context, c *client.Client) error {
			// The usual time limit of commands does not apply, because the list may have every user on it.
			done, err := d.send(c, cmd.Context(), request)
			if err != nil {
				return err
			}
			return d.print(cmd, done)
		})
	}
	return cmd
}

// ask shows what will happen, also with --yes.
func (d undoneDecision) ask(cmd *cobra.Command, request api.UndoneChangesRequest) error {
	var preview api.UndoneChangesSettled
	var list api.UndoneChanges
	request.DryRun = true
	err := operator.Run(cmd, func(ctx context.Context, c *client.Client) (err error) {
		if preview, err = d.send(c, ctx, request); err != nil || d.confirms {
			return err
		}

		list, err = allUndoneChanges(ctx, c)
		return err
	})
	if err != nil || len(preview.Groups) == 0 {
		return err
	}

	printResumed(cmd.ErrOrStderr(), undone.Decision{UndoneChangesRequest: request}.Among(list.Changes))
	printUndoneGroups(cmd.ErrOrStderr(), preview.Groups)
	return cli.Confirm(cmd, d.question)
}

// printResumed names each change, because a selection by kind or actor can include rightful ones. The credentials come
// last, next to the question.
func printResumed(w io.Writer, changes []api.UndoneChange) {
	for _, part := range []struct{ effect, title string }{
		{undone.EffectSuspended, "These changes will no longer keep their users and clients out:"},
		{undone.EffectEnded, "These old credentials will work again, even if they were replaced because of a leak:"},
	} {
		some := slices.DeleteFunc(slices.Clone(changes), func(c api.UndoneChange) bool { return c.Effect != part.effect })
		if len(some) > 0 {
			fmt.Fprintln(w, part.title)
			cli.Table(w, undoneColumns, undoneRows(some))
		}
	}
}

func (d undoneDecision) print(cmd *cobra.Command, done api.UndoneChangesSettled) error {
	if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON {
		fmt.Fprintf(cmd.OutOrStdout(), "%s %s.\n", d.outcome, plural.Count(countChanges(done.Groups), "change", "changes"))
	} else if err := cli.Present(cmd, done, nil, nil); err != nil {
		return err
	}

	w := cmd.ErrOrStderr()
	if len(done.Withheld) > 0 {
		fmt.Fprintln(w, d.withheld)
		printUndoneGroups(w, done.Withheld)
	}
	if done.Remaining > 0 {
		fmt.Fprintf(w, "keystone restore list still has %s.\n", plural.Count(done.Remaining, "change", "changes"))
	}
	if len(done.Refused) > 0 {
		return fmt.Errorf("the changes with these numbers stay on the list, because %s: %v", d.refusal, done.Refused)
	}
	return nil
}
