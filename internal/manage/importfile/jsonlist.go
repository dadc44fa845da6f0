package importfile

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// This file finds the people in a JSON file: a list, one object on each line, or a list in a field such as "users".

// maxListDepth is how many objects may be around the list, as in {"data": {"users": [...]}}.
const maxListDepth = 3

// jsonList says where the people of a JSON file are.
type jsonList struct {
	path []string // of the field that has the list; nil if the file itself is the list
}

// listSearch reads the first object of a file, which is either a person or has the list.
type listSearch struct {
	*jsonReader
	chosen   map[string]string
	isPerson bool
	paths    [][]string // of the lists that begin with a person
}

func findJSONList(text io.Reader, chosen map[string]string) (jsonList, error) {
	s := &listSearch{jsonReader: newJSONReader(text), chosen: chosen}
	done := errors.New("stop reading: the first JSON objects are enough")
	err := s.documents(func() error {
		if s.isPerson { // other objects follow, so the first one is no company
			s.paths = nil
			return done
		}
		if err := s.readObject(nil); err != nil {
			return err
		}

		// Beside a list of users, a name or an address may be that of their company.
		if s.isPerson && slices.ContainsFunc(s.paths, isUsers) {
			return nil
		}
		return done
	})
	if err != nil && !errors.Is(err, done) {
		return jsonList{}, err
	}

	switch {
	case slices.ContainsFunc(s.paths, isUsers):
		s.paths = slices.DeleteFunc(s.paths, func(path []string) bool { return !isUsers(path) })
	case s.isPerson || len(s.paths) == 0:
		return jsonList{}, nil
	}

	if len(s.paths) > 1 {
		return jsonList{}, &Error{Reason: fmt.Sprintf("both %q and %q are lists of people: save each in its own file",
			printable(strings.Join(s.paths[0], ".")), printable(strings.Join(s.paths[1], ".")))}
	}
	return jsonList{s.paths[0]}, nil
}

func isUsers(path []string) bool { return strings.EqualFold(path[len(path)-1], "users") }

func (s *listSearch) namesPerson(name string) bool {
	field, _ := meaningOf(name, s.chosen)
	return isLoginField(field)
}

func (s *listSearch) isPersonObject(object jsonObject) bool {
	names := slices.Collect(maps.Keys(object))
	for _, outer := range profileObjects {
		names = slices.AppendSeq(names, maps.Keys(new(row).fieldsOf(object[outer])))
	}
	return slices.ContainsFunc(names, s.namesPerson)
}

func (s *listSearch) readObject(path []string) error {
	return s.members(func(name string) error {
		inner := append(slices.Clip(path), name)

		switch kind := s.PeekKind(); {
		case kind == '[' && len(s.paths) < maxColumns:
			return s.readList(inner)
		case kind == '{' && len(inner) < maxListDepth:
			return s.readObject(inner)
		}

		s.isPerson = s.isPerson || (path == nil && s.namesPerson(name))
		return s.skipValue()
	})
}

func (s *listSearch) readList(path []string) error {
	isFirst := true
	return s.eachValue(func(v jsontext.Value, _ int) error {
		if isFirst && s.isPersonObject(new(row).fieldsOf(v)) {
			s.paths = append(s.paths, path)
		}

		isFirst = false
		return nil
	})
}

// skipValue reads past a value, or past a list of any length.
func (j *jsonReader) skipValue() error {
	return j.eachValue(func(jsontext.Value, int) error { return nil })
}

// each calls use for each entry of the list, and skipped for each field beside the list.
func (l jsonList) each(text io.Reader, skipped func(name string), use func(v jsontext.Value, line int) error) error {
	j := newJSONReader(text)

	var descend func(path []string) error
	descend = func(path []string) error {
		if len(path) == 0 {
			return j.eachValue(use)
		}

		return j.members(func(name string) error {
			if name == path[0] {
				return descend(path[1:])
			}

			skipped(name)
			return j.skipValue()
		})
	}

	return j.documents(func() error { return descend(l.path) })
}
