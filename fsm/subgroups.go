package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// NoteSubgroups stores iam.Link.Subgroups. Invariant: it changes nothing else, and ignores a link that is gone or replaced. It has no
// value.
type NoteSubgroups struct {
	Link iam.Link `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*NoteSubgroups) Kind() Kind { return kindNoteSubgroups }

// Revokes implements Command.
func (*NoteSubgroups) Revokes() bool { return false }

func (*NoteSubgroups) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteSubgroups) Validate() error {
	if len(c.Link.Subgroups) > iam.MaxSubgroupsSize {
		return iam.Errorf(iam.InternalError, "The names of a person's subgroups must not be longer than %d bytes together.", iam.MaxSubgroupsSize)
	}
	return nil
}

func (c *NoteSubgroups) apply(tx *store.Tx, _ Meta) (any, error) {
	link, exists := tx.Link(c.Link.User, c.Link.Provider)
	if exists && link.Subject == c.Link.Subject {
		link.Subgroups = c.Link.Subgroups
		tx.PutLink(link)
	}
	return nil, nil
}
