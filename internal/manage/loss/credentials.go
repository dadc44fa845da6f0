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
				if keyWorks(c.before, was.ID) {
					total.APIKeys++
				}
			case was.Type != iam.TypeAPIKey && was.Type != iam.TypeDevicePassword: // Of counts the ones that work
				total.Credentials[string(was.Type)]++
			}
		}
	}
}

// countRobot is countUser for a robot. A paused key that ends counts too, because it could have worked again.
func (c *Comparison) countRobot(robot iam.User, total *api.AccessLoss) (isAffected bool) {
	isAffected = c.Of(robot).Any()
	left := access.APIKeysOf(c.after, robot.ID)

	for _, key := range access.APIKeysOf(c.before, robot.ID) {
		switch {
		case !slices.ContainsFunc(left, func(k iam.APIKey) bool { return k.ID == key.ID }):
			total.APIKeys++
			isAffected = true
		case keyWorks(c.before, key.ID) && !keyWorks(c.after, key.ID):
			total.PausedRobotKeys++
		}
	}

	if isAffected {
		total.Robots++
	}
	return isAffected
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
