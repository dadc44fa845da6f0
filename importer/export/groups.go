package export

import (
	"context"
	"iter"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
)

// GroupName returns "" if there is no such group.
func (s *State) GroupName(id iam.ID) string {
	g, _ := s.Group(id)
	return g.Name
}

// managerIDs returns the ids of the groups that manage a group and exist; nil for none.
func (s *State) managerIDs(g iam.Group) (ids []string) {
	for _, id := range g.ManagedBy {
		if _, exists := s.Group(id); exists {
			ids = append(ids, id.String())
		}
	}
	return ids
}

func (s *State) roleName(id iam.ID) string {
	role, _ := s.Role(id)
	return role.Name
}

// SortedNames returns the names of the rows that exist; nil for none.
func SortedNames(ids []iam.ID, nameOf func(iam.ID) string) (names []string) {
	for _, id := range ids {
		if name := nameOf(id); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// AddAccessRules adds the access rules that name roles or groups to the details of a client.
func (s *State) AddAccessRules(d *api.ClientDetails, rules iam.AccessRules) {
	d.AllowedRoles = SortedNames(rules.AllowedRoles, s.roleName)
	d.AllowedGroups = SortedNames(rules.AllowedGroups, s.GroupName)
	d.AdmittedRoles = SortedNames(rules.AdmittedRoles, s.roleName)
	d.AdmittedGroups = SortedNames(rules.AdmittedGroups, s.GroupName)
	d.RoleNames = map[string]api.RoleName{}
	d.TokenRoles = SortedNames(rules.TokenRoles, s.roleName)
	d.ServiceRoles = SortedNames(rules.ServiceRoles, s.roleName)
	for _, n := range rules.RoleNames {
		d.RoleNames[s.roleName(n.Role)] = api.RoleName{Name: n.Name, Client: n.Client}
	}

	d.RADIUS = resource.DescribeRADIUS(rules.RADIUS, s.GroupName)
	d.SudoGroup = s.GroupName(rules.SudoGroup)
	d.Claims = map[string]api.Claim{}
	for _, c := range rules.Claims {
		claim := api.Claim{From: c.From, Value: c.Value, Type: c.Type, Nested: c.Nested}
		for _, one := range c.When {
			claim.When = append(claim.When, api.ClaimCase{
				Role:  s.roleName(one.Role),
				Group: s.GroupName(one.Group),
				Value: one.Value,
			})
		}

		d.Claims[c.Name] = claim
	}
}

// keepsNames tells whether the groups of an earlier state, and its roles that clients refer to, still have their names.
// If not, the exported rows that contain these names have changed, although the stored rows have not.
func (s *State) keepsNames(before *State) bool {
	return !slices.ContainsFunc(before.Groups(iam.ID{}, math.MaxInt), func(g iam.Group) bool { return s.GroupName(g.ID) != g.Name }) &&
		!slices.ContainsFunc(before.Roles(iam.ID{}, math.MaxInt), func(r iam.Role) bool {
			return len(s.ClientsNaming(r.ID, 1)) > 0 && s.roleName(r.ID) != r.Name
		})
}

func (s *State) groupRows(yield func([]any) bool) {
	depths := map[iam.ID]int64{}
	var depthOf func(iam.ID) int64
	depthOf = func(id iam.ID) int64 {
		if depths[id] == 0 {
			g, _ := s.Group(id)
			depths[id] = 1
			if !g.Organization.IsZero() && !g.IsWholeOrganization() {
				depths[id] = 1 + depthOf(g.Organization) // after org/NAME, which brings the organization
			}
			for _, parent := range g.Parents {
				depths[id] = max(depths[id], 1+depthOf(parent))
			}
		}
		return depths[id]
	}
	for g := range GroupKind.All(s) {
		provider, _ := s.Provider(g.Provider)
		details := schema.JSONText(api.ImportGroup{
			ID:                  g.ID.String(),
			Name:                g.Name,
			Description:         g.Description,
			Roles:               SortedNames(g.Roles, s.roleName),
			Parents:             SortedNames(g.Parents, s.GroupName),
			Provider:            provider.Name,
			ExternalID:          g.ExternalID,
			Protected:           g.Protected,
			Provisioned:         g.Provisioned,
			CreatedAt:           g.CreatedAt.Std(),
			UpdatedAt:           g.UpdatedAt.Std(),
			ManagerIDs:          s.managerIDs(g),
			AllowRequests:       g.AllowRequests,
			RequireSecondPerson: g.SecondPerson,
			MaxMembership:       g.MaxMembership,
			Organization:        s.OrganizationOfGroup(g.ID),
			Posix:               s.PosixOf(g.ID),
		})
		if !yield([]any{[16]byte(g.ID), g.Name, depthOf(g.ID), details}) {
			return
		}
	}
}

// writeGroups compares all groups each time. The table is made with the first group.
func (e *exporter) writeGroups(ctx context.Context) error {
	there, err := schema.HasColumn(ctx, e.tx.Conn(), schema.GroupsTarget.Name, "depth")
	if err != nil || (!there && len(e.change.now.Groups(iam.ID{}, 1)) == 0) {
		return err
	}

	if !there {
		if _, err := e.tx.Exec(ctx, "CREATE TABLE keystone_groups (id uuid PRIMARY KEY, name text NOT NULL, depth bigint NOT NULL, details text NOT NULL)"); err != nil {
			return err
		}
	}

	e.everyone = append(e.everyone, schema.GroupsTarget)
	e.reports[schema.GroupsTarget] = &TableReport{Table: schema.GroupsTarget.Name}
	return e.writeWhole(ctx, schema.GroupsTarget, func(c *change, _ *schema.Target) iter.Seq[[]any] { return c.now.groupRows })
}
