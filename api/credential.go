package api

import "time"

// Credential describes a password, key or other means by which a person or a client authenticates. The description never includes the
// secret.
type Credential struct {
	// Type is password, site_password, passkey, authenticator_app, recovery_codes, email_codes, sms_codes, connected_account,
	// setup_link, setup_code, one_time_code, group_invitation, api_key, device_password or client_secret. Later releases may add types.
	Type  string `json:"type"`
	Title string `json:"title"`         // The name of the type, for display.
	ID    string `json:"id,omitzero"`   // The ID of the credential. Absent if an owner can have only one credential of this type.
	Name  string `json:"name,omitzero"` // The name of the key, the factor or the provider.
	// The user or client that the credential belongs to.
	Owner CredentialParty `json:"owner"`
	// The user or client that created the credential. Absent if the owner created it, or if the creator is not known.
	MadeBy *CredentialParty `json:"made_by,omitzero"`
	// Whether Keystone revokes this credential if its creator (a user or client) is locked down.
	EndsWithMaker bool       `json:"ends_with_maker"`
	Suspended     bool       `json:"suspended,omitzero"` // Whether the credential is suspended, so that it does not work at present.
	CreatedAt     *time.Time `json:"created_at"`         // When the credential was created. Null if that is not known.
	ExpiresAt     *time.Time `json:"expires_at"`         // When the credential expires. Null if it never does.
	LastUsedAt    *time.Time `json:"last_used_at"`       // When the credential was last used. Null if no use is recorded.
}

// CredentialParty is the user or client that owns or created a credential.
type CredentialParty struct {
	Kind string `json:"kind"`          // One of user, client, group, operator or deleted.
	ID   string `json:"id,omitzero"`   // the user's id or the client_id; absent if you may not read users or clients
	Name string `json:"name,omitzero"` // the username or the client_id; absent if you may not read users or clients
}

// Credentials lists the credentials of a user or a client, and the credentials that they have created for others.
type Credentials struct {
	Credentials []Credential `json:"credentials"`
	// Up to 1,000 credentials that this user or client created for others. The list begins with the credentials that would keep working if
	// their creator were locked down.
	MadeForOthers []Credential `json:"made_for_others"`
	// Whether the list `made_for_others` is incomplete, because there are more than 1,000.
	Truncated bool `json:"truncated,omitzero"`
}

// MadeCredentials lists the credentials that a locked-down user or client had created for others. Credentials with ends_with_maker set to
// true have been revoked. The others still work, so review them.
type MadeCredentials struct {
	Credentials []Credential `json:"credentials"`        // Up to 1,000 credentials. The credentials that still work come first.
	Truncated   bool         `json:"truncated,omitzero"` // Whether there were more credentials than are listed.
}

// SuspendedAPIKeys are the keys that a restore or a recovery has suspended. An administrator must resume or revoke each key.
type SuspendedAPIKeys struct {
	APIKeys []Credential `json:"api_keys"`         // oldest first
	Warning string       `json:"warning,omitzero"` // A warning to show before anybody resumes keys.
}

// SuspendedAPIKeysRequest chooses suspended keys. Set either `ids` or `all`.
type SuspendedAPIKeysRequest struct {
	IDs []string `json:"ids,omitzero"` // The IDs of suspended keys.
	All bool     `json:"all,omitzero"` // all suspended keys
}

// APIKeysChanged says which suspended keys were resumed or revoked.
type APIKeysChanged struct { //nolint:revive // a Key signs tokens
	IDs []string `json:"ids"`
}
