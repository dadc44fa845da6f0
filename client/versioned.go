package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// ClientVersion is like ClientByID, but also returns the ETag for WithIfMatch.
func (c *Client) ClientVersion(ctx context.Context, clientID string) (out api.Client, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, inPath("/admin/clients", clientID), nil, &out)
	return out, tag, err
}

// RoleVersion is like Role, but also returns the ETag for WithIfMatch.
func (c *Client) RoleVersion(ctx context.Context, name string) (out api.Role, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, inPath("/admin/roles", name), nil, &out)
	return out, tag, err
}

// GroupVersion is like Group, but also returns the ETag for WithIfMatch.
func (c *Client) GroupVersion(ctx context.Context, name string) (out api.Group, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, inPath("/admin/groups", name), nil, &out)
	return out, tag, err
}

// ProviderVersion is like Provider, but also returns the ETag for WithIfMatch.
func (c *Client) ProviderVersion(ctx context.Context, name string) (out api.Provider, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, inPath("/admin/providers", name), nil, &out)
	return out, tag, err
}

// WebhookVersion is like Webhook, but also returns the ETag for WithIfMatch.
func (c *Client) WebhookVersion(ctx context.Context, id string) (out api.Webhook, tag string, err error) {
	tag, err = c.tagged(ctx, http.MethodGet, inPath("/admin/webhooks", id), nil, &out)
	return out, tag, err
}
