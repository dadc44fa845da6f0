package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// WithdrawKey deletes a signing key at once, regardless of the tokens that it signed. Invariant: an active signing key remains. If the key
// is active, its published successor takes over, or Next if there is none. If it is pending, the previous key stays active.
type WithdrawKey struct {
	ID   string  `cbor:"1,keyasint"`
	Next iam.Key `cbor:"2,keyasint"` // signs from now on, if nobody else can take over
}

// Kind implements Command.
func (*WithdrawKey) Kind() Kind { return kindWithdrawKey }

// Revokes implements Command.
func (*WithdrawKey) Revokes() bool { return true }

func (c *WithdrawKey) event() Event { return Event{"key.withdrawn", c.ID} }

// Validate implements Command.
func (c *WithdrawKey) Validate() error {
	if c.ID == "" || len(c.ID) > 128 {
		return iam.Errorf(iam.InternalError, "The id of the key to withdraw is missing or longer than 128 bytes.")
	}
	return (&AddKey{Key: c.Next}).Validate()
}

func (c *WithdrawKey) apply(tx *store.Tx, m Meta) (any, error) {
	k, ok := tx.Key(c.ID)
	if !ok {
		return nil, iam.NoSuch("key")
	}
	if _, exists := tx.Key(c.Next.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "The key was not withdrawn, because Keystone failed to create a replacement key with a unique id. Try again.")
	}
	if !follows(c.Next, k) {
		return nil, iam.Errorf(iam.Conflict, "The key was not withdrawn, because Keystone failed to create a suitable replacement key. Try again.")
	}
	others := slices.DeleteFunc(tx.Keys(), func(other iam.Key) bool { return other.ID == k.ID || !follows(k, other) })
	slices.SortFunc(others, func(a, b iam.Key) int { return int(min(max(a.SignFrom-b.SignFrom, -1), 1)) })
	later := slices.IndexFunc(others, func(other iam.Key) bool { return other.SignFrom > k.SignFrom })
	tx.DeleteKey(k.ID)
	switch {
	case later >= 0: // if the withdrawn key has started signing, its successor starts now at the latest
		if next := others[later]; next.SignFrom > m.At && k.SignFrom <= m.At {
			next.SignFrom = m.At
			tx.PutKey(next)
		}
	case k.SignFrom > m.At && len(others) > 0:
		before := others[len(others)-1]
		before.VerifyUntil = 0
		tx.PutKey(before)
	default:
		next := c.Next
		next.CreatedAt, next.VerifyUntil, next.SignFrom = m.At, 0, m.At
		tx.PutKey(next)
	}
	return nil, nil
}
