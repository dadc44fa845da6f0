package access

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the checks of MayActFor for group managers: the members of the groups that another group names in managed_by.

// managerChecks are the actions that a manager may take without their administrative scope, with the checks that replace the usual ones.
var managerChecks = map[Action][]check{
	ChangeMembers: {groupIsManageable, managerRemovesNoProvided, managerAddsNoDisabled, managerRemovalKeepsFactorRule, managerKeepsProtection},
	AddMembers: {
		groupIsManageable, managerDoesNotOutstay, givenByManagerEnds, visitorDoesNotOutlastManager, managerKeepsFactorRule,
	},
	InviteMembers: {
		groupIsManageable, managerInvitesColleagues, invitesNobodyToProtected, managerDoesNotOutstay, givesDefaultRole,
	},
}

// asManager decides an action for an actor who manages the target group. applies is false for other actors, targets and actions.
func (a *Actor) asManager(action Action, t Target) (o *obstacle, applies bool) {
	checks := managerChecks[action]
	if checks == nil || t.kind != aGroup || !a.holds.Grants(iam.ScopeWriteProfile) || !a.isManagerOf(t.group) {
		return nil, false
	}
	if !t.user.ID.IsZero() && !a.self.Organization.IsZero() && t.user.Organization != a.self.Organization {
		return unseen("user"), true
	}

	for i := 0; o == nil && i < len(checks); i++ {
		o = checks[i](a, t)
	}
	return o, true
}

func (a *Actor) isManagerOf(g iam.Group) bool {
	if len(g.ManagedBy) == 0 || a.self.ID.IsZero() || Usable(a.at, a.self) != Admitted || CheckManagersClient(a.at.State, a.holds) != nil {
		return false
	}
	return slices.ContainsFunc(g.ManagedBy, func(id iam.ID) bool { return a.memberships().now[id] })
}

// CheckManagersClient refuses a manager whose token has passed through a client that is not trusted. Every first-party application
// can get the profile scopes without asking, so these alone must give no power over other people.
func CheckManagersClient(r *store.Reader, by iam.Permissions) error {
	for _, clientID := range append([]string{by.Client}, by.EarlierClients...) {
		if c := ClientNamed(r, clientID); c != nil && !c.Trusted {
			return iam.Errorf(iam.InsufficientScope, "You can't manage groups with a token from the application %q, because it is not a trusted client. "+
				"Use your account page, or sign in with \"keystone login\".", clientID)
		}
	}
	return nil
}

func groupIsManageable(a *Actor, t Target) *obstacle {
	if !a.protection.GivesAdministration(t.group.ID) {
		return nil
	}
	return &obstacle{code: iam.Forbidden, because: "the group gives administrative or help desk permissions. " +
		"Only administrators may manage such a group, even if you are listed as its manager", remedy: "Ask an administrator."}
}

func managerRemovesNoProvided(a *Actor, t Target) *obstacle {
	if !t.user.IsMember(t.group.ID) || TermsOf(a.at.State, t.user, t.group.ID).Provider.IsZero() {
		return nil
	}
	return &obstacle{
		code:    iam.Forbidden,
		because: "an identity provider added " + nameOf(t.user) + " to the group",
		remedy:  "Ask an administrator of that identity provider to make the change there.",
	}
}

// managerAddsNoDisabled keeps a manager from giving groups back to somebody who was off-boarded. It belongs to
// ChangeMembers, because that action is checked for each person who joins.
func managerAddsNoDisabled(_ *Actor, t Target) *obstacle {
	if t.user.ID.IsZero() || t.user.Active || t.user.IsMember(t.group.ID) {
		return nil
	}
	return &obstacle{
		code:    iam.Forbidden,
		because: "the account of " + nameOf(t.user) + " is disabled",
		remedy:  "Ask an administrator.",
	}
}

// managerDoesNotOutstay keeps somebody who is a manager for a limited time from keeping the group, or its management, beyond that time.
func managerDoesNotOutstay(a *Actor, t Target) *obstacle {
	managers := t.group.ManagedBy
	if slices.ContainsFunc(managers, func(id iam.ID) bool { return a.memberships().withoutEnd[id] }) {
		return nil
	}

	const remedy = "Ask another manager or an administrator."
	if a.is(t.user) {
		return &obstacle{
			code:    iam.Forbidden,
			verb:    "add yourself to %s",
			because: "you manage the group only for a limited time. As a member, you could keep its access after that time",
			remedy:  remedy,
		}
	}

	for _, m := range a.reachableGroups(t.group.ID) {
		if slices.Contains(managers, m.ID) {
			return &obstacle{
				code:    iam.Forbidden,
				because: "new members would be able to manage the group too. You are only a temporary manager, so you may not appoint other managers",
				remedy:  remedy,
			}
		}
	}
	return nil
}

// reachableGroups returns the groups that a member of this one is in, or can join as a manager.
func (a *Actor) reachableGroups(group iam.ID) (all []iam.Group) {
	r, seen := a.at.State, map[iam.ID]bool{}
	for queue := []iam.ID{group}; len(queue) > 0; queue = queue[1:] {
		for _, m := range Memberships(r, queue[:1]) {
			if !seen[m.ID] {
				seen[m.ID] = true
				all = append(all, m.Group)
				queue = append(queue, slices.DeleteFunc(r.GroupsManagedBy(m.ID, math.MaxInt), a.protection.GivesAdministration)...)
			}
		}
	}
	return all
}

// cannotGiveManagement refuses an administrator who would gain a role by making somebody a manager through this group.
func (a *Actor) cannotGiveManagement(who string, g iam.Group) *obstacle {
	if len(a.at.State.GroupsManagedBy(g.ID, 1)) == 0 || a.memberships().now[g.ID] {
		return nil
	}

	for _, reached := range a.reachableGroups(g.ID) {
		if o := a.cannotGiveRoles(who+" could add themselves to groups that they manage. That way, they could join the group "+quoted(reached.Name)+" and get", reached.Roles); o != nil {
			return o
		}
	}
	return nil
}

// givesDefaultRole refuses an invitation while new accounts get administrative scopes that the actor lacks.
func givesDefaultRole(a *Actor, _ Target) *obstacle {
	settings, _ := a.at.State.Settings()
	role, _ := a.at.State.RoleByName(settings.DefaultRole)
	return a.cannotGiveRoles("new accounts get", []iam.ID{role.ID})
}

// invitesNoAdministrators holds for administrators too: nobody knows who will use an invitation.
func invitesNoAdministrators(a *Actor, t Target) *obstacle {
	if !a.protection.GivesAdministration(t.group.ID) {
		return nil
	}
	return &obstacle{
		code:    iam.Forbidden,
		because: "the group gives administrative or help desk permissions",
		remedy:  "Create each user yourself, and send each user a personal invitation.",
	}
}

// invitesNobodyToSudo keeps a forwarded invitation from making a stranger root. A group whose members could add themselves to a sudo
// group counts too.
func invitesNobodyToSudo(a *Actor, t Target) *obstacle {
	if !a.leadsToSudo(t.group.ID) {
		return nil
	}
	return &obstacle{
		code:    iam.Forbidden,
		because: "the group's members can use sudo on Linux hosts",
		remedy:  "Add each person to the group by name.",
	}
}

// leadsToSudo remembers its answers, because one command may check a thousand invitations.
func (a *Actor) leadsToSudo(group iam.ID) bool {
	p := a.protection
	if leads, known := p.waysToSudo[group]; known {
		return leads
	}
	if p.waysToSudo == nil {
		p.waysToSudo = Holdings{}
	}

	reached := a.reachableGroups(group)
	if slices.ContainsFunc(reached, func(g iam.Group) bool { return p.isSudoGroup(g.ID) }) {
		p.waysToSudo[group] = true
		return true
	}

	for _, g := range reached {
		p.waysToSudo[g.ID] = false
	}
	return false
}

// CheckManages refuses an actor who does not manage the group. The error names scope as the alternative.
func CheckManages(a *Actor, g iam.Group, scope string) error {
	if a.administers(g) {
		return nil
	}
	if !a.isManagerOf(g) {
		return iam.Errorf(iam.InsufficientScope, "You must be a manager of this group, or use a token that has the scope %s.", scope)
	}
	return groupIsManageable(a, OfGroup(g)).within(actionRule{verb: "manage %s"}).refusal("the group " + quoted(g.Name))
}

// MayListMembers tells whether the actor may see the members, access requests and invitations of a group.
func MayListMembers(a *Actor, g iam.Group) bool {
	if a.holds.Grants(iam.ScopeReadUsers) || a.administers(g) {
		return true
	}
	return a.holds.Grants(iam.ScopeReadProfile) && a.isManagerOf(g) && groupIsManageable(a, OfGroup(g)) == nil
}

// ManagedGroups returns the groups that the actor manages now, by name. An organization's administrators manage all
// of its groups.
func ManagedGroups(a *Actor) (all []iam.Group) {
	r := a.at.State
	ids := namedAsManager(r, a.self, math.MaxInt)
	if organization := a.agent.Organization; a.agent.Kind == iam.AgentAdministrator {
		own := append(r.GroupsOfOrganization(organization, iam.ID{}, math.MaxInt), organization)
		ids = iam.SortedIDs(append(ids, own...))
	}

	for _, id := range ids {
		if g, exists := r.Group(id); exists && !a.protection.GivesAdministration(id) {
			all = append(all, g)
		}
	}
	slices.SortFunc(all, func(a, b iam.Group) int { return cmp.Compare(iam.Fold(a.Name), iam.Fold(b.Name)) })
	return all
}

// IsNamedAsManager tells whether any group names one of the user's groups in managed_by. Only MayActFor says what they may do.
func IsNamedAsManager(r *store.Reader, u iam.User) bool { return len(namedAsManager(r, u, 1)) > 0 }

// namedAsManager returns the groups that name one of the user's groups in managed_by. most limits the results for each
// of the user's groups.
func namedAsManager(r *store.Reader, u iam.User, most int) (managed []iam.ID) {
	if u.Robot {
		return nil
	}

	_, groups := currentHoldings(r, u)
	for _, m := range groups {
		managed = append(managed, r.GroupsManagedBy(m.ID, most)...)
	}
	return iam.SortedIDs(managed)
}
