package access

import (
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Membership is a group that somebody is in.
type Membership struct {
	iam.Group
	// Via is the index, in the same list, of the subgroup through which the person is a member. It is -1 for a direct
	// member.
	Via int
}

// Memberships returns all groups of a person with these direct groups, the nearest first. It skips duplicates and
// deleted groups.
func Memberships(r *store.Reader, direct []iam.ID) []Membership {
	return memberships(r.Group, direct, nil)
}

// memberships is like Memberships, but skips the direct groups for which counts returns false. counts may be nil.
func memberships(find func(iam.ID) (iam.Group, bool), direct []iam.ID, counts func(group, filledBy iam.ID) bool) (all []Membership) {
	if len(direct) == 0 {
		return nil
	}

	seen := make(map[iam.ID]bool, len(direct))
	add := func(ids []iam.ID, via int) {
		for _, id := range ids {
			if seen[id] {
				continue
			}

			g, exists := find(id)
			if exists && via < 0 && counts != nil && !counts(id, g.Provider) {
				continue // they may still be in it through another group
			}

			seen[id] = true
			if exists {
				all = append(all, Membership{g, via})
			}
		}
	}

	add(direct, -1)

	for i := 0; i < len(all); i++ {
		add(all[i].Parents, i)
	}
	return all
}

// withRolesOf returns the direct roles together with those of the groups.
func withRolesOf(direct []iam.ID, groups []Membership) []iam.ID {
	if len(groups) == 0 {
		return direct
	}
	all := slices.Clone(direct)
	for i := range groups {
		all = append(all, groups[i].Roles...)
	}
	return iam.SortedIDs(all)
}

// Holdings are the ids of all roles and groups that somebody has.
type Holdings map[iam.ID]bool

// HoldingsOf returns the holdings of a person with these direct roles and groups.
func HoldingsOf(r *store.Reader, roles, groups []iam.ID) Holdings {
	return holdingsOf(HeldIDs(r, roles, groups))
}

// HeldIDs is HoldingsOf as a list.
func HeldIDs(r *store.Reader, roles, groups []iam.ID) []iam.ID {
	return heldIDs(roles, Memberships(r, groups))
}

// CurrentHeldIDs returns the ids of all roles and groups that count for a user now.
func CurrentHeldIDs(r *store.Reader, u iam.User) []iam.ID { return heldIDs(currentHoldings(r, u)) }

func heldIDs(roles []iam.ID, in []Membership) []iam.ID {
	held := slices.Clone(withRolesOf(roles, in))
	for i := range in {
		held = append(held, in[i].ID)
	}
	return held
}

func holdingsOf(ids []iam.ID) Holdings {
	held := make(Holdings, len(ids))
	for _, id := range ids {
		held[id] = true
	}
	return held
}

// ClosedClients returns the clients that a person loses when their HeldIDs change from before to now. It reads only the
// clients that refer to a lost role or group.
func ClosedClients(r *store.Reader, outsider bool, before, now []iam.ID) (closed []iam.Client) {
	is := holdingsOf(now)
	var naming []iam.ID
	for _, id := range before {
		if !is[id] {
			naming = append(naming, r.ClientsNaming(id, math.MaxInt)...)
		}
	}

	for _, id := range iam.SortedIDs(naming) {
		if c, _ := r.Client(id); opens(&c, outsider, before) && !opens(&c, outsider, now) {
			closed = append(closed, c)
		}
	}
	return closed
}

// Path leads from a person to a role or a group that a client allows.
type Path struct {
	Groups []string // names, from a direct membership outwards
	Role   string   // held by the last group, or directly if Groups is empty; "" if the last group itself is allowed
}

// Paths returns the shortest way from the subject to each group and role that the client names. It returns none if the
// subject needs none.
func (s *Subject) Paths(c *iam.Client) []Path {
	if NeedsNoName(c, s.User.Outsider) {
		return nil
	}
	return s.PathsTo(c.Names)
}

// PathsTo returns the shortest way from the subject to each of its groups and roles that is wanted.
func (s *Subject) PathsTo(isWanted func(iam.ID) bool) (paths []Path) {
	chain := func(i int) (names []string) {
		for ; i >= 0; i = s.Groups[i].Via {
			names = append(names, s.Groups[i].Name)
		}
		slices.Reverse(names)
		return names
	}
	for i := range s.Groups {
		if isWanted(s.Groups[i].ID) {
			paths = append(paths, Path{Groups: chain(i)})
		}
	}

	for _, role := range s.Roles {
		if !isWanted(role.ID) {
			continue
		}

		path := Path{Role: role.Name}
		if !s.HasDirectly(role.ID) {
			path.Groups = chain(slices.IndexFunc(s.Groups, func(m Membership) bool { return slices.Contains(m.Roles, role.ID) }))
		}

		paths = append(paths, path)
	}
	return paths
}

// GroupsWithin returns these groups and all that are inside them, each once.
func GroupsWithin(r *store.Reader, outer []iam.ID) (all []iam.ID) {
	seen := map[iam.ID]bool{}
	for queue := slices.Clone(outer); len(queue) > 0; queue = queue[1:] {
		if id := queue[0]; !seen[id] {
			seen[id] = true
			all = append(all, id)
			queue = append(queue, r.GroupsInside(id, math.MaxInt)...)
		}
	}
	return all
}

// GroupsGiving returns the groups whose direct members hold one of the roles.
func GroupsGiving(r *store.Reader, roles ...iam.ID) []iam.ID {
	var holding []iam.ID
	for _, role := range roles {
		holding = append(holding, r.GroupsWithRole(role, math.MaxInt)...)
	}
	return GroupsWithin(r, holding)
}

// PeopleIn returns the direct members of the groups. It stops when it has found most.
func PeopleIn(r *store.Reader, groups []iam.ID, most int) map[iam.ID]bool {
	people := map[iam.ID]bool{}
	for _, group := range groups {
		for _, id := range r.MembersOf(group, iam.ID{}, most) {
			people[id] = true
			if len(people) >= most {
				return people
			}
		}
	}
	return people
}

// ScopesOfGroup returns what the members of a group hold through it.
func ScopesOfGroup(r *store.Reader, group iam.ID) []string {
	member := Resolve(r, iam.User{Groups: []iam.ID{group}})
	return member.Scopes()
}

// GroupNames returns the names of those of the groups that exist, sorted. It is never nil.
func GroupNames(r *store.Reader, ids []iam.ID) []string {
	return sortedNames(ids, func(id iam.ID) string { g, _ := r.Group(id); return g.Name })
}

// RoleNames returns the names of those of the roles that exist, sorted. It is never nil.
func RoleNames(r *store.Reader, ids []iam.ID) []string {
	return sortedNames(ids, func(id iam.ID) string { role, _ := r.Role(id); return role.Name })
}

func sortedNames(ids []iam.ID, nameOf func(iam.ID) string) []string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		if name := nameOf(id); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// claimedName returns the name of a group in claims, which list groups together with roles. The name gets iam.GroupMark
// if it could be mistaken for a role that the group does not give.
func claimedName(r *store.Reader, g iam.Group) string {
	if exact, exists := r.RoleByName(g.Name); exists && slices.Contains(g.Roles, exact.ID) {
		return g.Name
	}

	// Some non-ASCII letters, such as the Kelvin sign and the long s, have an ASCII letter as their upper or lower
	// case. A built-in role does not count: a group Support keeps the name that applications knew before the role was
	// created.
	if role, alike := r.RoleAlike(iam.Fold(strings.ToUpper(g.Name))); alike && !role.BuiltIn {
		return iam.GroupMark + g.Name
	}
	return g.Name
}

// PassesForGroup tells whether a role is built in and has the name of a group. Claims that list groups beside roles leave it out.
func PassesForGroup(r *store.Reader, role string) bool {
	if !iam.IsDelegationRole(role) {
		return false
	}
	row, _ := r.RoleByName(role)
	_, isGroup := r.GroupByName(role)
	return row.BuiltIn && isGroup
}

// ClaimedGroups returns the names of the subject's groups as applications get them, sorted. It is never nil.
func (s *Subject) ClaimedGroups(r *store.Reader) []string {
	names := make([]string, len(s.Groups))
	for i := range s.Groups {
		names[i] = claimedName(r, s.Groups[i].Group)
	}
	slices.Sort(names)
	return names
}

// GroupNames returns the names of all groups that the subject is in, sorted. It is never nil.
func (s *Subject) GroupNames() []string {
	names := make([]string, len(s.Groups))
	for i := range s.Groups {
		names[i] = s.Groups[i].Name
	}
	slices.Sort(names)
	return names
}
