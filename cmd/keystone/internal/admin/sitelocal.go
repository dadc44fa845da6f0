package admin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func siteStatusCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:     "status",
		Short:   "Show whether this site can reach the main cluster, and whether the site's copy of the users is current",
		Example: "  keystone site status",
	}, anyRole, func(ctx context.Context, s siteCall) error {
		status, err := s.SiteStatus(ctx)
		if err != nil {
			return err
		}
		return s.printStatus(status)
	})
}

// feedAdvice has an explanation for each state of a site in which somebody has to act.
var feedAdvice = map[string]string{
	api.FeedNone: "This cluster is not a site. To enroll it as a site, first run \"keystone site request\".",
	api.FeedRequested: "This cluster is not a remote site yet. To finish the setup:\n" +
		"  1. At the main cluster, run \"keystone site add\" with the file that \"keystone site request\" wrote here.\n" +
		"  2. Step 1 writes a file with the site's users. Bring that file here, and pass it to \"keystone site join\".\n" +
		"If you ran \"keystone site request\" by mistake and this is your main cluster, skip these steps. You can still add sites here.",
	api.FeedApplying: "This site is still importing its first copy of the users and applications from the main cluster.",
	api.FeedEnding: "This site's copy of the users is getting old, and expires at the time shown as \"valid until\". After that, users from the main cluster can't sign in here. " +
		"Reconnect the site, or import a new feed file with \"keystone site import\".",
	api.FeedExpired: "This site's copy of the users has expired, so only local accounts can use applications. " +
		"Reconnect the site to the main cluster, or import a new feed file with \"keystone site import\". To keep using the expired copy, see \"keystone site extend\".",
	api.FeedClockBehind: "This site's clock seems to be behind: the last data update from the main cluster is dated in the future. " +
		"Until you correct the clock, only accounts that were created at this site can sign in.",
	api.FeedRetired: "The main cluster has permanently taken this site out of service. Only accounts that were created at this site can sign in.",
}

func (s siteCall) printStatus(status api.SiteStatus) error {
	rows := []table.Row{{"state", status.State}}
	if status.Fingerprint != "" {
		rows = append(rows, table.Row{"site's fingerprint", status.Fingerprint})
	}
	if s.role == roleCenter && cli.AtTerminal(s.cmd) { // a request that was written here by mistake has no effect
		rows = []table.Row{{"state", "main cluster"}}
	}

	if status.CenterFingerprint != "" {
		rows = append(rows,
			table.Row{"name", status.Name}, table.Row{"center", status.CenterURL}, table.Row{"center's fingerprint", status.CenterFingerprint},
			table.Row{"link to the main cluster", shownLink(status)},
			table.Row{"user data as of", shownTime(status.AsOf)}, table.Row{"valid until", shownTime(status.ValidUntil)},
			table.Row{"people from the main cluster", status.People},
			table.Row{"people created at this site", status.LocalPeople}, table.Row{"blocks", status.BlockCount},
			table.Row{"accepts passkeys from the main cluster", yes(status.SharesPasskeys)})

		rows = append(rows, extensionRows(status.Extensions)...)
	}

	if err := describe(s.cmd, status, rows...); err != nil {
		return err
	}

	if s.role == roleCenter {
		s.say("This is the main cluster, not a remote site. To see its remote sites, run \"keystone site list\".")
	} else if advice := feedAdvice[status.State]; advice != "" {
		s.say("%s", advice)
	}

	if s.role == roleRequested {
		s.announce("You don't need to undo \"keystone site request\". This cluster becomes a remote site only when you run \"keystone site join\".")
	}
	if status.Restored {
		s.say("This site was restored from a backup, so its users and applications may be out of date. Write a new feed file at the main cluster with \"keystone site feed\", " +
			"and import it here with \"keystone site import\". If you blocked people after the backup was made, block them again.")
	}

	s.suggestSecrets(status)
	return nil
}

func shownLink(status api.SiteStatus) string {
	if status.LinkProblem != "" {
		return status.Link + "\ndown: " + status.LinkProblem
	}
	return cmp.Or(status.Link, "none: data updates are imported from files")
}

func (s siteCall) suggestSecrets(status api.SiteStatus) {
	if len(status.ClientsWithoutSecret) > 0 {
		s.say("\nSome applications have no client secret at this site yet. The main cluster never sends client secrets to sites. To create the secrets, run:")
	}

	for _, id := range status.ClientsWithoutSecret {
		s.say("  %s", sameNode(s.cmd, "keystone client rotate-secret "+cli.ShellWord(printable(id))))
	}

	if len(status.ClientsWithoutSecret) > 0 {
		s.say("Or create all these secrets at once, and save them as files:\n  %s", sameNode(s.cmd, "keystone site secrets FOLDER"))
	}
}

// localRenames returns the newest audit events about local resources that were renamed because of a conflict with a fed
// one. It returns nothing if the caller may not read the audit log.
func (s siteCall) localRenames(ctx context.Context) []api.AuditEvent {
	page, _ := s.AuditEvents(ctx, client.AuditQuery{Type: "site.local_name_changed", PerPage: 100})
	return page.Events
}

// sayFeedEffects reports the side effects of an import: renamed local resources and new blocks. renames is the result
// of localRenames from before the import.
func (s siteCall) sayFeedEffects(ctx context.Context, status api.SiteStatus, renames []api.AuditEvent) {
	for _, e := range s.localRenames(ctx) {
		if len(renames) > 0 && e.Sequence <= renames[0].Sequence {
			break
		}

		was, is, _ := strings.Cut(strings.TrimPrefix(e.Reason, "-"), " +")
		if was == "posix" && is == "posix" {
			s.say("This site's user or group %q had the same Linux name or ID number as one from the main cluster. Keystone changed the conflicting value here. "+
				"To see the new value, use \"keystone user show\" or \"keystone group show\".", printable(e.TargetName))
		} else if was == is { // for a person, the audit log has only the field's name, and not its values
			s.say("An account that was created at this site had the same %[2]s as an account from the main cluster. Keystone changed the %[2]s of this site's account. "+
				"To see the changed account, run: keystone user show %[1]q",
				printable(e.TargetName), printable(was))
		} else {
			s.say("The main cluster sent a role, group or client named %q, but this site already used that name. Keystone renamed this site's %[1]q to %[2]q.", printable(was), printable(is))
		}
	}

	if more := status.BlockCount - s.status.BlockCount; more > 0 {
		s.suggest("The main cluster was restored from a backup, which undid some revocations. This site has blocked the "+plural.People(more)+" who would have got access back. "+
			"They can't sign in here until the main cluster's administrator reviews and unblocks them. To see who is blocked, run:", "keystone site blocks")
	}
}

func siteLinkCommand() *cobra.Command {
	off := false
	cmd := siteSubcommand(&cobra.Command{
		Use:               "link [URL]",
		Short:             "Set the URL from which this site fetches its users and applications, or switch to importing files",
		Example:           "  keystone site link https://auth.example.com\n  keystone site link --off",
		ValidArgsFunction: cobra.NoFileCompletions,
		Args: func(_ *cobra.Command, args []string) error {
			hasURL := len(args) == 1 && strings.TrimSpace(args[0]) != ""
			if (off && len(args) == 0) || (!off && hasURL) {
				return nil
			}
			return errors.New("the command \"keystone site link\" needs either the URL of the main cluster or --off")
		},
	}, roleSite, func(ctx context.Context, s siteCall) error {
		status, err := s.SetSiteLink(ctx, strings.Join(s.args, ""))
		if err != nil {
			return err
		}

		if off {
			s.announce("This site no longer connects to the main cluster. To update its users and applications, import files with \"keystone site import\".")
		} else {
			s.announce("This site now fetches updates of its users and applications from %s.", status.Link)
			defer s.suggest("To check the connection, wait a moment and run:", "keystone site status")
		}
		return s.printStatus(status)
	})

	cmd.Flags().BoolVar(&off, "off", false, "never connect to the main cluster; import its data updates (feeds) from files instead")
	return cmd
}

// aboutUserAtSite sets up a command that runs at a site, and whose argument names a user.
func aboutUserAtSite(cmd *cobra.Command, run func(context.Context, siteCall) error) *cobra.Command {
	cmd.Long += " You can give the user's ID, username or email address."
	cmd.Args, cmd.ValidArgsFunction = oneUser, cobra.NoFileCompletions
	return siteSubcommand(cmd, roleSite, run)
}

func siteBlockCommand() *cobra.Command {
	reason := ""
	cmd := aboutUserAtSite(&cobra.Command{
		Use:   "block USER",
		Short: "Immediately block a user at this site",
		Long: "Ends all of a person's sessions at this site, and stops the person from signing in. Data updates from the main cluster do not remove the block. " +
			"The main cluster learns of the block when this site next reports its status.",
		Example: `  keystone site block ada --reason "lost her phone"`,
	}, func(ctx context.Context, s siteCall) error {
		done, err := s.BlockUser(ctx, s.args[0], reason)
		if err != nil {
			return err
		}
		defer printUnconfirmedDevices(s.cmd, done.UnconfirmedDevices)
		defer printUnconfirmedApplications(s.cmd, done.UnconfirmedApplications)

		if cli.Summarize(s.cmd, "Blocked %s at this site, and ended their sessions.", s.args[0]) {
			return nil
		}
		return describe(s.cmd, done, table.Row{"blocked", s.args[0]}, table.Row{"sessions ended", done.SessionsTerminated})
	})

	cmd.Flags().StringVar(&reason, "reason", "", "reason for the block, at most 200 bytes; the site reports this reason to the main cluster")
	return cmd
}

func siteUnblockCommand() *cobra.Command {
	cmd := aboutUserAtSite(&cobra.Command{
		Use:     "unblock USER",
		Short:   "Unblock a user at this site",
		Long:    "Removes a user's block at this site, and says if something else still keeps the user out.",
		Example: "  keystone site unblock ada",
	}, func(ctx context.Context, s siteCall) error {
		unblock := s.UnblockUser
		if falseAlarm, _ := s.cmd.Flags().GetBool("false-alarm"); falseAlarm {
			unblock = s.UnblockAfterFalseAlarm
		}

		was, unknown := s.User(ctx, s.args[0]) // this may fail, because a block can outlast its account
		done, err := unblock(ctx, s.args[0])
		if err != nil {
			return err
		}

		if unknown == nil && !was.Blocked {
			defer s.say("%s was not blocked here.", printable(was.Username))
		}
		if u, err := s.User(ctx, s.args[0]); err == nil && u.Obstacle != nil && !u.Obstacle.SelfService {
			defer s.say("The person still can't sign in. %s %s", u.Obstacle.Cause, u.Obstacle.NextStep)
		}
		if (unknown != nil || was.Blocked) && cli.Announce(s.cmd, "Unblocked %s at this site.", s.args[0]) {
			return nil
		}
		return describe(s.cmd, done, table.Row{"unblocked", s.args[0]})
	})

	cmd.Flags().Bool("false-alarm", false, falseAlarmUsage)
	return cmd
}

func siteBlocksCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:     "blocks",
		Short:   "List the people that this site has blocked, newest first",
		Example: "  keystone site blocks",
	}, roleSite, func(_ context.Context, s siteCall) error {
		all := api.SiteBlocks{Blocks: []api.SiteBlock{}}
		if err := s.eachPart(func(ctx context.Context, cursor string) (*string, error) {
			part, err := s.SiteBlocks(ctx, cursor)
			all.Blocks = append(all.Blocks, part.Blocks...)
			return part.NextCursor, err
		}); err != nil {
			return err
		}

		slices.SortStableFunc(all.Blocks, func(a, b api.SiteBlock) int { return b.BlockedAt.Compare(a.BlockedAt) })
		rows := make([]table.Row, 0, len(all.Blocks))
		for _, b := range all.Blocks {
			rows = append(rows, table.Row{Dash(b.Username), b.BlockedAt, blockReason(b), b.UserID})
		}
		return cli.Present(s.cmd, all, table.Row{"username", "since", "reason", "id"}, rows)
	})
}

func blockReason(b api.SiteBlock) string {
	if b.Review {
		return "Restoring the main cluster from a backup gave this user\n" +
			"back access that had been revoked. The main cluster's\nadministrator decides whether to unblock the user."
	}
	return Dash(b.Reason)
}

// setupCodeCommand works on any cluster, because an import can also leave users who must set up a second factor.
func setupCodeCommand() *cobra.Command {
	return siteSubcommand(&cobra.Command{
		Use:   "setup-code USER",
		Short: "Create a one-time code that lets a user set up a missing second factor",
		Long: "Creates a code for a user whose second factor was reset or could not be imported. " +
			"At a site, a user from the main cluster also needs a code to set up an authenticator app, because these apps are not copied to sites. " +
			"The user enters the code on the sign-in page, after their password. The code works once, and replaces any earlier code. " +
			"You can give the user's ID, username or email address.",
		Example:           "  keystone user setup-code ada",
		Args:              oneUser,
		ValidArgsFunction: cobra.NoFileCompletions,
	}, anyRole, func(ctx context.Context, s siteCall) error {
		code, err := s.CreateSetupCode(ctx, s.args[0])
		if err != nil {
			return err
		}

		s.announce("Created a setup code for %s.", code.Username)
		defer s.say("The user enters the code on the sign-in page, after their password.")
		return describe(s.cmd, code, table.Row{"user", code.Username}, table.Row{"code, shown only once", code.Code}, table.Row{"works until", code.ExpiresAt})
	})
}

// siteSetupCodeCommand offers the same command under "keystone site".
func siteSetupCodeCommand() *cobra.Command {
	cmd := setupCodeCommand()
	cmd.Long, cmd.Example = `Same as "keystone user setup-code".`, "  keystone site setup-code ada"
	return cmd
}
