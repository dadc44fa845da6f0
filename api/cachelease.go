package api

// HeaderCacheStream names a caller's stream in a batch introspection. The answer then says how its results may be cached.
const HeaderCacheStream = "Keystone-Cache-Stream"

// CacheLeaseRequest opens, polls or closes the stream of revocation notices for a service that caches introspection results.
type CacheLeaseRequest struct {
	// The name of the calling process: 1 to 100 letters, digits, dots, underscores, colons and hyphens. Send this field to open a stream.
	Caller string `json:"caller,omitzero"`
	// The stream to poll or close.
	Stream string `json:"stream,omitzero"`
	// Acknowledges the revocation notices in an earlier response. Apply the notices to your cache, and then send the `index` of that
	// response here.
	Ack uint64 `json:"ack,omitzero"`
	// Set to true when the caller has stopped using its cache, so that revocations no longer wait for the caller.
	Release bool `json:"release,omitzero"`
}

// CacheLease is the response to a service that caches introspection results. The response lists the revocation notices that the service
// has not acknowledged yet. The response may also renew the service's lease, which is its permission to use the cache.
type CacheLease struct {
	Stream string `json:"stream"`
	// The sequence number of the last revocation notice. Each node numbers its own notices, so this is not a Raft log index.
	Index uint64 `json:"index"`
	// How many milliseconds the caller may answer from its cache, counted from when the caller sent the request. The caller must first
	// apply the revocation notices to its cache. 0 means that the lease is not renewed.
	LeaseMs int64    `json:"lease_ms"`
	Tags    []string `json:"tags,omitzero"`  // The caller must remove every cached answer that has one of these tags.
	Clear   bool     `json:"clear,omitzero"` // Whether the caller must empty its whole cache.
}

// CacheTerms says how the results of a batch introspection may be cached.
type CacheTerms struct {
	Stream string `json:"stream"`
	// The index of the last revocation notice that Keystone took into account for these results. Do not cache the results if you have
	// already received a later notice.
	Index   uint64       `json:"index"`
	Entries []CacheEntry `json:"entries"` // One cache entry for each result.
}

// CacheEntry says how one result may be cached.
type CacheEntry struct {
	Tags []string `json:"tags,omitzero"` // Opaque tags that identify the result's token, session, user and client.
	// How many milliseconds the result may be cached, counted from when the request was sent. 0 means that the result must not be cached.
	TTLMs int64 `json:"ttl_ms"`
}

// SlowCaller is a service that caches introspection results, and that acknowledged a revocation notice late within the last ten minutes.
type SlowCaller struct {
	ClientID string `json:"client_id"`
	Caller   string `json:"caller"`  // The name that the service sent when it opened its stream of revocation notices.
	Address  string `json:"address"` // its IP address
	Late     int    `json:"late"`    // How many revocation notices the service acknowledged late.
	Paused   bool   `json:"paused"`  // Whether the node currently refuses to give this service a cache lease.
}
