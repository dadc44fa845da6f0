package tokenapi

import (
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// tokenRoutes returns the routes that issue and revoke tokens. Their handlers are in tokens.go.
func (a *API) tokenRoutes() []engine.Route {
	return []engine.Route{
		a.loginRoute(),
		a.refreshRoute(),
		a.serviceTokenRoute(),
		a.revokeRoute(),
		a.logoutRoute(),
		a.oauthTokenRoute(),
		a.oauthRevokeRoute(),
	}
}

func (a *API) loginRoute() engine.Route {
	return engine.Route{
		Method:    "POST",
		Path:      engine.BasePath + "/auth/token",
		Handle:    engine.Handle(a.login),
		Limit:     engine.LimitByGrant,
		Timeout:   engine.HashTimeout,
		Body:      engine.BodyOAuth,
		Multipart: true,
		NoStore:   true,
		Doc: engine.Doc{
			Tag:     "Authentication",
			Summary: "Log in a user",
			ID:      "login",
			Success: "The tokens for a new session.",
			Text: "`username` is the username or the email address, in upper or lower case. The response is the " +
				"same for a wrong password and an unknown user. Keystone reveals that an account is disabled " +
				"only if the password is right. After too many failures, Keystone locks the username, even if no " +
				"account has that name. The response is then 423 for any password. If the user has a second " +
				"factor, the response is 403 `second_factor_required` with an `mfa_token`. Within five minutes, " +
				"send the `mfa_token` and an `otp` instead of the username and password.",
			Fails: []iam.Code{
				iam.AccountDisabled,
				iam.AccountLocked,
				iam.PasswordExpired,
				iam.SecondFactorRequired,
				iam.SecondFactorUnset,
			},
			Bodies: []engine.Sample{
				{
					Name:    "password",
					Summary: "Name and password",
					Value:   engine.Object{{"username", "alice"}, {"password", "Correct-horse-7"}},
				},
				{
					Name:    "otp",
					Summary: "Second step, after the error second_factor_required",
					Value:   engine.Object{{"mfa_token", "AQAHm8k"}, {"otp", "287082"}},
				},
			},
			Answers: []engine.Sample{tokenAnswer},
		},
	}
}

func (a *API) refreshRoute() engine.Route {
	return engine.Route{
		Method:     "POST",
		Path:       engine.BasePath + "/auth/refresh",
		Handle:     engine.Handle(a.refresh),
		Limit:      engine.LimitByGrant,
		Body:       engine.BodyOAuth,
		NoStore:    true,
		Idempotent: true,
		Doc: engine.Doc{
			Tag:     "Authentication",
			Summary: "Exchange a refresh token for new tokens",
			Success: "New tokens for the same session.",
			Text: "Each refresh replaces the refresh token. If the response is lost, you can repeat the request " +
				"within ten seconds and get the same response. If the old token is used after those ten seconds, " +
				"Keystone ends the session.\n\n" +
				"After a migration, you can also send a refresh token that was imported from your previous " +
				"system. This requires that tokens are signed with HS256. An imported token works only once, and " +
				"starts a new session.",
			Fails: []iam.Code{iam.AccountDisabled, iam.AccountLocked, iam.PasswordExpired},
			Bodies: []engine.Sample{
				{
					Name:    "refresh",
					Summary: "Only the token",
					Value:   engine.Object{{"refresh_token", "ksr_0Zr3Nq8u"}},
				},
			},
			Answers: []engine.Sample{tokenAnswer},
		},
	}
}

func (a *API) serviceTokenRoute() engine.Route {
	return engine.Route{
		Method:    "POST",
		Path:      engine.BasePath + "/auth/service-token",
		Handle:    engine.Handle(a.serviceToken),
		Limit:     engine.LimitByGrant,
		Timeout:   engine.HashTimeout,
		Body:      engine.BodyOAuth,
		Multipart: true,
		NoStore:   true,
		Doc: engine.Doc{
			Tag:     "Authentication",
			Summary: "Get a service token",
			Success: "A token for the client itself.",
			Text: "For confidential clients. They send their credentials with HTTP Basic or in the body. If the " +
				"client requests a scope that it does not have, Keystone leaves that scope out of the token.",
			Fails: []iam.Code{iam.InvalidTarget},
			Bodies: []engine.Sample{
				{
					Name:    "credentials",
					Summary: "Credentials in the body",
					Value: engine.Object{
						{"client_id", "billing"},
						{"client_secret", "ksc_5f0c9a"},
						{"scope", "read:reports"},
						{"audience", "https://reports.example"},
					},
				},
			},
			Answers: []engine.Sample{serviceAnswer},
		},
	}
}

const (
	revokedOrHidden = "The token is revoked, was not valid, or is one that the caller may not introspect."
	whoMayRevoke    = "Revokes the token in the field `token`. Revoking a refresh token also ends its session.\n\n" +
		"A token can be revoked by its user, by its client, and with a bearer token that has `admin:tokens`. " +
		"An API can revoke its callers' access tokens. Others who may introspect the token get `unauthorized_client`.\n\n"
)

func (a *API) revokeRoute() engine.Route {
	return engine.Route{
		Method:      "POST",
		Path:        engine.BasePath + "/auth/revoke",
		Handle:      engine.Handle(a.revoke),
		Auth:        engine.ClientOrBearer,
		AnyAudience: true,
		Limit:       engine.LimitAPI,
		Body:        engine.BodyOAuth,
		NoStore:     true,
		Idempotent:  true,
		Revokes:     true,
		AnyClock:    true,
		Doc: engine.Doc{
			Tag:     "Authentication",
			Summary: "Revoke a token",
			Success: revokedOrHidden,
			Text:    whoMayRevoke + clientCredentials,
			Bodies:  aboutToken,
			Answers: []engine.Sample{revokedAnswer},
			Fails:   []iam.Code{iam.UnauthorizedClient},
		},
	}
}

func (a *API) logoutRoute() engine.Route {
	return engine.Route{
		Method:        "POST",
		Path:          engine.BasePath + "/auth/logout",
		Handle:        engine.Handle(a.logout),
		Auth:          engine.Bearer,
		AnyAudience:   true,
		Limit:         engine.LimitAPI,
		Body:          engine.BodyOAuth,
		NoStore:       true,
		Idempotent:    true,
		Revokes:       true,
		AnyClock:      true,
		AfterDeadline: true,
		Doc: engine.Doc{
			Tag:     "Authentication",
			Summary: "Log out",
			Success: "The session has ended, and its tokens are revoked.",
			Text: "Ends the session that the access token belongs to. With `all_sessions`, the call ends all " +
				"sessions of the user. In that case, the token needs the scope `write:profile`, and must have " +
				"Keystone as its audience.",
			Fails: []iam.Code{iam.InsufficientScope},
			Bodies: []engine.Sample{
				{Name: "one", Summary: "This session", Value: engine.Object{}},
				{Name: "all", Summary: "All sessions", Value: engine.Object{{"all_sessions", true}}},
			},
		},
	}
}

func (a *API) oauthTokenRoute() engine.Route {
	return engine.Route{
		Method:     "POST",
		Path:       oauth.TokenPath,
		Handle:     engine.Handle(a.grant),
		Limit:      engine.LimitByGrant,
		Timeout:    engine.HashTimeout,
		Body:       engine.BodyForm,
		NoStore:    true,
		Idempotent: true,
		Standard:   true,
		AnyOrigin:  true,
		Doc: engine.Doc{
			Tag:     "OAuth 2.0",
			Summary: "Get tokens (OAuth 2.0)",
			ID:      "oauthToken",
			Success: "The tokens.",
			Text: "The token endpoint of RFC 6749, with the grants `authorization_code`, `refresh_token`, " +
				"`client_credentials`, `password`, device code (RFC 8628) and token exchange (RFC 8693). Clients " +
				"authenticate with a secret or with `private_key_jwt` (RFC 7523). If the request has a proof in " +
				"the header `DPoP`, the access token is bound to the key that signed the proof (RFC 9449).",
			Fails: []iam.Code{
				iam.AccountDisabled,
				iam.AccountLocked,
				iam.PasswordExpired,
				iam.InvalidTarget,
				iam.InvalidProof,
				iam.AuthorizationPending,
				iam.SlowDown,
				iam.AccessDenied,
				iam.ExpiredToken,
			},
			Bodies: []engine.Sample{
				{
					Name:    "password",
					Summary: "User",
					Value: engine.Object{
						{"grant_type", "password"},
						{"username", "alice"},
						{"password", "Correct-horse-7"},
						{"scope", "read:profile"},
					},
				},
				{
					Name:    "refresh_token",
					Summary: "Exchange a refresh token for new tokens",
					Value:   engine.Object{{"grant_type", "refresh_token"}, {"refresh_token", "ksr_0Zr3Nq8u"}},
				},
				{
					Name:    "authorization_code",
					Summary: "Exchange an authorization code for tokens",
					Value: engine.Object{
						{"grant_type", "authorization_code"},
						{"code", "ksa_AQAHm8k"},
						{"redirect_uri", "https://shop.example/callback"},
						{"code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"},
					},
				},
				{
					Name:    "device_code",
					Summary: "Device that is waiting for approval",
					Value: engine.Object{
						{"grant_type", oauth.GrantDeviceCode},
						{"device_code", "ksd_AQAHm8k"},
						{"client_id", "tv"},
					},
				},
				{
					Name:    "token_exchange",
					Summary: "Token exchange, for a service that calls another service on behalf of a user",
					Value: engine.Object{
						{"grant_type", oauth.GrantTokenExchange},
						{"subject_token", "eyJhbGciOiJFUzI1NiJ9.e30.c2ln"},
						{"subject_token_type", oauth.TypeAccessToken},
						{"audience", "https://stock.example"},
						{"client_id", "orders"},
						{"client_secret", "ksc_5f0c9a"},
					},
				},
				{
					Name:    "client_credentials",
					Summary: "Service",
					Value: engine.Object{
						{"grant_type", "client_credentials"},
						{"client_id", "billing"},
						{"client_secret", "ksc_5f0c9a"},
					},
				},
			},
			Answers: []engine.Sample{tokenAnswer, serviceAnswer},
		},
	}
}

func (a *API) oauthRevokeRoute() engine.Route {
	return engine.Route{
		Method:      "POST",
		Path:        "/oauth2/revoke",
		Handle:      engine.Handle(a.revoke),
		Auth:        engine.ClientOrBearer,
		AnyAudience: true,
		Limit:       engine.LimitAPI,
		Body:        engine.BodyForm,
		NoStore:     true,
		Idempotent:  true,
		Standard:    true,
		Revokes:     true,
		AnyClock:    true,
		AnyOrigin:   true,
		Doc: engine.Doc{
			Tag:     "OAuth 2.0",
			Summary: "Revoke a token (RFC 7009)",
			ID:      "oauthRevoke",
			Success: revokedOrHidden,
			Text:    whoMayRevoke + clientCredentials + " To revoke an API key, you need no credentials.",
			Bodies:  aboutToken,
			Answers: []engine.Sample{revokedAnswer},
			Fails:   []iam.Code{iam.UnauthorizedClient},
		},
	}
}

var revokedAnswer = engine.Sample{
	Name:    "answer",
	Summary: "Always the same",
	Value:   engine.Object{{"message", "Token revoked successfully"}},
}
