package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func (c *ImportBatch) hasPosix() bool {
	return slices.ContainsFunc(c.Users, func(u ImportedUser) bool { return !u.Posix.IsZero() }) ||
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
