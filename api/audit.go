package api

import "time"

// AuditEvent is one entry of the audit log. Its hash is the SHA-256 of these values, in this order: the line "keystone audit entry v1",
// sequence, time (in microseconds since 1970), type, actor, target, result, reason, ip_address, user_agent, request_id, count,
// previous_hash, and session_id if there is one. Numbers are encoded as 8 bytes, with the most significant byte first. Each string is
// encoded as its length in bytes (an 8-byte number), followed by its bytes. previous_hash (32 bytes) and session_id (16 bytes) are encoded
// in the same way, as raw bytes after their length. The hash covers no other field.
type AuditEvent struct {
	Sequence     uint64    `json:"sequence"`
	Hash         string    `json:"hash"`          // The hash of this event, in hexadecimal.
	PreviousHash string    `json:"previous_hash"` // The hash of the previous event. All zeroes for the first event.
	Time         time.Time `json:"time"`          // When the event happened.
	Type         string    `json:"type"`          // The type of the event, such as user.created.
	// Who caused the event: a user ID, a client_id, "operator" or "system". A client_id that looks like one of the other values gets the
	// prefix "client:", as in "client:system". Empty if the caller was not authenticated.
	Actor string `json:"actor"`
	// The name of the user or client that caused the event. Absent if that user or client no longer exists. For the
	// operator, it names the Linux user, as in "operator (root)". The hash covers that name, because `user_agent` begins with it.
	ActorName string `json:"actor_name,omitzero"`
	Target    string `json:"target"` // The user or resource that the event is about.
	// The name of the user or resource that the event is about. Absent for a deleted user.
	TargetName string `json:"target_name,omitzero"`
	Result     string `json:"result"` // Either `success` or `refused`.
	// For a refusal, its error code. For a change of permissions, what was added and removed, such as "+admin -user".
	// For the deletion of a resource, its name, such as "name=shop". For the types that end with values_changed, and for
	// user.attributes_changed, the old and new values, such as "trade_limit: 1000 -> 5000; desk: changed".
	Reason    string `json:"reason"`
	IPAddress string `json:"ip_address"` // The IP address from which the request came.
	UserAgent string `json:"user_agent"` // The browser or program that sent the request.
	RequestID string `json:"request_id"`
	SessionID string `json:"session_id,omitzero"` // The session that was started, refreshed or ended.
	// How many identical refused requests are combined in this one event. Absent if there was only one.
	Count uint64 `json:"count,omitzero"`

	// The client_id of the application that was involved in the sign-in, session or refused request.
	ClientID string `json:"client_id,omitzero"`
	// The ID of the user who was involved in the sign-in, session or refused request. Absent if the user is not known.
	UserID   string `json:"user_id,omitzero"`
	Username string `json:"username,omitzero"` // The username that belongs to user_id, if the account still exists.
	// The name of the identity provider of a sign-in, a link or a new account.
	Provider string `json:"provider,omitzero"`
	// The actual reason why the request was refused, such as wrong_password. The caller may have been given a less specific error.
	Cause string `json:"cause,omitzero"`
	// A sentence that explains the value of `cause`.
	Explanation string `json:"explanation,omitzero"`
	// The IDs of up to 20 other refused requests that are combined in this event, separated by spaces.
	OtherRequestIDs string `json:"other_request_ids,omitzero"`
	// Whether this is a routine event that merely continues or repeats an earlier one. Examples are a token refresh and the exchange of an
	// authorization code.
	Routine bool `json:"routine,omitzero"`
	// The name of the import or sync that made the change. Absent if the change did not come from an import.
	Import string `json:"import,omitzero"`

	// The site (remote cluster) that reported the event. The sequence number and hashes then belong to that site's log. Absent if the event
	// happened in this cluster.
	Site string `json:"site,omitzero"`
	// Marks a break in a site's audit log. The value is "gap" if some of the site's events are missing before this event. The value is
	// "fork" if this event contradicts the site's earlier events.
	SiteBreak string `json:"site_break,omitzero"`
}

// ExportedAuditEvent is one line of an export of the audit log.
type ExportedAuditEvent struct {
	AuditEvent
	// The checkpoint that records the deletion of all earlier events, and the checkpoint of this event. Most events have neither.
	Checkpoints []AuditCheckpoint `json:"checkpoints,omitzero"`
}

// LiveEvent is one message in the live stream of audit events.
type LiveEvent struct {
	// The current position in the stream. When you reconnect, send this value in the parameter `after`.
	Sequence uint64      `json:"sequence"`
	Event    *AuditEvent `json:"event,omitzero"` // The event. Absent in messages that only keep the stream alive.
	// Whether you have missed too many events for the stream to resend them all. If so, read the missing events from the audit log.
	Partial bool `json:"partial,omitzero"`
}

// AuditEvents is one page of the audit log. By default, the newest event comes first.
type AuditEvents struct {
	Events []AuditEvent `json:"events"`
	// Whether the search or the count stopped before the end of the log. If so, `total` counts only the events that were
	// found so far. Send `next_cursor` to continue the search.
	Partial bool `json:"partial,omitzero"`
	// Whether this node is still building the index of the audit log, as it does after an upgrade. Until it has finished,
	// searches scan the log, and may be `partial`.
	Indexing bool `json:"indexing,omitzero"`
	// Whether `search` matches the names of more than 1,000 users. Only those who signed in most recently are then found
	// by their name.
	TooManyNames bool `json:"too_many_names,omitzero"`
	Page
}

// AuditCheckpoint is a signed record of the hash of one audit event. The Ed25519 signature covers these values, in this order: the line
// "keystone audit checkpoint v1", sequence, hash (as 32 bytes), time (in microseconds since 1970), and `removed` (1 for true, 0 for false).
// Numbers are encoded as 8 bytes, with the most significant byte first.
type AuditCheckpoint struct {
	Sequence uint64    `json:"sequence"`
	Hash     string    `json:"hash"`
	Time     time.Time `json:"time"`
	// Whether Keystone has deleted the events up to this checkpoint. Keystone deletes events when they are too old, or when the log grows
	// too long.
	Removed   bool   `json:"removed"`
	PublicKey string `json:"key"`       // The public key, in hexadecimal.
	Signature string `json:"signature"` // The signature, in hexadecimal.
}

// AuditCheckpoints are the signed checkpoints with which you can verify the audit log.
type AuditCheckpoints struct {
	Sequence    uint64            `json:"sequence"` // The sequence number of the last event, or 0 if there is none.
	Hash        string            `json:"hash"`     // The hash of the last event.
	Checkpoints []AuditCheckpoint `json:"checkpoints"`
	Next        uint64            `json:"next,omitzero"` // To get the remaining checkpoints, send this value in the parameter `after`.
}
