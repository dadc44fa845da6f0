package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// takeAddress gives a stored user the email address and the verified flag of the source, if the source has changed them.
//
// A verification belongs to one address. A new address is verified only if the source says so, and the
// source cannot verify an address that was changed here.
func (b *importing) takeAddress(u *iam.User, source iam.User, addressChanged, verifiedChanged bool) {
	if !access.SameMailbox(u.Email, source.Email) && !b.m.Version.Predates(iam.VerificationsHaveOneAddress) {
		verifiedChanged = addressChanged
		if addressChanged && u.Holder.Assigned() { // that was about the old address
			u.Holder = iam.HolderUnknown
		}
	}

	if addressChanged {
		u.Email = source.Email
	}
	if verifiedChanged {
		u.Verified = source.Verified
	}
}

// RemovedVerifiedAddress tells whether a refused row has removed this address from an imported user while it was verified.
func RemovedVerifiedAddress(rec iam.Imported, address string) bool {
	return userMark(rec, goName.Verified) == verifiedAddressMark(address)
}

func verifiedAddressMark(address string) [markBytes]byte {
	p := &columnGroups{}
	p.add("verified", iam.Fold(address))
	return markAt(p.marks, 0)
}

// samePosix tells whether the source says nothing new about an identity.
func (b *importing) samePosix(owner iam.ID, theirs iam.PosixChoice) bool {
	if theirs.IsZero() {
		return true
	}
	p, _ := b.tx.Posix(owner)
	return p.SourceMark == theirs.Mark()
}

// takePosix gives the current row the identity that it has at the source, and returns the row's outcome. A name or number that is
// refused does not keep the row out, because a person who was disabled at the source must still be disabled here.
func (b *importing) takePosix(owner posixOwner, theirs iam.PosixChoice, outcome string) string {
	if theirs.IsZero() {
		return outcome
	}

	owner.isNew = outcome == iam.ImportCreated
	changed, refused := takePosixOfSource(b.tx, b.m, owner, theirs)
	for _, field := range refused {
		b.note(field.Field, "was left out: it "+field.Message)
	}

	if changed && outcome == iam.ImportUnchanged {
		outcome = iam.ImportUpdated
	}

	b.out.Revoked = b.out.Revoked || (changed && !owner.isNew)
	return outcome
}

func checkFormerPosix(f iam.FormerPosix) error {
	switch {
	case len(f.Names) > iam.MaxFormerPosix:
		return iam.Invalid("name_digests", "has too many entries. Keystone remembers at most %d former Linux names for each user or group", iam.MaxFormerPosix)
	case slices.Contains(f.Names, iam.ID{}):
		return iam.Invalid("name_digests", "has an invalid entry. Leave this list of former Linux names exactly as \"keystone export\" wrote it")
	case len(f.Numbers) > iam.MaxFormerPosix:
		return iam.Invalid("numbers", "has too many entries. Keystone remembers at most %d former Linux UIDs or GIDs for each user or group", iam.MaxFormerPosix)
	case slices.Contains(f.Numbers, 0):
		return iam.Invalid("numbers", "contains 0, which is not allowed as a former Linux UID or GID. Remove it from the list")
	}
	return nil
}

// formerPosix reserves the names and numbers that a user or a group has had at the source. It takes none away from anybody.
func (b *importing) formerPosix(theirs iam.FormerPosix) {
	tx, owner := b.tx, posixOwner{id: theirs.Owner, isGroup: theirs.IsGroup}
	if rec, known := b.known(iam.ImportGroup, owner.id); known && owner.isGroup {
		owner.id = rec.Local()
	}

	p, usable := owner.row(tx)
	if !usable {
		other := posixOwner{isGroup: !owner.isGroup}
		b.refuse(iam.ImportFormerPosix, theirs.Owner, "is_group", "says that this row is about a "+owner.kind()+", but in Keystone its UUID belongs to a "+other.kind())
		return
	}

	names := reserveFormer(b, "name_digests", owner, &p.FormerNames, theirs.Names, tx.PosixDigestHolder)
	numbers := reserveFormer(b, "numbers", owner, &p.FormerNumbers, theirs.Numbers, tx.PosixNumberHolder)
	_, existed := tx.PosixRow(owner.id)
	outcome := iam.ImportUnchanged
	if names || numbers {
		tx.PutPosix(p)
		outcome = outcomeOf(existed, false)
	}

	b.done(iam.ImportFormerPosix, theirs.Owner, outcome)
}

// reserveFormer adds the source's names or numbers to an owner's former ones, except those that anybody has or had
// here.
func reserveFormer[T comparable](b *importing, field string, owner posixOwner, former *[]T, theirs []T, holderOf func(bool, T) (iam.PosixIdentity, bool)) (added bool) {
	var taken, full bool
	for _, one := range theirs {
		switch holder, held := holderOf(owner.isGroup, one); {
		case held || slices.Contains(*former, one):
			taken = taken || (held && holder.Owner != owner.id)
		case len(*former) >= iam.MaxFormerPosix:
			full = true
		default:
			*former, added = append(slices.Clip(*former), one), true
		}
	}

	what := "ID number"
	if field == "name_digests" {
		what = "name"
	}
	if taken {
		b.note(field, "this "+owner.kind()+" once had a Linux "+what+" that Keystone has reserved for another "+owner.kind()+". Keystone skipped that "+what+". "+
			"On your Linux hosts, check that no old files or access rules still use it")
	}
	if full {
		b.note(field, "this "+owner.kind()+" has had more Linux "+what+"s than Keystone can keep reserved. "+
			"Keystone skipped some of the old "+what+"s, so another "+owner.kind()+" could get them later")
	}
	return added
}
