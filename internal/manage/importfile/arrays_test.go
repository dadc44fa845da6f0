package importfile

import (
	"slices"
	"strings"
	"testing"
)

var roleCells = map[string]string{
	`{one,two}`:                    "one|two",
	`{"a, b",NULL,"NULL","c\"d;"}`: `a, b|NULL|c"d;`,
	`{}`:                           "",
	`["one", "two", null]`:         "one|two",
	`[old] staff`:                  "[old] staff",
	`system_user system_admin`:     "system_user|system_admin",
	`help desk`:                    "help desk",
}

func TestRoleCells(t *testing.T) {
	for cell, want := range roleCells {
		if got := strings.Join(splitRoles(cell, ","), "|"); got != want {
			t.Errorf("%s: %q, want %q", cell, got, want)
		}
	}
}

func FuzzSplitArray(f *testing.F) {
	for cell := range roleCells {
		f.Add(cell)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		if names, _ := splitArray(cell); slices.Contains(names, "") {
			t.Errorf("an empty name in %q", names)
		}
	})
}

func FuzzDumpAdvice(f *testing.F) {
	f.Add([]byte("PGDMP"), "it's\n.dump")
	f.Add([]byte(packed("--\n-- PostgreSQL database cluster dump\n")), "all.sql.gz")
	f.Fuzz(func(t *testing.T, head []byte, path string) {
		if got, want := DumpAdvice(head, path), DumpAdvice(head, "dump"); strings.Count(got, "\n") != strings.Count(want, "\n") {
			t.Errorf("the path has added a command: %s", got)
		}
	})
}
