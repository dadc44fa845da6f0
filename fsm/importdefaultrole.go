package fsm

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file lets imported users open their own profile; see Settings.ImportDefaultRole.

// givenRoles is zero if imports give no role.
type givenRoles struct {
	standard iam.ID // the default role
	// imported says that a source has a role of that name. Its applications may give that role rights, so only the source assigns it.
	imported   bool
	ownProfile iam.ID // zero until somebody needs it
}

// maxSearchedRoles bounds the work of rolesForImported. Beyond it, the default role counts as imported.
const maxSearchedRoles = 1000

func (b *importing) rolesForImported() *givenRoles {
	if b.givenRoles != nil {
		return b.givenRoles
	}
	given := &givenRoles{}
	b.givenRoles = given
	settings, _ := b.tx.Settings()
	if !settings.ImportDefaultRole || b.batch.ExactRoles {
		return given
	}
	role, _ := b.tx.RoleByName(settings.DefaultRole)
	given.standard = role.ID
	if b.m.Has(ruleSourceRoleIsNoDefault) && role.Name != iam.RoleOwnProfile {
		records := b.tx.ImportedRows(iam.ImportRole, iam.ID{}, maxSearchedRoles)
		given.imported = len(records) == maxSearchedRoles || slices.ContainsFunc(records, func(r iam.Imported) bool { return r.Local() == role.ID })
	}
	return given
}

// owesDefaultRole tells whether giveDefaultRole has yet to look at a user.
func (b *importing) owesDefaultRole(rec iam.Imported) bool {
	given := b.rolesForImported()
	if given.imported {
		return rec.DefaultRole.IsZero()
	}
	return !given.standard.IsZero() && given.standard != rec.DefaultRole
}

func (b *importing) giveDefaultRole(u *iam.User, rolesChanged bool, rec *iam.Imported) {
	given := b.rolesForImported()
	if given.standard.IsZero() || (!rolesChanged && !b.owesDefaultRole(*rec)) {
		return
	}
	rec.DefaultRole = given.standard
	subject := access.Resolve(&b.tx.Reader, *u)
	if subject.Holds(iam.ScopeReadProfile) && subject.Holds(iam.ScopeWriteProfile) {
		return
	}
	role := given.standard
	if given.imported {
		if given.ownProfile.IsZero() && !b.takesRest {
			given.ownProfile = b.ownProfileRole()
		}
		role = given.ownProfile
	}
	if !role.IsZero() {
		u.Roles = distinct(append(slices.Clone(u.Roles), role))
	}
	rec.DefaultRole = cmp.Or(role, given.standard)
}

// ownProfileRole finds or creates iam.RoleOwnProfile. It returns zero if a role of that name has other scopes.
func (b *importing) ownProfileRole() iam.ID {
	var scopes []iam.ID
	for _, name := range []string{iam.ScopeReadProfile, iam.ScopeWriteProfile} {
		if scope, exists := b.tx.ScopeByName(name); exists {
			scopes = append(scopes, scope.ID)
		}
	}
	role, exists := b.tx.RoleByName(iam.RoleOwnProfile)
	if len(iam.Without(role.Scopes, scopes)) > 0 {
		return iam.ID{}
	}
	if !exists {
		role = iam.Role{
			ID:          iam.DerivedID(iam.RoleOwnProfile, strconv.FormatInt(int64(b.m.At), 10)),
			Name:        iam.RoleOwnProfile,
			Description: "Lets imported users read and change their own profile",
			Scopes:      distinct(scopes),
			CreatedAt:   b.m.At,
			UpdatedAt:   b.m.At,
			Version:     b.m.Index,
		}
		b.tx.PutRole(role)
	}
	return role.ID
}
