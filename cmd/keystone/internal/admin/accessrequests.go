package admin

import (
	"context"
	"errors"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

const sampleRequestID = "0198c7e2-5d1a-7c3e-9b1f-2a6d4e8f0c11"

func requestCommand() *cobra.Command {
	return cli.Group("request", "Ask for access to an application, and answer such requests", requestCreateCommand(), requestListCommand(), requestApproveCommand(),
		named("decline", "ID", "Decline an access request", "  keystone request decline "+sampleRequestID, func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			return reportDone(cmd, c.DeclineAccessRequest(ctx, id), "Declined the request.")
		}),
		named("withdraw", "ID", "Withdraw your own access request", "  keystone request withdraw "+sampleRequestID, func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			return reportDone(cmd, c.WithdrawAccessRequest(ctx, id), "Withdrew the request.")
		}))
}

func requestCreateCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "create [CLIENT_ID]",
		Short:   "Ask the managers of a group for access; you must be signed in with your own account",
		Args:    cobra.MaximumNArgs(1),
		Example: "  keystone request create wiki --reason \"For the release notes\" --url https://auth.example.com\n  keystone request create --group Editors --url https://auth.example.com",
	}))

	var wish api.NewAccessRequest
	cmd.Flags().StringVar(&wish.Group, "group", "", "the group to join; needed if several groups give access to the application")
	cmd.Flags().StringVar(&wish.Reason, "reason", "", "why you need access; the group's managers see this text, and the audit log keeps it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			wish.Application = args[0]
		} else if wish.Group == "" {
			return errors.New("say what you need access to: give an application's client_id, or use --group")
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			made, err := c.RequestAccess(ctx, wish)
			if err != nil {
				return err
			}
			cli.Announce(cmd, "Asked the managers of the group %q for access.", made.Group)
			return printRequests(cmd, made, made)
		})
	}
	return cmd
}

func printRequests(cmd *cobra.Command, asJSON any, all ...api.AccessRequest) error {
	rows := make([]table.Row, 0, len(all))
	for _, r := range all {
		rows = append(rows, table.Row{r.ID, r.Username, r.Group, r.Application, r.Reason, r.State, r.CreatedAt})
	}
	return cli.Present(cmd, asJSON, table.Row{"id", "username", "group", cli.Optional("application"), "reason", "state", cli.Optional("asked")}, rows)
}

func requestListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list",
		Short:   "List the access requests that are waiting for an answer",
		Args:    cobra.NoArgs,
		Example: "  keystone request list\n  keystone request list --group Editors --json",
	}))

	group := cmd.Flags().String("group", "", "only requests to join this group")
	own := cmd.Flags().Bool("mine", false, "list only the requests that you have made")
	cmd.MarkFlagsMutuallyExclusive("group", "mine")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			list := c.AccessRequests
			if *own {
				list = func(ctx context.Context, _ client.ListQuery) (api.AccessRequests, error) {
					return c.OwnAccessRequests(ctx)
				}
			}

			all := api.AccessRequests{Requests: []api.AccessRequest{}}
			if err := walkShowing(cmd, client.ListQuery{PerPage: 100, Filters: groupFilter(*group)}, func(q client.ListQuery) (*string, error) {
				part, err := list(ctx, q)
				all.Requests = append(all.Requests, part.Requests...)
				return part.NextCursor, err
			}); err != nil {
				return err
			}
			return printRequests(cmd, all, all.Requests...)
		})
	}
	return cmd
}

func requestApproveCommand() *cobra.Command {
	example := "  keystone request approve " + sampleRequestID + " --for 30d\n  keystone request approve " + sampleRequestID + " --until never"
	cmd := named("approve", "ID", "Approve an access request, and set when the membership ends", example, func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
		until, _, err := readMembershipEnd(cmd)
		if err != nil {
			return err
		}

		end := "The membership has no end date, unless the group limits its length."
		if until != nil {
			end = "The membership ends " + shownExpiry(*until) + "."
		}

		note := requestFactorNote(ctx, cmd, c, id) // an approved request is no longer listed
		return reportDone(cmd, c.ApproveAccessRequest(ctx, id, api.AccessApproval{Until: until}), withNote("Approved the request. "+end, note))
	})

	membershipEndFlags(cmd, "the membership")
	cmd.MarkFlagsOneRequired("for", "until")
	return cmd
}
