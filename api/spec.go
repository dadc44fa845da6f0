package api

// ClientSpec holds the fields of a client that an administrator can set. Fields that are left out stay as they are, and null restores the
// default.
type ClientSpec struct {
	ClientID string `json:"client_id,omitzero"` // The client's ID, which cannot be changed.
	// The client's secret. You can set this field only when you create the client.
	ClientSecret string `json:"client_secret,omitzero"`
	// Sets the same defaults as `keystone client create --kind`, such as `web`, `api` or `service`. It is not stored.
	Kind string `json:"kind,omitzero"`
	PatchClientRequest
}

// ClientOptions are the optional fields of a client, shared by all requests and responses. If a PUT request leaves out one of these
// fields, the field keeps its value.
type ClientOptions struct {
	// Only people with one of these roles, or in one of the allowed_groups, can use the application. If both lists are empty, everybody
	// but outsiders can use the application.
	AllowedRoles Patch[[]string] `json:"allowed_roles,omitzero"`
	// The groups whose members can use the application, including members of nested groups. People with one of the allowed_roles can use it
	// too.
	AllowedGroups Patch[[]string] `json:"allowed_groups,omitzero"`
	// The roles and groups whose people can use the application even if they are outsiders. Unlike allowed_roles and allowed_groups,
	// this list keeps nobody else out. If a role and a group have the same name, write role/NAME or group/NAME.
	Admit Patch[[]string] `json:"admit,omitzero"`
	// The name of the organization whose directory this client is. It can't be changed.
	Organization Patch[string] `json:"organization,omitzero"`
	// Whether people need a second factor to use the application.
	SecondFactor Patch[bool] `json:"second_factor,omitzero"`
	// Additional claims that the application gets about people, keyed by the claim's name. If you send this field, it replaces all existing
	// entries.
	Claims Patch[map[string]Claim] `json:"claims,omitzero"`
	// Up to 5 Android apps in which users can sign in with their Keystone passkeys. To add an app, you need all administrative scopes.
	AndroidApps Patch[[]AndroidApp] `json:"android_apps,omitzero"`
	// Up to 5 apps for iOS and macOS in which users can sign in with their Keystone passkeys. To add an app, you need all administrative
	// scopes.
	AppleApps Patch[[]AppleApp] `json:"apple_apps,omitzero"`
	// The origins of up to 5 websites on which users can add passkeys. List only websites outside the domain in the setting
	// KEYSTONE_PASSKEY_DOMAIN. To add a website, you need all administrative scopes.
	PasskeyOrigins Patch[[]string] `json:"passkey_origins,omitzero"`
	// Whether the client's redirect and logout URIs may use http:// with any host. Anybody who can read that traffic can sign in as the
	// client's users.
	AllowInsecureRedirects Patch[bool] `json:"allow_insecure_redirects,omitzero"`
	// The paths that people can open without signing in, if the client is a website or API behind a proxy. Requests to these paths get no identity
	// headers. A path that ends with a slash includes everything below it.
	OpenPaths Patch[[]string] `json:"open_paths,omitzero"`
	// For an API behind a gateway: the scope that each method and path needs, such as "GET /trades=read:trades". A route
	// covers everything below its path, and {id} or :id matches any one segment. Leave out "=SCOPE" to accept any token for the API.
	// If the API has routes, a request that matches none is refused.
	Routes Patch[[]string] `json:"routes,omitzero"`
	// For an API: who besides your administrators may create and rotate its keys. With "people", users do that for
	// themselves. With "organizations", an organization's administrators do it for its robots. Existing keys keep working.
	SelfServiceKeys Patch[[]string] `json:"self_service_keys,omitzero"`
	// Whether the client's redirect and logout URIs may end with /*, which matches all pages below that path. Each of these pages can then
	// receive authorization codes.
	AllowWildcardRedirects Patch[bool] `json:"allow_wildcard_redirects,omitzero"`
	// Whether the client's sessions go on when the person's sign-in at Keystone expires. They then last for refresh_token_lifetime.
	// The client still gets a logout token when a session ends, as after a lock-down.
	KeepSessions Patch[bool] `json:"keep_sessions,omitzero"`
	// Origins of web pages that can call the OAuth endpoints with credentials, as keycloak-js does.
	WebOrigins Patch[[]string] `json:"web_origins,omitzero"`
	// Scopes that are added to every sign-in request: any of profile, email, phone, address and groups.
	DefaultScopes Patch[[]string] `json:"default_scopes,omitzero"`
	// Whether the client gets Keycloak-compatible tokens. Its access tokens then have claims such as realm_access, and its refresh tokens
	// are JWTs.
	KeycloakTokens Patch[bool] `json:"keycloak_tokens,omitzero"`
	// If true, the client's tokens contain only the roles in token_roles. If that list is empty, the tokens then contain no roles.
	LimitRoles Patch[bool] `json:"limit_roles,omitzero"`
	// The roles that may appear in the client's tokens and claims. An empty list allows all roles if the field `limit_roles` is false, and
	// no roles if it is true.
	TokenRoles Patch[[]string] `json:"token_roles,omitzero"`
	// The roles that appear in the client's own service tokens, if the option `keycloak_tokens` is on. The client gets no scopes from these
	// roles.
	ServiceRoles Patch[[]string] `json:"service_roles,omitzero"`
	// Renames roles in the claims `realm_access` and `resource_access`. By default, a role with a colon in its name, such as "shop:refund",
	// appears in `resource_access` as the role "refund" of the client "shop". A role without a colon appears in `realm_access` under its
	// own name.
	RoleNames Patch[map[string]RoleName] `json:"role_names,omitzero"`
	// Whether services that use this client may cache introspection results. A request that revokes access then waits until these caches
	// are updated. To turn this option on, you need the scope `admin:cluster`.
	CacheLease Patch[bool] `json:"cache_lease,omitzero"`

	// Set to `api` for an API, which checks the tokens for its one audience and gets none.
	// Set to `ldap` or `radius` for an application that sends users' passwords to Keystone instead of getting tokens. Set to `scim`
	// for a directory, whose secret then works only for SCIM. Without `scopes`, it gets admin:users and admin:roles. The
	// protocol can't be changed later.
	Protocol Patch[string] `json:"protocol,omitzero"`
	// Which passwords an LDAP or RADIUS client accepts. With "device", only device passwords work. Keystone generates such a password for
	// one device and one application. With "default", the account password works too, but only for users who neither have nor need a second
	// factor. With "alone", device passwords and account passwords work for every user. With "with-code", users must send the account
	// password together with a code from an authenticator app. To choose "alone", you need all administrative scopes.
	Passwords Patch[string] `json:"passwords,omitzero"`
	// The VLANs, attributes and other settings of a RADIUS client. If you send this field, it replaces the whole object.
	RADIUS Patch[*RADIUSOptions] `json:"radius,omitzero"`
	// Whether this client represents a set of Linux hosts. Such a client uses the protocol `ldap`. You can't change this field after you
	// create the client.
	Linux Patch[bool] `json:"linux,omitzero"`
	// The group whose members may use sudo on the Linux hosts that this client represents. The members also need permission to sign in to
	// the hosts. If the field is empty, nobody may use sudo.
	SudoGroup Patch[string] `json:"sudo_group,omitzero"`

	// The Kubernetes pod or CI job that authenticates as this client. The pod or job sends a token from its own platform instead of a
	// client secret. If you send this field, it replaces the whole object. Send null to remove the workload.
	Workload Patch[*Workload] `json:"workload,omitzero"`
}

// RoleName is the name under which a role appears in Keycloak-compatible claims.
type RoleName struct {
	Name string `json:"name"` // The name of the role in the claim.
	// The client under which the role appears in the claim `resource_access`. Without this field, the role appears in the claim
	// `realm_access`.
	Client string `json:"client,omitzero"`
}

// RoleSpec holds the fields of a role that an administrator or an external directory can set.
type RoleSpec struct {
	PatchRoleRequest
	// For a role that an external directory manages, the name of the matching group in that directory.
	DirectoryName Patch[string] `json:"directory_name,omitzero"`
	// For a role that an external directory manages, the ID of the matching group in that directory.
	ExternalID Patch[string] `json:"external_id,omitzero"`
}
