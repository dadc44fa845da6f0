package fsm

import (
	"cmp"
	"sync"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the only two functions that write a user. iam.UserFields says what a change of each field means.

// consequences is a set of the things that follow from a change of a user.
type consequences uint8

const (
	dating           consequences = 1 << iota // UpdatedAt becomes the present time
	holdTakeover                              // an import can no longer lift the changed hold
	loginsEnd                                 // see endLostLogins
	applicationsEnd                           // sessions and keys end at the applications that the user has lost
	auditing                                  // the audit log says what was given and taken
	organizationExit                          // the former organization no longer has a way into the account
)

// cause says who changes a user. Every change has all consequences, except those that its cause spares.
type cause struct {
	spares consequences
	// sparedBefore are also spared in entries from before iam.OneWayToChange; see migrationchangeuser.go.
	sparedBefore consequences

	reason     string // for the audit entry about disabling or enabling
	signsOutAs *Meta  // signs the user out whatever the difference is
}

var (
	// byCommand is a change of the few fields that a command is about.
	byCommand = cause{sparedBefore: ^dating}
	// byThoroughCommand has an audit entry of its own, and chooses itself which logins end.
	byThoroughCommand = cause{spares: loginsEnd | auditing, sparedBefore: ^dating}
	// byRestore must be able to give an address back with its credentials. The restore has ended all sessions.
	byRestore = cause{spares: loginsEnd, sparedBefore: ^dating}
	// byImport keeps the source's date and hold. It writes the audit entries and ends a former organization's ways
	// in after the user's links and factors, on which both depend.
	byImport = cause{spares: dating | holdTakeover | auditing | organizationExit, sparedBefore: ^consequences(0)}
	// byFeed calls endLostLogins itself, because the new row depends on the factors that are left. The center has
	// shut a former organization out.
	byFeed = cause{spares: loginsEnd | organizationExit, sparedBefore: ^dating}
)

func (c cause) has(m Meta, what consequences) bool {
	return c.spares&what == 0 && (c.sparedBefore&what == 0 || !m.Version.Predates(iam.OneWayToChange))
}

// changeUser writes next in place of old, with all that follows from the difference, and returns the stored row. old
// is zero for a new user. It never refuses, because a lock-down or a suspension must pass even for the last
// administrator: call checkChange before the command's first write.
func changeUser(tx *store.Tx, m Meta, old, next iam.User, c cause) iam.User {
	settleDisabledUntil(&next)
	next.Version = m.Index
	if c.has(m, dating) {
		next.UpdatedAt = m.At
	}

	exists := !old.ID.IsZero()
	if exists && next.Hold != old.Hold && c.has(m, holdTakeover) {
		takeOverHold(tx, iam.ImportUser, next.ID)
	}
	if exists && c.has(m, loginsEnd) {
		endLostLogins(tx, m, old, next, c.signsOutAs)
	}

	endKeysOfRobot(tx, old, next)
	tx.PutUser(next)

	if exists && !old.Active && next.Active {
		returnKeysOf(tx, m, next.ID)
	}
	if exists && c.has(m, applicationsEnd) {
		withdrawApplications(tx, m, old, next)
	}
	if c.has(m, auditing) {
		grantedToUser(tx, m, old, next, c.reason)
	}
	if leavesOrganization(old, next) && c.has(m, organizationExit) {
		shutOutFormerOrganization(tx, m, old)
		next, _ = tx.User(next.ID)
	}
	return next
}

// putChangedUser is changeUser for a command that has not kept the stored row.
func putChangedUser(tx *store.Tx, m Meta, next iam.User) {
	old, _ := tx.User(next.ID)
	changeUser(tx, m, old, next, byCommand)
}

// touchUser writes what has no consequences, such as a sign-in's counters or a provider's confirmation. It leaves the
// version alone, so an administrator's edit does not fail because the person has signed in meanwhile.
func touchUser(tx *store.Tx, u iam.User) { tx.PutUser(u) }

// endLostLogins ends the sessions, tokens and links that a change takes away. signsOutAs is as in cause.
func endLostLogins(tx *store.Tx, m Meta, old, next iam.User, signsOutAs *Meta) {
	if signsOutAs != nil || demoted(m, old, next) {
		endSessionsOf(tx, *cmp.Or(signsOutAs, &m), next.ID)
		revokeIssued(tx, m, iam.RevokedUser, next.ID.String())
		dropRequestedEmail(tx, m, next.ID)
	}

	if changesMailbox(old, next) {
		withdrawMailbox(tx, m, next.ID, iam.ID{})
	}
}

func changesMailbox(old, next iam.User) bool { return iam.Fold(old.Email) != iam.Fold(next.Email) }

// checkChange refuses a new name that is taken, and a change that leaves no administrator.
func checkChange(tx *store.Tx, m Meta, old, next iam.User) error {
	sameNames := old.Username == next.Username && old.Email == next.Email && old.DirectoryName == next.DirectoryName
	if !sameNames || isMoved(old, next) {
		if err := checkNames(tx, next); err != nil {
			return err
		}
	}
	return keepAnAdmin(tx, m, old, next)
}

// crossesExpiry tells whether a change makes an account expire or extends an expired one, which must not revive its sessions.
func crossesExpiry(m Meta, old, u iam.User) bool { return old.ExpiredAt(m.At) != u.ExpiredAt(m.At) }

// demoted reports whether a change must end the user's sessions and tokens. Losing a permission is not enough,
// because every node refuses a removed permission whatever the token says.
func demoted(m Meta, old, u iam.User) bool {
	if m.Version.Predates(iam.SessionsOutlastRights) {
		return holdsLess(old, u)
	}
	return crossesExpiry(m, old, u) || loses(&old, &u, iam.SignsOut)
}

// holdsLess reports whether the user has lost access. The other nodes must learn of such a change before it is confirmed.
func holdsLess(old, u iam.User) bool { return loses(&old, &u, iam.CutsAccess) }

func loses(old, next *iam.User, least iam.Loss) bool {
	pair := borrowPair(old, next)
	defer userPairs.Put(pair)

	return iam.UserFields.Loses(&pair.old, &pair.next, least)
}

// userPair has copies for the functions of iam.UserFields, which would move the caller's own rows to the heap.
type userPair struct{ old, next iam.User }

var userPairs = sync.Pool{New: func() any { return new(userPair) }}

func borrowPair(old, next *iam.User) *userPair {
	pair, _ := userPairs.Get().(*userPair)
	pair.old, pair.next = *old, *next
	return pair
}
