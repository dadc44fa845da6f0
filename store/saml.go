package store

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// SAMLKeys returns all SAML signing keys, ordered by the time they start signing.
func (r *Reader) SAMLKeys() []iam.SAMLKey {
	keys := samlKeys.page(r, nil, iam.MaxSAMLKeys)
	slices.SortFunc(keys, func(a, b iam.SAMLKey) int { return cmp.Compare(a.SignFrom, b.SignFrom) })
	return keys
}

// PutSAMLKey writes a key.
func (tx *Tx) PutSAMLKey(k iam.SAMLKey) { samlKeys.put(tx, k) }

// DeleteSAMLKey removes a key.
func (tx *Tx) DeleteSAMLKey(id iam.ID) { samlKeys.remove(tx, id[:]) }
