package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A row that was imported and then deleted here does not come back. That is what the administrator has asked for, so
// the row is skipped. As a refused row, it would fail every later import.

// WasDeletedHere tells whether a source has imported a row that no longer exists.
func WasDeletedHere(r *store.Reader, source string, key ImportedKey) bool {
	if key.Kind == iam.ImportUser && r.HasUser(key.ID) { // which spares decoding the record
		return false
	}

	rec, known := r.Imported(key.Kind, key.ID)
	return known && rec.Source == source && !rowExists(r, ImportedKey{key.Kind, rec.Local()})
}

// SkipDeletedHere takes those rows out of the batch, and returns a note about each. The proposer calls it.
func (c *ImportBatch) SkipDeletedHere(r *store.Reader) (notes []ImportNote) {
	skips := func(kind iam.ImportKind, id iam.ID) bool {
		key := ImportedKey{kind, id}
		if !WasDeletedHere(r, c.Source, key) || slices.Contains(c.Deleted, key) {
			return false
		}

		notes = append(notes, ImportNote{
			Kind:    kind,
			ID:      id,
			Outcome: iam.ImportUnchanged,
			Field:   "id",
			Reason:  "the row is skipped, because this " + kind.String() + " was deleted in Keystone after an earlier import",
		})
		return true
	}

	// A scope, role or group is merged with one that has its name now.
	c.Scopes = slices.DeleteFunc(c.Scopes, func(s iam.Scope) bool {
		_, hasNamesake := r.ScopeByName(s.Name)
		return !hasNamesake && skips(iam.ImportScope, s.ID)
	})

	c.Roles = slices.DeleteFunc(c.Roles, func(row ImportedRole) bool {
		_, hasNamesake := r.RoleByName(row.Role.Name)
		return !hasNamesake && skips(iam.ImportRole, row.Role.ID)
	})

	c.Groups = slices.DeleteFunc(c.Groups, func(row ImportedGroup) bool {
		_, hasNamesake := r.GroupByName(row.Group.Name)
		return !hasNamesake && skips(iam.ImportGroup, row.Group.ID)
	})

	c.Users = slices.DeleteFunc(c.Users, func(row ImportedUser) bool {
		return !row.Refused && skips(iam.ImportUser, row.User.ID)
	})

	c.Clients = slices.DeleteFunc(c.Clients, func(row ImportedClient) bool {
		return skips(iam.ImportClient, row.Client.ID)
	})
	return notes
}
