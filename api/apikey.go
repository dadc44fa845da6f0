package api

import "time"

// APIKeyRequest creates an API key.
type APIKeyRequest struct { //nolint:revive // a Key signs tokens
	// A name that says what the key is for.
	Name string `json:"name"`
	// The scopes that the key grants. The key's owner must have these scopes. The key can't have scopes for Keystone's own API.
	Scopes []string `json:"scopes,omitzero"`
	// The number of days until the key expires, from 1 to 730. The default is 90.
	ExpiresInDays int64 `json:"expires_in_days,omitzero"`
	// The client_id of the API or application in which a user will use this API key. The key gets its audiences, access rules and
	// claims. An API accepts only the keys that name it. This field applies only to the keys of users.
	Application string `json:"application,omitzero"`
}

// APIKeyRotation replaces an API key with a new one that has the same name, scopes, application and lifetime.
type APIKeyRotation struct { //nolint:revive // a Key signs tokens
	// How long the old key keeps working, in seconds: from 0 to 2592000, which is 30 days. The default is 86400. The
	// old key's own expiry still applies.
	GraceSeconds *int64 `json:"grace_seconds,omitzero"`
}

// APIKey is a long-lived secret that scripts send as a bearer token. Services check the key by introspection or forward authentication.
type APIKey struct { //nolint:revive // a Key signs tokens
	ID     string   `json:"id"`
	Name   string   `json:"name"`
	Key    string   `json:"key,omitzero"` // The secret. It is shown only when the key is created.
	Scopes []string `json:"scopes"`
	// The client_id of the application in which the key is used. This field applies only to the keys of users.
	Application string     `json:"application,omitzero"`
	CreatedAt   time.Time  `json:"created_at"`
	ExpiresAt   time.Time  `json:"expires_at"`
	LastUsedAt  *time.Time `json:"last_used_at"` // When the key was last used, to within a few minutes. Null if it was never used.
	// Whether Keystone suspended the key when the cluster was restored or recovered. The key doesn't work until an administrator resumes
	// it.
	Suspended bool `json:"suspended,omitzero"`
	// The last four characters of the secret. Imported keys, and keys from before release 0.13.0, don't have this field.
	LastFour string `json:"last_four,omitzero"`
	// Whether a newer key has replaced this one, which works only until expires_at.
	Rotated bool `json:"rotated,omitzero"`
	// Whether the key is refused until a change is undone, for example because its robot or organization is disabled.
	Paused bool `json:"paused,omitzero"`
	// Since when an import has paused the key, because its row is missing or its owner is disabled. The key ends unless
	// both return within 30 days.
	PausedSince *time.Time `json:"paused_since,omitzero"`
	// The user or service that owns the key. Only the list of all keys has this field.
	Owner *CredentialParty `json:"owner,omitzero"`
}

// APIKeys are all API keys of a person or a service.
type APIKeys struct { //nolint:revive // a Key signs tokens
	APIKeys []APIKey `json:"api_keys"` // The API keys, oldest first.
}

// AllAPIKeys is one page of the API keys of all users and services.
type AllAPIKeys struct {
	APIKeys []APIKey `json:"api_keys"` // The API keys, oldest first.
	// The cursor for the next page, or null on the last page. A page can be short or empty even if more pages follow.
	NextCursor *string `json:"next_cursor"`
}
