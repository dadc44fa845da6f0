package fsm

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AddKey publishes a signing key. Invariant: a kid always names the same key; a retired key verifies until its last token has expired, and
// is then deleted. The compatible mode's secret is configured rather than generated. It may sign again while it still verifies, so that a
// change of algorithm can be undone.
type AddKey struct {
	Key iam.Key `cbor:"1,keyasint"`
	// RevokeOthers forgets every other key at once, for when one was stolen: whatever they signed is dead.
	RevokeOthers bool `cbor:"2,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking.
func (c *AddKey) Revokes() bool { return c.RevokeOthers }

func (c *AddKey) event() Event {
	if c.RevokeOthers {
		return Event{"key.replaced", c.Key.ID}
	}
	return Event{"key.added", c.Key.ID}
}

// Validate implements Command.
func (c *AddKey) Validate() error {
	if c.Key.ID == "" || len(c.Key.ID) > 128 || len(c.Key.Sealed) == 0 || c.Key.SignFrom <= 0 {
		return iam.Errorf(iam.InternalError, "A signing key needs an id, encrypted key material and the time at which it starts signing.")
	}
	return nil
}

func (c *AddKey) apply(tx *store.Tx, m Meta) (any, error) {
	if err := refuseStolenKey(&tx.Reader, c.Key); err != nil {
		return nil, err
	}
	k := c.Key
	k.CreatedAt, k.VerifyUntil = m.At, 0
	same, exists := tx.Key(k.ID)
	if exists && (same.VerifyUntil == 0 || same.Algorithm != "HS256" || k.Algorithm != "HS256") {
		return nil, iam.Errorf(iam.Conflict, "The new signing key was not added, because Keystone already has a key with the same id. Run \"keystone key list\" to see the current keys.")
	}
	old := slices.DeleteFunc(tx.Keys(), func(other iam.Key) bool { return other.ID == k.ID })
	if c.RevokeOthers {
		// Delete the keys instead of expiring them, which would take effect late on a node whose clock is behind.
		for _, other := range old {
			tx.DeleteKey(other.ID)
		}
		old = nil
	}
	old = slices.DeleteFunc(old, func(other iam.Key) bool { return !follows(k, other) })
	for _, other := range old {
		// Two proposers may plan at the same time. The key that came last must sign last, or one
		// that is forgotten soon would sign forever.
		k.SignFrom = max(k.SignFrom, other.SignFrom+1)
	}
	for _, old := range old {
		if old.VerifyUntil == 0 {
			old.VerifyUntil = max(k.SignFrom, m.At).Add(iam.MaxTokenLifetime + time.Hour)
			tx.PutKey(old)
		}
	}
	tx.PutKey(k)
	return nil, nil
}

// follows tells whether k succeeds other. Default keys succeed each other, and so do Beside keys with the same algorithm.
func follows(k, other iam.Key) bool {
	return k.Beside == other.Beside && (!k.Beside || k.Algorithm == other.Algorithm)
}

// ResealKeys replaces the sealed form of keys after the cluster's secret was changed. Keys that are
// gone meanwhile stay gone. Its value is the number of keys that it replaced.
type ResealKeys struct {
	Keys []SealedKey `cbor:"1,keyasint"`
}

// SealedKey is a key's private part under a new key-encryption key.
type SealedKey struct {
	ID     string `cbor:"1,keyasint"`
	Sealed []byte `cbor:"2,keyasint"`
}

// EventKeysResealed is the audit entry that follows a change of the cluster secret.
const EventKeysResealed = "key.resealed"

func (c *ResealKeys) event() Event { return Event{EventKeysResealed, ""} }

// Validate implements Command.
func (c *ResealKeys) Validate() error {
	for _, k := range c.Keys {
		if k.ID == "" || len(k.ID) > 128 || len(k.Sealed) == 0 {
			return iam.Errorf(iam.InternalError, "A signing key needs an id and encrypted key material.")
		}
	}
	return nil
}

func (c *ResealKeys) apply(tx *store.Tx, _ Meta) (any, error) {
	n := 0
	for _, sealed := range c.Keys {
		if k, ok := tx.Key(sealed.ID); ok {
			k.Sealed = sealed.Sealed
			tx.PutKey(k)
			n++
		}
	}
	return n, nil
}

// PutDataKey stores a data key. Invariant: an existing key can only be resealed, and only if Was matches its current sealed form.
type PutDataKey struct {
	Key iam.DataKey `cbor:"1,keyasint"`
	Was []byte      `cbor:"2,keyasint,omitempty"` // the sealed form that it replaces
}

func (*PutDataKey) event() Event { return Event{} }

// Validate implements Command.
func (c *PutDataKey) Validate() error {
	if c.Key.Name == "" || len(c.Key.Name) > 64 || len(c.Key.Sealed) == 0 || len(c.Key.Sealed) > 1024+32*int(c.Key.Generation) {
		return iam.Errorf(iam.InternalError, "A data encryption key needs a name and encrypted key material.")
	}
	return nil
}

func (c *PutDataKey) apply(tx *store.Tx, _ Meta) (any, error) {
	if is, exists := tx.DataKey(c.Key.Name); exists && !equal(is.Sealed, c.Was) {
		return nil, iam.Errorf(iam.Conflict, "Your request collided with another request that was changing Keystone's encryption keys. Try again.")
	}
	tx.PutDataKey(c.Key)
	return nil, nil
}
