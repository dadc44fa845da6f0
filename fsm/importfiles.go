package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A row belongs to the person, not to the file's name. So all imports of files share their users.

// MayUpdate tells whether a source may write the row of a record. A user who was deleted here stays away only from
// their own import, so that a new import can bring them back.
func MayUpdate(r *store.Reader, source string, rec iam.Imported) bool {
	isShared := rec.Kind == iam.ImportUser && iam.IsFileSource(source) && iam.IsFileSource(rec.Source)
	return rec.Source == source || (isShared && !r.CommandVersion().Predates(iam.SixImportRules) && r.HasUser(rec.ID))
}

// FileUserID returns the ID that a file's row gets if its username or its external ID alone is somebody else's.
func FileUserID(source, username, externalID string) iam.ID {
	return iam.DerivedID(source, "user", iam.Fold(username), externalID)
}

// takeOverUser moves a user into the batch's import, which from now on notices if their row is missing.
func (b *importing) takeOverUser(id iam.ID) {
	if rec, known := b.known(iam.ImportUser, id); known {
		b.adoptSecondList(&rec)
		rec.Source = b.batch.Source
		b.remember(rec)
	}
}

// keepDeletedUserAway copies a file's record to where the next row looks for it. The user's own ID may be derived from
// a former username, or from the name of another import.
func keepDeletedUserAway(tx *store.Tx, m Meta, u iam.User) {
	rec, _ := tx.Imported(iam.ImportUser, u.ID)
	if !iam.IsFileSource(rec.Source) || m.Version.Predates(iam.SixImportRules) {
		return
	}

	rec.ID = FileUserID(rec.Source, u.Username, u.ExternalID)
	if _, isTaken := tx.Imported(iam.ImportUser, rec.ID); !isTaken {
		tx.PutImported(rec)
	}
}
