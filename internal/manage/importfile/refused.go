package importfile

import (
	"cmp"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file keeps a refused row from hiding that the file takes access away from an account that was imported earlier.

// onlyDescribes tells whether a row still shows what access its user has when this field is invalid.
func onlyDescribes(field string) bool {
	return slices.Contains([]string{fieldID, fieldUsername, fieldEmail, fieldVerified, fieldFirstName, fieldLastName, fieldDisplayName, fieldPhone, fieldLocale}, field)
}

// addRefused puts a refused row into the request, or only its ID if the row can't be read.
func (r *run) addRefused(one *row) {
	switch _, hasOtherRow := r.seen[iam.DerivedID(fieldID, iam.Fold(one.id))]; {
	case hasOtherRow:
	case one.kind == kindClient:
		r.request.BlockedClients, one.blocked = append(r.request.BlockedClients, one.id), true
	case one.kind != kindUser:
	case one.unreadable && !one.saysDisabled():
		r.request.BlockedUsers, one.blocked = append(r.request.BlockedUsers, one.id), true
	default:
		user := r.file.refusedUser(one)
		if encoded, err := json.Marshal(user); err != nil || len(encoded) > batchBytes/2 {
			r.request.BlockedUsers, one.blocked = append(r.request.BlockedUsers, one.id), true
		} else {
			r.request.RefusedUsers, r.size = append(r.request.RefusedUsers, user), r.size+len(encoded)
		}
	}
}

// refusedUser returns the user of a refused row. Its roles and groups get their names in the cluster, but don't enter the catalogs.
func (f *parsedFile) refusedUser(one *row) api.ImportUser {
	user := one.user
	user.ID, user.Roles, user.Groups = one.id, one.roles, one.groups
	if one.refusal.Rule == iam.RuleDuplicate { // found after prepare has given them their names
		return user
	}
	user.Roles = renamed(one.roles, func(name string) *row {
		if known := f.roles.byFileName[f.roleKey(name)]; known != nil {
			return known
		}
		name, _ = f.roleName(name)
		return &row{name: name}
	})
	user.Groups = renamed(one.groups, func(name string) *row {
		return cmp.Or(f.groups.byName[iam.Fold(name)], &row{name: name})
	})
	return user
}
