package access

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Subject is a user with everything that they hold.
type Subject struct {
	User   iam.User
	Roles  []Role // sorted by name, those held through groups included
	Groups []Membership

	directRoles []iam.ID // those of User.Roles that count
	everyScope  []string // of a superuser, sorted
}

// Role is a role with the names of its scopes.
type Role struct {
	ID     iam.ID
	Name   string   // "" if the role does not exist
	Scopes []string // sorted
}

// RoleIDs returns the roles that count for a user. Decisions call this instead of reading User.Roles, which lists only what was
// assigned.
func RoleIDs(r *store.Reader, u iam.User) []iam.ID {
	return withRolesOf(currentHoldings(r, u))
}

// HasRole tells whether the user holds a role that matches. It reads no scopes.
func HasRole(r *store.Reader, u iam.User, matches func(iam.Role) bool) bool {
	return slices.ContainsFunc(RoleIDs(r, u), func(id iam.ID) bool {
		role, exists := r.Role(id)
		return exists && matches(role)
	})
}

// ExpandRole reads a role and its scopes. The zero id stands for what a superuser holds: every scope.
func ExpandRole(r *store.Reader, id iam.ID) Role {
	if id.IsZero() {
		return Role{Scopes: r.EveryScope()}
	}
	role, _ := r.Role(id)
	return Role{ID: id, Name: role.Name, Scopes: r.ScopeNames(role.Scopes)}
}

// Resolve returns the user with their effective roles and scopes.
func Resolve(r *store.Reader, u iam.User) Subject { return ResolveWith(r, u, ExpandRole) }

// ResolveWith is Resolve for a caller who caches the results of ExpandRole.
func ResolveWith(r *store.Reader, u iam.User, expand func(*store.Reader, iam.ID) Role) Subject {
	s := Subject{User: u}
	s.directRoles, s.Groups = currentHoldings(r, u)
	for _, id := range withRolesOf(s.directRoles, s.Groups) {
		if role := expand(r, id); role.Name != "" {
			s.Roles = append(s.Roles, role)
		}
	}

	s.Roles = withoutLocalAdministration(r, u, s.Roles)
	slices.SortFunc(s.Roles, func(a, b Role) int { return strings.Compare(a.Name, b.Name) })

	if u.Superuser {
		s.everyScope = expand(r, iam.ID{}).Scopes
	}
	return s
}

// RoleNames returns the names of the roles, sorted. It is never nil.
func (s *Subject) RoleNames() []string {
	names := make([]string, len(s.Roles))
	for i, role := range s.Roles {
		names[i] = role.Name
	}
	return names
}

// HasDirectly tells whether the subject holds a role without the help of a group.
func (s *Subject) HasDirectly(role iam.ID) bool { return slices.Contains(s.directRoles, role) }

// Scopes returns all scopes that the subject holds, sorted. It is never nil.
func (s *Subject) Scopes() []string {
	all := append([]string{}, s.everyScope...)
	for _, role := range s.Roles {
		all = append(all, role.Scopes...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Holds tells whether the subject holds the scope, or one that implies it.
func (s *Subject) Holds(scope string) bool {
	return iam.GrantsSorted(s.everyScope, scope) ||
		slices.ContainsFunc(s.Roles, func(role Role) bool { return iam.GrantsSorted(role.Scopes, scope) })
}

// RolesGranting returns the names of the roles through which the subject holds a scope, sorted. It is never nil.
func (s *Subject) RolesGranting(scope string) []string {
	names := []string{}
	for _, role := range s.Roles {
		if iam.GrantsSorted(role.Scopes, scope) {
			names = append(names, role.Name)
		}
	}
	return names
}

// Administers tells whether the subject holds any right over Keystone.
func (s *Subject) Administers(r *store.Reader) bool {
	return slices.ContainsFunc(s.Scopes(), r.Administers)
}
