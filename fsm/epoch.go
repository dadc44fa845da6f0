package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RevokeAll begins a new epoch, which invalidates all earlier tokens, sessions and tickets on every node. With Key, it also deletes all
// other signing keys, so that offline verifiers reject the tokens too. It can't withdraw the compatible mode's shared secret from them. Its
// value is the iam.Epoch.
type RevokeAll struct {
	Reason string  `cbor:"1,keyasint"`
	Key    iam.Key `cbor:"2,keyasint,omitzero"` // the new signing key; if zero, the keys stay
	// MinNumber is a lower bound for the new epoch's number. A restore skips far past any epoch begun since the backup, because the
	// compatible mode would otherwise accept that epoch's tokens again.
	MinNumber uint64 `cbor:"3,keyasint,omitempty"`
	// ClockRepair leaves API keys and device passwords as they are, because the state lacks no revocation.
	ClockRepair bool `cbor:"710,keyasint,omitempty"`
}

func (c *RevokeAll) event() Event { return Event{"cluster.epoch_raised", c.Reason} }

// Validate implements Command.
func (c *RevokeAll) Validate() error {
	if c.Reason == "" || len(c.Reason) > iam.MaxReason {
		return iam.Invalid("reason", "needs 1 to 200 bytes of text")
	}
	if c.Key.ID == "" {
		return nil
	}
	return (&AddKey{Key: c.Key}).Validate()
}

func (c *RevokeAll) apply(tx *store.Tx, m Meta) (any, error) {
	if c.Key.ID != "" {
		if _, err := (&AddKey{Key: c.Key, RevokeOthers: true}).apply(tx, m); err != nil {
			return nil, err
		}
	}

	old, _ := tx.Epoch()
	e := iam.Epoch{Number: max(old.Number+1, c.MinNumber), Index: m.Index, At: m.At, Reason: c.Reason}
	if c.MinNumber > 0 && !m.Version.Predates(iam.RestoresSuspendKeys) { // a restore or a recovery
		e.Suspends, e.KeysFrom = true, old.APIKeysFrom()
	}
	if c.ClockRepair {
		e.Suspends, e.KeysFrom = old.Suspends, old.KeysFrom
		e.ClockRepairs = e.Number - old.Base().Number
		e.BaseIndex = old.Base().Index
	}

	tx.PutEpoch(e)
	if c.MinNumber > 0 {
		noteRestore(tx, m, e)
		signOutLostSessions(tx, m)
		tx.DropProviderTokens() // they may have been replaced since, and a provider would refuse them
	}
	tx.BeginSweep(m.Index) // this alone invalidates the rows; deleting a million at once would bring the cluster down
	return e, nil
}
