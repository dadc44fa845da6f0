package site

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
	"github.com/keystone-auth/keystone/store"
)

// selection decides which people and configuration are sent ("travel") to a site. Files, links and previews all use it.
type selection struct {
	r     *store.Reader
	site  iam.Site
	epoch uint64

	selecting       idSet    // the roles and groups whose direct holders are selected
	selectingGroups []iam.ID // the groups among them
	candidates      []iam.ID // these holders, sorted
	clients         []iam.Client
	attributes      map[string]bool // the user attributes that the clients' claims name

	// At the site, people keep only their relevant roles and groups. A role or group is sent if somebody keeps it, or
	// if the site or a client names it.
	relevant      idSet
	roles, groups idSet
	keepers       []iam.ID          // the people for whose sake a role or group was added
	portable      map[iam.ID]iam.ID // the ids of iam.SharedRoles in feeds
	holdings      map[string]holding
	lapses        *lapseReader // nil until describeLapses needs it
	adminGroups   idSet        // nil until describeAdministrator needs them
}

type idSet map[iam.ID]bool

func (s idSet) add(ids ...iam.ID) {
	for _, id := range ids {
		s[id] = true
	}
}

func (s idSet) sorted() []iam.ID { return slices.SortedFunc(maps.Keys(s), compareIDs) }

func (s idSet) hasAny(ids []iam.ID) bool {
	return slices.ContainsFunc(ids, func(id iam.ID) bool { return s[id] })
}

// holding is what follows from a combination of roles and groups. Many people have the same combination.
type holding struct {
	administers, needsFactor bool
	roles, groups            []iam.ID // as they are sent to the site
}

// selectionRules returns a selection that can only decide about one person at a time. It reads much less of the state
// than newSelection.
func selectionRules(r *store.Reader, site iam.Site) *selection {
	epoch, _ := r.Epoch()
	s := &selection{
		r:          r,
		site:       site,
		epoch:      epoch.Base().Number,
		attributes: map[string]bool{},
		portable:   map[iam.ID]iam.ID{},
		holdings:   map[string]holding{},
		selecting:  idSet{},
		relevant:   idSet{},
		roles:      idSet{},
		groups:     idSet{},
	}
	if !site.Retired() {
		s.selectingGroups = append(access.GroupsWithin(r, site.Groups), access.GroupsGiving(r, site.Roles...)...)
		s.selecting.add(slices.Concat(s.selectingGroups, site.Roles)...)
	}
	return s
}

func newSelection(r *store.Reader, site iam.Site) (*selection, error) {
	s := selectionRules(r, site)
	if site.Retired() {
		return s, nil
	}

	s.readRules()
	return s, s.findCandidates()
}

// readRules reads all that is needed to describe people, apart from the people themselves.
func (s *selection) readRules() {
	for _, name := range iam.SharedRoles {
		role, _ := s.r.RoleByName(name)
		s.portable[role.ID] = iam.SharedRoleID(name)
	}

	s.roles.add(s.site.Roles...)
	s.groups.add(s.site.Groups...)
	s.readClients()
	s.findRelevant()
}

func (s *selection) readClients() {
	for _, id := range s.site.Clients {
		c, exists := s.r.Client(id)
		if !exists {
			continue
		}

		c, _ = c.AtSite(s.site)
		s.clients = append(s.clients, c)
		roles, groups := c.References()
		s.roles.add(roles...)
		s.groups.add(groups...)
		s.keepOrganization(c.Organization)

		for _, claim := range c.Claims {
			if name, isAttribute := strings.CutPrefix(claim.From, iam.AttributeSource); isAttribute {
				s.attributes[name] = true
			}
		}
	}
}

func (s *selection) findRelevant() {
	roles := maps.Clone(s.roles)
	settings, _ := s.r.Settings()
	if usual, exists := s.r.RoleByName(settings.DefaultRole); exists {
		roles.add(usual.ID)
	}

	for _, m := range access.Memberships(s.r, access.GroupsWithin(s.r, s.site.Groups)) {
		roles.add(m.Roles...)
	}

	maps.Copy(s.relevant, roles)
	s.relevant.add(access.GroupsWithin(s.r, s.groups.sorted())...)
	s.relevant.add(access.GroupsGiving(s.r, roles.sorted()...)...)
	var managers []iam.ID // people keep the groups that make them managers at the site
	for _, id := range s.relevant.sorted() {
		g, _ := s.r.Group(id)
		managers = append(managers, g.ManagedBy...)
	}

	s.relevant.add(access.GroupsWithin(s.r, managers)...)
}

func (s *selection) findCandidates() error {
	const most = iam.MaxSitePeople + 1
	people := idSet(access.PeopleIn(s.r, s.selectingGroups, most))
	for _, role := range s.site.Roles {
		if len(people) < most {
			people.add(s.r.HoldersOf(role, most)...)
		}
	}

	if len(people) >= most {
		return iam.Errorf(iam.Conflict, "Too many people are selected for the site %q: the limit is %d. Select fewer groups or roles.", s.site.Name, iam.MaxSitePeople)
	}

	s.candidates = people.sorted()
	return nil
}

// holdingOf returns what follows from a user's roles and groups. It also records the roles and groups that must be sent
// because of this user.
func (s *selection) holdingOf(u iam.User) holding {
	if u.Superuser {
		return holding{administers: true}
	}

	key := string(iam.PackIDs(u.Roles)) + "/" + string(iam.PackIDs(u.Groups))
	h, known := s.holdings[key]
	if known {
		return h
	}

	kept := len(s.roles) + len(s.groups)
	subject := access.ResolveGiven(s.r, u) // without a look at the clock, so that all nodes make the same feed
	if h.administers = administers(s.r, subject); !h.administers {
		h.needsFactor = access.NeedsSecondFactor(s.r, iam.User{Roles: u.Roles, Groups: u.Groups})
		for _, role := range subject.Roles {
			s.keep(s.roles, role.ID)
		}

		for _, group := range subject.Groups {
			s.keep(s.groups, group.ID)
		}

		s.keepOrganization(u.Organization)
		h.roles, h.groups = s.travelling(s.roles, u.Roles), s.travelling(s.groups, u.Groups)
	}

	if len(s.roles)+len(s.groups) > kept {
		s.keepers = append(s.keepers, u.ID)
	}

	s.holdings[key] = h
	return h
}

func administers(r *store.Reader, subject access.Subject) bool {
	return slices.ContainsFunc(subject.Scopes(), r.RulesKeystone) || slices.Contains(subject.RoleNames(), iam.RoleAdmin)
}

func (s *selection) keep(in idSet, id iam.ID) {
	if s.site.AllRoles || s.relevant[id] {
		in.add(id)
	}
}

// travelling returns those of the IDs that are in the set, in the form that feeds use.
func (s *selection) travelling(in idSet, ids []iam.ID) (kept []iam.ID) {
	for _, id := range ids {
		if in[id] {
			kept = append(kept, s.portableID(id))
		}
	}
	return iam.SortedIDs(kept)
}

func (s *selection) portableID(id iam.ID) iam.ID {
	if shared, is := s.portable[id]; is {
		return shared
	}
	return id
}

// eachPerson calls travels for each person who is sent to the site, in the order of IDs, and stays for each selected
// administrator, who is not sent. Only afterwards is it known which roles and groups are sent.
func (s *selection) eachPerson(travels func(iam.ID, *iam.FedUser), stays func(iam.User)) {
	for _, id := range s.candidates {
		given, _ := s.r.User(id)
		switch u, h, selected := s.decide(given); {
		case !selected:
		case h.administers:
			stays(u)
		default:
			row := s.describePerson(u, h)
			s.describeLapses(given, row)
			travels(id, row)
		}
	}
}

// decide returns a user without the memberships that no provider backs any more, and whether the remaining memberships
// select the user for the site.
func (s *selection) decide(given iam.User) (u iam.User, h holding, selected bool) {
	u = access.WithBackedMemberships(s.r, given)
	if _, selected = s.selectedUntil(u); !selected {
		return u, h, false
	}
	if suspended := len(u.Roles)+len(u.Groups) < len(given.Roles)+len(given.Groups); suspended && administers(s.r, access.ResolveGiven(s.r, given)) {
		return u, holding{administers: true}, true // their password must not be at a site when the provider is enabled again
	}
	return u, s.holdingOf(u), true
}

func (s *selection) describePerson(u iam.User, h holding) *iam.FedUser {
	withdrawn := s.r.Withdrawal(u.ID)
	row := u.ForFeed()
	row.Roles, row.Groups, row.NeedsFactor = h.roles, h.groups, h.needsFactor
	row.Sessions = iam.FeedMark{Epoch: s.epoch, Index: withdrawn.Sessions}
	row.Factors, row.Losses = withdrawn.Factors, withdrawn.Losses

	posix, _ := s.r.Posix(u.ID)
	row.Posix = posix.Choice()
	if posix.PrimaryGroup != 0 { // a site that is not sent the group can't tell whether the person is in it
		row.Posix.PrimaryGroup = access.PrimaryGroup(s.r, posix, func() []access.Membership { return access.Memberships(s.r, u.Groups) })
		if row.Posix.PrimaryGroup == s.r.PosixRange().First {
			row.Posix.PrimaryGroup = iam.PosixSharedGroupNumber // which stands for the shared group in any range
		}
	}

	s.describeEnds(u, row)
	s.describeAdministrator(u, row)
	row.Profile.Bio = ""
	maps.DeleteFunc(row.Profile.Attributes, func(name, _ string) bool {
		return !s.attributes[name] && name != access.AllowedLoginName && !accountstate.IsShellAttribute(name)
	})

	s.describeCredentials(u, row)

	for _, k := range s.r.SSHKeysOf(u.ID) {
		if !access.SSHKeyLacksFactor(s.r, k) {
			k.User = iam.ID{}
			row.SSHKeys = append(row.SSHKeys, k)
		}
	}

	for _, f := range s.r.FactorsOf(u.ID) {
		row.NeedsFactor = row.NeedsFactor || f.Kind != iam.FactorRecovery
		if f.Kind == iam.FactorPasskey {
			row.Passkeys = append(row.Passkeys, iam.FedPasskey{
				ID:         f.ID,
				Name:       f.Name,
				Credential: f.Credential,
				PublicKey:  f.PublicKey,
				Synced:     f.Synced,
				Transports: f.Transports,
			})
		}
	}
	return row
}

// isStrongHash tells whether a hash may be sent to a site: Argon2id, or bcrypt with a cost of 10 or more. It ignores
// the hashing policy, because a stricter policy would otherwise remove everybody's password from all sites.
func isStrongHash(hash string) bool {
	parts := strings.SplitN(hash, "$", 4)
	if len(parts) < 4 || parts[0] != "" {
		return false
	}
	return parts[1] == "argon2id" || slices.Contains([]string{"2a", "2b", "2y"}, parts[1]) && len(parts[2]) == 2 && parts[2] >= "10"
}

// configuration returns the scopes, roles, groups and clients that travel, in the order of kinds and ids.
func (s *selection) configuration() (all []iam.FeedChange) {
	scopes := map[string]bool{}
	scopeNames := func(ids []iam.ID, travels func(string) bool) []string {
		names := access.Filter(s.r.ScopeNames(ids), travels)
		for _, name := range names {
			scopes[name] = true
		}
		return names
	}
	for id := range s.roles {
		if role, exists := s.r.Role(id); exists {
			row := &iam.FedRole{
				Name:         role.Name,
				Description:  role.Description,
				SecondFactor: role.SecondFactor,
				Protected:    access.RoleIsProtected(s.r, role),
			}
			if iam.Fold(role.Name) == iam.RoleAdmin { // a client names it, and would be open to all without it
				row.Name += "-at-center"
			} else {
				row.Scopes = scopeNames(role.Scopes, func(scope string) bool { return !s.r.RulesKeystone(scope) })
			}

			all = append(all, iam.FeedChange{Kind: iam.FedKindRole, ID: s.portableID(id), Role: row})
		}
	}

	s.keepOrganizationsOfGroups()
	protection, withSites := access.NewProtectionForFeed(s.r), access.NewProtection(s.r)
	for id := range s.groups {
		if g, exists := s.r.Group(id); exists {
			row := &iam.FedGroup{
				Name:        g.Name,
				Description: g.Description,
				Roles:       s.travelling(s.roles, g.Roles),
				Parents:     s.travelling(s.groups, g.Parents),
			}

			s.describeOrganization(g, row)
			posix, _ := s.r.Posix(id)
			row.Protected, row.Posix = protection.OfGroup(id) != "", posix.Choice()
			row.SecondPerson, row.MaxMembership = g.SecondPerson, g.MaxMembership
			if (len(g.ManagedBy) > 0 || g.AllowRequests) && !withSites.GivesAdministration(id) {
				row.ManagedBy, row.AllowRequests = s.travelling(s.groups, g.ManagedBy), g.AllowRequests
			}

			all = append(all, iam.FeedChange{Kind: iam.FedKindGroup, ID: id, Group: row})
		}
	}

	for _, c := range s.clients {
		row := &iam.FedClient{
			Client:   c.WithLocalPart(iam.Client{}),
			Scopes:   scopeNames(c.Scopes, s.r.TravelsWithClient),
			Tokens:   iam.FeedMark{Epoch: s.epoch, Index: c.Generation},
			Sessions: iam.FeedMark{Epoch: s.epoch, Index: c.SessionsFrom},
			Secrets:  s.r.Withdrawal(c.ID).Secrets,
			Lapses:   s.r.RuleMarks(c.ID).ClientLapses(),
		}

		row.KeysStay = access.SparedPeoplesKeys(s.r, &c)
		row.Client.Scopes, row.Client.Hold, row.Client.AccessRules = nil, "", c.WithReferences(s.portableID)

		for _, name := range c.Asks {
			scopes[name] = true
		}

		all = append(all, iam.FeedChange{Kind: iam.FedKindClient, ID: c.ID, Client: row})
	}

	for name := range scopes {
		own := slices.ContainsFunc(iam.OwnScopes, func(o iam.OwnScope) bool { return o.Name == name })
		if scope, exists := s.r.ScopeByName(name); exists && !own {
			row := &iam.FedScope{Name: name, Description: scope.Description, Resource: scope.Resource, Action: scope.Action}
			all = append(all, iam.FeedChange{Kind: iam.FedKindScope, ID: scope.ID, Scope: row})
		}
	}

	slices.SortFunc(all, func(a, b iam.FeedChange) int { return compareKeys(rowKey{a.Kind, a.ID}, rowKey{b.Kind, b.ID}) })
	return all
}

// rowKey names a row of a feed.
type rowKey struct {
	kind iam.FedKind
	id   iam.ID
}

func compareKeys(a, b rowKey) int {
	if a.kind != b.kind {
		return int(a.kind) - int(b.kind)
	}
	return compareIDs(a.id, b.id)
}

// allSites reads every site.
func allSites(r *store.Reader) []iam.Site { return r.Sites(iam.ID{}, math.MaxInt32) }
