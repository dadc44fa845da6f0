package access

import (
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has one rule: nobody but the operator may give themselves the access of a group that requires a second
// person. It holds whichever permission would allow the action, and also for the groups inside such a group.

// needsSecondPerson is the last check of every action.
func (a *Actor) needsSecondPerson(action Action, t Target) *obstacle {
	r := a.at.State
	switch {
	case a.holds.All:
		return nil
	case action == InviteMembers:
		return secondPersonObstacle(r, []iam.ID{t.group.ID}, "create an invitation to %s",
			"Anybody could use an invitation, including its creator. Add each person to the group by name.")
	case action == AddMembers && a.is(t.user) && !isMemberUntil(r, t.user, t.group.ID, t.until):
		return secondPersonObstacle(r, []iam.ID{t.group.ID}, "add yourself to %s or extend your membership", "Ask another manager or administrator.")
	case action == UpdateUser && a.is(t.user):
		return secondPersonObstacle(r, GrantsForSecondPerson(r, t.user, t.nextUser), "change the groups of %s yourself", askSecondPerson)
	case action == UpdateGroup:
		return nestsOwnGroup(r, a.self, t.group, t.nextGroup)
	}
	return nil
}

const askSecondPerson = "Ask another administrator."

// ErrNeedsSecondPerson is the cause of the refusals for lack of a second person.
var ErrNeedsSecondPerson = errors.New("the group requires a second person")

// secondPersonObstacle refuses if one of the groups, or a group around them, requires a second person.
func secondPersonObstacle(r *store.Reader, groups []iam.ID, verb, remedy string) *obstacle {
	for _, m := range Memberships(r, groups) {
		if m.SecondPerson {
			because := "the group " + quoted(m.Name) + " requires a second person"
			return &obstacle{code: iam.Forbidden, verb: verb, because: because, remedy: remedy, cause: ErrNeedsSecondPerson}
		}
	}
	return nil
}

// isMemberUntil tells whether a user has nothing to gain from a direct membership with that end.
func isMemberUntil(r *store.Reader, u iam.User, group iam.ID, until iam.Time) bool {
	terms := TermsOf(r, u, group)
	return u.IsMember(group) && StateOfMembership(r, u.ID, terms) == MembershipActive && !iam.EndsLater(until, terms.Until)
}

// NeedsSecondPerson tells whether the group, or a group around it, requires a second person.
func NeedsSecondPerson(r *store.Reader, group iam.ID) bool {
	return secondPersonObstacle(r, []iam.ID{group}, "", "") != nil
}

// GrantsForSecondPerson returns the groups that a change adds or extends, and that the user may not give to themselves.
func GrantsForSecondPerson(r *store.Reader, old, next iam.User) []iam.ID {
	return slices.DeleteFunc(longerMemberships(next, old), func(id iam.ID) bool { return !NeedsSecondPerson(r, id) })
}

// nestsOwnGroup also counts the actor's memberships that are inactive, because enabling a provider brings them back.
func nestsOwnGroup(r *store.Reader, actor iam.User, old, next iam.Group) *obstacle {
	parents := iam.Without(next.Parents, old.Parents)
	if len(parents) == 0 || !HoldingsOf(r, nil, actor.Groups)[old.ID] {
		return nil
	}
	return secondPersonObstacle(r, parents, "give %s that parent while you are one of its members", askSecondPerson)
}

// CheckNestingBy refuses new parents of a group that the user would be giving to themselves. It is for imports, whose
// rows don't pass MayActFor.
func CheckNestingBy(r *store.Reader, actor iam.User, old, next iam.Group) error {
	if o := nestsOwnGroup(r, actor, old, next); o != nil {
		return iam.Invalid("parents", "can't be changed by a member of this group, because %s. %s", o.because, o.remedy)
	}
	return nil
}
