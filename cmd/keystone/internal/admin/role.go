package admin

import (
	"context"
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

func roleCommand() *cobra.Command {
	return cli.Group("role", "Manage the roles of users",
		listing("List roles", "  keystone role list\n  keystone role list --search audit --json", "name or created_at", listRoles),
		named("show", "ROLE", "Show a role, by name or ID", "  keystone role show admin", showRole),
		roleCreateCommand(), ruleChange(roleUpdateCommand()),
		withDryRun(cli.AskOnlyAtTerminal(removal("ROLE", "Delete a role that nobody has", "  keystone role delete auditor", (*client.Client).DeleteRole))))
}

func listRoles(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error {
	var all api.Roles
	if err := walkShowing(cmd, q, func(q client.ListQuery) (*string, error) {
		page, err := c.Roles(ctx, q)
		all.Roles, all.Page = append(all.Roles, page.Roles...), page.Page
		return page.NextCursor, err
	}); err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(all.Roles))
	for _, r := range all.Roles {
		rows = append(rows, table.Row{r.Name, headCount(r.UserCount), strings.Join(r.Scopes, " "), r.Description})
	}

	header := withFedColumn(table.Row{"name", "users", "scopes", "description"}, rows, all.Roles, func(r api.Role) bool { return r.Fed })
	return cli.Present(cmd, all, header, rows)
}

func showRole(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
	r, err := c.Role(ctx, name)
	if err != nil {
		return err
	}
	return printRole(cmd, r)
}

func printRole(cmd *cobra.Command, r api.Role) error {
	rows := []table.Row{
		{"name", r.Name},
		{"id", r.ID},
		{"description", r.Description},
		{"scopes", strings.Join(r.Scopes, " ")},
		{"second factor", needed(r.SecondFactor)},
		{"protected", yes(r.Protected)},
		{"users", headCount(r.UserCount)},
	}
	return describe(cmd, r, append(rows, fedRows(r.Fed)...)...)
}

func needed(needed bool) string {
	if needed {
		return "needed to log in"
	}
	return "optional"
}

func roleFlags(f *pflag.FlagSet, r *api.PatchRoleRequest) {
	flags := cli.Bind(f, r)
	flags.String(&r.Description, "description", "description of the role")
	flags.StringSlice(&r.Scopes, "scope", "scope that people with this role get; can be repeated")
	flags.Bool(&r.Protected, "protected", "protect people with this role: the help desk can't change their accounts")
	flags.Bool(&r.SecondFactor, "second-factor", "people with this role need a second factor to sign in")
}

func roleCreateCommand() *cobra.Command {
	var change api.PatchRoleRequest
	cmd := named("create", "ROLE", "Create a role", "  keystone role create auditor --scope admin:audit --description \"Read the audit log\"", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		request := api.RoleRequest{
			Name:         name,
			Description:  change.Description.Value,
			Scopes:       change.Scopes.Value,
			SecondFactor: &change.SecondFactor.Value,
		}
		if change.Protected.Sent {
			request.Protected = &change.Protected.Value
		}

		builtIn := builtInRoleNamed(ctx, cmd, c, name)
		r, err := c.CreateRole(ctx, request)
		if err != nil {
			return fmt.Errorf("the role was not created: %w", err)
		}

		announceRenamedBuiltInRole(ctx, cmd, c, builtIn)
		if cli.Summarize(cmd, "Created the role %q, with the ID %s.", r.Name, r.ID) {
			return nil
		}
		return printRole(cmd, r)
	})

	roleFlags(cmd.Flags(), &change)
	return cmd
}

// builtInRoleNamed returns the built-in role that Keystone may rename to free this name. It returns nil in a script.
func builtInRoleNamed(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) *api.Role {
	if !cli.AtTerminal(cmd) || !iam.IsDelegationRole(iam.Fold(name)) {
		return nil
	}
	if role := readBefore(ctx, cmd, iam.ScopeReadRoles, c.Role, iam.Fold(name)); role != nil && role.BuiltIn {
		return role
	}
	return nil
}

func announceRenamedBuiltInRole(ctx context.Context, cmd *cobra.Command, c *client.Client, before *api.Role) {
	if before == nil {
		return
	}
	if now, err := c.Role(operator.WithoutPause(ctx), before.ID); err == nil && now.Name != before.Name {
		cli.Announce(cmd, "Keystone renamed its unused built-in role %q to %q, so that your role can have this name.", before.Name, now.Name)
	}
}

func roleUpdateCommand() *cobra.Command {
	var change api.PatchRoleRequest
	cmd := named("update", "ROLE", "Change a role", "  keystone role update auditor --add-scope read:users\n  keystone role update auditor --name auditors\n  keystone role update admin --second-factor", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		before := readBefore(ctx, cmd, iam.ScopeReadRoles, c.Role, name)
		builtIn := builtInRoleNamed(ctx, cmd, c, change.Name.Value)
		ifUnchanged, err := applyListEdits(ctx, cmd, c, name, c.RoleVersion, roleLists, &change)
		if err != nil {
			return err
		}

		r, err := ifUnchanged.PatchRole(ctx, name, change)
		if err != nil {
			return err
		}

		announceRenamedBuiltInRole(ctx, cmd, c, builtIn)
		return presentChangeWithNote(cmd, "the role "+name, before, r, printRole, newRequirementNote(ctx, c, before, r))
	})

	roleFlags(cmd.Flags(), &change)
	cli.Bind(cmd.Flags(), &change).String(&change.Name, "name", "new name")
	defineListEdits(cmd, roleLists(api.Role{}, &change))
	cmd.Long = "Changes only the fields whose flags you pass. --scope replaces all previous scopes of the role. The new scopes appear in tokens that are issued after the change."
	return cmd
}

// headCount shows a number of people, and says so if counting has stopped there.
func headCount(n int) any {
	if n >= access.MaxCounted {
		return fmt.Sprintf("%d or more", n)
	}
	return n
}
