package resource

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// bindUser lists the plain fields of a user that imports and exports carry in their details.
func bindUser(d direction, details *api.UserDetails, u *iam.User) {
	bindDetail(d, nil, &details.MustConfirm, &u.MustConfirm)
	bindDetail(d, nil, &details.DirectoryName, &u.DirectoryName)
	bindDetail(d, nil, &details.OwningDirectory, &u.OwningDirectory)
	bindDetail(d, nil, &details.OwningProvider, &u.Ownership.Name)
	bindDetail(d, nil, &details.AwaitsLink, &u.Ownership.MayLink)
	bindDetail(d, nil, &details.KeptLocal, &u.Ownership.KeptLocal)
	bindDetail(d, nil, &details.Hold, (*string)(&u.Hold))
	bindDetail(d, nil, &details.AwaitsFactor, &u.AwaitsFactor)
	bindDetail(d, nil, &details.PasswordLost, &u.PasswordLost)
	bindDetail(d, nil, &details.MustChangePassword, &u.MustChangePassword)
	bindDetail(d, nil, &details.Outsider, &u.Outsider)
	bindDetail(d, nil, &details.Robot, &u.Robot)
}

// ImportPlainUserFields copies the plain fields of imported details into a user.
func ImportPlainUserFields(u *iam.User, details api.UserDetails) { bindUser(fromImport, &details, u) }

// ExportPlainUserFields returns details that have the plain fields of a user.
func ExportPlainUserFields(u *iam.User) (details api.UserDetails) {
	bindUser(intoExport, &details, u)
	return details
}
