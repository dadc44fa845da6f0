package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file and migrationimportprofile.go have the merge of users until iam.SixImportRules, in which one mark stands for
// several fields.

// keepsOldMarks tells whether a row is merged the old way. A refused row converts no record: its values may be wrong,
// and the usual row would then look changed in each field of a part.
func (b *importing) keepsOldMarks(rec iam.Imported) bool {
	return b.m.Version.Predates(iam.SixImportRules) || (b.takesRest && hasOldMarks(rec))
}

// userBefore is user with the old marks.
func (b *importing) userBefore(row ImportedUser, last bool) (waits bool, err error) {
	sent := row
	id := row.User.ID
	rec, known := b.known(iam.ImportUser, id)
	p := b.extendedPartsOfUser(row, rec)
	hasOutdatedPassword := false
	if b.dropOutdatedPassword(&row, rec) {
		hasOutdatedPassword = p.changed(rec.Marks, userPassword)
		p.marks = withMarksOf(p.marks, rec.Marks, userPassword)
	}

	old, exists := b.tx.User(id)
	row.User.AwaitsFactor = row.User.AwaitsFactor || (row.LeavesFactor && !b.keepsImportedFactor(row, rec))
	row.User.Groups = standIns(iam.ImportGroup, row.Groups)
	marks := marksOfUserDetails(&row.User)

	if b.takesRest && !b.narrows() {
		marks = b.withholdUserParts(row.User, old, p, marks, rec)
	}

	hasSameMarks := p.same(rec.Marks) && bytes.Equal(marks, rec.Details) && b.sameNamedFields(&row, rec)
	switch {
	case exists && known && hasSameMarks && !hasOutdatedPassword && b.leavesUserAsIs(row, old, rec):
		b.markFieldsOfUnchangedRow(row.User.Profile, rec)
		b.done(iam.ImportUser, id, iam.ImportUnchanged)
		return false, nil
	case b.refusesUser(sent, old, rec):
		return false, nil
	}

	rec.Kind, rec.ID = iam.ImportUser, id
	was := rec
	u := b.merged(row, old, exists, p, &rec)
	if hasOutdatedPassword {
		b.note("password_hash", passwordMayBeOld)
	}

	userDetails.merge(&u, &row.User, rec.Details, marks)
	b.joinGroups(&u, old, row, rec.Details, marks)
	b.takeMemberships(&u, old, row, &rec)
	u.Hold, u.Active = b.followHold(old.Hold, holdAfterImport(old.Hold, row.User, u.Hold), u.Active, &rec)
	newOrganization := b.chooseOrganization(&u, old, row, &rec)
	settleUser(b.tx, b.m, old, &u)
	b.followAccess(&u, old, row, p.changed(rec.Marks, userRest), p.changed(rec.Marks, userRoles), &rec)

	if b.takesRest {
		marks = b.withholdFromUser(&u, old, row, p, marks, &rec)
	}

	b.keepInsideOrganization(&u, old, row, &rec)

	waits, refused, err := b.makeRoomForUser(&u, old, newOrganization, last)
	switch {
	case waits || err != nil:
		return waits, err
	case refused.Field != "":
		b.refuseUser(sent, refused)
		return false, nil
	}

	b.followSuspension(&u, row, &rec)
	outcome := b.writeUser(old, u, exists)
	b.endWithdrawnAccess(old, u, row, was)
	b.endLoginsOfReplacedPassword(old, row, was)
	outcome = b.takeBelongings(old, u, row, &rec, outcome)
	rec.Marks, rec.Details = p.marks, marks
	if !b.takesRest || len(row.DisabledBy) > 0 { // a refused row enables nobody
		rec.DisabledBy = row.DisabledBy
	}

	b.recordPasswordDate(u, row, was, &rec)
	b.remember(rec)
	b.done(iam.ImportUser, id, outcome)
	return false, nil
}

func (b *importing) extendedPartsOfUser(row ImportedUser, rec iam.Imported) *columnGroups {
	p := partsOfUser(row)
	p.grow = true
	if row.User.Extended() || len(rec.Marks) > userExtension*markBytes {
		p.add(extensionText(row.User.Profile))
	}
	return p
}

// merged returns the stored user, updated with the parts that the source has changed. Fields that imports do not know
// stay unchanged.
func (b *importing) merged(row ImportedUser, old iam.User, exists bool, p *columnGroups, rec *iam.Imported) iam.User {
	u := row.User
	changed := func(part int) bool {
		if part == userExtension {
			return p.optionalChanged(userExtension, rec.Marks, old.Extended())
		}
		return !exists || p.changed(rec.Marks, part)
	}

	roles, all := b.rolesNamed(row.Roles)
	u.Roles, u.Seen = roles, old.Seen
	if !exists {
		b.firstPassword(&u, rec)
	} else {
		source := u
		b.alignPasswordDate(&old, row, rec)
		u = b.changedUser(old, source, changed)
		b.extendBesideLocale(&u, source, rec.Marks)
		b.addFirstAttributes(&u, source, rec.Marks)

		if b.outlivesSource(old, row, *rec) {
			takeUnsupportedHash(&u, source)
		} else if !row.hasNoPassword() ||
			b.m.Version.Predates(iam.ImportsFollowAccess) { // otherwise see removePassword
			b.password(&u, source, old, changed(userPassword), rec)
		}
	}

	b.followExternalID(&u, old, row.User.ExternalID, rec)
	if b.hasPartialFields() {
		b.followPartialFields(&u, old.Profile, row.User.Profile, rec)
	} else {
		b.takeNamedFields(&u, old.Profile, &row, rec)
	}

	if !all && changed(userRoles) {
		p.forget(userRoles) // the role may be there when the row comes again
	}
	if u.CreatedAt == 0 {
		u.CreatedAt = b.m.At
	}
	if u.UpdatedAt == 0 {
		u.UpdatedAt = b.m.At
	}
	return u
}

// changedUser copies the parts that the source has changed into the stored user u, except for the password.
func (b *importing) changedUser(u, source iam.User, changed func(part int) bool) iam.User {
	if changed(userName) {
		u.Username = source.Username
	}

	b.takeAddress(&u, source, changed(userEmail), changed(userVerified))
	if changed(userProfile) {
		u.FirstName, u.LastName, u.DisplayName, u.Bio = source.FirstName, source.LastName, source.DisplayName, source.Bio
	}
	if changed(userExtension) {
		u.Profile = u.WithExtension(source.Profile)
	}
	if changed(userActive) {
		u.Active = source.Active
	}
	if changed(userSuper) {
		u.Superuser = source.Superuser
	}

	if changed(userRoles) {
		u.Roles = source.Roles
	} else {
		b.pending = nil // unknown roles were already reported when they first arrived
	}

	u.ExternalID = cmp.Or(source.ExternalID, u.ExternalID)
	u.CreatedAt = cmp.Or(source.CreatedAt, u.CreatedAt)
	u.LockedUntil = max(u.LockedUntil, source.LockedUntil)
	u.LastLogin = max(u.LastLogin, source.LastLogin)
	u.UpdatedAt = max(u.UpdatedAt, source.UpdatedAt)
	return u
}

// joinGroups gives a user the groups that the source names, if it has changed them.
func (b *importing) joinGroups(u *iam.User, old iam.User, row ImportedUser, was, marks []byte) {
	u.Groups = old.Groups
	if markAt(was, userGroupsDetail) == markAt(marks, userGroupsDetail) {
		return
	}
	var all bool
	if u.Groups, all = b.groupsNamed("groups", row.Groups); !all {
		marks[userGroupsDetail*markBytes] ^= 0xff // the group may be there when the row comes again
	}
}

// userParts are the fields behind the marks of partsOfUser.
var userParts = details[iam.User]{
	userName:      func(to, from *iam.User) { to.Username = from.Username },
	userEmail:     func(to, from *iam.User) { to.Email = from.Email },
	userProfile:   func(to, from *iam.User) { to.Profile = from.WithExtension(to.Profile) },
	userActive:    func(to, from *iam.User) { to.Active = from.Active },
	userVerified:  func(to, from *iam.User) { to.Verified = from.Verified },
	userSuper:     func(to, from *iam.User) { to.Superuser = from.Superuser },
	userRoles:     func(to, from *iam.User) { to.Roles = from.Roles },
	userPassword:  func(to, from *iam.User) { to.PasswordHash = from.PasswordHash },
	userRest:      func(to, from *iam.User) { to.LockedUntil = from.LockedUntil },
	userExtension: func(to, from *iam.User) { to.Profile = to.WithExtension(from.Profile) },
}

// withholdFromUser undoes what a refused row has added to u, and arranges that a valid row adds it. It returns the marks of the details.
func (b *importing) withholdFromUser(u *iam.User, old iam.User, row ImportedUser, p *columnGroups, marks []byte, rec *iam.Imported) []byte {
	if !b.narrows() {
		withholdMemberships(u, old, p, marks, rec)
		markVerifiedAddressBefore(*u, old, p, *rec)
		return marks
	}
	was, _ := b.known(iam.ImportUser, old.ID)
	wanted := *u
	*u = b.narrowedUser(old, wanted, row, was, rec)

	sent := len(p.marks)
	p.marks = userParts.marksAfterRefusal(&old, &wanted, u, was.Marks, p.marks)[:sent]
	if len(was.Marks) < sent && sameRow(old.Profile, u.Profile) { // see optionalChanged
		p.marks = p.marks[:userExtension*markBytes]
	}
	if iam.Unusable(old.PasswordHash) { // withoutNewCredentials has taken the password out of the row
		p.marks = withMarksOf(p.marks, was.Marks, userPassword)
	}
	p.forget(userRest) // so that the next valid row never counts as unchanged
	markVerifiedAddressBefore(*u, old, p, was)

	return withoutUnsetMarks(userDetails.marksAfterRefusal(&old, &wanted, u, was.Details, marks), userOutsiderDetail)
}

// markVerifiedAddressBefore records which verified address a refused row has removed. The address's digest takes the place of the verified
// flag's mark, until a row is valid or brings an address.
func markVerifiedAddressBefore(u, old iam.User, p *columnGroups, rec iam.Imported) {
	switch {
	case u.Email != "":
	case old.Email == "":
		p.marks = withMarksOf(p.marks, rec.Marks, userVerified)
	case old.Verified:
		mark := verifiedAddressMark(old.Email)
		copy(p.marks[userVerified*markBytes:], mark[:])
	}
}

// withholdMemberships undoes the roles, groups and later end times that a refused row has given. They count as changes
// at the row's next import.
func withholdMemberships(u *iam.User, old iam.User, p *columnGroups, details []byte, rec *iam.Imported) {
	if lacks(old.Roles, u.Roles) {
		p.forget(userRoles)
	}
	if lacks(old.Groups, u.Groups) && len(details) > 0 {
		details[userGroupsDetail*markBytes+1] ^= 0xff // joinGroups may have inverted the first byte
	}

	*u = u.WithoutMemberships(func(id iam.ID) bool { return !old.IsMember(id) })
	for _, was := range old.Memberships {
		if is, _ := u.RecordedTerms(was.ID); u.IsMember(was.ID) && iam.EndsLater(is.Until, was.Until) {
			*u = u.WithTerms(was)
			rec.Memberships = append(slices.DeleteFunc(rec.Memberships, func(t iam.MembershipTerms) bool { return t.ID == was.ID }), was)
		}
	}
}

// followExternalID corrects the merged user u: an external ID that was set here, as by SCIM, stays until the source
// changes its own.
func (b *importing) followExternalID(u *iam.User, old iam.User, theirs string, rec *iam.Imported) {
	if theirs == "" || b.m.Version.Predates(iam.OwnExternalIDsStay) {
		return
	}

	// Earlier releases left no mark. Most sources give the row's key, which can't have changed.
	mark := iam.MarkOfText(theirs)
	isUnmarked := len(rec.Marks) > 0 && len(rec.ExternalIDMark) == 0
	isUnchanged := isUnmarked || bytes.Equal(rec.ExternalIDMark, mark[:])

	if isUnchanged && old.ExternalID != "" && !old.Fed {
		u.ExternalID = old.ExternalID
	}
	if !b.takesRest { // the changes of a refused row come again
		rec.ExternalIDMark = mark[:]
	}
}
