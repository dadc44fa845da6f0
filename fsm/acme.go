package fsm

import (
	"crypto/sha256"
	"crypto/subtle"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Limits on certificate data in the state. A host name needs three items and a challenge needs one, which leaves room for many names and for
// leftover items.
const (
	maxACMEItems = 1000
	maxACMEKey   = 512
	maxACMEValue = 64 << 10
	maxLocks     = 1000
	maxLockName  = 255
	// MaxLockSeconds is the longest time for which a lock can be taken or extended.
	MaxLockSeconds = 600
)

// PutACME stores an item of certificate data. Invariant: the item was sealed before it was proposed, so that no private
// key is in the log in the clear, and there are never more than maxACMEItems.
type PutACME struct {
	Key    string `cbor:"1,keyasint"`
	Sealed []byte `cbor:"2,keyasint"`
	// OldValue, if set, is the SHA-256 of the sealed value to replace. It keeps resealing from overwriting a newer value.
	OldValue []byte `cbor:"3,keyasint,omitempty"`
}

// event is zero because certificate data affects no permissions, and a single challenge causes several writes.
func (*PutACME) event() Event { return Event{} }

// Validate implements Command.
func (c *PutACME) Validate() error {
	if c.Key == "" || len(c.Key) > maxACMEKey || len(c.Sealed) == 0 || len(c.Sealed) > maxACMEValue ||
		(len(c.OldValue) != 0 && len(c.OldValue) != sha256.Size) {
		return iam.Errorf(iam.InternalError, "To store certificate data, the key must be at most 512 bytes and the encrypted value at most 64 KiB.")
	}
	return nil
}

func (c *PutACME) apply(tx *store.Tx, m Meta) (any, error) {
	old, exists := tx.ACMEItem(c.Key)
	if len(c.OldValue) > 0 {
		sum := sha256.Sum256(old.Sealed)
		if !exists || subtle.ConstantTimeCompare(sum[:], c.OldValue) != 1 {
			return nil, iam.Errorf(iam.PreconditionFailed, "Another node changed the stored certificate data in the meantime: read the data again.")
		}
	}

	if !exists && len(tx.ACMEItems("", maxACMEItems)) == maxACMEItems {
		return nil, iam.Errorf(iam.Conflict, "The cluster can't store any more TLS certificates. List fewer host names in the setting KEYSTONE_ACME_DOMAINS.")
	}

	tx.PutACMEItem(iam.ACMEItem{Key: c.Key, Sealed: c.Sealed, ModifiedAt: m.At})
	return nil, nil
}

// DeleteACME deletes the item with this key, and all items below the key. It is idempotent. Its value is the number of
// deleted items.
type DeleteACME struct {
	Key string `cbor:"1,keyasint"`
}

func (*DeleteACME) event() Event { return Event{} }

// Validate implements Command.
func (c *DeleteACME) Validate() error {
	if c.Key == "" || len(c.Key) > maxACMEKey {
		return iam.Errorf(iam.InternalError, "Keystone can't delete the certificate data, because the name of the item is missing or too long.")
	}
	return nil
}

func (c *DeleteACME) apply(tx *store.Tx, _ Meta) (any, error) {
	gone := tx.ACMEItems(c.Key+"/", maxACMEItems)
	if item, exists := tx.ACMEItem(c.Key); exists {
		gone = append(gone, item)
	}
	for _, item := range gone {
		tx.DeleteACMEItem(item.Key)
	}
	return len(gone), nil
}

// TakeLock acquires or extends a lock. Invariant: nobody else holds the lock, unless it has expired.
type TakeLock struct {
	Name    string `cbor:"1,keyasint"`
	Holder  iam.ID `cbor:"2,keyasint"`
	Seconds int64  `cbor:"3,keyasint"`
}

func (*TakeLock) event() Event { return Event{} }

// Validate implements Command.
func (c *TakeLock) Validate() error {
	if c.Name == "" || len(c.Name) > maxLockName || c.Holder.IsZero() || c.Seconds < 1 || c.Seconds > MaxLockSeconds {
		return iam.Errorf(iam.InternalError, "A lock needs a name of at most 255 bytes, a holder, and a duration of at most ten minutes.")
	}
	return nil
}

func (c *TakeLock) apply(tx *store.Tx, m Meta) (any, error) {
	held, exists := tx.Lock(c.Name)
	switch {
	case exists && held.Holder != c.Holder && held.ExpiresAt > m.At:
		return nil, iam.Errorf(iam.Conflict, "Another node or task already holds this lock.")
	case !exists && len(tx.Locks(maxLocks)) == maxLocks:
		return nil, iam.Errorf(iam.Conflict, "Keystone can't get an internal lock for this task, because the cluster already stores the maximum of %d locks.", maxLocks)
	}

	tx.PutLock(iam.Lock{Name: c.Name, Holder: c.Holder, ExpiresAt: m.At + iam.Time(c.Seconds*1_000_000)})
	return nil, nil
}

// ReleaseLock releases a lock. It is idempotent: if another holder has taken the lock since, nothing changes.
type ReleaseLock struct {
	Name   string `cbor:"1,keyasint"`
	Holder iam.ID `cbor:"2,keyasint"`
}

func (*ReleaseLock) event() Event { return Event{} }

// Validate implements Command.
func (c *ReleaseLock) Validate() error {
	if c.Name == "" || len(c.Name) > maxLockName || c.Holder.IsZero() {
		return iam.Errorf(iam.InternalError, "The request to release a lock must name the lock and its holder.")
	}
	return nil
}

func (c *ReleaseLock) apply(tx *store.Tx, _ Meta) (any, error) {
	if held, exists := tx.Lock(c.Name); exists && held.Holder == c.Holder {
		tx.DeleteLock(c.Name)
	}
	return nil, nil
}
