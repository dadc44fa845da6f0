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
	// PublicKey is the public half in PEM (SubjectPublicKeyInfo). Empty for the shared secret of HS256.
	PublicKey string `json:"public_key"`
}

// Keys lists all signing keys, in the order in which they start to sign.
type Keys struct {
	Keys []Key `json:"keys"`
}

// RotateKeyRequest makes a new signing key.
type RotateKeyRequest struct {
	// Set this if a key was stolen. Keystone starts signing with the new key at once, and all tokens signed with other keys become invalid.
	Immediately bool `json:"immediately,omitzero"`
}

// Stats has counts for the cluster, and for the node that answers.
type Stats struct {
	Users       int `json:"users"`
	ActiveUsers int `json:"active_users"`
	Clients     int `json:"clients"`
	Roles       int `json:"roles"`
	Scopes      int `json:"scopes"`
	Sessions    int `json:"sessions"`
	Revocations int `json:"revocations"`
	Keys        int `json:"keys"`
	// When the numbers were counted. A large cluster reuses recent counts instead of counting for each request.
	CountedAt        time.Time `json:"counted_at"`
	RememberedTokens int       `json:"remembered_tokens"` // The number of verified tokens in this node's memory.
	StoreBytes       int64     `json:"store_bytes"`       // size of this node's state
	LogIndex         uint64    `json:"log_index"`         // The log index up to which this node has applied all changes.
	UptimeSeconds    int64     `json:"uptime_seconds"`
	Node             string    `json:"node"`
	Version          string    `json:"version"`
}
