package access

import (
	"cmp"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A refusal names a person to the caller. The audit log outlives the person's account, so it gets the ID instead.

const nameMark = "\x00"

// nameOf stands for a person in the text of an obstacle. It holds the name and the ID, between marks.
func nameOf(u iam.User) string {
	name := strings.ReplaceAll(cmp.Or(u.Name(), u.Username), nameMark, "")
	return nameMark + name + nameMark + u.ID.String() + nameMark
}

// withAndWithoutNames words a text with results of nameOf for the caller, and for the audit log.
func withAndWithoutNames(text string) (withNames, withIDs string) {
	var named, unnamed strings.Builder
	for i, part := range strings.Split(text, nameMark) {
		isName, isID := i%3 == 1, i%3 == 2
		if !isID {
			named.WriteString(part)
		}
		if !isName {
			unnamed.WriteString(part)
		}
	}
	return named.String(), unnamed.String()
}
