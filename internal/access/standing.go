package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Standing is a person's access, regardless of how they sign in. Signals, audit entries, exports, feeds, lists and
// resets use it instead of the fields of the user's row.
type Standing struct {
	// Status is Admitted, or the lasting reason for which the person has no access. It is UserSuspended only if nothing else keeps them
	// out. A lockout after wrong passwords and a site's outdated feed don't count, because they say nothing about the person.
	Status Decision

	at   Moment
	user iam.User
}

// StandingOf returns the standing of a user.
func StandingOf(m Moment, u iam.User) Standing {
	status := StatusOfAccount(u, m.Now)
	if status == Admitted || status == UserSuspended {
		switch vouched := StatusAtProviders(m.State, u); {
		case OrganizationIsDisabled(m.State, u.Organization):
			status = OrganizationDisabled
		case vouched != Admitted:
			status = vouched
		case awaitsConfirmation(m, u):
			status = AddressUnconfirmed
		}
	}
	return Standing{Status: status, at: m, user: u}
}

// HasAccess tells whether the Status of a user is Admitted at that time.
func HasAccess(r *store.Reader, u iam.User, now iam.Time) bool {
	return WhyNoAccess(r, u, now) == ""
}

// WhyNoAccess returns the Status of a user as the API shows it, which is "" for somebody who has access.
func WhyNoAccess(r *store.Reader, u iam.User, now iam.Time) string {
	if status := StandingOf(Moment{State: r, Now: now}, u).Status; status != Admitted {
		return string(status)
	}
	return ""
}

// StatusOfAccount is the part of Standing.Status that the user's row decides.
func StatusOfAccount(u iam.User, now iam.Time) Decision {
	status := restrictionOf(&u, now)
	if u.LockedUntil == iam.LockedByAdministrator && (status == Admitted || status == UserSuspended) {
		return UserLocked
	}
	return status
}

// restrictionOf is the one list of the fields that keep a user out at every occasion. Admit, Standing and the rule for
// the last administrator all read it.
func restrictionOf(u *iam.User, now iam.Time) Decision {
	switch {
	case !u.Active:
		return UserDisabled
	case u.ExpiredAt(now):
		return UserExpired
	case u.Blocked:
		return UserBlocked
	case u.LeftDirectory && !u.SuspendedBy(iam.DoubtOfDirectory):
		return LeftDirectory
	case u.Suspended():
		return UserSuspended
	}
	return Admitted
}

// StatusAtProviders is the part of Standing.Status that identity providers decide: somebody who depends on them needs an enabled one.
func StatusAtProviders(r *store.Reader, u iam.User) Decision {
	switch owner := OwnerOf(r, u); {
	case owner.Withdrawn() && owner.IsDirectory():
		return OwnerWithdrawn
	case owner.Withdrawn(), lostEveryProvider(r, u):
		return ProviderWithdrawn
	}
	return Admitted
}

// Rights returns the roles, groups and scopes that the person can use. Somebody without access has none.
func (s Standing) Rights() Subject {
	if s.Status != Admitted {
		return Subject{}
	}
	return Resolve(s.at.State, s.user)
}

// NeedsSecondFactor tells whether a second factor is required by the account, or by one of the clients that the person
// may use.
func (s Standing) NeedsSecondFactor(clients []iam.Client) bool {
	return NeedsSecondFactor(s.at.State, s.user) || slices.ContainsFunc(clients, func(c iam.Client) bool {
		// A disabled client counts too, because it can be enabled again.
		return AsksForSecondFactor(c) && isAssigned(s.at.State, s.user, &c)
	})
}
