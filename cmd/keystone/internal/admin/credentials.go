package admin

import (
	"cmp"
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
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

func userCredentialsCommand() *cobra.Command {
	return aboutUser("credentials", "List a user's credentials, such as passwords and API keys. Also list those that the user created for other users or clients", "  keystone user credentials ada",
		presentCredentials((*client.Client).UserCredentials))
}

func clientCredentialsCommand() *cobra.Command {
	return named("credentials", "CLIENT_ID", "List a client's credentials, such as secrets and API keys. Also list any that it created for others through Keystone's API", "  keystone client credentials billing",
		presentCredentials((*client.Client).ClientCredentials))
}

func presentCredentials(read func(*client.Client, context.Context, string) (api.Credentials, error)) func(context.Context, *cobra.Command, *client.Client, string) error {
	return func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		all, err := read(c, ctx, ref)
		if err != nil {
			return err
		}

		var rows []table.Row
		for _, one := range all.Credentials {
			maker := ""
			if one.MadeBy != nil {
				maker = partyName(*one.MadeBy)
				if one.Type == string(iam.TypePassword) || one.Type == string(iam.TypePasskey) {
					maker += ", or with their link"
				}
			}

			if one.Suspended {
				one.Title += " (suspended)"
			}

			rows = append(rows, table.Row{one.Title, one.Name, maker, moment(one.CreatedAt), moment(one.ExpiresAt)})
		}

		if err := cli.Present(cmd, all, table.Row{"credential", "name", "made by", "created", "expires"}, rows); err != nil {
			return err
		}

		printMadeForOthers(cmd, ref, all.MadeForOthers, all.Truncated, `effect of "`+cmd.Parent().Name()+` lock-down"`, "is revoked", "keeps working")
		return nil
	}
}

// presentLockDown prints the outcome of a lock-down. It also shows what happened to the credentials that the
// locked-down user or client had created for others.
func presentLockDown(cmd *cobra.Command, done api.SessionsEnded, name, state string) error {
	rows := []table.Row{{"state", state}, {"sessions ended", done.SessionsTerminated}}
	if done.BrowsersSignedOut > 0 {
		rows = append(rows, table.Row{"browsers signed out", done.BrowsersSignedOut})
	}

	rows = append(rows, endedRenewalRows(done.EndedRenewals)...)
	if err := cli.Present(cmd, done, table.Row{"", name}, rows); err != nil {
		return err
	}

	printUnconfirmedDevices(cmd, done.UnconfirmedDevices)
	printUnconfirmedApplications(cmd, done.UnconfirmedApplications)

	if made := done.MadeForOthers; made != nil {
		printMadeForOthers(cmd, name, made.Credentials, made.Truncated, "status", "ended", stillWorks)
	}
	return nil
}

// stillWorks is the status of a credential that keeps working after its creator has lost access.
const stillWorks = "still works; consider replacing it"

func printMadeForOthers(cmd *cobra.Command, maker string, made []api.Credential, truncated bool, column, ends, stays string) {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON || len(made) == 0 {
		return
	}

	var rows []table.Row
	for _, one := range made {
		fate := stays
		if one.EndsWithMaker {
			fate = ends
		}
		rows = append(rows, table.Row{one.Title, one.Name, partyName(one.Owner), moment(one.CreatedAt), fate})
	}

	fmt.Fprintf(cmd.OutOrStdout(), "\n%q created these credentials for other users or clients, and may have kept a copy:\n", maker)
	cli.Table(cmd.OutOrStdout(), table.Row{"credential", "name", "owner", "created", column}, rows)

	if truncated {
		fmt.Fprintf(cmd.ErrOrStderr(), "There are too many credentials to list, so only the first %d are shown. To find the rest, see the audit log.\n", len(rows))
	}
}

func partyName(p api.CredentialParty) string { return cmp.Or(p.Name, p.Kind) }

func suspendedKeysCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "suspended",
		Short:   "List the API keys and device passwords that were suspended after a restore or a recovery",
		Args:    cobra.NoArgs,
		Example: "  keystone api-key suspended",
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := c.SuspendedAPIKeys(ctx)
			if err != nil {
				return err
			}
			if err := cli.Present(cmd, all, suspendedKeysHeader(), suspendedKeyRows(all.APIKeys)); err != nil || all.Warning == "" {
				return err
			}

			_, err = io.WriteString(cmd.ErrOrStderr(), all.Warning+"\nTo make keys work again, run \"keystone api-key resume\" with their IDs or with --all.\n")
			return err
		})
	}
	return cmd
}

func suspendedKeysHeader() table.Row {
	return table.Row{"name", "owner", "expires", "last used", "id", "type"}
}

func suspendedKeyRows(keys []api.Credential) (rows []table.Row) {
	for _, k := range keys {
		rows = append(rows, table.Row{k.Name, k.Owner.Kind + " " + k.Owner.Name, moment(k.ExpiresAt), moment(k.LastUsedAt), k.ID, k.Title})
	}
	return rows
}

// keyDecision holds the differences between the commands that resume and discard suspended keys.
type keyDecision struct {
	question, outcome string
	verb              string // used instead of outcome at a terminal
	warns             bool
	send              func(*client.Client, context.Context, api.SuspendedAPIKeysRequest) (api.APIKeysChanged, error)
}

func resumeKeysCommand() *cobra.Command {
	return keyDecision{"these API keys will work again", "API keys resumed", "Resumed", true, (*client.Client).ResumeAPIKeys}.command(&cobra.Command{
		Use:   "resume [ID...]",
		Short: "Make suspended API keys and device passwords work again after a restore or a recovery",
		Long: "When a cluster is restored from a backup or recovered, Keystone suspends the API keys there and at its sites. This command makes suspended keys work again. " +
			"It first lists the keys that you have chosen, and asks for confirmation. Review this list, because it can include keys that were revoked after the backup was made. Those keys would work again too.",
		Example: "  keystone api-key resume 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d\n  keystone api-key resume --all --yes",
	})
}

func discardKeysCommand() *cobra.Command {
	return keyDecision{"these API keys will be revoked permanently", "API keys revoked", "Revoked", false, (*client.Client).DiscardAPIKeys}.command(&cobra.Command{
		Use:     "discard [ID...]",
		Short:   "Permanently revoke API keys and device passwords that were suspended after a restore or a recovery",
		Example: "  keystone api-key discard --all",
	})
}

func (d keyDecision) command(cmd *cobra.Command) *cobra.Command {
	cmd = cli.JSONFlag(operator.Command(cmd))
	cmd.Args = cobra.ArbitraryArgs
	all := cmd.Flags().Bool("all", false, "choose all suspended keys, instead of naming their IDs")
	cmd.Flags().Bool("yes", false, cli.YesUsage)
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if *all == (len(ids) > 0) {
			return errors.New("give either the IDs of the keys or --all. To see the IDs, run keystone api-key suspended")
		}

		var chosen []api.Credential
		if err := operator.Run(cmd, func(ctx context.Context, c *client.Client) (err error) {
			chosen, err = d.preview(ctx, cmd, c, ids)
			return err
		}); err != nil {
			return err
		}

		kinds := strings.NewReplacer("API keys", kindsOfKeys(chosen))
		if len(chosen) > 0 { // ask outside operator.Run, so that its time limit does not apply to the answer
			if err := cli.Confirm(cmd, kinds.Replace(d.question)); err != nil {
				return err
			}
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			done, err := d.sendInPages(ctx, c, api.SuspendedAPIKeysRequest{IDs: ids, All: *all}, len(chosen))
			if err != nil {
				return err
			}
			if cli.Summarize(cmd, "%s %s.", d.verb, countedKeys(len(done.IDs), kindsOfKeys(chosen))) {
				return nil
			}
			return cli.Present(cmd, done, table.Row{kinds.Replace(d.outcome)}, []table.Row{{len(done.IDs)}})
		})
	}
	return cmd
}

// keysAtOnce is few enough for one request on a busy machine.
const keysAtOnce = 1000

// sendInPages divides a request for all of many keys, so that a retry repeats only one page.
func (d keyDecision) sendInPages(
	ctx context.Context, c *client.Client, r api.SuspendedAPIKeysRequest, keys int,
) (done api.APIKeysChanged, _ error) {
	if !r.All || keys <= keysAtOnce {
		return d.send(c, ctx, r)
	}

	for r.Limit = keysAtOnce; ; r.After = done.IDs[len(done.IDs)-1] {
		page, err := d.send(c, ctx, r)
		if err != nil || len(page.IDs) == 0 {
			return done, err
		}
		done.IDs = append(done.IDs, page.IDs...)
	}
}

// countedKeys puts a count before the result of kindsOfKeys, in the singular if the count is 1.
func countedKeys(n int, kinds string) string {
	if n == 1 {
		kinds = strings.NewReplacer("keys", "key", " and ", " or ", "passwords", "password").Replace(kinds)
	}
	if n > 1 && strings.Contains(kinds, " and ") {
		return fmt.Sprintf("%d suspended credentials (%s)", n, kinds)
	}
	return fmt.Sprintf("%d suspended %s", n, kinds)
}

// kindsOfKeys returns the name for a list of suspended credentials: API keys, device passwords, or both.
func kindsOfKeys(all []api.Credential) string {
	devices := 0
	for _, k := range all {
		if k.Type == string(iam.TypeDevicePassword) {
			devices++
		}
	}

	switch devices {
	case 0:
		return "API keys"
	case len(all):
		return "device passwords"
	}
	return "API keys and device passwords"
}

// preview shows and returns the suspended keys with these IDs, or all suspended keys if ids is empty.
func (d keyDecision) preview(ctx context.Context, cmd *cobra.Command, c *client.Client, ids []string) ([]api.Credential, error) {
	suspended, err := c.SuspendedAPIKeys(ctx)
	if err != nil {
		return nil, err
	}

	keys := suspended.APIKeys
	for i, id := range ids { // the error omits the argument, which may be a key's secret
		if !slices.ContainsFunc(keys, func(k api.Credential) bool { return k.ID == id }) {
			return nil, fmt.Errorf("argument %d is not the ID of a suspended key, so nothing was done. To see the IDs, run keystone api-key suspended", i+1)
		}
	}

	keys = slices.DeleteFunc(keys, func(k api.Credential) bool { return len(ids) > 0 && !slices.Contains(ids, k.ID) })
	if len(keys) > 0 {
		cli.Table(cmd.ErrOrStderr(), suspendedKeysHeader(), suspendedKeyRows(keys))
	}
	if len(keys) > 0 && d.warns {
		fmt.Fprintln(cmd.ErrOrStderr(), suspended.Warning)
	}
	return keys, nil
}
