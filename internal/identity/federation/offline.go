package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file gets refresh tokens at a sign-in. recheck.go redeems them.

// grant is the content of iam.ProviderToken.Sealed.
type grant struct {
	Token string `cbor:"1,keyasint"`
	Scope string `cbor:"2,keyasint,omitempty"` // to send with the token, because Okta requires that
	// Expires says that the token has a fixed end, as in a Keycloak realm with "Offline Session Max Limited".
	Expires bool `cbor:"3,keyasint,omitempty"`
}

func grantOf(answer *oauth2.Token, scope string) grant {
	seconds, _ := answer.Extra("refresh_expires_in").(float64)
	return grant{Token: answer.RefreshToken, Scope: scope, Expires: seconds > 0}
}

// grantLabel ties a token to what it was issued for. After a change of the client ID, the provider would refuse all
// tokens, although nobody has left.
func grantLabel(p iam.Provider, subject string) string {
	return fmt.Sprintf("refresh token %s %q %q", p.ID, p.ClientID, subject)
}

// isEntra also recognizes Entra ID if it was added as a provider of the kind oidc.
func isEntra(p iam.Provider) bool {
	asMicrosoft := iam.Provider{Kind: iam.ProviderMicrosoft, Issuer: p.Issuer}
	return p.Kind == iam.ProviderMicrosoft || asMicrosoft.IsMicrosoft()
}

// hasOfflineScope is false for Google, which has a parameter instead, and for GitLab, whose refresh tokens always last.
// Both refuse the scope.
func hasOfflineScope(p iam.Provider) bool {
	return p.Kind == iam.ProviderOIDC || p.Kind == iam.ProviderMicrosoft
}

// asksForOfflineScope leaves the scope out of the first trip to a Keycloak. Since version 26.1, Keycloak deletes a
// session that began with it, and the person would have to sign in again at each of its other applications.
func (e *endpoints) asksForOfflineScope(p iam.Provider, t Trip) bool {
	return t.Offline && hasOfflineScope(p) && e.offline && (t.Second || !e.isKeycloak)
}

// askForRefreshToken adds what the provider needs to a sign-in's scopes and parameters.
func (e *endpoints) askForRefreshToken(p iam.Provider, t Trip, config *oauth2.Config, parameters map[string]string) {
	if e.asksForOfflineScope(p, t) {
		config.Scopes = append(config.Scopes, oidc.ScopeOfflineAccess)
	}
	if p.Kind == iam.ProviderGoogle {
		parameters["access_type"] = "offline"
	}

	if t.Second && !e.isKeycloak {
		parameters["prompt"] = strings.TrimSpace(parameters["prompt"] + " consent")
	}
}

// secondTripHelps tells whether the provider may give a refresh token only on a second trip. That is so at Keycloak,
// and where it needs a consent screen: OpenID Connect Core §11 lets a provider demand one, and Google does too. Entra
// and GitLab never do.
func (e *endpoints) secondTripHelps(p iam.Provider, t Trip) bool {
	mayNeedOne := p.Kind == iam.ProviderGoogle || (hasOfflineScope(p) && e.offline && !isEntra(p))
	return mayNeedOne && t.Offline && !t.Second
}

// keycloakTokenAge is how long Keystone relies on a Keycloak's token that it has not redeemed. Keycloak ends an idle
// token, however often its holder signs in.
const keycloakTokenAge = 24 * time.Hour

// MayRelyOn tells whether a stored refresh token spares a person the second trip. One that ends although the person
// keeps signing in must be replaced, or its end would look like their departure.
func (s *Service) MayRelyOn(ctx context.Context, p iam.Provider, subject string, token iam.ProviderToken) bool {
	g, opens, err := s.openGrant(ctx, p, subject, token)
	if err != nil || !opens {
		return false
	}

	e, err := s.endpoints(ctx, p)
	if err == nil && e.isKeycloak {
		return !g.Expires && s.Now().Sub(token.StoredAt) < keycloakTokenAge
	}
	return true
}

// ErrOfflineRefused is the error for a sign-in that may succeed without Trip.Offline.
var ErrOfflineRefused = errors.New("the provider refuses the scope offline_access")

// refusesOfflineScope tells whether a provider's error code may stand for ErrOfflineRefused. Keycloak's token endpoint
// says not_allowed about a person who lacks the role offline_access.
func (e *endpoints) refusesOfflineScope(p iam.Provider, t Trip, code string) bool {
	refusals := []string{"invalid_scope", "not_allowed", "unauthorized_client", "invalid_request", "consent_required"}
	return e.asksForOfflineScope(p, t) && slices.Contains(refusals, code)
}

// AsksItsDirectory tells whether a provider is known to look a person up before it refreshes their token. Others,
// such as a Keycloak in front of another provider, may refresh a leaver's token for ever.
func AsksItsDirectory(p iam.Provider) bool { return p.Kind == iam.ProviderGoogle || isEntra(p) }

// sealFirstToken returns the refresh token of a sign-in in sealed form, or nil. It ignores a token without offline
// access, because that may end with the person's session at the provider.
func (s *Service) sealFirstToken(
	ctx context.Context, p iam.Provider, t Trip, asked []string, subject string, answer *oauth2.Token,
) ([]byte, error) {
	if !t.Offline || answer.RefreshToken == "" {
		return nil, nil
	}

	first := grantOf(answer, "")
	granted, _ := answer.Extra("scope").(string)
	requested := strings.Join(asked, " ")

	switch {
	case isEntra(p): // its answer lists only the scopes of the access token
		first.Scope = requested
	case hasOfflineScope(p):
		first.Scope = cmp.Or(granted, requested)
		if !slices.Contains(strings.Fields(first.Scope), oidc.ScopeOfflineAccess) {
			return nil, nil
		}
	}
	return s.sealGrant(ctx, p, subject, first)
}

// openGrant is false for a token that is sealed with a lost key, or for another client ID.
func (s *Service) openGrant(
	ctx context.Context, p iam.Provider, subject string, token iam.ProviderToken,
) (g grant, opens bool, _ error) {
	key, err := s.Keys.Key(ctx, iam.DataKeyProviders)
	if err != nil {
		return g, false, err
	}

	plain, err := key.Open(grantLabel(p, subject), token.Sealed)
	opens = err == nil && store.Decode(plain, &g) == nil
	return g, opens, nil
}

// sealGrant returns nil for a token that is too large to store.
func (s *Service) sealGrant(ctx context.Context, p iam.Provider, subject string, g grant) ([]byte, error) {
	key, err := s.Keys.Key(ctx, iam.DataKeyProviders)
	if err != nil {
		return nil, err
	}

	sealed := key.Seal(grantLabel(p, subject), store.Encode(g))
	if len(sealed) > iam.MaxProviderToken {
		s.Log.Warn("an identity provider's refresh token is too large to store, so only sign-ins confirm this person",
			"provider", p.Name, "limit_bytes", iam.MaxProviderToken)
		return nil, nil
	}
	return sealed, nil
}
