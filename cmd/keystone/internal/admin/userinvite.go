package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"html"
	"os"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
)

func userInviteCommand() *cobra.Command {
	cmd := aboutUser("invite", "Create a one-time link with which a user chooses a password or a passkey", `  keystone user invite ada
  keystone user invite ada --valid-for 48h --print ada.html
  keystone user invite ada --send
  keystone user invite kim@acme.example --organization acme
  keystone user invite ada --withdraw`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		if organization, _ := cmd.Flags().GetString("organization"); organization != "" {
			id, err := ensureInvitee(ctx, cmd, c, ref, organization)
			if err != nil {
				return err
			}
			return inviteUser(ctx, cmd, c, id)
		}
		if withdraw, _ := cmd.Flags().GetBool("withdraw"); !withdraw {
			return inviteUser(ctx, cmd, c, ref)
		}
		if err := c.DeleteSetupLink(ctx, ref); err != nil {
			return fmt.Errorf("the link was not withdrawn: %w", err)
		}
		if cli.Summarize(cmd, "Withdrew the one-time link for %s.", ref) {
			return nil
		}
		return cli.Present(cmd, api.Message{Message: "Link withdrawn successfully"}, table.Row{"link withdrawn"}, []table.Row{{ref}})
	})

	cmd.Long += "\nYou can also use the link to reset a forgotten password. A new link replaces any earlier link. The account does not change until the link is used."
	cmd.Aliases = []string{"reset-link"}
	f := cmd.Flags()
	f.Duration("valid-for", 0, "how long the link works, from 1m to 720h (default: 168h for a new account, and 24h for other accounts)")
	cli.SetsField(f, "expires_in", "valid-for")
	f.Bool("send", false, "send the link to the user's email address instead of showing it")
	cli.SetsField(f, "send_email", "send")
	f.Bool("qr", false, "also draw the link as a QR code, on standard error")
	f.String("print", "", "also write a printable page with the QR code to this HTML file, which must not exist yet")
	f.Bool("withdraw", false, "cancel the user's unused invitation or password reset link, and create no new link")
	f.String("organization", "", "first create the account in this organization, if it does not exist yet")
	cli.SetsField(f, "organization", "organization")
	cmd.MarkFlagsMutuallyExclusive("organization", "withdraw")
	cmd.MarkFlagsMutuallyExclusive("send", "qr", "withdraw")
	cmd.MarkFlagsMutuallyExclusive("send", "print", "withdraw")
	return cmd
}

// inviteUser creates a link, and shows or sends it. Flags that the command lacks count as not given.
func inviteUser(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
	f := cmd.Flags()
	validFor, _ := f.GetDuration("valid-for")
	send, _ := f.GetBool("send")

	if f.Changed("valid-for") && (validFor < time.Minute || validFor > 720*time.Hour) {
		return cli.BadValue("valid-for", "must be from 1m to 720h")
	}

	link, err := inSheetLanguage(cmd, c).CreateSetupLink(ctx, ref, api.SetupLinkRequest{
		ExpiresIn: int64(validFor / time.Second),
		SendEmail: send,
	})
	if err != nil {
		return fmt.Errorf("the link was not created: %w", err)
	}

	cli.Announce(cmd, "Created a one-time link for %s.", link.Username)
	rows := setupLinkRows(link)
	switch {
	case link.Delivery == api.DeliveryQueued:
		rows[0] = table.Row{"email", "waiting to be sent to " + link.SentTo}
	case link.Delivery == api.DeliveryFailed:
		rows[0] = table.Row{"email", "could not be sent to " + link.SentTo}
	case send:
		rows[0] = table.Row{"sent to", link.SentTo}
	}

	if err := cli.Present(cmd, link, table.Row{link.Purpose, link.Username}, rows); err != nil {
		return err
	}

	printResetWarning(cmd, link.Warning)
	if !send {
		announcePassOnLink(cmd, link.Username)
	}
	if link.Delivery == api.DeliveryFailed {
		return fmt.Errorf("the email was not sent. %s The node's log has the details. Fix the problem and run the command again, or leave out --send and give the link to the user yourself", link.DeliveryProblem)
	}
	if link.Delivery == api.DeliveryQueued {
		fmt.Fprintln(cmd.ErrOrStderr(), cmp.Or(link.DeliveryProblem, "The mail server has not answered yet."), "The node keeps trying to send the email. To see whether the email is still unsent, run \"keystone user unsent-emails\".")
	}

	if draw, _ := f.GetBool("qr"); draw {
		code, err := mfa.TerminalQR(link.URL)
		if err != nil {
			return err
		}
		fmt.Fprint(cmd.ErrOrStderr(), code)
	}

	if path, _ := f.GetString("print"); path != "" {
		if err := writeSheet(path, printedSheet{Sheet: link.Sheet, url: link.URL, qr: link.QRCode, code: link.Code}); err != nil {
			return fmt.Errorf("the link works, but the printable page could not be written: %w", err)
		}
	}
	return nil
}

func setupLinkRows(link api.SetupLink) []table.Row {
	rows := []table.Row{{"link, shown only once", link.URL}, {"works until", link.ExpiresAt}}
	if link.Code != "" {
		rows = append(rows, table.Row{"or type this code", link.Code + " at " + link.CodeURL})
	}
	return rows
}

func announcePassOnLink(cmd *cobra.Command, username string) {
	cli.Announce(cmd, "Keystone has not sent this link to anybody. Give it to %s yourself.", username)
}

func printResetWarning(cmd *cobra.Command, warning string) {
	if warning != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), warning)
	}
}

// inSheetLanguage returns a client that asks for texts in the terminal's language, such as de_DE.UTF-8. It does so only
// if --print was given.
func inSheetLanguage(cmd *cobra.Command, c *client.Client) *client.Client {
	if !cmd.Flags().Changed("print") {
		return c
	}
	locale, _, _ := strings.Cut(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG")), ".")
	return c.WithLanguage(strings.ReplaceAll(locale, "_", "-"))
}

// printedSheet is a page with an invitation. qr is an SVG document, and the other fields are plain text.
type printedSheet struct {
	api.Sheet
	url, qr, code string
}

// writeSheet writes a page to hand to the person. Only the file's owner may read it, because the page gives access to
// the account.
func writeSheet(path string, s printedSheet) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	escape := html.EscapeString
	byCode := ""
	if s.code != "" {
		byCode = fmt.Sprintf("<p>%s</p>\n<p><strong>%s</strong></p>\n", escape(s.AboveCode), escape(s.code))
	}

	_, err = fmt.Fprintf(f, `<!DOCTYPE html>
<html lang="%[8]s" dir="%[9]s"><meta charset="utf-8"><title>%[1]s</title>
<style>body { max-width: 36rem; margin: 2rem auto; font: 1rem/1.5 system-ui; overflow-wrap: anywhere } svg { width: 16rem } strong { font: 2rem monospace }</style>
<main><h1>%[1]s</h1>
<p>%[2]s</p>
%[3]s<p>%[4]s</p>
%[5]s
<p><code>%[6]s</code></p>
<p>%[7]s</p>
</main></html>
`, escape(s.Heading), escape(s.Recipient), byCode, escape(s.AboveLink), s.qr, escape(s.url), escape(s.Terms), escape(s.Language), escape(s.Direction))
	return errors.Join(err, f.Close())
}

const expiresUsage = "last day on which the account works, such as 2030-06-30 (UTC). You can also give an RFC 3339 time, or \"never\" for no end date"

// readExpiry reads the flag --expires.
func readExpiry(cmd *cobra.Command) (api.Patch[*time.Time], error) {
	text, _ := cmd.Flags().GetString("expires")
	if !cmd.Flags().Changed("expires") {
		return api.Patch[*time.Time]{}, nil
	}
	end, err := parseEnd("--expires", text)
	return api.To(end), err
}

// shownExpiry formats an end time. It shows midnight (UTC) as the end of the day before, which is how --expires takes
// it.
func shownExpiry(at time.Time) string {
	if at = at.UTC(); at.Equal(at.Truncate(24 * time.Hour)) {
		return "at the end of " + at.AddDate(0, 0, -1).Format(time.DateOnly) + " (UTC)"
	}
	return moment(&at) + " (UTC)"
}
