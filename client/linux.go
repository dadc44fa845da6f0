package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// LinuxSettings returns the files for the hosts of a Linux client.
func (c *Client) LinuxSettings(ctx context.Context, clientID string) (out api.LinuxSettings, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/clients", clientID)+"/linux", nil, &out)
	return out, err
}
