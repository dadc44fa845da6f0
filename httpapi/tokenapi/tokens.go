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

// The longer descriptions of the token routes.
const (
	loginText = "`username` is the username or the email address, in upper or lower case. The response is the same for a wrong " +
		"password and an unknown user. Keystone reveals that an account is disabled only if the password is right. After too " +
		"many failures, Keystone locks the username, even if no account has that name. The response is then 423 for any " +
		"password. If the user has a second factor, the response is 403 `second_factor_required` with an `mfa_token`. Within " +
		"five minutes, send the `mfa_token` and an `otp` instead of the username and password."
	refreshText = "Each refresh replaces the refresh token. If the response is lost, you can repeat the request within ten seconds and " +
		"get the same response. If the old token is used after those ten seconds, Keystone ends the session.\n\n" +
		"After a migration, you can also send a refresh token that was imported from your previous system. " +
		"This requires that tokens are signed with HS256. An imported token " +
		"works only once, and starts a new session."
	grantText = "The token endpoint of RFC 6749, with the grants `authorization_code`, `refresh_token`, `client_credentials`, " +
		"`password`, device code (RFC 8628) and token exchange (RFC 8693). Clients authenticate with a secret or with " +
		"`private_key_jwt` (RFC 7523). If the request has a proof in the header `DPoP`, the access token is bound to the key " +
		"that signed the proof (RFC 9449)."
)

func (a *API) tokenRoutes() []engine.Route {
	return []engine.Route{
		{
			Method: "POST", Path: engine.BasePath + "/auth/token", Handle: engine.Handle(a.login), Limit: engine.LimitByGrant, Timeout: engine.HashTimeout, Body: engine.BodyOAuth, NoStore: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Log in a user", ID: "login", Success: "The tokens for a new session.",
				Text:  loginText,
				Fails: []iam.Code{iam.AccountDisabled, iam.AccountLocked, iam.PasswordExpired, iam.SecondFactorRequired, iam.SecondFactorUnset},
				Bodies: []engine.Sample{
					{Name: "password", Summary: "Name and password", Value: engine.Object{{"username", "alice"}, {"password", "Correct-horse-7"}}},
					{Name: "otp", Summary: "Second step, after the error second_factor_required", Value: engine.Object{{"mfa_token", "AQAHm8k"}, {"otp", "287082"}}},
				}, Answers: []engine.Sample{tokenAnswer},
			},
		},
		{
			Method: "POST", Path: engine.BasePath + "/auth/refresh", Handle: engine.Handle(a.refresh), Limit: engine.LimitByGrant, Body: engine.BodyOAuth, NoStore: true, Idempotent: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Exchange a refresh token for new tokens", Success: "New tokens for the same session.",
				Text:   refreshText,
				Fails:  []iam.Code{iam.AccountDisabled, iam.AccountLocked, iam.PasswordExpired},
				Bodies: []engine.Sample{{Name: "refresh", Summary: "Only the token", Value: engine.Object{{"refresh_token", "ksr_0Zr3Nq8u"}}}}, Answers: []engine.Sample{tokenAnswer},
			},
		},
		{
			Method: "POST", Path: engine.BasePath + "/auth/service-token", Handle: engine.Handle(a.serviceToken), Limit: engine.LimitByGrant, Timeout: engine.HashTimeout, Body: engine.BodyOAuth, NoStore: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Get a service token", Success: "A token for the client itself.",
				Text: "For confidential clients. They send their credentials with HTTP Basic or in the body. If the client requests a " +
					"scope that it does not have, Keystone leaves that scope out of the token.",
				Fails:  []iam.Code{iam.InvalidTarget},
				Bodies: []engine.Sample{{Name: "credentials", Summary: "Credentials in the body", Value: engine.Object{{"client_id", "billing"}, {"client_secret", "ksc_5f0c9a"}, {"scope", "read:reports"}, {"audience", "https://reports.example"}}}}, Answers: []engine.Sample{serviceAnswer},
			},
		},
		{
			Method: "POST", Path: engine.BasePath + "/auth/revoke", Handle: engine.Handle(a.revoke), Auth: engine.ClientOrBearer, AnyAudience: true, Limit: engine.LimitAPI, Body: engine.BodyOAuth, NoStore: true, Idempotent: true, Revokes: true, AnyClock: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Revoke a token", Success: "The token is revoked, or was not valid.",
				Text: "Revokes the token in the field `token`. Revoking a refresh token also ends its session. The response is the same whether or not the token is valid.\n\n" +
					clientCredentials + " Tokens of other users or clients are revoked only if the caller has `admin:tokens`.",
				Bodies: aboutToken, Answers: []engine.Sample{{Name: "answer", Summary: "Always the same", Value: engine.Object{{"message", "Token revoked successfully"}}}},
			},
		},
		{
			Method: "POST", Path: engine.BasePath + "/auth/logout", Handle: engine.Handle(a.logout), Auth: engine.Bearer, AnyAudience: true, Limit: engine.LimitAPI, Body: engine.BodyOAuth, NoStore: true, Idempotent: true, Revokes: true, AnyClock: true, AfterDeadline: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Log out", Success: "The session has ended, and its tokens are revoked.",
				Text: "Ends the session that the access token belongs to. With `all_sessions`, the call ends all sessions of the user. In that case, the token needs " +
					"the scope `write:profile`, and must have Keystone as its audience.",
				Fails:  []iam.Code{iam.InsufficientScope},
				Bodies: []engine.Sample{{Name: "one", Summary: "This session", Value: engine.Object{}}, {Name: "all", Summary: "All sessions", Value: engine.Object{{"all_sessions", true}}}},
			},
		},
		{
			Method: "POST", Path: oauth.TokenPath, Handle: engine.Handle(a.grant), Limit: engine.LimitByGrant, Timeout: engine.HashTimeout, Body: engine.BodyForm, NoStore: true, Idempotent: true, Standard: true, AnyOrigin: true,
			Doc: engine.Doc{
				Tag: "OAuth 2.0", Summary: "Get tokens (OAuth 2.0)", ID: "oauthToken", Success: "The tokens.",
				Text:  grantText,
				Fails: []iam.Code{iam.AccountDisabled, iam.AccountLocked, iam.PasswordExpired, iam.InvalidTarget, iam.InvalidProof, iam.AuthorizationPending, iam.SlowDown, iam.AccessDenied, iam.ExpiredToken},
				Bodies: []engine.Sample{
					{Name: "password", Summary: "User", Value: engine.Object{{"grant_type", "password"}, {"username", "alice"}, {"password", "Correct-horse-7"}, {"scope", "read:profile"}}},
					{Name: "refresh_token", Summary: "Exchange a refresh token for new tokens", Value: engine.Object{{"grant_type", "refresh_token"}, {"refresh_token", "ksr_0Zr3Nq8u"}}},
					{Name: "authorization_code", Summary: "Exchange an authorization code for tokens", Value: engine.Object{{"grant_type", "authorization_code"}, {"code", "ksa_AQAHm8k"}, {"redirect_uri", "https://shop.example/callback"}, {"code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"}}},
					{Name: "device_code", Summary: "Device that is waiting for approval", Value: engine.Object{{"grant_type", oauth.GrantDeviceCode}, {"device_code", "ksd_AQAHm8k"}, {"client_id", "tv"}}},
					{Name: "token_exchange", Summary: "Token exchange, for a service that calls another service on behalf of a user", Value: engine.Object{{"grant_type", oauth.GrantTokenExchange}, {"subject_token", "eyJhbGciOiJFUzI1NiJ9.e30.c2ln"}, {"subject_token_type", oauth.TypeAccessToken}, {"audience", "https://stock.example"}, {"client_id", "orders"}, {"client_secret", "ksc_5f0c9a"}}},
					{Name: "client_credentials", Summary: "Service", Value: engine.Object{{"grant_type", "client_credentials"}, {"client_id", "billing"}, {"client_secret", "ksc_5f0c9a"}}},
				},
				Answers: []engine.Sample{tokenAnswer, serviceAnswer},
			},
		},
		{
			Method: "POST", Path: "/oauth2/revoke", Handle: engine.Handle(a.revoke), Auth: engine.ClientOrBearer, AnyAudience: true, Limit: engine.LimitAPI, Body: engine.BodyForm, NoStore: true, Idempotent: true, Standard: true, Revokes: true, AnyClock: true, AnyOrigin: true,
			Doc: engine.Doc{
				Tag: "OAuth 2.0", Summary: "Revoke a token (RFC 7009)", ID: "oauthRevoke", Success: "The token is revoked, or was not valid.",
				Text: clientCredentials, Bodies: aboutToken, Answers: []engine.Sample{{Name: "answer", Summary: "Always the same", Value: engine.Object{{"message", "Token revoked successfully"}}}},
			},
		},
	}
}

func (a *API) login(ctx context.Context, x *engine.Exchange, r api.TokenRequest) (api.TokenResponse, error) {
	return a.token(ctx, x, oauth.GrantPassword, api.GrantRequest{
		GrantType: r.GrantType, Username: r.Username, Password: r.Password, Scope: r.Scope,
		ClientID: r.ClientID, ClientSecret: r.ClientSecret,
	}, oauth.SecondFactor{Code: r.OTP, Token: r.MFAToken})
}

func (a *API) refresh(ctx context.Context, x *engine.Exchange, r api.RefreshRequest) (api.TokenResponse, error) {
	return a.token(ctx, x, oauth.GrantRefreshToken, api.GrantRequest{
		GrantType: r.GrantType, RefreshToken: r.RefreshToken, Scope: r.Scope,
		ClientID: r.ClientID, ClientSecret: r.ClientSecret,
	}, oauth.SecondFactor{})
}

func (a *API) serviceToken(ctx context.Context, x *engine.Exchange, r api.ServiceTokenRequest) (api.TokenResponse, error) {
	return a.token(ctx, x, oauth.GrantClientCredentials, api.GrantRequest{
		GrantType: r.GrantType, Scope: r.Scope, Audience: r.Audience,
		ClientID: r.ClientID, ClientSecret: r.ClientSecret,
	}, oauth.SecondFactor{})
}

// grant is the standard token endpoint, where the request itself names its grant.
func (a *API) grant(ctx context.Context, x *engine.Exchange, r api.GrantRequest) (api.TokenResponse, error) {
	if r.GrantType == "" {
		return api.TokenResponse{}, iam.Errorf(iam.InvalidRequest, "The parameter grant_type is missing.")
	}
	if r.GrantType == oauth.GrantRefreshToken && r.RefreshToken == "" { // RFC 6749 §5.2
		return api.TokenResponse{}, iam.Errorf(iam.InvalidRequest, "The parameter refresh_token is missing.")
	}
	return a.token(ctx, x, r.GrantType, r, oauth.SecondFactor{})
}

// token is what all of these share: the limit before the work, the grant, and the counts.
func (a *API) token(ctx context.Context, x *engine.Exchange, grant string, r api.GrantRequest, second oauth.SecondFactor) (api.TokenResponse, error) {
	answer, err := a.issue(ctx, x, grant, r, second)
	x.CountTokenRequest(grant, err)
	if err != nil {
		return api.TokenResponse{}, err
	}
	x.CountTokens(answer)
	x.Reflects(answer.Index)
	return tokenResponse(answer), nil
}

func (a *API) issue(ctx context.Context, x *engine.Exchange, grant string, r api.GrantRequest, second oauth.SecondFactor) (oauth.Answer, error) {
	scheme, value, err := x.Authorization()
	if err != nil {
		return oauth.Answer{}, err
	}
	client, err := x.ClientAuth(scheme, value, r.ClientID, r.ClientSecret)
	if err != nil {
		return oauth.Answer{}, err
	}
	var possession oauth.Possession
	if x.Route.Standard { // the product's own endpoints issue bearer tokens alone
		if possession, err = x.Possession(); err != nil {
			return oauth.Answer{}, err
		}
	}
	request := oauth.Request{
		Grant: grant, Username: r.Username, Password: r.Password, SecondFactor: second, RefreshToken: r.RefreshToken,
		Code: r.Code, RedirectURI: r.RedirectURI, Verifier: r.CodeVerifier, DeviceCode: r.DeviceCode,
		Exchange: oauth.Exchange{Token: r.SubjectToken, TokenType: r.SubjectTokenType, Wanted: r.RequestedTokenType, Actor: r.ActorToken},
		Scope:    r.Scope, Audience: slices.Concat(r.Audience, r.Resource), Client: client, Possession: possession, Origin: x.Origin(), Standard: x.Route.Standard,
	}
	diagnosis, guesses := x.DiagnoseGrant(&request), x.GuessesOf(&request)
	leave, err := x.QueueGrant(ctx, &request)
	if err != nil {
		return oauth.Answer{}, err
	}
	defer leave()
	if err := x.AdmitGrant(&request, guesses); err != nil {
		return oauth.Answer{}, err
	}
	if r.GrantType != "" && r.GrantType != grant {
		return oauth.Answer{}, iam.Errorf(iam.UnsupportedGrantType, "This endpoint accepts only grant_type=%s. For other grant types, use %s.", grant, oauth.TokenPath)
	}
	if grant == oauth.GrantPassword {
		request.Peer = x.Peer()
	} else {
		request.Proven = x.Proven(guesses)
	}
	answer, err := a.OAuth.Token(ctx, request)
	if !request.Peer.Counted() { // a password grant may fail before the sign-in, as for a wrong client secret
		err = x.CountFailure(guesses, err)
	}
	return answer, diagnosis.Fail(err)
}

func tokenResponse(a oauth.Answer) api.TokenResponse {
	r := api.TokenResponse{
		AccessToken: a.AccessToken, RefreshToken: a.RefreshToken, IDToken: a.IDToken, TokenType: "Bearer",
		ExpiresIn: a.ExpiresIn, Scope: a.Scope, TokenID: a.TokenID, RefreshExpiresIn: a.RefreshExpiresIn,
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

func (a *API) revoke(ctx context.Context, x *engine.Exchange, r api.RevokeRequest) (api.Message, error) {
	if r.Token == "" {
		return api.Message{}, cmp.Or(x.EnterClient(ctx, r.ClientID, r.ClientSecret), errNoTokenParameter())
	}
	err := x.RevokeToken(ctx, r.ClientID, r.ClientSecret, r.Token)
	return api.Message{Message: "Token revoked successfully"}, err
}

func errNoTokenParameter() error {
	return iam.Errorf(iam.InvalidRequest, "The token parameter is missing.")
}

func (a *API) logout(ctx context.Context, x *engine.Exchange, r api.LogoutRequest) (api.LogoutResponse, error) {
	ended, index, err := a.OAuth.Logout(ctx, x.Caller, r.AllSessions, x.Origin())
	x.Reflects(index)
	return api.LogoutResponse{Message: "Logged out successfully", SessionsTerminated: ended}, err
}
