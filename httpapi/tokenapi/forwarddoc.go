package tokenapi

import (
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// verifyDoc describes forward authentication in the OpenAPI document.
func verifyDoc() engine.Doc {
	return engine.Doc{
		Tag:     "Authentication",
		Summary: "Tell a reverse proxy whether to allow a request",
		Success: "The request is allowed. The response headers identify the user.",
		Text: "Use this endpoint with `auth_request` in nginx, `forward_auth` in Caddy, `ForwardAuth` in Traefik " +
			"or `ext_authz` in Envoy. Have the proxy send the Authorization header of each request. Some " +
			"proxies append the visitor's path and keep the visitor's method, so Keystone also accepts any " +
			"path below this endpoint, with any method.\n\n" +
			"Keystone identifies the caller in the response body and in these headers: `X-Auth-Subject`, " +
			"`X-Auth-Type`, `X-Auth-Client-Id`, `X-Auth-Username` in UTF-8, `X-Auth-Username-Encoded` with " +
			"percent-encoding, `X-Auth-Scope`, `X-Auth-Roles`, `X-Auth-Org-Id` and `X-Auth-Org-Name`. " +
			"`X-Auth-Robot` is `true` for a robot's API key. " +
			"`X-Auth-Key-Id` has the ID of the caller's API key. " +
			"Each custom claim of the protected application is in a header `X-Auth-Claim-NAME`, percent-encoded.\n\n" +
			"If the application is an API, its `routes` say which scope each method and path needs. Keystone then " +
			"accepts no cookie and never redirects. The header `X-Auth-Claims` has all of the API's claims as JSON. " +
			"A request without an Authorization header can have an API key in `X-API-Key` or `apikey`.\n\n" +
			"If a header has no room for all values, its last value is `(truncated)`.\n\n" +
			"The response has no body if the proxy would not read it, so that the proxy can keep its connection: " +
			"with `mode=check`, and for a success with `mode=forward`. Without a mode, a success has no body if " +
			"`X-Forwarded-Host` names a website of the application. A refusal then has a body only if the proxy " +
			"sends `X-Forwarded-Uri`.\n\n" +
			"Visitors can't forge the X-Auth headers. If a request already contains one of them, its value must " +
			"match Keystone's own, or Keystone answers 403. Keystone also refuses lookalike names such as " +
			"`X_Auth_Roles`.\n\n" +
			"Browsers can use a cookie instead of a token. For that, give the application a redirect URI such " +
			"as `https://HOST/.keystone/callback`. HOST must match the header `X-Forwarded-Host`. If the proxy " +
			"sends `X-Forwarded-Uri`, a browser without the cookie is redirected to sign in.\n\n" +
			"To make paths public, list them in the application's field `open_paths`. Keystone allows requests " +
			"for these paths without identifying the caller. Public paths work only if the proxy sends the " +
			"query parameter `mode`, such as `mode=forward`.",
		Query: verifyParameters(),
		Headers: []string{
			"X-Auth-Subject", "X-Auth-Type", "X-Auth-Client-Id", "X-Auth-Username", "X-Auth-Username-Encoded",
			"X-Auth-Scope", "X-Auth-Roles", "X-Auth-Org-Id", "X-Auth-Org-Name", "X-Auth-Robot", "X-Auth-Key-Id",
		},
		Fails: []iam.Code{iam.InsufficientScope, iam.Forbidden, iam.RateLimitExceeded, iam.InvalidRequest},
	}
}

func verifyParameters() []engine.Parameter {
	text := engine.Object{{"type", "string"}}
	return []engine.Parameter{
		{
			Name:   "scope",
			Schema: text,
			Text:   "Scopes that the token needs, separated by spaces. `admin:x` implies `read:x` and `write:x`.",
		},
		{
			Name:   "audience",
			Schema: text,
			Text: "The audience that the token must have, which names the service behind the proxy. Tokens of " +
				"third-party applications, which somebody else runs, need this parameter or `application`, because " +
				"they could be meant for another service. If it is an API's audience, that API's rules apply.",
		},
		{
			Name:   "application",
			Schema: text,
			Text: "The `client_id` of the application behind the proxy. Keystone applies this application's access " +
				"rules, second-factor requirement and claims. You can also send the value in the header " +
				"`X-Required-Application`.\n\n" +
				"A token that was issued to another client needs this `client_id` in its audience. API keys, tokens " +
				"without a client and tokens of `keystone login` don't.\n\n" +
				"If you name no application, Keystone checks whether the query parameter `audience` is the " +
				"`client_id` of an application with access rules. If so, Keystone uses that application. " +
				"Otherwise, it uses the application that the token was issued to, if that application has custom " +
				"claims.",
		},
		{
			Name:   "mode",
			Schema: text,
			Text: "Tells Keystone how the proxy will use the response:\n\n" +
				"- `forward`: when Keystone denies a request, the proxy passes Keystone's response on to the " +
				"browser.\n" +
				"- `check`: the proxy uses the response only to allow or deny the request.\n" +
				"- `explain`: a request with `check` was denied, and the proxy now asks for a response to show in " +
				"the browser.\n\n" +
				"With this parameter, Keystone trusts the proxy's `X-Forwarded` headers. So the proxy must " +
				"overwrite `X-Forwarded-Host`, `X-Forwarded-Uri`, `X-Forwarded-Method` and `X-Forwarded-Proto`.\n\n" +
				"An API with `routes` refuses every check without this parameter. A proxy that appends the caller's " +
				"path and keeps the method can send the header `Keystone-Mode: append` instead.\n\n" +
				"Without this parameter, visitors must sign in even on the application's public paths (the field " +
				"`open_paths`). And if the application has several hosts, a sign-in covers only the host where it " +
				"began.\n\n" +
				"The command `keystone proxy config` writes a proxy configuration that sets this parameter for you.",
		},
		{
			Name:   "header_kib",
			Schema: engine.Object{{"type", "integer"}, {"minimum", 3}, {"maximum", 16}},
			Text: "How many KiB the proxy and the website accept in each identity header. The default is 3. " +
				"A proxy that sends no query can use the header `Keystone-Header-KiB`.",
		},
		{
			Name:   "server",
			Schema: text,
			Text: "Send `shared` if the website's server also runs an API. Keystone then refuses a path that begins " +
				"with two slashes, and headers such as `X-Original-URL`. It always refuses a path with the segment `..`.",
		},
		{
			Name:   "tokens",
			Schema: text,
			Text: "Send `ignore` if the website uses the Authorization header for its own tokens. Keystone then " +
				"treats that header as absent, even if it holds a Keystone token, so visitors need the website's " +
				"cookie. This works only together with the query parameter `application`.",
		},
	}
}
