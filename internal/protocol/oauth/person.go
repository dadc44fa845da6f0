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
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// idTokenSeconds is how long an ID token is good. It says who logged in and gives access to nothing.
const idTokenSeconds = 3600

// signIDToken returns an ID token if the client asked for one by the scope openid (OpenID Connect Core §2), and else "". The
// claims of the scope are in it too: some applications look nowhere else.
func (s *Service) signIDToken(ctx context.Context, a authorization, accessToken string) (string, error) {
	session, client := a.session, a.client
	if client == nil || !session.Standard || !slices.Contains(session.Scope, iam.ScopeOpenID) {
		return "", nil
	}
	scope, err := s.Grantable(client, session.UserID, session.Scope)
	if err != nil {
		return "", err
	}
	var values map[string]any
	now, settings := s.Now(), s.View.Settings()
	expires := now.Unix() + idTokenSeconds
	if err := s.withSubject(session.UserID, func(r *store.Reader, subject *access.Subject) error {
		values = claims.For(claims.IDToken, r, subject, claims.Release{Client: client, Scope: scope, Named: session.IDTokenClaims}).ByName
		expires = access.WithinSharedSession(r, session.Browser, expires)
		expires = access.Deadline(r, access.Issued{Subject: subject, Client: client, NamesGroups: values["groups"] != nil, Expires: expires})
		return s.checkFeed(s.moment(r), a)
	}); err != nil {
		return "", err
	}
	algorithm := cmp.Or(client.IDAlgorithm, iam.DefaultIDAlgorithm)
	if err := s.keepKeyFor(ctx, algorithm); err != nil {
		return "", err
	}
	maps.Copy(values, map[string]any{
		"iss": cmp.Or(settings.Provider(), settings.Issuer), "aud": client.ClientID, "iat": now.Unix(), "exp": expires,
		"auth_time": session.AuthTime.Unix(), "sid": session.SID().String(), "at_hash": token.HalfHash(algorithm, accessToken),
	})
	if client.KeycloakTokens {
		values["azp"] = client.ClientID
	}
	if client.KeycloakTokens || settings.IsRealm() {
		values["typ"] = "ID" // which Keycloak's adapters insist on
	}
	if a.nonce != "" {
		values["nonce"] = a.nonce
	}
	if session.ACR != "" {
		values["acr"], values["amr"] = session.ShownACR(), session.AMR
	}
	return s.View.Keys().SignClaims(token.IDToken, values, algorithm, s.Now())
}

// Userinfo is what the application that an access token was issued to may know about the person (OpenID Connect Core §5.3). It
// is read now, so a changed address shows at once.
func (s *Service) Userinfo(c Caller) (map[string]any, error) {
	user, ok := c.User()
	if !ok {
		return nil, iam.Errorf(iam.InvalidToken, "The access token does not belong to a user.")
	}
	if !slices.Contains(c.Claims.Scope, iam.ScopeOpenID) {
		return nil, iam.Errorf(iam.InsufficientScope, "The access token was issued without the scope openid.")
	}
	session, _, err := state.Get(s.State, func(r *store.Reader) (iam.Session, bool) { return r.Session(c.Claims.SessionID) })
	if err != nil {
		return nil, err
	}
	client, _ := s.View.Client(c.Claims.ClientID)
	values, err := s.claimsAbout(claims.Userinfo, user, claims.Release{Client: client, Scope: c.Claims.Scope, Named: session.UserinfoClaims})
	if err != nil {
		return nil, iam.Errorf(iam.InvalidToken, "The access token is not valid: its user no longer exists.")
	}
	return values, nil
}

// Grantable is what of a scope a client can get from a person now. The error is an *iam.Error with code InvalidScope when
// that is nothing.
func (s *Service) Grantable(client *iam.Client, user iam.ID, want []string) (scope []string, err error) {
	err = s.withSubject(user, func(r *store.Reader, subject *access.Subject) (err error) {
		scope, err = access.GrantScope(r, subject, client, want)
		return err
	})
	return scope, err
}

func (s *Service) claimsAbout(to claims.Destination, user iam.ID, release claims.Release) (values map[string]any, err error) {
	err = s.withSubject(user, func(r *store.Reader, subject *access.Subject) error {
		values = claims.For(to, r, subject, release).ByName
		return nil
	})
	return values, err
}

// withSubject calls fn with a user and all that they hold.
func (s *Service) withSubject(id iam.ID, fn func(*store.Reader, *access.Subject) error) error {
	return s.State.Read(func(r *store.Reader) error {
		subject, err := resolveUser(r, id)
		if err != nil {
			return err
		}
		return fn(r, subject)
	})
}

func resolveUser(r *store.Reader, id iam.ID) (*access.Subject, error) {
	user, ok := r.User(id)
	if !ok {
		return nil, access.UnknownUser.Refusal(user)
	}
	return new(access.Resolve(r, user)), nil
}

// moment is now on this node, for the access rules.
func (s *Service) moment(r *store.Reader) access.Moment {
	return access.Moment{State: r, Now: s.Now(), Version: access.Latest, Settings: s.View.Settings}
}
