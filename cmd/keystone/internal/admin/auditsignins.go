package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

func auditSignInsCommand() *cobra.Command {
	q := client.AuditQuery{View: "sign_ins"}
	var limit string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "sign-ins",
		Short: "List sign-ins and why they failed, newest first",
		Long: `Lists sign-ins with the person, the application and the result, newest first.

Refused sign-ins are recorded in batches, so they appear in the list after about 2 seconds. If a node is refusing a very
large number of sign-ins, this delay can grow to 2 minutes. Identical refusals share one line.

Successful LDAP and RADIUS sign-ins are mostly left out, because some applications repeat them for every request. Such a
sign-in is listed if the user has had no listed sign-in for an hour, or if it used a one-time code.`,
		Example: `  keystone audit sign-ins --user grace
  keystone audit sign-ins --client wiki --result refused --from 24h
  keystone audit sign-ins --request 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f`,
		Args: cobra.NoArgs,
	}))
	auditFilters(cmd, &q)
	cmd.Flags().StringVar(&q.Search, "search", "", "only sign-ins of the user with this name or email address, or with this text in a field such as the client_id, IP address or user agent")
	cmd.Flags().StringVar(&limit, "limit", "50", "maximum number of sign-ins")
	cli.MarkNumbers(cmd.Flags(), "limit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		most, err := cli.WholeNumber("limit", limit, 1, 100_000)
		if err = errors.Join(err, resolveTimes(&q)); err != nil {
			return err
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			events, err := listAudit(ctx, cmd, c, q, most)
			if err != nil {
				return fmt.Errorf("the audit log cannot be read: %w", err)
			}
			explainAuditList(ctx, cmd, c, q, events)
			sortByTime(events.Events, false)
			var rows []table.Row
			for _, e := range events.Events {
				rows = append(rows, table.Row{
					e.Time.Local().Format(time.DateTime), Dash(cmp.Or(e.Username, e.UserID)),
					Dash(withProvider(e.ClientID, e.Provider)), signInOutcome(e), max(1, e.Count), Dash(e.IPAddress),
				})
			}
			return cli.Present(cmd, events, table.Row{"time", "person", "application", "outcome", cli.Optional("times"), cli.Optional("from")}, rows)
		})
	}
	return cmd
}

// signInOutcome describes how a sign-in ended. For other kinds of events, which a search by request ID also finds, it
// falls back to the event's type.
func signInOutcome(e api.AuditEvent) string {
	lacksSecondFactor := e.Reason == string(iam.SecondFactorRequired) || e.Reason == string(iam.SecondFactorUnset)
	switch {
	case strings.HasPrefix(e.Type, "browser.") && lacksSecondFactor:
		return "waiting: " + cmp.Or(e.Explanation, e.Reason)
	case e.Result != "success":
		return "refused: " + cmp.Or(e.Explanation, e.Reason)
	case e.Routine:
	case e.Cause == "sign_in_unfinished":
		return "waiting: " + e.Explanation
	case e.Type == "browser.started", e.Type == "browser.proved", e.Type == "browser.finished", e.Type == "session.started", e.Type == "login.succeeded":
		return "signed in"
	}
	return e.Type
}
