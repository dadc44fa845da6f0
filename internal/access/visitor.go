package access

import "github.com/keystone-auth/keystone/internal/iam"

// isVisitor tells whether the user is a person and an outsider whom no organization looks after.
func isVisitor(u iam.User) bool { return u.Outsider && u.Organization.IsZero() && !u.Robot }

// AccountEndWith returns when an account ends if the user's membership of a role or group is to last until that time.
// A visitor's account that ends together with the membership is extended with it.
//
// A protected account is not, because that would also extend access which a group's manager can't give.
func AccountEndWith(m Moment, u iam.User, roleOrGroup iam.ID, until iam.Time) iam.Time {
	terms, _ := u.RecordedTerms(roleOrGroup)
	endsTogether := u.ExpiresAt == terms.Until && !u.ExpiredAt(m.Now)
	follows := isVisitor(u) && !u.Fed && endsTogether && u.ExpiresBefore(until)

	if !follows || m.State.CommandVersion().Predates(iam.AccountsFollowMemberships) {
		return u.ExpiresAt
	}
	if m.ForManyDecisions().protection.OfUser(u) != "" {
		return u.ExpiresAt
	}
	return until
}

// visitorDoesNotOutlastManager gives an extension the limit of an invitation: the visitor may be the manager's second
// account.
func visitorDoesNotOutlastManager(a *Actor, t Target) *obstacle {
	if !a.hasEnds() || AccountEndWith(a.at, t.user, t.group.ID, t.until) == t.user.ExpiresAt {
		return nil
	}
	if a.checkManagesUntil([]iam.ID{t.group.ID}, t.until) == nil {
		return nil
	}

	o := outlastsGiver("the account of " + nameOf(t.user))
	o.remedy = "Give the membership an end date that is no later than your own."
	o.cause = ErrOutlastsManager
	return o
}

// mayInviteStaff refuses an actor who could not lift the outsider mark of an account from an invitation to the groups.
func mayInviteStaff(a *Actor, groups []iam.ID) error {
	newcomer := Newcomer(a.at.State, iam.Invitation{Groups: groups})
	if !newcomer.Organization.IsZero() {
		return iam.Invalid("is_outsider", "is always true for an account of an organization. "+
			"Have the application admit one of the organization's roles or groups instead")
	}

	target := Target{kind: aUser, name: "the invited people", user: newcomer, nextUser: newcomer}
	return MayActFor(a, LiftOutsiderMark, target)
}
