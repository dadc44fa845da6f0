package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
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

func webhookCommand() *cobra.Command {
	return cli.Group("webhook", "Send events to other servers, by HTTPS or syslog",
		webhookListCommand(),
		named("show", "WEBHOOK", "Show a webhook, and whether the receiving server responds", "  keystone webhook show 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f", func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			hook, err := c.Webhook(ctx, id)
			if err != nil {
				return err
			}
			return printWebhook(cmd, hook, hook)
		}),
		webhookCreateCommand(), webhookUpdateCommand(), webhookTestCommand(), webhookReplayCommand(), webhookKeyCommand(),
		removal("WEBHOOK", "Delete a webhook", "  keystone webhook delete 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f", (*client.Client).DeleteWebhook))
}

func webhookListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list",
		Short:   "List webhooks",
		Example: "  keystone webhook list",
		Args:    cobra.NoArgs,
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := c.Webhooks(ctx)
			if err != nil {
				return err
			}

			rows := make([]table.Row, 0, len(all.Webhooks))
			for _, hook := range all.Webhooks {
				rows = append(rows, table.Row{hook.ID, hook.Title, hook.URL, webhookState(hook)})
			}
			return cli.Present(cmd, all, table.Row{"id", "title", "url", "state"}, rows)
		})
	}
	return cmd
}

// webhookState returns a webhook's state. For a webhook that is failing, it says how and since when.
func webhookState(hook api.Webhook) string {
	since := hook.FailingSince.UTC().Format(time.DateTime + " UTC")
	switch {
	case hook.State == "paused" && hook.FailingStatus == http.StatusGone:
		return "paused, because the receiver answered with status 410"
	case hook.State == "behind" || hook.FailingSince.IsZero():
		return hook.State
	case hook.State == "paused":
		hook.State = "active"
		return "paused, after " + webhookState(hook)
	case hook.FailingCause != "":
		return "no answer since " + since + ": " + hook.FailingCause
	case hook.FailingStatus == 0:
		return "no answer since " + since
	}
	return fmt.Sprintf("status %d since %s", hook.FailingStatus, since)
}

// printWebhook prints a webhook as a table. With --json, it prints answer instead.
func printWebhook(cmd *cobra.Command, answer any, hook api.Webhook, more ...table.Row) error {
	events := "all"
	if len(hook.Events) > 0 {
		events = strings.Join(hook.Events, " ")
	}

	return describe(cmd, answer, append([]table.Row{
		{"id", hook.ID},
		{"title", hook.Title},
		{"url", hook.URL},
		{"events", events},
		{"state", webhookState(hook)},
		{"last event", hook.Sequence},
	}, more...)...)
}

func printWebhookSecret(cmd *cobra.Command, made api.WebhookSecret) error {
	if strings.HasPrefix(made.URL, "syslog") { // its messages are not signed
		return printWebhook(cmd, made, made.Webhook)
	}
	printEnded(cmd, made.Ended)
	fmt.Fprintln(cmd.ErrOrStderr(), "The secret is shown only once.")
	return printWebhook(cmd, made, made.Webhook, table.Row{"secret", made.Secret})
}

func webhookFlags(cmd *cobra.Command, r *api.WebhookSettings) {
	flags := cli.Bind(cmd.Flags(), r)
	flags.String(&r.Title, "title", "description of the webhook")
	flags.StringSlice(&r.Events, "event", "type of event to send, such as user.created or user.*; can be repeated (default: all)")
}

func webhookCreateCommand() *cobra.Command {
	var r api.WebhookSettings
	cmd := named("create", "URL", "Create a webhook that sends events to a server", `  keystone webhook create https://siem.example.com/keystone
  keystone webhook create https://crm.example.com/hooks/keystone --event user.created --event user.deleted
  keystone webhook create syslog+tls://logs.example.com:6514   # a syslog server`,
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, url string) error {
			r.URL = api.To(url)
			made, err := c.CreateWebhook(ctx, r)
			if err != nil {
				return fmt.Errorf("the webhook was not created: %w", err)
			}

			cli.Announce(cmd, "Created the webhook %s.", made.ID)
			return printWebhookSecret(cmd, made)
		})

	webhookFlags(cmd, &r)
	cmd.Long = "Sends every new event of the audit log to a server, in order. The command prints a secret. The server needs this secret\nto verify the signature of each request.\n\nIf the URL begins with syslog+tls:// or syslog+tcp://, the events go to a syslog server. If this cluster has sites, the\nsyslog server also gets their events. Add ?framing=newline if the server expects one message per line."
	return cmd
}

func webhookUpdateCommand() *cobra.Command {
	var r api.WebhookSettings
	cmd := named("update", "WEBHOOK", "Change, pause or resume a webhook", `  keystone webhook update 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f --event 'user.*'
  keystone webhook update 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f --enabled=false`,
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			before := readBefore(ctx, cmd, iam.ScopeReadCluster, c.Webhook, id)
			ifUnchanged, err := applyListEdits(ctx, cmd, c, id, c.WebhookVersion, webhookLists, &r)
			if err != nil {
				return err
			}

			hook, err := ifUnchanged.PatchWebhook(ctx, id, r)
			if err != nil {
				return err
			}
			return presentChange(cmd, "the webhook "+id, before, hook, func(cmd *cobra.Command, hook api.Webhook) error { return printWebhook(cmd, hook, hook) })
		})

	webhookFlags(cmd, &r)
	flags := cli.Bind(cmd.Flags(), &r)
	flags.String(&r.URL, "endpoint", "new URL of the server")
	flags.BoolDefaultTrue(&r.Enabled, "enabled", "whether events are sent")
	defineListEdits(cmd, webhookLists(api.Webhook{}, &r))
	return cmd
}

func webhookTestCommand() *cobra.Command {
	return named("test", "WEBHOOK", "Send a test event to a webhook", "  keystone webhook test 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			result, err := c.TestWebhook(ctx, id)
			switch {
			case err != nil:
				return err
			case !result.Works:
				return errors.New("the server did not accept the event: " + result.Problem)
			}
			return describe(cmd, result, table.Row{"works", "yes"})
		})
}

func webhookReplayCommand() *cobra.Command {
	cmd := named("replay", "WEBHOOK", "Send events again", `  keystone webhook replay 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f --from 24h
  keystone webhook replay 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f --after 1200`,
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			var r api.WebhookReplay
			if cmd.Flags().Changed("after") {
				after, _ := cmd.Flags().GetUint64("after")
				r.After = &after
			} else {
				var q client.AuditQuery
				q.From, _ = cmd.Flags().GetString("from")
				if err := resolveTimes(&q); err != nil {
					return err
				}
				r.From, _ = parseTimeOrDate(q.From) // resolveTimes has validated it
			}

			hook, err := c.ReplayWebhook(ctx, id, r)
			if err != nil {
				return err
			}

			cli.Announce(cmd, "Started resending the chosen events to the webhook %s.", hook.ID)
			return printWebhook(cmd, hook, hook)
		})

	cmd.Flags().Uint64("after", 0, "send the events after this sequence number")
	cmd.Flags().String("from", "", "send all events since this time. Give a timestamp such as 2026-01-31T12:00:00Z, or a duration such as 24h for the last 24 hours")
	cmd.MarkFlagsOneRequired("after", "from")
	cmd.MarkFlagsMutuallyExclusive("after", "from")
	cmd.Long = "Sends all events again, in order, from a given time or sequence number. This also resumes a paused webhook."
	return cmd
}

func webhookKeyCommand() *cobra.Command {
	cmd := named("rotate-key", "WEBHOOK", "Replace the secret of a webhook", "  keystone webhook rotate-key 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			made, err := c.RotateWebhookKey(ctx, id)
			if err != nil {
				return err
			}
			cli.Announce(cmd, "Created a new secret for the webhook %s.", made.ID)
			return printWebhookSecret(cmd, made)
		})

	cmd.Long = "Creates a new secret. For 24 hours, requests are also signed with the old secret, so you can update the receiving server at any time in that period."
	return cmd
}
