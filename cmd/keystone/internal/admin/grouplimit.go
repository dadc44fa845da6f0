package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func groupLimitMembersCommand() *cobra.Command {
	const example = "  keystone group limit-members Traders --for 90d\n  keystone group limit-members Traders"
	cmd := named("limit-members", "GROUP", "Give an end to all memberships of a group and of the groups inside it",
		example, limitMembers)

	cmd.Long = "Gives an end to all memberships of a group and of the groups inside it. Earlier ends stay. " +
		"Without --for, each membership lasts as long as its group's --max-membership allows."
	cmd.Flags().String("for", "", "longest time that a membership has left, such as 8h or 90d")
	cli.SetsField(cmd.Flags(), "until", "for")
	return cmd
}

func limitMembers(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
	until, _, err := readMembershipEnd(cmd)
	if err != nil {
		return err
	}

	groups, err := groupsWithin(ctx, c, name)
	if err != nil {
		return err
	}

	var total api.MembersChanged
	for _, g := range groups {
		updated, err := shortenMemberships(ctx, c, g.ID, until)
		if err != nil {
			return fmt.Errorf("not all members of the group %s have an end yet: %w", g.Name, err)
		}
		total.Updated += updated
	}

	summary := "Gave an earlier end to " + plural.Count(total.Updated, "membership", "memberships") + "."
	if total.Updated == 0 {
		summary = "Nothing was changed, because no membership lasts longer than --for or its group allows."
	}
	if cli.Summarize(cmd, "%s", summary) {
		return nil
	}
	return cli.Present(cmd, total, table.Row{"updated"}, []table.Row{{total.Updated}})
}

// groupsWithin returns a group and all groups inside it.
func groupsWithin(ctx context.Context, c *client.Client, name string) ([]api.Group, error) {
	outer, err := c.Group(ctx, name)
	if err != nil {
		return nil, err
	}

	all := []api.Group{outer}
	for i := 0; i < len(all); i++ {
		q := client.ListQuery{PerPage: 100, Filters: map[string]string{"parent": all[i].ID}}
		for {
			page, err := c.Groups(ctx, q)
			if err != nil {
				return nil, err
			}

			for _, inner := range page.Groups {
				if !slices.ContainsFunc(all, func(g api.Group) bool { return g.ID == inner.ID }) {
					all = append(all, inner)
				}
			}

			if page.NextCursor == nil {
				break
			}
			q.Cursor = *page.NextCursor
		}
	}
	return all, nil
}

// shortenMemberships changes the direct members of a group, one page at a time.
func shortenMemberships(ctx context.Context, c *client.Client, group string, until *time.Time) (updated int, _ error) {
	for q := (client.ListQuery{PerPage: 100}); ; {
		page, err := c.GroupMembers(ctx, group, q)
		if err != nil || len(page.Members) == 0 {
			return updated, err
		}

		change := api.MembersRequest{Until: until, OnlyShorten: true}
		for _, member := range page.Members {
			change.Add = append(change.Add, member.ID)
		}

		done, err := c.ChangeMembers(ctx, group, change)
		updated += done.Updated
		if err != nil || page.NextCursor == nil {
			return updated, err
		}
		q.Cursor = *page.NextCursor
	}
}
