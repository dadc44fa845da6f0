package export

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// WithBackedMemberships leaves out the roles and groups of a provider that is disabled or no longer linked. In the
// exported tables, they would be permanent.
func (s *State) WithBackedMemberships(u *iam.User) *iam.User {
	return new(access.WithBackedMemberships(s.Reader, *u))
}

// splitRoles separates the roles that never end from those with an end date, and from those that end with the account.
func splitRoles(u *iam.User) (lasting []iam.ID, temporary, untilExpiry []string) {
	for _, role := range u.Roles {
		switch terms, _ := u.RecordedTerms(role); {
		case terms.Until != 0:
			temporary = append(temporary, role.String())
		case u.ExpiresAt != 0:
			untilExpiry = append(untilExpiry, role.String())
		default:
			lasting = append(lasting, role)
		}
	}
	return lasting, temporary, untilExpiry
}

// ExportedMemberships returns the memberships whose terms decide whether they count: those with an end date, those from
// a provider, and those in a provider's group to which somebody else added the user. It also returns those that are
// older than their group's limit, to which an import would otherwise give an end.
func (s *State) ExportedMemberships(u *iam.User) (all []api.ImportMembership) {
	for _, id := range slices.Concat(u.Roles, u.Groups) {
		t := access.TermsOf(s.Reader, *u, id)
		g, _ := s.Group(id)
		if t.Until == 0 && t.Provider.IsZero() && g.Provider.IsZero() && !s.limitsMemberships(g) {
			continue
		}

		if t.Source == iam.SourceCenter {
			t.Source = iam.SourceImport
		}

		provider, _ := s.Provider(t.Provider)
		m := api.ImportMembership{
			Role:     s.roleName(id),
			Group:    g.Name,
			Source:   t.Source.String(),
			Provider: provider.Name,
			Until:    t.Until.Std(),
		}
		if m.Role+m.Group != "" && (t.Provider.IsZero() || m.Provider != "") {
			all = append(all, m)
		}
	}

	slices.SortFunc(all, func(a, b api.ImportMembership) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Role, b.Role))
	})
	return all
}

// keepsMemberships tells whether the users whose rows have not changed since an earlier state still have the same
// exported memberships.
func (s *State) keepsMemberships(before *State) bool {
	providerChanged := func(p iam.Provider) bool { now, _ := s.Provider(p.ID); return now.Version != p.Version }
	groupMoved := func(g iam.Group) bool { now, _ := s.Group(g.ID); return now.Provider != g.Provider }
	namedRoleRenamed := func(role iam.Role) bool {
		return s.roleName(role.ID) != role.Name && slices.ContainsFunc(s.HoldersOf(role.ID, math.MaxInt), func(id iam.ID) bool {
			u, _ := s.User(id)
			return len(s.ExportedMemberships(&u)) > 0
		})
	}

	keepsProviders := s.ProviderCount() == before.ProviderCount() && !slices.ContainsFunc(before.Providers(), providerChanged)
	return keepsProviders && !slices.ContainsFunc(before.Groups(iam.ID{}, math.MaxInt), groupMoved) &&
		!slices.ContainsFunc(before.Roles(iam.ID{}, math.MaxInt), namedRoleRenamed)
}

func (s *State) limitsMemberships(g iam.Group) bool {
	return g.MaxMembership != 0 || (len(g.Parents) > 0 && access.LimitOfMemberships(s.Reader, g.ID).Seconds != 0)
}
