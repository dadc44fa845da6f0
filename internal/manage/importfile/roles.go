package importfile

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file gives the roles of a file their names in the cluster.

const appPrefix = "app-"

// roleKey returns the key that distinguishes a role from the others in the file.
func (f *parsedFile) roleKey(name string) string {
	if f.format == api.FormatKeycloak {
		return name
	}
	return iam.Fold(name) // in a list that people type, letter case means nothing
}

// role gives a role its name here, and returns its row in the catalog. Two roles of the file never get the same name.
func (f *parsedFile) role(r *row) *row {
	key := f.roleKey(r.name)
	written := strings.ReplaceAll(r.name, clientRoleMark, ":")
	if first := f.roles.byFileName[key]; first != nil {
		if first.was != written {
			name, _ := f.roleName(written)
			first.respell(name)
		}
		return first
	}

	name, reason := f.roleName(written)
	if other := f.roles.byName[iam.Fold(name)]; other != nil {
		name = fmt.Sprintf("%.40s-%.4s", name, strings.ReplaceAll(iam.DerivedID("role", key).String(), "-", ""))
		reason = "the file's role \"" + printable(written) + "\" was renamed to \"" + name + "\", to keep it separate from another imported role named \"" + other.name + "\""
	}
	if reason != "" {
		r.note("name", reason)
		r.description = cmp.Or(r.description, printable(written))
	}

	r.name, r.was, r.fileKey, f.roles.byFileName[key] = name, written, key, r
	return f.roles.add(r)
}

// roleName returns a role's name in the cluster, and the reason if it was changed. It keeps the roles of another
// program apart from Keystone's built-in roles. But in a list that somebody has written for Keystone, user and service
// mean the built-in roles.
func (f *parsedFile) roleName(text string) (name, reason string) {
	name, reason = TidyName(text, kindRole, iam.CheckRoleName)
	builtIn := strings.ToLower(name)
	isShared := slices.Contains(iam.SharedRoles, builtIn)
	isOfProgram := f.format == api.FormatKeycloak || f.format == api.FormatAuth0
	isDelegation := iam.IsDelegationRole(builtIn) && !f.ownRoles[builtIn]

	change := "the file's role \"" + printable(text) + "\" was renamed to \"" + appPrefix + builtIn + "\", "
	switch {
	case builtIn == iam.RoleAdmin:
		return AppAdmin, change + "because the original name would give administrative rights in Keystone. " +
			"Choose Keystone's administrators after the import"
	case isDelegation || (isShared && isOfProgram):
		return appPrefix + builtIn, change + "to keep it separate from Keystone's built-in role \"" + builtIn + "\""
	}
	return name, reason
}

// addOwnProfileRole is for a file that gives the role user to some people only.
func (f *parsedFile) addOwnProfileRole() {
	f.hasUserRole = true

	role := f.role(&row{line: f.roles.byName[iam.RoleUser].line, kind: kindRole, name: iam.RoleOwnProfile})
	role.description = "Lets imported users read and change their own profile"
	role.scopes = []string{iam.ScopeReadProfile, iam.ScopeWriteProfile}
	role.note("name", "is for the people who don't have the role \"user\" in the file, so that they can open their own profile")
}

// findOwnRoles lets the file's support and audit-reader keep their names, if the cluster has such a role that is not
// the built-in one. Earlier releases created these for files.
func (f *parsedFile) findOwnRoles(ctx context.Context, to Cluster) error {
	own := map[string]bool{}
	for _, role := range f.roles.rows {
		name, isRenamed := strings.CutPrefix(role.name, appPrefix)
		if !isRenamed || !iam.IsDelegationRole(name) {
			continue
		}

		answer, err := to.Import(ctx, api.ImportRequest{
			Source:     f.source,
			Cursor:     "lookup",
			OnConflict: api.ConflictSkip,
			DryRun:     true,
			Partial:    &api.ImportPartial{Fields: []string{}},
			Roles:      []api.ImportRole{{ID: iam.DerivedID(kindRole, name).String(), Name: name}},
		})
		if err != nil {
			return err
		}
		if answer.Unchanged > 0 {
			own[name] = true
		}
	}

	if len(own) == 0 {
		return nil
	}

	f.ownRoles, f.survey = own, survey{}
	return f.takeSurvey()
}
