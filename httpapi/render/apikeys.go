package render

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/store"
)

// APIKey describes a key without its secret.
func APIKey(k iam.APIKey) api.APIKey {
	out := api.APIKey{
		ID:        k.ID.String(),
		Name:      k.Name,
		Scopes:    append([]string{}, k.Scope...),
		CreatedAt: k.CreatedAt.Std(),
		ExpiresAt: k.ExpiresAt.Std(),
		LastFour:  k.LastFour,
		Rotated:   k.Rotated,
	}
	if !k.Service {
		out.Application = k.ClientID
	}
	if k.PausedSince != 0 {
		out.PausedSince = new(k.PausedSince.Std())
	}
	if k.LastUsed != 0 {
		out.LastUsedAt = new(k.LastUsed.Std())
	}
	return out
}

// APIKeys lists the API keys of a user or a client, without their secrets.
func APIKeys(s *oauth.Service, owner iam.ID) (api.APIKeys, error) {
	all, err := s.APIKeys(owner)
	out := api.APIKeys{APIKeys: make([]api.APIKey, 0, len(all))}
	if err != nil {
		return out, err
	}

	err = s.State.Read(func(r *store.Reader) error {
		for _, k := range all {
			shown := APIKey(k)
			shown.Suspended = access.APIKeySuspended(r, k)
			shown.Paused = s.IsPaused(r, k)
			out.APIKeys = append(out.APIKeys, shown)
		}
		return nil
	})
	return out, err
}

// NewAPIKey creates a key for of.Owner, and returns it with its secret.
func NewAPIKey(ctx context.Context, x *engine.Exchange, s *oauth.Service, of oauth.KeyRequest, r api.APIKeyRequest) (api.APIKey, error) {
	of.Name, of.Application, of.Scope, of.Days = r.Name, r.Application, r.Scopes, r.ExpiresInDays
	k, secret, err := s.CreateAPIKey(ctx, x.Origin(), of)
	x.Reflects(k.Index)
	out := APIKey(k)
	out.Key = secret
	return out, err
}

// RotatedAPIKey rotates the key of of.Owner that the path parameter key_id names, and returns its successor with the secret.
func RotatedAPIKey(
	ctx context.Context, x *engine.Exchange, s *oauth.Service, of oauth.KeyRotation, r api.APIKeyRotation,
) (api.APIKey, error) {
	of.KeyID = x.Key("key_id")
	of.GraceSeconds = int64(iam.APIKeyGrace.Seconds())
	if r.GraceSeconds != nil {
		of.GraceSeconds = *r.GraceSeconds
	}

	k, secret, err := s.RotateAPIKey(ctx, x.Origin(), of)
	x.Reflects(k.Index)
	out := APIKey(k)
	out.Key = secret
	return out, err
}

// RevokedAPIKey revokes the owner's key that the path parameter key_id names.
func RevokedAPIKey(ctx context.Context, x *engine.Exchange, s *oauth.Service, owner iam.ID) (api.Message, error) {
	index, err := s.RevokeAPIKey(ctx, x.Origin(), owner, x.Key("key_id"))
	x.Reflects(index)
	return api.Message{Message: "API key revoked successfully"}, err
}
