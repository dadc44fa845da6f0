package api

import "time"

// Provider is an identity provider: another service at which people can sign in.
type Provider struct {
	ID string `json:"id"`
	// The provider's name, which is part of its callback URL.
	Name string `json:"name"`
	// The text on the sign-in button.
	Title string `json:"title"`
	Kind  string `json:"kind"`
	// The address of the provider, or the entity ID of a SAML identity provider.
	Issuer string `json:"issuer"`
	// The client ID that Keystone has at the provider. For SAML, this is Keystone's entity ID.
	ClientID string `json:"client_id"`
	// Whether a client secret is stored. Keystone never returns the secret.
	HasClientSecret bool `json:"has_client_secret"`
	// The address to enter at the provider as the redirect URI.
	CallbackURL   string   `json:"callback_url"`
	AppleTeamID   string   `json:"apple_team_id"`
	AppleKeyID    string   `json:"apple_key_id"`
	Organizations []string `json:"organizations"`
	// Whether an account is created for people who sign in and don't have one yet.
	SignUp     bool `json:"sign_up"`
	TrustMFA   bool `json:"trust_mfa"`
	TrustEmail bool `json:"trust_email"`
	// The servers of an LDAP directory, in the order in which Keystone tries them. The field `issuer` has the address of the first server.
	Addresses []string `json:"addresses"`
	// The base DN under which Keystone searches for people in an LDAP directory.
	BaseDN string `json:"base_dn"`
	// The base DN under which Keystone searches for groups in an LDAP directory. If this field is empty, Keystone uses the value of
	// `base_dn`.
	GroupBaseDN string `json:"group_base_dn"`
	// An additional LDAP filter that people must match.
	UserFilter string `json:"user_filter"`
	// No longer sent, because Keystone suspends the people who vanish from an LDAP directory without a confirmation.
	UnconfirmedLeavers int `json:"unconfirmed_leavers,omitzero"`
	// The roles that members of LDAP groups get.
	GroupRoles []string `json:"group_roles"`
	// Whether Keystone copies each person's groups from the identity provider.
	SyncGroups bool `json:"sync_groups"`
	// Whether Keystone stores hashes of users' LDAP passwords, so that the users can sign in at sites (remote clusters).
	CachePasswords bool `json:"cache_passwords"`
	// The claim or SAML attribute that lists a person's groups. If this field is empty, Keystone uses the claim or attribute named "groups".
	GroupsClaim string `json:"groups_claim"`
	// The URL of Keystone's metadata, which you enter at a SAML identity provider.
	MetadataURL string `json:"metadata_url"`
	// The URL of the SAML identity provider's metadata. Empty if the metadata was given as a document.
	SAMLMetadataURL string `json:"saml_metadata_url"`
	// Maps attributes of a SAML identity provider to claims.
	SAMLAttributes []string `json:"saml_attributes"`
	// Whether people who sign out of Keystone are signed out of a SAML identity provider too.
	SAMLSignOut bool `json:"saml_sign_out"`
	// Whether Keystone's metadata includes a certificate for encryption.
	SAMLEncryption bool `json:"saml_encryption"`
	// The domains whose email addresses belong to this provider.
	Domains []string `json:"domains,omitzero"`
	// Whether the sign-in page has a button for this provider.
	Button *bool `json:"button,omitzero"`
	// Whether Keystone asks the provider every hour whether its people are still there.
	Recheck bool `json:"recheck,omitzero"`
	// How long sessions, and sign-ins that are not at the provider, work after the provider last confirmed a person
	// whose account it owns. Absent for LDAP directories.
	SessionLimitSeconds int64 `json:"session_limit_seconds,omitzero"`
	// The same limit for API keys, device passwords and SSH keys.
	KeyLimitSeconds int64 `json:"key_limit_seconds,omitzero"`
	// The same limit for a place in the next feed of a site.
	SiteLimitSeconds int64     `json:"site_limit_seconds,omitzero"`
	Enabled          bool      `json:"enabled"`
	CreatedAt        time.Time `json:"created_at"`
	// Says who can sign in unexpectedly: people whom the provider no longer admits.
	// Absent from lists of providers.
	Warnings []string `json:"warnings,omitzero"`
}

// Providers is one page of identity providers.
type Providers struct {
	// The identity providers, sorted by name.
	Providers []Provider `json:"providers"`
	Page
}

// ProviderSettings are the fields of an identity provider that can be changed.
type ProviderSettings struct {
	Name  Patch[string] `json:"name,omitzero"`
	Title Patch[string] `json:"title,omitzero"`
	// The client ID that Keystone has at the provider.
	ClientID Patch[string] `json:"client_id,omitzero"`
	// The client secret from the provider. For Apple, the private key in PEM. Null if the provider needs no secret.
	ClientSecret Patch[string] `json:"client_secret,omitzero"`
	AppleTeamID  Patch[string] `json:"apple_team_id,omitzero"`
	AppleKeyID   Patch[string] `json:"apple_key_id,omitzero"`
	// The Google Workspace domains or Microsoft tenant IDs whose people may sign in. Empty means everybody whom the issuer
	// admits, except the guests of a Microsoft tenant. To admit guests, list their own tenant.
	Organizations Patch[[]string] `json:"organizations,omitzero"`
	// Whether an account is created for people who sign in and don't have one yet, even if registration is closed.
	SignUp Patch[bool] `json:"sign_up,omitzero"`
	// Whether Keystone trusts the provider's check of a second factor. If false, people who have a second factor in Keystone must use that
	// factor too.
	TrustMFA Patch[bool] `json:"trust_mfa,omitzero"`
	// Whether email addresses count as verified even if the provider does not mark them as verified.
	TrustEmail Patch[bool] `json:"trust_email,omitzero"`
	Enabled    Patch[bool] `json:"enabled,omitzero"`
	// Up to five servers of one LDAP directory. All of them must have the same data. If one server fails, Keystone tries the next. The
	// first server becomes the value of `issuer`. If the field is null, Keystone uses only the server in `issuer`.
	Addresses Patch[[]string] `json:"addresses,omitzero"`
	// The base DN under which Keystone searches for people in an LDAP directory.
	BaseDN Patch[string] `json:"base_dn,omitzero"`
	// The base DN under which Keystone searches for groups in an LDAP directory. If this field is null, Keystone uses the value of
	// `base_dn`.
	GroupBaseDN Patch[string] `json:"group_base_dn,omitzero"`
	// An additional LDAP filter that people must match.
	UserFilter Patch[string] `json:"user_filter,omitzero"`
	// Roles for the members of groups in an LDAP directory. Write each entry as ROLE=GROUP_DN.
	GroupRoles Patch[[]string] `json:"group_roles,omitzero"`
	// Whether Keystone copies each person's groups from the identity provider. Missing groups are created, and the person's memberships are
	// updated at each sign-in.
	SyncGroups Patch[bool] `json:"sync_groups,omitzero"`
	// Whether users can sign in with their LDAP password at sites (remote clusters), which can't reach the directory. If true, Keystone
	// stores a hash of the password at each sign-in, but only for users whose accounts are copied to a site. Only sites use the hash.
	CachePasswords Patch[bool] `json:"cache_passwords,omitzero"`
	// The claim or SAML attribute that lists a person's groups. If this field is null, Keystone uses the claim or attribute named "groups".
	GroupsClaim Patch[string] `json:"groups_claim,omitzero"`
	// The metadata of a SAML identity provider, as a URL or as the XML document.
	SAMLMetadata Patch[string] `json:"saml_metadata,omitzero"`
	// Maps SAML attributes to claims. You need this field if the identity provider uses unusual attribute names. Write each entry as
	// ATTRIBUTE=CLAIM. The claim is "sub", "email", "preferred_username", "given_name", "family_name" or "name".
	SAMLAttributes Patch[[]string] `json:"saml_attributes,omitzero"`
	// Whether people who sign out of Keystone are also signed out of the SAML identity provider. This signs them out of the provider's other
	// applications too.
	SAMLSignOut Patch[bool] `json:"saml_sign_out,omitzero"`
	// Whether Keystone's metadata includes a certificate for encryption. The SAML identity provider must encrypt with AES-GCM.
	SAMLEncryption Patch[bool] `json:"saml_encryption,omitzero"`
	// The domains whose email addresses belong to this provider, without their subdomains. The provider owns each
	// account with such an address from the person's first sign-in there.
	Domains Patch[[]string] `json:"domains,omitzero"`
	// Whether the sign-in page has a button for this provider. By default, a provider with domains has none.
	Button Patch[bool] `json:"button,omitzero"`
	// Whether Keystone asks for refresh tokens, and redeems them every hour to learn who has left. If the field is null,
	// it does so for Microsoft, Google and a new provider of the kind "oidc" or "gitlab". An existing one of these two
	// kinds keeps its value.
	Recheck Patch[*bool] `json:"recheck,omitzero"`
	// How long sessions, and sign-ins that are not at the provider, work after the provider last confirmed a person
	// whose account it owns. If the field is null, the limit is 12 hours.
	SessionLimitSeconds Patch[int64] `json:"session_limit_seconds,omitzero"`
	// The same limit for API keys, device passwords and SSH keys. If the field is null, it is 30 days.
	KeyLimitSeconds Patch[int64] `json:"key_limit_seconds,omitzero"`
	// The same limit for a place in the next feed of a site. If the field is null, it is 180 days.
	SiteLimitSeconds Patch[int64] `json:"site_limit_seconds,omitzero"`
}

// ProviderRequest adds an identity provider.
type ProviderRequest struct {
	// The kind of provider: "oidc", "saml", "ldap", "google", "microsoft", "apple", "github" or "gitlab". For the last five kinds, the
	// fields `issuer` and `title` have defaults.
	Kind string `json:"kind"`
	// The address of the provider.
	Issuer string `json:"issuer,omitempty"`
	ProviderSettings
}

// ProviderUpdate changes an identity provider.
type ProviderUpdate struct {
	// The address of the provider. It can change until an account is linked to the provider.
	Issuer string `json:"issuer,omitempty"`
	ProviderSettings
}

// ProviderTest is the result of testing an identity provider.
type ProviderTest struct {
	Works bool `json:"works"`
	// The problem that the test found. Empty if the test passed.
	Problem string `json:"problem"`
	// The steps of the test, in order.
	Steps *[]ProviderTestStep `json:"steps,omitzero"`
	// Whether the provider offers the scope `offline_access`, and `recheck` can be turned on for it.
	OffersRecheck bool `json:"offers_recheck,omitzero"`
}

// ProviderTestStep is one step in the test of an identity provider.
type ProviderTestStep struct {
	// What was tried.
	Step  string `json:"step"`
	Works bool   `json:"works"`
	// The result of the step, or the problem that it found.
	Result string `json:"result"`
}
