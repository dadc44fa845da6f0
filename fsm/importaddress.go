package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// takeAddress gives a stored user the email address and the verified flag of the source, if the source has changed them.
//
// From command version 5 on, a verification belongs to one address. A new address is verified only if the source says so, and the
// source cannot verify an address that was changed here.
func (b *importing) takeAddress(u *iam.User, source iam.User, addressChanged, verifiedChanged bool) {
	if b.m.Version >= 5 && !access.SameMailbox(u.Email, source.Email) {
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

// rememberVerifiedAddress records which verified address a refused row has removed. The address's digest takes the place of the verified
// flag's mark, until a row is valid or brings an address.
func rememberVerifiedAddress(u, old iam.User, p *columnGroups, rec iam.Imported) {
	switch {
	case u.Email != "":
	case old.Email == "":
		p.marks = withMarksOf(p.marks, rec.Marks, userVerified)
	case old.Verified:
		mark := verifiedAddressMark(old.Email)
		copy(p.marks[userVerified*markBytes:], mark[:])
	}
}

// RemovedVerifiedAddress tells whether a refused row has removed this address from an imported user while it was verified.
func RemovedVerifiedAddress(rec iam.Imported, address string) bool {
	return markAt(rec.Marks, userVerified) == verifiedAddressMark(address)
}

func verifiedAddressMark(address string) [markBytes]byte {
	p := &columnGroups{}
	p.add("verified", iam.Fold(address))
	return markAt(p.marks, 0)
}
