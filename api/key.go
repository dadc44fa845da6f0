package api

import "time"

// Key is a signing key, without its private part.
type Key struct {
	ID        string    `json:"kid"`
	Algorithm string    `json:"algorithm"`
	Created   time.Time `json:"created"`
	SignFrom  time.Time `json:"sign_from"`
	// When Keystone will delete the key. Null if that time is not known yet.
	VerifyUntil *time.Time `json:"verify_until"`
	// The state of the key: "published" (not used for signing yet), "signing", or "retired" (used only to verify existing tokens).
	Status string `json:"status"`
	// The public key in PEM (SubjectPublicKeyInfo). Empty for an HS256 key, which is a shared secret.
	PublicKey string `json:"public_key"`
}

// Keys are all signing keys, in the order in which Keystone starts using them.
type Keys struct {
	Keys []Key `json:"keys"`
}

// RotateKeyRequest creates a new signing key.
type RotateKeyRequest struct {
	// Set to true if a key was stolen. Keystone then starts signing with the new key at once. All tokens that were signed with other keys
	// become invalid.
	Immediately bool `json:"immediately,omitzero"`
}

// Stats are statistics about the cluster and about the node that answers.
type Stats struct {
	Users       int `json:"users"` // The number of users.
	ActiveUsers int `json:"active_users"`
	Clients     int `json:"clients"`  // The number of clients.
	Roles       int `json:"roles"`    // The number of roles.
	Scopes      int `json:"scopes"`   // The number of scopes.
	Sessions    int `json:"sessions"` // The number of sessions.
	Revocations int `json:"revocations"`
	Keys        int `json:"keys"` // The number of signing keys.
	// When the numbers were counted. A large cluster reuses recent counts instead of counting for each request.
	CountedAt        time.Time `json:"counted_at"`
	RememberedTokens int       `json:"remembered_tokens"` // The number of verified tokens in this node's memory.
	StoreBytes       int64     `json:"store_bytes"`       // The size of this node's data, in bytes.
	LogIndex         uint64    `json:"log_index"`         // The log index up to which this node has applied all changes.
	UptimeSeconds    int64     `json:"uptime_seconds"`
	Node             string    `json:"node"`
	Version          string    `json:"version"`
}
