package api

// ClientSpec is what an administrator decides about a client. POST, PUT and PATCH all come to one. Members that are left out stay as
// they are, and null restores the default.
type ClientSpec struct {
	ClientID     string `json:"client_id,omitzero"`     // it cannot be changed
	ClientSecret string `json:"client_secret,omitzero"` // of a new client
	PatchClientRequest
}

// ClientOptions are the members of a client that all its requests and responses share, each as a Patch. A PUT that leaves one out
// keeps it.
type ClientOptions struct {
	// Only people with one of these roles, or in one of the allowed_groups, can use the application. Both empty: everybody.
	AllowedRoles Patch[[]string] `json:"allowed_roles,omitzero"`
	// Only members of these groups or of groups inside them, and people with one of the allowed_roles, can use the application.
	AllowedGroups Patch[[]string] `json:"allowed_groups,omitzero"`
	// Whether people need a second factor to use the application.
	SecondFactor Patch[bool] `json:"second_factor,omitzero"`
	// Further claims that the application gets about people, by name. A change replaces all of them.
	Claims Patch[map[string]Claim] `json:"claims,omitzero"`
	// Android apps that can use everybody's passkeys, at most 5. Adding one takes all administrative rights.
	AndroidApps Patch[[]AndroidApp] `json:"android_apps,omitzero"`
	// Apps for iOS and macOS that can use everybody's passkeys, at most 5. Adding one takes all administrative rights.
	AppleApps Patch[[]AppleApp] `json:"apple_apps,omitzero"`
	// Websites outside the passkey domain that can add passkeys, at most 5. Adding one takes all administrative rights.
	PasskeyOrigins Patch[[]string] `json:"passkey_origins,omitzero"`
	// Whether its redirect and logout URIs may use http:// with any host. Whoever can read that traffic can sign in as its users.
	AllowInsecureRedirects Patch[bool] `json:"allow_insecure_redirects,omitzero"`
	// Paths of a website behind a proxy that need no sign-in and get no identity headers. One with a slash at its end includes everything below it.
	OpenPaths Patch[[]string] `json:"open_paths,omitzero"`
	// Whether its redirect and logout URIs may end with /*, which stands for all pages below that path. Each of them can then get people's codes.
	AllowWildcardRedirects Patch[bool] `json:"allow_wildcard_redirects,omitzero"`
	// Origins of web pages that can call the OAuth endpoints with credentials, as keycloak-js does.
	WebOrigins Patch[[]string] `json:"web_origins,omitzero"`
	// Scopes that count as requested in every sign-in: some of profile, email, phone, address and groups.
	DefaultScopes Patch[[]string] `json:"default_scopes,omitzero"`
	// Whether its access tokens have Keycloak's claims, such as realm_access, and its refresh tokens the form of a JWT.
	KeycloakTokens Patch[bool] `json:"keycloak_tokens,omitzero"`
	// Whether it learns of no roles when token_roles is empty.
	LimitRoles Patch[bool] `json:"limit_roles,omitzero"`
	// The only roles that its tokens and claims name. Empty: all of a person's roles, unless limit_roles is set.
	TokenRoles Patch[[]string] `json:"token_roles,omitzero"`
	// Roles that its own tokens name, with keycloak_tokens. They give it no scopes.
	ServiceRoles Patch[[]string] `json:"service_roles,omitzero"`
	// What realm_access and resource_access call these roles. Of the others, shop:refund is the role refund of the client shop.
	RoleNames Patch[map[string]RoleName] `json:"role_names,omitzero"`
	// Whether its services may cache introspection answers under a lease, for which revocations wait. Turning it on needs admin:cluster.
	CacheLease Patch[bool] `json:"cache_lease,omitzero"`

	// `ldap` or `radius` for an application that sends people's passwords to Keystone, and gets no tokens. It can't be changed.
	Protocol Patch[string] `json:"protocol,omitzero"`
	// Which passwords such an application accepts: `default`, `device`, `with-code` or `alone`. `alone` needs all administrative scopes.
	Passwords Patch[string] `json:"passwords,omitzero"`
	// The VLANs, attributes and other settings of a RADIUS client. A change replaces the whole object.
	RADIUS Patch[*RADIUSOptions] `json:"radius,omitzero"`
	// Whether the client is a group of Linux hosts. Its protocol is then `ldap`. It can't be changed.
	Linux Patch[bool] `json:"linux,omitzero"`
	// The group whose members may use sudo on these Linux hosts, if they may sign in there. Empty: nobody.
	SudoGroup Patch[string] `json:"sudo_group,omitzero"`

	// The pod or CI job whose platform token replaces the client's secret. A change replaces the whole object. Null: there is none.
	Workload Patch[*Workload] `json:"workload,omitzero"`
}

// RoleName is what Keycloak's claims call a role.
type RoleName struct {
	Name   string `json:"name"`            // of the role in the claim
	Client string `json:"client,omitzero"` // in whose resource_access it is; absent: it is in realm_access
}

// RoleSpec is what an administrator or a directory decides about a role.
type RoleSpec struct {
	PatchRoleRequest
	DirectoryName Patch[string] `json:"directory_name,omitzero"` // of the group in the directory that provisions it
	ExternalID    Patch[string] `json:"external_id,omitzero"`    // the key of that group
}
