package importfile

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file keeps a refused row from hiding that the file takes access away from an account that was imported earlier.

// onlyDescribes tells whether a row still shows what access its user has when this field is invalid.
func onlyDescribes(field string) bool {
	return slices.Contains([]string{
		fieldID, fieldExternalID, fieldUsername, fieldEmail, fieldVerified, fieldFirstName, fieldLastName,
		fieldDisplayName, fieldPhone, fieldLocale,
	}, field)
}

// addRefused puts a refused row into the request, or only its ID, names and status if the row can't be read.
func (r *run) addRefused(one *row) {
	switch {
	case one.isRepeat:
	case one.changesNothing && one.kind == kindUser:
		r.partial.Lookup = append(r.partial.Lookup, one.lookupUser()) // the user is not missing
	case one.changesNothing:
	case one.kind == kindClient:
		r.request.BlockedClients, one.blocked = append(r.request.BlockedClients, one.id), true
	case one.kind == kindUser:
		user := r.file.refusedUser(one)
		if one.onlyExpiryUnreadable {
			user.UnreadableFields = []string{fieldExpires}
		}

		encoded, err := json.Marshal(user)
		unusable := (one.unreadable && !one.onlyExpiryUnreadable) || err != nil || len(encoded) > batchBytes/2
		if unusable || one.unreadable {
			r.request.BlockedUsers, one.blocked = append(r.request.BlockedUsers, one.id), true
		}
		if unusable {
			user = one.lookupUser()
			user.Active = !one.saysDisabled()
			encoded, _ = json.Marshal(user) // lookupName leaves only valid text
		}

		r.request.RefusedUsers, r.size = append(r.request.RefusedUsers, user), r.size+len(encoded)
	}
}

// lookupUser returns those values of a row by which the cluster finds its account.
func (r *row) lookupUser() api.ImportUser {
	return api.ImportUser{
		ID:           r.id,
		ExternalID:   lookupName(r.user.ExternalID),
		Username:     lookupName(r.user.Username),
		Email:        lookupName(r.user.Email),
		PasswordHash: lookupName(r.user.PasswordHash),
		Active:       true,
	}
}

// lookupName returns a name by which the cluster may find an account, or "" if no account can have it.
func lookupName(name string) string {
	if !utf8.ValidString(name) || utf8.RuneCountInString(name) > iam.MaxExternalID {
		return ""
	}
	return name
}

// refusedUser returns the user of a refused row. Its roles and groups get their names in the cluster, but don't enter the catalogs.
func (f *parsedFile) refusedUser(one *row) api.ImportUser {
	user := one.sentUser()
	if one.hasClusterNames {
		return user
	}

	user.Roles = renamed(one.roles, func(name string) *row {
		if known := f.roles.byFileName[f.roleKey(name)]; known != nil {
			return known
		}
		name, _ = f.roleName(name)
		return &row{name: name}
	})

	user.Groups = renamedGroups(one.groups, func(name string, _ bool) *row {
		return cmp.Or(f.groups.byName[iam.Fold(name)], &row{name: name})
	})
	return user
}
