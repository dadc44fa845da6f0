package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

func (a *API) apiKeyRoutes() []engine.Route {
	const listed, created, revoked = "All keys, without their secrets.", "The key, whose secret is shown only once.", "The key is revoked on all nodes."
	const rotated = "The new key, whose secret is shown only once."
	conflict := []iam.Code{iam.Conflict}
	return []engine.Route{
		{
			Method:             "GET",
			Path:               "/users/{id}/api-keys",
			Handle:             engine.Handle(a.userAPIKeys),
			Permission:         iam.ScopeReadUsers,
			OrganizationAdmins: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List the API keys of a user",
				ID:      "userAPIKeys",
				Success: listed,
				InPath:  "The user's id.",
			},
		},
		{
			Method:             "POST",
			Path:               "/users/{id}/api-keys",
			Handle:             engine.Handle(a.createUserAPIKey),
			Action:             access.CreateUserKey,
			Body:               engine.BodyJSON,
			Created:            true,
			OrganizationAdmins: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Create an API key for a user",
				ID:      "createUserAPIKey",
				Success: created,
				InPath:  "The user's id.",
				Fails:   conflict,
				Text:    "You need the same permissions as for setting the user's password. To create a key for yourself, use your account page. If a person is required to use a second factor, only that person can create their keys.",
			},
		},
		{
			Method:             "POST",
			Path:               "/users/{id}/api-keys/{key_id}/rotate",
			Handle:             engine.Handle(a.rotateUserAPIKey),
			Action:             access.CreateUserKey,
			Body:               engine.BodyJSON,
			Created:            true,
			Revokes:            true,
			OrganizationAdmins: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Rotate an API key of a user",
				ID:      "rotateUserAPIKey",
				Success: rotated,
				InPath:  "`id` is the ID of the user, and `key_id` is the ID of the old key.",
				Fails:   conflict,
			},
		},
		{
			Method:             "DELETE",
			Path:               "/users/{id}/api-keys/{key_id}",
			Handle:             engine.Handle(a.revokeUserAPIKey),
			Action:             access.RevokeUserKey,
			Revokes:            true,
			OrganizationAdmins: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Revoke an API key of a user",
				ID:      "revokeUserAPIKey",
				Success: revoked,
				InPath:  "`id` is the ID of the user, and `key_id` is the ID of the key.",
			},
		},
		{
			Method:     "GET",
			Path:       "/clients/{id}/api-keys",
			Handle:     engine.Handle(a.clientAPIKeys),
			Permission: iam.ScopeReadClients,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "List the API keys of a service",
				ID:      "clientAPIKeys",
				Success: listed,
				InPath:  "The `client_id`.",
			},
		},
		{
			Method:  "POST",
			Path:    "/clients/{id}/api-keys",
			Handle:  engine.Handle(a.createClientAPIKey),
			Action:  access.CreateClientKey,
			Body:    engine.BodyJSON,
			Created: true,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Create an API key for a service",
				ID:      "createClientAPIKey",
				Success: created,
				InPath:  "The `client_id`.",
				Fails:   conflict,
				Text:    "You need the same permissions as for replacing the client's secret.",
			},
		},
		{
			Method:  "POST",
			Path:    "/clients/{id}/api-keys/{key_id}/rotate",
			Handle:  engine.Handle(a.rotateClientAPIKey),
			Action:  access.CreateClientKey,
			Body:    engine.BodyJSON,
			Created: true,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Rotate an API key of a service",
				ID:      "rotateClientAPIKey",
				Success: rotated,
				InPath:  "`id` is the `client_id`, and `key_id` is the ID of the old key.",
				Fails:   conflict,
			},
		},
		{
			Method:  "DELETE",
			Path:    "/clients/{id}/api-keys/{key_id}",
			Handle:  engine.Handle(a.revokeClientAPIKey),
			Action:  access.RevokeClientKey,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Revoke an API key of a service",
				ID:      "revokeClientAPIKey",
				Success: revoked,
				InPath:  "`id` is the `client_id`, and `key_id` is the ID of the key.",
			},
		},
	}
}

func (a *API) userAPIKeys(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.APIKeys, error) {
	user, err := a.Accounts.PersonSeenBy(ctx, by(x), x.Key("id"))
	if err != nil {
		return api.APIKeys{}, err
	}
	if x.ByOrganizationAdmin() && !user.Robot {
		return api.APIKeys{}, iam.Errorf(iam.Forbidden, "An organization's administrators see only the keys of its robots.")
	}
	return render.APIKeys(a.OAuth, user.ID)
}

func (a *API) createUserAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRequest) (api.APIKey, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.APIKey{}, err
	}
	return render.NewAPIKey(ctx, x, a.OAuth, oauth.KeyRequest{Owner: user.ID}, r)
}

func (a *API) rotateUserAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRotation) (api.APIKey, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.APIKey{}, err
	}
	return render.RotatedAPIKey(ctx, x, a.OAuth, oauth.KeyRotation{Owner: user.ID}, r)
}

func (a *API) revokeUserAPIKey(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.Message{}, err
	}
	return render.RevokedAPIKey(ctx, x, a.OAuth, user.ID)
}

func (a *API) clientAPIKeys(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.APIKeys, error) {
	client, err := a.Resources.FindClient(ctx, x.Key("id"))
	if err != nil {
		return api.APIKeys{}, err
	}
	return render.APIKeys(a.OAuth, client.ID)
}

func (a *API) createClientAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRequest) (api.APIKey, error) {
	client, err := a.Resources.ManagedClient(ctx, x.Caller.Permissions(), x.Route.Action, x.Key("id"))
	if err != nil {
		return api.APIKey{}, err
	}
	return render.NewAPIKey(ctx, x, a.OAuth, oauth.KeyRequest{Owner: client.ID, Service: true}, r)
}

func (a *API) rotateClientAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRotation) (api.APIKey, error) {
	client, err := a.Resources.ManagedClient(ctx, x.Caller.Permissions(), x.Route.Action, x.Key("id"))
	if err != nil {
		return api.APIKey{}, err
	}
	return render.RotatedAPIKey(ctx, x, a.OAuth, oauth.KeyRotation{Owner: client.ID}, r)
}

func (a *API) revokeClientAPIKey(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	client, err := a.Resources.ManagedClient(ctx, x.Caller.Permissions(), x.Route.Action, x.Key("id"))
	if err != nil {
		return api.Message{}, err
	}
	return render.RevokedAPIKey(ctx, x, a.OAuth, client.ID)
}
