package oauth

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A request to revoke a live token has one of three outcomes:
//
//  1. The token is revoked, if the caller owns it or is its API.
//  2. The request is refused, if introspection would show the token to the caller. A refresh token counts as shown with
//     the access tokens of its session.
//  3. Everybody else gets the answer for an invalid token, which is a success. A refusal would say that the token is good.

// owns tells whether the caller may revoke the tokens that a user got through a client. Either may be missing.
func (c Caller) owns(user iam.ID, clientID string) bool {
	if c.Grants(iam.ScopeAdminTokens) {
		return true
	}
	if caller, isPerson := c.User(); isPerson {
		return caller == user
	}

	if c.Client != nil {
		return clientID == c.Client.ClientID
	}
	return c.Claims != nil && clientID != "" && clientID == c.Claims.ClientID
}

// administersWithForeignToken tells whether a service has the scope admin:tokens only in a token for others. It expects
// to revoke any token, so it never gets an empty success. The refusal is the same for an invalid token, and tells nothing.
func (c Caller) administersWithForeignToken() bool {
	isService := c.Claims != nil && c.Claims.Type == token.TypeService
	return isService && c.Foreign && iam.Grants(c.Claims.Scope, iam.ScopeAdminTokens)
}

// isAPIOf tells whether the caller is an API that receives this access token.
func (s *Service) isAPIOf(c Caller, t *token.Claims) bool {
	api, _ := s.MayIntrospect(c)
	return api != nil && api.IsAPI() && slices.Contains(t.Audience, api.APIAudience())
}

// revokerAsReader is MayIntrospect, except that a client's secret counts like the token that it could get.
func (s *Service) revokerAsReader(c Caller) (_ *iam.Client, mayRead bool) {
	reader, err := s.MayIntrospect(c)
	if err != nil {
		return nil, false
	}

	if c.Client == nil || !c.Client.AllowsGrant(iam.GrantClientCredentials) {
		return reader, true
	}

	var ofItsToken iam.Permissions
	_ = s.State.Read(func(r *store.Reader) error { // without the scopes, the secret counts for itself
		ofItsToken.Scopes = r.ScopeNames(c.Client.Scopes)
		return nil
	})
	if ofItsToken.Grants(iam.ScopeReadTokens) {
		return nil, true
	}
	return reader, true
}

// wouldSee tells whether introspection would show the caller a valid token with these claims.
func (s *Service) wouldSee(c Caller, t token.Claims) bool {
	reader, mayRead := s.revokerAsReader(c)
	return mayRead && s.View.WouldTell(reader, t, s.Now())
}

// refuseIfSessionIsSeen answers a caller who has a refresh token of somebody else's session.
func (s *Service) refuseIfSessionIsSeen(c Caller, session iam.Session) error {
	if _, mayRead := s.revokerAsReader(c); !mayRead || session.ExpiresAt <= s.Now() {
		return nil
	}

	client, _ := s.View.Client(session.ClientID)
	next, _, err := s.accessClaims(authorization{client: client, standard: session.Standard, session: &session}, s.Now())
	switch code := iam.CodeOf(err); {
	case err == nil && s.wouldSee(c, *next):
		return errMayNotRevoke()
	case err != nil && (code == iam.InternalError || code == iam.TemporarilyUnavailable):
		return err
	}
	return nil // the session is hidden, or a refresh would be refused
}

func errMayNotRevoke() error {
	return iam.Errorf(iam.UnauthorizedClient, "The token was not revoked, because it was not issued to your client. "+
		"Revoke it as its own client, or authenticate with a bearer token of the same user. "+
		"A bearer token with the scope %s also works, if it has Keystone's own audience.",
		iam.ScopeAdminTokens)
}
