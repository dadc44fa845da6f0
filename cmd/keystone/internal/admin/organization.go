package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
)

func organizationCommand() *cobra.Command {
	return cli.Group("organization", "Manage the companies whose people share the cluster",
		listing("List organizations", "  keystone organization list --search acme", "name or created_at", listOrganizations),
		named("show", "ORGANIZATION", "Show an organization, by name or ID", "  keystone organization show acme",
			showOrganization),
		organizationCreateCommand(),
		ruleChange(organizationUpdateCommand()),
		withDryRun(organizationSwitchCommand("disable", "End the access of all people and clients of an organization", true)),
		organizationSwitchCommand("enable", "Let the people and clients of a disabled organization in again", false),
		withDryRun(removal("ORGANIZATION", "Delete an organization that has no accounts, with its groups",
			"  keystone organization delete acme", (*client.Client).DeleteOrganization)))
}

func listOrganizations(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error {
	all := api.Organizations{Organizations: []api.Organization{}}
	if err := walkShowing(cmd, q, func(q client.ListQuery) (*string, error) {
		page, err := c.Organizations(ctx, q)
		all.Organizations, all.Page = append(all.Organizations, page.Organizations...), page.Page
		return page.NextCursor, err
	}); err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(all.Organizations))
	for _, o := range all.Organizations {
		roles := strings.Join(o.Roles, " ")
		rows = append(rows, table.Row{o.Name, o.Title, organizationState(o), headCount(o.MemberCount), roles, o.Provider})
	}
	return cli.Present(cmd, all, table.Row{"name", "title", "state", "accounts", "roles", "provider"}, rows)
}

func organizationState(o api.Organization) string {
	if o.Disabled {
		return "disabled"
	}
	return "active"
}

func showOrganization(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
	o, err := c.Organization(ctx, name)
	if err != nil {
		return err
	}
	return printOrganization(cmd, o)
}

func printOrganization(cmd *cobra.Command, o api.Organization) error {
	rows := []table.Row{
		{"name", o.Name},
		{"id", o.ID},
		{"title", o.Title},
		{"state", organizationState(o)},
		{"group", o.Group},
		{"roles", strings.Join(o.Roles, " ")},
		{"provider", o.Provider},
		{"administrators", strings.Join(o.Admins, "\n")},
		{"accounts", headCount(o.MemberCount)},
	}
	return describe(cmd, o, slices.Concat(rows, fedRows(o.Fed))...)
}

func organizationFlags(cmd *cobra.Command, spec *api.OrganizationSpec) {
	flags := cli.Bind(cmd.Flags(), spec)
	flags.String(&spec.Title, "title", `name that people read, such as "Acme Ltd"`)
	flags.StringSlice(&spec.Roles, "role", "role that all of its accounts have; can be repeated")
	flags.String(&spec.Provider, "provider", "identity provider that opens and creates its accounts, and no others")
}

func organizationCreateCommand() *cobra.Command {
	var spec api.OrganizationSpec
	create := func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		spec.Name = api.To(name)
		o, err := c.CreateOrganization(ctx, spec)
		if err != nil {
			return fmt.Errorf("the organization was not created: %w", err)
		}

		defer adviseOnAdmitting(cmd, o)
		if cli.Summarize(cmd, "Created the organization %s, with the ID %s.", o.Name, o.ID) {
			return nil
		}
		return printOrganization(cmd, o)
	}

	cmd := named("create", "ORGANIZATION", "Create an organization",
		`  keystone organization create acme --title "Acme Ltd" --role customer --provider acme`, create)
	organizationFlags(cmd, &spec)
	return cmd
}

func adviseOnAdmitting(cmd *cobra.Command, o api.Organization) {
	admitted := o.Group
	if len(o.Roles) > 0 {
		admitted = o.Roles[0]
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "Its people can use only the applications that admit one of their roles or groups. "+
		"To let them into one, run: keystone client update CLIENT --add-admit %s\n", cli.ShellWord(admitted))
}

func organizationLists(o api.Organization, spec *api.OrganizationSpec) []editableList {
	return []editableList{
		{flag: "role", now: o.Roles, request: &spec.Roles},
		{flag: "admin", now: o.Admins, request: &spec.Admins, key: iam.Fold},
	}
}

func organizationUpdateCommand() *cobra.Command {
	var spec api.OrganizationSpec
	update := func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		before := readBefore(ctx, cmd, iam.ScopeReadUsers, c.Organization, name)
		ifUnchanged, err := applyListEdits(ctx, cmd, c, name, c.OrganizationVersion, organizationLists, &spec)
		if err != nil {
			return err
		}

		o, err := ifUnchanged.PatchOrganization(ctx, name, spec)
		if err != nil {
			return fmt.Errorf("the organization was not changed: %w", err)
		}
		return presentChange(cmd, "the organization "+name, before, o, printOrganization)
	}

	cmd := named("update", "ORGANIZATION", "Change an organization", `  keystone organization update acme --add-admin kim
  keystone organization update acme --add-role premium --remove-role trial`, update)

	organizationFlags(cmd, &spec)
	cli.Bind(cmd.Flags(), &spec).StringSlice(&spec.Admins, "admin",
		"username of one of its people who administers its accounts and groups; can be repeated")
	defineListEdits(cmd, organizationLists(api.Organization{}, &spec))
	return cmd
}

func organizationSwitchCommand(verb, short string, disabled bool) *cobra.Command {
	run := func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		o, err := c.PatchOrganization(ctx, name, api.OrganizationSpec{Disabled: api.To(disabled)})
		if err != nil {
			return fmt.Errorf("the organization was not changed: %w", err)
		}

		if cli.Summarize(cmd, "The organization %s is %sd.", o.Name, verb) {
			return nil
		}
		return printOrganization(cmd, o)
	}
	return named(verb, "ORGANIZATION", short, "  keystone organization "+verb+" acme", run)
}

// errOrganizationsUnknown is for a node that has ignored the filter. A script might disable everybody in its list.
var errOrganizationsUnknown = errors.New("can't list an organization's accounts, because the node runs a release " +
	"before 0.11.0. Upgrade the node, or ask an upgraded one")

// ensureInvitee creates the account that "user invite --organization" names, unless the organization has it already.
func ensureInvitee(ctx context.Context, cmd *cobra.Command, c *client.Client, name, org string) (string, error) {
	u, err := c.User(ctx, name)
	refusal, _ := errors.AsType[*client.Error](err)

	switch {
	case err == nil && !strings.EqualFold(u.Organization, org):
		return "", fmt.Errorf("%s has an account outside this organization. To move it, run: "+
			"keystone user update %s --organization %s", name, u.ID, cli.ShellWord(org))
	case refusal == nil || refusal.Status != http.StatusNotFound:
		return u.ID, err
	}

	request := api.CreateUserRequest{Username: name, Organization: org, WithoutPassword: true}
	if strings.Contains(name, "@") {
		request.Email = name
	}

	if u, err = c.CreateUser(ctx, request); err != nil {
		return "", fmt.Errorf("the user was not created: %w", err)
	}

	warnOfStoppedNewcomer(cmd, u)
	return u.ID, nil
}
