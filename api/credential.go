package api

import "time"

// Credential is a password, key or other means by which a person or a client authenticates. The secret itself is never included.
type Credential struct {
	// The type of credential: password, site_password, passkey, authenticator_app, recovery_codes, email_codes, sms_codes,
	// connected_account, setup_link, setup_code, one_time_code, group_invitation, api_key, device_password or client_secret. Later releases
	// may add types.
	Type  string `json:"type"`
	Title string `json:"title"`         // The name of the type, for display.
	ID    string `json:"id,omitzero"`   // The ID of the credential. Absent if a user or client can have only one credential of this type.
	Name  string `json:"name,omitzero"` // The name of the API key, second factor or identity provider.
	// The user or client that the credential belongs to.
	Owner CredentialParty `json:"owner"`
	// The user or client that created the credential. Absent if the owner created it, or if the creator is not known.
	MadeBy *CredentialParty `json:"made_by,omitzero"`
	// Whether Keystone revokes this credential when an administrator locks down the user or client that created it.
	EndsWithMaker bool       `json:"ends_with_maker"`
	Suspended     bool       `json:"suspended,omitzero"` // Whether the credential is suspended, so that it does not work at present.
	CreatedAt     *time.Time `json:"created_at"`         // When the credential was created. Null if that is not known.
	ExpiresAt     *time.Time `json:"expires_at"`         // When the credential expires. Null if it never does.
	LastUsedAt    *time.Time `json:"last_used_at"`       // When the credential was last used. Null if no use is recorded.
}

// CredentialParty is the user or client that owns or created a credential.
type CredentialParty struct {
	Kind string `json:"kind"`          // The kind of owner or creator: "user", "client", "group", "operator" or "deleted".
	ID   string `json:"id,omitzero"`   // The user's ID or the client_id. Absent if you lack permission to read users or clients.
	Name string `json:"name,omitzero"` // The username or the client_id. Absent if you lack permission to read users or clients.
}

// Credentials are the credentials of a user or client. Credentials that this user or client created for others are listed separately, in
// `made_for_others`.
type Credentials struct {
	Credentials []Credential `json:"credentials"`
	// Up to 1,000 credentials that this user or client created for others. Locking down this user or client does not revoke all of them.
	// Those that would keep working are listed first.
	MadeForOthers []Credential `json:"made_for_others"`
	// Whether the list `made_for_others` was cut off after 1,000 credentials.
	Truncated bool `json:"truncated,omitzero"`
}

// MadeCredentials are the credentials that a user or client created for others before you locked it down. Keystone has revoked those for
// which `ends_with_maker` is true. The rest still work, so review them.
type MadeCredentials struct {
	Credentials []Credential `json:"credentials"`        // Up to 1,000 credentials. The credentials that still work come first.
	Truncated   bool         `json:"truncated,omitzero"` // Whether the list of credentials was cut off because it was too long.
}

// SuspendedAPIKeys are the API keys that Keystone suspended when the cluster was restored or recovered. An administrator must resume or
// revoke each key.
type SuspendedAPIKeys struct {
	APIKeys []Credential `json:"api_keys"`         // The suspended API keys, oldest first.
	Warning string       `json:"warning,omitzero"` // A warning that administrators should read before they resume any of these keys.
}

// SuspendedAPIKeysRequest selects which suspended API keys you want to resume or revoke. Send either the field `ids` or the field `all`.
type SuspendedAPIKeysRequest struct {
	IDs []string `json:"ids,omitzero"` // The ID of each suspended key to select.
	All bool     `json:"all,omitzero"` // Set to true to select all suspended keys.
	// With `all`: stop after this many keys. Repeat the request with `after` until its response has no keys.
	Limit int `json:"limit,omitzero"`
	// With `all`: select only the keys that follow this one, which is the last ID in the previous response.
	After string `json:"after,omitzero"`
}

// APIKeysChanged is the list of suspended API keys that were resumed or revoked.
type APIKeysChanged struct { //nolint:revive // a Key signs tokens
	IDs []string `json:"ids"`
}
