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
					"Have the proxy send the Authorization header of each request. Some proxies append the visitor's path and keep the visitor's method, so Keystone also accepts any path below this endpoint, with any method.\n\n" +
					"Keystone identifies the caller in the response body and in these headers: `X-Auth-Subject`, `X-Auth-Type`, `X-Auth-Client-Id`, " +
					"`X-Auth-Username` in UTF-8, `X-Auth-Username-Encoded` with percent-encoding, `X-Auth-Scope` and `X-Auth-Roles`. " +
					"Each custom claim of the protected application is in a header `X-Auth-Claim-NAME`, percent-encoded.\n\n" +
					"Visitors can't forge these headers. If a request already contains one of them, its value must match Keystone's own, or Keystone answers 403. " +
					"Keystone also refuses lookalike names such as `X_Auth_Roles`.\n\n" +
					"Browsers can use a cookie instead of a token. For that, give the application a redirect URI such as `https://HOST/.keystone/callback`. " +
					"HOST must match the header `X-Forwarded-Host`. " +
					"If the proxy sends `X-Forwarded-Uri`, a browser without the cookie is redirected to sign in.\n\n" +
					"To make paths public, list them in the application's field `open_paths`. Keystone allows requests for these paths without identifying the caller. " +
					"Public paths work only if the proxy sends the query parameter `mode`, such as `mode=forward`.",
				Query: []engine.Parameter{
					{Name: "scope", Text: "Scopes that the token needs, separated by spaces. `admin:x` implies `read:x` and `write:x`.", Schema: engine.Object{{"type", "string"}}},
					{Name: "audience", Text: "The audience that the token must have, which names the service behind the proxy. " +
						"Set this parameter to accept tokens of third-party applications, which somebody else runs. " +
						"Without it, Keystone refuses their tokens, because they could be meant for another service.", Schema: engine.Object{{"type", "string"}}},
					{Name: "application", Text: "The `client_id` of the application behind the proxy. " +
						"Keystone applies this application's access rules, second-factor requirement and claims. " +
						"You can also send the value in the header `X-Required-Application`.\n\n" +
						"If you name no application, Keystone checks whether the query parameter `audience` is the `client_id` of an application with access rules. " +
						"If so, Keystone uses that application. Otherwise, it uses the application that the token was issued to, if that application has custom claims.", Schema: engine.Object{{"type", "string"}}},
					{Name: "mode", Text: "Tells Keystone how the proxy will use the response:\n\n" +
						"- `forward`: when Keystone denies a request, the proxy passes Keystone's response on to the browser.\n" +
						"- `check`: the proxy uses the response only to allow or deny the request.\n" +
						"- `explain`: a request with `check` was denied, and the proxy now asks for a response to show in the browser.\n\n" +
						"With this parameter, Keystone trusts the proxy's `X-Forwarded` headers. " +
						"So the proxy must overwrite `X-Forwarded-Host`, `X-Forwarded-Uri`, `X-Forwarded-Method` and `X-Forwarded-Proto`.\n\n" +
						"Without this parameter, visitors must sign in even on the application's public paths (the field `open_paths`). " +
						"And if the application has several hosts, a sign-in covers only the host where it began.\n\n" +
						"The command `keystone proxy config` writes a proxy configuration that sets this parameter for you.", Schema: engine.Object{{"type", "string"}}},
					{Name: "tokens", Text: "Send `ignore` if the website uses the Authorization header for its own tokens. " +
						"Keystone then treats that header as absent, even if it holds a Keystone token, so visitors need the website's cookie. " +
						"This works only together with the query parameter `application`.", Schema: engine.Object{{"type", "string"}}},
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
		return api.Verified{}, iam.Errorf(iam.InvalidToken, "The access token is not meant for this service. It lacks the audience that the reverse proxy requires.")
	}
	if client, known := a.View.Client(claims.ClientID); wanted == "" && known && client.ThirdParty {
		// Else every application that people sign in to could open the operator's own, in their name or as itself.
		return api.Verified{}, iam.Errorf(iam.InvalidToken, "The access token belongs to a third-party application, so it could be meant for another service. "+
			"To accept tokens that are meant for this service, add audience=YOUR_SERVICE to the Keystone URL that the reverse proxy calls.")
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
