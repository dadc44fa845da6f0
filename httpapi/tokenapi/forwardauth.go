package tokenapi

import (
	"context"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Forward authentication: a proxy asks for each request that it gets whether to let it through, and sends the
// Authorization header along. 200 means yes, and says by headers who it is; every other status means no.

func (a *API) verifyRoutes() []engine.Route {
	return []engine.Route{
		a.preflightRoute(),
		{
			Method: "GET", Path: engine.VerifyPath, Handle: engine.Handle(a.verify).Unless(a.verifyBrowser), Short: a.verifyShort, Auth: engine.Bearer, AnyAudience: true, Limit: engine.LimitRefused, NoStore: true, LogDebug: true,
			Doc: engine.Doc{
				Tag: "Authentication", Summary: "Tell a reverse proxy whether to allow a request", Success: "The request is allowed. The response headers identify the user.",
				Text: "Use this endpoint with `auth_request` in nginx, `forward_auth` in Caddy, `ForwardAuth` in Traefik or `ext_authz` in Envoy. " +
					"Have the proxy send the Authorization header of each request. Any path below this endpoint works too, with any method.\n\n" +
					"Keystone identifies the caller in the response body and in these headers: `X-Auth-Subject`, `X-Auth-Type`, `X-Auth-Client-Id`, " +
					"`X-Auth-Username` in UTF-8, `X-Auth-Username-Encoded` with percent-encoding, `X-Auth-Scope` and `X-Auth-Roles`. " +
					"Each custom claim of the protected application is in a header `X-Auth-Claim-NAME`, percent-encoded.\n\n" +
					"Visitors can't forge these headers. Keystone answers 403 if a visitor sends a false value in one of them, even under a spelling such as `X_Auth_Roles`.\n\n" +
					"Browsers can use a cookie instead of a token. For that, give the application a redirect URI such as `https://HOST/.keystone/callback`. " +
					"HOST must match the header `X-Forwarded-Host`. " +
					"If the proxy sends `X-Forwarded-Uri`, a browser without the cookie is redirected to sign in.\n\n" +
					"To make paths public, list them in the application's field `open_paths`. Keystone allows requests for these paths without identifying the caller. " +
					"Public paths work only if the proxy sends the query parameter `mode`, described below.",
				Query: []engine.Parameter{
					{Name: "scope", Text: "Scopes that the token needs, separated by spaces. `admin:x` implies `read:x` and `write:x`.", Schema: engine.Object{{"type", "string"}}},
					{Name: "audience", Text: "The audience that the token must have. If you leave this parameter out, Keystone refuses tokens that were issued to third-party applications.", Schema: engine.Object{{"type", "string"}}},
					{Name: "application", Text: "The `client_id` of the application behind the proxy. " +
						"Keystone applies this application's access rules, second-factor requirement and claims. " +
						"You can also send the value in the header `X-Required-Application`.\n\n" +
						"By default, Keystone uses the application named in the parameter `audience`, or else the one that the token was issued to.", Schema: engine.Object{{"type", "string"}}},
					{Name: "mode", Text: "Turns on public paths (`open_paths`) and shared sign-in across hosts. The value tells Keystone how the proxy will use the response:\n\n" +
						"- `forward`: when Keystone denies a request, the proxy passes Keystone's response on to the browser.\n" +
						"- `check`: the proxy uses the response only to allow or deny the request.\n" +
						"- `explain`: a request with `check` was denied, and the proxy now asks for a response to show in the browser.\n\n" +
						"The parameter is safe only if the proxy overwrites the headers `X-Forwarded-Host` and `X-Forwarded-Uri`. " +
						"Configurations from `keystone proxy config` already include it.", Schema: engine.Object{{"type", "string"}}},
				},
				Headers: []string{"X-Auth-Subject", "X-Auth-Type", "X-Auth-Client-Id", "X-Auth-Username", "X-Auth-Username-Encoded", "X-Auth-Scope", "X-Auth-Roles"},
				Fails:   []iam.Code{iam.InsufficientScope, iam.Forbidden, iam.RateLimitExceeded, iam.InvalidRequest},
			},
		},
	}
}

// verify answers such a proxy. All headers are there in every answer, empty if need be: a proxy that copies those it
// finds would else let pass what a client has sent under the name of a missing one.
func (a *API) verify(_ context.Context, x *engine.Exchange, _ engine.Nothing) (api.Verified, error) {
	claims := x.Caller.Claims
	if claims == nil {
		return api.Verified{}, x.NoCredentials() // the operator, whose socket no proxy should speak to
	}
	wanted := x.Query("audience")
	if wanted != "" && !slices.Contains(claims.Audience, wanted) {
		return api.Verified{}, iam.Errorf(iam.InvalidToken, "The access token is for a different audience than the one in the request.")
	}
	if client, known := a.View.Client(claims.ClientID); wanted == "" && known && client.ThirdParty {
		// Else every application that people sign in to could open the operator's own, in their name or as itself.
		return api.Verified{}, iam.Errorf(iam.InvalidToken, "Tokens of third-party applications are refused by default. To accept them, have the proxy add the query parameter audience=YOUR_SERVICE.")
	}
	for _, wanted := range requiredScopes(x) {
		if !iam.Grants(claims.Scope, wanted) {
			return api.Verified{}, iam.Errorf(iam.InsufficientScope, "The token does not have all requested scopes.")
		}
	}
	if err := a.applyAccessRules(x, wanted); err != nil {
		return api.Verified{}, err
	}
	v := api.Verified{
		Subject: claims.Subject, Type: claims.Type, ClientID: claims.ClientID, Username: claims.Username,
		Scope: iam.JoinScopes(claims.Scope), Roles: claims.Roles,
	}
	h := &x.HTTP.Response.Header
	h.Set("X-Auth-Subject", v.Subject)
	h.Set("X-Auth-Type", v.Type)
	h.Set("X-Auth-Client-Id", v.ClientID)
	h.Set("X-Auth-Username", v.Username)
	var onStack [128]byte
	h.SetBytesV("X-Auth-Username-Encoded", appendPercentEncoded(onStack[:0], v.Username))
	h.Set("X-Auth-Scope", headerList(claims.Scope))
	h.Set("X-Auth-Roles", headerList(v.Roles))
	return v, letPass(x)
}

// maxOfHeader bounds a header that is made of a list: proxies refuse an answer whose headers they have no room for.
const maxOfHeader = 3 << 10

// headerList is as many of the names as fit. Whoever needs to know about a certain scope asks for it.
func headerList(names []string) string {
	length := 0
	for i, name := range names {
		if length += len(name) + 1; length > maxOfHeader {
			return strings.Join(names[:i], " ")
		}
	}
	return strings.Join(names, " ")
}

// requiredScopes are those that a proxy asks for by the query, or by a header where it has no say in the address, as
// Envoy. All of them count, so that a client who adds one can only shut itself out.
func requiredScopes(x *engine.Exchange) (scopes []string) {
	for _, text := range x.HTTP.QueryArgs().PeekMulti("scope") {
		scopes = append(scopes, strings.Fields(string(text))...)
	}
	for _, text := range x.HTTP.Request.Header.PeekAll("X-Required-Scope") {
		scopes = append(scopes, strings.Fields(string(text))...)
	}
	return scopes
}
