package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SignOutExpired ends the sessions of expired accounts, so that their applications are notified, and removes expired
// memberships. An account or a membership stops counting at its end, even without this command. It also ends bans,
// and makes passwords expire. Invariant: each end is carried out once.
type SignOutExpired struct {
	// Trusted is the leader's store.Meta.TrustedTime. Ends after that time are not carried out. If it is 0, the state's
	// clock is trusted.
	Trusted iam.Time `cbor:"710,keyasint,omitempty"`
	// Feed also ends the kept sessions of fed users if the site's feed has expired.
	Feed bool `cbor:"910,keyasint,omitempty"`
}

// event is zero because apply writes an entry for each account.
func (*SignOutExpired) event() Event { return Event{} }

// Validate implements Command.
func (*SignOutExpired) Validate() error { return nil }

// maxExpiredAccounts bounds the accounts that one command looks at.
const maxExpiredAccounts = 200

func (c *SignOutExpired) apply(tx *store.Tx, m Meta) (any, error) {
	begun, until := tx.Changed(), min(m.At, cmp.Or(c.Trusted, m.At))
	if term, _ := tx.FeedTerm(); c.Feed && term.AwaitsSignOut(until) {
		term.SignedOutAtEnd = term.ValidUntil // which reviewKeptSessions acts on
		tx.PutFeedTerm(term)
	}

	for _, u := range tx.ExpiredUsers(until+1, maxExpiredAccounts) {
		if tx.Changed()-begun >= maxSignOutWork {
			break
		}
		u = endMemberships(tx, m, u, until)
		u = carryOutTimes(tx, m, u, until)
		if !u.ExpiredAt(until) || u.SignedOutAtEnd == u.ExpiresAt {
			continue
		}

		endSessionsOf(tx, m.because(iam.Cause(access.UserExpired)), u.ID)

		// For services that verify offline, tokens that were issued before the end was set outlast the account.
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
		u.SignedOutAtEnd = u.ExpiresAt
		touchUser(tx, u)
		granted(tx, m, "user.expired", u.ID.String(), []string{"-access"})
	}
	return nil, nil
}

// DisableInactive disables an account that was not used for iam.AccountRules.InactiveDays, with a hold, so that SCIM and imports do
// not enable it again. Invariant: an account that was used meanwhile stays enabled, and so does the last administrator. Its value
// tells whether the account was disabled.
type DisableInactive struct {
	User iam.ID `cbor:"1,keyasint"`
}

// event is zero because apply writes the entry, and only if something changes.
func (*DisableInactive) event() Event { return Event{} }

// Validate implements Command.
func (*DisableInactive) Validate() error { return nil }

func (c *DisableInactive) apply(tx *store.Tx, m Meta) (any, error) {
	old, _ := tx.User(c.User)
	settings, _ := tx.Settings()
	u := old
	u.Active, u.Hold = false, iam.HoldDisabled
	isExempt := old.Fed || old.Robot
	if !old.Active || isExempt || old.LastUse() >= settings.InactiveBefore(m.At) || checkChange(tx, m, old, u) != nil {
		return false, nil
	}
	if !m.Version.Predates(iam.KeysCountAsActivity) && usedKeySince(tx, u.ID, settings.InactiveBefore(m.At)) {
		return false, nil
	}
	if at := tx.SitePerson(u.ID).LastSignIn(); at != 0 && at >= settings.InactiveBefore(m.At) {
		return false, nil
	}

	changeUser(tx, m, old, u, cause{reason: "inactivity", sparedBefore: holdTakeover})
	return true, nil
}

// OffboardUser removes all access of a person who leaves. Invariant: the account is disabled, and has no session,
// token, API key, link, password, second factor, SSH key, consent or group, and no role but the default one; one
// administrator remains. The account and its connected accounts stay, so that the person cannot sign up again under the
// same name or identity. It is idempotent.
type OffboardUser struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *OffboardUser) event() Event { return Event{"user.offboarded", c.ID.String()} }

// Validate implements Command.
func (*OffboardUser) Validate() error { return nil }

func (c *OffboardUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.ID)
	if !exists {
		return nil, noUser()
	}

	mayBeStolen := u.Hold == iam.HoldLockedDown
	leaver := Offboarded(&tx.Reader, u)
	if !m.Agent.IsZero() {
		leaver.Hold = cmp.Or(access.HoldAfterDisabling(u, iam.HoldOrganization), iam.HoldOrganization)
	}
	if _, err := (&UpdateUser{User: leaver, IfVersion: c.IfVersion}).apply(tx, m); err != nil {
		return nil, err
	}

	u, _ = tx.User(c.ID)
	var stolen []string // so that a returning person can't choose it again
	if mayBeStolen {
		stolen = slices.DeleteFunc(append([]string{u.PasswordHash}, u.PreviousHashes...), iam.Unusable)
		stolen = stolen[:min(1, len(stolen))]
	}

	u.PasswordHash, u.PreviousHashes, u.MustChangePassword, u.SitePassword = iam.UnusableHash, stolen, false, false
	putChangedUser(tx, m, u)
	endSessionsOf(tx, m, u.ID) // an account that was disabled already has none, but may have got a link or a key since
	endLeaversCredentials(tx, m, u.ID)
	dismissAdministrator(tx, m, u)
	takeOverHold(tx, iam.ImportUser, u.ID)

	markOffboarded(tx, u.ID, m.At)
	return nil, nil
}

func endLeaversCredentials(tx *store.Tx, m Meta, user iam.ID) {
	dropTickets(tx, user)
	endCredentials(tx, m, user, access.Offboarded)
	for _, consent := range tx.ConsentsOf(user, MaxConsents) {
		tx.DeleteConsent(consent.User, consent.Client)
	}
}

func markOffboarded(tx *store.Tx, user iam.ID, at iam.Time) {
	marks := tx.RuleMarks(user)
	marks.OffboardedAt = max(marks.OffboardedAt, at)
	tx.PutRuleMarks(marks)
}

// Offboarded returns the user with the status, roles and groups that remain after OffboardUser.
func Offboarded(r *store.Reader, u iam.User) iam.User {
	settings, _ := r.Settings()
	everybody, _ := r.RoleByName(settings.DefaultRole)
	u = u.WithoutMemberships(func(id iam.ID) bool { return id != everybody.ID && id != u.Organization })
	u.Active, u.Superuser, u.Hold = false, false, iam.HoldDisabled
	return u
}

// A suspected departure suspends a user, and a decision revokes their access. A source that only infers a departure
// calls suspend. Every explicit action calls endSessionsOf, which also ends the lasting credentials of a suspended
// user.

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
	if source != iam.DoubtOfImport { // passwords are still checked during an import's suspension
		endLockout(tx, m, u)
	}

	u.Suspension.By &^= source
	if !u.Suspended() {
		u.Suspension = iam.Suspension{}
	}

	granted(tx, m, "user.suspension_ended", u.ID.String(), source.Sources())
}

// endLockout forgives the failed sign-ins from a period in which even the right password counted as wrong. The caller
// writes u.
func endLockout(tx *store.Tx, m Meta, u *iam.User) {
	u.HeldStreak = int64(m.At) + 1 // the nodes remember counts and locks by the streak
	imported, _ := tx.Imported(iam.ImportUser, u.ID)
	if u.LockedUntil < iam.LockedByAdministrator && u.LockedUntil != imported.LockedUntil {
		u.LockedUntil = 0
	}
}

// wasJustSuspended tells whether a command has suspended a user, and has taken their access in no other way. Sites then suspend the
// person too, and must not be told to sign them out, which would end the device passwords there.
func wasJustSuspended(tx *store.Tx, m Meta, before *store.Reader, user iam.ID) bool {
	old, _ := before.User(user)
	u, _ := tx.User(user)
	return !old.Suspended() && access.StatusOfAccount(u, m.At) == access.UserSuspended
}
