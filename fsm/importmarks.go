package fsm

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A field follows its source when the source changes it. So the record of a row has a mark of each field's last value.
// The marks depend on the field's Go name and encoding, so a change of either needs a command version.

var goName = iam.GoName

// timesField names the one mark of a row's times and counters. They only move forward, and need no marks of their own.
const timesField = "Times"

func markOfFlag(isSet bool) iam.Mark {
	if isSet {
		return iam.MarkOfText("true")
	}
	return iam.NoValue
}

// fieldsFromSources returns the fields that a source may write, except for those that need no mark.
func fieldsFromSources[R any](table iam.Fields[R], unmarked ...string) (fields []*iam.Field[R]) {
	for i := range table {
		if f := &table[i]; f.By&iam.BySource != 0 && !slices.Contains(unmarked, f.Go) {
			fields = append(fields, f)
		}
	}
	return fields
}

func markOfField[R any](f *iam.Field[R], empty, row *R) iam.Mark {
	switch value := f.ValueUnlessAsIn(empty, row).(type) {
	case nil:
		return iam.NoValue
	case bool:
		return markOfFlag(value)
	case string:
		return iam.MarkOfText(value)
	default:
		return iam.MarkOfText(string(store.Encode(value)))
	}
}

func updateMark(rec *iam.Imported, field string, mark iam.Mark) (isChanged bool) {
	if rec.Mark(field) == mark {
		return false
	}

	rec.SetMark(field, mark)
	return true
}

// changedFields are the Go names of the fields that a source has changed since its last import.
type changedFields []string

func (c changedFields) has(field string) bool { return slices.Contains(c, field) }

// markFields records the values of a row, and returns the fields whose marks have changed.
func markFields[R any](rec *iam.Imported, fields []*iam.Field[R], row *R, times ...iam.Time) (changed changedFields) {
	empty := new(R)
	for _, f := range fields {
		if updateMark(rec, f.Go, markOfField(f, empty, row)) {
			changed = append(changed, f.Go)
		}
	}

	if updateMark(rec, timesField, iam.MarkOfText(strings.Join(moments(times...), " "))) {
		changed = append(changed, timesField)
	}
	return changed
}

// fieldMerge compares a row with the last one about the same user or client.
type fieldMerge[R any] struct {
	fields   []*iam.Field[R] // those that the source has
	changed  changedFields
	was, rec iam.Imported // the record before and after this row
}

// start prepares rec for the row's marks. The first row about an account that exists already also gives it the empty
// values of the basic fields, which every source has.
func (m *fieldMerge[R]) start(exists bool, basic []string) {
	if exists && m.was.Source == "" {
		for _, field := range basic {
			m.was.SetMark(field, iam.Mark{})
		}
	}
	m.rec = m.was
}

// take copies the changed fields, except for those that have a rule of their own.
func (m *fieldMerge[R]) take(to, source *R, hasOwnRule []string) {
	for _, f := range m.fields {
		if m.changed.has(f.Go) && !isAttribute(f.Go) && !slices.Contains(hasOwnRule, f.Go) {
			f.Copy(to, source)
		}
	}
}

// idsOfChangedNames looks up the roles, groups or scopes of a row, if the source has changed them.
func (m *fieldMerge[R]) idsOfChangedNames(field string, had []iam.ID, find func() ([]iam.ID, bool)) []iam.ID {
	if !m.changed.has(field) {
		return had
	}

	found, all := find()
	if !all { // the rest may be there when the row comes again
		m.rec.SetMark(field, iam.Mark{})
	}
	return found
}

// leaveUnchanged counts an unchanged row. It writes the record only to convert or complete it.
func (b *importing) leaveUnchanged(stored, rec iam.Imported) {
	hasLearnedLists := len(rec.ListedRoles)+len(rec.ListedGroups) > len(stored.ListedRoles)+len(stored.ListedGroups)
	if hasOldMarks(stored) || hasLearnedLists || !slices.Equal(stored.Given, rec.Given) {
		b.remember(rec)
	}
	b.done(rec.Kind, rec.ID, iam.ImportUnchanged)
}

// withholdMarks corrects the marks of a refused row, so that a valid row brings what was withheld. A field that was
// applied keeps its new mark, and one that was withheld gets its old mark back. One that was applied in part
// counts as changed, whatever the next row has.
func (m *fieldMerge[R]) withholdMarks(old, wanted, narrowed *R) {
	for _, f := range m.fields {
		switch {
		case f.IsSameIn(narrowed, wanted):
		case f.IsSameIn(narrowed, old):
			m.rec.SetMark(f.Go, m.was.Mark(f.Go))
		default:
			m.rec.SetMark(f.Go, iam.Mark{})
		}
	}

	m.rec.SetMark(timesField, iam.Mark{}) // so that the next valid row never counts as unchanged
}
