package access

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Protection decides which users, groups and roles are sensitive, and so out of the reach of the help desk and of
// invitations. It caches what it reads, so it must not outlive its reader or be shared between goroutines.
type Protection struct {
	siteAdministrators Holdings // the administrator groups of all sites; nil until it is needed
	sudoGroups         Holdings // the answers of isSudoGroup
	deviceGroups       Holdings // the answers of administersDevices
	waysToProtection   Holdings // the answers of protectsGroup
	forFeed            bool     // what sites have reported does not count
	waysToSudo         Holdings // the answers of Actor.leadsToSudo

	r *store.Reader
}

// NewProtection returns the protection in a state.
func NewProtection(r *store.Reader) *Protection {
	return &Protection{r: r, waysToProtection: Holdings{}}
}

// NewProtectionForFeed is NewProtection without the administrator groups of sites. A site protects its own administrators by their
// role there, and reading all sites for each feed would be slow. It also leaves out what sites have reported, or a site would
// take its own protection for the center's, and stop reporting it.
func NewProtectionForFeed(r *store.Reader) *Protection {
	return &Protection{r: r, siteAdministrators: Holdings{}, waysToProtection: Holdings{}, forFeed: true}
}

// OfUser says why a person is protected, such as "is in the protected group Finance", and "" if they are not. Memberships that do
// not count at the moment protect too, because enabling a provider brings them back.
func (p *Protection) OfUser(u iam.User) string {
	if u.Superuser {
		return "is a superuser"
	}
	if role := p.protectedRole(u.Roles); role != "" {
		return "has the protected role " + role
	}

	switch group, manages := p.protectedGroup(u.Groups); {
	case group == "":
		return p.apartFromMemberships(u)
	case manages:
		return "manages the protected group " + group
	default:
		return "is in the protected group " + group
	}
}

// apartFromMemberships is OfUser for the reasons that no role or group of this cluster shows.
func (p *Protection) apartFromMemberships(u iam.User) string {
	if site := p.protectingSite(u.ID); site != "" {
		return "has sensitive access at the site " + site
	}
	if name := u.Attributes[AllowedLoginName]; name != "" && !p.r.EntryVersion().Predates(iam.ProtectionLimitsStaff) {
		return "may sign in under the reserved name " + quoted(name)
	}
	if until := p.r.RuleMarks(u.ID).ProtectedUntil; until != 0 && until > p.r.Now() {
		return "was recently removed from a protected group or role"
	}
	return ""
}

// OfGroup returns the name of the group because of which the members of this group are protected, and "" if they are not. That is
// the group itself, a group that it is inside, or a group that it manages.
func (p *Protection) OfGroup(group iam.ID) string {
	name, _ := p.protectedGroup([]iam.ID{group})
	return name
}

// RoleIsProtected tells whether a role is marked as protected, or has an administrative, support or audit scope.
func RoleIsProtected(r *store.Reader, role iam.Role) bool {
	return role.Protected || roleAdministers(r, role)
}

// GivesAdministration tells whether a role or a group gives its members any right over Keystone.
func GivesAdministration(r *store.Reader, roleOrGroup iam.ID) bool {
	either := []iam.ID{roleOrGroup}

	return slices.ContainsFunc(HeldIDs(r, either, either), func(id iam.ID) bool {
		role, isRole := r.Role(id)
		return isRole && roleAdministers(r, role)
	})
}

func roleAdministers(r *store.Reader, role iam.Role) bool {
	return role.Name == iam.RoleAdmin || slices.ContainsFunc(r.ScopeNames(role.Scopes), func(scope string) bool {
		return r.Administers(scope) || scope == iam.ScopeReadEvents // the events are a part of the audit log
	})
}

func (p *Protection) protectedRole(roles []iam.ID) string {
	for _, id := range roles {
		if role, exists := p.r.Role(id); exists && (RoleIsProtected(p.r, role) || p.administersDevices(id)) {
			return role.Name
		}
	}
	return ""
}

// protectedGroup follows parents and managed_by from these groups to the nearest protected one. A manager can join the groups that
// they manage, and then manage what those groups manage.
func (p *Protection) protectedGroup(direct []iam.ID) (name string, manages bool) {
	seen := map[iam.ID]bool{}
	var passed []iam.ID
	for next := direct; len(next) > 0; manages = true {
		reached := slices.DeleteFunc(Memberships(p.r, next), func(m Membership) bool {
			protected, known := p.waysToProtection[m.ID]
			return seen[m.ID] || (known && !protected)
		})
		for _, m := range reached {
			administers := p.administersSite(m.Group) || p.isSudoGroup(m.ID) || p.administersDevices(m.ID)
			if m.Protected || administers || p.protectedRole(m.Roles) != "" || p.protectingSite(m.ID) != "" {
				return m.Name, manages
			}
		}

		next = nil
		for _, m := range reached {
			seen[m.ID] = true
			passed = append(passed, m.ID)
			next = append(next, p.r.GroupsManagedBy(m.ID, math.MaxInt)...)
		}
	}

	for _, id := range passed {
		p.waysToProtection[id] = false
	}
	return "", false
}

// GivesAdministration tells whether the members of a group get administrative, support or audit rights through it or the groups
// that it is inside, here or at a site.
func (p *Protection) GivesAdministration(group iam.ID) bool {
	return slices.ContainsFunc(Memberships(p.r, []iam.ID{group}), func(m Membership) bool {
		return p.administersSite(m.Group) || slices.ContainsFunc(m.Roles, func(id iam.ID) bool {
			role, exists := p.r.Role(id)
			return exists && roleAdministers(p.r, role)
		})
	})
}

// isSudoGroup tells whether the group is the sudo group of some Linux hosts. Whoever can take over one of its members is root there.
func (p *Protection) isSudoGroup(group iam.ID) bool {
	is, known := p.sudoGroups[group]
	if !known {
		is = slices.ContainsFunc(p.r.ClientsNaming(group, math.MaxInt32), func(id iam.ID) bool {
			c, _ := p.r.Client(id)
			return c.SudoGroup == group
		})

		if p.sudoGroups == nil {
			p.sudoGroups = Holdings{}
		}

		p.sudoGroups[group] = is
	}
	return is
}

// ProtectedByRADIUS returns the groups and roles that are protected because a client lets them administer devices.
func ProtectedByRADIUS(r *store.Reader, c iam.Client) []iam.ID {
	if c.RADIUS == nil || r.CommandVersion().Predates(iam.DeviceAdministratorsAreProtected) {
		return nil
	}
	return c.DeviceAdministrators()
}

// administersDevices tells whether some RADIUS client gives a role or a group administrative access to its devices.
func (p *Protection) administersDevices(roleOrGroup iam.ID) bool {
	does, known := p.deviceGroups[roleOrGroup]
	if !known {
		does = slices.ContainsFunc(p.r.ClientsNaming(roleOrGroup, math.MaxInt32), func(id iam.ID) bool {
			c, _ := p.r.Client(id)
			return slices.Contains(ProtectedByRADIUS(p.r, c), roleOrGroup)
		})

		if p.deviceGroups == nil {
			p.deviceGroups = Holdings{}
		}

		p.deviceGroups[roleOrGroup] = does
	}
	return does
}

// administersSite tells whether the group is an administrator group of a site. The first call reads all sites. Retired sites do
// not count, because they get no more feeds.
func (p *Protection) administersSite(g iam.Group) bool {
	if p.siteAdministrators == nil {
		p.siteAdministrators = Holdings{}
		for _, site := range p.r.Sites(iam.ID{}, iam.MaxSites) {
			for _, id := range site.AdminGroups {
				p.siteAdministrators[id] = p.siteAdministrators[id] || !site.Retired()
			}
		}
	}
	return p.siteAdministrators[g.ID]
}

// protectingSite returns the name of a site that has reported the user or group as protected, or "".
func (p *Protection) protectingSite(subject iam.ID) string {
	if p.forFeed {
		return ""
	}
	site, _ := p.r.SiteProtecting(subject)
	return site.Name
}

// protectsGroup tells whether OfGroup finds a protected group. It caches its answers, because one command may check a
// thousand invitations.
func (p *Protection) protectsGroup(group iam.ID) bool {
	protected, known := p.waysToProtection[group]
	if !known {
		protected = p.OfGroup(group) != ""
		p.waysToProtection[group] = protected
	}
	return protected
}

// Protects tells whether the holders of a role or the members of a group are protected.
func (p *Protection) Protects(roleOrGroup iam.ID) bool {
	return p.protectedRole([]iam.ID{roleOrGroup}) != "" || p.protectsGroup(roleOrGroup)
}

// OnlySiteProtectsGroup tells whether a site protects a fed group that its center does not, such as the sudo group of its own hosts.
func (p *Protection) OnlySiteProtectsGroup(g iam.Group) bool {
	return g.Fed && !g.Protected && p.protectsGroup(g.ID)
}

// ProtectsAdditionsOf tells whether a site has given a protected role or group to a fed person.
func (p *Protection) ProtectsAdditionsOf(u iam.User) bool {
	return slices.ContainsFunc(u.LocalAdditions(), func(t iam.MembershipTerms) bool { return p.Protects(t.ID) })
}
