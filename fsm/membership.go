package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SourceRecorder is a command that can give roles or groups, and records who gave them.
type SourceRecorder interface {
	RecordSource(iam.MembershipSource)
}

// RecordSource implements SourceRecorder.
func (c *CreateUser) RecordSource(s iam.MembershipSource) { c.Source = s }

// RecordSource implements SourceRecorder.
func (c *UpdateUser) RecordSource(s iam.MembershipSource) { c.Source = s }

// RecordSource implements SourceRecorder.
func (c *ChangeMembers) RecordSource(s iam.MembershipSource) { c.Source = s }

func checkMemberships(u iam.User) error {
	for i, t := range u.Memberships {
		if !t.Until.IsDate() {
			return iam.Invalid("memberships", "must have an end time between the years 1970 and 9998")
		}
		if i > 0 && slices.Compare(u.Memberships[i-1].ID[:], t.ID[:]) >= 0 {
			return iam.Errorf(iam.InternalError, "The memberships of a user must be sorted by id.")
		}
	}
	return nil
}

// settleMemberships records the source of each role and group that a user gains, or whose terms name no source. It
// ends such a membership within its group's limit, unless a provider gives it, which would just give it again. It
// drops the terms of memberships that the user no longer has. old is zero for a new user.
func settleMemberships(tx *store.Tx, m Meta, old iam.User, u *iam.User, source iam.MembershipSource) {
	settleMembershipsWith(tx, m, old, u, source, defaultRoleCache{})
}

// settleMembershipsWith is settleMemberships for a command that writes many users.
func settleMembershipsWith(tx *store.Tx, m Meta, old iam.User, u *iam.User, source iam.MembershipSource, roles defaultRoleCache) {
	var all []iam.MembershipTerms
	for _, id := range iam.SortedIDs(slices.Concat(u.Roles, u.Groups)) {
		t, recorded := u.RecordedTerms(id)
		if !recorded && old.IsMember(id) {
			t, recorded = old.RecordedTerms(id)
		} else if t.Source == 0 {
			t.Source, t.Provider = sourceOfMembership(tx, m, *u, id, source)
			if !u.Has(id) && t.Provider.IsZero() {
				t.Until = access.LimitOfMemberships(&tx.Reader, id).Shorten(t.Until, m.At)
			}
			recorded = recorded || !t.Provider.IsZero() || !u.Has(id) || !roles.isDefaultRole(tx, id)
		}

		if recorded {
			all = append(all, t)
		}
	}

	u.Memberships = all
}

// defaultRoleCache remembers the answers of isDefaultRole. It is valid until a role or the settings change.
type defaultRoleCache map[iam.ID]bool

// isDefaultRole reports whether id is the role that every user gets. No terms are stored for it, which keeps most user rows small.
func (cache defaultRoleCache) isDefaultRole(tx *store.Tx, id iam.ID) bool {
	isDefault, known := cache[id]
	if !known {
		settings, _ := tx.Settings()
		role, _ := tx.Role(id)
		isDefault = role.Name == settings.DefaultRole
		cache[id] = isDefault
	}
	return isDefault
}

// sourceOfMembership decides who is giving a role or group. The cluster itself gives them only on behalf of a provider. An import
// does not say where its members came from, so it must not make the members of a provider's group permanent.
func sourceOfMembership(tx *store.Tx, m Meta, u iam.User, id iam.ID, named iam.MembershipSource) (iam.MembershipSource, iam.ID) {
	if m.Actor == iam.ActorSystem || named == iam.SourceImport {
		u.Memberships = nil
		if t := access.TermsOf(&tx.Reader, u, id); t.Source == iam.SourceProvider {
			return t.Source, t.Provider
		}
	}
	return max(named, iam.SourceAdministrator), iam.ID{}
}

// endMemberships removes a user's memberships that have expired, and ends the sessions that depended on them. It
// returns the user as stored afterwards.
func endMemberships(tx *store.Tx, m Meta, old iam.User, until iam.Time) iam.User {
	u := access.WithoutEndedMemberships(old, until)
	if len(u.Memberships) == len(old.Memberships) {
		return old
	}
	granted(tx, m, "user.membership_expired", u.ID.String(), lostMemberships(tx, old, u))
	return changeUser(tx, m, old, u, cause{})
}

func lostMemberships(tx *store.Tx, old, u iam.User) []string {
	return slices.Concat(difference(old.Roles, u.Roles, roleName(tx)), difference(old.Groups, u.Groups, markedGroupName(tx)))
}

func markedGroupName(tx *store.Tx) func(iam.ID) string {
	return func(id iam.ID) string { return iam.GroupMark + groupName(tx)(id) }
}

// dropMembershipsFrom takes from the stored user the roles and groups that a provider gave.
func dropMembershipsFrom(tx *store.Tx, m Meta, user, provider iam.ID) {
	old, exists := tx.User(user)
	if !exists || m.Version.Predates(iam.MembershipsHaveTerms) {
		return
	}
	if u := access.WithoutMembershipsFrom(&tx.Reader, old, provider); len(u.Roles)+len(u.Groups) < len(old.Roles)+len(old.Groups) {
		changeUser(tx, m, old, u, cause{})
	}
}

// deleteLink is the only place that deletes a link of a user who stays. The roles and groups that the provider gave go with it, so a caller
// that writes the user afterwards must first call reloadMemberships.
func deleteLink(tx *store.Tx, m Meta, user, provider iam.ID) {
	dropMembershipsFrom(tx, m, user, provider) // first, because only the link says which roles a directory gave
	if !m.Version.Predates(iam.LinksAreRemembered) {
		rememberLinks(tx, user)
	}
	tx.DeleteLink(user, provider)
}

// reloadMemberships brings the roles and groups of a user who is being changed up to date after deleteLink.
func reloadMemberships(tx *store.Tx, u *iam.User) {
	if stored, exists := tx.User(u.ID); exists {
		u.Roles, u.Groups, u.Memberships = stored.Roles, stored.Groups, stored.Memberships
		u.UpdatedAt, u.Version = max(u.UpdatedAt, stored.UpdatedAt), max(u.Version, stored.Version)
	}
}

// suspendMembershipsFrom ends a user's access to the applications that depended on a provider's memberships. The memberships stay, and
// count again when the provider is enabled; the sessions must not come back with them.
func suspendMembershipsFrom(tx *store.Tx, m Meta, user, provider iam.ID) {
	r := &tx.Reader
	u, _ := tx.User(user)
	rest := access.WithoutMembershipsFrom(r, u, provider)
	if len(rest.Roles)+len(rest.Groups) == len(u.Roles)+len(u.Groups) {
		return
	}

	closed := access.ClosedClients(r, u.Outsider, access.HeldIDs(r, u.Roles, u.Groups), access.CurrentHeldIDs(r, rest))
	closeApplications(tx, m, user, closed)
	if tx.SiteCount() > 0 {
		withdrawFromSites(tx, m, user, func(*iam.Withdrawal) {})
	}
}

// grantedEnds records the ends of memberships that were set, moved or removed.
func grantedEnds(tx *store.Tx, m Meta, was, is iam.User) {
	granted(tx, m, store.AuditMembershipEnd, is.ID.String(), changedEnds(tx, was, is))
}

func changedEnds(tx *store.Tx, was, is iam.User) (changes []string) {
	for _, t := range is.Memberships {
		if before, _ := was.RecordedTerms(t.ID); before.Until != t.Until {
			name := markedGroupName(tx)
			if is.Has(t.ID) {
				name = roleName(tx)
			}
			changes = append(changes, name(t.ID)+"="+expiryText(t.Until))
		}
	}
	return changes
}
