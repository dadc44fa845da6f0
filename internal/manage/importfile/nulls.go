package importfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A JSON file has a field once any row has a value for it. In the other rows, null is then like an empty cell.
// A field that is always null removes nothing, because its values may be managed in Keystone.

// readNull remembers a null in a field that can give access.
func (r *row) readNull(header string, chosen map[string]string) {
	switch field, _ := meaningOf(header, chosen); {
	case field == fieldMemberOf:
		r.nulls = append(r.nulls, fieldGroups)
	case field == fieldRoles, field == fieldGroups, strings.HasPrefix(field, fieldAttributes+"."):
		r.nulls = append(r.nulls, field)
	}
}

// nullCounts says how often each of these fields is null.
type nullCounts map[string]int

func (counts nullCounts) add(r *row) {
	for _, field := range r.nulls {
		if counts[field] > 0 || len(counts) < maxLeftBehind {
			counts[field]++
		}
	}
}

// leaveNulls reports the fields that are always null, because their last holder keeps them.
func (s *survey) leaveNulls(counts nullCounts) {
	for _, field := range slices.Sorted(maps.Keys(counts)) {
		if s.provided[field] {
			continue
		}

		what := fmt.Sprintf(`null in %s, which removes nothing while no row has a value. `+
			`Once any row has one, even "", null counts as empty in all other rows`, printable(field))
		for range counts[field] {
			s.leave(what)
		}
	}
}
