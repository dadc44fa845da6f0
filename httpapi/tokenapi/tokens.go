package tokenapi

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// login handles POST /auth/token: the password grant, with an optional second factor.
func (a *API) login(ctx context.Context, x *engine.Exchange, r api.TokenRequest) (api.TokenResponse, error) {
	request := api.GrantRequest{
		GrantType:    r.GrantType,
		Username:     r.Username,
		Password:     r.Password,
		Scope:        r.Scope,
		ClientID:     r.ClientID,
		ClientSecret: r.ClientSecret,
	}
	return a.serveGrant(ctx, x, oauth.GrantPassword, request, oauth.SecondFactor{Code: r.OTP, Token: r.MFAToken})
}

// refresh handles POST /auth/refresh: the refresh token grant.
func (a *API) refresh(ctx context.Context, x *engine.Exchange, r api.RefreshRequest) (api.TokenResponse, error) {
	request := api.GrantRequest{
		GrantType:    r.GrantType,
		RefreshToken: r.RefreshToken,
		Scope:        r.Scope,
		ClientID:     r.ClientID,
		ClientSecret: r.ClientSecret,
	}
	return a.serveGrant(ctx, x, oauth.GrantRefreshToken, request, oauth.SecondFactor{})
}

// serviceToken handles POST /auth/service-token: the client credentials grant.
func (a *API) serviceToken(
	ctx context.Context, x *engine.Exchange, r api.ServiceTokenRequest,
) (api.TokenResponse, error) {
	request := api.GrantRequest{
		GrantType:    r.GrantType,
		Scope:        r.Scope,
		Audience:     r.Audience,
		ClientID:     r.ClientID,
		ClientSecret: r.ClientSecret,
	}
	return a.serveGrant(ctx, x, oauth.GrantClientCredentials, request, oauth.SecondFactor{})
}

// grant handles the standard OAuth token endpoint, where the request names its grant type.
func (a *API) grant(ctx context.Context, x *engine.Exchange, r api.GrantRequest) (api.TokenResponse, error) {
	if r.GrantType == "" {
		return api.TokenResponse{}, iam.Errorf(iam.InvalidRequest, "The parameter grant_type is missing.")
	}
	if r.GrantType == oauth.GrantRefreshToken && r.RefreshToken == "" { // RFC 6749 §5.2
		return api.TokenResponse{}, iam.Errorf(iam.InvalidRequest, "The parameter refresh_token is missing.")
	}

	return a.serveGrant(ctx, x, r.GrantType, r, oauth.SecondFactor{})
}

// serveGrant is shared by all token endpoints. It issues the tokens, updates the metrics and builds the response.
func (a *API) serveGrant(
	ctx context.Context, x *engine.Exchange, grant string, r api.GrantRequest, second oauth.SecondFactor,
) (api.TokenResponse, error) {
	answer, err := a.issueTokens(ctx, x, grant, r, second)
	x.CountTokenRequest(grant, err)
	if err != nil {
		return api.TokenResponse{}, err
	}

	x.CountTokens(answer)
	x.Reflects(answer.Index)
	return tokenResponse(answer), nil
}

// issueTokens runs a grant under the node's overload protection and rate limits.
func (a *API) issueTokens(
	ctx context.Context, x *engine.Exchange, grant string, r api.GrantRequest, second oauth.SecondFactor,
) (oauth.Answer, error) {
	request, err := newOAuthRequest(x, grant, r, second)
	if err != nil {
		return oauth.Answer{}, err
	}
	diagnosis := x.DiagnoseGrant(&request)
	guesses := x.GuessesOf(&request)

	// The limits come before expensive work, such as hashing a password.
	leave, err := x.QueueGrant(ctx, &request)
	if err != nil {
		return oauth.Answer{}, err
	}
	defer leave()

	if err := x.AdmitGrant(&request, guesses); err != nil {
		return oauth.Answer{}, err
	}

	if r.GrantType != "" && r.GrantType != grant {
		return oauth.Answer{}, iam.Errorf(iam.UnsupportedGrantType,
			"This endpoint accepts only grant_type=%s. For other grant types, use %s.", grant, oauth.TokenPath)
	}

	// Package login throttles password grants itself. The other grants use the limits of the engine.
	if grant == oauth.GrantPassword {
		request.Peer = x.Peer()
	} else {
		request.Proven = x.Proven(guesses)
	}

	answer, err := a.OAuth.Token(ctx, request)

	// Count each failure once. A password grant with a wrong client secret, for example, never reaches package login.
	if !request.Peer.Counted() {
		err = x.CountFailure(guesses, err)
	}
	return answer, diagnosis.Fail(err)
}

// newOAuthRequest combines the body of a token request with the credentials from its headers and connection.
func newOAuthRequest(
	x *engine.Exchange, grant string, r api.GrantRequest, second oauth.SecondFactor,
) (oauth.Request, error) {
	scheme, value, err := x.Authorization()
	if err != nil {
		return oauth.Request{}, err
	}

	client, err := x.ClientAuth(scheme, value, r.ClientID, r.ClientSecret)
	if err != nil {
		return oauth.Request{}, err
	}

	// Only the standard endpoint binds tokens to a key. The others issue bearer tokens.
	var possession oauth.Possession
	if x.Route.Standard {
		possession, err = x.Possession()
		if err != nil {
			return oauth.Request{}, err
		}
	}

	return oauth.Request{
		Grant:        grant,
		Username:     r.Username,
		Password:     r.Password,
		SecondFactor: second,
		RefreshToken: r.RefreshToken,
		Code:         r.Code,
		RedirectURI:  r.RedirectURI,
		Verifier:     r.CodeVerifier,
		DeviceCode:   r.DeviceCode,
		Exchange: oauth.Exchange{
			Token:     r.SubjectToken,
			TokenType: r.SubjectTokenType,
			Wanted:    r.RequestedTokenType,
			Actor:     r.ActorToken,
		},
		Scope:      r.Scope,
		Audience:   slices.Concat(r.Audience, r.Resource),
		Client:     client,
		Possession: possession,
		Origin:     x.Origin(),
		Standard:   x.Route.Standard,
	}, nil
}

func tokenResponse(a oauth.Answer) api.TokenResponse {
	r := api.TokenResponse{
		AccessToken:      a.AccessToken,
		RefreshToken:     a.RefreshToken,
		IDToken:          a.IDToken,
		TokenType:        "Bearer",
		ExpiresIn:        a.ExpiresIn,
		Scope:            a.Scope,
		TokenID:          a.TokenID,
		RefreshExpiresIn: a.RefreshExpiresIn,
	}

	if a.Bound {
		r.TokenType = "DPoP"
	}
	if a.Exchanged {
		r.IssuedType = oauth.TypeAccessToken
	}
	if !a.SessionID.IsZero() {
		r.SessionID = a.SessionID.String()
	}
	return r
}

// revoke handles POST /auth/revoke and POST /oauth2/revoke.
func (a *API) revoke(ctx context.Context, x *engine.Exchange, r api.RevokeRequest) (api.Message, error) {
	if r.Token == "" {
		// Wrong credentials take precedence over the missing parameter.
		err := x.EnterClient(ctx, r.ClientID, r.ClientSecret)
		return api.Message{}, cmp.Or(err, errNoTokenParameter())
	}

	err := x.RevokeToken(ctx, r.ClientID, r.ClientSecret, r.Token)
	return api.Message{Message: "Token revoked successfully"}, err
}

func errNoTokenParameter() error {
	return iam.Errorf(iam.InvalidRequest, "The token parameter is missing.")
}

// logout handles POST /auth/logout. It ends the caller's session, or all sessions of that user.
func (a *API) logout(ctx context.Context, x *engine.Exchange, r api.LogoutRequest) (api.LogoutResponse, error) {
	ended, index, err := a.OAuth.Logout(ctx, x.Caller, r.AllSessions, x.Origin())
	x.Reflects(index)
	return api.LogoutResponse{Message: "Logged out successfully", SessionsTerminated: ended}, err
}
