package oauth

import (
	"context"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// TypeAccessToken is the type of the tokens that are exchanged (RFC 8693 §3).
const TypeAccessToken = "urn:ietf:params:oauth:token-type:access_token" //nolint:gosec // a name

// maxExchanges is the most exchanges that may follow each other in a chain.
const maxExchanges = 4

// Exchange has the parameters of a token exchange (RFC 8693 §2.1).
type Exchange struct {
	Token     string
	TokenType string
	Wanted    string // requested_token_type; "" = TypeAccessToken
	Actor     string // actor_token, which is not supported
}

// tokenExchange implements the grant of RFC 8693: a service gets a token to call another service on behalf of the user
// who called it. The client itself is the actor. The new token has no more scopes than the original, expires no later,
// and is revoked with it. The grant changes no state.
func (s *Service) tokenExchange(ctx context.Context, r request) (authorization, error) {
	if r.client == nil || r.client.Type != iam.Confidential || r.client.ThirdParty {
		return authorization{}, iam.Errorf(iam.InvalidClient, "Only confidential first-party clients can exchange tokens: authenticate with client_id and client_secret, or with a client_assertion.")
	}
	source, err := s.source(ctx, r)
	a := r.authorize()
	a.source = source
	return a, err
}

// source verifies the subject_token. It must belong to a user, and be meant for the client.
func (s *Service) source(ctx context.Context, r request) (*token.Claims, error) {
	e := r.Exchange
	switch {
	case e.Token == "" || e.TokenType != TypeAccessToken:
		return nil, iam.Errorf(iam.InvalidRequest, "A token exchange needs a subject_token with the subject_token_type %s.", TypeAccessToken)
	case e.Wanted != "" && e.Wanted != TypeAccessToken:
		return nil, iam.Errorf(iam.InvalidRequest, "The requested_token_type must be %s.", TypeAccessToken)
	case e.Actor != "":
		return nil, iam.Errorf(iam.InvalidRequest, "The parameter actor_token is not supported: the requesting client is always the actor.")
	}

	raw := []byte(e.Token)
	if secret.LooksLikeAPIKey(raw) || s.View.HasAPIKey(raw) {
		return nil, iam.Errorf(iam.InvalidRequest, "The subject_token is an API key, and only access tokens can be exchanged. "+
			"To call another API for the key's owner, use a service token and pass on the owner's ID.")
	}

	claims, err := s.View.VerifyFor(r.client, raw, s.Now())
	if err != nil && s.View.Unheard(raw) {
		if err := s.State.CatchUp(ctx); err != nil {
			return nil, err
		}
		claims, err = s.View.VerifyFor(r.client, raw, s.Now())
	}

	switch {
	case err != nil && iam.CodeOf(err) != iam.InvalidToken:
		return nil, err
	case err != nil:
		return nil, iam.Errorf(iam.InvalidRequest, "The subject_token has expired, was revoked, or is not for this client. The token's aud must be the client_id or one of the client's audiences.")
	case claims.Type != token.TypeAccess || !claims.Proven || claims.SessionID.IsZero():
		return nil, iam.Errorf(iam.InvalidRequest, "The subject_token must belong to a user. To get a token for itself, a service uses client_credentials.")
	case len(claims.Sources) >= maxExchanges:
		return nil, iam.Errorf(iam.InvalidRequest, "The subject_token is the result of %d exchanges in a row, and can't be exchanged again.", maxExchanges)
	}
	return claims, nil
}
