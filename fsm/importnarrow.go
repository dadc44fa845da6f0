package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A refused row adds nothing. The import first works out what a valid row would have
// changed. The functions here then start again from the stored row, and apply only the changes that certainly take
// access away.

// withoutCredentials returns the record of a user who is being offboarded. Every credential in their row then counts as new.
func withoutCredentials(rec iam.Imported) iam.Imported {
	rec.Apps, rec.Factors, rec.Links, rec.SSHKeys = nil, nil, nil, nil
	return rec
}

// narrowUser undoes what a refused row has added to u, and arranges that a valid row adds it.
func (b *importing) narrowUser(u *iam.User, old iam.User, row ImportedUser, m *userMerge) {
	wanted := *u
	*u = b.narrowedUser(old, wanted, row, m.was, &m.rec)
	b.withholdClaimValues(u, wanted)
	m.withholdMarks(&old, &wanted, u)

	if iam.Unusable(old.PasswordHash) { // withoutNewCredentials has taken the password out of the row
		m.rec.SetMark(goName.PasswordHash, m.was.Mark(goName.PasswordHash))
	}

	// A removed verified address leaves its digest in the flag's mark, until a row is valid or brings an address.
	switch {
	case u.Email != "":
	case old.Email == "":
		m.rec.SetMark(goName.Verified, m.was.Mark(goName.Verified))
	case old.Verified:
		m.rec.SetMark(goName.Verified, verifiedAddressMark(old.Email))
	}
}

// withholdClaimValues keeps a claim's default from replacing the new value of a refused row.
func (b *importing) withholdClaimValues(u *iam.User, wanted iam.User) {
	if !iam.AttributesDiffer(u, &wanted) || !b.m.Version.Has(iam.RefusedRowsWithholdValues) {
		return
	}

	attributes := u.Attributes
	for _, c := range iam.TypedClaimsOf(b.tx.ClientsWithAttributeClaims()) {
		if u.Attributes[c.Attribute] != wanted.Attributes[c.Attribute] {
			attributes = iam.MergeAttributes(attributes, map[string]string{c.Attribute: iam.WithheldValue})
		}
	}
	u.ChangeProfile(iam.ProfileChange{Attributes: &attributes})
}

// narrowedUser returns the stored user without the access that wanted lacks. It takes the withheld gains out of rec.
func (b *importing) narrowedUser(old, wanted iam.User, row ImportedUser, was iam.Imported, rec *iam.Imported) iam.User {
	u := iam.UserFields.Narrow(old, wanted)
	if b.takesNewPassword(row, old, wanted) {
		u.PasswordHash = wanted.PasswordHash
	}
	if b.offboards(row) && !iam.Unusable(u.PasswordHash) { // it would outlast the second factor
		u.PasswordHash = iam.WithheldHash
	}

	rec.DefaultRole = was.DefaultRole
	if u.Hold != wanted.Hold {
		rec.Hold = was.Hold
	}

	for _, terms := range u.Memberships {
		if theirs, _ := wanted.RecordedTerms(terms.ID); theirs != terms {
			isReplaced := func(t iam.MembershipTerms) bool { return t.ID == terms.ID }
			rec.Memberships = append(slices.DeleteFunc(rec.Memberships, isReplaced), terms)
		}
	}
	return u
}

// marksAfterRefusal returns the marks to store for a narrowed row. A part that was applied gets its new mark, and a
// part that was withheld keeps its old mark. A partly applied part gets a mark that no value has, so that the next
// valid row always overwrites it.
func (d details[R]) marksAfterRefusal(old, wanted, narrowed *R, was, now []byte) []byte {
	marks := make([]byte, 0, len(d)*markBytes)
	for i := range d {
		part := d[i : i+1]
		mark := [markBytes]byte{1}
		switch is := part.encoded(narrowed); {
		case bytes.Equal(is, part.encoded(wanted)):
			mark = markAt(now, i)
		case bytes.Equal(is, part.encoded(old)):
			mark = markAt(was, i)
		}

		marks = append(marks, mark[:]...)
	}
	return marks
}
