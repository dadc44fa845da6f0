package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// unconfirmedDevices ends the RADIUS connections of a user, or those through a client, and returns the devices that did not confirm.
// It is nil if there are none.
func (a *API) unconfirmedDevices(ctx context.Context, user iam.ID, clientID string, index uint64) *[]api.UnconfirmedDevice {
	if a.DisconnectDevices == nil {
		return nil
	}
	if left := a.DisconnectDevices(ctx, user, clientID, index); len(left) > 0 {
		return &left
	}
	return nil
}
