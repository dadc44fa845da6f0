package api

// HeaderCacheStream names a caller's stream in a batch introspection. The answer then says how its results may be cached.
const HeaderCacheStream = "Keystone-Cache-Stream"

// CacheLeaseRequest opens a stream of notices, polls it, or releases it.
type CacheLeaseRequest struct {
	// The name of the calling process: 1 to 100 letters, digits, dots, underscores, colons and hyphens. Send it to open a stream.
	Caller string `json:"caller,omitzero"`
	Stream string `json:"stream,omitzero"` // the stream to poll or release
	Ack    uint64 `json:"ack,omitzero"`    // the index of the last answer whose notices the caller has applied
	// Set to true when the caller has stopped using its cache, so that revocations no longer wait for the caller.
	Release bool `json:"release,omitzero"`
}

// CacheLease contains the notices since the last one that the caller acknowledged, and may renew the caller's lease.
type CacheLease struct {
	Stream string `json:"stream"`
	Index  uint64 `json:"index"` // The index of the last notice. It counts notices on this node, not log entries.
	// How many milliseconds the caller may answer from its cache, counted from when it sent the request. The caller must apply the notices
	// first. 0 means that the lease is not renewed.
	LeaseMs int64    `json:"lease_ms"`
	Tags    []string `json:"tags,omitzero"`  // The caller must remove every cached answer that has one of these tags.
	Clear   bool     `json:"clear,omitzero"` // Whether the caller must empty its whole cache.
}

// CacheTerms says how the results of a batch introspection may be cached.
type CacheTerms struct {
	Stream string `json:"stream"`
	// The index of the last notice that the results include. Do not cache them if you have seen a later notice.
	Index   uint64       `json:"index"`
	Entries []CacheEntry `json:"entries"` // One cache entry for each result.
}

// CacheEntry says how one result may be cached.
type CacheEntry struct {
	Tags []string `json:"tags,omitzero"` // Opaque tags that identify the result's token, session, user and client.
	// How many milliseconds the result may be cached, counted from when the request was sent. 0 means that it must not be cached.
	TTLMs int64 `json:"ttl_ms"`
}

// SlowCaller is a caller with a cache lease that has acknowledged a notice late during the last ten minutes.
type SlowCaller struct {
	ClientID string `json:"client_id"`
	Caller   string `json:"caller"`  // the name that the process gave itself
	Address  string `json:"address"` // its IP address
	Late     int    `json:"late"`    // How many notices the caller acknowledged late.
	Paused   bool   `json:"paused"`  // Whether the caller is currently refused a lease.
}
