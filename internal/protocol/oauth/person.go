package oauth

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// idTokenSeconds is the lifetime of an ID token. An ID token says who signed in, and grants no access.
const idTokenSeconds = 3600

// signIDToken returns an ID token (OpenID Connect Core §2), or "" if the client did not request the scope openid. The
// token includes the claims of the granted scopes, because some applications never call the userinfo endpoint.
func (s *Service) signIDToken(ctx context.Context, a authorization, accessToken string) (string, error) {
	session, client := a.session, a.client

	wantsIDToken := client != nil && session.Standard && slices.Contains(session.Scope, iam.ScopeOpenID)
	if !wantsIDToken {
		return "", nil
	}

	scope, err := s.Grantable(client, session.UserID, session.Scope)
	if err != nil {
		return "", err
	}

	now := s.Now()
	settings := s.View.Settings()
	expires := now.Unix() + idTokenSeconds

	// Read the user's claims, and shorten the token's lifetime if the user's access ends sooner.
	var values map[string]any
	err = s.withSubject(session.UserID, func(r *store.Reader, subject *access.Subject) error {
		release := claims.Release{Client: client, Scope: scope, Named: session.IDTokenClaims}
		values = claims.For(claims.IDToken, r, subject, release).ByName
		if provider := r.ProviderNameOf(session.OpenedBy); provider != "" {
			values[iam.ProviderClaim] = provider
		}

		expires = access.WithinSharedSession(r, session.Browser, expires)
		expires = access.Deadline(r, access.Issued{
			Subject:     subject,
			Client:      client,
			NamesGroups: values["groups"] != nil,
			Expires:     expires,
		})

		return s.checkFeed(s.moment(r), a)
	})
	if err != nil {
		return "", err
	}

	algorithm := cmp.Or(client.IDAlgorithm, iam.DefaultIDAlgorithm)
	if err := s.keepKeyFor(ctx, algorithm); err != nil {
		return "", err
	}

	maps.Copy(values, map[string]any{
		"iss":       cmp.Or(settings.Provider(), settings.Issuer),
		"aud":       client.ClientID,
		"iat":       now.Unix(),
		"exp":       expires,
		"auth_time": session.AuthTime.Unix(),
		"sid":       session.SID().String(),
		"at_hash":   token.HalfHash(algorithm, accessToken),
	})

	if client.KeycloakTokens {
		values["azp"] = client.ClientID
	}
	if client.KeycloakTokens || settings.IsRealm() {
		values["typ"] = "ID" // Keycloak's adapters require this claim
	}
	if a.nonce != "" {
		values["nonce"] = a.nonce
	}
	if session.ACR != "" {
		values["acr"] = session.ShownACR()
		values["amr"] = session.AMR
	}

	return s.View.Keys().SignClaims(token.IDToken, values, algorithm, s.Now())
}

// Grantable returns the scopes in want that the user can currently grant to the client. If there are none, it returns
// an *iam.Error with the code InvalidScope.
func (s *Service) Grantable(client *iam.Client, user iam.ID, want []string) (scope []string, err error) {
	err = s.withSubject(user, func(r *store.Reader, subject *access.Subject) (err error) {
		scope, err = access.GrantScope(r, subject, client, want)
		return err
	})
	return scope, err
}

// withSubject resolves a user and calls fn in the same read transaction.
func (s *Service) withSubject(id iam.ID, fn func(*store.Reader, *access.Subject) error) error {
	return s.State.Read(func(r *store.Reader) error {
		subject, err := resolveUser(r, id)
		if err != nil {
			return err
		}
		return fn(r, subject)
	})
}

// resolveUser loads a user with their roles and groups.
func resolveUser(r *store.Reader, id iam.ID) (*access.Subject, error) {
	user, ok := r.User(id)
	if !ok {
		return nil, access.UnknownUser.Refusal(user)
	}
	return new(access.Resolve(r, user)), nil
}

// moment returns this node's current state, time and settings, as the access rules need them.
func (s *Service) moment(r *store.Reader) access.Moment {
	return access.Moment{State: r, Now: s.Now(), Settings: s.View.Settings}
}
