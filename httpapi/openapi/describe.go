package openapi

import (
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// tag groups calls.
type tag struct{ name, text string }

var tags = []tag{
	{"Authentication", "Obtain, refresh, check and revoke tokens. Bodies may be JSON or forms."},
	{"OAuth 2.0", "The same under standard names, with forms and the errors of RFC 6749."},
	{"Account", "Register, and what a person may do with the own account."},
	{"Sessions", "The own logins."},
	{"Users", "Administration of people."},
	{"Clients", "Administration of programs that obtain or introspect tokens."},
	{"Groups", "Administration of groups, through which people hold roles and get access to applications."},
	{"Roles", "Administration of roles, through which people hold scopes."},
	{"Scopes", "Administration of scopes, the permissions themselves."},
	{"Authorization", "May somebody do something, and through which roles?"},
	{"Import", "Bring in users, roles and clients of another system, in batches that no crash can lose or double."},
	{"Audit", "What happened, in a chain in which nothing can be changed unseen."},
	{"Keys", "The keys that sign tokens."},
	{"SSH", "Public keys and certificates for Linux hosts."},
	{"Identity providers", "Other services with which people can sign in, such as Google and Microsoft."},
	{"Webhooks", "Addresses that Keystone sends the events of the audit log to."},
	{"Sites", "Clusters that follow a feed of this one, and sign people in without a link."},
	{"Center", "For a site: its feed, its reports, and what it decides by itself."},
	{"Cluster", "The nodes, and how much there is of everything."},
	{"Platform", "For monitors and tools."},
}

const aboutTheAPI = `Log users and clients in, and tell services whether a token is good.

**Paths** work with and without a slash at the end; what can be read with GET can be asked for with HEAD. **Bodies** are JSON in
UTF-8, at most 1 MiB; the calls under ` + "`/api/v1/auth`" + ` take forms as well, those under ` + "`/oauth2`" + ` forms alone. Members that a
call does not know are refused, except by the token endpoints, which pass over them.

**Errors** all have one shape, on unknown paths (404) and for wrong methods (405, with ` + "`Allow`" + `) too. ` + "`error`" + ` is for programs
and never changes its meaning, ` + "`error_description`" + ` is for people.

**Credentials**: an access token in ` + "`Authorization: Bearer`" + `. Clients present ` + "`client_id` and `client_secret`" + ` by HTTP Basic or in
the body, never both. ` + "`admin:x` implies `read:x` and `write:x`" + `.

**Headers**: every answer has an ` + "`X-Request-ID`" + `, which is the caller's where it sent one of at most 64 letters, digits, dots,
hyphens and underscores, and a ` + "`Keystone-Index`" + `, the log index that the answer reflects at least. Where a call has a limit,
` + "`X-RateLimit-*`" + ` say what is left of it. Single resources have an ` + "`ETag`" + `; a change with a stale ` + "`If-Match`" + ` is a 412. A POST that takes
an ` + "`Idempotency-Key`" + ` can be sent again under it within ten minutes, to any node, and gets the outcome of the first.
`

// scopeTexts are the scopes that calls need.
var scopeTexts = map[string]string{
	iam.ScopeAdminUsers: "Manage users", iam.ScopeAdminClients: "Manage clients", iam.ScopeAdminRoles: "Manage roles",
	iam.ScopeAdminScopes: "Manage scopes", iam.ScopeAdminTokens: "Introspect and revoke other users' and clients' tokens",
	iam.ScopeAdminPermissions: "Check the permissions of other users and clients", iam.ScopeAdminAudit: "Read the audit log", iam.ScopeAdminKeys: "Manage signing keys",
	iam.ScopeAdminCluster: "See and manage the cluster", iam.ScopeAdminImport: "Import users, roles and clients from another system", iam.ScopeAdminBackup: "Back up and export all data",
	iam.ScopeReadProfile: "Read one's own profile", iam.ScopeWriteProfile: "Change one's own profile",
}

// securitySchemes are the ways to say who calls. The token of the first and of the second is the same:
// OpenAPI knows scopes for the second alone, and viewers can log in by it.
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
			{"description", "The same token, obtained from the standard token endpoint. The scope that a call needs is named beside it."},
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
			{"description", "The token for the metrics alone, where `KEYSTONE_METRICS_TOKEN` sets one."},
		}},
	}
}

var sharedParameters = map[string]engine.Object{
	"page":     {{"name", "page"}, {"in", "query"}, {"description", "Which page, from 1."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}, {"default", 1}}}},
	"per_page": {{"name", "per_page"}, {"in", "query"}, {"description", "How many on a page."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", 100}, {"default", 20}}}},
	"search":   {{"name", "search"}, {"in", "query"}, {"description", "Only what holds this text, in any letter case. `%` and `_` are ordinary letters."}, {"schema", engine.Object{{"type", "string"}}}},
	"cursor":   {{"name", "cursor"}, {"in", "query"}, {"description", "The `next_cursor` of the page before: goes on after it without skipping or repeating, however the list changes meanwhile. `page` is not looked at then."}, {"schema", engine.Object{{"type", "string"}, {"maxLength", engine.MaxCursor}}}},
	"IdempotencyKey": {
		{"name", "Idempotency-Key"},
		{"in", "header"},
		{"description", "Under the same key and with the same body the call is made once in ten minutes, however often it is sent."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", "b1f7c0de-retry-1"},
	},
	"Consistency": {
		{"name", engine.HeaderConsistency},
		{"in", "header"},
		{"description", "How true the answer has to be: `strict` reflects every change that was acknowledged before the call; `bounded; ms=` may be so many milliseconds late; `local` may be however late. Absent: whatever was taken away before the call is gone. Late answers are for callers with client credentials alone, and are marked by `Keystone-Staleness-Ms`."},
		{"schema", engine.Object{{"type", "string"}, {"pattern", `^\s*([Ss]trict|[Ll]ocal|[Bb]ounded\s*;\s*ms=[0-9]{1,7})\s*$`}}},
		{"example", "bounded; ms=500"},
	},
	"Strict": {
		{"name", engine.HeaderConsistency},
		{"in", "header"},
		{"description", "`strict`: the answer reflects every change that was acknowledged before the call. Absent: whatever was taken away before the call is gone."},
		{"schema", engine.Object{{"type", "string"}, {"pattern", `^\s*[Ss]trict\s*$`}}},
		{"example", "strict"},
	},
	"IfMatch": {
		{"name", "If-Match"},
		{"in", "header"},
		{"description", "The `ETag` of the version that the caller has seen. If it is not the present one, nothing is changed and the answer is 412."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", `"` + engine.SampleID + `-2s"`},
	},
	"IfNoneMatch": {
		{"name", "If-None-Match"},
		{"in", "header"},
		{"description", "The `ETag` of an earlier answer. If it would be the same again, the answer is 304 and empty."},
		{"schema", engine.Object{{"type", "string"}}},
		{"example", `"` + engine.SampleID + `"`},
	},
}

var sharedHeaders = map[string]engine.Object{
	"X-Request-ID":            {{"description", "Finds the request in the server's log."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"Keystone-Index":          {{"description", "The log index that the answer reflects at least. The one to a change reflects the change."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 1042}},
	engine.HeaderStaleness:    {{"description", "The answer is so many milliseconds late at most. Absent: it is not."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}}}, {"example", 120}},
	engine.HeaderFeedAge:      {{"description", "Only at a site: the center made the feed that is applied so many seconds ago."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 3600}},
	"X-RateLimit-Limit":       {{"description", "How many requests are admitted in the window, where the call has a limit."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 100}},
	"X-RateLimit-Remaining":   {{"description", "How many are left."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", 99}},
	"X-RateLimit-Reset":       {{"description", "When the next one is free again, in seconds since 1970."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 0}}}, {"example", engine.SampleTime.Unix()}},
	"X-Accel-Buffering":       {{"description", "`no`: tells nginx to pass events on at once."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "no"}},
	"X-Auth-Subject":          {{"description", "The `sub` of the token."}, {"schema", engine.Object{{"type", "string"}}}, {"example", engine.SampleID}},
	"X-Auth-Type":             {{"description", "`access`: a person's token, `service`: a client's own."}, {"schema", engine.Object{{"type", "string"}, {"enum", []string{"access", "service"}}}}, {"example", "access"}},
	"X-Auth-Client-Id":        {{"description", "The client that the token was issued to, or nothing."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "billing"}},
	"X-Auth-Username-Encoded": {{"description", "The username, percent-encoded like the claims."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "zo%C3%AB"}},
	"X-Auth-Username":         {{"description", "The person's name, or nothing."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "alice"}},
	"X-Auth-Scope":            {{"description", "The scopes of the token, with spaces between."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "read:profile write:profile"}},
	"X-Auth-Roles":            {{"description", "The person's roles, with spaces between, or nothing."}, {"schema", engine.Object{{"type", "string"}}}, {"example", "user"}},
	"Retry-After":             {{"description", "Seconds after which trying again may help."}, {"schema", engine.Object{{"type", "integer"}, {"minimum", 1}}}, {"example", 12}},
	"ETag":                    {{"description", "The version of the resource, for `If-Match` and caches."}, {"schema", engine.Object{{"type", "string"}}}, {"example", `"` + engine.SampleID + `-2s"`}},
	"WWW-Authenticate":        {{"description", "Which credentials are taken, on every 401; which scope is missing, on a 403."}, {"schema", engine.Object{{"type", "string"}}}, {"example", `Bearer realm="keystone"`}},
}
