package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// user imports a user. If a name is taken and last is false, it waits for a retry; see importWithRetry.
func (b *importing) user(row ImportedUser, last bool) (waits bool, err error) {
	sent, id := row, row.User.ID
	stored, known := b.known(iam.ImportUser, id)
	if b.keepsOldMarks(stored) {
		return b.userBefore(row, last)
	}

	old, exists := b.tx.User(id)
	m := b.compareUser(row, old, stored)
	rec := &m.rec
	b.learnLists(&row, m)

	hasOutdatedPassword := b.dropOutdatedPassword(&row, m.was) && m.changed.has(goName.PasswordHash)
	if hasOutdatedPassword {
		rec.SetMark(goName.PasswordHash, m.was.Mark(goName.PasswordHash))
		m.changed = iam.Without(m.changed, []string{goName.PasswordHash})
		b.note("password_hash", passwordMayBeOld)
	}

	row.User.AwaitsFactor = row.User.AwaitsFactor || (row.LeavesFactor && !b.keepsImportedFactor(row, *rec))

	switch {
	case exists && known && len(m.changed) == 0 && !hasOutdatedPassword && b.leavesUserAsIs(row, old, *rec):
		b.leaveUnchanged(stored, *rec)
		return false, nil
	case b.refusesUser(sent, old, *rec):
		return false, nil
	}

	rec.Kind, rec.ID = iam.ImportUser, id
	u := b.mergedUser(row, old, m)
	lists := b.followLists(&u, old, &row, m)
	b.takeMemberships(&u, old, row, rec)
	u.Hold, u.Active = b.followHold(old.Hold, holdAfterImport(old.Hold, row.User, u.Hold), u.Active, rec)
	newOrganization := b.chooseOrganization(&u, old, row, rec)
	settleUser(b.tx, b.m, old, &u)
	b.followAccess(&u, old, row, m.changed.has(goName.LockedUntil), b.reviewsDefaultRole(old, m), rec)

	if b.takesRest {
		b.narrowUser(&u, old, row, m)
	}

	b.keepInsideOrganization(&u, old, row, rec)
	b.recordLists(lists, &old, &u, rec)

	waits, refused, err := b.makeRoomForUser(&u, old, newOrganization, last)
	switch {
	case waits || err != nil:
		return waits, err
	case refused.Field != "":
		b.refuseUser(sent, refused)
		return false, nil
	}

	b.followSuspension(&u, row, rec)
	outcome := b.writeUser(old, u, exists)
	b.endWithdrawnAccess(old, u, row, m.was)
	b.endLoginsOfReplacedPassword(old, row, m.was)
	outcome = b.takeBelongings(old, u, row, rec, outcome)
	if !b.takesRest || len(row.DisabledBy) > 0 { // a refused row enables nobody
		rec.DisabledBy = row.DisabledBy
	}

	b.recordPasswordDate(u, row, m.was, rec)
	b.remember(*rec)
	b.done(iam.ImportUser, id, outcome)
	return false, nil
}

// refusesUser refuses a row that can't be imported, whatever the merge would give. old is zero for a new user.
func (b *importing) refusesUser(row ImportedUser, old iam.User, rec iam.Imported) bool {
	refuse := func(rule iam.Rule, field, reason string) bool {
		b.refuseUser(row, iam.FieldError{Field: field, Message: reason, Rule: rule})
		return true
	}

	switch {
	case b.refusesFed(iam.ImportUser, row.User.ID, old.Fed):
		return true
	case rec.Source != "" && old.ID.IsZero():
		return refuse("", "id", deletedHereReason)
	case !old.ID.IsZero() && old.Robot != row.User.Robot:
		return refuse("", "is_robot", "can't change: a person never becomes a robot, and a robot never a person")
	case (row.User.Superuser || old.Superuser) && !b.batch.Superusers:
		return refuse("", "is_superuser", "only a superuser or the operator may import superusers"+superuserAdvice)
	case b.whyOrganizationIsUnclear(row, rec) != "":
		return refuse("", "organization", b.whyOrganizationIsUnclear(row, rec))
	case b.hasPasskeyOfOtherUser(row):
		return refuse(iam.RuleTaken, fieldFactors, "one of the passkeys belongs to another user in Keystone")
	}

	if _, taken := b.tx.ClientByClientID(row.User.ID.String()); taken && old.ID.IsZero() {
		// A token's subject must not be able to mean both a client and a user.
		return refuse("", "id", "this user's id is the same as the client_id of an existing client. They must differ, "+
			"or tokens for the two would have the same subject")
	}
	return false
}

// refuseUser refuses a row, which still takes access away.
func (b *importing) refuseUser(row ImportedUser, why iam.FieldError) {
	b.takeRestOfUser(row)
	b.disableRefusedUser(row)
	b.refuseByRule(iam.ImportUser, row.User.ID, why.Rule, why.Field, why.Message)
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

// leavesUserAsIs tells whether a row whose fields have not changed also has nothing else to give to the stored user.
func (b *importing) leavesUserAsIs(row ImportedUser, old iam.User, rec iam.Imported) bool {
	if !b.sameBelongings(row, rec) || !b.sameAccess(row, rec) {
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
	lacksPassword := iam.Unusable(u.PasswordHash) && !u.Robot
	if lacksPassword && outcome != iam.ImportUnchanged && !(row.TellsLinks && len(b.tx.LinksOf(u.ID)) > 0) {
		b.note("password_hash", UnusableHashNote)
	}

	b.auditUser(old, u)
	return outcome
}

// firstPassword dates a new user's password if the source has not.
func (b *importing) firstPassword(u *iam.User, rec *iam.Imported) {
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

	why, m := byImport, b.sparingKeysOfUser(old, u)
	if u.PasswordChangedAt > old.PasswordChangedAt {
		why.signsOutAs = &m
	}
	if why.signsOutAs != nil || demoted(b.m, old, u) || holdsLess(old, u) || changesMailbox(old, u) {
		b.noteRevocation()
	}

	followImportBeforeWrite(b.tx, b.m, old, u, why)
	if u.PasswordHash != old.PasswordHash {
		b.tx.DeleteTicket(iam.ResetPassword, u.ID)
		b.tx.DeleteTicket(iam.SetupLink, u.ID)
	}

	changeUser(b.tx, m, old, u, why)
	if !u.Active {
		b.pauseSparedKeys(m, u.ID)
	}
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
