package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file answers the questions of reports and of keystone import verify about what an import has stored.

// SignInObstacles returns access.SignInObstacle for each user of the batch whom its source has brought.
func (c *ImportBatch) SignInObstacles(r *store.Reader, now iam.Time) map[iam.ID]access.Decision {
	all := make(map[iam.ID]access.Decision, len(c.Users))
	add := func(id iam.ID) {
		rec, _ := r.Imported(iam.ImportUser, id)
		if u, exists := r.User(id); exists && rec.Source == c.Source {
			all[id] = access.SignInObstacle(r, u, now)
		}
	}
	for i := range c.Users {
		add(c.Users[i].User.ID)
	}
	for _, account := range c.Blocked {
		if account.Kind == iam.ImportUser {
			add(account.ID)
		}
	}
	return all
}

// HadHash tells whether the source had this password hash at the user's last import.
func HadHash(rec iam.Imported, hash string) bool { return isMarkOfHash(rec.Marks, userPassword, hash) }

// HadRestrictions tells whether the source had an expiry date, and demanded a new password, at the user's last import.
func HadRestrictions(rec iam.Imported) (expiry, mustChange bool) {
	var unset [markBytes]byte
	return markAt(rec.Details, userExpiryDetail) != unset, markAt(rec.Details, userMustChangeDetail) != unset
}

// IsRenamed tells whether iam.ConflictRename turns a username, an email address or a client_id into the name here.
func IsRenamed(field, theirs, here string, id iam.ID) bool {
	isOther := func(name string) bool { return iam.Fold(name) != iam.Fold(here) }
	switch field {
	case "username":
		return otherUsername(theirs, id, isOther) != ""
	case "email":
		return iam.CheckEmail(theirs) == nil && otherEmail(theirs, id, isOther) != ""
	}
	return slices.ContainsFunc(suffixes(id), func(end string) bool { return clientIDWith(theirs, end) == here })
}

// HadRoles tells whether the source had these roles at the user's last import.
func HadRoles(rec iam.Imported, roles []string) bool {
	p := &columnGroups{}
	p.add(roles...)
	return markAt(p.marks, 0) == markAt(rec.Marks, userRoles)
}
