package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The parts of a user.
const (
	userName = iota
	userEmail
	userProfile
	userActive
	userVerified
	userSuper
	userRoles
	userPassword
	userRest
	userExtension // only for users who have, or once had, an extension at the source
)

func partsOfUser(row ImportedUser) *columnGroups {
	u, p := &row.User, &columnGroups{marks: make([]byte, 0, (userRest+1)*markBytes), buf: make([]byte, 0, 256)}
	p.add(u.Username)
	p.add(u.Email)
	p.add(u.FirstName, u.LastName, u.DisplayName, u.Bio)
	p.add(strconv.FormatBool(u.Active))
	p.add(strconv.FormatBool(u.Verified))
	p.add(strconv.FormatBool(u.Superuser))
	p.add(row.Roles...)
	p.add(string(row.Hash))
	p.add(moments(u.LockedUntil, u.LastLogin, u.PasswordChangedAt, u.CreatedAt, u.UpdatedAt)...)
	return p
}

// WasDisabledAtSource tells whether a user's row was disabled at its last import.
func WasDisabledAtSource(rec iam.Imported) bool {
	return markAt(rec.Marks, userActive) == iam.MarkOfText(strconv.FormatBool(false))
}

func (b *importing) extendedPartsOfUser(row ImportedUser, rec iam.Imported) *columnGroups {
	p := partsOfUser(row)
	p.grow = true
	if row.User.Extended() || len(rec.Marks) > userExtension*markBytes {
		p.add(extensionText(row.User.Profile))
	}
	return p
}

// extensionText is what the mark of the part userExtension is made from.
func extensionText(profile iam.Profile) string {
	return string(store.Encode(iam.Profile{}.WithExtension(profile)))
}

// user imports a user. If a name is taken and last is false, it waits for a retry; see importWithRetry.
func (b *importing) user(row ImportedUser, last bool) (waits bool, err error) {
	sent := row
	refuseByRule := func(rule iam.Rule, field, reason string) (bool, error) {
		b.takeRestOfUser(sent)
		b.disableRefusedUser(row)
		b.refuseByRule(iam.ImportUser, row.User.ID, rule, field, reason)
		return false, nil
	}

	refuse := func(field, reason string) (bool, error) { return refuseByRule("", field, reason) }
	id := row.User.ID
	rec, known := b.known(iam.ImportUser, id)
	p := b.extendedPartsOfUser(row, rec)
	hasOutdatedPassword := b.dropOutdatedPassword(&row, p, rec)
	old, exists := b.tx.User(id)
	row.User.AwaitsFactor = row.User.AwaitsFactor || (row.LeavesFactor && !b.keepsImportedFactor(row, rec))
	row.User.Groups = groupStandIns(row.Groups)
	marks := marksOfUserDetails(&row.User)

	if b.takesRest && !b.narrows() {
		marks = b.withholdUserParts(row.User, old, p, marks, rec)
	}

	hasSameMarks := p.same(rec.Marks) && bytes.Equal(marks, rec.Details)
	switch {
	case exists && known && hasSameMarks && !hasOutdatedPassword && b.leavesUserAsIs(row, old, rec):
		b.markFieldsOfUnchangedRow(row.User.Profile, rec)
		b.done(iam.ImportUser, id, iam.ImportUnchanged)
		return false, nil
	case b.refusesFed(iam.ImportUser, id, old.Fed):
		return false, nil
	case known && !exists:
		return refuse("id", deletedHereReason)
	case (row.User.Superuser || old.Superuser) && !b.batch.Superusers:
		return refuse("is_superuser", "only a superuser or the operator may import superusers"+superuserAdvice)
	case b.whyOrganizationIsUnclear(row, rec) != "":
		return refuse("organization", b.whyOrganizationIsUnclear(row, rec))
	case b.hasPasskeyOfOtherUser(row):
		return refuseByRule(iam.RuleTaken, fieldFactors, "one of the passkeys belongs to another user in Keystone")
	}

	if _, taken := b.tx.ClientByClientID(id.String()); taken && !exists {
		// A token's subject must not be able to mean both a client and a user.
		return refuse("id", "this user's id is the same as the client_id of an existing client. They must differ, "+
			"or tokens for the two would have the same subject")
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
	b.followAccess(&u, old, row, p, &rec)

	if b.takesRest {
		marks = b.withholdFromUser(&u, old, row, p, marks, &rec)
	}

	b.keepInsideOrganization(&u, old, row, &rec)

	waits, refused, err := b.makeRoomForUser(&u, old, newOrganization, last)
	switch {
	case waits || err != nil:
		return waits, err
	case refused.Field != "":
		return refuseByRule(refused.Rule, refused.Field, refused.Message)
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

// makeRoomForUser checks a merged user against the other rows; see settleNames. If nothing refuses the user, it creates
// their new organization, which may be nil.
func (b *importing) makeRoomForUser(
	u *iam.User, old iam.User, newOrganization *iam.Organization, last bool,
) (waits bool, refused iam.FieldError, err error) {
	refuse := func(rule iam.Rule, field, reason string) (bool, iam.FieldError, error) {
		return false, iam.FieldError{Field: field, Message: reason, Rule: rule}, nil
	}

	if b.isProviderOfOthers(u.Ownership.Provider, *u) {
		return refuse("", "organization", "the user's identity provider belongs to another organization")
	}
	if other, taken := b.tx.UserByDirectoryNameIn(u.Organization, u.DirectoryName); taken && other.ID != u.ID {
		return refuse(iam.RuleTaken, "directory_name", "belongs to another user")
	}
	if waits, refused, err = b.settleNames(u, old, last); waits || err != nil || refused.Field != "" {
		return waits, refused, err
	}

	if !old.ID.IsZero() && keepAnAdmin(b.tx, b.m, old, *u) != nil {
		return refuse("", "is_active", "the row would leave Keystone without a permanent administrator. "+
			"First create another administrator whose account does not expire")
	}

	if newOrganization != nil {
		if err := b.createOrganization(*newOrganization); err != nil {
			return refuse("", "organization", "can't be created: "+refusalText(err))
		}
	}
	return false, iam.FieldError{}, nil
}

// leavesUserAsIs tells whether a row whose parts have not changed also has nothing else to give to the stored user.
func (b *importing) leavesUserAsIs(row ImportedUser, old iam.User, rec iam.Imported) bool {
	if !b.sameBelongings(row, rec) || !b.sameNamedFields(&row, rec) || !b.sameAccess(row, rec) {
		return false
	}

	if !slices.Equal(row.DisabledBy, rec.DisabledBy) || row.movesSince(rec) || row.Administers != rec.Administers {
		return false
	}

	if b.outlivesSource(old, row, rec) || b.owesPasswordDate(old, row, rec) || b.ownershipAfter(old, row) != old.Ownership {
		return false
	}

	return !b.replacesUnusableHash(old.PasswordHash, row.User.PasswordHash) || b.revivesPassword(old, row.User, false, rec)
}

func (b *importing) sameBelongings(row ImportedUser, rec iam.Imported) bool {
	return sameApps(rec, row) && sameLinks(rec, row) && len(row.Factors)+len(rec.Factors) == 0 &&
		slices.Equal(b.termsAtSource(row), rec.Memberships) && b.samePosix(row.User.ID, row.Posix) && slices.Equal(sshKeyIDs(row.SSHKeys), rec.SSHKeys)
}

// UnusableHashNote is the note on a user who has no usable password after the import.
const UnusableHashNote = "Keystone can't check passwords against this hash: the user needs a new password"

// takeBelongings writes what is stored beside a user, and returns the outcome of the whole row. The user's audit
// entries come last, because the links decide whether an enabled user can sign in.
func (b *importing) takeBelongings(old, u iam.User, row ImportedUser, rec *iam.Imported, outcome string) string {
	b.isNewcomer = old.ID.IsZero()
	b.noteMove(old, u)

	if !row.Posix.IsZero() {
		outcome = b.takePosix(posixOwnerOfUser(u), row.Posix, outcome)
	}

	apps := b.apps(row, rec)
	factors := b.factors(row, rec)
	links := b.links(u, row, rec)
	b.followHeldMailReset(u, row.MailResetHeld, rec)
	if b.owesLinkMark(row) {
		rememberLinks(b.tx, u.ID)
	}

	keys := b.sshKeys(row, rec)
	office := b.followAdministration(old, u, row, rec)
	if (apps || factors || links || keys || office) && outcome == iam.ImportUnchanged {
		outcome = iam.ImportUpdated
	}
	if iam.Unusable(u.PasswordHash) && outcome != iam.ImportUnchanged && !(row.TellsLinks && len(b.tx.LinksOf(u.ID)) > 0) {
		b.note("password_hash", UnusableHashNote)
	}

	b.auditUser(old, u)
	return outcome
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

// optionalChanged reports whether the source has changed the last part, which only some rows have. If no earlier import
// has marked that part, a value that was set here stays.
func (p *columnGroups) optionalChanged(part int, was []byte, setHere bool) bool {
	from := part * markBytes
	switch {
	case len(p.marks) <= from:
		return false
	case len(was) <= from:
		return !setHere
	}
	return !bytes.Equal(was[from:], p.marks[from:])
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

// firstPassword clears a new user's password history, and dates the password if the source has not.
func (b *importing) firstPassword(u *iam.User, rec *iam.Imported) {
	u.PreviousHashes = nil
	if u.PasswordChangedAt == 0 {
		u.PasswordChangedAt, rec.PasswordSet = b.m.At, b.m.At
	}
}

// password chooses between the source's password and the local one. The local one stays if it is newer, or if the source's is unchanged: the
// hashes may differ only because a login has rehashed the password.
func (b *importing) password(u *iam.User, source, old iam.User, changed bool, rec *iam.Imported) {
	theirs, when := source.PasswordHash, source.PasswordChangedAt
	if b.replacesUnusableHash(old.PasswordHash, theirs) {
		if b.revivesPassword(old, source, changed, *rec) {
			b.note("password_hash", "the password was not imported, because it was removed in Keystone")
			return
		}

		u.PasswordHash = theirs
		if rec.NoPassword ||
			(old.PasswordHash == iam.WithheldHash && !b.m.Version.Predates(iam.PasswordDatesMayLapse)) {
			u.PasswordChangedAt = max(u.PasswordChangedAt, when)
		}
		return
	}

	if !changed || theirs == old.PasswordHash {
		return
	}

	newer := old.PasswordChangedAt > when
	if when == 0 {
		newer, when = old.PasswordChangedAt != rec.PasswordSet, b.m.At
	}

	switch {
	case newer && source.PasswordChangedAt == 0 && rec.PasswordDate != 0 && old.PasswordChangedAt == rec.PasswordDate:
		b.note("password_hash", passwordMayBeOld)
	case newer:
		b.note("password_hash", "the password was not imported, because the user has a newer password in Keystone")
	case iam.Unusable(theirs):
		b.note("password_hash", "the user keeps their current password, "+
			"because the source has no password in a hash format that Keystone supports")
	default:
		u.PasswordChangedAt = when
		if rec.PasswordSet != 0 {
			rec.PasswordSet = when
		}
		u.PasswordHash = theirs
	}
}

// revivesPassword tells whether the source's password is from before the user's password was removed here. changed says that the source
// has another hash than at the last import.
func (b *importing) revivesPassword(here, source iam.User, changed bool, rec iam.Imported) bool {
	if here.PasswordHash != iam.UnusableHash || b.m.Version.Predates(iam.ImportsFollowAccess) {
		return false
	}
	if rec.NoPassword && here.PasswordChangedAt <= cmp.Or(source.PasswordChangedAt, rec.PasswordSet) && here.Hold == rec.Hold {
		return false // the source has removed the password itself, and has a new one now
	}
	if removed := b.tx.RuleMarks(here.ID).PasswordRemovedAt; removed != 0 {
		return !changed || source.PasswordChangedAt <= removed
	}

	// Earlier releases left no mark. They dated each removal, except that of an offboarded user, who has a hold.
	return !changed && (here.PasswordChangedAt > max(source.PasswordChangedAt, rec.PasswordSet) || here.Hold != "")
}

// replacesUnusableHash tells whether the source's hash should replace an unusable local one. The same hash may have
// been sent before its format was supported.
func (b *importing) replacesUnusableHash(here, theirs string) bool {
	return iam.Unusable(here) && theirs != here && theirs != iam.UnusableHash &&
		!b.m.Version.Predates(iam.UnusableHashesGiveWay)
}

// putUser writes a changed user, with the audit entries.
func (b *importing) putUser(old, u iam.User) (outcome string) {
	outcome = b.writeUser(old, u, true)
	b.auditUser(old, u)

	return outcome
}

// writeUser writes the user, and revokes the access that they have lost.
func (b *importing) writeUser(old, u iam.User, exists bool) (outcome string) {
	if !exists {
		changeUser(b.tx, b.m, iam.User{}, u, byImport)
		return iam.ImportCreated
	}
	if u.Version = old.Version; sameRow(old, u) {
		return iam.ImportUnchanged
	}

	why := byImport
	if u.PasswordChangedAt > old.PasswordChangedAt {
		why.signsOutAs = &b.m
	}
	if why.signsOutAs != nil || demoted(b.m, old, u) || holdsLess(old, u) || changesMailbox(old, u) {
		b.noteRevocation()
	}

	followImportBeforeWrite(b.tx, b.m, old, u, why)
	if u.PasswordHash != old.PasswordHash {
		b.tx.DeleteTicket(iam.ResetPassword, u.ID)
		b.tx.DeleteTicket(iam.SetupLink, u.ID)
	}

	changeUser(b.tx, b.m, old, u, why)
	return iam.ImportUpdated
}

// session imports a refresh token of the other system. A token that was used or ended here does not come back.
func (b *importing) session(s iam.LegacySession) {
	p := &columnGroups{}
	p.add(s.UserID.String(), s.TokenHash)
	p.add(moments(s.IssuedAt, s.ExpiresAt)...)
	rec, known := b.known(iam.ImportSession, s.ID)
	_, exists := b.tx.LegacySession(s.ID)
	switch {
	case known && (!exists || p.same(rec.Marks)):
		b.done(iam.ImportSession, s.ID, iam.ImportUnchanged)
		return
	case s.ExpiresAt <= b.m.At:
		b.refuse(iam.ImportSession, s.ID, "expires_at", "it has expired")
		return
	case issuedBeforeRevocation(b.tx, s):
		b.refuse(iam.ImportSession, s.ID, "issued_at", "this session is no longer valid, "+
			"because all of the user's tokens have since been revoked in Keystone")
		return
	}

	if _, err := usableUser(b.tx, b.m, s.UserID); err != nil {
		b.refuse(iam.ImportSession, s.ID, "user_id", "the session's user does not exist in Keystone, or can't sign in")
		return
	}

	outcome := iam.ImportCreated
	if exists {
		outcome = iam.ImportUpdated
	}

	s.Index = b.m.Index

	b.tx.PutLegacySession(s)
	b.remember(iam.Imported{Kind: iam.ImportSession, ID: s.ID, Marks: p.marks, Expires: s.ExpiresAt})
	b.done(iam.ImportSession, s.ID, outcome)
}
