package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A source says when a ban ends, a first day begins or a password expires. The leader then sets the fields that
// everything else reads, so sites, exports and token checks know nothing of these times.

// byStoredTime enables a user whose DisabledUntil has passed.
var byStoredTime = cause{reason: "as_scheduled"}

// carryOutTimes applies the times of a user that have passed by the trusted time, and returns the stored row.
func carryOutTimes(tx *store.Tx, m Meta, old iam.User, trusted iam.Time) iam.User {
	u := old.WithPassedTimes(trusted)
	if u.DisabledUntil == old.DisabledUntil && u.PasswordExpiresAt == old.PasswordExpiresAt {
		return old
	}

	settleUser(tx, m, old, &u)
	u = changeUser(tx, m, old, u, byStoredTime)

	if u.MustChangePassword != old.MustChangePassword {
		granted(tx, m, "user.updated", u.ID.String(), []string{"must_change_password"})
	}
	return u
}

// settleDisabledUntil keeps the time only for a user who is disabled, and whom no administrator holds.
func settleDisabledUntil(u *iam.User) {
	if u.Active || u.Hold != "" {
		u.DisabledUntil = 0
	}
}
