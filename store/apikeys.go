package store

import "github.com/keystone-auth/keystone/internal/iam"

var apiKeys = table[iam.APIKey]{
	bucket: "api_keys",
	key:    func(k *iam.APIKey) []byte { return k.ID[:] },
	indexes: []index[iam.APIKey]{
		{bucket: "api_keys_by_digest", unique: true, keys: func(k *iam.APIKey) [][]byte { return [][]byte{k.Digest} }},
		{bucket: "api_keys_by_owner", keys: func(k *iam.APIKey) [][]byte { return [][]byte{k.Owner[:]} }},
		{bucket: "api_keys_by_expiry", keys: func(k *iam.APIKey) [][]byte { return instant(k.ExpiresAt) }},
		{bucket: "api_keys_by_client", keys: func(k *iam.APIKey) [][]byte { return digested(k.ClientID) }},
		// This index needs no new layout: a release without it refuses every state that has an SSH certificate.
		{bucket: "api_keys_by_serial", keys: serialKeys},
	},
}

// APIKey returns the API key with that id, even if it is no longer valid.
func (r *Reader) APIKey(id iam.ID) (iam.APIKey, bool) { return apiKeys.get(r, id[:]) }

// APIKeyByDigest is like APIKey, but finds the key by the digest of its secret.
func (r *Reader) APIKeyByDigest(digest []byte) (iam.APIKey, bool) {
	return apiKeys.by(r, "api_keys_by_digest", digest)
}

// APIKeysOf returns the API keys, device passwords and SSH certificates of a user or a client, oldest first.
func (r *Reader) APIKeysOf(owner iam.ID) []iam.APIKey {
	const paused = iam.MaxAPIKeys
	const most = iam.MaxKeysInRotation + paused + iam.MaxDevicePasswords + iam.MaxSSHCertificates
	return apiKeys.under(r, "api_keys_by_owner", owner[:], most)
}

// PutAPIKey writes an API key.
func (tx *Tx) PutAPIKey(k iam.APIKey) { apiKeys.put(tx, k) }

// DeleteAPIKey removes an API key.
func (tx *Tx) DeleteAPIKey(id iam.ID) { apiKeys.remove(tx, id[:]) }

// EachExpiringAPIKey visits the API keys, device passwords and SSH certificates that expire in a period, the earliest first.
func (r *Reader) EachExpiringAPIKey(from, until iam.Time, visit func(iam.APIKey)) {
	c := r.bucket("api_keys_by_expiry").cursor()
	for at, id := c.Seek(timeKey(from)); at != nil; at, id = c.Next() {
		k, exists := apiKeys.get(r, id)
		if k.ExpiresAt > until {
			return
		}
		if exists {
			visit(k)
		}
	}
}
