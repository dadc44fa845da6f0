package iam

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"hash/fnv"
	"slices"
	"strings"
)

// MarkBytes is the length of a Mark. A collision has a chance of 1 in 2^48.
const MarkBytes = 6

// Mark is the truncated digest of a value that a source had. No value has the zero Mark, so a field with that mark
// counts as changed when its row next arrives.
type Mark = [MarkBytes]byte

// NoValue is the mark of a field that the source has left empty, or has never named. It takes no room in a record.
var NoValue = MarkOfText("")

// maxAttributeMarks is twice what a source can name at once. Beyond it, the oldest marks are forgotten.
const maxAttributeMarks = 512

// MarkOfText returns the mark of a text.
func MarkOfText(text string) Mark {
	var room [128]byte // spares most texts an allocation
	sum := sha256.Sum256(append(binary.AppendUvarint(room[:0], uint64(len(text))), text...))
	return Mark(sum[:MarkBytes])
}

// placeOfMark finds the entry of a field, which is its key and then its mark. at is -1 if there is none. Two bytes tell
// the fields of a table apart. Attributes need a longer key, because other people choose their names.
func (i *Imported) placeOfMark(field string) (list *[]byte, key Mark, keyBytes, at int) {
	if strings.HasPrefix(field, AttributePrefix) {
		list, key, keyBytes = &i.FieldMarks, MarkOfText(field), MarkBytes
	} else {
		short := fnv.New32a()
		short.Write([]byte(field))
		binary.BigEndian.PutUint32(key[:], short.Sum32())
		list, keyBytes = &i.Fields, 2
	}

	for at = 0; at+keyBytes+MarkBytes <= len(*list); at += keyBytes + MarkBytes {
		if bytes.HasPrefix((*list)[at:], key[:keyBytes]) {
			return list, key, keyBytes, at
		}
	}
	return list, key, keyBytes, -1
}

// Mark returns the mark of the source's last value of a field. field is a [Field.Go].
func (i *Imported) Mark(field string) Mark {
	list, _, keyBytes, at := i.placeOfMark(field)
	if at < 0 {
		return NoValue
	}
	return Mark((*list)[at+keyBytes:])
}

// SetMark changes the mark of a field. Copies of the record keep their marks.
func (i *Imported) SetMark(field string, mark Mark) {
	list, key, keyBytes, at := i.placeOfMark(field)
	if at >= 0 {
		*list = slices.Concat((*list)[:at], (*list)[at+keyBytes+MarkBytes:])
	}
	if mark != NoValue {
		*list = slices.Concat(*list, key[:keyBytes], mark[:])
	}

	i.FieldMarks = i.FieldMarks[max(0, len(i.FieldMarks)-maxAttributeMarks*2*MarkBytes):]
}

// Brought tells whether a mapping or a file has given an attribute this value. An export, which has all attributes,
// does not count: it also has those that an administrator has given.
func (i *Imported) Brought(attribute, value string) bool {
	_, _, _, at := i.placeOfMark(attribute)
	return at >= 0 && i.Mark(attribute) == MarkOfText(value) && i.Mark(GoName.Attributes) == NoValue
}

// AttributeField is one attribute as a field of its own, which can be read and compared. name has the AttributePrefix.
func AttributeField(name string) *Field[User] {
	read := func(u *User) string { return u.Attributes[name[len(AttributePrefix):]] }

	return &Field[User]{Go: name, Name: "attributes", Is: Meaning[User]{
		value:   func(u *User) any { return read(u) },
		differs: func(old, next *User) bool { return read(old) != read(next) },
	}}
}

// ValueUnlessAsIn returns the field's value in a row, even if it is secret. It returns nil if other has the same value.
func (f *Field[R]) ValueUnlessAsIn(other, row *R) any {
	if !f.differs(other, row) {
		return nil
	}
	return f.Is.value(row)
}

// IsSameIn tells whether two rows have the same value in this field.
func (f *Field[R]) IsSameIn(a, b *R) bool { return !f.differs(a, b) }
