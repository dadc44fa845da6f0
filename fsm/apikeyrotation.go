package fsm

import (
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (c *CreateAPIKey) rotates() bool { return !c.Replaces.IsZero() }

// checkRotation lets only a working key have a successor. Otherwise a rotation would get around a pause or a suspension.
func (c *CreateAPIKey) checkRotation(moment access.Moment, successor iam.APIKey) error {
	if !c.rotates() {
		return nil
	}

	old, exists := moment.State.APIKey(c.Replaces)
	switch {
	case !exists || old.Owner != successor.Owner || old.Type() != iam.TypeAPIKey || access.APIKeyEnded(moment, old):
		return iam.NoSuch("API key")
	case old.Rotated:
		return iam.Errorf(iam.Conflict, "This API key was already rotated. Rotate the key that has replaced it.")
	case access.APIKeySuspended(moment.State, old):
		return iam.Errorf(iam.Conflict, "This API key is suspended after a restore. An administrator must resume it first.")
	case access.AdmitAPIKey(moment, old) != nil:
		return iam.Errorf(iam.Conflict, "This API key is paused. It can be rotated when it works again.")
	case len(access.APIKeysOf(moment, old.Owner)) >= iam.MaxKeysInRotation:
		return iam.Errorf(iam.Conflict, "The owner already has %d API keys, counting rotated ones: revoke one first.",
			iam.MaxKeysInRotation)
	}
	return nil
}

// retireReplacedKey ends the rotated key after the grace period, or at its own expiry if that is earlier.
func (c *CreateAPIKey) retireReplacedKey(tx *store.Tx, m Meta) {
	old, _ := tx.APIKey(c.Replaces)
	old.Rotated = true
	old.ExpiresAt = min(old.ExpiresAt, m.At.Add(time.Duration(c.GraceSeconds)*time.Second))

	if c.GraceSeconds == 0 { // it must not return on a node whose clock is behind
		tx.DeleteAPIKey(old.ID)
	} else {
		tx.PutAPIKey(old)
	}

	until := "until=" + old.ExpiresAt.Std().UTC().Format(time.RFC3339)
	granted(tx, m, "api_key.rotated", ownerInAudit(old), []string{old.ID.String(), "successor=" + c.Key.ID.String(), until})
}
