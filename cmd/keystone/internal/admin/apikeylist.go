package admin

import (
	"context"
	"errors"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func apiKeyListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "list",
		Short: "List all API keys, or those of a person or a service",
		Args:  cobra.NoArgs,
		Example: `  keystone api-key list --scope write:trades --unused-days 90
  keystone api-key list --user ada
  keystone api-key list --client billing --json`,
	}))

	f, owner := cmd.Flags(), keyOwnerFlags(cmd)
	f.String("scope", "", "only keys that were given this scope")
	f.String("application", "", "only people's keys for the application with this client_id")
	f.String("organization", "", "only keys whose owners belong to this organization")
	f.Int("unused-days", 0, "only keys that were neither created nor used in this many days")
	flagOfFilter := map[string]string{"scope": "scope", "application": "application", "organization": "organization", "unused_days": "unused-days"}
	for filter, flag := range flagOfFilter {
		cli.SetsField(f, filter, flag)
	}

	cmd.MarkFlagsMutuallyExclusive("user", "client")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		filters := map[string]string{}
		for filter, flag := range flagOfFilter {
			if f.Changed(flag) {
				filters[filter] = f.Lookup(flag).Value.String()
			}
		}

		if *owner != (client.KeyOwner{}) && len(filters) > 0 {
			return errors.New("the filters select among the keys of all owners: leave out --user and --client")
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := fetchAPIKeys(ctx, cmd, c, *owner, filters)
			if err != nil {
				return err
			}
			return printAPIKeys(cmd, all, *owner == client.KeyOwner{})
		})
	}
	return cmd
}

func fetchAPIKeys(ctx context.Context, cmd *cobra.Command, c *client.Client, owner client.KeyOwner, filters map[string]string) (api.APIKeys, error) {
	if owner != (client.KeyOwner{}) {
		return c.APIKeys(ctx, owner)
	}

	all := api.APIKeys{APIKeys: []api.APIKey{}}
	err := walkShowing(cmd, client.ListQuery{PerPage: reportPage, Filters: filters}, func(q client.ListQuery) (*string, error) {
		part, err := c.AllAPIKeys(ctx, q)
		all.APIKeys = append(all.APIKeys, part.APIKeys...)
		return part.NextCursor, err
	})
	return all, err
}

func printAPIKeys(cmd *cobra.Command, all api.APIKeys, withOwners bool) error {
	header := table.Row{"name", cli.Optional("ends with"), cli.Optional("scopes"), "application", "expires", cli.Optional("last used"), "id"}
	if withOwners {
		header = append(table.Row{"owner"}, header...)
	}

	rows := make([]table.Row, len(all.APIKeys))
	for i, k := range all.APIKeys {
		if k.Suspended {
			k.Name += " (suspended)"
		}
		if k.Rotated {
			k.Name += " (rotated)"
		}
		if k.Paused {
			k.Name += " (paused)"
		}

		rows[i] = table.Row{k.Name, k.LastFour, strings.Join(k.Scopes, " "), k.Application, moment(&k.ExpiresAt), moment(k.LastUsedAt), k.ID}
		if k.Owner != nil {
			rows[i] = append(table.Row{k.Owner.Kind + " " + k.Owner.Name}, rows[i]...)
		}
	}
	return cli.Present(cmd, all, header, rows)
}
