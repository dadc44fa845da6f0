package client

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/api"
)

// Webhooks returns the webhooks.
func (c *Client) Webhooks(ctx context.Context) (out api.Webhooks, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/webhooks", nil, &out)
	return out, err
}

// Webhook returns the webhook with that id.
func (c *Client) Webhook(ctx context.Context, id string) (out api.Webhook, err error) {
	err = c.call(ctx, http.MethodGet, inPath("/admin/webhooks", id), nil, &out)
	return out, err
}

// CreateWebhook adds a webhook, which is sent what happens from now on.
func (c *Client) CreateWebhook(ctx context.Context, r api.WebhookSettings) (out api.WebhookSecret, err error) {
	err = c.call(ctx, http.MethodPost, base+"/admin/webhooks", r, &out)
	return out, err
}

// PatchWebhook updates the fields of a webhook that are set in the request.
func (c *Client) PatchWebhook(ctx context.Context, id string, r api.WebhookSettings) (out api.Webhook, err error) {
	err = c.call(ctx, http.MethodPatch, inPath("/admin/webhooks", id), r, &out)
	return out, err
}

// TestWebhook finds out whether the receiver accepts events.
func (c *Client) TestWebhook(ctx context.Context, id string) (out api.WebhookTest, err error) {
	err = c.call(ctx, http.MethodPost, inPath("/admin/webhooks", id)+"/test", nil, &out)
	return out, err
}

// ReplayWebhook sends events again.
func (c *Client) ReplayWebhook(ctx context.Context, id string, r api.WebhookReplay) (out api.Webhook, err error) {
	err = c.call(ctx, http.MethodPost, inPath("/admin/webhooks", id)+"/replay", r, &out)
	return out, err
}

// RotateWebhookKey replaces the secret of a webhook.
func (c *Client) RotateWebhookKey(ctx context.Context, id string) (out api.WebhookSecret, err error) {
	err = c.call(ctx, http.MethodPost, inPath("/admin/webhooks", id)+"/rotate-key", nil, &out)
	return out, err
}

// DeleteWebhook removes a webhook.
func (c *Client) DeleteWebhook(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, inPath("/admin/webhooks", id), nil, nil)
}
