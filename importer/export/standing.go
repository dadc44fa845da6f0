package export

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// WithExportedStanding marks a user without access as inactive, unless the export carries the reason in another field.
// suspended says that an importing cluster should keep the user's lasting credentials.
func WithExportedStanding(r *store.Reader, u *iam.User) (_ *iam.User, suspended bool) {
	rest := *u
	rest.ExpiresAt, rest.LockedUntil, rest.MustConfirm, rest.OwningDirectory = 0, 0, false, ""
	rest.Organization = iam.ID{}
	status := access.StandingOf(access.Moment{State: r}, rest).Status
	if status == access.Admitted {
		return u, false
	}

	u = new(*u)
	u.Active = false
	if rest.Active = true; access.StandingOf(access.Moment{State: r}, rest).Status != access.Admitted {
		u.DisabledUntil = 0 // the other cluster would let the person in at that time
	}
	if u.Blocked { // which only an administrator lifts
		u.Hold = cmp.Or(u.Hold, iam.HoldDisabled)
	}
	return u, status == access.UserSuspended || (status == access.ProviderWithdrawn && u.OwnedByProvider())
}

// isClosedByTerms tells whether a user has no access for a reason that only keystone_users can carry, such as an
// expiry date. The table users then shows the user as inactive. u is from WithExportedStanding.
func (s *State) isClosedByTerms(u *iam.User) bool {
	rest := *u
	rest.LockedUntil = 0 // the table has this column
	return u.Active && !access.HasAccess(s.Reader, rest, s.readAt)
}
