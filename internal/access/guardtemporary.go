package access

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has one rule: nobody gives an administrative scope for longer than they have it themselves. It holds whoever the receiver
// is, because that could be a second account or a client of the giver.

// temporaryScopesEnd is the command version since which this holds for the makers of links and codes.
const temporaryScopesEnd = 6

// noEnd is the end of access that lasts until somebody removes it.
const noEnd iam.Time = 0

// permissionsOf returns the scopes of a user's account, of which a token may have fewer.
func (a *Actor) permissionsOf(u iam.User) iam.Permissions {
	held := Resolve(a.at.State, u)
	return iam.Permissions{Scopes: held.Scopes(), NoHelpDesk: a.holds.NoHelpDesk}
}

// hasEnds tells whether the actor's account or any of their memberships will end.
func (a *Actor) hasEnds() bool {
	return !a.holds.All && a.at.applies(temporaryScopesEnd) && (a.self.ExpiresAt != 0 || a.self.NextMembershipEnd(0) != 0)
}

// permissionsUntil returns the scopes that the actor's account keeps until that time.
func (a *Actor) permissionsUntil(until iam.Time) iam.Permissions {
	last := cmp.Or(until, math.MaxInt64) - 1
	if a.self.ExpiredAt(last) {
		return iam.Permissions{NoHelpDesk: a.holds.NoHelpDesk}
	}
	return a.permissionsOf(WithoutEndedMemberships(a.self, last))
}

// cannotOutlast refuses an actor who will lose one of the administrative scopes among these before that time.
func (a *Actor) cannotOutlast(scopes []string, until iam.Time) *obstacle {
	if !a.hasEnds() {
		return nil
	}
	if scope := a.permissionsUntil(until).Outranking(Filter(scopes, a.holds.Grants)); scope != "" {
		return forbidden("that scope without an end time", "you have the scope %s only for a limited time. This action could let you keep access after that time", scope)
	}
	return nil
}

// cannotOutlastAs refuses an actor who would keep an administrative scope by signing in as the user.
func (a *Actor) cannotOutlastAs(u iam.User) *obstacle {
	if !a.hasEnds() {
		return nil
	}
	return givenToUserEnds(a, OfUserChange(iam.User{}, u))
}

// cannotOutlastThrough is cannotOutlast for a role or a group. The administration of a site has no scope here, and neither has the
// access that actors give to themselves, such as sudo. These must end with the permission to give them.
func (a *Actor) cannotOutlastThrough(roleOrGroup iam.ID, toSelf bool, until iam.Time) *obstacle {
	if !a.hasEnds() {
		return nil
	}
	given := []iam.ID{roleOrGroup}
	scopes := a.permissionsOf(iam.User{Roles: given, Groups: given}).Scopes
	administersSite := slices.ContainsFunc(Memberships(a.at.State, given), func(m Membership) bool { return a.protection.administersSite(m.Group) })
	gains := toSelf && (a.at.applies(givingNeedsLastingRights) || a.protection.Protects(roleOrGroup))
	if !a.memberships().withoutEnd[roleOrGroup] && (administersSite || gains) {
		scopes = slices.Concat(scopes, []string{iam.ScopeAdminUsers, iam.ScopeAdminRoles})
	}
	return a.cannotOutlast(scopes, until)
}

// cannotOutlastMembership counts the end of the account as an end of the membership.
func (a *Actor) cannotOutlastMembership(u iam.User, roleOrGroup iam.ID, until iam.Time) *obstacle {
	if iam.EndsLater(until, u.ExpiresAt) {
		until = u.ExpiresAt
	}
	return a.cannotOutlastThrough(roleOrGroup, a.is(u), until)
}

// givenToUserEnds checks what a change adds or extends. Extending the account extends all of its memberships.
func givenToUserEnds(a *Actor, t Target) (o *obstacle) {
	old, next := t.user, t.nextUser
	if iam.EndsLater(next.ExpiresAt, old.ExpiresAt) {
		old = iam.User{}
	}
	if next.Superuser && !old.Superuser {
		o = a.cannotOutlast(a.holds.Scopes, next.ExpiresAt)
	}
	for _, id := range longerMemberships(next, old) {
		terms, _ := next.RecordedTerms(id)
		o = cmp.Or(o, a.cannotOutlastMembership(next, id, terms.Until))
	}
	return o
}

// givenToMemberEnds passes for a target without a member.
func givenToMemberEnds(a *Actor, t Target) *obstacle {
	if t.user.ID.IsZero() {
		return nil
	}
	return a.cannotOutlastMembership(t.user, t.group.ID, t.until)
}

// givenToGroupEnds checks the roles and parents that members gain. A new group has no members, unless a provider fills it.
func givenToGroupEnds(a *Actor, t Target) (o *obstacle) {
	old, next := t.group, t.nextGroup
	given := slices.Concat(next.Roles, next.Parents, []iam.ID{next.ID})
	switch {
	case !a.hasEnds():
		return nil
	case handsGroupOver(old, next):
	case old.ID.IsZero():
		return nil
	default:
		given = iam.Without(given, slices.Concat(old.Roles, old.Parents, []iam.ID{old.ID}))
	}
	isOwn := func(group iam.ID) bool { return a.memberships().now[group] }
	for _, id := range given {
		o = cmp.Or(o, a.cannotOutlastThrough(id, isOwn(next.ID), noEnd))
	}
	if slices.ContainsFunc(iam.Without(next.ManagedBy, old.ManagedBy), isOwn) {
		o = cmp.Or(o, a.cannotOutlastThrough(next.ID, true, noEnd))
	}
	return o
}

// holdsScopesForGood is for actions that can give any scope.
func holdsScopesForGood(a *Actor, _ Target) *obstacle { return a.cannotOutlast(a.holds.Scopes, noEnd) }

// MayGiveForGood refuses an actor who has one of the administrative scopes among these only for a limited time. action completes
// "You can't".
func MayGiveForGood(a *Actor, action string, scopes []string) error {
	return a.cannotOutlast(scopes, noEnd).within(actionRule{verb: "%s"}).refusal(action)
}

// ForLastingChange returns the actor's permissions for a change of providers or settings. With them, a temporary administrator does
// not meet iam.OpensAccounts, because a directory or a mail server of their own would let them in later.
func (a *Actor) ForLastingChange() iam.Permissions {
	by := a.holds
	by.Temporary = a.IsTemporary()
	return by
}
