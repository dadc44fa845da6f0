package api

import "time"

// AuditEvent is one entry of the audit log. Its hash is the SHA-256 of these values, in this order: the line "keystone audit entry v1",
// sequence, time (in microseconds since 1970), type, actor, target, result, reason, ip_address, user_agent, request_id, count,
// previous_hash, and session_id if there is one. Numbers are encoded as 8 bytes, the most significant first. Texts, the previous hash (32
// bytes) and the session (16 bytes) are each preceded by their length as a number. The hash covers no other field.
type AuditEvent struct {
	Sequence     uint64    `json:"sequence"`
	Hash         string    `json:"hash"`          // The hash of this event, in hexadecimal.
	PreviousHash string    `json:"previous_hash"` // The hash of the previous event. All zeroes for the first event.
	Time         time.Time `json:"time"`
	Type         string    `json:"type"` // The type of the event, such as user.created.
	// Who caused the event: a user ID, a client_id, "operator" or "system". A client_id gets the prefix "client:" if it looks like a user ID
	// or one of those two words. Empty if the caller was not authenticated.
	Actor      string `json:"actor"`
	ActorName  string `json:"actor_name,omitzero"`  // The name of the user or client, if it still exists.
	Target     string `json:"target"`               // The user or resource that the event is about.
	TargetName string `json:"target_name,omitzero"` // The name of the user, client, role or scope, if it still exists.
	Result     string `json:"result"`               // success or refused
	// For a refusal, its error code. For a change of permissions, what was added and removed, such as "+admin -user".
	Reason    string `json:"reason"`
	IPAddress string `json:"ip_address"`
	UserAgent string `json:"user_agent"`
	RequestID string `json:"request_id"`
	SessionID string `json:"session_id,omitzero"` // The session that was started, refreshed or ended.
	// How many identical refused requests are combined in this one event. Absent if there was only one.
	Count uint64 `json:"count,omitzero"`

	ClientID string `json:"client_id,omitzero"` // The application at which the user signed in, had the session, or was refused.
	UserID   string `json:"user_id,omitzero"`   // The ID of the user who signed in, had the session, or was refused. Absent if the user is not known.
	Username string `json:"username,omitzero"`  // The username that belongs to user_id, if the account still exists.
	// The actual reason why the request was refused, such as wrong_password. The caller may have been given a less specific error.
	Cause       string `json:"cause,omitzero"`
	Explanation string `json:"explanation,omitzero"` // A sentence that explains the field cause.
	// If the event combines several refused requests, the IDs of up to 20 more of these requests, separated by spaces.
	OtherRequestIDs string `json:"other_request_ids,omitzero"`
	// Whether the event only continues or repeats another event, such as a token refresh or the exchange of an authorization code.
	Routine bool `json:"routine,omitzero"`

	// The site that reported the event to this center. The sequence number and hashes then belong to that site's log. Absent if the event
	// happened here.
	Site string `json:"site,omitzero"`
	// Set to `gap` if events of that site are missing before this event, or to `fork` if this event contradicts the site's earlier events.
	SiteBreak string `json:"site_break,omitzero"`
}

// LiveEvent is one message of a stream of events.
type LiveEvent struct {
	Sequence uint64      `json:"sequence"`       // The current position in the stream. When you reconnect, send it in the parameter `after`.
	Event    *AuditEvent `json:"event,omitzero"` // The event. Absent in messages that only keep the stream alive.
	// Whether the client has missed more events than the stream can send again. Read the missing events from the audit log.
	Partial bool `json:"partial,omitzero"`
}

// AuditEvents is one page of the audit log, the newest first unless another order is asked for.
type AuditEvents struct {
	Events []AuditEvent `json:"events"`
	// Whether the search stopped before the end of the log. If so, total counts the events found so far, and next_cursor continues the
	// search.
	Partial bool `json:"partial,omitzero"`
	Page
}

// AuditCheckpoint is a signed statement of the hash of one audit event. The signature is Ed25519. It covers, in this order: the line
// "keystone audit checkpoint v1", sequence, hash (as 32 bytes), time (in microseconds since 1970), and 1 if removed is true or else 0.
// Numbers are encoded as 8 bytes, the most significant first.
type AuditCheckpoint struct {
	Sequence  uint64    `json:"sequence"`
	Hash      string    `json:"hash"`
	Time      time.Time `json:"time"`
	Removed   bool      `json:"removed"`   // Whether the events up to this checkpoint were removed, because they were too old or too many.
	PublicKey string    `json:"key"`       // The public key, in hexadecimal.
	Signature string    `json:"signature"` // The signature, in hexadecimal.
}

// AuditCheckpoints holds the signed checkpoints for verifying the audit log.
type AuditCheckpoints struct {
	Sequence    uint64            `json:"sequence"` // The sequence number of the last event, or 0 if there is none.
	Hash        string            `json:"hash"`     // The hash of the last event.
	Checkpoints []AuditCheckpoint `json:"checkpoints"`
	Next        uint64            `json:"next,omitzero"` // To get the remaining checkpoints, send this value in the parameter `after`.
}
