package importmerge

import (
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// roleForEverybody returns the role that a row gets besides its own. Once a file gives the role user to some people only,
// the others don't get it by default.
func (p *partialBatch) roleForEverybody(u *api.ImportUser) string {
	isUser := func(name string) bool { return iam.Fold(name) == iam.RoleUser }
	if p.defaultRole != iam.RoleUser || slices.ContainsFunc(u.Roles, isUser) {
		return p.defaultRole
	}

	id, _ := iam.ParseID(u.ID)
	hadOwnProfile := slices.Contains(p.storedRecord(iam.ImportUser, id).ListedRoles, p.ownProfile)
	importHasOwnProfile := p.sourceHas["roles"] && p.storedRecord(iam.ImportRole, p.ownProfile).Source == p.source
	if slices.Contains(u.Roles, iam.RoleOwnProfile) || ((hadOwnProfile || importHasOwnProfile) && !p.ownProfile.IsZero()) {
		return iam.RoleOwnProfile
	}
	return p.defaultRole
}

// keepUnlearnedRoles lets the record of an earlier release learn an unchanged list before own-profile changes it.
// Otherwise a role that was taken in Keystone would count as an addition.
func (p *partialBatch) keepUnlearnedRoles(u *api.ImportUser, stored iam.User) {
	record := p.storedRecord(iam.ImportUser, stored.ID)
	if len(record.ListedRoles) > 0 || !slices.Contains(u.Roles, iam.RoleOwnProfile) {
		return
	}

	asBefore := append(iam.Without(u.Roles, []string{iam.RoleOwnProfile}), p.defaultRole)
	if slices.Sort(asBefore); fsm.HadRoles(record, asBefore) {
		u.Roles = asBefore
	}
}
