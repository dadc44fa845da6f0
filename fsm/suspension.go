package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Doubt suspends, and a decision revokes. A source that only infers a departure calls suspend. Every explicit act calls endSessionsOf,
// which also ends the lasting credentials of a suspended person.

// suspend shuts a person out and ends their sessions, but keeps their lasting credentials. The caller writes u.
func suspend(tx *store.Tx, m Meta, u *iam.User, source iam.Doubt) {
	if u.SuspendedBy(source) {
		return
	}
	if !u.Suspended() {
		u.Suspension.Since = m.At
		for _, kind := range access.Credentials() {
			if !kind.OutlastsSuspension() {
				removeCredentials(tx, m, u.ID, kind.Type, access.SignedOut)
			}
		}
		endLoginsOf(tx, m, u.ID)
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	}
	u.Suspension.By |= source
	granted(tx, m, "user.suspended", u.ID.String(), source.Sources())
}

// liftSuspension withdraws the doubt of one source. After iam.SuspensionTime, it also ends the lasting credentials. The caller writes u.
func liftSuspension(tx *store.Tx, m Meta, u *iam.User, source iam.Doubt) {
	if !u.SuspendedBy(source) {
		return
	}
	if u.Suspension.OverdueAt(tx.TrustedTime()) {
		endSessionsOf(tx, m, u.ID)
		noteSignOut(tx, m, u.ID)
	}
	u.Suspension.By &^= source
	if !u.Suspended() {
		u.Suspension = iam.Suspension{}
	}
	granted(tx, m, "user.suspension_ended", u.ID.String(), source.Sources())
}

// wasJustSuspended tells whether a command has suspended a user, and has taken their access in no other way. Sites then suspend the
// person too, and must not be told to sign them out, which would end the device passwords there.
func wasJustSuspended(tx *store.Tx, m Meta, before *store.Reader, user iam.ID) bool {
	old, _ := before.User(user)
	u, _ := tx.User(user)
	return !old.Suspended() && access.StatusOfAccount(u, m.At) == access.UserSuspended
}

// followSuspension suspends a fed user, or lifts that, as the center has. The caller writes u.
func (f feeding) followSuspension(u *iam.User, row iam.FedUser) {
	if row.Suspended {
		suspend(f.tx, f.sparing(), u, iam.DoubtOfCenter)
	} else {
		liftSuspension(f.tx, f.sparing(), u, iam.DoubtOfCenter)
	}
}
