package api

import "time"

// These headers of a batch introspection have one ID for each token, in the order of the tokens and with commas between
// them. They are no fields of the body, because a node may refuse a batch without reading it.
const (
	HeaderRequestIDs = "Keystone-Request-Ids"
	HeaderTraceIDs   = "Keystone-Trace-Ids"
)

// TokenRefusals lists the token checks that the nodes have recently refused, or answered slowly.
type TokenRefusals struct {
	Checks []RecordedCheck `json:"checks"` // The latest first.
	// How often each reason has occurred since the nodes started, the most frequent first. Empty if you ask for a `request_id`.
	Counts []RefusalCount `json:"counts"`
	// The nodes that did not answer. Their checks are missing.
	SilentNodes []string `json:"silent_nodes"`
}

// RecordedCheck is an introspection or a reverse proxy's check that was refused or slow.
type RecordedCheck struct {
	Time      time.Time `json:"time"`              // When the check was answered.
	Node      string    `json:"node"`              // The node that answered.
	RequestID string    `json:"request_id"`        // From the header `X-Request-ID`, or else the ID in Keystone's response.
	TraceID   string    `json:"trace_id,omitzero"` // From the header `traceparent`.
	Endpoint  string    `json:"endpoint"`          // The path at Keystone that was called.
	// The client that asked, or the application that the reverse proxy named. Absent if there is no such client.
	ClientID string `json:"client_id,omitzero"`
	// The ID of the token's user, or the client_id of its service. Absent unless the token is genuine.
	Subject    string  `json:"subject,omitzero"`
	DurationMs float64 `json:"duration_ms"` // How long the node took, in milliseconds.
	// What a slow check waited for. Absent if no wait was measured.
	Phases Phases `json:"phases,omitzero"`
	// A code such as `expired`, `revoked` or `wrong_audience`. It is `slow` if the token was accepted. It begins with
	// `caller_` if the credentials of the service that asked were refused.
	Reason      string `json:"reason"`
	Explanation string `json:"explanation"`     // A sentence that explains the reason.
	Remedy      string `json:"remedy,omitzero"` // How to solve the problem.
}

// Phases says how long a request waited for each thing, in milliseconds.
type Phases struct {
	LeaseMs    float64 `json:"lease_ms,omitzero"`     // For the leader to confirm that the node's data is current.
	HashWaitMs float64 `json:"hash_wait_ms,omitzero"` // For a turn to hash a password or an imported secret.
	HashMs     float64 `json:"hash_ms,omitzero"`      // For that hash.
	ProviderMs float64 `json:"provider_ms,omitzero"`  // For an outside server, such as an identity provider.
	CommitMs   float64 `json:"commit_ms,omitzero"`    // For the cluster to save a change.
	FenceMs    float64 `json:"fence_ms,omitzero"`     // For all nodes to confirm a revocation.
}

// RefusalCount is the number of a client's checks that had one reason.
type RefusalCount struct {
	ClientID string `json:"client_id,omitzero"` // Absent for the checks of no known client.
	Reason   string `json:"reason"`             // As in a check.
	Count    uint64 `json:"count"`              // The sum of all nodes that have answered.
}

// RefusalQuery selects recorded checks. An empty field selects all.
type RefusalQuery struct {
	ClientID  string
	RequestID string // or a trace ID
	Reason    string
	Limit     int // 0: DefaultRefusals
}

// How many checks a TokenRefusals lists.
const (
	DefaultRefusals = 20
	MaxRefusals     = 200
)
