package api

import "time"

// RoleDetails is what an export of Keystone says about a role beyond the documented tables.
type RoleDetails struct {
	SecondFactor  bool   `json:"second_factor,omitempty"`  // its holders need one
	DirectoryName string `json:"directory_name,omitempty"` // of the group in the directory that provisions it
	ExternalID    string `json:"external_id,omitempty"`    // of that group
	Protected     bool   `json:"protected,omitempty"`      // the help desk can't act for its holders
	BuiltIn       bool   `json:"built_in,omitempty"`       // it is Keystone's own role support or audit-reader
}

// UserDetails is what an export of Keystone says about a user beyond the documented tables.
type UserDetails struct {
	PreviousHashes  []string  `json:"previous_hashes,omitempty"`  // of earlier passwords, the latest first, at most 24
	MustConfirm     bool      `json:"must_confirm,omitempty"`     // the user cannot sign in until the email address is confirmed
	ConfirmedApart  time.Time `json:"confirmed_apart,omitzero"`   // when it was confirmed, if in a browser where the user was not signed in
	DirectoryName   string    `json:"directory_name,omitempty"`   // userName in the directory that provisions the user
	OwningDirectory string    `json:"owning_directory,omitempty"` // name of the LDAP provider that owns the account
	Hold            string    `json:"hold,omitempty"`             // disabled or locked_down, if an administrator did that: SCIM and imports cannot undo it

	MustChangePassword bool      `json:"must_change_password,omitempty"` // the person has to choose another password on the sign-in page
	ExpiresAt          time.Time `json:"expires_at,omitzero"`            // when the account stops working
}

// ClientDetails is what an export of Keystone says about a client beyond the documented tables.
type ClientDetails struct {
	Audiences           []string    `json:"audiences,omitempty"`
	TokenFormat         string      `json:"token_format,omitempty"`
	TokenAlgorithm      string      `json:"token_algorithm,omitempty"`
	PreviousSecretHash  string      `json:"previous_secret_hash,omitempty"`      // of the secret before the last rotation
	PreviousSecretUntil time.Time   `json:"previous_secret_until,omitzero"`      // when that secret expires
	Registrant          string      `json:"registrant,omitempty"`                // registration or document, if no administrator created the client
	RegistrationDigest  []byte      `json:"registration_token_digest,omitempty"` // SHA-256 of its registration access token
	SAML                *ImportSAML `json:"saml,omitempty"`
	Hold                string      `json:"hold,omitempty"` // disabled or locked_down, if an administrator did that: SCIM and imports cannot undo it

	AllowedRoles  []string         `json:"allowed_roles,omitempty"`  // names; the client is refused if one does not exist
	AllowedGroups []string         `json:"allowed_groups,omitempty"` // names; the client is refused if one does not exist
	SecondFactor  bool             `json:"second_factor,omitempty"`  // people need one to use the application
	Claims        map[string]Claim `json:"claims,omitempty"`         // further claims that it gets about people, by name

	AndroidApps    []AndroidApp `json:"android_apps,omitempty"`    // that can use passkeys
	AppleApps      []AppleApp   `json:"apple_apps,omitempty"`      // that can use passkeys
	PasskeyOrigins []string     `json:"passkey_origins,omitempty"` // websites that can add passkeys

	AllowInsecureRedirects bool `json:"allow_insecure_redirects,omitempty"` // its redirect and logout URIs may use http:// with any host

	OpenPaths []string `json:"open_paths,omitempty"` // of a website behind a proxy, which need no sign-in

	CacheLease bool `json:"cache_lease,omitempty"` // its services may cache introspection answers under a lease

	Protocol  string `json:"protocol,omitempty"`  // ldap or radius, for an application that gets no tokens
	Passwords string `json:"passwords,omitempty"` // which ones such an application accepts

	Linux     bool   `json:"linux,omitempty"`      // the client is a group of Linux hosts
	SudoGroup string `json:"sudo_group,omitempty"` // whose members may use sudo there; the client is refused if it does not exist

	RADIUS *RADIUSOptions `json:"radius,omitempty"` // the settings of a RADIUS client; its shared secret is never exported or imported

	Workload *Workload `json:"workload,omitempty"` // that authenticates as the client; its bearer token is never exported or imported

	AllowWildcardRedirects bool                `json:"allow_wildcard_redirects,omitempty"` // its redirect and logout URIs may end with /*
	WebOrigins             []string            `json:"web_origins,omitempty"`              // that can call the OAuth endpoints with credentials
	DefaultScopes          []string            `json:"default_scopes,omitempty"`           // that count as requested in every sign-in
	KeycloakTokens         bool                `json:"keycloak_tokens,omitempty"`          // its tokens have Keycloak's claims
	LimitRoles             bool                `json:"limit_roles,omitempty"`              // it learns of no roles when token_roles is empty
	TokenRoles             []string            `json:"token_roles,omitempty"`              // names of the only roles that it learns of
	ServiceRoles           []string            `json:"service_roles,omitempty"`            // names of the roles in its own tokens
	RoleNames              map[string]RoleName `json:"role_names,omitempty"`               // what Keycloak's claims call these roles
}

// ImportSAML is the stored registration of an application that uses SAML.
type ImportSAML struct {
	LogoutURI      string                `json:"logout_uri,omitempty"`
	LogoutByForm   bool                  `json:"logout_by_form,omitempty"` // HTTP-POST instead of HTTP-Redirect
	Certificates   [][]byte              `json:"certificates,omitempty"`   // X.509 in DER
	NameID         string                `json:"name_id,omitempty"`
	Attributes     []ImportSAMLAttribute `json:"attributes,omitempty"`
	SignedRequests bool                  `json:"require_signed_requests,omitempty"`
	Unasked        bool                  `json:"idp_initiated,omitempty"`
	Indexes        []ImportSAMLIndex     `json:"acs_indexes,omitempty"`
	Required       []string              `json:"required_attributes,omitempty"`

	LogoutResponseURI string `json:"logout_response_uri,omitempty"`
}

// ImportSAMLIndex is the number by which an application names one of its assertion consumer services.
type ImportSAMLIndex struct {
	Index int    `json:"index"`
	URI   string `json:"uri"`
}

// ImportSAMLAttribute is a claim under the name by which an application knows it.
type ImportSAMLAttribute struct {
	Name  string `json:"name"`
	Claim string `json:"claim"`
}

// ImportFactor is a second factor other than an authenticator app. It contains no secret.
type ImportFactor struct {
	ID          string    `json:"id"`
	Kind        string    `json:"kind"` // passkey, recovery_codes, email or sms
	Name        string    `json:"name,omitempty"`
	Credential  []byte    `json:"credential_id,omitempty"`   // of a passkey
	PublicKey   []byte    `json:"public_key,omitempty"`      // of a passkey, as a COSE key
	Counter     uint32    `json:"sign_count,omitempty"`      // of a passkey
	Synced      bool      `json:"backup_eligible,omitempty"` // of a passkey
	Transports  []string  `json:"transports,omitempty"`      // of a passkey
	Model       []byte    `json:"aaguid,omitempty"`          // of a passkey
	CodeDigests [][]byte  `json:"code_digests,omitempty"`    // SHA-256 of each unused recovery code
	Phone       string    `json:"phone,omitempty"`           // to which codes are sent
	Suspended   bool      `json:"suspended,omitempty"`       // email codes do not count until another factor was used
	CreatedAt   time.Time `json:"created_at,omitzero"`
	LastUsed    time.Time `json:"last_used,omitzero"`
}
