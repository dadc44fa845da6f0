package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutSSHAuthority creates or replaces the cluster's SSH authority. Invariant: of two nodes that do so at the same time, only one
// succeeds, and the authority that is replaced goes on the revocation list. It has no value.
type PutSSHAuthority struct {
	Authority iam.SSHAuthority `cbor:"1,keyasint"`
	// Was is the authority that the proposer knows. It is zero if there is none.
	Was iam.ID `cbor:"2,keyasint,omitzero"`
}

// Kind implements Command.
func (*PutSSHAuthority) Kind() Kind { return kindPutSSHAuthority }

// Revokes implements Command.
func (c *PutSSHAuthority) Revokes() bool { return !c.Was.IsZero() }

func (c *PutSSHAuthority) event() Event {
	fingerprint := iam.SSHKey{PublicKey: c.Authority.PublicKey}.Fingerprint()
	if c.Was.IsZero() {
		return Event{"ssh_authority.created", fingerprint}
	}
	return Event{"ssh_authority.replaced", fingerprint}
}

// Validate implements Command.
func (c *PutSSHAuthority) Validate() error {
	a := c.Authority
	for _, part := range [][]byte{a.PublicKey, a.SealedKey} {
		if a.ID.IsZero() || len(part) == 0 || len(part) > iam.MaxSSHKeySize || len(a.Replaced) > 0 {
			return iam.Errorf(iam.InternalError, "An SSH certificate authority needs an id, a public key and an encrypted private key.")
		}
	}
	return nil
}

func (c *PutSSHAuthority) apply(tx *store.Tx, m Meta) (any, error) {
	a := c.Authority
	old, exists := tx.SSHAuthority()
	if old.ID != c.Was {
		return nil, iam.Errorf(iam.Conflict, "Somebody else changed the SSH certificate authority at the same time. Try again.")
	}
	if exists {
		a.Replaced = append([][]byte{old.PublicKey}, old.Replaced[:min(len(old.Replaced), iam.MaxReplacedSSHAuthorities-1)]...)
	}
	a.CreatedAt = m.At
	tx.PutSSHAuthority(a)
	return nil, nil
}
