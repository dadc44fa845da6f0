package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file converts the marks of records from before iam.SixImportRules. Most are digests of several fields, which only
// a row with the same values can tell apart.

func hasOldMarks(rec iam.Imported) bool { return len(rec.Fields) == 0 }

// oldLayout has the fields behind each of the old marks.
type oldLayout [][]string

var (
	oldUserParts = oldLayout{
		userName:     {"Username"},
		userEmail:    {"Email"},
		userActive:   {"Active"},
		userVerified: {"Verified"},
		userSuper:    {"Superuser"},
		userRoles:    {"Roles"},
		userPassword: {"PasswordHash"},
		userRest:     {"LockedUntil", timesField},
	}
	oldUserDetails = oldLayout{
		{"PreviousHashes"},
		{"MustConfirm", "ConfirmedApart"},
		{"DirectoryName"},
		{"OwningDirectory"},
		{"Hold"},
		{"Groups"},
		{"MustChangePassword"},
		{"ExpiresAt"},
		{"Outsider"},
	}
)

// convert gives rec a mark for each field. was are its old marks, row are those of the row that has arrived, and empty
// are those of a row without values. now has the row's new marks.
func (l oldLayout) convert(rec, now *iam.Imported, was, row, empty []byte) {
	for part, fields := range l {
		for _, field := range fields {
			rec.SetMark(field, convertedMark(markAt(was, part), markAt(row, part), markAt(empty, part), now.Mark(field)))
		}
	}
}

// convertedMark keeps a mark that it can't explain. For a single text, that is the right mark. Otherwise no value has
// it, so all fields of the part are taken once more, as they used to be.
func convertedMark(was, row, empty, now iam.Mark) iam.Mark {
	switch was {
	case row:
		return now
	case empty:
		return iam.NoValue
	}
	return was
}

func (l oldLayout) partOf(field string) int {
	return slices.IndexFunc(l, func(fields []string) bool { return slices.Contains(fields, field) })
}

func (l oldLayout) mark(rec iam.Imported, field string, empty []byte) iam.Mark {
	if !hasOldMarks(rec) {
		return rec.Mark(field)
	}

	part := l.partOf(field)
	if mark := markAt(rec.Marks, part); mark != markAt(empty, part) {
		return mark
	}
	return iam.NoValue
}

func (l oldLayout) setMark(rec *iam.Imported, field string, mark iam.Mark, empty []byte) {
	if !hasOldMarks(*rec) {
		rec.SetMark(field, mark)
		return
	}

	part := l.partOf(field)
	if mark == iam.NoValue {
		mark = markAt(empty, part)
	}
	rec.Marks = withMarksOf(rec.Marks, append(make([]byte, part*markBytes), mark[:]...), part)
}

var emptyUserParts = partsOfUser(ImportedUser{}).marks

// userMark is [iam.Imported.Mark] for a user's record of any age. The field must be a text or a flag of oldUserParts.
func userMark(rec iam.Imported, field string) iam.Mark {
	return oldUserParts.mark(rec, field, emptyUserParts)
}

// setUserMark is the counterpart of userMark. It can give each field of oldUserParts the zero mark.
func setUserMark(rec *iam.Imported, field string, mark iam.Mark) {
	oldUserParts.setMark(rec, field, mark, emptyUserParts)
}

// markDemandForPassword records that the source demands a new password, and tells whether that is news.
func markDemandForPassword(rec *iam.Imported, source *iam.User) (isNews bool) {
	if !hasOldMarks(*rec) {
		return updateMark(rec, "MustChangePassword", markOfFlag(true))
	}

	was := rec.Details
	rec.Details = withMarksOf(was, marksOfUserDetails(source), userMustChangeDetail)
	return markAt(was, userMustChangeDetail) != markAt(rec.Details, userMustChangeDetail)
}

// convertedUserRecord returns a record with one mark for each field, by which the row has the changes that it had by
// the old marks. here is the stored user.
func convertedUserRecord(old iam.Imported, source userSource, row ImportedUser, here iam.Profile) iam.Imported {
	if !hasOldMarks(old) || len(old.Marks) == 0 {
		return old
	}

	var now iam.Imported
	markUser(&now, importedUserFields, row)

	rec, parts := old, partsOfUser(row).marks
	rec.Marks, rec.Details, rec.FieldMarks, rec.ExternalIDMark = nil, nil, nil, nil
	oldUserParts.convert(&rec, &now, old.Marks, parts, emptyUserParts)

	row.User.Groups = standIns(iam.ImportGroup, row.Groups)
	oldUserDetails.convert(&rec, &now, old.Details, marksOfUserDetails(&row.User), nil)

	// An external ID that changed alone was not noticed. Without a mark, it is the row's key, which can't have changed.
	rec.SetMark("ExternalID", now.Mark("ExternalID"))
	if len(old.ExternalIDMark) > 0 && (row.User.ExternalID == "" || !bytes.HasPrefix(old.Marks, parts)) {
		rec.SetMark("ExternalID", markAt(old.ExternalIDMark, 0))
	}

	convertPartsOfProfile(&rec, old, source, row.User, here)
	convertNamedFields(&rec, old, source)
	return rec
}

// convertPartsOfProfile converts the mark of the four texts, and that of the extension.
func convertPartsOfProfile(rec *iam.Imported, old iam.Imported, source userSource, theirs iam.User, here iam.Profile) {
	if source.isPartial && len(old.FieldMarks) > 0 {
		rec.SetMark("PhoneVerified", markOfFlag(theirs.PhoneVerified))
		return
	}

	marksOfParts := func(p iam.Profile) []byte {
		parts := partsOfUser(ImportedUser{User: iam.User{Profile: p}})
		parts.add(extensionText(p))
		return parts.marks
	}

	// A file's row has the stored values of the fields that the file lacks. At the first import, they were empty.
	own, _ := iam.Profile{}.WithValuesOf(source.profileFields, theirs.Profile)
	completed, alone, empty := marksOfParts(theirs.Profile), marksOfParts(own), marksOfParts(iam.Profile{})

	for _, f := range source.fields(theirs.Profile, here) {
		part := userExtension
		if iam.IsProfileText(f.Name) {
			part = userProfile
		} else if !slices.Contains([]string{"phone", "phone_verified", "locale", "attributes"}, f.Name) {
			continue
		}

		if part == userExtension && (len(old.Marks) <= part*markBytes || len(old.FieldMarks) > 0 || source.isMapped) {
			continue
		}

		was, row := markAt(old.Marks, part), markAt(completed, part)
		if source.isPartial && was == markAt(alone, part) {
			row = was
		}

		// A file does not lift a restricted shell that may have been set here.
		mayBeOwnShell := source.isPartial && f.Go == shellField && was != row && was != markAt(marksOfParts(here), part)
		if !mayBeOwnShell {
			rec.SetMark(f.Go, convertedMark(was, row, markAt(empty, part), markOfField(f, &iam.User{}, &theirs)))
		}
	}
}

// convertNamedFields keeps the marks that single fields of the profile had already. Only files kept those of the texts
// up to date.
func convertNamedFields(rec *iam.Imported, old iam.Imported, source userSource) {
	names := map[iam.Mark]*iam.Field[iam.User]{}
	for _, f := range importedUserFields {
		if len(old.FieldMarks) > 0 && (iam.IsProfileText(f.Name) || iam.IsProfileField(f.Name)) {
			names[iam.MarkOfText(f.Name)] = f
		}
	}

	for entry := range slices.Chunk(old.FieldMarks, fieldMarkBytes) {
		switch f, mark := names[markAt(entry, 0)], markAt(entry, 1); {
		case f == nil && mark != iam.NoValue:
			rec.FieldMarks = append(rec.FieldMarks, entry...)
		case f != nil && (source.isPartial || iam.IsProfileField(f.Name)):
			rec.SetMark(f.Go, mark)
		}
	}
}
