package fsm

import (
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// AssignPosix gives identities to more of the users and groups that existed before the first LDAP client. The leader repeats it while
// iam.PosixState says that some are pending. It has no value.
type AssignPosix struct{}

func (*AssignPosix) event() Event { return Event{} }

// Validate implements Command.
func (*AssignPosix) Validate() error { return nil }

const (
	// posixRowsPerStep is how many users and groups one AssignPosix looks at.
	posixRowsPerStep = 500
	// posixRowsAtOnce is the same for the command that creates the first LDAP client, so that a small cluster need not wait for the leader.
	posixRowsAtOnce = 200
	// posixNumbersAfterRestore are skipped after a restore, because they may have been assigned since the backup.
	posixNumbersAfterRestore = 100_000
	// The same backup may be restored twice, so a restore skips up to posixRestoreSpread more, depending on the second in which it runs.
	posixRestoreSpread, posixSpreadPerSecond = 1_000_000, 10
)

func (*AssignPosix) apply(tx *store.Tx, _ Meta) (any, error) {
	assignPendingPosix(tx, posixRowsPerStep)
	return nil, nil
}

func assignPendingPosix(tx *store.Tx, most int) {
	progress, _ := tx.PosixState()
	if !progress.Pending() {
		return
	}

	if progress.GroupsPending {
		groups := tx.Groups(progress.After, most)
		for _, g := range groups {
			assignPosix(tx, progress, posixOwnerOfGroup(g))
			progress.After = g.ID
		}

		most -= len(groups)
		if most > 0 {
			progress.GroupsPending, progress.After = false, iam.ID{}
		}
	}

	if most > 0 {
		users := tx.Users(progress.After, most)
		for _, u := range users {
			assignPosix(tx, progress, posixOwnerOfUser(u))
			progress.After = u.ID
		}

		if len(users) < most {
			progress.UsersPending, progress.After = false, iam.ID{}
		}
	}

	now, _ := tx.PosixState()
	progress.Last = now.Last
	tx.PutPosixState(progress)
}

// followPosix keeps the identities in step with the rows that a command has written, so that no way to create or delete a user or a
// group can forget them.
func followPosix(tx *store.Tx, changes []store.Change) {
	var state iam.PosixState
	inUse, begins := tx.HasPosixState(), false
	if inUse {
		state, _ = tx.PosixState()
	}

	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User:
			if inUse {
				followPosixOwner(tx, state, row.ID, false, c.Deleted)
			}
		case iam.Group:
			if inUse {
				followPosixOwner(tx, state, row.ID, true, c.Deleted)
			}
		case iam.Client:
			if row.Protocol == iam.ProtocolLDAP && !c.Deleted {
				begins = beginAssigningPosix(tx, !row.Fed && tx.IsSite()) || begins
			}
		case iam.Epoch:
			if inUse && row.Suspends {
				skipPosixNumbers(tx)
			}
		}
	}

	if begins {
		assignPendingPosix(tx, posixRowsAtOnce)
	}
}

func followPosixOwner(tx *store.Tx, state iam.PosixState, id iam.ID, isGroup, deleted bool) {
	p, has := tx.Posix(id)
	if has != deleted { // a written owner has an identity already, or a deleted owner had none
		return
	}

	if owner, exists := findPosixOwner(tx, id, isGroup); exists { // a command can delete a row and write it again
		assignPosix(tx, state, owner)
	} else if has && p.IsGroup == isGroup {
		p.SourceMark = iam.ID{}
		tx.PutPosix(withoutPosixName(p))
	}
}

// beginAssigningPosix turns on the assignment of identities, and reports whether more users and groups need one than
// before.
func beginAssigningPosix(tx *store.Tx, toFed bool) bool {
	state, _ := tx.PosixState()
	if state.Assigns && (state.AssignsToFed || !toFed) {
		return false
	}

	tx.PutPosixState(iam.PosixState{
		Assigns:       true,
		AssignsToFed:  toFed,
		Last:          state.Last,
		GroupsPending: true,
		UsersPending:  true,
	})
	return true
}

// assignPosix gives an owner an identity, if it needs one and has none.
func assignPosix(tx *store.Tx, state iam.PosixState, owner posixOwner) {
	if !state.Assigns || (owner.fed && !state.AssignsToFed) || tx.IsRobot(owner.id) {
		return
	}
	if p, usable := owner.row(tx); usable && p.Name == "" {
		putPosix(tx, owner, p)
	}
}

// putPosix writes an identity, and assigns a free name and number if it lacks them. If no number is left, it gets no
// name either.
func putPosix(tx *store.Tx, owner posixOwner, p iam.PosixIdentity) iam.PosixIdentity {
	if p.Number == 0 {
		p.Number = nextPosixNumber(tx)
	}

	switch {
	case p.Number == 0:
		p = withoutPosixName(p)
	case p.Name == "":
		p = withPosixChoice(p, iam.PosixChoice{Name: freePosixName(tx, owner, p.Number)})
	}

	// Only feeds and repeated deletions get beyond the limit.
	p.FormerNames = p.FormerNames[max(0, len(p.FormerNames)-iam.MaxPosixChanges):]
	p.FormerNumbers = p.FormerNumbers[max(0, len(p.FormerNumbers)-iam.MaxPosixChanges):]
	tx.PutPosix(p)
	return p
}

// freePosixName tries the usual name, then that name with 2 to 9, and then with a suffix that comes from the identity's number, so
// that a thousand people named info@… need no million tries.
func freePosixName(tx *store.Tx, owner posixOwner, number uint32) string {
	name := owner.usualName
	for try := uint64(2); !posixNameIsFree(tx, owner, name); try++ {
		suffix := strconv.FormatUint(try, 10)
		if try > 9 {
			suffix = "-" + strconv.FormatUint(uint64(number&0xFFFFFF)+try-10, 10)
		}
		name = iam.PosixNameWith(owner.usualName, suffix)
	}
	return name
}

// posixNameIsFree reports whether owner can have name. A user or group with that name has priority until it has a POSIX name.
func posixNameIsFree(tx *store.Tx, owner posixOwner, name string) bool {
	if holder, held := tx.PosixNameHolder(owner.isGroup, name); held {
		return holder.Owner == owner.id
	}

	var namesake iam.ID
	if owner.isGroup {
		g, _ := tx.GroupByName(name)
		namesake = g.ID
	} else {
		u, _ := tx.UserByUsername(name)
		namesake = u.ID
	}

	if !namesake.IsZero() && namesake != owner.id {
		if _, named := tx.Posix(namesake); !named {
			return false
		}
	}
	return !iam.IsSystemName(name)
}

// posixRange returns the state, with Last at least just below the cluster's range, and the end of that range.
func posixRange(tx *store.Tx) (state iam.PosixState, end uint32) {
	state, _ = tx.PosixState()
	first, end := tx.PosixRange().Assignable(tx.IsSite())
	if below := first - 1; state.Last < below {
		state.Last = below
		if _, restored := tx.Meta.LastJump(); restored { // the first numbers may have been assigned since the backup
			state.Last += posixNumbersToSkip(tx)
		}
	}
	return state, end
}

// posixNumbersToSkip returns how many numbers to skip after a restore. It uses the epoch number as its clock, because a
// restore derives that number from the time in seconds.
func posixNumbersToSkip(tx *store.Tx) uint32 {
	epoch, _ := tx.Epoch()
	gap := tx.PosixRange().MaxGap()
	return min(posixNumbersAfterRestore, gap) + uint32(epoch.Number*posixSpreadPerSecond%posixRestoreSpread)%gap
}

// nextPosixNumber returns a number that no user and no group has had, so that hosts can give each user a private group.
// It returns 0 if none is left.
func nextPosixNumber(tx *store.Tx) uint32 {
	state, end := posixRange(tx)
	for state.Last < end {
		state.Last++
		_, ofUser := tx.PosixNumberHolder(false, state.Last)
		if _, ofGroup := tx.PosixNumberHolder(true, state.Last); !ofUser && !ofGroup {
			tx.PutPosixState(state)
			return state.Last
		}
	}
	return 0
}

// notePosixNumber advances the counter to an explicitly chosen number, such as an imported one. Jumping far ahead would use up the range,
// so a distant number is instead skipped when the counter reaches it.
func notePosixNumber(tx *store.Tx, chosen uint32) {
	state, end := posixRange(tx)
	isJustAhead := chosen > state.Last && chosen <= end && chosen-state.Last <= tx.PosixRange().MaxGap()
	if isJustAhead {
		state.Last = chosen
	}
	if isJustAhead || !tx.HasPosixState() {
		tx.PutPosixState(state)
	}
}

func skipPosixNumbers(tx *store.Tx) {
	state, end := posixRange(tx)
	state.Last = min(state.Last+posixNumbersToSkip(tx), end)
	tx.PutPosixState(state)
}
