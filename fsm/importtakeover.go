package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A source may delete a role or scope, and create it again under a new ID. The new row then takes over the one here, by its name.

// renamesAsSuccessor tells whether the source has renamed a row that has taken over a role which the same import created.
func (b *importing) renamesAsSuccessor(rec iam.Imported, p *columnGroups) bool {
	first, known := b.known(iam.ImportRole, rec.Local())
	return known && !first.Adopted && p.changed(rec.Marks, partName) && !b.m.Version.Predates(iam.SuccessorsKeepRoles)
}

// hasSuccessor tells whether another row of the source has taken over a role or scope.
func (b *importing) hasSuccessor(rec iam.Imported) bool {
	if rec.Kind != iam.ImportRole && rec.Kind != iam.ImportScope {
		return false
	}

	takesOver := func(other iam.Imported) bool {
		return other.ID != rec.ID && other.Here == rec.Local() && other.Source == rec.Source
	}
	return !b.m.Version.Predates(iam.SuccessorsKeepRoles) &&
		slices.ContainsFunc(b.tx.ImportedRows(rec.Kind, iam.ID{}, maxSearchedRoles), takesOver)
}

// resetRolesOfMissingUser makes the roles in the user's next row count as changed. The row may return together with a role that was
// deleted meanwhile.
func (b *importing) resetRolesOfMissingUser(user iam.ID) {
	if rec, known := b.known(iam.ImportUser, user); known && rec.AwaitsDeletion {
		setUserMark(&rec, goName.Roles, iam.Mark{})
		b.remember(rec)
	}
}
