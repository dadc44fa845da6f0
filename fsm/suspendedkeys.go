package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxResumedKeys bounds the keys of one ResumeAPIKeys.
const MaxResumedKeys = 200

// ResumeAPIKeys makes API keys work again that a restore or a recovery has suspended, or revokes them. Invariant: a key that has ended for
// any other reason stays ended. Keys that are not suspended are passed over. Its value is the ids of the keys that it changed.
type ResumeAPIKeys struct {
	IDs    []iam.ID `cbor:"1,keyasint"`
	Revoke bool     `cbor:"2,keyasint,omitempty"`
}

// Kind implements Command.
func (*ResumeAPIKeys) Kind() Kind { return kindResumeAPIKeys }

// Revokes implements Command. No node accepts a suspended key, so revoking one takes nothing away.
func (*ResumeAPIKeys) Revokes() bool { return false }

// event is zero because apply writes an entry for each key.
func (*ResumeAPIKeys) event() Event { return Event{} }

// Validate implements Command.
func (c *ResumeAPIKeys) Validate() error {
	if len(c.IDs) > MaxResumedKeys {
		return iam.Errorf(iam.InternalError, "One command can resume at most %d API keys.", MaxResumedKeys)
	}
	return nil
}

func (c *ResumeAPIKeys) apply(tx *store.Tx, m Meta) (any, error) {
	changed := []iam.ID{}
	for _, id := range c.IDs {
		k, exists := tx.APIKey(id)
		if !exists || !access.APIKeySuspended(&tx.Reader, k) || access.APIKeyEnded(momentOf(tx, m), k) {
			continue
		}
		changed = append(changed, id)
		if c.Revoke {
			tx.DeleteAPIKey(id)
			granted(tx, m, string(k.Type())+".revoked", ownerInAudit(k), []string{id.String()})
			continue
		}
		k.Index = m.Index
		tx.PutAPIKey(k)
		granted(tx, m, string(k.Type())+".resumed", ownerInAudit(k), []string{id.String()})
	}
	return changed, nil
}
