package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file has the merge of profiles until iam.SixImportRules; see migrationimportpeople.go.

// maxFieldMarks is twice what a source can name at once. Beyond it, the oldest fields are forgotten.
const maxFieldMarks = 512

func (m fieldMarks) knowsField(name string) bool {
	_, found := m.placeOfValue(name)

	return found
}

// isUnchanged tells whether the source had the same value the last time that it named the field.
func (m fieldMarks) isUnchanged(name string, source iam.Profile) bool {
	place, found := m.placeOfValue(name)

	return found && markAt(m, place) == iam.MarkOfText(source.Field(name))
}

// withValues returns the marks with the source's values of some fields.
func (m fieldMarks) withValues(names []string, source iam.Profile) fieldMarks {
	m = slices.Clone(m)
	for _, name := range names {
		nameMark := iam.MarkOfText(name)
		valueMark := iam.MarkOfText(source.Field(name))

		if place, found := m.placeOfValue(name); found {
			copy(m[place*markBytes:], valueMark[:])
		} else {
			m = append(append(m, nameMark[:]...), valueMark[:]...)
		}
	}

	return m[max(0, len(m)-maxFieldMarks*fieldMarkBytes):]
}

// postponeFields makes the values of some fields count as changed when they come again, because they were not stored.
func (m fieldMarks) postponeFields(names []string) {
	for _, name := range names {
		if place, found := m.placeOfValue(name); found {
			clear(m[place*markBytes:][:markBytes])
		}
	}
}

// An export has a user's whole extension, and one mark stands for it. A mapping names single fields of the extension.
// Each of them has its own mark, so that a value that was set here stays until the source changes that same field.

// namedFields is what a row says about single fields of the extension. It is zero if the row has the whole extension.
type namedFields struct {
	areSeparate bool
	names       []string
	marks       fieldMarks // what the record has after this row
}

func (b *importing) namedFieldsOf(row *ImportedUser, storedMarks fieldMarks) namedFields {
	if names := b.batch.ProfileFields; len(names) > 0 {
		return namedFields{areSeparate: true, names: names, marks: storedMarks.withValues(names, row.User.Profile)}
	}

	// An earlier importer does not know these fields, so its silence must not erase what a mapping has filled.
	isSilent := !row.TellsExtension && !row.User.Extended()
	if b.batch.NamesFields || (isSilent && len(storedMarks) > 0) {
		return namedFields{areSeparate: true, marks: storedMarks}
	}

	return namedFields{}
}

func (b *importing) sameNamedFields(row *ImportedUser, rec iam.Imported) bool {
	if b.hasPartialFields() {
		return !b.hasFirstValue(row.User.Profile, rec)
	}

	return bytes.Equal(b.namedFieldsOf(row, rec.FieldMarks).marks, rec.FieldMarks)
}

// takeNamedFields gives u the stored extension with the fields that the source has changed, and records their marks.
func (b *importing) takeNamedFields(u *iam.User, stored iam.Profile, row *ImportedUser, rec *iam.Imported) {
	storedMarks := fieldMarks(rec.FieldMarks)
	fields := b.namedFieldsOf(row, storedMarks)
	rec.FieldMarks = fields.marks
	if !fields.areSeparate {
		return
	}

	var changed, leftOut []string
	for _, name := range fields.names {
		if !storedMarks.isUnchanged(name, row.User.Profile) {
			changed = append(changed, name)
		}
	}

	if len(changed) > 0 {
		stored, leftOut = stored.WithFields(changed, row.User.Profile)
	}

	u.Profile = u.WithExtension(stored)
	b.noteAttributesWithoutRoom(leftOut)

	fields.marks.postponeFields(leftOut)
	if b.takesRest { // a refused row only takes values away
		fields.marks.postponeFields(changed)
	}
}

func (b *importing) noteAttributesWithoutRoom(names []string) {
	for _, name := range names {
		b.note(name, "was left out, because the user's other attributes leave no room for it")
	}
}

// A partial source, such as a CSV file, sends a whole profile, which is merged as two parts: the texts and the
// extension. Each field that the source has also gets its own mark. Otherwise a change of one field would undo the
// edits that were made here to the other fields of its part.

func (b *importing) hasPartialFields() bool {
	return len(b.batch.PartialFields) > 0
}

// followPartialFields corrects the merged user u: a field that the source has changed gets the source's value, and an
// unchanged field keeps the stored one. A first value counts as a change. Any other field without marks stays as it was
// merged.
func (b *importing) followPartialFields(u *iam.User, stored, source iam.Profile, rec *iam.Imported) {
	earlier := fieldMarks(rec.FieldMarks)

	var kept, taken []string
	for _, name := range b.batch.PartialFields {
		isTaken := earlier.knowsField(name) || isFirstValue(name, source, *rec)
		isReplaced := isTaken || u.Field(name) != stored.Field(name)

		switch {
		case earlier.isUnchanged(name, source):
			kept = append(kept, name)
		case isReplaced && mayLiftOwnShell(name, stored, source, *rec):
			kept = append(kept, name)
			b.note(name, "was kept, because it may have been set in Keystone. To remove it, set an empty value for the user's attribute "+iam.ShellAttribute)
		case isTaken:
			taken = append(taken, name)
		}
	}

	profile, lost := u.WithValuesOf(kept, stored)
	profile, leftOut := profile.WithValuesOf(taken, source)
	u.Profile = profile
	b.noteAttributesWithoutRoom(slices.Concat(lost, leftOut))

	// A refused row only takes values away. Its changes come again, and its new fields are then still new.
	marks := slices.Clone(earlier)
	if b.takesRest {
		marks.postponeFields(taken)
	} else {
		marks = earlier.withValues(b.batch.PartialFields, source)
		marks.postponeFields(leftOut)
	}

	rec.FieldMarks = marks
}

// isFirstValue tells whether the source has a value for a field that it is known not to have had before.
func isFirstValue(name string, source iam.Profile, rec iam.Imported) bool {
	if source.Field(name) == "" {
		return false
	}

	if marks := fieldMarks(rec.FieldMarks); len(marks) > 0 {
		return !marks.knowsField(name)
	}

	return iam.IsProfileField(name) && !hadExtension(rec)
}

// hasFirstValue tells whether a row has a first value. The marks of its parts can miss one, because they also cover the
// stored values that earlier rows were completed with.
func (b *importing) hasFirstValue(source iam.Profile, rec iam.Imported) bool {
	return slices.ContainsFunc(b.batch.PartialFields, func(name string) bool { return isFirstValue(name, source, rec) })
}

// mayLiftOwnShell tells whether the field would loosen a restricted shell that the source is not known to have had.
// A file names the field for everybody once one row has it, and that must not lift a restriction that was set here.
func mayLiftOwnShell(name string, stored, source iam.Profile, rec iam.Imported) bool {
	if name != iam.AttributePrefix+iam.ShellAttribute || !iam.LoosensShell(stored.Field(name), source.Field(name)) {
		return false
	}

	if marks := fieldMarks(rec.FieldMarks); len(marks) > 0 {
		return !marks.knowsField(name)
	}

	// Before command version 10, only the whole extension had a mark. If that mark still fits, nothing was edited here.
	return markAt(rec.Marks, userExtension) != iam.MarkOfText(extensionText(stored))
}

// markFieldsOfUnchangedRow records the fields that have no marks yet, such as after an import before command version 10.
func (b *importing) markFieldsOfUnchangedRow(source iam.Profile, rec iam.Imported) {
	if !b.hasPartialFields() || b.takesRest {
		return
	}

	marks := fieldMarks(rec.FieldMarks)
	if unknown := slices.DeleteFunc(slices.Clone(b.batch.PartialFields), marks.knowsField); len(unknown) > 0 {
		rec.FieldMarks = marks.withValues(unknown, source)
		b.remember(rec)
	}
}

// extendBesideLocale takes the first phone number, locale or attributes that a source has for a user who has only a locale here.
func (b *importing) extendBesideLocale(u *iam.User, source iam.User, marks []byte) {
	rest := u.Profile
	rest.Locale = ""
	if len(marks) > userExtension*markBytes || rest.Extended() {
		return
	}
	source.Locale = cmp.Or(source.Locale, u.Locale)
	u.Profile = u.WithExtension(source.Profile)
}

// addFirstAttributes adds the first attributes that a source has for a user. The user's profile is otherwise left alone if it was
// extended here, for example with a phone number, and a restriction such as a login shell would be lost. Attributes that were set here stay.
func (b *importing) addFirstAttributes(u *iam.User, source iam.User, marks []byte) {
	if len(marks) > userExtension*markBytes || len(source.Attributes) == 0 {
		return
	}

	both := iam.Profile{Attributes: iam.MergeAttributes(source.Attributes, u.Attributes)}
	if len(both.CheckExtension()) > 0 {
		b.note("attributes", "were left out, because the user would have too many")
		return
	}

	u.Attributes = both.Attributes
}

// hadExtension tells whether the source has ever had a phone number, a locale or attributes for the user.
func hadExtension(rec iam.Imported) bool { return len(rec.Marks) > userExtension*markBytes }
