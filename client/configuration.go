package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// Configuration returns the settings, scopes, roles, groups, identity providers, clients and webhooks, without secrets.
func (c *Client) Configuration(ctx context.Context) (out api.Configuration, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/configuration", nil, &out)
	return out, err
}

// Apply makes the cluster match a configuration. Error details name fields by their path, such as clients[2].scopes.
func (c *Client) Apply(ctx context.Context, r api.ApplyRequest) (out api.Applied, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/configuration", r, &out)
	return out, err
}
