package importfile

import (
	"fmt"
	"strings"
)

// A JSON file has a field once any row has a value for it. In the other rows, null is then like an empty cell. This
// file is about the fields that can give access, and are null in every row.

// readNull makes an attribute a field of the file, so that its last holder loses it too.
func (r *row) readNull(header string, chosen map[string]string) {
	switch field, _ := meaningOf(header, chosen); {
	case strings.HasPrefix(field, fieldAttributes+"."):
		r.provided = append(r.provided, field)
	case field == fieldRoles:
		r.nulls = append(r.nulls, fieldRoles)
	case field == fieldGroups, field == fieldMemberOf:
		r.nulls = append(r.nulls, fieldGroups)
	}
}

// nullCounts says how often the roles and the groups of a file are null.
type nullCounts map[string]int

func (counts nullCounts) add(r *row) {
	for _, field := range r.nulls {
		counts[field]++
	}
}

// leaveNulls reports roles or groups that are always null. They remove nothing, because such a file may come from a
// program that has none, and whose people get theirs in Keystone.
func (s *survey) leaveNulls(counts nullCounts) {
	for field, count := range counts {
		if s.provided[field] {
			continue
		}

		for range count {
			s.leave(fmt.Sprintf(`null for everybody's %s. To remove a person's %[1]s, write "" instead`, field))
		}
	}
}
