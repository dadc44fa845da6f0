package api

import "time"

// AuditEvent is one entry of the audit log. Its hash is the SHA-256 over the line "keystone audit entry v1"
// and sequence, time (in microseconds since 1970), type, actor, target, result, reason, ip_address,
// user_agent, request_id, count, previous_hash and, if there is one, session_id, in this order: numbers as 8 bytes, the most
// significant first, texts, the previous hash (as 32 bytes) and the session (as 16 bytes) behind their length as a number.
// The hash covers no other member.
type AuditEvent struct {
	Sequence     uint64    `json:"sequence"`
	Hash         string    `json:"hash"`          // The hash of this event, in hexadecimal.
	PreviousHash string    `json:"previous_hash"` // The hash of the previous event. All zeroes for the first event.
	Time         time.Time `json:"time"`
	Type         string    `json:"type"` // The type of the event, such as user.created.
	// Who caused the event: a user ID, a client_id, "operator" or "system". A client_id that could be mistaken for one of the others has the
	// prefix "client:". Empty if the caller was not authenticated.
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
	// How many identical refusals this event stands for. Absent if only one.
	Count uint64 `json:"count,omitzero"`

	ClientID    string `json:"client_id,omitzero"`   // the application of a sign-in, a session or a refusal
	UserID      string `json:"user_id,omitzero"`     // the person of a sign-in, a session or a refusal, if that is known
	Username    string `json:"username,omitzero"`    // The username of that person, if the account still exists.
	Cause       string `json:"cause,omitzero"`       // the true reason of a refusal, which the caller may not have been told, such as wrong_password
	Explanation string `json:"explanation,omitzero"` // the cause as a sentence
	// OtherRequestIDs are those of up to 20 further refusals that the event stands for, separated by spaces.
	OtherRequestIDs string `json:"other_request_ids,omitzero"`
	// Routine says that the event continues or repeats another one, as a refresh or the exchange of a code does.
	Routine bool `json:"routine,omitzero"`

	// The site that reported the event to this center. The sequence number and hashes then belong to that site's log. Absent if the event
	// happened here.
	Site string `json:"site,omitzero"`
	// `gap` if events of that site are missing before this one, and `fork` if it contradicts them.
	SiteBreak string `json:"site_break,omitzero"`
}

// LiveEvent is one message of a stream of events.
type LiveEvent struct {
	Sequence uint64      `json:"sequence"`       // The position of the stream. When you reconnect, start after it.
	Event    *AuditEvent `json:"event,omitzero"` // The event. Absent in messages that only keep the stream alive.
	// Whether more events were missed than the stream can replay. Read the rest from the audit log.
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

// AuditCheckpoint is a signed statement that the event with that sequence number had that hash. The
// Ed25519 signature is over the line "keystone audit checkpoint v1", then sequence, hash (as 32 bytes), time (in
// microseconds since 1970) and 1 for removed, else 0; numbers as 8 bytes, the most significant first.
type AuditCheckpoint struct {
	Sequence  uint64    `json:"sequence"`
	Hash      string    `json:"hash"`
	Time      time.Time `json:"time"`
	Removed   bool      `json:"removed"`   // the events up to this one were removed because of their age or number
	PublicKey string    `json:"key"`       // The public key, in hexadecimal.
	Signature string    `json:"signature"` // The signature, in hexadecimal.
}

// AuditCheckpoints holds the signed checkpoints for verifying the audit log.
type AuditCheckpoints struct {
	Sequence    uint64            `json:"sequence"` // The sequence number of the last event, or 0 if there is none.
	Hash        string            `json:"hash"`     // The hash of the last event.
	Checkpoints []AuditCheckpoint `json:"checkpoints"`
	Next        uint64            `json:"next,omitzero"` // Send this value as after to get the remaining checkpoints.
}
