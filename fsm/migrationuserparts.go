package fsm

import (
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the marks of users' records from before iam.SixImportRules. A record keeps them until its row arrives.

const fieldMarkBytes = 2 * markBytes

// The parts of a user.
const (
	userName = iota
	userEmail
	userProfile
	userActive
	userVerified
	userSuper
	userRoles
	userPassword
	userRest
	userExtension // only for users who have, or once had, an extension at the source
)

// The positions in userDetails. The last detail has a mark only while it is set.
const (
	userConfirmDetail       = 1
	userDirectoryNameDetail = 2
	userHoldDetail          = 4
	userGroupsDetail        = 5
	userMustChangeDetail    = 6
	userExpiryDetail        = 7
	userOutsiderDetail      = 8
)

var userDetails = details[iam.User]{
	func(to, from *iam.User) { to.PreviousHashes = from.PreviousHashes },
	userConfirmDetail:       func(to, from *iam.User) { to.MustConfirm, to.ConfirmedApart = from.MustConfirm, from.ConfirmedApart },
	userDirectoryNameDetail: func(to, from *iam.User) { to.DirectoryName = from.DirectoryName },
	func(to, from *iam.User) { to.OwningDirectory = from.OwningDirectory },
	userHoldDetail:       func(to, from *iam.User) { to.Hold = from.Hold },
	userGroupsDetail:     func(to, from *iam.User) { to.Groups = from.Groups },
	userMustChangeDetail: func(to, from *iam.User) { to.MustChangePassword = from.MustChangePassword },
	userExpiryDetail:     func(to, from *iam.User) { to.ExpiresAt = from.ExpiresAt },
	userOutsiderDetail:   func(to, from *iam.User) { to.Outsider = from.Outsider },
}

func marksOfUserDetails(u *iam.User) []byte {
	return withoutUnsetMarks(userDetails.marks(u), userOutsiderDetail)
}

func partsOfUser(row ImportedUser) *columnGroups {
	u, p := &row.User, &columnGroups{marks: make([]byte, 0, (userRest+1)*markBytes), buf: make([]byte, 0, 256)}
	p.add(u.Username)
	p.add(u.Email)
	p.add(u.FirstName, u.LastName, u.DisplayName, u.Bio)
	p.add(strconv.FormatBool(u.Active))
	p.add(strconv.FormatBool(u.Verified))
	p.add(strconv.FormatBool(u.Superuser))
	p.add(row.Roles...)
	p.add(string(row.Hash))
	p.add(moments(u.LockedUntil, u.LastLogin, u.PasswordChangedAt, u.CreatedAt, u.UpdatedAt)...)
	return p
}

// extensionText is what the mark of the part userExtension is made from.
func extensionText(profile iam.Profile) string {
	return string(store.Encode(iam.Profile{}.WithExtension(profile)))
}

// fieldMarks is an old [iam.Imported.FieldMarks]: for each field, the mark of its name and then the mark of the source's
// last value. A field keeps its marks while the source leaves it out, so that it is not new when it returns.
type fieldMarks []byte

// placeOfValue returns the number of the mark that stands for a field's value.
func (m fieldMarks) placeOfValue(name string) (place int, found bool) {
	wanted := iam.MarkOfText(name)
	for i := range len(m) / fieldMarkBytes {
		if markAt(m, 2*i) == wanted {
			return 2*i + 1, true
		}
	}

	return 0, false
}
