package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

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

// askForRefreshToken adds what the provider needs to a sign-in's scopes and parameters.
func askForRefreshToken(p iam.Provider, t Trip, config *oauth2.Config, parameters map[string]string) {
	if hasOfflineScope(p) {
		config.Scopes = append(config.Scopes, oidc.ScopeOfflineAccess)
	}
	if p.Kind == iam.ProviderGoogle {
		parameters["access_type"] = "offline"
	}

	if t.Consent {
		parameters["prompt"] = strings.TrimSpace(parameters["prompt"] + " consent")
	}
}

// NeedsConsent tells whether only a second trip, with Trip.Consent, could bring a refresh token. OpenID Connect Core
// §11 lets a provider demand a consent screen for one, and Google does too. Entra and GitLab never do.
func (t Trip) NeedsConsent(p iam.Provider, i Identity) bool {
	mayDemand := p.Kind == iam.ProviderGoogle || (hasOfflineScope(p) && !isEntra(p))
	return mayDemand && t.Offline && !t.Consent && i.SealedToken == nil
}

// ErrOfflineRefused is the error for a sign-in that may succeed without Trip.Offline.
var ErrOfflineRefused = errors.New("the provider refuses the scope offline_access")

// isScopeRefusal tells whether a provider's error code may stand for ErrOfflineRefused. Keycloak's token endpoint says
// not_allowed about a person who lacks the role offline_access.
func (t Trip) isScopeRefusal(p iam.Provider, code string) bool {
	refusals := []string{"invalid_scope", "not_allowed", "unauthorized_client", "invalid_request", "consent_required"}
	return t.Offline && hasOfflineScope(p) && slices.Contains(refusals, code)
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

	first := grant{Token: answer.RefreshToken}
	granted, _ := answer.Extra("scope").(string)
	requested := strings.Join(append(asked, oidc.ScopeOfflineAccess), " ")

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
