package fsm

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// movePosixRange prepares the switch to a new range. It writes nothing if it returns an error. Users and groups keep their numbers.
func movePosixRange(tx *store.Tx, next iam.PosixRange) error {
	var reserved []iam.PosixIdentity
	if next != iam.DefaultPosixRange { // nobody can choose the default range's two reserved numbers anyway
		reserved = []iam.PosixIdentity{reservedGroupNumber(iam.PosixSharedGroup, next.First), reservedGroupNumber(iam.HostSudoGroupName, next.Last)}
	}
	for _, p := range reserved {
		if holder, held := tx.PosixNumberHolder(true, p.FormerNumbers[0]); held && holder.Owner != p.Owner {
			return iam.Invalid(iam.PosixRangeSetting, "can't begin or end with %d, because a group has or had that GID. Keystone needs these two numbers for the groups %s and %s",
				p.FormerNumbers[0], iam.PosixSharedGroup, iam.HostSudoGroupName)
		}
	}
	for _, p := range reserved {
		tx.PutPosix(p)
	}
	state, _ := tx.PosixState()
	if first, last := next.Assignable(tx.IsSite()); state.Last < first || state.Last > last {
		state.Last = 0
	}
	// The old range may have run out, and left some without an identity.
	state.GroupsPending, state.UsersPending, state.After = state.Assigns, state.Assigns, iam.ID{}
	tx.PutPosixState(state)
	return nil
}

// followPosixRange returns a site's Settings.Posix after the center's has gone from was to is. The site keeps a range that it has chosen
// itself. It also stays where it is if one of its groups has a number that the new range reserves.
func followPosixRange(tx *store.Tx, own, was, is iam.PosixRange) iam.PosixRange {
	if own != was || own == is || is.Check() != nil {
		return own
	}
	if err := movePosixRange(tx, cmp.Or(is, iam.DefaultPosixRange)); err != nil {
		return own
	}
	return is
}

// checkNotReservedGID refuses the two numbers of the range that belong to Keystone's own groups.
func checkNotReservedGID(tx *store.Tx, field string, number uint32) error {
	const refusal = "is reserved for the group %q: choose another number"
	switch r := tx.PosixRange(); {
	case r == iam.DefaultPosixRange: // iam.PosixChoice.Check knows its numbers
	case number == r.First:
		return iam.Invalid(field, refusal, iam.PosixSharedGroup)
	case number == r.Last:
		return iam.Invalid(field, refusal, iam.HostSudoGroupName)
	}
	return nil
}

// reservedGroupNumber is a row like that of a deleted group. No other group ever gets its number, and it counts as nobody's primary
// group, which for the sudo group would give sudo.
func reservedGroupNumber(name string, number uint32) iam.PosixIdentity {
	return iam.PosixIdentity{Owner: iam.PosixChoice{Name: name, Number: number}.Mark(), IsGroup: true, FormerNumbers: []uint32{number}}
}

// checkPosixHalf keeps a center and its sites from choosing numbers that the other side assigns.
func checkPosixHalf(tx *store.Tx, field string, number uint32) error {
	for _, r := range []iam.PosixRange{iam.DefaultPosixRange, tx.PosixRange()} {
		switch isOfSites := number >= r.FirstOfSites(); {
		case number < r.First || number > r.Last:
		case tx.IsSite() && !isOfSites:
			return iam.Invalid(field, "must be outside the range %d to %d, because that range is reserved for the center (your main cluster)", r.First, r.FirstOfSites()-1)
		case tx.SiteCount() > 0 && isOfSites:
			return iam.Invalid(field, "must be below %d, because the higher numbers are reserved for this cluster's sites", r.FirstOfSites())
		}
	}
	return nil
}
