package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

func apiKeyCommand() *cobra.Command {
	return cli.Group("api-key", "Manage the API keys of people, robots and services",
		apiKeyCreateCommand(), apiKeyListCommand(), apiKeyRotateCommand(),
		aboutOneAPIKey(&cobra.Command{
			Use:     "revoke ID",
			Short:   "Revoke an API key on all nodes",
			Example: "  keystone api-key revoke 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d",
		}, revokeAPIKey),
		suspendedKeysCommand(), resumeKeysCommand(), discardKeysCommand())
}

type keyOwnerAction func(context.Context, *cobra.Command, *client.Client, client.KeyOwner) error

// aboutAPIKeys adds the flags --user and --client, which name the owner of the keys, and passes that owner to run.
func aboutAPIKeys(cmd *cobra.Command, run keyOwnerAction) *cobra.Command {
	owner := keyOwnerFlags(cli.JSONFlag(operator.Command(cmd)))
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if (owner.User == "") == (owner.Client == "") {
			return errors.New("name the key's owner with either --user or --client")
		}
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error { return run(ctx, cmd, c, *owner) })
	}
	return cmd
}

// aboutOneAPIKey is aboutAPIKeys for a command whose argument is a key's ID. Without the flags, it looks the owner up.
func aboutOneAPIKey(cmd *cobra.Command, run keyOwnerAction) *cobra.Command {
	owner := keyOwnerFlags(cli.JSONFlag(operator.Command(cmd)))
	cmd.MarkFlagsMutuallyExclusive("user", "client")
	cmd.Args = cobra.ExactArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := iam.ParseID(args[0]); err != nil { // it may be the secret, which must not get into a URL
			return errors.New("give the key's ID. To see the IDs, run keystone api-key list")
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) (err error) {
			if *owner == (client.KeyOwner{}) {
				if *owner, err = ownerOfAPIKey(ctx, c, args[0]); err != nil {
					return err
				}
			}
			return run(ctx, cmd, c, *owner)
		})
	}
	return cmd
}

func ownerOfAPIKey(ctx context.Context, c *client.Client, id string) (client.KeyOwner, error) {
	const nameOwner = "Name the key's owner with --user or --client"
	found, err := c.AllAPIKeys(ctx, client.ListQuery{Filters: map[string]string{"id": id}})
	switch {
	case err != nil:
		return client.KeyOwner{}, fmt.Errorf("the key's owner can't be looked up. %s: %w", nameOwner, err)
	case len(found.APIKeys) == 0:
		return client.KeyOwner{}, errors.New("no API key has this ID. It may have expired, or have been revoked")
	}

	switch k := found.APIKeys[0]; {
	case !strings.EqualFold(k.ID, id) || k.Owner.ID == "": // an older node ignores the filter, and a service may be hidden from the caller
		return client.KeyOwner{}, errors.New("the key's owner can't be looked up. " + nameOwner)
	case k.Owner.Kind == "client":
		return client.KeyOwner{Client: k.Owner.ID}, nil
	default:
		return client.KeyOwner{User: k.Owner.ID}, nil
	}
}

func keyOwnerFlags(cmd *cobra.Command) *client.KeyOwner {
	var owner client.KeyOwner
	cmd.Flags().StringVar(&owner.User, "user", "", "id, username or email address of the person or robot who owns the key")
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
		return presentNewAPIKey(cmd, k)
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

func presentNewAPIKey(cmd *cobra.Command, k api.APIKey) error {
	return cli.Present(cmd, k, table.Row{"API key", k.Name}, []table.Row{
		{"key, shown only once", k.Key}, {"id", k.ID}, {"scopes", strings.Join(k.Scopes, " ")}, {"expires", moment(&k.ExpiresAt)},
	})
}

func apiKeyRotateCommand() *cobra.Command {
	var grace string
	cmd := aboutOneAPIKey(&cobra.Command{
		Use:   "rotate ID",
		Short: "Replace an API key with one that has the same name, scopes, API and lifetime",
		Example: `  keystone api-key rotate 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d
  keystone api-key rotate 0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d --grace 0s   # if the key was stolen`,
	}, func(ctx context.Context, cmd *cobra.Command, c *client.Client, owner client.KeyOwner) error {
		length, err := time.ParseDuration(grace)
		if err != nil || length < 0 || length > iam.MaxGrace*time.Second {
			return cli.BadValue("grace", "must be a length of time of at most 720h, such as 30m or 24h")
		}

		rotation := api.APIKeyRotation{GraceSeconds: new(int64(length / time.Second))}
		k, err := c.RotateAPIKey(ctx, owner, cmd.Flags().Arg(0), rotation)
		if err != nil {
			return fmt.Errorf("the key was not rotated: %w", err)
		}

		if length < time.Second {
			cli.Announce(cmd, "Rotated the API key %q. The old key has stopped working.", k.Name)
		} else {
			cli.Announce(cmd, "Rotated the API key %q. The old key works for at most %s.", k.Name, grace)
		}
		return presentNewAPIKey(cmd, k)
	})

	cmd.Flags().StringVar(&grace, "grace", "24h", "how long the old key keeps working, at most 720h; 0s ends it at once")
	return cmd
}

func revokeAPIKey(ctx context.Context, cmd *cobra.Command, c *client.Client, owner client.KeyOwner) error {
	id := cmd.Flags().Arg(0)
	done, err := c.RevokeAPIKey(ctx, owner, id)
	if err != nil {
		return fmt.Errorf("the key was not revoked: %w", err)
	}

	if cli.Summarize(cmd, "Revoked the API key %s.", id) {
		return nil
	}
	return cli.Present(cmd, done, table.Row{"API key revoked"}, []table.Row{{id}})
}
