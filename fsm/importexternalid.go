package fsm

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// followExternalID corrects the merged user u: an external ID that was set here, as by SCIM, stays until the source
// changes its own.
func (b *importing) followExternalID(u *iam.User, old iam.User, theirs string, rec *iam.Imported) {
	if theirs == "" || b.m.Version.Predates(iam.OwnExternalIDsStay) {
		return
	}

	// Earlier releases left no mark. Most sources give the row's key, which can't have changed.
	mark := iam.MarkOfText(theirs)
	isUnmarked := len(rec.Marks) > 0 && len(rec.ExternalIDMark) == 0
	isUnchanged := isUnmarked || bytes.Equal(rec.ExternalIDMark, mark[:])

	if isUnchanged && old.ExternalID != "" && !old.Fed {
		u.ExternalID = old.ExternalID
	}
	if !b.takesRest { // the changes of a refused row come again
		rec.ExternalIDMark = mark[:]
	}
}
