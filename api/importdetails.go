package api

import "time"

// RoleDetails are additional fields of an imported role. Keystone writes these fields in its own exports.
type RoleDetails struct {
	SecondFactor bool `json:"second_factor,omitempty"` // Whether people with this role need a second factor.
	// For a role that an external directory manages, the name of the matching group in that directory.
	DirectoryName string `json:"directory_name,omitempty"`
	// For a role that an external directory manages, the ID of the matching group in that directory.
	ExternalID string `json:"external_id,omitempty"`
	Protected  bool   `json:"protected,omitempty"` // Whether the role is protected: the help desk can't change the accounts of people who have it.
	BuiltIn    bool   `json:"built_in,omitempty"`  // Whether this is Keystone's built-in role "support" or "audit-reader".
}

// UserDetails are additional fields of an imported user. Keystone writes these fields in its own exports.
type UserDetails struct {
	PreviousHashes []string `json:"previous_hashes,omitempty"` // The hashes of up to 24 earlier passwords, latest first.
	MustConfirm    bool     `json:"must_confirm,omitempty"`    // Whether the user must confirm the email address before signing in.
	// When the user confirmed the email address. Present only if the user opened the confirmation link without being signed in.
	ConfirmedApart  time.Time `json:"confirmed_apart,omitzero"`
	DirectoryName   string    `json:"directory_name,omitempty"`       // The userName in the directory that provisions the user.
	AwaitsFactor    bool      `json:"awaits_second_factor,omitempty"` // Whether the user needs a second factor. If no authenticator app is imported, the user needs a setup code.
	OwningDirectory string    `json:"owning_directory,omitempty"`     // The name of the LDAP provider that checks the account's password.
	// Present if an administrator has disabled the account ("disabled") or locked it down ("locked_down"). SCIM and imports can't enable
	// such an account.
	Hold string `json:"hold,omitempty"`

	// Whether the person's password at a directory or identity provider was reported lost. An import never withdraws such a report.
	PasswordLost bool `json:"password_lost,omitempty"`
	// Whether the person can't reset their password by email, because their second factors went with a lost device.
	MailResetHeld bool `json:"email_reset_held,omitempty"`
	// Whether an account that SCIM manages has been linked to an identity provider. It is then not linked automatically again.
	WasLinked bool `json:"was_linked,omitempty"`
	// The name of the OpenID or SAML provider that owns the account. An import never takes an account from its owner.
	OwningProvider string `json:"owning_provider,omitempty"`
	// When that provider last confirmed the person. Absent while SCIM confirms them: their limits then begin with the import.
	OwnerConfirmedAt time.Time `json:"owner_confirmed_at,omitzero"`
	// Whether that provider may link one more identity to the account automatically.
	AwaitsLink bool `json:"awaits_link,omitempty"`
	// Whether an administrator has taken the account from a provider, so that no provider takes it by itself.
	KeptLocal bool `json:"kept_local,omitempty"`
	// Whether the person must choose a new password on the sign-in page.
	MustChangePassword bool      `json:"must_change_password,omitempty"`
	ExpiresAt          time.Time `json:"expires_at,omitzero"` // when the account stops working
	// When the person must choose a new password. Setting a password in Keystone clears this time.
	PasswordExpiresAt time.Time `json:"password_expires_at,omitzero"`
	// When Keystone enables the user. Set it only if a ban or a first day is the one reason why is_active is false.
	DisabledUntil time.Time `json:"disabled_until,omitzero"`
	// Whether the user can use only the applications that name one of their roles or groups.
	Outsider bool `json:"is_outsider,omitempty"`
	// Whether the user is a robot, which has only API keys. This can't change later.
	Robot bool `json:"is_robot,omitempty"`
	// The key of the user's organization: its name, or the source's ID for it. An unknown organization is created. An empty text means none.
	// If the field is absent, the user stays where they are. Nobody is moved out of a disabled organization.
	Organization *string `json:"organization,omitzero"`
	// The title for a new organization. It also gives the name. If this field is absent, the key may be the title of one organization.
	OrganizationTitle *string `json:"organization_title,omitzero"`
	// Whether the user is an administrator of that organization.
	AdministersOrganization bool `json:"administers_organization,omitempty"`
	// When the user was last offboarded. A later time than in the previous import removes the user's credentials, roles and groups.
	OffboardedAt time.Time `json:"offboarded_at,omitzero"`
	// Whether the user has a second factor at the source. If the import leaves the user without one, the user needs a setup code.
	HasFactor bool `json:"has_second_factor,omitempty"`
	// Ignored. Exports of release 0.6.0 have this field.
	GuardedAccess bool `json:"second_factor_was_required,omitempty"`
	// Whether the user is inactive only because the source has suspended them. The import then suspends the user instead of disabling them.
	Suspended bool `json:"suspended,omitempty"`
}

// ImportOrganization is an organization to import, without its name and roles, which are those of its group org/NAME.
type ImportOrganization struct {
	Title    string `json:"title,omitempty"`    // The name that people see.
	Provider string `json:"provider,omitempty"` // The name of the organization's identity provider.
	Disabled bool   `json:"disabled,omitempty"` // Whether none of the organization's people have access.
}

// OlderSecret is a replaced secret of an imported client.
type OlderSecret struct {
	Hash  string    `json:"secret_hash"` // The hash of the secret.
	Until time.Time `json:"until"`       // When the secret expires.
}

// ClientDetails are additional fields of an imported client. Keystone writes these fields in its own exports.
type ClientDetails struct {
	Audiences      []string `json:"audiences,omitempty"`
	TokenFormat    string   `json:"token_format,omitempty"`
	TokenAlgorithm string   `json:"token_algorithm,omitempty"`
	// The hash of the client's previous secret.
	PreviousSecretHash  string    `json:"previous_secret_hash,omitempty"`
	PreviousSecretUntil time.Time `json:"previous_secret_until,omitzero"` // When the previous secret expires.
	// Up to 4 earlier secrets that are still in their grace periods.
	OlderSecrets []OlderSecret `json:"older_secrets,omitempty"`
	// How the client registered itself: `registration` for dynamic client registration, or `document` for a client ID metadata document.
	// Absent if an administrator created the client.
	Registrant         string      `json:"registrant,omitempty"`
	RegistrationDigest []byte      `json:"registration_token_digest,omitempty"` // The SHA-256 digest of the client's registration access token.
	SAML               *ImportSAML `json:"saml,omitempty"`
	// Present if an administrator has disabled the client ("disabled") or locked it down ("locked_down"). SCIM and imports can't enable such
	// a client.
	Hold string `json:"hold,omitempty"`

	// The name of the organization whose directory the client is. The client is not imported if the organization does not exist.
	Organization string `json:"organization,omitempty"`

	// The names of the roles that may use the application. The client is not imported if one of the roles does not exist.
	AllowedRoles []string `json:"allowed_roles,omitempty"`
	// The names of the groups that may use the application. The client is not imported if one of the groups does not exist.
	AllowedGroups []string         `json:"allowed_groups,omitempty"`
	SecondFactor  bool             `json:"second_factor,omitempty"` // Whether people need a second factor to use the application.
	Claims        map[string]Claim `json:"claims,omitempty"`        // Additional claims about people that the client gets. Each key is a claim name.

	// The names of the roles in the client's field `admit`. The client is not imported if one of the roles does not exist.
	AdmittedRoles []string `json:"admitted_roles,omitempty"`
	// The names of the groups in the client's field `admit`. The client is not imported if one of the groups does not exist.
	AdmittedGroups []string `json:"admitted_groups,omitempty"`

	AndroidApps    []AndroidApp `json:"android_apps,omitempty"`    // Android apps that can use passkeys.
	AppleApps      []AppleApp   `json:"apple_apps,omitempty"`      // Apps for iOS and macOS that can use passkeys.
	PasskeyOrigins []string     `json:"passkey_origins,omitempty"` // The websites on which users can add passkeys.

	AllowInsecureRedirects bool `json:"allow_insecure_redirects,omitempty"` // Whether the client's redirect and logout URIs may use http:// with any host.

	// The paths that people can open without signing in, if the client is a website behind a proxy.
	OpenPaths []string `json:"open_paths,omitempty"`
	// The scope that each method and path of an API needs, such as "GET /trades=read:trades".
	Routes []string `json:"routes,omitempty"`
	// Who besides administrators may create keys for an API: "people", "organizations" or both.
	SelfServiceKeys []string `json:"self_service_keys,omitempty"`

	// Whether services that use this client may cache introspection results. Keystone then confirms a revocation only after these caches
	// are updated.
	CacheLease bool `json:"cache_lease,omitempty"`
	// Whether the client's sessions go on when the person's sign-in at Keystone expires.
	KeepSessions bool `json:"keep_sessions,omitempty"`

	// The value is "ldap" or "radius" for an application that uses one of these protocols instead of tokens.
	Protocol string `json:"protocol,omitempty"`
	// Which passwords an LDAP or RADIUS client accepts: "default", "device", "with-code" or "alone". The values mean the same as when you
	// create a client.
	Passwords string `json:"passwords,omitempty"`

	// Whether this client represents a set of Linux hosts.
	Linux bool `json:"linux,omitempty"`
	// The group whose members may use sudo on the Linux hosts. The client is not imported if the group does not exist.
	SudoGroup string `json:"sudo_group,omitempty"`

	// The settings of a RADIUS client. The shared secret is never exported or imported.
	RADIUS *RADIUSOptions `json:"radius,omitempty"`

	// The Kubernetes pod or CI job that authenticates as this client. Its field `bearer_token` is never exported or imported.
	Workload *Workload `json:"workload,omitempty"`

	AllowWildcardRedirects bool     `json:"allow_wildcard_redirects,omitempty"` // Whether the client's redirect and logout URIs may end with /*.
	WebOrigins             []string `json:"web_origins,omitempty"`              // Origins of web pages that can call the OAuth endpoints with credentials.
	DefaultScopes          []string `json:"default_scopes,omitempty"`           // Scopes that are added to every sign-in request.
	// Whether the client's tokens have Keycloak-compatible claims.
	KeycloakTokens bool `json:"keycloak_tokens,omitempty"`
	// If true, the client's tokens contain only the roles in token_roles. If that list is empty, the tokens then contain no roles.
	LimitRoles   bool     `json:"limit_roles,omitempty"`
	TokenRoles   []string `json:"token_roles,omitempty"`   // If set, only the roles with these names appear in the client's tokens and claims.
	ServiceRoles []string `json:"service_roles,omitempty"` // The names of the roles in the client's own service tokens.
	// The names under which roles appear in Keycloak-compatible claims.
	RoleNames map[string]RoleName `json:"role_names,omitempty"`
}

// ImportSAML is the stored registration of an application that uses SAML.
type ImportSAML struct {
	LogoutURI    string   `json:"logout_uri,omitempty"`
	LogoutByForm bool     `json:"logout_by_form,omitempty"` // Whether logout uses the HTTP-POST binding instead of HTTP-Redirect.
	Certificates [][]byte `json:"certificates,omitempty"`   // The application's X.509 certificates, in DER.
	NameID       string   `json:"name_id,omitempty"`
	// The SAML attributes that the application gets, each with the claim that supplies its value.
	Attributes     []ImportSAMLAttribute `json:"attributes,omitempty"`
	SignedRequests bool                  `json:"require_signed_requests,omitempty"`
	Unasked        bool                  `json:"idp_initiated,omitempty"`
	Indexes        []ImportSAMLIndex     `json:"acs_indexes,omitempty"`
	Required       []string              `json:"required_attributes,omitempty"`

	LogoutResponseURI string `json:"logout_response_uri,omitempty"`
}

// ImportSAMLIndex is one assertion consumer service URL of a SAML application, with the index that identifies the URL in requests.
type ImportSAMLIndex struct {
	Index int    `json:"index"`
	URI   string `json:"uri"`
}

// ImportSAMLAttribute maps a claim to the SAML attribute name that an application expects.
type ImportSAMLAttribute struct {
	Name  string `json:"name"`
	Claim string `json:"claim"`
}

// ImportFactor is a second factor other than an authenticator app. It contains no secret.
type ImportFactor struct {
	ID          string   `json:"id"`
	Kind        string   `json:"kind"` // The kind of factor: "passkey", "recovery_codes", "email" or "sms".
	Name        string   `json:"name,omitempty"`
	Credential  []byte   `json:"credential_id,omitempty"`   // The credential ID of a passkey.
	PublicKey   []byte   `json:"public_key,omitempty"`      // The public key of a passkey, as a COSE key.
	Counter     uint32   `json:"sign_count,omitempty"`      // The signature counter of a passkey.
	Synced      bool     `json:"backup_eligible,omitempty"` // Whether a passkey can be copied between devices.
	Transports  []string `json:"transports,omitempty"`      // The transports that a passkey supports.
	Model       []byte   `json:"aaguid,omitempty"`          // The AAGUID of a passkey.
	CodeDigests [][]byte `json:"code_digests,omitempty"`    // SHA-256 of each unused recovery code
	Phone       string   `json:"phone,omitempty"`           // The phone number to which codes are sent.
	// Whether emailed codes are suspended as a second factor, because the password was reset by email or a provider changed the address. The codes work again after the user
	// signs in with another second factor.
	Suspended bool      `json:"suspended,omitempty"`
	CreatedAt time.Time `json:"created_at,omitzero"`
	LastUsed  time.Time `json:"last_used,omitzero"` // When the factor was last used.
}
