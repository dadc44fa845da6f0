package fsm

import (
	"cmp"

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

// followBan corrects a merged user whose ban has another end at the source. The source calls a user disabled both in
// a ban and for good, so the mark of Active does not show such a change.
func (m *userMerge) followBan(u *iam.User, old, source iam.User) {
	if !m.changed.has(goName.DisabledUntil) {
		return
	}

	hadEnd := m.was.Mark(goName.DisabledUntil) != iam.NoValue
	if hadEnd && !source.Active { // the earlier ban may have ended here
		u.Active = false
	}

	isDisabledHere := !old.IsOrWillBeActive() && (hadEnd || !WasDisabledAtSource(m.was))
	if isDisabledHere {
		u.DisabledUntil = 0
	}
}

// followPasswordExpiry corrects a merged user whose earlier time has been carried out, or has ended with a new
// password. A source that only now demands a new password must not demand a second one, and a source that has moved the
// time withdraws the demand.
func (m *userMerge) followPasswordExpiry(u *iam.User, old, source iam.User) {
	isSpent := m.was.Mark(goName.PasswordExpiresAt) != iam.NoValue && old.PasswordExpiresAt == 0
	if !isSpent || !m.changed.has(goName.PasswordExpiresAt) {
		return
	}

	u.MustChangePassword = source.MustChangePassword
	if isSetHere := u.PasswordChangedAt > cmp.Or(source.PasswordChangedAt, m.rec.PasswordSet); isSetHere {
		u.MustChangePassword = old.MustChangePassword
	}
}
