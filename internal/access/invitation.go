package access

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// actorOfMaker returns the user or client with that id as an actor with their current permissions. The zero id is the
// operator. A maker who is disabled, locked by an administrator or deleted has no permissions.
func actorOfMaker(m Moment, maker iam.ID) *Actor {
	by := iam.Permissions{All: maker.IsZero()}
	if client, _ := m.State.Client(maker); client.Active {
		by = permissionsOfClient(m, client)
	} else if u, _ := m.State.User(maker); Usable(m, u) == Admitted && u.LockedUntil != iam.LockedByAdministrator {
		held := Resolve(m.State, u)
		by = OnAccountPage(u.ID)
		by.Scopes, by.Roles = append(by.Scopes, held.Scopes()...), held.RoleNames()
	}
	return NewActor(m, by)
}

// OnAccountPage returns the permissions that a person has on their account page. These include no administrative ones.
func OnAccountPage(user iam.ID) iam.Permissions {
	return iam.Permissions{Scopes: []string{iam.ScopeReadProfile, iam.ScopeWriteProfile}, Person: user}
}

// MayInvite decides whether the actor may invite people into all groups of an invitation, and on its terms.
func MayInvite(actor *Actor, i iam.Invitation) error {
	r, groups := actor.at.State, i.Groups
	organization := OrganizationOfGroups(r, groups)

	for _, id := range (iam.User{Groups: groups}).InOrganization(organization).Groups {
		g, exists := r.Group(id)
		if !exists {
			return iam.UnknownReference("groups", "group")
		}
		if err := MayActFor(actor, InviteMembers, OfGroup(g)); err != nil {
			return err
		}
		if !g.Organization.IsZero() && g.Organization != organization {
			return iam.Invalid("groups", "must not have groups of two organizations")
		}
	}

	if i.ForStaff {
		return mayInviteStaff(actor, groups)
	}
	return nil
}

// MakerMayInvite decides whether the maker of an invitation could create it now.
func MakerMayInvite(m Moment, i iam.Invitation) error {
	maker := actorOfMaker(m, i.Maker)
	if err := MayInvite(maker, i); err != nil {
		return err
	}
	for _, group := range i.Groups {
		if err := LimitOfMemberships(m.State, group).Check(i.Until, m.Now); err != nil {
			return err
		}
	}

	if maker.holds.Grants(iam.ScopeAdminUsers) && !maker.invitationOutlastsMaker(i) {
		return nil
	}
	if maker.invitesAsAgent(i.Groups) {
		return nil
	}
	return maker.checkManagesUntil(i.Groups, i.Until)
}

// invitesAsAgent tells whether all groups are those of the organization that the actor administers.
func (a *Actor) invitesAsAgent(groups []iam.ID) bool {
	return !a.agent.IsZero() && !slices.ContainsFunc(groups, a.isForeignMembership)
}

// ErrOutlastsManager is the cause of the refusal for a membership that would outlast its giver's time as a manager.
var ErrOutlastsManager = errors.New("the giver manages the group only for a limited time, and the membership would last longer")

// checkManagesUntil keeps a manager whose account or membership ends from inviting a second account of their own for longer.
func (a *Actor) checkManagesUntil(groups []iam.ID, until iam.Time) error {
	r, last := a.at.State, cmp.Or(until, math.MaxInt64)-1
	held := holdingsOf(CurrentHeldIDs(r, WithoutEndedMemberships(a.self, last)))
	for _, id := range groups {
		g, _ := r.Group(id)
		if a.self.ExpiredAt(last) || !slices.ContainsFunc(g.ManagedBy, func(managers iam.ID) bool { return held[managers] }) {
			refusal := iam.Errorf(iam.Forbidden, "You can't create this invitation, because you manage the group %q only for a limited time. "+
				"Give the invited person's membership an end date that is no later than the end of your time as a manager.", g.Name)
			refusal.Cause = ErrOutlastsManager
			return refusal
		}
	}
	return nil
}

// InvitationEnded tells whether an invitation has expired, or is older than a restore or a revocation of everything.
func InvitationEnded(m Moment, i iam.Invitation) bool {
	epoch, _ := m.State.Epoch()
	return i.ExpiresAt <= m.Now || i.Epoch != epoch.Number
}

// InvitationWorks tells whether an invitation can be used now.
func InvitationWorks(m Moment, i iam.Invitation) bool {
	return !InvitationEnded(m, i) && MakerMayInvite(m, i) == nil
}

// invitationKind is the row of Credentials for invitations. The owner of an invitation is its first group, because
// nobody knows who will use it.
var invitationKind = CredentialKind{
	Type:          iam.TypeGroupInvitation,
	Title:         "Invitation to a group",
	Plural:        "invitations to groups",
	ForOthers:     InviteMembers,
	Strength:      SetsUpCredential,
	MakerLockDown: EndedWithMaker,
	Restore:       RestoreEnds,
	Fates:         invitationFates,
	ownerIn: func(row any) (iam.ID, bool) {
		if i, ok := row.(iam.Invitation); ok && len(i.Groups) > 0 {
			return i.Groups[0], true
		}
		return iam.ID{}, false
	},
	list: func(m Moment, group iam.ID) (all []Credential) {
		for _, i := range m.State.InvitationsTo(group) {
			if i.Groups[0] == group && !InvitationEnded(m, i) {
				all = append(all, Credential{ID: i.ID, Name: i.Note, CreatedAt: i.CreatedAt, ExpiresAt: i.ExpiresAt})
			}
		}
		return all
	},
	count: func(m Moment) int {
		return len(slices.DeleteFunc(m.State.Invitations(), func(i iam.Invitation) bool { return InvitationEnded(m, i) }))
	},
}

// TakesRequestFrom tells whether a user may ask to join a group, and so learn its name. A group that gives
// administrative or support rights takes no requests, and an organization's group only those of its own people.
func TakesRequestFrom(m Moment, g iam.Group, u iam.User) bool {
	couldJoin := g.Organization.IsZero() || g.Organization == u.Organization
	return g.AllowRequests && couldJoin && !m.ForManyDecisions().protection.GivesAdministration(g.ID)
}

// IsInGroup tells whether a user's membership of a group counts now, directly or through a group inside it.
func IsInGroup(r *store.Reader, u iam.User, group iam.ID) bool {
	return slices.Contains(CurrentHeldIDs(r, u), group)
}

// MayRenew tells whether a user has a direct membership that ends, and so can ask for the group while being in it.
func MayRenew(r *store.Reader, u iam.User, group iam.ID) bool {
	terms, _ := u.RecordedTerms(group)
	return terms.Until != 0 && u.IsMember(group) && !r.CommandVersion().Predates(iam.MembersAskForRenewal)
}

// NeedsNoRequest tells whether a user is in a group, and has no membership to renew.
func NeedsNoRequest(r *store.Reader, u iam.User, group iam.ID) bool {
	return IsInGroup(r, u, group) && !MayRenew(r, u, group)
}

// RequestIsCurrent tells whether an access request has not expired, and is still from a usable account for a group that takes requests.
func RequestIsCurrent(m Moment, a iam.AccessRequest) bool {
	u, _ := m.State.User(a.User)
	g, _ := m.State.Group(a.Group)
	return a.ExpiresAt > m.Now && TakesRequestFrom(m, g, u) && Usable(m, u) == Admitted && !NeedsNoRequest(m.State, u, g.ID)
}

// GroupsToRequest returns the groups that would open an application for a user and take requests, by name. It returns none if the
// user's roles and groups already open the application.
func GroupsToRequest(m Moment, u iam.User, c *iam.Client) (all []iam.Group) {
	m, r := m.ForManyDecisions(), m.State
	if !c.Active || isAssigned(r, u, c) {
		return nil
	}

	for _, id := range iam.SortedIDs(slices.Concat(GroupsWithin(r, c.NamedGroups()), GroupsGiving(r, c.NamedRoles()...))) {
		if g, _ := r.Group(id); TakesRequestFrom(m, g, u) {
			all = append(all, g)
		}
	}

	slices.SortFunc(all, byGroupName)
	return all
}

func byGroupName(a, b iam.Group) int { return cmp.Compare(iam.Fold(a.Name), iam.Fold(b.Name)) }

// GroupsTakingRequests returns up to most groups that take requests from a user, by name. The user may be in some.
// An outsider gets only their organization's groups and those that they are in, and does not learn the other names.
func GroupsTakingRequests(m Moment, u iam.User, most int) (all []iam.Group) {
	m = m.ForManyDecisions()
	for _, organization := range slices.Compact([]iam.ID{u.Organization, {}}) {
		for _, id := range m.State.GroupsAllowingRequests(organization) {
			if len(all) == most {
				break
			}
			if u.Outsider && organization.IsZero() && !u.IsMember(id) {
				continue
			}
			if g, _ := m.State.Group(id); TakesRequestFrom(m, g, u) {
				all = append(all, g)
			}
		}
	}

	slices.SortFunc(all, byGroupName)
	return all
}
