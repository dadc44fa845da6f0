package account

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

func (a *API) apiKeyRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/api-keys",
			OwnList:    true,
			Handle:     engine.Handle(a.apiKeys),
			Permission: iam.ScopeReadProfile,
			Doc: engine.Doc{
				Tag:     "Account",
				Summary: "List your API keys",
				ID:      "apiKeys",
				Success: "All keys, without their secrets.",
			},
		},
		{
			Method:     "POST",
			Path:       "/api-keys",
			Handle:     engine.Handle(a.createAPIKey),
			Permission: iam.ScopeWriteProfile,
			Body:       engine.BodyJSON,
			Created:    true,
			Doc: engine.Doc{
				Tag:     "Account",
				Summary: "Create an API key",
				ID:      "createAPIKey",
				Success: "The key, whose secret is shown only once.",
				Text:    "The key stops working when your password changes or you are signed out everywhere.\n\n" + freshLogin,
				Fails:   []iam.Code{iam.InsufficientLogin, iam.Conflict},
			},
		},
		{
			Method:     "POST",
			Path:       "/api-keys/{key_id}/rotate",
			Handle:     engine.Handle(a.rotateAPIKey),
			Permission: iam.ScopeWriteProfile,
			Body:       engine.BodyJSON,
			Created:    true,
			Revokes:    true,
			Doc: engine.Doc{
				Tag:     "Account",
				Summary: "Rotate an API key",
				ID:      "rotateAPIKey",
				Success: "The new key, whose secret is shown only once.",
				InPath:  "The `id` of the old key.",
				Text:    freshLogin,
				Fails:   []iam.Code{iam.InsufficientLogin, iam.Conflict},
			},
		},
		{
			Method:       "DELETE",
			Path:         "/api-keys/{key_id}",
			Handle:       engine.Handle(a.revokeAPIKey),
			Permission:   iam.ScopeWriteProfile,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:     "Account",
				Summary: "Revoke an API key",
				ID:      "revokeAPIKey",
				Success: "The key is revoked on all nodes.",
				InPath:  "The `id` of the key.",
			},
		},
	}
}

func (a *API) apiKeys(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.APIKeys, error) {
	user, _ := x.Caller.User()
	return render.APIKeys(a.OAuth, user)
}

func (a *API) createAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRequest) (api.APIKey, error) {
	owner := a.owner(x)
	if err := a.Accounts.MayChangeFactors(ctx, owner); err != nil {
		return api.APIKey{}, err
	}
	return render.NewAPIKey(ctx, x, a.OAuth, oauth.KeyRequest{Owner: owner.ID, Caller: owner.Session}, r)
}

func (a *API) rotateAPIKey(ctx context.Context, x *engine.Exchange, r api.APIKeyRotation) (api.APIKey, error) {
	owner := a.owner(x)
	if err := a.Accounts.MayChangeFactors(ctx, owner); err != nil {
		return api.APIKey{}, err
	}
	return render.RotatedAPIKey(ctx, x, a.OAuth, oauth.KeyRotation{Owner: owner.ID, Caller: owner.Session}, r)
}

func (a *API) revokeAPIKey(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	user, _ := x.Caller.User()
	return render.RevokedAPIKey(ctx, x, a.OAuth, user)
}
