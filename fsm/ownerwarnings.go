package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// NoteKeyWarnings records that people are being told that their keys will reach their provider's limit. Invariant:
// nobody is told twice about the same end. Its value is the []iam.ID of those who are to be told.
type NoteKeyWarnings struct {
	Users []iam.ID `cbor:"1,keyasint"`
}

// MaxKeyWarnings bounds one NoteKeyWarnings.
const MaxKeyWarnings = 100

func (*NoteKeyWarnings) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteKeyWarnings) Validate() error {
	if len(c.Users) > MaxKeyWarnings {
		return iam.Errorf(iam.InternalError, "One command can note the warnings of at most %d people.", MaxKeyWarnings)
	}
	return nil
}

func (c *NoteKeyWarnings) apply(tx *store.Tx, m Meta) (any, error) {
	var due []iam.ID
	for _, id := range c.Users {
		if u, _ := tx.User(id); access.IsKeyWarningDue(&tx.Reader, u, m.At) {
			u.Ownership.WarnedAt = m.At
			touchUser(tx, u)
			due = append(due, id)
		}
	}
	return due, nil
}
