package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func (c *ImportBatch) hasPosix() bool {
	return len(c.FormerPosix) > 0 || slices.ContainsFunc(c.Users, func(u ImportedUser) bool { return !u.Posix.IsZero() }) ||
		slices.ContainsFunc(c.Groups, func(g ImportedGroup) bool { return !g.Posix.IsZero() })
}

// samePosix tells whether the source says nothing new about an identity.
func (b *importing) samePosix(owner iam.ID, theirs iam.PosixChoice) bool {
	if theirs.IsZero() {
		return true
	}
	p, _ := b.tx.Posix(owner)
	return p.SourceMark == theirs.Mark()
}

// takePosix gives the row at hand the identity that it has at the source, and returns the row's outcome. A name or number that is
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
	if len(f.Names) > iam.MaxFormerPosix || slices.Contains(f.Names, iam.ID{}) {
		return iam.Invalid("name_digests", "is not a valid list of the Linux names that this user or group had in the past. "+
			"Use the encoded names exactly as \"keystone export\" wrote them. The limit is %d names", iam.MaxFormerPosix)
	}
	if len(f.Numbers) > iam.MaxFormerPosix || slices.Contains(f.Numbers, 0) {
		return iam.Invalid("numbers", "is not a valid list of the Linux UIDs or GIDs that this user or group had in the past. List at most %d, and don't include 0", iam.MaxFormerPosix)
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
		b.refuse(iam.ImportFormerPosix, theirs.Owner, "is_group", "must be true if this row lists the past Linux names and IDs of a group, and false if it lists those of a user")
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

// reserveFormer adds those of the source's names or numbers to an owner's former ones that nobody has or had here.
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
		b.note(field, "a Linux "+what+" that this "+owner.kind()+" had in the past was not imported, because Keystone has reserved it for another "+owner.kind()+". "+
			"On your Linux hosts, check that no old files or access rules still use that "+what)
	}
	if full {
		b.note(field, "this "+owner.kind()+" has had more Linux "+what+"s than Keystone can remember. "+
			"Some of the old "+what+"s were not imported, so Keystone could later give them to another "+owner.kind())
	}
	return added
}
