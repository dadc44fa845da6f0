package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A provider gives a role by mapping a directory group to it, and a group by filling it. Without such a rule, nothing
// would ever take the membership away again.

// HasRuleFor tells whether a provider may give a role or a group.
func HasRuleFor(r *store.Reader, p iam.Provider, roleOrGroup iam.ID) bool {
	if g, isGroup := r.Group(roleOrGroup); isGroup {
		return p.SyncGroups && g.Provider == p.ID
	}
	return AccountOwner{Provider: p}.DecidesRole(roleOrGroup)
}

// MembershipsWithoutRule returns the roles and groups that a provider has given a user, and for which it has no rule
// any more. It leaves out a group that has no provider, because administrators have taken it over with its members.
func MembershipsWithoutRule(r *store.Reader, p iam.Provider, u iam.User) (roles, groups []iam.ID) {
	lacksRule := func(id iam.ID) bool { return TermsOf(r, u, id).Provider == p.ID && !HasRuleFor(r, p, id) }
	for _, id := range u.Roles {
		if lacksRule(id) {
			roles = append(roles, id)
		}
	}

	for _, id := range u.Groups {
		if g, _ := r.Group(id); !g.Provider.IsZero() && lacksRule(id) {
			groups = append(groups, id)
		}
	}
	return roles, groups
}

// MakesAdministrator tells whether a role or a group gives its members the role admin.
func MakesAdministrator(r *store.Reader, roleOrGroup iam.ID) bool {
	admin, _ := r.RoleByName(iam.RoleAdmin)
	return roleOrGroup == admin.ID || slices.Contains(HeldIDs(r, nil, []iam.ID{roleOrGroup}), admin.ID)
}
