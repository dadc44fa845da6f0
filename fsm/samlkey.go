package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutSAMLKey adds a SAML signing key with a start time, or reschedules a pending key. Invariant: at most one key is pending, and the active
// key stays unchanged until the next one replaces it. Its value is the iam.SAMLKey.
type PutSAMLKey struct {
	Key iam.SAMLKey `cbor:"1,keyasint"`
	// Was is the newest key that the proposer knows. It is zero if there is none.
	Was iam.ID `cbor:"2,keyasint,omitzero"`
	// RevokeOthers deletes all other keys. It is used when they were stolen.
	RevokeOthers bool `cbor:"930,keyasint,omitempty"`
}

// Revokes implements sometimesRevoking.
func (c *PutSAMLKey) Revokes() bool { return c.RevokeOthers }

func (c *PutSAMLKey) event() Event { return Event{"saml_key.saved", c.Key.ID.String()} }

// Validate implements Command.
func (c *PutSAMLKey) Validate() error {
	k := c.Key
	if k.ID.IsZero() || len(k.Certificate) == 0 || len(k.Certificate) > 4<<10 || len(k.Sealed) == 0 || len(k.Sealed) > 8<<10 || k.SignFrom <= 0 {
		return iam.Errorf(iam.InternalError, "A SAML key needs an id, a certificate, encrypted key material and the time at which it starts signing.")
	}
	return nil
}

func (c *PutSAMLKey) apply(tx *store.Tx, m Meta) (any, error) {
	keys, last := tx.SAMLKeys(), iam.SAMLKey{}
	if len(keys) > 0 {
		last = keys[len(keys)-1]
	}

	k := c.Key
	k.CreatedAt, k.SignFrom = m.At, max(k.SignFrom, m.At)
	switch waits := last.SignFrom > m.At; {
	case last.ID != c.Was:
		return nil, iam.Errorf(iam.Conflict, "Somebody else changed the SAML keys in the meantime. Try again.")
	case c.RevokeOthers:
		for _, old := range keys {
			tx.DeleteSAMLKey(old.ID)
		}
		keys = nil
	case waits && k.ID != last.ID:
		return nil, iam.Errorf(iam.Conflict, "No new rotation was started, because a rotation is already under way. Its SAML certificate is published, and is waiting for its start date.")
	case waits:
		last.SignFrom = k.SignFrom
		tx.PutSAMLKey(last)
		return last, nil
	case k.ID == last.ID:
		return nil, iam.Errorf(iam.Conflict, "The start date was not changed, because Keystone has just switched to the new SAML key. Repeat the command only if you want to start another rotation.")
	}

	if len(keys) == iam.MaxSAMLKeys {
		tx.DeleteSAMLKey(keys[0].ID)
	}

	tx.PutSAMLKey(k)
	return k, nil
}
