package admin

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

func devicePasswordCommand() *cobra.Command {
	return cli.Group("device-password", "Manage device passwords, which people use to sign in with LDAP and RADIUS",
		devicePasswordListCommand(), devicePasswordCreateCommand(), devicePasswordRevokeCommand())
}

// ownerFlag adds the required flag --user.
func ownerFlag(cmd *cobra.Command, user *string) *cobra.Command {
	cmd.Flags().StringVar(user, "user", "", "username, email address or ID of the person")
	_ = cmd.MarkFlagRequired("user") // the flag exists
	return cmd
}

func devicePasswordListCommand() *cobra.Command {
	var user string
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list",
		Short:   "List a person's device passwords",
		Example: "  keystone device-password list --user ada",
		Args:    cobra.NoArgs,
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := c.DevicePasswords(ctx, user)
			if err != nil {
				return err
			}

			var rows []table.Row
			for _, p := range all.DevicePasswords {
				lastUsed := "never"
				if !p.LastUsed.IsZero() {
					lastUsed = moment(&p.LastUsed)
				}
				rows = append(rows, table.Row{p.ID, p.Name, p.ClientID, lastUsed, moment(&p.ExpiresAt), yes(p.Suspended)})
			}
			return cli.Present(cmd, all, table.Row{"id", "name", "client", cli.Optional("last used"), cli.Optional("expires"), "suspended"}, rows)
		})
	}
	return ownerFlag(cmd, &user)
}

func devicePasswordCreateCommand() *cobra.Command {
	var user, clientID, days string
	cmd := named("create", "NAME", "Create a password for one device and one application", "  keystone device-password create Phone --user ada --client wifi",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			n, err := cli.WholeNumber("days", days, 1, iam.MaxDevicePasswordDays)
			if err != nil {
				return err
			}

			made, err := c.CreateDevicePassword(ctx, user, api.DevicePasswordRequest{
				Name:          name,
				ClientID:      clientID,
				ExpiresInDays: int64(n),
			})
			if err != nil {
				return fmt.Errorf("the device password was not created: %w", nameMissingAccess(ctx, cmd, c, err, user, clientID))
			}

			cli.Announce(cmd, "Created the device password %q for %s.", made.Name, user)
			fmt.Fprintln(cmd.ErrOrStderr(), "The password is shown only once.")
			return describe(cmd, made, table.Row{"id", made.ID}, table.Row{"name", made.Name}, table.Row{"client", made.ClientID},
				table.Row{"password", made.Password}, table.Row{"expires", moment(&made.ExpiresAt)})
		})

	cmd.Flags().StringVar(&clientID, "client", "", "client_id of the LDAP or RADIUS application")
	cli.SetsField(cmd.Flags(), "client_id", "client")
	cmd.Flags().StringVar(&days, "days", "3650", "days until the password expires")
	cli.MarkNumbers(cmd.Flags(), "days")
	cli.SetsField(cmd.Flags(), "expires_in_days", "days")
	_ = cmd.MarkFlagRequired("client") // the flag exists
	return ownerFlag(cmd, &user)
}

func devicePasswordRevokeCommand() *cobra.Command {
	var user string
	cmd := named("revoke", "ID", "Revoke a device password", "  keystone device-password revoke 0197a3c2-6d1e-7b60-9a7f-3f1c2b4d5e6f --user ada",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
			done, err := c.RevokeDevicePassword(ctx, user, id)
			if err != nil {
				return err
			}

			if cli.Summarize(cmd, "Revoked the device password %s.", id) {
				return nil
			}
			return describe(cmd, done, table.Row{"revoked", id})
		})
	return ownerFlag(cmd, &user)
}

// protocolFlags defines the flags that make a new client an LDAP, Linux or RADIUS client.
func protocolFlags(cmd *cobra.Command) {
	cmd.Flags().Bool(iam.ProtocolLDAP, false, "create a client for an application that signs people in with LDAP")
	cmd.Flags().Bool("linux", false, "create a client for a set of Linux hosts that sign people in with SSSD and sshd")
	cmd.Flags().Bool(iam.ProtocolRADIUS, false, "create a client for access points, VPN gateways or switches that sign people in with RADIUS")
	cmd.MarkFlagsMutuallyExclusive(iam.ProtocolLDAP, iam.ProtocolRADIUS)
	cmd.MarkFlagsMutuallyExclusive("linux", iam.ProtocolRADIUS)
}

func readProtocolFlags(f *pflag.FlagSet, o *api.ClientOptions) {
	for _, protocol := range []string{iam.ProtocolLDAP, iam.ProtocolRADIUS} {
		if chosen, _ := f.GetBool(protocol); chosen {
			o.Protocol = api.To(protocol)
		}
	}
	if linux, _ := f.GetBool("linux"); linux {
		o.Linux = api.To(true)
	}
}

func checksPasswords(protocol string) bool { return iam.SignIn{Protocol: protocol}.ChecksPasswords() }

func protocolRows(o api.ClientOptions) []table.Row {
	if o.Protocol.Value == "" {
		return nil
	}
	if o.Protocol.Value == iam.ProtocolAPI {
		return []table.Row{{"kind", "API"}}
	}
	if !checksPasswords(o.Protocol.Value) {
		return []table.Row{{"protocol", o.Protocol.Value}, {"organization", cmp.Or(o.Organization.Value, "none")}}
	}

	mode := cmp.Or(o.Passwords.Value, iam.PasswordsDefault)
	if o.Protocol.Value == iam.ProtocolRADIUS && o.Passwords.Value == "" {
		mode = "\"device\" for Wi-Fi (EAP), otherwise \"default\""
	}

	rows := []table.Row{{"protocol", o.Protocol.Value}, {"passwords", mode}}
	if o.Linux.Value {
		rows = append(rows, table.Row{"Linux hosts", yes(true)}, table.Row{"sudo group", cmp.Or(o.SudoGroup.Value, "none")})
	}
	return rows
}
