package accounts

import (
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// limitRoles sets or removes the end times of roles that the user has.
func (c UserChange) limitRoles(r *store.Reader, u *iam.User) error {
	if c.RoleEnds == nil {
		return nil
	}

	ends := *c.RoleEnds
	for i, name := range slices.Sorted(maps.Keys(ends)) {
		role, exists := r.RoleByName(name)
		if !exists {
			return iam.UnknownName("role_ends", "role", name, i)
		}

		switch terms := access.TermsOf(r, *u, role.ID); {
		case !u.Has(role.ID):
			return iam.Invalid("role_ends", "sets an end date for the role %q, but the user does not have that role. Add the role to the field \"roles\"", role.Name)
		case terms.Until == ends[name]:
		case terms.Source == iam.SourceProvider:
			return iam.Invalid("role_ends", "can't change the end date of the role %q, because the user gets that role from another system. "+
				"Make the change in the user's LDAP directory or identity provider", role.Name)
		default:
			if c.ExpiresAt == nil {
				u.ExpiresAt = access.AccountEndWith(access.Moment{State: r, Now: r.Now()}, *u, role.ID, ends[name])
			}
			*u = u.WithTerms(iam.MembershipTerms{ID: role.ID, Until: ends[name]})
		}
	}
	return nil
}
