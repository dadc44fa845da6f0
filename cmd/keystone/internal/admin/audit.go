package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func auditCommand() *cobra.Command {
	return cli.Group("audit", "Read and verify the audit log", auditListCommand(), auditSignInsCommand(), auditFollowCommand(), auditExportCommand(), auditVerifyCommand())
}

// auditFilters adds the flags that filter audit events.
func auditFilters(cmd *cobra.Command, q *client.AuditQuery) {
	flags := cmd.Flags()
	flags.StringVar(&q.From, "from", "", "only events since this time. Give a timestamp such as 2026-01-31T12:00:00Z, "+
		"a date (in UTC), or a duration such as 24h for the last 24 hours")
	flags.StringVar(&q.To, "to", "", "only events before this time. Give a timestamp, "+
		"the last date to include (in UTC), or a duration such as 24h for events older than 24 hours")
	flags.StringVar(&q.User, "user", "", "only events that this person caused, or that are about them: "+
		"a username, a verified email address or a user ID")
	flags.StringVar(&q.Type, "type", "", "only events of this type, such as login.failed or user.*")
	flags.StringVar(&q.Actor, "actor", "", "only events caused by this actor: a username, a user ID or a client_id. "+
		"Use \"operator\" for commands that were run through a node's Unix socket, and \"system\" for Keystone's own actions")

	flags.StringVar(&q.Target, "target", "", "only events about this user, client, group or other resource. Give its name, its client_id or its ID")
	flags.StringVar(&q.Result, "result", "", "only events with this result: \"success\" or \"refused\"")
	flags.StringVar(&q.ClientID, "client", "", "only sign-ins, sessions and refusals at the application with this client_id")
	flags.StringVar(&q.RequestID, "request", "", "only events of the request with this ID; Keystone's error pages show the request ID")
}

// auditTextAndViewFlags adds the filters that the list and the export have besides auditFilters. After parsing, call
// the returned function.
func auditTextAndViewFlags(cmd *cobra.Command, q *client.AuditQuery) (setView func()) {
	cmd.Flags().StringVar(&q.Search, "search", "",
		"only events that contain this text, or that are about somebody with this name or email address")
	brief := cmd.Flags().Bool("brief", false, "show only one event for each sign-in, and hide token refreshes")
	signIns := cmd.Flags().Bool("sign-ins", false, "only the events that \"keystone audit sign-ins\" lists")

	return func() {
		if *signIns {
			q.View = "sign_ins"
		} else if *brief {
			q.View = "brief"
		}
	}
}

// resolveTimes validates --from and --to, and converts a duration such as 24h to the timestamp that long ago.
func resolveTimes(q *client.AuditQuery) error {
	for name, text := range map[string]*string{"from": &q.From, "to": &q.To} {
		if *text == "" {
			continue
		}
		if ago, err := time.ParseDuration(*text); err == nil {
			*text = time.Now().Add(-ago).UTC().Format(time.RFC3339Nano)
		}
		if _, err := parseTimeOrDate(*text); err != nil {
			return cli.BadValue(name, "must be a time such as 2026-01-31T12:00:00Z, a date, or a period such as 24h")
		}
	}
	return nil
}

func parseTimeOrDate(text string) (time.Time, error) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return day, nil
	}
	return time.Parse(time.RFC3339Nano, text)
}

func auditListCommand() *cobra.Command {
	var q client.AuditQuery
	var limit string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "list",
		Short: "List audit events, newest first",
		Example: `  keystone audit list --from 24h --result refused
  keystone audit list --user grace --from 2026-01-01 --to 2026-01-31
  keystone audit list --type 'user.*' --limit 200 --json`,
		Args: cobra.NoArgs,
	}))

	auditFilters(cmd, &q)
	setView := auditTextAndViewFlags(cmd, &q)
	cmd.Flags().BoolVar(&q.Oldest, "oldest", false, "list the oldest events first")
	cmd.Flags().StringVar(&limit, "limit", "50", "maximum number of events")
	cli.MarkNumbers(cmd.Flags(), "limit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		most, err := cli.WholeNumber("limit", limit, 1, 100_000)
		if err = errors.Join(err, resolveTimes(&q)); err != nil {
			return err
		}

		setView()
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			events, err := listAudit(ctx, cmd, c, q, most)
			if err != nil {
				return fmt.Errorf("the audit log cannot be read: %w", err)
			}
			explainAuditList(ctx, cmd, c, q, events)

			sortByTime(events.Events, q.Oldest)
			return printEvents(cmd, events)
		})
	}
	return cmd
}

// listAudit reads pages of events until it has the wanted number, or there are no more.
func listAudit(
	ctx context.Context, cmd *cobra.Command, c *client.Client, q client.AuditQuery, most int,
) (all api.AuditEvents, err error) {
	progress := cli.NewProgress(cmd.ErrOrStderr())
	for {
		q.PerPage = min(100, most-len(all.Events))
		page, err := c.AuditEvents(ctx, q)
		progress.End()

		if err != nil {
			return all, err
		}

		events := append(all.Events, page.Events...)
		if all.Events == nil {
			all = page
		}

		all.Events, all.NextCursor = events, page.NextCursor
		if page.NextCursor == nil && !page.TooManyNames {
			all.Total, all.Partial = len(events), false
		}
		if page.NextCursor == nil || len(events) >= most {
			return all, nil
		}

		q.Cursor = *page.NextCursor
		progress.Report("Found %d of up to %d events.", len(events), most)
	}
}

// sortByTime orders events by time. The log's own order differs, because refusals are recorded some seconds late.
func sortByTime(events []api.AuditEvent, oldest bool) {
	slices.SortStableFunc(events, func(a, b api.AuditEvent) int {
		if oldest {
			return a.Time.Compare(b.Time)
		}
		return b.Time.Compare(a.Time)
	})
}

func printEvents(cmd *cobra.Command, all api.AuditEvents) error {
	if cli.AtTerminal(cmd) {
		printEventsAtTerminal(cmd, all.Events)
		return nil
	}

	var rows []table.Row
	for _, e := range all.Events {
		result := e.Result
		if e.Reason != "" {
			result += " (" + e.Reason + ")"
		}

		rows = append(rows, table.Row{
			e.Sequence, e.Time.Local().Format(time.DateTime), e.Type, max(1, e.Count), nameOrID(e.ActorName, e.Actor), nameOrID(e.TargetName, e.Target), result, Dash(e.IPAddress),
			Dash(e.ClientID), Dash(e.Cause),
		})
	}

	header := table.Row{cli.Optional("sequence"), "time", "type", "times", "actor", "target", "result", cli.Optional("from"), cli.Optional("application"), "cause"}
	return cli.Present(cmd, all, header, rows)
}

// printEventsAtTerminal needs only three columns, so that an event usually fits on one line.
func printEventsAtTerminal(cmd *cobra.Command, events []api.AuditEvent) {
	var rows []table.Row
	for _, e := range events {
		rows = append(rows, table.Row{
			e.Time.Local().Format(time.DateTime), nameOrID(e.ActorName, e.Actor), summarizeEvent(e), Dash(e.IPAddress), Dash(e.ClientID), e.Sequence,
		})
	}
	cli.Table(cmd.OutOrStdout(), table.Row{"time", "actor", "event", cli.Optional("from"), cli.Optional("application"), cli.Optional("sequence")}, rows)
}

// summarizeEvent puts the result and the count first, where the name of a target can't imitate them.
func summarizeEvent(e api.AuditEvent) string {
	var words []string
	detail := e.Reason
	if e.Result != "success" {
		words = append(words, e.Result+":")
		detail = cmp.Or(e.Explanation, e.Cause, e.Reason)
	}

	if e.Count > 1 {
		words = append(words, fmt.Sprintf("%d ×", e.Count))
	}

	words = append(words, e.Type)
	if target := nameOrID(e.TargetName, e.Target); target != Dash("") {
		words = append(words, target)
	}
	if detail = cmp.Or(detail, e.Cause); detail != "" {
		words = append(words, "("+printable(detail)+")")
	}
	return strings.Join(words, " ")
}

// nameOrID returns the name of an actor or a target, or its reference if it has no name. So that nobody can be mistaken
// for the built-in actors "operator" and "system", it also returns the reference for those two names, and for every
// client, whose reference has the prefix "client:".
func nameOrID(name, ref string) string {
	if name == "" || name == "operator" || name == "system" || strings.HasPrefix(ref, "client:") {
		return Dash(ref)
	}
	return printable(name)
}

// Dash returns the text, or "-" if it is empty, for a cell of a table.
func Dash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

func auditExportCommand() *cobra.Command {
	var q client.AuditQuery
	var after string
	cmd := operator.Command(&cobra.Command{
		Use:   "export",
		Short: "Export the audit log as JSON lines, oldest first",
		Long: `Writes each event as one line of JSON, the oldest first. The filters select the same events as in
"keystone audit list".

If this cluster has sites (remote clusters), the output begins with the events that each site has reported. These events
have the field "site". With --after, the sites' events are left out, because each site has its own sequence numbers. To
include them anyway, add --sites.

To check an export without filters later, use "keystone audit verify --file".`,
		Example: `  keystone audit export > audit.jsonl
  keystone audit export --user grace --from 2026-01-01 --to 2026-01-31
  keystone audit export --after 120000 >> audit.jsonl`,
		Args: cobra.NoArgs,
	})
	auditFilters(cmd, &q)
	setView := auditTextAndViewFlags(cmd, &q)
	cmd.Flags().StringVar(&after, "after", "", "only events after this sequence number")
	cli.MarkNumbers(cmd.Flags(), "after")
	cmd.Flags().BoolVar(&q.Sites, "sites", true, "include the events that this cluster's sites (remote clusters) have reported")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		setView()
		if after != "" {
			q.Sites = q.Sites && cmd.Flags().Changed("sites")
			n, err := cli.WholeNumber("after", after, 0, 1<<62)
			if err != nil {
				return err
			}
			q.After = uint64(n)
		}
		if err := resolveTimes(&q); err != nil {
			return err
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			empty := true
			// An export can take long, so it uses the command's context, which has no deadline.
			err := c.ExportAudit(cmd.Context(), q, func(line []byte) error {
				empty = false
				_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s\n", line)
				return err
			})
			if err == nil && empty {
				explainEmptyAudit(ctx, cmd, c, q)
			}
			return err
		})
	}
	return cmd
}
