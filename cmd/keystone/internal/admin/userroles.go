package admin

import (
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
	"github.com/keystone-auth/keystone/cmd/keystone/internal/newpassword"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// changeRoles applies --set, --add and --remove to a user's roles. Without these flags, it only reads the user.
func changeRoles(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) (api.User, error) {
	f := cmd.Flags()
	set, _ := f.GetStringSlice("set")
	add, _ := f.GetStringSlice("add")
	remove, _ := f.GetStringSlice("remove")
	reason, _ := f.GetString("reason")
	until, limited, err := readMembershipEnd(cmd)
	switch {
	case err != nil:
		return api.User{}, err
	case limited && len(add) == 0:
		return api.User{}, errors.New("--for and --until need --add, because you can set an end time only for roles that you add")
	case f.Changed("set"):
		return replaceRoles(ctx, cmd, c, ref, set, reason)
	}

	u, tag, err := c.UserVersion(ctx, ref)
	if err != nil || len(add)+len(remove) == 0 {
		return u, err
	}

	for _, role := range remove {
		if !slices.Contains(u.Roles, role) {
			return u, fmt.Errorf("the user does not have the role %q: nothing was changed", role)
		}
	}

	kept := slices.DeleteFunc(append(slices.Clone(u.Roles), add...), func(role string) bool { return slices.Contains(remove, role) })
	slices.Sort(kept)
	c = c.WithIfMatch(tag) // so that a role which somebody else has just added is not removed
	if !limited && !slices.ContainsFunc(add, func(role string) bool { return roleHasEnded(u, role) }) {
		return setRoles(ctx, c, u.ID, slices.Compact(kept), reason)
	}

	ends := map[string]*time.Time{}
	for _, role := range add {
		if replacesEndOfRole(u, role, until, f.Changed("until")) {
			ends[role] = until
		}
	}
	return c.UpdateUser(ctx, u.ID, api.UpdateUserRequest{Roles: new(slices.Compact(kept)), RoleEnds: &ends, Reason: reason})
}

// setRoles needs the general request for a reason, because the request for roles has no such field.
func setRoles(ctx context.Context, c *client.Client, ref string, roles []string, reason string) (api.User, error) {
	if reason == "" {
		return c.SetRoles(ctx, ref, roles)
	}
	return c.UpdateUser(ctx, ref, api.UpdateUserRequest{Roles: &roles, Reason: reason})
}

func replaceRoles(
	ctx context.Context, cmd *cobra.Command, c *client.Client, ref string, roles []string, reason string,
) (api.User, error) {
	before := readBefore(ctx, cmd, iam.ScopeReadUsers, c.User, ref)
	u, err := setRoles(ctx, c, ref, append([]string{}, roles...), reason)
	if err == nil && before != nil {
		printDroppedEntries(cmd, api.RolesRequest{Roles: before.Roles}, api.RolesRequest{Roles: u.Roles})
	}
	return u, err
}

// replacesEndOfRole tells whether a role that is added gets the end until. An exact end, from --until, replaces any
// other. A length only extends a role, and without either, only a role that has ended starts again.
func replacesEndOfRole(u api.User, role string, until *time.Time, exact bool) bool {
	return exact || roleHasEnded(u, role) || (until != nil && !keepsRoleUntil(u, role, *until))
}

// roleHasEnded is true in the seconds between the end of a role and its removal.
func roleHasEnded(u api.User, role string) bool {
	ended := func(m api.Membership) bool { return m.Role == role && m.State == "ended" }
	return slices.ContainsFunc(u.Memberships, ended)
}

// keepsRoleUntil tells whether a user has been given a role for at least that long.
func keepsRoleUntil(u api.User, role string, until time.Time) bool {
	endsSooner := func(m api.Membership) bool { return m.Role == role && m.Until != nil && m.Until.Before(until) }
	return slices.Contains(u.Roles, role) && !slices.ContainsFunc(u.Memberships, endsSooner)
}

func userPasswordCommand() *cobra.Command {
	var passwordFile string
	var temporary bool
	cmd := aboutUser("reset-password", "Set a new password, unlock the account and end all sessions",
		`  keystone user reset-password ada
  keystone user reset-password ada --password-file ./password`,
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
			password, err := PasswordFrom(passwordFile, cmd.InOrStdin())
			if err != nil {
				return err
			}

			given := password != ""
			if !given {
				password = newpassword.GenerateForUser(ctx, c, ref)
			}

			set := c.SetPassword
			if temporary {
				set = c.SetTemporaryPassword
			}

			done, err := set(ctx, ref, password)
			if again := client.MayBeDone(err); again && client.CodeOf(err) == "validation_error" { // the first attempt has set it
				err = nil
			} else if again && !given {
				return fmt.Errorf("it is unknown whether the password was changed: %w\nIf it was, the new password is %s", err, password)
			}

			if client.CodeOf(err) == "insufficient_scope" {
				return fmt.Errorf("the password was not changed: %w\n"+
					"The help desk can't set passwords. If you are on the help desk, create a reset link instead: keystone user invite %s", err, ref)
			}
			if err != nil {
				return fmt.Errorf("the password was not changed: %w", err)
			}
			if !given {
				done.TemporaryPassword = password
			}

			cli.Announce(cmd, "Changed the password of %s, and ended their sessions.", ref)
			printResetWarning(cmd, done.Warning)
			rows := []table.Row{{"sessions ended", done.SessionsTerminated}}
			if done.TemporaryPassword != "" {
				rows = append(rows, table.Row{"password, shown only once", done.TemporaryPassword})
			}
			return cli.Present(cmd, done, table.Row{"", ref}, rows)
		})

	cmd.Flags().StringVar(&passwordFile, "password-file", "", "file with the password, or - for standard input (default: a generated one)")
	cli.SetsField(cmd.Flags(), "password", "password-file")
	cmd.Flags().BoolVar(&temporary, "temporary", false, "require the person to choose a new password at the next sign-in")
	return cmd
}

func sessionCommand() *cobra.Command {
	return cli.Group("session", "List sessions, or sign users out", sessionListCommand(), sessionEndCommand())
}

func sessionListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list [USER]",
		Short:   "List sessions, newest first",
		Example: "  keystone session list\n  keystone session list ada",
		Args:    cobra.MaximumNArgs(1),
	}))

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			if len(args) == 0 {
				return listAllSessions(ctx, cmd, c)
			}

			list, err := c.UserSessionsAndBrowsers(ctx, args[0])
			if err != nil {
				return err
			}

			rows := make([]table.Row, 0, len(list.Sessions))
			for _, s := range list.Sessions {
				rows = append(rows, table.Row{s.ID, s.IPAddress, s.UserAgent, s.CreatedAt, s.LastActivity, s.ExpiresAt, signedInTo(s)})
			}
			return cli.Present(cmd, list, table.Row{"session", "address", cli.Optional("user agent"), cli.Optional("began"), "last used", cli.Optional("ends"), "signed in to"}, rows)
		})
	}
	return cmd
}

func signedInTo(s api.Session) string {
	place := s.Application
	if s.Browser {
		place = "Keystone (browser)"
	}
	return withProvider(place, s.Provider)
}

// withProvider adds the name of an identity provider, if there is one, to a table's cell about a sign-in.
func withProvider(cell, provider string) string {
	if provider == "" {
		return cell
	}
	return strings.TrimSpace(cell + " via " + provider)
}

// listAllSessions shows the newest hundred sessions of all users.
func listAllSessions(ctx context.Context, cmd *cobra.Command, c *client.Client) error {
	list, err := c.AllSessionsAndBrowsers(ctx, "", "")
	if err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(list.Sessions))
	for _, s := range list.Sessions {
		rows = append(rows, table.Row{s.Username, s.ID, s.IPAddress, s.UserAgent, s.CreatedAt, s.LastActivity, s.ExpiresAt, signedInTo(s.Session)})
	}
	return cli.Present(cmd, list, table.Row{"user", "session", cli.Optional("address"), cli.Optional("user agent"), cli.Optional("began"), "last used", cli.Optional("ends"), "signed in to"}, rows)
}

func sessionEndCommand() *cobra.Command {
	var session string
	cmd := aboutUser("end", "Log a user out everywhere, or end one session", "  keystone session end ada\n  keystone session end ada --session 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, ref string) error {
			done, err := api.SessionsEnded{SessionsTerminated: 1}, error(nil)
			if session == "" {
				done, err = c.SignOutUser(ctx, ref)
			} else {
				err = endOneSession(ctx, c, ref, session)
			}

			if err != nil {
				return err
			}

			defer printEndedKeys(cmd, done.EndedKeys)
			ended := done.SessionsTerminated + done.BrowsersSignedOut // as "session list" counts them
			if cli.Summarize(cmd, "Ended %s for %s.", plural.Count(ended, "session", "sessions"), ref) {
				return nil
			}

			done.Message = "Sessions terminated successfully"
			return cli.Present(cmd, done, table.Row{"sessions ended"}, []table.Row{{ended}})
		})

	cmd.Flags().StringVar(&session, "session", "", "end only the session with this ID")
	return cmd
}

func printEndedKeys(cmd *cobra.Command, keys *[]api.Credential) {
	if keys == nil {
		return
	}

	for _, key := range *keys {
		fmt.Fprintf(cmd.ErrOrStderr(), "Also revoked: %s %q (%s).\n", key.Title, key.Name, key.ID)
	}
}

// endOneSession ends one session of the user. It refuses the ID of another user's session, which must be a mistake.
func endOneSession(ctx context.Context, c *client.Client, ref, session string) error {
	list, err := c.UserSessionsAndBrowsers(ctx, ref)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(list.Sessions, func(s api.Session) bool { return s.ID == session }) {
		return fmt.Errorf("the user has no session %s. To see the user's sessions, run \"keystone session list %s\"", session, cli.ShellWord(ref))
	}
	return c.EndSession(ctx, session)
}
