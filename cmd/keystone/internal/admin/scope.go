package admin

import (
	"context"
	"fmt"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
)

func scopeCommand() *cobra.Command {
	return cli.Group("scope", "Manage the scopes of roles and clients",
		listing("List scopes", "  keystone scope list\n  keystone scope list --search orders --json", "name or created_at", listScopes),
		named("show", "SCOPE", "Show a scope, by name or ID", "  keystone scope show read:orders", showScope),
		scopeCreateCommand(), scopeUpdateCommand(),
		cli.AskOnlyAtTerminal(removal("SCOPE", "Delete a scope that no role or client has", "  keystone scope delete read:orders", (*client.Client).DeleteScope)))
}

func listScopes(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error {
	var all api.Scopes
	if err := walkShowing(cmd, q, func(q client.ListQuery) (*string, error) {
		page, err := c.Scopes(ctx, q)
		all.Scopes, all.Page = append(all.Scopes, page.Scopes...), page.Page
		return page.NextCursor, err
	}); err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(all.Scopes))
	for _, s := range all.Scopes {
		rows = append(rows, table.Row{s.Name, s.Resource, s.Action, s.Description})
	}

	header := withFedColumn(table.Row{"name", "resource", "action", "description"}, rows, all.Scopes, func(s api.Scope) bool { return s.Fed })
	return cli.Present(cmd, all, header, rows)
}

func showScope(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
	s, err := c.Scope(ctx, name)
	if err != nil {
		return err
	}
	return printScope(cmd, s)
}

func printScope(cmd *cobra.Command, s api.Scope) error {
	rows := []table.Row{{"name", s.Name}, {"id", s.ID}, {"resource", s.Resource}, {"action", s.Action}, {"description", s.Description}}
	return describe(cmd, s, append(rows, fedRows(s.Fed)...)...)
}

func scopeFlags(f *pflag.FlagSet, r *api.PatchScopeRequest) {
	flags := cli.Bind(f, r)
	flags.String(&r.Description, "description", "what the scope permits")
	flags.String(&r.Resource, "resource", "resource that the scope applies to, such as orders")
	flags.String(&r.Action, "action", "action that the scope permits, such as read")
}

func scopeCreateCommand() *cobra.Command {
	var change api.PatchScopeRequest
	cmd := named("create", "SCOPE", "Create a scope; by convention, its name has the form action:resource", "  keystone scope create read:orders --description \"See orders\"", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		r := api.CreateScopeRequest{
			Name:        name,
			Description: change.Description.Value,
			Resource:    change.Resource.Value,
			Action:      change.Action.Value,
		}

		s, err := c.CreateScope(ctx, r)
		if err != nil {
			return fmt.Errorf("the scope was not created: %w", err)
		}
		if cli.Summarize(cmd, "Created the scope %s, with the ID %s.", s.Name, s.ID) {
			return nil
		}
		return printScope(cmd, s)
	})

	scopeFlags(cmd.Flags(), &change)
	return cmd
}

func scopeUpdateCommand() *cobra.Command {
	var change api.PatchScopeRequest
	cmd := named("update", "SCOPE", "Change a scope", "  keystone scope update read:orders --description \"See all orders\"", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		before := readBefore(ctx, cmd, iam.ScopeReadScopes, c.Scope, name)
		s, err := c.PatchScope(ctx, name, change)
		if err != nil {
			return err
		}
		return presentChange(cmd, "the scope "+name, before, s, printScope)
	})

	scopeFlags(cmd.Flags(), &change)
	return cmd
}
