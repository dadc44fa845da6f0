package access

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An outsider enters only the applications that name one of their roles or groups. Everybody else also enters the
// applications that are not limited. A robot is an outsider that enters only APIs.

// NeedsNoName tells whether a person may use a client that names none of their roles and groups. It reads nothing, so
// token checks can ask it first.
func NeedsNoName(c *iam.Client, outsider bool) bool {
	isKeystoneItself := c.ClientID == iam.CommandLineClient
	return !c.Restricted() && (!outsider || isKeystoneItself)
}

// opens tells whether a person with these roles and groups may use a client.
func opens(c *iam.Client, outsider bool, held []iam.ID) bool {
	return NeedsNoName(c, outsider) || slices.ContainsFunc(held, c.Names)
}

// isAssigned tells whether a client allows the user. Being a superuser does not count: that is about Keystone, not
// about applications.
func isAssigned(r *store.Reader, u iam.User, c *iam.Client) bool {
	if u.Robot && !c.IsAPI() {
		return false
	}
	return NeedsNoName(c, u.Outsider) || opens(c, u.Outsider, CurrentHeldIDs(r, u))
}

// Opens tells whether the subject's roles and groups are enough to use a client.
func (s *Subject) Opens(c *iam.Client) bool {
	if s.User.Robot && !c.IsAPI() {
		return false
	}
	return NeedsNoName(c, s.User.Outsider) ||
		slices.ContainsFunc(s.Roles, func(role Role) bool { return c.Names(role.ID) }) ||
		slices.ContainsFunc(s.Groups, func(m Membership) bool { return c.Names(m.ID) })
}

// ShutsOutOutsiders tells whether lifting the limit of a client may take the client from outsiders, whom the limit has
// named.
func ShutsOutOutsiders(r *store.Reader, old, next *iam.Client) bool {
	losesName := len(iam.Without(old.Named(), next.Named())) > 0
	return losesName && !NeedsNoName(next, true) && hadOutsiders(r)
}

// AdmitsFewer tells whether a change of a client's access rules may exclude somebody who has a session.
func AdmitsFewer(r *store.Reader, old, next *iam.Client) bool {
	return iam.AdmitsFewer(old, next) || ShutsOutOutsiders(r, old, next)
}

func hadOutsiders(r *store.Reader) bool { return r.RuleMarks(iam.ID{}).HadOutsiders }

// Newcomer returns the access of an account that an invitation would create now.
func Newcomer(r *store.Reader, i iam.Invitation) iam.User {
	u := iam.User{Groups: i.Groups, Outsider: !i.ForStaff && !r.CommandVersion().Predates(iam.InvitedAreOutsiders)}
	settings, _ := r.Settings()
	if role, exists := r.RoleByName(settings.DefaultRole); exists {
		u.Roles = []iam.ID{role.ID}
	}
	return u.InOrganization(OrganizationOfGroups(r, i.Groups))
}

// ApplicationsOfNewcomer returns the applications that the Newcomer can use, apart from Keystone's own command line.
func ApplicationsOfNewcomer(r *store.Reader, i iam.Invitation) []Application {
	return slices.DeleteFunc(ApplicationsAssigned(r, Newcomer(r, i)), func(app Application) bool {
		return app.Client.ClientID == iam.CommandLineClient
	})
}

// cannotLetOutsidersIn guards the first limit of a client. It keeps people out, but it lets in the outsiders whom it
// names.
func (a *Actor) cannotLetOutsidersIn(old, next iam.Client) *obstacle {
	r := a.at.State
	if old.ID.IsZero() || NeedsNoName(&old, true) || !hadOutsiders(r) {
		return nil
	}

	refusal := a.lacksClientsOrUsers("allow a role or group that has outsiders, who can't use the application now")
	roles := iam.Without(next.AllowedRoles, old.Named())
	groups := iam.Without(next.AllowedGroups, old.Named())
	if refusal == nil || !includeOutsider(r, roles, groups) {
		return nil
	}
	return refusal
}

// includeOutsider tells whether an outsider has one of the roles or groups.
func includeOutsider(r *store.Reader, roles, groups []iam.ID) bool {
	isOutsider := func(id iam.ID) bool { return r.UserAsMember(id, iam.ID{}).Outsider }

	for _, role := range roles {
		if slices.ContainsFunc(r.HoldersOf(role, math.MaxInt), isOutsider) {
			return true
		}
	}

	for _, group := range slices.Concat(GroupsWithin(r, groups), GroupsGiving(r, roles...)) {
		if slices.ContainsFunc(r.MembersOf(group, iam.ID{}, math.MaxInt), isOutsider) {
			return true
		}
	}
	return false
}
