package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

func apiKeyCommand() *cobra.Command {
	return cli.Group("api-key", "Manage the API keys of people and services", apiKeyCreateCommand(), apiKeyListCommand(),
		aboutAPIKeys(&cobra.Command{
			Use:     "revoke ID",
			Short:   "Revoke an API key on all nodes",
			Args:    cobra.ExactArgs(1),
			Example: "  keystone api-key revoke 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d --user ada",
		}, revokeAPIKey),
		suspendedKeysCommand(), resumeKeysCommand(), discardKeysCommand())
}

// aboutAPIKeys adds the flags --user and --client, which name the owner of the keys, and passes that owner to run.
func aboutAPIKeys(cmd *cobra.Command, run func(context.Context, *cobra.Command, *client.Client, client.KeyOwner) error) *cobra.Command {
	owner := keyOwnerFlags(cli.JSONFlag(operator.Command(cmd)))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if (owner.User == "") == (owner.Client == "") {
			return errors.New("name the key's owner with either --user or --client")
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return run(ctx, cmd, c, *owner) })
	}
	return cmd
}

func keyOwnerFlags(cmd *cobra.Command) *client.KeyOwner {
	var owner client.KeyOwner
	cmd.Flags().StringVar(&owner.User, "user", "", "id, username or email address of the person who owns the key")
	cmd.Flags().StringVar(&owner.Client, "client", "", "client_id of the service that owns the key")
	return &owner
}

func apiKeyCreateCommand() *cobra.Command {
	var r api.APIKeyRequest
	cmd := aboutAPIKeys(&cobra.Command{
		Use:     "create NAME",
		Short:   "Create an API key, and show it once",
		Args:    cobra.ExactArgs(1),
		Example: "  keystone api-key create \"Nightly export\" --client billing --scope read:orders --days 365\n  keystone api-key create Laptop --user ada --application wiki",
	}, func(ctx context.Context, cmd *cobra.Command, c *client.Client, owner client.KeyOwner) error {
		r.Name = cmd.Flags().Arg(0)
		if r.ExpiresInDays < 1 || r.ExpiresInDays > iam.MaxAPIKeyDays {
			return cli.BadValue("days", "must be from 1 to %d", iam.MaxAPIKeyDays)
		}

		k, err := c.CreateAPIKey(ctx, owner, r)
		if err != nil {
			return fmt.Errorf("the key was not created: %w", nameMissingAccess(ctx, cmd, c, err, owner.User, r.Application))
		}

		cli.Announce(cmd, "Created the API key %q for %s.", k.Name, owner.User+owner.Client)
		return cli.Present(cmd, k, table.Row{"API key", k.Name}, []table.Row{
			{"key, shown only once", k.Key}, {"id", k.ID}, {"scopes", strings.Join(k.Scopes, " ")}, {"expires", moment(&k.ExpiresAt)},
		})
	})

	f := cmd.Flags()
	flags := cli.Bind(f, &r)
	flags.StringSlice(&r.Scopes, "scope", "scope that the key grants; can be repeated. The key's owner must have this scope. Scopes for Keystone's own API are not allowed")
	f.Int64Var(&r.ExpiresInDays, "days", iam.APIKeyDays, "days until the key expires, at most 730")
	cli.SetsField(f, "expires_in_days", "days")
	flags.String(&r.Application, "application", "with --user: client_id of the API or application that the key is for. "+
		"The key gets its audiences and claims. An API accepts only the keys that name it. If the user loses access, the key stops working")
	return cmd
}

func revokeAPIKey(ctx context.Context, cmd *cobra.Command, c *client.Client, owner client.KeyOwner) error {
	id := cmd.Flags().Arg(0)
	if _, err := iam.ParseID(id); err != nil { // it may be the secret, which must not get into a URL
		return errors.New("give the key's ID. To see the IDs, run keystone api-key list")
	}

	done, err := c.RevokeAPIKey(ctx, owner, id)
	if err != nil {
		return fmt.Errorf("the key was not revoked: %w", err)
	}

	if cli.Summarize(cmd, "Revoked the API key %s.", id) {
		return nil
	}
	return cli.Present(cmd, done, table.Row{"API key revoked"}, []table.Row{{id}})
}
