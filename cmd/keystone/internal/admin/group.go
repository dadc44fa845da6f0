package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

func groupCommand() *cobra.Command {
	return cli.Group("group", "Manage groups and their members",
		listing("List groups", "  keystone group list\n  keystone group list --search sales --json", "name or created_at", listGroups),
		named("show", "GROUP", "Show a group, by name or ID", `  keystone group show "Sales Team"`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			g, err := c.Group(ctx, name)
			if err != nil {
				return err
			}
			return printGroup(cmd, g)
		}),
		groupCreateCommand(), ruleChange(groupUpdateCommand()),
		named("members", "GROUP", "List the direct members of a group", "  keystone group members Engineering", listMembers),
		groupApplicationsCommand(),
		groupAddCommand(), groupLimitMembersCommand(),
		withDryRun(membersCommand("remove", "Remove people from a group, and revoke the tokens that depend on the membership", func(people []string) api.MembersRequest { return api.MembersRequest{Remove: people} })),
		withDryRun(cli.AskOnlyAtTerminal(removal("GROUP", "Delete a group that no client uses", "  keystone group delete Interns", (*client.Client).DeleteGroup))))
}

func listGroups(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error {
	var all api.Groups
	if err := walkShowing(cmd, q, func(q client.ListQuery) (*string, error) {
		page, err := c.Groups(ctx, q)
		all.Groups, all.Page = append(all.Groups, page.Groups...), page.Page
		return page.NextCursor, err
	}); err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(all.Groups))
	for _, g := range all.Groups {
		roles, parents := strings.Join(g.Roles, " "), strings.Join(g.Parents, "\n")
		rows = append(rows, table.Row{g.Name, headCount(g.MemberCount), roles, parents, g.Provider})
	}

	header := withFedColumn(table.Row{"name", "members", "roles", "inside", "provider"}, rows, all.Groups, func(g api.Group) bool { return g.Fed })
	return cli.Present(cmd, all, header, rows)
}

func printGroup(cmd *cobra.Command, g api.Group) error {
	rows := []table.Row{
		{"name", g.Name},
		{"id", g.ID},
		{"description", g.Description},
		{"roles", strings.Join(g.Roles, " ")},
		{"inside", strings.Join(g.Parents, "\n")},
		{"provider", g.Provider},
		{"external id", g.ExternalID},
		{"protected", yes(g.Protected)},
		{"members", headCount(g.MemberCount)},
		{"managed by", strings.Join(g.ManagedBy, "\n")},
		{"allows requests", yes(g.AllowRequests)},
		{"requires second person", yes(g.RequireSecondPerson)},
		{"longest membership", longestMembership(g)},
	}
	return describe(cmd, g, slices.Concat(rows, posixRows(g.Posix), fedRows(g.Fed))...)
}

func longestMembership(g api.Group) string {
	if g.MaxMembership == 0 {
		return ""
	}
	return iam.SecondsText(g.MaxMembership)
}

// parseMaxMembership returns seconds.
func parseMaxMembership(flag, text string) (int64, error) {
	if text == "" { // from --clear
		return 0, nil
	}

	length, err := shorthand.ParseDuration(text)
	if err != nil || (length != 0 && length < time.Minute) {
		return 0, cli.BadValue(flag, "must be a time from 1m to 3650d, such as 8h or 90d, or 0 for no limit")
	}
	return int64(length / time.Second), nil
}

func groupFlags(f *pflag.FlagSet, spec *api.GroupSpec) {
	flags := cli.Bind(f, spec)
	flags.String(&spec.Description, "description", "description of the group")
	flags.StringSlice(&spec.Roles, "role", "role that the group's members get; can be repeated")
	flags.StringArray(&spec.Parents, "parent", "parent group that contains this group; can be repeated")
	flags.StringArray(&spec.ManagedBy, "managed-by", "name of a group of managers; can be repeated. The managers may add and remove this group's members")
	flags.Bool(&spec.AllowRequests, "allow-requests", "let people ask the group's managers for membership")
	flags.Bool(&spec.RequireSecondPerson, "require-second-person", "let nobody approve, add, extend or invite themselves, except the operator")
	flags.Parsed(&spec.MaxMembership, "max-membership", parseMaxMembership, "longest time for which a membership can be given, such as 8h or 90d; 0 for no limit")
	flags.Bool(&spec.Protected, "protected", "prevent the help desk from changing the accounts of the group's members and managers")
	flags.String(&spec.PosixName, "posix-name", "name of the group on Linux hosts")
	flags.Int64(&spec.GIDNumber, "gid-number", "numeric group ID (GID) on Linux hosts, 1000 or higher")
	flags.String(&spec.Provider, "provider", "identity provider that manages the group's members")
	flags.String(&spec.ExternalID, "external-id", "name of the group at the provider, such as a value of its groups claim or a DN")
}

// groupNames reads a list of groups from a flag. The flag is repeated for each group, because names may contain commas.
// Empty values are dropped, so "" gives an empty list.
func groupNames(f *pflag.FlagSet, flag string) api.Patch[[]string] {
	if !f.Changed(flag) {
		return api.Patch[[]string]{}
	}
	names, _ := f.GetStringArray(flag)
	return api.To(slices.DeleteFunc(append([]string{}, names...), func(name string) bool { return name == "" }))
}

func groupCreateCommand() *cobra.Command {
	var spec api.GroupSpec
	cmd := named("create", "GROUP", "Create a group", `  keystone group create "Sales Team"
  keystone group create Backend --parent Engineering --role developer`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		spec.Name = api.To(name)
		g, err := c.CreateGroup(ctx, spec)
		if err != nil {
			return fmt.Errorf("the group was not created: %w", err)
		}
		if cli.Summarize(cmd, "Created the group %s, with the ID %s.", g.Name, g.ID) {
			return nil
		}
		return printGroup(cmd, g)
	})

	groupFlags(cmd.Flags(), &spec)
	return cmd
}

func groupUpdateCommand() *cobra.Command {
	var spec api.GroupSpec
	cmd := named("update", "GROUP", "Change a group", `  keystone group update Backend --add-role auditor --remove-role developer
  keystone group update Backend --clear parent`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		before := readBefore(ctx, cmd, iam.ScopeReadRoles, c.Group, name)
		ifUnchanged, err := applyListEdits(ctx, cmd, c, name, c.GroupVersion, groupLists, &spec)
		if err != nil {
			return err
		}

		g, err := ifUnchanged.PatchGroup(ctx, name, spec)
		if err != nil {
			return fmt.Errorf("the group was not changed: %w", err)
		}

		var note string
		if before != nil && (!slices.Equal(before.Roles, g.Roles) || !slices.Equal(before.Parents, g.Parents)) {
			note = groupFactorNote(ctx, cmd, c, g.Name, nil)
		}
		return presentChangeWithNote(cmd, "the group "+name, before, g, printGroup, note)
	})

	groupFlags(cmd.Flags(), &spec)
	cli.Bind(cmd.Flags(), &spec).String(&spec.Name, "name", "new name")
	defineListEdits(cmd, groupLists(api.Group{}, &spec))
	cmd.Long = "Changes only the fields whose flags you pass. A flag such as --role replaces the whole list, and --clear role empties it. To change single entries, use the --add- and --remove- flags."
	return cmd
}

func listMembers(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
	all := api.GroupMembers{Members: []api.GroupMember{}}
	if err := walkShowing(cmd, client.ListQuery{PerPage: 100}, func(q client.ListQuery) (*string, error) {
		part, err := c.GroupMembers(ctx, name, q)
		all.Members = append(all.Members, part.Members...)
		return part.NextCursor, err
	}); err != nil {
		return err
	}

	slices.SortFunc(all.Members, func(a, b api.GroupMember) int { return strings.Compare(a.Username, b.Username) })
	rows := make([]table.Row, 0, len(all.Members))
	for _, m := range all.Members {
		active := yes(m.IsActive && m.NoAccess == "")
		rows = append(rows, table.Row{m.Username, m.Email, active, m.ID, shownSource(m.MembershipTerms), shownEndOfMember(m)})
	}
	return cli.Present(cmd, all, table.Row{"username", "email", "active", cli.Optional("id"), "source", "ends"}, rows)
}

// shownEndOfMember returns the end of a membership, and the expiry of the account if that comes first.
func shownEndOfMember(m api.GroupMember) string {
	end := shownEnd(m.MembershipTerms)
	if m.AccountExpiresAt == nil {
		return end
	}
	return strings.TrimSpace(end + "\naccount expires " + shownExpiry(*m.AccountExpiresAt))
}

func groupAddCommand() *cobra.Command {
	cmd := membersCommand("add", "Add people to a group", func(people []string) api.MembersRequest { return api.MembersRequest{Add: people} })
	cmd.Long += "\n\nWith --for or --until the membership ends automatically. If a person is already a member, " +
		"--for can only extend the membership, and --until replaces its end. Without these flags, it stays unchanged, " +
		"and a new membership lasts as long as the group allows."
	cmd.Long += "\n\nIf one of the group's roles requires a second factor, new members who have none must set one up at their next sign-in."
	cmd.Example += "\n  keystone group add On-call ada --for 4h --reason \"Incident 4711\"\n  keystone group add Interns grace --until 2030-06-30"
	membershipEndFlags(cmd, "the membership")
	return cmd
}

func membersCommand(verb, short string, request func(people []string) api.MembersRequest) *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     verb + " GROUP USER...",
		Short:   short,
		Long:    short + ". You can give each user's ID, username or email address. The group's managers can also run this command if they sign in with their own account.",
		Example: "  keystone group " + verb + " Engineering ada grace@example.org",
		Args:    cobra.MinimumNArgs(2),
	}))

	reason := cmd.Flags().String("reason", "", reasonUsage)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		until, endIsGiven, err := readMembershipEnd(cmd)
		if err != nil {
			return err
		}
		if dryRun, _ := cmd.Flags().GetBool("dry-run"); dryRun && len(args[1:]) > api.MaxMemberChanges {
			return fmt.Errorf("--dry-run can preview at most %d people at a time", api.MaxMemberChanges)
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			var total api.MembersChanged
			sent := 0
			for people := range slices.Chunk(args[1:], api.MaxMemberChanges) {
				change := request(people)
				change.Until, change.Reason = until, *reason
				change.KeepLonger = cmd.Flags().Changed("for")
				change.Permanent = endIsGiven && until == nil
				done, err := c.ChangeMembers(ctx, args[0], change)
				if err != nil && total != (api.MembersChanged{}) {
					return fmt.Errorf("the command stopped partway through the list, after it had made the change for %s.\nThe request for the next people failed: %w", plural.People(total.Added+total.Removed+total.Updated), err)
				} else if err != nil {
					return err
				}

				total.Added += done.Added
				total.Removed += done.Removed
				total.Updated += done.Updated
				total.ExpireSooner += done.ExpireSooner
				total.Until = cmp.Or(done.Until, total.Until)
				if sent += len(people); sent < len(args[1:]) {
					fmt.Fprintf(cmd.ErrOrStderr(), "Went through %d of %d people.\n", sent, len(args[1:]))
				}
			}

			if total.Added == len(args[1:]) {
				until = cmp.Or(until, total.Until)
			}

			noteOtherEnds(cmd, args[0], args[1:], total)
			summary := describeMembersChanged(verb, args[0], args[1:], total, until)
			if verb == "add" {
				summary = withNote(summary, groupFactorNote(ctx, cmd, c, args[0], args[1:]))
			}
			if cli.Summarize(cmd, "%s", summary) {
				return nil
			}

			header, row := table.Row{"added", "removed"}, table.Row{total.Added, total.Removed}
			if (until != nil && total.Added > 0) || total.Updated > 0 {
				header = append(header, "updated", "ends")
				row = append(row, total.Updated, cmp.Or(shownEnd(api.MembershipTerms{Until: until}), "never"))
			}
			return cli.Present(cmd, total, header, []table.Row{row})
		})
	}
	return cmd
}

// noteOtherEnds says if somebody's access doesn't end at the time that keystone group add has asked for.
func noteOtherEnds(cmd *cobra.Command, group string, people []string, done api.MembersChanged) {
	who := func(n int) string {
		if n == len(people) {
			return strings.Join(people, ", ")
		}
		return fmt.Sprintf("%d of these people", n)
	}

	if kept := len(people) - done.Added - done.Updated; kept > 0 && cmd.Flags().Changed("for") {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: for %s, the membership already lasts longer or has no end. "+
			"To shorten it, use --until.\n", who(kept))
	}
	if done.Until != nil && done.Added < len(people) {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: the new memberships end %s, because the group limits their length.\n", cli.UTC(*done.Until))
	}
	if done.ExpireSooner > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: for %s, the account expires before the membership ends. "+
			"To see when, run \"keystone group members %s\". "+
			"An administrator can extend an account with \"keystone user update USER --expires DAY\".\n",
			who(done.ExpireSooner), cli.ShellWord(group))
	}
}

// describeMembersChanged says what keystone group add or remove has done. The API counts the people, but does not name them.
func describeMembersChanged(verb, group string, people []string, done api.MembersChanged, until *time.Time) string {
	who, end := strings.Join(people, ", "), ""
	if until != nil {
		end = " until " + cli.UTC(*until)
	}

	switch {
	case done.Removed == len(people):
		return fmt.Sprintf("Removed %s from %s.", who, group)
	case done.Added == len(people):
		return fmt.Sprintf("Added %s to %s%s.", who, group, end)
	case verb == "remove" && done.Removed == 0:
		return fmt.Sprintf("Nothing was changed, because the group %s has no direct member named %s.", group, strings.Join(people, " or "))
	case verb == "remove":
		return fmt.Sprintf("Removed %d of these %d people from %s. The others were not direct members.", done.Removed, len(people), group)
	case done.Added == 0 && done.Updated == 0 && until != nil:
		return fmt.Sprintf("Nothing was changed, because the group %s already includes %s at least%s.", group, who, end)
	case done.Added == 0 && done.Updated == 0:
		return fmt.Sprintf("Nothing was changed, because the group %s already includes %s.", group, who)
	case done.Updated == len(people) && until == nil:
		return fmt.Sprintf("The group %s already included %s, but only for a limited time. The membership is now permanent.", group, who)
	case done.Updated == len(people):
		return fmt.Sprintf("The group %s already included %s. The membership now lasts%s.", group, who, end)
	}

	if until != nil && done.Added+done.Updated < len(people) {
		end = " at least" + end
	}

	text := fmt.Sprintf("The group %s now includes %s%s.", group, who, end)
	if done.Added > 0 {
		text += " Added " + plural.Count(done.Added, "new member", "new members") + "."
	}
	if done.Updated > 0 {
		text += " Changed the end time for " + plural.Count(done.Updated, "person who was", "people who were") + " already in the group."
	}
	return text
}

// userGroupRows returns the table rows for a user's groups and memberships.
func userGroupRows(u api.User) []table.Row {
	if len(u.Groups) == 0 {
		return membershipRows(u)
	}
	allRoles := "roles, including those from groups"
	return append([]table.Row{{"groups", strings.Join(u.Groups, "\n")}, {allRoles, strings.Join(u.EffectiveRoles, " ")}}, membershipRows(u)...)
}
