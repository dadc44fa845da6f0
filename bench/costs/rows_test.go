//go:build clusters

package costs_test

import "slices"

// subjects are what a path names in a collection, for a GET and for other methods.
var subjects = map[string]struct{ read, changed string }{
	"/admin/users":   {"$ada", "$person"},
	"/admin/groups":  {"$team", "$team"},
	"/admin/roles":   {"role-1", "role-1"},
	"/admin/clients": {"app-1", "app-1"},
	"/admin/sites":   {"ship", "ship"},

	"/scim/v2/Users":         {"$ada_id", "$person_id"},
	"/scim/v2/Groups":        {"$team_id", "$team_id"},
	"/scim/v2/ResourceTypes": {read: "User"},
	"/scim/v2/Schemas":       {read: "urn:ietf:params:scim:schemas:core:2.0:User"},
}

// writtenRows are the rows that the route table does not give: changes, and reads with a query or a large subject.
var writtenRows = slices.Concat(tokenRows, ownRows, userRows, accessRows, previewRows, clusterRows, scimRows)

const (
	described   = `{"description":"Changed $n"}`
	renamed     = `{"last_name":"Changed $n"}`
	passwordOf  = `{"username":"$newcomer","password":"$password"}`
	newPassword = `"new_password":"Other-zebra-$n-moor"`
	newAPIKey   = `{"name":"Key $n","expires_in_days":30}`

	authorization = "client_id=shop&response_type=code&scope=openid&redirect_uri=https://shop.example/callback" +
		"&code_challenge_method=S256&code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

var tokenRows = []row{
	{route: "POST /auth/token", body: passwordOf},
	{route: "POST /auth/refresh", after: "POST /auth/token", body: `{"refresh_token":"${made.refresh_token}"}`},
	{route: "POST /auth/service-token", as: shop, body: `{}`},
	{route: "POST /auth/revoke", as: newcomer, body: `{"token":"$newcomer_token"}`},
	{route: "POST /auth/logout", as: newcomer, body: `{}`},
	{route: "POST /auth/introspect", body: `{"token":"$ada_token"}`},
	{route: "POST /auth/introspect-batch", body: `{"tokens":["$ada_token","$admin_token"]}`},
	{route: "GET /auth/verify", as: ada},
	{route: "GET /auth/revocations", as: shop},
	{route: "POST /authz/check", as: admin, body: `{"subject":"$ada_id","scope":"read:profile"}`},
	{route: "POST /authz/check-bulk", as: admin, body: `{"checks":[{"subject":"$ada_id","scope":"read:profile"}]}`},
	{route: "POST /oauth2/token", as: shop, body: "grant_type=client_credentials"},
	{route: "POST /oauth2/revoke", as: shop, after: "POST /oauth2/token", body: "token=${made.access_token}"},
	{route: "POST /oauth2/introspect", body: "token=$ada_token"},
	{route: "POST /oauth2/par", as: shop, body: authorization},
	{route: "GET /oauth2/authorize", query: "$authorization"},
	{route: "POST /oauth2/authorize", body: authorization},
	{route: "GET /oauth2/userinfo", as: "$openid_token"},
	{route: "POST /oauth2/userinfo", as: "$openid_token"},
	{route: "GET /login", as: nobody},
	{route: "POST /login", as: nobody, body: "username=$newcomer&password=$password"},
}

var ownRows = []row{
	{route: "POST /users/register", body: `{"username":"new-$n","email":"new-$n@example.org","password":"$password"}`},
	{route: "PUT /users/profile", body: renamed},
	{route: "PATCH /users/profile", body: renamed},
	{route: "PUT /users/me", body: renamed},
	{route: "PATCH /users/me", body: renamed},
	{route: "POST /users/change-password", as: newcomer, body: `{"current_password":"$password",` + newPassword + `}`},
	{route: "DELETE /sessions", as: newcomer},
	{route: "POST /factors/totp", as: newcomer},
	{route: "POST /factors/passkeys/options", as: newcomer},
	{route: "POST /api-keys", as: newcomer, body: newAPIKey},
	{route: "POST /api-keys/{key_id}/rotate", as: newcomer, body: `{}`},
	{route: "DELETE /api-keys/{key_id}", as: newcomer},
}

var userRows = []row{
	{route: "GET /admin/users"},
	{route: "GET /admin/users", query: "per_page=100&page=5"},
	{route: "GET /admin/users", query: "search=last12"},
	{route: "GET /admin/users", query: "sort=username,asc"},
	{route: "GET /admin/users", query: "group=Staff"},
	{route: "GET /admin/users", query: "role=user"},
	{route: "GET /admin/users", query: "is_active=true"},
	{route: "GET /admin/users", query: "has_access=false"},
	{route: "GET /admin/users", query: "has_second_factor=false"},
	{route: "GET /admin/sessions"},
	{route: "GET /admin/sessions", query: "search=$ada"},
	{route: "GET /admin/sessions", query: "client_id=app-1"},
	{route: "GET /admin/audit"},
	{route: "GET /admin/audit", query: "actor=$ada_id"},
	{route: "GET /admin/audit", query: "target=$ada_id"},
	{route: "GET /admin/audit", query: "client_id=app-1"},
	{route: "GET /admin/audit", query: "type=role.created"},
	{route: "GET /admin/audit", query: "result=refused"},
	{route: "POST /admin/users", body: `{"username":"hired-$n","password":"$password"}`},
	{route: "PUT /admin/users/{id}", body: `{"username":"$person","last_name":"Changed $n"}`},
	{route: "PATCH /admin/users/{id}", body: renamed},
	{route: "PATCH /admin/users/{id}", note: "disable", body: `{"is_active":false}`},
	{route: "PATCH /admin/users/{id}/posix", body: `{"posix_name":"unix$n"}`},
	{route: "PUT /admin/users/{id}/roles", body: `{"roles":["user","role-2"]}`},
	{route: "POST /admin/users/{id}/lock"},
	{route: "POST /admin/users/{id}/unlock", after: "POST /admin/users/{id}/lock"},
	{route: "POST /admin/users/{id}/lock-down"},
	{route: "POST /admin/users/{id}/recover", after: "POST /admin/users/{id}/lock-down", body: `{}`},
	{route: "POST /admin/users/{id}/reset-password", body: `{` + newPassword + `}`},
	{route: "POST /admin/users/{id}/lost-device", body: `{"on_device":["password"]}`},
	{route: "POST /admin/users/{id}/offboard"},
	{route: "POST /admin/users/{id}/setup-link", body: `{}`},
	{route: "DELETE /admin/users/{id}/setup-link", after: "POST /admin/users/{id}/setup-link"},
	{route: "POST /admin/users/{id}/api-keys", body: newAPIKey},
	{route: "POST /admin/users/{id}/api-keys/{key_id}/rotate", body: `{}`},
	{route: "POST /admin/users/{id}/device-passwords", body: `{"name":"Phone","client_id":"nas"}`},
}

var accessRows = []row{
	{route: "GET /admin/groups/{id}"},
	{route: "GET /admin/groups/{id}", id: "Staff"},
	{route: "GET /admin/groups/{id}/members"},
	{route: "GET /admin/groups/{id}/members", id: "Staff"},
	{route: "GET /admin/roles/{id}"},
	{route: "GET /admin/roles/{id}", id: "user"},
	{route: "GET /admin/clients/{id}/access"},
	{route: "GET /admin/clients/{id}/access", id: "shop"},
	{route: "GET /admin/clients/{id}/access/export"},
	{route: "GET /admin/clients/{id}/access/export", id: "shop"},
	{route: "GET /admin/access/report", query: "scope=read:profile"},
	{route: "GET /admin/access/report/export", query: "group=Staff"},
	{route: "GET /admin/api-keys"},
	{route: "GET /admin/clients/{id}/access/explain", query: "user=$ada"},
	{route: "GET /admin/clients/{id}/ldap", id: "nas"},
	{route: "GET /admin/clients/{id}/linux", id: "servers"},
	{route: "GET /admin/proxy-config", query: "proxy=nginx"},
	{route: "POST /admin/groups", body: `{"name":"Group $n"}`},
	{route: "PATCH /admin/groups/{id}", body: described},
	{route: "PATCH /admin/groups/{id}", id: "Staff", body: described},
	{route: "PATCH /admin/groups/{id}/members", body: `{"add":["$person"]}`},
	{route: "PATCH /admin/groups/{id}/members", id: "Staff", body: `{"remove":["$person"]}`},
	{route: "POST /admin/roles", body: `{"name":"new-role-$n"}`},
	{route: "PUT /admin/roles/{id}", body: `{"name":"role-1","description":"Changed $n"}`},
	{route: "PATCH /admin/roles/{id}", body: described},
	{route: "POST /admin/scopes", body: `{"name":"read:thing$n"}`},
	{route: "PUT /admin/scopes/{id}", body: `{"name":"read:thing$n","description":"Changed"}`},
	{route: "PATCH /admin/scopes/{id}", body: described},
	{route: "POST /admin/clients", body: `{"client_id":"client-$n","name":"Client $n"}`},
	{route: "PUT /admin/clients/{id}", id: newOne, body: `{"name":"Changed $n"}`},
	{route: "PATCH /admin/clients/{id}", body: described},
	{route: "POST /admin/clients/{id}/lock-down", id: newOne},
	{route: "POST /admin/clients/{id}/rotate-secret", body: `{}`},
	{route: "POST /admin/clients/{id}/api-keys", body: newAPIKey},
	{route: "POST /admin/clients/{id}/api-keys/{key_id}/rotate", body: `{}`},
	{route: "PUT /admin/clients/{id}/look", body: `{"color":"#284ea7"}`},
	{route: "POST /admin/organizations", body: `{"name":"customer-$n"}`},
	{route: "PATCH /admin/organizations/{id}", body: `{"title":"Changed $n"}`},
	{route: "POST /admin/invitations", body: `{"groups":["$team"]}`},
	{route: "POST /admin/tokens/explain", body: `{"token":"$ada_token"}`},
}

func preview(note, fields string) row {
	return row{route: "POST /admin/access/preview", note: note, body: "{" + fields + "}"}
}

var previewRows = []row{
	preview("a description", `"kind":"group","name":"$team","change":`+described),
	preview("a team loses its role", `"kind":"group","name":"$team","change":{"roles":[]}`),
	preview("close a client of Staff", `"kind":"client","name":"shop","change":{"allowed_groups":["$team"]}`),
	preview("a member leaves", `"kind":"members","name":"$team","change":{"remove":["$ada"]}`),
	preview("a role needs a factor", `"kind":"role","name":"role-1","change":{"second_factor":true}`),
	preview("disable a client", `"kind":"client","name":"app-1","change":{"is_active":false}`),
	preview("disable a user", `"kind":"user","name":"$ada","change":{"is_active":false}`),
	preview("a setting", `"kind":"settings","change":{"settings":{"KEYSTONE_PERSONAL_API_KEYS":"false"}}`),
	{route: "POST /admin/settings/preview", body: `{"settings":{"KEYSTONE_PUBLIC_URL":"https://login.example"}}`},
	{route: "POST /admin/site-preview", body: `{"site":"ship","groups":["$team"]}`},
	{route: "POST /admin/configuration", body: `{"configuration":{"roles":[{"name":"applied-$n"}]}}`},
}

var clusterRows = []row{
	{route: "PATCH /admin/settings", body: `{"settings":{"RATE_LIMIT_LOGIN":"$n/minute"}}`},
	{route: "PUT /admin/look", body: `{}`},
	{route: "POST /admin/webhooks", body: `{"title":"CRM $n","url":"$receiver","events":["role.deleted"]}`},
	{route: "PATCH /admin/webhooks/{id}", body: `{"title":"Changed $n"}`},
	{route: "POST /admin/webhooks/{id}/test"},
	{route: "POST /admin/webhooks/{id}/rotate-key"},
	{route: "PATCH /admin/sites/{id}", body: `{"max_age":1209$n}`},
	{route: "POST /admin/sites/{id}/feed"},
	{route: "POST /admin/site-profiles", body: `{"name":"ships-$n","groups":["$team"]}`},
	{route: "PATCH /admin/site-profiles/{id}", body: described},
	{route: "POST /admin/import/file", body: `{"file_name":"people.csv","content":"$csv","dry_run":true}`},
}

const (
	scimSearch = `{"schemas":["urn:ietf:params:scim:api:messages:2.0:SearchRequest"],"count":100`
	scimUser   = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],`
	scimGroup  = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],`
	scimPatch  = `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":`
)

var scimRows = []row{
	{route: "GET /scim/v2/Users"},
	{route: "GET /scim/v2/Users", query: `filter=userName eq "$ada"`},
	{route: "GET /scim/v2/Groups"},
	{route: "GET /scim/v2/Groups", query: "excludedAttributes=members"},
	{route: "GET /scim/v2/Groups", query: `attributes=id&filter=id eq "$staff_id" and members[value eq "$ada_id"]`},
	{route: "GET /scim/v2/Groups/{id}"},
	{route: "GET /scim/v2/Groups/{id}", id: "$staff_id"},
	{route: "POST /scim/v2/.search", body: scimSearch + `}`},
	{route: "POST /scim/v2/Users/.search", body: scimSearch + `}`},
	{route: "POST /scim/v2/Groups/.search", body: scimSearch + `,"excludedAttributes":["members"]}`},
	{route: "POST /scim/v2/Users", body: scimUser + `"userName":"scim-$n@example.org"}`},
	{route: "PUT /scim/v2/Users/{id}", id: newOne, body: scimUser + `"userName":"scim-$n@example.org","active":false}`},
	{route: "PATCH /scim/v2/Users/{id}", body: scimPatch + `[{"op":"replace","path":"active","value":false}]}`},
	{route: "POST /scim/v2/Groups", body: scimGroup + `"displayName":"SCIM $n"}`},
	{route: "PUT /scim/v2/Groups/{id}", id: newOne, body: scimGroup + `"displayName":"Changed $n"}`},
	{
		route: "PATCH /scim/v2/Groups/{id}",
		id:    "$staff_id",
		body:  scimPatch + `[{"op":"remove","path":"members[value eq \"$person_id\"]"}]}`,
	},
}
