package loss

import (
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// countCredentials adds the credentials that the change ends, also those of disabled accounts and of clients.
func (c *Comparison) countCredentials(ctx context.Context, total *api.AccessLoss) {
	for _, owner := range c.credentialOwners() {
		if ctx.Err() != nil {
			total.Partial = true
			return
		}

		client, isClient := c.before.State.Client(owner)
		left := access.CredentialsOf(c.after, owner)

		for _, was := range access.CredentialsOf(c.before, owner) {
			switch {
			case was.IsAmong(left):
			case isClient && was.Type == iam.TypeClientSecret:
				addClientLoss(total, client.ClientID, "the secret that it uses now")
			case isClient:
				addClientLoss(total, client.ClientID, "its API keys")
			case was.Type != iam.TypeAPIKey && was.Type != iam.TypeDevicePassword: // Of counts the ones that work
				total.Credentials[string(was.Type)]++
			}
		}
	}
}

// credentialOwners returns the users and clients whose credentials the changed rows may hold.
func (c *Comparison) credentialOwners() []iam.ID {
	owners := map[iam.ID]bool{}
	for _, change := range c.changes {
		for _, kind := range access.Credentials() {
			if owner, holds := kind.OwnerIn(change.Row); holds {
				owners[owner] = true
			}
		}
	}
	return iam.SortedIDs(slices.Collect(maps.Keys(owners)))
}
