package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestUnchangedRowOfAnEarlierImportGetsFieldMarks(t *testing.T) {
	s := importAt(t, versionOfOldMarks)
	row := theirs(3, "cat", "h")
	row.User.Locale = "de"
	s.bring(people(row))

	batch := people(row)
	batch.PartialFields = []string{iam.LocaleField}
	if _, out := s.bring(batch); out.Unchanged != 1 {
		t.Errorf("the outcome is %+v", out)
	}

	s.view(func(r *store.Reader) {
		rec, _ := r.Imported(iam.ImportUser, row.User.ID)
		if len(rec.FieldMarks) != fieldMarkBytes {
			t.Errorf("the marks are %x", rec.FieldMarks)
		}
	})
}

func TestFirstFileWithFieldMarksLiftsOnlyItsOwnShell(t *testing.T) {
	testFirstFileWithFieldMarks(t, versionOfOldMarks)
	testFirstFileWithFieldMarks(t, version)
}

func testFirstFileWithFieldMarks(t *testing.T, later uint64) {
	const nologin = "/sbin/nologin"
	restricted := map[string]string{iam.ShellAttribute: nologin}
	ordinary := map[string]string{iam.ShellAttribute: "/bin/bash"}

	for _, c := range []struct {
		name     string
		imported map[string]string // by an import that left no field marks
		next     map[string]string
		want     string
	}{
		{"restricted in Keystone", nil, nil, nologin},
		{"restricted in Keystone, with a shell in the file", ordinary, ordinary, nologin},
		{"restricted by the file", restricted, nil, ""},
		{"restricted by the file, which now has a shell", restricted, ordinary, "/bin/bash"},
	} {
		s := importAt(t, versionOfOldMarks)
		row := theirs(3, "cat", "h")
		row.User.Locale = "de"
		row.User.Attributes = c.imported
		s.bring(people(row))

		var edited iam.User
		s.view(func(r *store.Reader) { edited, _ = r.User(row.User.ID) })
		edited.Attributes = restricted
		s.do(&UpdateUser{User: edited})

		s.atVersion(later)
		row.User.Locale = "it"
		row.User.Attributes = c.next
		batch := people(row)
		batch.PartialFields = []string{iam.LocaleField, iam.AttributePrefix + iam.ShellAttribute}
		s.bring(batch)

		s.view(func(r *store.Reader) {
			u, _ := r.User(row.User.ID)
			if u.Attributes[iam.ShellAttribute] != c.want || u.Locale != "it" {
				t.Errorf("%s: the user has the locale %q and the attributes %v", c.name, u.Locale, u.Attributes)
			}
		})
	}
}

func TestCorrectedRowKeepsEditsFromBeforeFieldMarks(t *testing.T) {
	s := importAt(t, versionOfOldMarks)
	row := theirs(3, "cat", "h")
	row.User.FirstName = "Catherine"
	row.User.Locale = "de"
	s.bring(people(row))

	var edited iam.User
	s.view(func(r *store.Reader) { edited, _ = r.User(row.User.ID) })
	edited.FirstName = "Cat"
	edited.Locale = "fr"
	edited.Attributes = map[string]string{iam.ShellAttribute: "/sbin/nologin"}
	s.do(&UpdateUser{User: edited})

	s.atVersion(version)
	for _, isRefused := range []bool{true, false} {
		batch := people(row)
		batch.PartialFields = []string{"first_name", iam.LocaleField, iam.AttributePrefix + iam.ShellAttribute}
		batch.WithholdGains = isRefused
		s.bring(batch)
	}

	s.view(func(r *store.Reader) {
		if u, _ := r.User(row.User.ID); !sameRow(u.Profile, edited.Profile) {
			t.Errorf("the profile is %+v", u.Profile)
		}
	})
}
