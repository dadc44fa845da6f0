package oauth

import (
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// Userinfo returns the claims about the user that the caller's access token allows, as JSON (OpenID Connect Core
// §5.3). The view caches them, but a changed email address still shows at once.
func (s *Service) Userinfo(c Caller) (string, error) {
	user, ok := c.User()
	if !ok {
		return "", iam.Errorf(iam.InvalidToken, "The access token does not belong to a user.")
	}
	if !slices.Contains(c.Claims.Scope, iam.ScopeOpenID) {
		return "", iam.Errorf(iam.InsufficientScope, "The access token was issued without the scope openid.")
	}

	client, _ := s.View.Client(c.Claims.ClientID)
	release := view.Release{
		User:    user,
		Client:  client,
		Session: c.Claims.SessionID,
		Form:    "userinfo\n" + c.Claims.Provider + "\n" + iam.JoinScopes(c.Claims.Scope),
	}

	var encodingError error
	text, err := s.View.ReadRelease(release, s.Now(), func(r *store.Reader, subject *access.Subject) ([]byte, bool) {
		session, found := r.Session(release.Session)
		allowed := claims.Release{Client: client, Scope: c.Claims.Scope, Named: session.UserinfoClaims}
		values := claims.For(claims.Userinfo, r, subject, allowed).ByName
		if c.Claims.Provider != "" {
			values[iam.ProviderClaim] = c.Claims.Provider
		}

		var encoded []byte
		encoded, encodingError = json.Marshal(values, json.Deterministic(true))
		isComplete := found || release.Session.IsZero() // a new session may not have reached this node yet
		return encoded, isComplete && encodingError == nil
	})

	switch {
	case err != nil && s.View.Damage() == nil:
		return "", iam.Errorf(iam.InvalidToken, "The access token is not valid: its user no longer exists.")
	case encodingError != nil:
		return "", iam.Errorf(iam.InternalError, "The claims cannot be encoded as JSON.")
	}
	return text, err
}
