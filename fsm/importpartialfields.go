package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A partial source, such as a CSV file, sends a whole profile, which is merged as two parts: the texts and the
// extension. Each field that the source has also gets its own mark. Otherwise a change of one field would undo the
// edits that were made here to the other fields of its part.

func (b *importing) hasPartialFields() bool {
	return len(b.batch.PartialFields) > 0 && b.m.Has(ruleNamedFieldsHaveMarks)
}

// followPartialFields corrects the merged user u: a field that the source has changed gets the source's value, and an
// unchanged field keeps the stored one. A first value counts as a change. Any other field without marks stays as it was
// merged.
func (b *importing) followPartialFields(u *iam.User, stored, source iam.Profile, rec *iam.Imported) {
	earlier := fieldMarks(rec.FieldMarks)

	var kept, taken, postponed []string
	for _, name := range b.batch.PartialFields {
		// The merge has ignored a source's first extension if one was set here.
		isFirstValue := !HadExtension(*rec) && iam.IsProfileField(name) && source.Field(name) != ""

		switch {
		case earlier.isUnchanged(name, source):
			kept = append(kept, name)
		case u.Field(name) != stored.Field(name) && mayHaveOwnShell(name, stored, source, *rec):
			kept = append(kept, name)
			b.note(name, "was kept, because it may have been set in Keystone. To remove it, set an empty value for the user's attribute "+iam.ShellAttribute)
		case earlier.knowsField(name), isFirstValue && u.Field(name) != source.Field(name):
			taken = append(taken, name)
		}

		if b.takesRest && !earlier.isUnchanged(name, source) { // a refused row only takes values away
			postponed = append(postponed, name)
		}
	}

	profile, lost := u.WithValuesOf(kept, stored)
	profile, leftOut := profile.WithValuesOf(taken, source)
	u.Profile = profile
	b.noteAttributesWithoutRoom(slices.Concat(lost, leftOut))

	marks := earlier.withValues(b.batch.PartialFields, source)
	marks.postponeFields(slices.Concat(postponed, leftOut))
	rec.FieldMarks = marks
}

// mayHaveOwnShell tells whether the field is a restricted shell that the source is not known to have had for this user.
// A file names the field for everybody once one row has it, and that must not lift a restriction that was set here.
func mayHaveOwnShell(name string, stored, source iam.Profile, rec iam.Imported) bool {
	if name != iam.AttributePrefix+iam.ShellAttribute || source.Field(name) != "" {
		return false
	}

	if marks := fieldMarks(rec.FieldMarks); len(marks) > 0 {
		return !marks.knowsField(name)
	}

	// Before command version 10, only the whole extension had a mark. If that mark still fits, nothing was edited here.
	return markAt(rec.Marks, userExtension) != markOfText(extensionText(stored))
}

// markFieldsOfUnchangedRow records the fields that have no marks yet, such as after an import before command version 10.
func (b *importing) markFieldsOfUnchangedRow(source iam.Profile, rec iam.Imported) {
	if !b.hasPartialFields() {
		return
	}

	marks := fieldMarks(rec.FieldMarks)
	if unknown := slices.DeleteFunc(slices.Clone(b.batch.PartialFields), marks.knowsField); len(unknown) > 0 {
		rec.FieldMarks = marks.withValues(unknown, source)
		b.remember(rec)
	}
}
