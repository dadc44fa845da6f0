package accessreport

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Right is a scope, a role or a group that a report is about.
type Right struct {
	scope       string
	role, group iam.ID
}

// FindRight returns the scope, the role or the group that a query names.
func FindRight(r *store.Reader, q api.HoldersQuery) (Right, error) {
	switch {
	case len(iam.Without([]string{q.Scope, q.Role, q.Group}, []string{""})) != 1:
		return Right{}, iam.Errorf(iam.ValidationError, "Name exactly one scope, role or group.")

	case q.Role != "":
		role, exists := r.RoleByName(q.Role)
		if !exists {
			return Right{}, iam.UnknownReference("role", "role")
		}
		return Right{role: role.ID}, nil

	case q.Group != "":
		group, exists := r.GroupByName(q.Group)
		if !exists {
			return Right{}, iam.UnknownReference("group", "group")
		}
		return Right{group: group.ID}, nil
	}
	return Right{scope: q.Scope}, checkScope(r, q.Scope)
}

// checkScope refuses a scope that nobody could have, because a typing error must not look like an empty report.
func checkScope(r *store.Reader, scope string) error {
	if len(scopesGranting(r, scope)) == 0 {
		return iam.UnknownReference("scope", "scope")
	}
	return nil
}

// scopesGranting returns the scope of that name, and the one that implies it, as far as they exist.
func scopesGranting(r *store.Reader, name string) []iam.Scope {
	return slices.DeleteFunc(r.Scopes(iam.ID{}, math.MaxInt32), func(s iam.Scope) bool {
		return !iam.Grants([]string{s.Name}, name)
	})
}

// roles returns the roles that give the right. A group has none.
func (right Right) roles(r *store.Reader) (ids []iam.ID) {
	if !right.role.IsZero() {
		return []iam.ID{right.role}
	}

	for _, scope := range scopesGranting(r, right.scope) {
		for _, role := range r.RolesWithScope(scope.ID, math.MaxInt32) {
			ids = append(ids, role.ID)
		}
	}
	return iam.SortedIDs(ids)
}

func (right Right) isGivenBy(role access.Role) bool {
	return role.ID == right.role || iam.GrantsSorted(role.Scopes, right.scope)
}

func (right Right) isHeldBy(s *access.Subject) bool {
	if right.scope != "" {
		return s.Holds(right.scope)
	}
	return slices.ContainsFunc(s.Roles, right.isGivenBy) ||
		slices.ContainsFunc(s.Groups, func(m access.Membership) bool { return m.ID == right.group })
}

// isCarriedBy tells whether a key passes its owner's right on. A key has only its own scopes, but all roles and groups
// of its owner.
func (right Right) isCarriedBy(scopesOfKey []string) bool {
	return right.scope == "" || iam.Grants(scopesOfKey, right.scope)
}
