package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// ownerLimitFlags defines the flags for a provider's three limits.
func ownerLimitFlags(f *pflag.FlagSet, r *api.ProviderSettings) {
	const after = " after the provider last confirmed a person whose account it owns"
	flags := cli.Bind(f, r)
	flags.Parsed(&r.SessionLimitSeconds, "session-limit", parseOwnerLimit,
		"how long sessions and other ways to sign in work"+after+" (default: 12h)")
	flags.Parsed(&r.KeyLimitSeconds, "key-limit", parseOwnerLimit,
		"how long API keys, device passwords and SSH keys work"+after+" (default: 30d)")
	flags.Parsed(&r.SiteLimitSeconds, "site-limit", parseOwnerLimit,
		"how long new feeds for sites include a person"+after+" (default: 180d)")
}

// parseOwnerLimit returns seconds. It refuses 0, which the API reads as the default and people as no limit.
func parseOwnerLimit(flag, text string) (int64, error) {
	if text == "" { // from --clear
		return 0, nil
	}

	limit, err := shorthand.ParseDuration(text)
	if err != nil || limit < time.Second {
		return 0, cli.BadValue(flag, "must be a time from 10s to 3650d, such as 12h or 30d")
	}
	return int64(limit / time.Second), nil
}

func ownerLimitRows(p api.Provider) []table.Row {
	if p.SessionLimitSeconds == 0 {
		return nil
	}
	return []table.Row{
		{"session limit", shownFeedAge(p.SessionLimitSeconds)},
		{"key limit", shownFeedAge(p.KeyLimitSeconds)},
		{"site limit", shownFeedAge(p.SiteLimitSeconds)},
	}
}

// keysHaveLapsed tells whether a provider's key limit has run out for a person. c may be nil.
func keysHaveLapsed(c *api.Confirmation) bool {
	return c != nil && !c.KeysUntil.IsZero() && !c.KeysUntil.After(time.Now())
}

// confirmationRows are the part of "user show" about the provider that owns the account.
func confirmationRows(u api.User) (rows []table.Row) {
	c := u.Confirmation
	if c == nil {
		return nil
	}

	rows = append(rows, table.Row{"last confirmed", moment(&c.ConfirmedAt)})
	addLimit := func(name string, until time.Time) {
		if !until.IsZero() {
			rows = append(rows, table.Row{name, moment(&until)})
		}
	}

	if u.NoAccess == "" { // otherwise nothing works, whatever the limits say
		addLimit("sessions work until", c.SessionsUntil)
		addLimit("keys work until", c.KeysUntil)
		addLimit("in new feeds until", c.SitesUntil)

		if c.SitesUntil.IsZero() {
			const why = "paused, because SCIM manages the account or the provider is unavailable"
			rows = append(rows, table.Row{"limits", why})
		}
	}

	if c.AwaitsLink {
		rows = append(rows, table.Row{"link", "made at the next sign-in with this address"})
	}
	return rows
}

func handOverCommand() *cobra.Command {
	cmd := named("hand-over", "PROVIDER", "Make a provider the owner of all accounts in its domains",
		"  keystone provider hand-over acme",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			return changeManyAccounts(ctx, cmd, "Handed over", c.HandOverAccounts, name)
		})

	cmd.Long = `The passwords of these accounts end, and people sign in with the provider from now on. Their keys and passkeys stay,
also if their former provider was disabled or deleted in the last 30 days. They end at the first sign-in if that
provider had refused the person, or if a stranger may have registered the address; --dry-run names these accounts.
Protected accounts, known leavers, and accounts of another enabled provider are skipped. To hand over one account, run
"keystone user update USER --owner provider:NAME".`
	return askingOrPreviewing(cmd, "the passwords of all accounts in the domains of %s will end, and so will the keys "+
		"and passkeys of people who may have left or whose address is unconfirmed (--dry-run names them)")
}

func renewLinksCommand() *cobra.Command {
	cmd := named("renew-links", "PROVIDER", "Let a provider that has issued new subjects link its accounts once more",
		"  keystone provider renew-links acme",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			return changeManyAccounts(ctx, cmd, "Allowed a new link for", c.RenewLinks, name)
		})

	cmd.Long = `Each account that the provider owns is linked to the next identity that signs in with its email address. That ends
the account's sessions, keys and passkeys, because the person may be somebody else. Protected accounts, and people who
may have left, are skipped. To renew one link, run "keystone user update USER --owner provider:NAME".`
	return askingOrPreviewing(cmd, "the sessions, keys and passkeys of each account that %s owns will end when it is "+
		"linked again (--dry-run names the accounts)")
}

// askingOrPreviewing adds --yes and --dry-run to a change of many accounts. question has %s for the provider's name.
func askingOrPreviewing(cmd *cobra.Command, question string) *cobra.Command {
	isDryRun := cmd.Flags().Bool("dry-run", false, "change nothing, and show who would lose their keys and passkeys")
	return cli.Asking(cmd, func(_ *cobra.Command, args []string) string {
		if *isDryRun {
			return ""
		}
		return fmt.Sprintf(question, args[0])
	})
}

func providerDeleteCommand() *cobra.Command {
	cmd := removal("PROVIDER", "Delete an identity provider; nobody can sign in with it afterwards",
		"  keystone provider delete google", (*client.Client).DeleteProvider)

	cmd.Long = `The accounts that the provider owns stay, but have no access until you give them another owner. Their sessions end, and
their keys wait 30 days for that owner. Other accounts, and people who may have left, lose the keys that came from a
sign-in there. A new provider with the same name does not get the accounts. To stop a provider for a while, run
"keystone provider update PROVIDER --enabled=false".`
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		return cli.Confirm(cmd, args[0]+" will be deleted permanently, and the accounts that it owns will have no access")
	}
	return withDryRun(cmd)
}

// changePart sends one part of a change to the many accounts of a provider or a group.
type changePart func(ctx context.Context, name string, r api.AccountsRequest) (api.AccountsChanged, error)

// changeManyAccounts sends all parts of a change, and prints their sum. verb begins the summary.
func changeManyAccounts(ctx context.Context, cmd *cobra.Command, verb string, send changePart, name string) error {
	isDryRun, _ := cmd.Flags().GetBool("dry-run") // false for a command without that flag
	total, err := sendAllParts(ctx, cmd, send, name, api.AccountsRequest{DryRun: isDryRun})
	if err != nil && total.Changed > 0 && !isDryRun {
		return fmt.Errorf("the command stopped after %d accounts, so run it again: %w", total.Changed, err)
	}
	if err != nil {
		return err
	}

	rows := []table.Row{{"changed", total.Changed}}
	if isDryRun {
		cli.Announce(cmd, "This is a dry run. Nothing was changed.")
		rows = []table.Row{{"would change", total.Changed}}
	}

	for _, username := range total.LosingCredentials {
		rows = append(rows, table.Row{"loses keys and passkeys", username})
	}
	for _, skipped := range total.Skipped {
		rows = append(rows, table.Row{"skipped", skipped.Username + ": " + skipped.Reason})
	}

	fitsInASentence := len(rows) == 1 && !isDryRun
	if fitsInASentence && cli.Summarize(cmd, "%s %s.", verb, plural.Count(total.Changed, "account", "accounts")) {
		return nil
	}
	return describe(cmd, total, rows...)
}

// sendAllParts returns the sum of the parts that have succeeded.
func sendAllParts(
	ctx context.Context, cmd *cobra.Command, send changePart, name string, r api.AccountsRequest,
) (api.AccountsChanged, error) {
	progress := cli.NewProgress(cmd.ErrOrStderr())
	total := api.AccountsChanged{Skipped: []api.SkippedAccount{}}
	for {
		part, err := send(ctx, name, r)
		progress.End()

		if operator.AwaitRateLimit(ctx, cmd.ErrOrStderr(), err) {
			continue
		}
		if err != nil {
			return total, err
		}

		total.Changed += part.Changed
		total.Skipped = append(total.Skipped, part.Skipped...)
		total.LosingCredentials = append(total.LosingCredentials, part.LosingCredentials...)
		if part.Next == "" {
			return total, nil
		}

		r.After = part.Next
		progress.Report("Went through %s so far.", plural.Count(total.Changed+len(total.Skipped), "account", "accounts"))
	}
}
