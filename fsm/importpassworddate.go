package fsm

import "github.com/keystone-auth/keystone/internal/iam"

// rulePasswordDatesMayLapse: a source that stops dating its passwords, for a while or for good, can still replace those that it has brought.
const rulePasswordDatesMayLapse versionRule = 8

const passwordMayBeOld = "the password was not imported, because it may be an old one. If it is current, set password_changed_at in the source"

// lostDateEarlier tells whether the password lost its date under a release that recorded no dates.
func (b *importing) lostDateEarlier(row ImportedUser, rec iam.Imported) bool {
	return b.m.Has(rulePasswordDatesMayLapse) && row.User.PasswordChangedAt == 0 && rec.PasswordDate == 0 && rec.PasswordSet == 0
}

// owesPasswordDate tells whether the user's password came with a date from the source, and the record does not say so yet.
func (b *importing) owesPasswordDate(u iam.User, row ImportedUser, rec iam.Imported) bool {
	date := row.User.PasswordChangedAt
	if b.lostDateEarlier(row, rec) && u.PasswordHash == row.User.PasswordHash && !iam.Unusable(u.PasswordHash) {
		date = u.PasswordChangedAt
	}
	return b.m.Has(rulePasswordDatesMayLapse) && date != 0 && date == u.PasswordChangedAt && date != rec.PasswordDate
}

// followsUndatedPassword tells whether a row without a date may replace a dated password. An older copy, in which the date was still
// empty, must not bring an old password back.
func (b *importing) followsUndatedPassword(u *iam.User, row ImportedUser, rec iam.Imported) bool {
	isLaterRow := row.User.UpdatedAt > rec.PasswordDate
	isUndatedRemoval := row.User.UpdatedAt == 0 && row.hasNoPassword()
	hasGoneBack := row.User.UpdatedAt != 0 && row.User.UpdatedAt < min(u.UpdatedAt, rec.PasswordDate)
	return row.User.PasswordChangedAt == 0 && !hasGoneBack && (b.batch.UndatedPasswords || isLaterRow || isUndatedRemoval)
}

// predatesUndatedPassword tells whether the row comes from an older copy than the password that has lost its date. Many applications
// leave updated_at empty until a row's first change.
func (b *importing) predatesUndatedPassword(row ImportedUser, rec iam.Imported) bool {
	hasNoDates := b.batch.UndatedPasswords && row.User.UpdatedAt == 0
	isOlderRow := rec.UndatedRowTime != 0 && row.User.UpdatedAt < rec.UndatedRowTime
	return isOlderRow && !hasNoDates && row.User.PasswordChangedAt < rec.UndatedRowTime
}

// dropOutdatedPassword keeps a row of an older copy from changing the password, or what is recorded about it.
func (b *importing) dropOutdatedPassword(row *ImportedUser, p *columnGroups, rec iam.Imported) (differed bool) {
	if !b.predatesUndatedPassword(*row, rec) {
		return false
	}
	differed = p.changed(rec.Marks, userPassword)
	p.marks = withMarksOf(p.marks, rec.Marks, userPassword)
	row.User.PasswordHash = iam.UnusableHash
	row.User.PasswordChangedAt = 0
	row.Hash = untoldDigest[:]
	if rec.NoPassword {
		row.Hash = noPasswordDigest[:]
	}
	return differed
}

// alignPasswordDate makes the date of an imported password comparable with a row that has lost its date, or got it back.
func (b *importing) alignPasswordDate(u *iam.User, row ImportedUser, rec *iam.Imported) {
	date := row.User.PasswordChangedAt
	staysRemoved := rec.NoPassword && row.hasNoPassword()
	hasChangedUndated := u.PasswordChangedAt == rec.PasswordSet && (rec.PasswordSet != rec.PasswordDate || staysRemoved)
	switch {
	case rec.PasswordDate == 0:
	case u.PasswordChangedAt == rec.PasswordDate && b.followsUndatedPassword(u, row, *rec):
		rec.PasswordSet = rec.PasswordDate
	case hasChangedUndated && date >= rec.PasswordDate && !b.takesRest:
		u.PasswordChangedAt = date
		rec.PasswordSet = 0
	}
}

// recordPasswordDate ends a merge. If only the missing date could tell whether the row's password or the local one is newer, the row's stays new.
func (b *importing) recordPasswordDate(u iam.User, row ImportedUser, was iam.Imported, rec *iam.Imported) {
	if b.owesPasswordDate(u, row, *rec) {
		rec.PasswordDate = u.PasswordChangedAt
	}
	hasLostDate := row.User.PasswordChangedAt == 0 && rec.PasswordDate != 0
	switch {
	case hasLostDate && rec.PasswordSet != 0:
		rec.UndatedRowTime = max(rec.UndatedRowTime, min(row.User.UpdatedAt, b.m.At)) // a future time must not hold changes back
	case rec.UndatedRowTime != 0 && rec.PasswordDate > was.PasswordDate:
		rec.UndatedRowTime = 0
		rec.PasswordSet = 0
	}
	wasWithheld := b.lostDateEarlier(row, *rec) && len(was.Marks) > 0 && u.PasswordHash != row.User.PasswordHash && !iam.Unusable(u.PasswordHash)
	if (hasLostDate || wasWithheld) && u.PasswordChangedAt != rec.PasswordSet && (row.hasNoPassword() || !iam.Unusable(row.User.PasswordHash)) {
		rec.NoPassword = rec.NoPassword && (was.NoPassword || iam.Unusable(u.PasswordHash))
		rec.Marks = withMarksOf(rec.Marks, was.Marks, userPassword)
	}
}
