package openapi

import (
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// tag groups calls.
type tag struct{ name, text string }

var tags = []tag{
	{"Authentication", "Obtain, refresh, check and revoke tokens. Bodies may be JSON or forms."},
	{"OAuth 2.0", "The standard OAuth 2.0 endpoints, with form bodies and the errors of RFC 6749."},
	{"Account", "Register an account, and manage your own account."},
	{"Sessions", "List and end sessions, and sign out of browsers."},
	{"Users", "Manage users."},
	{"Clients", "Manage clients: the applications and services that get or introspect tokens."},
	{"Groups", "Manage groups, which give their members roles and access to applications."},
	{"Organizations", "Manage the companies whose people share the cluster."},
	{"Roles", "Manage roles, which give users scopes."},
	{"Scopes", "Manage scopes, which are the individual permissions."},
	{"Authorization", "Check whether a user or client has a permission, and through which roles."},
	{"Import", "Import users, roles and clients from another system in batches. No batch is ever lost or applied twice."},
	{"Audit", "The audit log. Its events are chained by hashes, so that any change can be detected."},
	{"Keys", "The keys that sign tokens."},
	{"SSH", "Public keys and certificates for Linux hosts."},
	{"Identity providers", "Other services with which people can sign in, such as Google and Microsoft."},
	{"Webhooks", "Webhooks, to which Keystone sends the events of the audit log."},
	{"Sites", "Manage sites: remote clusters that get their users from this cluster, and can sign people in even without a connection to this cluster."},
	{"Center", "Manage a remote site's link to the center (your main cluster). Send these calls to the remote site. " +
		"They import users and applications from the center, create status reports for the center, and block users at the site."},
	{"Cluster", "The cluster's nodes, settings and statistics."},
	{"Platform", "Endpoints for monitoring and other tools."},
}

const aboutTheAPI = "Sign in users and clients, and let services check tokens.\n\n" +
	"**Paths** work with and without a trailing slash, and every GET path also supports HEAD. **Bodies** are JSON in UTF-8. " +
	"They are limited to 32 KiB for token requests, 128 KiB for account requests, 1 MiB for administration and " +
	"32 MiB for imports.\n" +
	"Calls under `/api/v1/auth` also accept forms, and calls under `/oauth2` accept only forms. Unknown fields are refused, " +
	"except by the\n" +
	"token endpoints, which ignore them.\n\n" +
	"**Dry runs**: only calls whose body lists `dry_run` have one. Under `/api/v1/admin` and `/api/v1/users`, " +
	"a change gets a 422 if `dry_run` is true anywhere else, in the query or the body.\n\n" +
	"**Errors** all have the same format, also for unknown paths (404) and wrong methods (405, with `Allow`). `error` is a code " +
	"for programs,\n" +
	"and never changes its meaning. `error_description` is for people.\n\n" +
	"**Credentials**: send an access token in `Authorization: Bearer`. Clients send `client_id` and `client_secret` by HTTP Basic " +
	"or in\n" +
	"the body. If both have them, they must match. The scope `admin:NAME` includes `read:NAME` and `write:NAME`.\n\n" +
	"**Headers**: every response has an `X-Request-ID`. You can send your own, with at most 64 letters, digits, dots, hyphens and\n" +
	"underscores. Otherwise Keystone uses the trace ID of a valid `traceparent` header.\n" +
	"`Keystone-Index` is a position in the cluster's log: the response includes all changes up to that position. If a call " +
	"has a rate limit,\n" +
	"`X-RateLimit-*` shows how much is left. Single resources have an `ETag`, and a change with an outdated `If-Match` gets a " +
	"412. If a POST\n" +
	"accepts an `Idempotency-Key`, you can repeat it with the same key within ten minutes, on any node, and get the first result " +
	"again.\n"

// scopeTexts are the scopes that calls need.
var scopeTexts = map[string]string{
	iam.ScopeAdminUsers: "Manage users", iam.ScopeAdminClients: "Manage clients", iam.ScopeAdminRoles: "Manage roles",
	iam.ScopeAdminScopes: "Manage scopes", iam.ScopeAdminTokens: "Introspect and revoke other users' and clients' tokens",
	iam.ScopeAdminPermissions: "Check the permissions of other users and clients", iam.ScopeAdminAudit: "Read the audit log", iam.ScopeAdminKeys: "Manage signing keys",
	iam.ScopeAdminCluster: "See and manage the cluster", iam.ScopeAdminImport: "Import users, roles and clients from another system", iam.ScopeAdminBackup: "Back up and export all data",
	iam.ScopeReadProfile: "Read your own profile", iam.ScopeWriteProfile: "Change your own profile",
}

// securitySchemes returns the ways to authenticate. The schemes bearer and oauth2 use the same token, but OpenAPI has
// scopes only for oauth2, and viewers can log in with it.
func securitySchemes(permissions []string) engine.Object {
	scopes := engine.Object{}
	for _, name := range permissions {
		scopes = append(scopes, engine.Member{name, scopeTexts[name]})
	}

	flow := engine.Object{{"tokenUrl", "/oauth2/token"}, {"refreshUrl", "/oauth2/token"}, {"scopes", scopes}}
	return engine.Object{
		{"bearer", engine.Object{
			{"type", "http"},
			{"scheme", "bearer"},
			{"bearerFormat", "JWT"},
			{"description", "An access token of a person, or a service token of a client, in the Authorization header."},
		}},
		{"oauth2", engine.Object{
			{"type", "oauth2"},
			{"description", "An access token from the standard OAuth token endpoint. Each call lists the scope that it needs. " +
				"A person can leave `client_id` and `client_secret` empty."},
			{"flows", engine.Object{{"password", flow}, {"clientCredentials", flow}}},
		}},
		{"clientBasic", engine.Object{
			{"type", "http"},
			{"scheme", "basic"},
			{"description", "`client_id` and `client_secret` of a client (RFC 6749 §2.3.1). They may be sent in the body instead."},
		}},
		{"metricsToken", engine.Object{
			{"type", "http"},
			{"scheme", "bearer"},
			{"description", "The value of the setting `KEYSTONE_METRICS_TOKEN`, if it is set. This token works only for `/metrics` and `/health/attention`."},
		}},
	}
}

var sharedParameters = map[string]engine.Object{
	"page":     {{"name", "page"}, {"in", "query"}, {"description", "Page number, starting at 1."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}, {"default", 1}}}},
	"per_page": {{"name", "per_page"}, {"in", "query"}, {"description", "Number of results on a page."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", 100}, {"default", 20}}}},
	"search":   {{"name", "search"}, {"in", "query"}, {"description", "Only results that contain these words, in any order, ignoring case and accents. `%` and `_` are not wildcards."}, {"schema", engine.Object{{"type", "string"}}}},
	"cursor":   {{"name", "cursor"}, {"in", "query"}, {"description", "The `next_cursor` of the previous page. No result is skipped or repeated, even if the list changes in the meantime. If you send a cursor, the parameter `page` is ignored."}, {"schema", engine.Object{{"type", "string"}, {"maxLength", engine.MaxCursor}}}},
	"IdempotencyKey": {
		{"name", "Idempotency-Key"},
		{"in", "header"},
		{"description", "If you repeat the request with the same key and body within ten minutes, the change is made only once."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", "b1f7c0de-retry-1"},
	},
	"Consistency": {
		{"name", engine.HeaderConsistency},
		{"in", "header"},
		{"description", "How current the response must be. By default, it reflects all completed revocations, but may miss other recent changes.\n\n" +
			"Send `strict` to see every change that completed before this call.\n\n" +
			"If you authenticate with client credentials, you can also accept older data. Send `bounded; ms=N` for data up to N milliseconds old, or `local` for data of any age. " +
			"A response that may be outdated has the header `Keystone-Staleness-Ms`."},
		{"schema", engine.Object{{"type", "string"}, {"pattern", `^\s*([Ss]trict|[Ll]ocal|[Bb]ounded\s*;\s*ms=[0-9]{1,7})\s*$`}}},
		{"example", "bounded; ms=500"},
	},
	"Strict": {
		{"name", engine.HeaderConsistency},
		{"in", "header"},
		{"description", "Send `strict` to make sure that the response reflects every change that completed before this call. " +
			"Without this header, the response may miss very recent changes. It always reflects completed revocations."},
		{"schema", engine.Object{{"type", "string"}, {"pattern", `^\s*[Ss]trict\s*$`}}},
		{"example", "strict"},
	},
	"IfMatch": {
		{"name", "If-Match"},
		{"in", "header"},
		{"description", "The `ETag` of the version that you have read. If the resource has changed since then, Keystone refuses the request with status 412."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", `"` + engine.SampleID + `-2s"`},
	},
	"IfNoneMatch": {
		{"name", "If-None-Match"},
		{"in", "header"},
		{"description", "The `ETag` of an earlier response. If nothing has changed, the response is 304 and has no body."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", `"` + engine.SampleID + `"`},
	},
}

var sharedHeaders = map[string]engine.Object{
	"X-Request-ID":         {{"description", "The ID of the request, for finding it in the server's log."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"Keystone-Index":       {{"description", "A position in the cluster's log. The response reflects all changes up to this position, including any change that this request made."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 1042}},
	engine.HeaderStaleness: {{"description", "The response is at most this many milliseconds out of date. The header is absent if the response is current."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}}}, {"example", 120}},
	engine.HeaderFeedAge: {{"description", "Only at a site: the age in seconds of the site's copy of the data from " +
		"your main cluster."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 3600}},
	"X-RateLimit-Limit":       {{"description", "The number of requests allowed in the current window, if the call has a rate limit."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 100}},
	"X-RateLimit-Remaining":   {{"description", "The number of requests left in the current window."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 99}},
	"X-RateLimit-Reset":       {{"description", "When the full limit will be available again if you send no more requests, in seconds since 1970."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", engine.SampleTime.Unix()}},
	"X-Accel-Buffering":       {{"description", "Always `no`, which tells nginx to pass events on without buffering."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "no"}},
	"X-Auth-Subject":          {{"description", "The `sub` of the token."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"X-Auth-Type":             {{"description", "`access` for a person's token, or `service` for a client's own token."}, {"schema", engine.Object{{"type", "string"}, {"enum", []string{"access", "service"}}}}, {"example", "access"}},
	"X-Auth-Client-Id":        {{"description", "The client that the token was issued to, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "billing"}},
	"X-Auth-Username-Encoded": {{"description", "The person's username, percent-encoded."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "zo%C3%AB"}},
	"X-Auth-Username":         {{"description", "The person's username, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "alice"}},
	"X-Auth-Scope":            {{"description", "The scopes of the token, separated by spaces."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "read:profile write:profile"}},
	"X-Auth-Roles":            {{"description", "The person's roles, separated by spaces, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "user"}},
	"X-Auth-Robot":            {{"description", "`true` for a robot's API key, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "true"}},
	"X-Auth-Org-Id":           {{"description", "The ID of the person's organization, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"X-Auth-Key-Id":           {{"description", "The ID of the caller's API key, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"X-Auth-Org-Name":         {{"description", "The name of the person's organization, or empty."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "acme"}},
	"Retry-After":             {{"description", "Seconds to wait before trying again."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}}}, {"example", 12}},
	"ETag":                    {{"description", "The version of the resource. Send this value in `If-Match` or `If-None-Match`."}, {"schema", engine.Object{{"type", "string"}}}, {"example", `"` + engine.SampleID + `-2s"`}},
	"WWW-Authenticate":        {{"description", "On a 401, the accepted kinds of credentials. On a 403, the missing scope."}, {"schema", engine.Object{{"type", "string"}}}, {"example", `Bearer realm="keystone"`}},
}
