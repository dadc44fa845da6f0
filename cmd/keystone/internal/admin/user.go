package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/newpassword"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

func userCommand() *cobra.Command {
	return cli.Group("user", "Manage users",
		userListCommand(), userVerifyAddressesCommand(), userShowCommand(), userCreateCommand(), userUpdateCommand(),
		withDryRun(userSwitchCommand("disable", "Disable a user and end all of their sessions", "Disabled", false)),
		userEnableCommand(),
		withDryRun(userDeleteCommand()), userLockDownCommand(), userUnlockCommand(), userRolesCommand(), userPasswordCommand(), userInviteCommand(), userUnsentEmailsCommand(),
		userLockCommand(), userOneTimeCodeCommand(), userApplicationsCommand(), userOffboardCommand(), userPosixCommand(),
		userLostDeviceCommand(), userRecoverCommand(), userSignInsCommand(),
		userCredentialsCommand(), userFactorsCommand(), userRemoveFactorCommand(), userResetFactorsCommand(), setupCodeCommand())
}

// aboutUser builds a command whose one argument is a user's ID, username or email address.
func aboutUser(use, short, example string, run func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error) *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     use + " USER",
		Short:   short,
		Example: example,
		Args:    oneUser,
	}))

	cmd.Long = short + ". You can give the user's ID, username or email address."
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return run(ctx, cmd, c, args[0]) })
	}
	return cmd
}

func oneUser(cmd *cobra.Command, args []string) error {
	if len(args) != 1 || args[0] == "" {
		return fmt.Errorf("the command \"%s\" needs one user: an id, a username or an email address", cmd.CommandPath())
	}
	return nil
}

// userState returns a user's state for a table: "active" or the reason why the user has no access, followed by notes.
func userState(u api.User) string {
	words := []string{"active"}
	switch {
	case u.Obstacle != nil && u.NoAccess != "":
		words[0] = u.Obstacle.Label
	case u.Obstacle != nil:
		words = append(words, u.Obstacle.Label)
	case u.NoAccess != "": // only the administration API explains it
		words[0] = access.Decision(u.NoAccess).Label()
	}

	if u.NoAccess == "" && keysHaveLapsed(u.Confirmation) {
		words = append(words, "keys stopped until a sign-in at the provider")
	}
	if u.IsRobot {
		words = append(words, "robot")
	} else if u.IsOutsider {
		words = append(words, "outsider")
	}
	if !u.IsVerified && u.Email != "" {
		words = append(words, "unconfirmed")
	}
	if u.EmailInDoubt {
		words = append(words, "address in doubt since a recovery or a move")
	}
	if u.IsSuperuser {
		words = append(words, "superuser")
	}
	return strings.Join(append(words, siteWords(u)...), ", ")
}

var obstacleKinds = map[access.ObstacleKind]string{
	access.Stopped:    "stopped",
	access.Paused:     "paused",
	access.MustProve:  "must prove something",
	access.NotAllowed: "not allowed here",
}

// obstacleRows returns the kind, the cause and the next step. o may be nil.
func obstacleRows(o *api.Obstacle) []table.Row {
	if o == nil {
		return nil
	}

	kind := obstacleKinds[access.ObstacleKind(o.Kind)]
	return []table.Row{{kind, wrappedText(o.Cause)}, {"what to do", wrappedText(o.NextStep)}}
}

// warnOfObstacle says if a user can't sign in after a change that was meant to let them in.
func warnOfObstacle(cmd *cobra.Command, u api.User) {
	what := "sign in"
	if u.IsRobot {
		what = "use API keys"
	}
	if o := u.Obstacle; o != nil && !o.SelfService {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s can't %s yet. %s %s\n", printable(u.Username), what, o.Cause, o.NextStep)
	}
}

// warnOfStoppedNewcomer leaves out the first credentials, which the command is about to arrange.
func warnOfStoppedNewcomer(cmd *cobra.Command, u api.User) {
	if u.Obstacle != nil && u.Obstacle.Kind != string(access.MustProve) {
		warnOfObstacle(cmd, u)
	}
}

// showUser prints one user.
func showUser(cmd *cobra.Command, u api.User) error {
	rows := []table.Row{
		{"id", u.ID},
		{"username", u.Username},
		{"e-mail", u.Email},
		{"name", u.FullName},
		{"display name", u.DisplayName},
		{"state", userState(u)},
		{"roles", strings.Join(u.Roles, " ")},
		{"scopes", strings.Join(u.Scopes, " ")},
		{"created", moment(&u.CreatedAt)},
		{"updated", moment(&u.UpdatedAt)},
	}
	rows = slices.Insert(rows, 6, obstacleRows(u.Obstacle)...)
	if u.Organization != "" {
		rows = append(rows, table.Row{"organization", u.Organization})
	}
	if u.Owner != "" {
		rows = append(rows, table.Row{"owner", u.Owner})
	}
	rows = append(rows, confirmationRows(u)...)
	if u.PasswordLost {
		rows = append(rows, table.Row{"lost password", "reported, so a reset of second factors gives a setup code"})
	}
	if u.Hold != "" {
		rows = append(rows, table.Row{"hold", u.Hold})
	}
	if u.ExternalID != "" {
		rows = append(rows, table.Row{"external id", u.ExternalID})
	}

	rows = append(rows, userGroupRows(u)...)
	rows = append(rows, profileRows(u.Profile)...)
	rows = append(rows, posixRows(u.Posix)...)
	if u.ExpiresAt != nil {
		rows = append(rows, table.Row{"expires", shownExpiry(*u.ExpiresAt)})
	}
	if !u.DisabledUntil.IsZero() {
		rows = append(rows, table.Row{"disabled until", moment(&u.DisabledUntil)})
	}
	if !u.PasswordExpiresAt.IsZero() {
		rows = append(rows, table.Row{"password expires", moment(&u.PasswordExpiresAt)})
	}
	if u.SetupLinkExpiresAt != nil {
		rows = append(rows, table.Row{"invitation or reset link expires", moment(u.SetupLinkExpiresAt)})
	}
	if u.SetupLinkDelivery != "" {
		states := map[string]string{api.DeliveryQueued: "waiting to be sent", api.DeliveryFailed: "could not be sent"}
		rows = append(rows, table.Row{"invitation or reset email", cmp.Or(states[u.SetupLinkDelivery], u.SetupLinkDelivery)})
	}
	if u.LastLogin != nil {
		rows = append(rows, table.Row{"last login", moment(u.LastLogin)})
	}
	if u.LastUsed != nil {
		rows = append(rows, table.Row{"last used", moment(u.LastUsed)})
	}

	rows = append(rows, helpDeskRows(u)...)
	return cli.Present(cmd, u, table.Row{"", u.Username}, rows)
}

func userShowCommand() *cobra.Command {
	return aboutUser("show", "Show a user", "  keystone user show ada", func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		u, err := c.User(ctx, ref)
		if err != nil {
			return err
		}
		return showUser(cmd, u)
	})
}

func userCreateCommand() *cobra.Command {
	var r api.CreateUserRequest
	var passwordFile string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "create [USERNAME]",
		Short: "Create a user",
		Long:  "Creates an account. Without --password-file or --invite, Keystone generates a password and prints it once, on standard error.",
		Example: `  keystone user create --username ada --email ada@example.org
  keystone user create --username ada --invite --expires 2030-06-30
  keystone user create --username ada --email ada@example.org --role user --role auditor --password-file ./password
  keystone user create acme-prod --robot --organization acme`,
		Args: cobra.MaximumNArgs(1),
	}))

	f := cmd.Flags()
	flags := cli.Bind(f, &r)
	flags.String(&r.Username, "username", "username")
	flags.String(&r.Email, "email", "email address, if the person has one")
	profileFlags(cmd, &r.ProfileChange)
	flags.StringSlice(&r.Roles, "role", "role to give the user; can be repeated (default: the role for new registrations)")
	flags.StringArray(&r.Groups, "group", "group to join; can be repeated")
	flags.String(&r.Reason, "reason", reasonUsage)
	flags.String(&r.Organization, "organization", "organization that the account belongs to")
	flags.Bool(&r.IsVerified, "verified", "mark the email address as confirmed")
	f.StringVar(&passwordFile, "password-file", "", "file with the password, or - for standard input")
	cli.SetsField(f, "password", "password-file")
	flags.Bool(&r.WithoutPassword, "invite", "set no password, and print a link with which the person chooses a password")
	flags.Bool(&r.MustChangePassword, "temporary", "require the person to choose a new password at the first sign-in")
	flags.Bool(&r.IsRobot, "robot", "create a robot, which has only API keys, and no email address, password or default role")
	f.String("expires", "", expiresUsage)
	cli.SetsField(f, "expires_at", "expires")
	cmd.MarkFlagsMutuallyExclusive("invite", "password-file")
	cmd.MarkFlagsMutuallyExclusive("invite", "temporary")
	cmd.MarkFlagsMutuallyExclusive("invite", "robot")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) > 0 && r.Username != "":
			return errors.New("give the username either as the argument or with --username")
		case len(args) > 0:
			r.Username = args[0]
		case r.Username == "":
			return errors.New("a user needs --username")
		}

		expiry, err := readExpiry(cmd)
		if err != nil {
			return err
		}

		r.ExpiresAt = expiry.Value
		if r.Password, err = PasswordFrom(passwordFile, cmd.InOrStdin()); err != nil {
			return err
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return createUser(ctx, cmd, c, r) })
	}
	return cmd
}

func createUser(ctx context.Context, cmd *cobra.Command, c *client.Client, r api.CreateUserRequest) error {
	generated := r.Password == "" && !r.WithoutPassword && !r.IsRobot
	if generated {
		r.Password = newpassword.Generate(ctx, c, r.Username, r.Email)
	}

	u, err := c.CreateUser(ctx, r)
	if err != nil {
		return creationError("the user", generated, "password", r.Password, err)
	}

	cli.Announce(cmd, "Created the user %s.", u.Username)
	announceFactorNote(ctx, cmd, c, u)
	warnOfStoppedNewcomer(cmd, u)

	if r.WithoutPassword {
		link, err := c.CreateSetupLink(ctx, u.ID, api.SetupLinkRequest{})
		if err != nil {
			return fmt.Errorf("the user was created, but has no invitation link yet. To create the link, run \"keystone user invite %s\".\nThe request for the link failed: %w", cli.ShellWord(u.Username), err)
		}

		if invited, err := c.User(operator.WithoutPause(ctx), u.ID); err == nil {
			u = invited
		}

		u.SetupLinkExpiresAt = &link.ExpiresAt
		fmt.Fprintf(cmd.ErrOrStderr(), "invitation: %s\nIt is shown only once.\n", link.URL)
		printResetWarning(cmd, link.Warning)
		announcePassOnLink(cmd, u.Username)
	}

	if generated {
		fmt.Fprintf(cmd.ErrOrStderr(), "password: %s\nIt is shown only once.\n", r.Password)
	}
	return showUser(cmd, u)
}

func userUpdateCommand() *cobra.Command {
	var r api.UpdateUserRequest
	cmd := aboutUser("update", "Change a user", `  keystone user update ada --email ada@example.org --verified
  keystone user update ada --attribute team=red --remove-attribute cabin
  keystone user update ada --superuser=false`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		var err error
		if r.ExpiresAt, err = readExpiry(cmd); err != nil {
			return err
		}
		if r == (api.UpdateUserRequest{Reason: r.Reason}) && !editsAttributes(cmd.Flags()) {
			return errors.New("no change was given: see keystone user update --help")
		}

		before := readBefore(ctx, cmd, iam.ScopeReadUsers, c.User, ref)
		u, err := updateUser(ctx, cmd.Flags(), c, ref, r)
		if err != nil {
			return fmt.Errorf("the user was not changed: %w", err)
		}
		if r.Organization != nil || r.Owner != nil { // which can end the password
			warnOfObstacle(cmd, u)
		}
		if r.Email != nil {
			defer offerRenameToAddress(cmd, u)
		}

		if before != nil && !slices.Equal(before.EffectiveRoles, u.EffectiveRoles) {
			if note := roleFactorNote(ctx, cmd, c, u); note != "" {
				cli.Summarize(cmd, "%s", withNote(strings.TrimSpace(describeChanges(cmd, "the user "+ref, *before, u)), note))
				return nil
			}
		}
		return presentChange(cmd, "the user "+ref, before, u, showUser)
	})

	f := cmd.Flags()
	flags := cli.Bind(f, &r)
	flags.String(&r.Username, "username", "username")
	flags.String(&r.Email, "email", "new email address, which the person has to confirm; an empty value removes the address")
	profileFlags(cmd, &r.ProfileChange)
	f.StringArray("add-attribute", nil, "like --attribute, but commas are always part of the value")
	cli.SetsSameField(f, "attribute", "add-attribute")
	f.StringArray("remove-attribute", nil, "name of a custom attribute to remove; can be repeated. The other attributes stay")
	flags.Bool(&r.IsVerified, "verified", "whether the email address is confirmed")
	flags.String(&r.Owner, "owner", `system that owns the account: "local" for Keystone, "ldap:NAME" for an LDAP directory, `+
		`or "provider:NAME" for an OpenID or SAML provider. A new owner ends the password. The present one may link the account once more`)
	flags.StringArray(&r.Groups, "group", "group that the user is a member of; can be repeated; replaces all of the user's current groups. For a single group, use \"keystone group add\" or \"keystone group remove\"")
	flags.String(&r.Organization, "organization", "organization to move the account to. "+
		"That ends its sessions. Leaving an organization also ends its groups, the password and the second factors")
	flags.String(&r.Reason, "reason", reasonUsage)
	flags.Bool(&r.IsSuperuser, "superuser", "whether the person is a superuser, who has every scope")
	flags.Bool(&r.IsOutsider, "outsider", "whether the person can use only the applications that name one of their groups or roles. "+
		"--outsider=false lifts the mark, and --outsider ends their sessions")
	flags.Bool(&r.MustChangePassword, "temporary", "whether the person has to choose another password at the next sign-in")
	f.String("expires", "", expiresUsage)
	cli.SetsField(f, "expires_at", "expires")
	return cmd
}

// offerRenameToAddress suggests a new username if the username is an email address, but not the user's current one.
func offerRenameToAddress(cmd *cobra.Command, u api.User) {
	if strings.Contains(u.Username, "@") && u.Email != "" && !strings.EqualFold(u.Username, u.Email) {
		fmt.Fprintf(cmd.ErrOrStderr(), "The username is still %s, because applications may know the person by it. To change it too, run: keystone user update %s --username %s\n",
			printable(u.Username), u.ID, cli.ShellWord(u.Email))
	}
}

const falseAlarmUsage = "end a lock-down because nothing was stolen. Any password and second factors that the account still has work again"

func userEnableCommand() *cobra.Command {
	cmd := userSwitchCommand("enable", "Enable a disabled user", "Enabled", true)
	cmd.Use = "enable [USER]"
	cmd.Example += "\n  keystone user enable --group crew"
	cmd.Long += "\n\nIf an identity provider owns the account, this also confirms the person in its place, so that its limits begin again."
	cmd.Flags().Bool("false-alarm", false, falseAlarmUsage)
	group := cmd.Flags().String("group", "", "confirm everybody in this group whose account a provider owns; "+
		"disabled and suspended people stay so")
	cmd.MarkFlagsMutuallyExclusive("group", "false-alarm")

	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("group") {
			return oneUser(cmd, args)
		}
		if len(args) > 0 {
			return errors.New("name either a user or --group, but not both")
		}
		return nil
	}

	enableOne := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *group == "" {
			return enableOne(cmd, args)
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			return changeManyAccounts(ctx, cmd, "Confirmed", c.ConfirmMembers, *group)
		})
	}
	return cmd
}

func userSwitchCommand(use, short, outcome string, active bool) *cobra.Command {
	return aboutUser(use, short, "  keystone user "+use+" ada", func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		falseAlarm, _ := cmd.Flags().GetBool("false-alarm")
		u, err := c.UpdateUser(ctx, ref, api.UpdateUserRequest{IsActive: &active, FalseAlarm: falseAlarm})
		if err != nil {
			return fmt.Errorf("the user was not changed: %w", err)
		}
		if active {
			warnOfObstacle(cmd, u)
		}
		if cli.Summarize(cmd, "%s %s.", outcome, u.Username) {
			return nil
		}
		return showUser(cmd, u)
	})
}

func userDeleteCommand() *cobra.Command {
	return cli.AskOnlyAtTerminal(cli.Asking(aboutUser("delete", "Delete a user", "  keystone user delete ada\n  keystone user delete ada --yes", func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		if err := c.DeleteUser(ctx, ref); err != nil {
			return fmt.Errorf("the user was not removed: %w", err)
		}
		if cli.Summarize(cmd, "Deleted the user %s.", ref) {
			return nil
		}
		return cli.Present(cmd, api.Message{Message: "User deleted successfully"}, table.Row{"removed"}, []table.Row{{ref}})
	}), func(_ *cobra.Command, args []string) string {
		return "the account of " + args[0] + " and its sessions will be deleted permanently"
	}))
}

func userLockDownCommand() *cobra.Command {
	return aboutUser("lock-down", "Immediately block a user, and revoke their sessions and tokens. Also revoke the invitations, reset links and API keys that the user created for others", "  keystone user lock-down ada", func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		done, err := c.LockDownUser(ctx, ref)
		if err != nil {
			return fmt.Errorf("the user was not locked down: %w", err)
		}

		state := "disabled"

		// A site cannot disable a user who comes from its center, so it blocks the user instead.
		if u, err := c.User(operator.WithoutPause(ctx), ref); err == nil && u.Fed {
			state = "blocked"
		}

		cli.Announce(cmd, "Locked down %s, and revoked their sessions and tokens.", ref)
		if state == "disabled" {
			cli.Announce(cmd, "To give the account back with a new password and new second factors, run \"keystone user recover %s\".", cli.ShellWord(ref))
		}
		return presentLockDown(cmd, done, ref, state)
	})
}

func userUnlockCommand() *cobra.Command {
	return aboutUser("unlock", "Unlock a user after too many failed sign-ins, or undo \"keystone user lock\"", "  keystone user unlock ada", func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		u, err := c.UnlockUser(ctx, ref)
		if err != nil {
			return err
		}

		warnOfObstacle(cmd, u)
		if cli.Summarize(cmd, "Unlocked %s.", u.Username) {
			return nil
		}
		return showUser(cmd, u)
	})
}

func userRolesCommand() *cobra.Command {
	cmd := aboutUser("roles", "Show a user's roles, or change them", `  keystone user roles ada
  keystone user roles ada --add auditor --remove user
  keystone user roles ada --add admin --for 4h
  keystone user roles ada --set admin,user`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
		u, err := changeRoles(ctx, cmd, c, ref)
		if err != nil {
			return err
		}

		rows := make([]table.Row, 0, len(u.Roles))
		names := make([]string, 0, len(u.Roles))
		for _, role := range u.Roles {
			shown := role
			for _, m := range u.Memberships {
				if m.Role == role && m.Until != nil {
					shown += " (ends " + shownEnd(m.MembershipTerms) + ")"
				}
			}

			rows, names = append(rows, table.Row{shown}), append(names, shown)
		}

		changed := slices.ContainsFunc([]string{"add", "remove", "set"}, cmd.Flags().Changed)
		summary := fmt.Sprintf("The roles of %s are now: %s.", u.Username, cmp.Or(strings.Join(names, ", "), "none"))
		if changed && cli.Summarize(cmd, "%s", withNote(summary, roleFactorNote(ctx, cmd, c, u))) {
			return nil
		}
		return cli.Present(cmd, api.RolesRequest{Roles: u.Roles}, table.Row{"roles of " + u.Username}, rows)
	})

	cmd.Flags().StringSlice("add", nil, "roles to add")
	cli.SetsField(cmd.Flags(), "roles", "add")
	cmd.Flags().StringSlice("remove", nil, "roles to remove")
	cmd.Flags().StringSlice("set", nil, "roles that replace all of the user's current roles")
	cli.SetsField(cmd.Flags(), "roles", "set")
	cmd.Flags().String("reason", "", reasonUsage)
	membershipEndFlags(cmd, "the added roles")
	cmd.MarkFlagsMutuallyExclusive("set", "add")
	cmd.MarkFlagsMutuallyExclusive("set", "remove")
	return cmd
}
