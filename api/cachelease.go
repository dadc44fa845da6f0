package api

// HeaderCacheStream names a caller's stream in a batch introspection. The answer then says how its results may be cached.
const HeaderCacheStream = "Keystone-Cache-Stream"

// CacheLeaseRequest opens, polls or closes a stream of revocation notices. A service that caches introspection results needs this stream.
type CacheLeaseRequest struct {
	// The name of the calling process: 1 to 100 letters, digits, dots, underscores, colons and hyphens. Send this field to open a stream.
	Caller string `json:"caller,omitzero"`
	// The stream to poll or close.
	Stream string `json:"stream,omitzero"`
	// Acknowledges the revocation notices in an earlier response. Apply the notices to your cache, and then send the `index` of that
	// response here.
	Ack uint64 `json:"ack,omitzero"`
	// Set to true when your service has stopped using its cache. Revocations then no longer wait for your service.
	Release bool `json:"release,omitzero"`
}

// CacheLease is the response to a service that caches introspection results. The response lists the revocation notices that the service
// has not acknowledged yet. The response may also renew the service's lease, which is its permission to use the cache.
type CacheLease struct {
	Stream string `json:"stream"`
	// The sequence number of the last revocation notice. Each node numbers its notices separately.
	Index uint64 `json:"index"`
	// How long your service may answer from its cache, in milliseconds. The time starts when your service sent the request. Apply the
	// revocation notices to the cache before you use it. 0 means that Keystone has not renewed the lease (the permission to use the cache).
	LeaseMs int64    `json:"lease_ms"`
	Tags    []string `json:"tags,omitzero"`  // The caller must remove every cached answer that has one of these tags.
	Clear   bool     `json:"clear,omitzero"` // Whether the caller must empty its whole cache.
}

// CacheTerms are the rules for caching the results of a batch introspection.
type CacheTerms struct {
	Stream string `json:"stream"`
	// The sequence number of the last revocation notice that is taken into account in these results. If you have already received a later
	// notice, do not cache the results.
	Index   uint64       `json:"index"`
	Entries []CacheEntry `json:"entries"` // One cache entry for each result.
}

// CacheEntry holds the rules for caching one introspection result.
type CacheEntry struct {
	// Opaque tags for the token, and for its session, user and client. Remove the result from your cache when a revocation notice lists one
	// of these tags.
	Tags []string `json:"tags,omitzero"`
	// How long your service may cache the result, in milliseconds. The time starts when your service sent the request. 0 means that your
	// service must not cache the result.
	TTLMs int64 `json:"ttl_ms"`
}

// SlowCaller is a service that caches introspection results and has delayed a revocation. Within the last ten minutes, the service was late
// in acknowledging a revocation notice.
type SlowCaller struct {
	ClientID string `json:"client_id"`
	Caller   string `json:"caller"`  // The name that the service sent when it opened its stream of revocation notices.
	Address  string `json:"address"` // The service's IP address.
	Late     int    `json:"late"`    // How many revocation notices the service acknowledged late.
	// Whether the node currently denies this service permission (a lease) to cache introspection results.
	Paused bool `json:"paused"`
}
