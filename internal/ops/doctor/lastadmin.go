package doctor

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const lastAdminLeft code = "last_admin_has_left"

var lastAdminLeftText = text{
	lastAdminLeft, warning,
	"A directory or another program has tried to remove the access of %d {administrator|administrators}. " +
		"Keystone refused, because no other administrator is left.",
	"If the person has left, add another administrator, and then disable the account. Otherwise correct the directory.",
	"keystone admin create --username NAME --email ADDRESS", "people/directories.html",
}

// HasUsableAdministrator tells whether somebody with administrative rights can sign in.
func HasUsableAdministrator(r *store.Reader, now iam.Time) bool {
	for _, u := range administrators(r) {
		if access.HasAccess(r, u, now) && access.HasWayToSignIn(r, u) {
			return true
		}
	}
	return false
}

// checkLastAdministrator finds a leaver who keeps their access, because they are the last administrator. It also
// warns if providers can shut out all administrators. Nothing prevents that, because it may be a rightful revocation.
func (e *examination) checkLastAdministrator(r *store.Reader, admins map[iam.ID]iam.User) {
	var lasting []iam.User
	isAdminRole := func(role iam.Role) bool { return role.Name == iam.RoleAdmin }
	for _, u := range admins {
		isFull := u.Superuser || access.HasRole(r, access.WithLastingMemberships(r, u), isAdminRole)
		if isFull && u.ExpiresAt == 0 && access.HasAccess(r, u, iam.TimeOf(e.now)) && access.HasWayToSignIn(r, u) {
			lasting = append(lasting, u)
		}
	}

	isIndependent := func(u iam.User) bool { return !u.OwnedByProvider() }
	if len(lasting) > 0 && !slices.ContainsFunc(lasting, isIndependent) {
		e.report(allAdminsOwned)
	}
	if len(lasting) == 1 && removalWasRefused(r, lasting[0]) {
		e.reportEach(lastAdminLeft, iam.ScopeReadUsers, []string{lasting[0].Username})
	}
}

// removalWasRefused tells whether a client's attempt to change or delete a user has met a conflict since the user's
// last change.
func removalWasRefused(r *store.Reader, u iam.User) bool {
	target := u.ID.String()
	refusals := store.AuditSearch{From: u.UpdatedAt, Back: true, All: [][]store.AuditTerm{
		store.AuditTerms(store.AuditTarget, target),
		store.AuditTerms(store.AuditResult, iam.AuditRefused),
		store.AuditTerms(store.AuditType, "user.updated", "user.deleted"),
	}}

	for entry := range r.AuditIndex().Entries(refusals) {
		isChange := entry.Target == target && (entry.Type == "user.updated" || entry.Type == "user.deleted")
		isConflict := entry.Result == iam.AuditRefused && entry.Reason == string(iam.Conflict)
		if !isChange || !isConflict || entry.At < u.UpdatedAt {
			continue
		}
		if _, byClient := r.ClientByClientID(iam.ActorClientID(entry.Actor)); byClient {
			return true
		}
	}
	return false
}
