package client

import (
	"context"
	"net/http"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// KeyOwner says whose API keys are meant. The zero value is the caller.
type KeyOwner struct {
	User   string // id, username or email address
	Client string // client_id of a service
}

func (o KeyOwner) path() string {
	switch {
	case o.Client != "":
		return base + "/admin/clients/" + url.PathEscape(o.Client) + "/api-keys"
	case o.User != "":
		return userPath(o.User) + "/api-keys"
	}
	return base + "/api-keys"
}

// APIKeys returns the keys of an owner, without their secrets.
func (c *Client) APIKeys(ctx context.Context, owner KeyOwner) (out api.APIKeys, err error) {
	err = c.call(ctx, http.MethodGet, owner.path(), nil, &out)
	return out, err
}

// AllAPIKeys returns one page of everybody's keys. The filters are id, scope, application, organization and unused_days.
func (c *Client) AllAPIKeys(ctx context.Context, q ListQuery) (out api.AllAPIKeys, err error) {
	err = c.call(ctx, http.MethodGet, base+"/admin/api-keys"+q.encode(), nil, &out)
	return out, err
}

// CreateAPIKey makes a key. Only this answer has its secret.
func (c *Client) CreateAPIKey(ctx context.Context, owner KeyOwner, r api.APIKeyRequest) (out api.APIKey, err error) {
	err = c.call(ctx, http.MethodPost, owner.path(), r, &out)
	return out, err
}

// RotateAPIKey replaces a key, and returns its successor. Only this answer has the new secret.
func (c *Client) RotateAPIKey(ctx context.Context, owner KeyOwner, id string, r api.APIKeyRotation) (out api.APIKey, err error) {
	err = c.call(ctx, http.MethodPost, owner.path()+"/"+url.PathEscape(id)+"/rotate", r, &out)
	return out, err
}

// RevokeAPIKey ends a key on every node.
func (c *Client) RevokeAPIKey(ctx context.Context, owner KeyOwner, id string) (out api.Message, err error) {
	err = c.call(ctx, http.MethodDelete, owner.path()+"/"+url.PathEscape(id), nil, &out)
	return out, err
}
