package api

import "time"

// ImportAPIKey is an API key of another system. A key that has ended in Keystone is never imported again.
type ImportAPIKey struct {
	// The SHA-256 of the key in hexadecimal. A prefix such as "42|" is not part of the key. In notes and deletions, the
	// key's ID is the UUID that consists of the first 16 bytes of the SHA-256 of these 32 bytes.
	KeyHash  string `json:"key_hash"`
	UserID   string `json:"user_id,omitempty"`   // The ID of the imported user who owns the key.
	ClientID string `json:"client_id,omitempty"` // The client_id of the service that owns the key, if no user does.
	// The organization that owns the key, named as in a user's row. Its keys belong to one robot, which Keystone creates.
	Organization      string   `json:"organization,omitempty"`
	OrganizationTitle string   `json:"organization_title,omitempty"` // The title that the organization gets if it is new.
	Roles             []string `json:"roles,omitempty"`              // The roles that the organization's robot gets if it is new.
	// The client_id of the application or API that the key is for. Required with `user_id` or `organization`.
	Application string `json:"application,omitempty"`
	Name        string `json:"name,omitempty"` // A name that says what the key is for.
	// The scopes that the key grants while its owner has them. "*" stands for all scopes that the owner has now.
	Scopes []string `json:"scopes,omitempty"`
	// When the key expires. The default and the maximum is 730 days after the key's first import.
	ExpiresAt time.Time `json:"expires_at,omitzero"`
	LastUsed  time.Time `json:"last_used,omitzero"` // When the key was last used in the other system.
}
