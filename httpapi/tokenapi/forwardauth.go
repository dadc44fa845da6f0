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
				Text: "Use this endpoint with `auth_request` in nginx, `forward_auth` in Caddy, `ForwardAuth` in Traefik or `ext_authz` " +
					"in Envoy. The proxy forwards the Authorization header of each request. You can also call any path below this endpoint, with any method.\n\n" +
					"Keystone returns the result in the body, and " +
					"also in the headers `X-Auth-Subject`, `X-Auth-Type`, `X-Auth-Client-Id`, " +
					"`X-Auth-Username` (UTF-8), `X-Auth-Username-Encoded` (percent-encoded), `X-Auth-Scope` and `X-Auth-Roles`. These " +
					"headers are always present. The application behind the proxy is registered as a client in Keystone. " +
					"If that client has custom claims, each is in a header `X-Auth-Claim-NAME`, percent-encoded. If a request already has one of these headers with a different value, Keystone refuses the request with 403. " +
					"This also applies to other spellings of the header name, such as `X_Auth_Roles`.\n\n" +
					"Browsers can use a cookie instead of a token. For that, the client needs a redirect URI that has the host from `X-Forwarded-Host` and ends with `/.keystone/callback`. " +
					"If the proxy sends `X-Forwarded-Uri`, a browser without the cookie is redirected to sign in.\n\n" +
					"The client's field `open_paths` lists public paths. Requests for these paths need no credentials and get no identity headers. " +
					"This works only if the proxy sends the query parameter `mode`, which is described below.",
				Query: []engine.Parameter{
					{Name: "scope", Text: "Scopes that the token needs, separated by spaces. `admin:x` implies `read:x` and `write:x`.", Schema: engine.Object{{"type", "string"}}},
					{Name: "audience", Text: "The audience that the token must have. If you leave this parameter out, Keystone refuses tokens that were issued to third-party applications.", Schema: engine.Object{{"type", "string"}}},
					{Name: "application", Text: "The `client_id` of the application behind the proxy. " +
						"You can also send this value in the header `X-Required-Application`. " +
						"Keystone applies that application's access rules, second-factor requirement and claims, even if the token was issued to another client. " +
						"The default is the value of the parameter `audience`, if that is a `client_id`. Otherwise, the default is the client that the token was issued to.", Schema: engine.Object{{"type", "string"}}},
					{Name: "mode", Text: "How the proxy handles Keystone's responses. " +
						"Use `forward` if the proxy relays " +
						"Keystone's responses to the browser, including refusals and redirects. Use `check` if the proxy understands only two answers, " +
						"\"allow\" and \"deny\". Use `explain` if the proxy sends a second request after a denial, and relays the second response " +
						"to the browser.\n\n" +
						"Two features need this parameter: public paths that need no sign-in (the client's field `open_paths`), and sharing one sign-in between several hosts. " +
						"The parameter is safe only if the proxy overwrites the headers `X-Forwarded-Host` and `X-Forwarded-Uri`. The command `keystone proxy config` sets it for you.", Schema: engine.Object{{"type", "string"}}},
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
		return api.Verified{}, iam.Errorf(iam.InvalidToken, "The access token was issued to a third-party application. "+
			"To accept such a token, send the token's audience in the audience parameter.")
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
