package admin

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func invitationCommand() *cobra.Command {
	return cli.Group("invitation", "Invite visitors and newcomers into groups", invitationCreateCommand(), invitationListCommand(),
		named("withdraw", "ID", "Withdraw an invitation; people who have used it keep their access", "  keystone invitation withdraw 0198c7e2-5d1a-7c3e-9b1f-2a6d4e8f0c11",
			func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
				return reportDone(cmd, c.DeleteGroupInvitation(ctx, id), "Withdrew the invitation.")
			}))
}

// reportDone prints the outcome of a command that has no other result.
func reportDone(cmd *cobra.Command, err error, sentence string) error {
	if err != nil {
		return err
	}
	if cli.Summarize(cmd, "%s", sentence) {
		return nil
	}
	return cli.Present(cmd, api.Message{Message: sentence}, table.Row{"result"}, []table.Row{{sentence}})
}

func invitationCreateCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "create GROUP...",
		Short: "Create a link and a short code with which people join groups",
		Args:  cobra.MinimumNArgs(1),
		Long: "Creates a link and a short code with which people join groups. People without an account create their account when they use the invitation.\n\n" +
			"A new account is an outsider: it can use only the applications that name one of its groups or roles. " +
			"To invite employees, who need all applications that are not limited, pass --outsider=false.\n\n" +
			"To set an end time for the memberships and the new accounts, use --for or --until. The duration in --for is counted from the moment when you create the invitation.",
		Example: `  keystone invitation create Guests --for 1d --note "Dana Reyes" --print slip.html
  keystone invitation create Interns Wiki --uses 20 --valid-for 48h --until 2030-06-30
  keystone invitation create Sales --uses 20 --outsider=false`,
	}))

	f := cmd.Flags()
	uses := f.Int("uses", 1, "how many people can use the invitation, up to 1000")
	cli.SetsField(f, "max_uses", "uses")
	validFor := f.Duration("valid-for", 168*time.Hour, "how long the invitation can be used, from 1m to 720h")
	cli.SetsField(f, "expires_in", "valid-for")
	note := f.String("note", "", "note about the recipient or the purpose of the invitation")
	sheet := f.String("print", "", "also write a printable page with the QR code to this HTML file, which must not exist yet")
	outsider := f.Bool("outsider", true, "whether new accounts are outsiders; --outsider=false invites employees")
	cli.SetsField(f, "is_outsider", "outsider")
	membershipEndFlags(cmd, "the guests' access")
	cmd.RunE = func(cmd *cobra.Command, groups []string) error {
		until, _, err := readMembershipEnd(cmd)
		switch {
		case err != nil:
			return err
		case *uses < 1:
			return cli.BadValue("uses", "must be from 1 to 1000")
		case *validFor < time.Minute || *validFor > 720*time.Hour:
			return cli.BadValue("valid-for", "must be from 1m to 720h")
		}

		request := api.GroupInvitationRequest{
			Groups:    groups,
			Note:      *note,
			MaxUses:   *uses,
			ExpiresIn: int64(*validFor / time.Second),
			Until:     until,
		}
		if !*outsider {
			request.IsOutsider = outsider
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			made, err := inSheetLanguage(cmd, c).CreateGroupInvitation(ctx, request)
			if err != nil {
				return err
			}

			cli.Announce(cmd, "Created an invitation to join %s.", strings.Join(made.Groups, ", "))
			defer adviseOnOutsiders(cmd, made)
			return printInvitation(cmd, made, *sheet)
		})
	}
	return cmd
}

func printInvitation(cmd *cobra.Command, i api.GroupInvitation, sheetPath string) error {
	if err := cli.Present(cmd, i, table.Row{"invitation", i.Note}, []table.Row{
		{"id", i.ID},
		{"link, shown only once", i.URL},
		{"or type this code", i.Code + " at " + i.CodeURL},
		{"groups", strings.Join(i.Groups, "\n")},
		{"a new account can use", shownNewAccount(i)},
		{"uses", i.MaxUses},
		{"works until", i.ExpiresAt},
		{"access ends", shownAccessEnd(i.Until)},
	}); err != nil || sheetPath == "" {
		return err
	}

	if err := writeSheet(sheetPath, printedSheet{Sheet: i.Sheet, url: i.URL, qr: i.QRCode, code: i.Code}); err != nil {
		return fmt.Errorf("the invitation was created and can be used, but the printable page could not be written: %w", err)
	}
	return nil
}

// shownNewAccount lists the applications that a new account from an invitation can use.
func shownNewAccount(i api.GroupInvitation) string {
	if i.NewAccount == nil { // the node is older than outsiders
		return "every application that is not limited"
	}
	return cmp.Or(strings.Join(i.NewAccount.Applications, "\n"), "no application")
}

func adviseOnOutsiders(cmd *cobra.Command, i api.GroupInvitation) {
	if i.NewAccount == nil || !i.NewAccount.IsOutsider || !cli.AtTerminal(cmd) {
		return
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "A new account is an outsider, and can use only applications that name one of its groups or roles.\n"+
		"To open another application to it, run: keystone client update CLIENT_ID --add-admit %s\n"+
		"To invite employees instead, create the invitation with --outsider=false.\n", cli.ShellWord(i.Groups[0]))
}

func shownAccessEnd(until *time.Time) string {
	if until == nil {
		return "never"
	}
	return shownExpiry(*until)
}

func invitationListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list",
		Short:   "List the group invitations that are still valid",
		Args:    cobra.NoArgs,
		Example: "  keystone invitation list\n  keystone invitation list --group Guests --json",
	}))

	group := cmd.Flags().String("group", "", "only invitations to this group")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := c.GroupInvitations(ctx, client.ListQuery{Filters: groupFilter(*group)})
			if err != nil {
				return err
			}

			rows := make([]table.Row, 0, len(all.Invitations))
			for _, i := range all.Invitations {
				rows = append(rows, table.Row{
					i.ID, strings.Join(i.Groups, "\n"), i.Note, i.MadeBy, fmt.Sprintf("%d of %d", i.Uses, i.MaxUses),
					i.ExpiresAt, shownAccessEnd(i.Until), yes(i.IsOutsider),
				})
			}

			header := table.Row{
				"id", "groups", "note", cli.Optional("made by"), cli.Optional("used"),
				"works until", cli.Optional("access ends"), cli.Optional("outsiders"),
			}
			return cli.Present(cmd, all, header, rows)
		})
	}
	return cmd
}

// groupFilter returns the filter for the flag --group, which may not have been given.
func groupFilter(group string) map[string]string {
	if group == "" {
		return nil
	}
	return map[string]string{"group": group}
}
