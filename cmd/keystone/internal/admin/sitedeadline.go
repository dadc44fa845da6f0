package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
)

func siteExtensionCodeCommand() *cobra.Command {
	length := ""
	cmd := aboutSite(&cobra.Command{
		Use: "extension-code NAME", Short: "Create a code that delays the expiry of a site's feed (the site's copy of users and applications)",
		Long: `Creates a one-time code that delays the expiry of the site's current feed. You can read the code to the site's
administrator over the phone. The command also lists access that was revoked at the center but may still work at the
site. Give this list to the site's administrator, who can then block the listed people.`,
		Example: "  keystone site extension-code ship7\n  keystone site extension-code ship7 --for 5d",
	}, func(ctx context.Context, s siteCall) (err error) {
		var r api.ExtensionCodeRequest
		if length != "" {
			if r.Duration, err = parseFeedAge(length); err != nil {
				return errors.New("--for must be between one hour and 365 days, such as 36h or 5d")
			}
		}
		code, err := s.CreateExtensionCode(ctx, s.args[0], r)
		if err != nil {
			return err
		}
		s.announce("Created an extension code for the site %s.", code.Site)
		defer s.say("\nGive the code to an administrator of the site. The administrator enters the code in the site's console under Sites, or runs: keystone site extend CODE")
		return describe(s.cmd, code, table.Row{"site", code.Site}, table.Row{"code", code.Code},
			table.Row{"extends the feed by", shownFeedAge(code.Duration)}, table.Row{"not confirmed by the site", revocationLines(code)})
	})
	cmd.Flags().StringVar(&length, "for", "", "how long to extend the feed, such as 36h or 5d (default: the site's --max-extension)")
	return cmd
}

func revocationLines(code api.ExtensionCode) string {
	var lines []string
	for _, r := range code.Revocations {
		what := strings.ReplaceAll(r.Kind, "_", " ") + " " + r.Name
		if r.Kind == "other" {
			what = cmp.Or(r.Name, r.ID)
		}
		lines = append(lines, printable(r.Change+": "+what))
	}
	if more := code.RevocationCount - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return cmp.Or(strings.Join(lines, "\n"), "nothing")
}

func siteExtendCommand() *cobra.Command {
	emergency := false
	cmd := siteSubcommand(&cobra.Command{
		Use: "extend [CODE]", Short: "Keep this site's current feed valid for longer",
		Long: `Delays the expiry of this site's current feed. You need a code from the center. The code works only at this site, and
only one time. To read the code from standard input, pass "-" instead of the code.

With --emergency, two administrators of the site can extend an expired feed without a code. The center must have allowed
this in advance, with --emergency-extension. Both administrators must run the command within one hour, and each must be
signed in with their own account. They can also use the console instead of the command.`,
		Example:           "  keystone site extend 06DN-3T8W-QG0N-0K7P-2XRM-9BVA\n  keystone site extend --emergency --url https://ship7.auth.example.com --token-file master.token",
		ValidArgsFunction: cobra.NoFileCompletions,
		Args: func(_ *cobra.Command, args []string) error {
			if emergency == (len(args) == 0) {
				return nil
			}
			return errors.New("the command \"keystone site extend\" needs either the code from the center or --emergency")
		},
	}, roleSite, func(ctx context.Context, s siteCall) error {
		status, err := s.extendFeed(ctx, emergency)
		if err != nil {
			return err
		}
		if status.Extensions.EmergencyRequestedBy == "" {
			defer s.say("The feed is now valid for longer. The site has still not received the center's latest revocations. Ask the center's administrator which people have lost access. Then block those people with \"keystone site block\".")
		} else {
			s.announce("Requested an emergency extension. A second administrator must confirm it within an hour.")
		}
		return s.printStatus(status)
	})
	cmd.Flags().BoolVar(&emergency, "emergency", false, "extend an expired feed without a code; two administrators must each run the command")
	return cmd
}

func (s siteCall) extendFeed(ctx context.Context, emergency bool) (api.SiteStatus, error) {
	if emergency {
		return s.ExtendFeedInEmergency(ctx)
	}
	code := strings.Join(s.args, " ")
	if code == "-" {
		typed, err := io.ReadAll(io.LimitReader(s.cmd.InOrStdin(), 1024))
		if err != nil {
			return api.SiteStatus{}, err
		}
		code = string(typed)
	}
	return s.ExtendFeed(ctx, code)
}

// extensionRows are the lines of a site's status about moving its deadline.
func extensionRows(e api.FeedExtensions) []table.Row {
	shown := func(seconds int64, used bool, prefix string) string {
		switch {
		case used:
			return "used"
		case seconds == 0:
			return "not allowed"
		}
		return prefix + shownFeedAge(seconds)
	}
	emergency := shown(e.EmergencyExtension, e.EmergencyUsed, "")
	if e.EmergencyRequestedBy != "" {
		emergency += ", requested by " + printable(e.EmergencyRequestedBy) + ": a second administrator must confirm within an hour"
	}
	return []table.Row{{"extension code", shown(e.MaxExtension, e.CodeUsed, "up to ")}, {"emergency extension", emergency}}
}

func siteAccountsCommand() *cobra.Command {
	return aboutSite(&cobra.Command{
		Use: "accounts NAME", Short: "List the accounts that were created at a site, and the access that was granted at that site", Example: "  keystone site accounts ship7",
	}, func(ctx context.Context, s siteCall) error {
		accounts, err := s.SiteAccounts(ctx, s.args[0])
		if err != nil {
			return err
		}
		return s.printSiteAccounts(accounts)
	})
}

func siteDisableAccountCommand() *cobra.Command {
	return aboutSite(&cobra.Command{
		Use: "disable-account NAME USER", Short: "Disable an account that was created at a site",
		Long:    "Disables an account that was created at a site (a local account). Give the account's ID or username. The change takes effect when the site applies its next feed. The site's last local administrator is never disabled.",
		Example: "  keystone site disable-account ship7 officer",
	}, func(ctx context.Context, s siteCall) error {
		accounts, err := s.DisableSiteAccount(ctx, s.args[0], s.args[1])
		if err != nil {
			return err
		}
		s.announce("Recorded your request to disable the account %s at the site %s.", s.args[1], s.args[0])
		defer s.say("The site will disable the account when the next feed arrives from the center.")
		return s.printSiteAccounts(accounts)
	})
}

func siteReleaseAccountCommand() *cobra.Command {
	return aboutSite(&cobra.Command{
		Use: "release-account NAME USER", Short: "Undo \"keystone site disable-account\", so that the site's administrators can enable the account again",
		Example: "  keystone site release-account ship7 officer",
	}, func(ctx context.Context, s siteCall) error {
		accounts, err := s.ReleaseSiteAccount(ctx, s.args[0], s.args[1])
		if err != nil {
			return err
		}
		s.announce("Allowed the site %s to enable the account %s again.", s.args[0], s.args[1])
		defer s.say("After the site gets its next feed from the center, an administrator of the site can enable the account.")
		return s.printSiteAccounts(accounts)
	})
}

func (s siteCall) printSiteAccounts(all api.SiteAccounts) error {
	rows := make([]table.Row, 0, len(all.Accounts))
	for _, a := range all.Accounts {
		origin, memberships := "fed", make([]string, len(a.Memberships))
		if a.Local {
			origin = "local"
		}
		for i, m := range a.Memberships {
			memberships[i] = printable(m.String())
		}
		rows = append(rows, table.Row{
			printable(cmp.Or(a.Username, a.ID)), origin, siteAccountState(a), yes(a.Administrator), yes(a.HasSecondFactor),
			printable(strings.Join(a.Roles, " ")), strings.Join(memberships, "\n"),
		})
	}
	if all.ReportedAt == nil {
		defer s.say("The site has not reported its accounts to the center yet. Sites that run Keystone 0.3.0 do not report their accounts.")
	} else if more := all.Total - len(all.Accounts); more > 0 {
		defer s.say("This list is incomplete, because the site's report had no room for %d more accounts. To see all accounts, run \"keystone user list\" at the site.", more)
	}
	return cli.Present(s.cmd, all, table.Row{"username", "origin", "state", "administrator", "second factor", "roles", "given at the site"}, rows)
}

func siteAccountState(a api.SiteAccount) string {
	switch {
	case a.DisabledByCenter && a.Active:
		return "active, to be disabled"
	case a.DisabledByCenter:
		return "disabled by the center"
	case a.Active:
		return "active"
	}
	return "disabled"
}
