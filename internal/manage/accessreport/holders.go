package accessreport

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
)

// holderSearch finds the holders of a right in one state.
type holderSearch struct {
	access.Moment
	right Right

	// The direct holders of these roles and groups may have the right, and so may the superusers.
	roles, groups, superusers []iam.ID

	expanded map[iam.ID]access.Role
	ways     map[iam.ID][]api.AccessPath // by the ID of a direct group

	found []api.Holder
}

// Holders returns one page of those who have a right, and the ID after which more may follow. Services and their keys
// have no names unless namesServices is true.
func Holders(m access.Moment, right Right, namesServices bool, p Page) (out api.Holders, next iam.ID) {
	r := m.State
	s := &holderSearch{
		Moment:   m,
		right:    right,
		roles:    right.roles(r),
		expanded: map[iam.ID]access.Role{},
		ways:     map[iam.ID][]api.AccessPath{},
		found:    []api.Holder{},
	}

	s.groups = access.GroupsGiving(r, s.roles...)
	if !right.group.IsZero() {
		s.groups = access.GroupsWithin(r, []iam.ID{right.group})
	}

	if right.scope != "" {
		for _, u := range r.Superusers(math.MaxInt32) {
			s.superusers = append(s.superusers, u.ID)
		}
	}

	if p.After.IsZero() {
		for _, c := range r.Clients(iam.ID{}, math.MaxInt32) {
			s.addService(&c, namesServices)
		}
		s.addSiteAccounts()
	}

	next = walk(p, s.candidates, s.addPerson)
	return api.Holders{At: m.Now.Std(), Holders: s.found}, next
}

func (s *holderSearch) candidates(p Page) []iam.User {
	ids := s.State.PeopleAfter(s.roles, s.groups, p.After, p.Most)
	for _, id := range s.superusers {
		if bytes.Compare(id[:], p.After[:]) > 0 {
			ids = append(ids, id)
		}
	}

	ids = iam.SortedIDs(ids)
	return usersOf(s.State, ids[:min(p.Most, len(ids))])
}

func (s *holderSearch) resolve(u iam.User) access.Subject {
	return access.ResolveWith(s.State, u, func(r *store.Reader, id iam.ID) access.Role {
		role, known := s.expanded[id]
		if !known {
			role = access.ExpandRole(r, id)
			s.expanded[id] = role
		}
		return role
	})
}

// addPerson judges a person and their keys separately, because a key can work while its owner can't sign in.
func (s *holderSearch) addPerson(u iam.User) (id iam.ID, added bool) {
	subject := s.resolve(u)
	if !s.right.isHeldBy(&subject) {
		return u.ID, false
	}

	person := api.Holder{
		Kind:         api.HolderUser,
		ID:           u.ID.String(),
		Name:         u.Username,
		Email:        u.Email,
		FullName:     ListedName(u),
		Organization: access.OrganizationName(s.State, u.Organization),
		Paths:        s.pathsOf(&subject),
		Until:        timeOrNull(s.endOf(u, nil)),
		LastUsed:     timeOrNull(access.LastUsed(s.State, u)),
	}

	if u.Robot {
		person.Kind = api.HolderRobot
	}

	person.Through = describePaths(person.Paths)
	if u.Superuser && s.right.scope != "" {
		person.Through = strings.TrimSuffix("superuser"+pathSeparator+person.Through, pathSeparator)
	}

	before := len(s.found)
	if access.AdmitWithStrongestLogin(s.Moment, withoutPassingObstacles(u), nil) == access.Admitted {
		s.found = append(s.found, person)
	}

	for _, k := range access.WorkingAPIKeys(s.Moment, u.ID) {
		client := access.ClientNamed(s.State, k.ClientID)
		if s.right.isCarriedBy(access.Retained(s.State, &subject, client, k.Scope)) {
			ownerLimit := access.LapsesAt(s.State, u, access.LimitOfKeys)
			s.addKey(person, k, earliest(s.endOf(u, client), access.APIKeyGraceEnd(s.Moment, k), ownerLimit))
		}
	}
	return u.ID, len(s.found) > before
}

// endOf returns when a person loses the right or the client, which may be nil, unless somebody changes something.
func (s *holderSearch) endOf(u iam.User, client *iam.Client) iam.Time {
	for at := u.NextMembershipEnd(s.Now); at != 0; at = u.NextMembershipEnd(at) {
		later := s.resolve(access.WithoutEndedMemberships(u, at))
		if !s.right.isHeldBy(&later) || (client != nil && !later.Opens(client)) {
			return earliest(at, u.ExpiresAt)
		}
	}
	return u.ExpiresAt
}

// pathsOf has a path from each direct role and group that gives the right, because all of them must end before the
// person loses it.
func (s *holderSearch) pathsOf(subject *access.Subject) (paths []api.AccessPath) {
	for _, role := range subject.Roles {
		if s.right.isGivenBy(role) && subject.HasDirectly(role.ID) {
			paths = append(paths, api.AccessPath{Groups: []string{}, Role: role.Name})
		}
	}

	for i := range subject.Groups {
		if g := &subject.Groups[i]; g.Via < 0 {
			paths = append(paths, s.waysFrom(g.ID)...)
		}
	}
	return paths
}

func (s *holderSearch) waysFrom(group iam.ID) []api.AccessPath {
	ways, known := s.ways[group]
	if !known {
		member := s.resolve(iam.User{Groups: []iam.ID{group}})
		ways = Paths(member.PathsTo(func(id iam.ID) bool { return id == s.right.group || slices.Contains(s.roles, id) }))
		s.ways[group] = ways
	}
	return ways
}

// kindsOfKeys has the kind of a key for each kind of owner.
var kindsOfKeys = map[string]string{
	api.HolderUser:    api.HolderUserKey,
	api.HolderRobot:   api.HolderRobotKey,
	api.HolderService: api.HolderServiceKey,
}

func (s *holderSearch) addKey(owner api.Holder, k iam.APIKey, end iam.Time) {
	key := owner
	key.Kind = kindsOfKeys[owner.Kind]

	if owner.ID != "" {
		key.KeyID, key.KeyName = k.ID.String(), k.Name
	}

	key.Until, key.LastUsed = timeOrNull(earliest(k.ExpiresAt, end)), timeOrNull(k.LastUsed)
	s.found = append(s.found, key)
}

func (s *holderSearch) addService(c *iam.Client, withName bool) {
	actsItself := c.Protocol == iam.ProtocolSCIM || slices.Contains(c.GrantTypes(), iam.GrantClientCredentials)
	if !c.Active || !actsItself || access.OrganizationIsDisabled(s.State, c.Organization) {
		return
	}

	service := api.Holder{Kind: api.HolderService, LastUsed: timeOrNull(c.LastUsed)}
	switch {
	case iam.GrantsSorted(s.State.ScopeNames(c.Scopes), s.right.scope):
		service.Through = "the client's scopes"
	case c.KeycloakTokens && slices.Contains(c.ServiceRoles, s.right.role):
		service.Through = "the client's service roles"
	default:
		return
	}

	if withName {
		service.ID, service.Name = c.ClientID, c.ClientID
		service.Organization = access.OrganizationName(s.State, c.Organization)
	}

	s.found = append(s.found, service)
	for _, k := range access.WorkingAPIKeys(s.Moment, c.ID) {
		if s.right.isCarriedBy(k.Scope) {
			s.addKey(service, k, 0)
		}
	}
}

// addSiteAccounts relies on names, because a site reports no IDs of roles and groups.
func (s *holderSearch) addSiteAccounts() {
	roles, groups := access.RoleNames(s.State, s.roles), access.GroupNames(s.State, s.groups)
	hasRight := func(_ iam.Site, a iam.ReportedAccount) bool {
		return slices.ContainsFunc(a.Roles, func(name string) bool { return slices.Contains(roles, name) }) ||
			slices.ContainsFunc(a.Memberships, func(m iam.ReportedMembership) bool { return m.IsGroup && slices.Contains(groups, m.Name) })
	}

	for _, u := range site.ActiveAccounts(s.State, hasRight) {
		s.found = append(s.found, api.Holder{Kind: api.HolderUser, ID: u.ID, Name: u.Username, Site: u.Site, Through: u.Through()})
	}
}
