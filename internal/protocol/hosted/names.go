package hosted

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/web/pages"
)

// nameFields are the fields of pages.Names.
var nameFields = []string{"first_name", "last_name", fieldDisplayName}

// newNames reads the names of a new account. It drops a display name that only repeats the other two, because that
// would hide their later corrections.
func (q *Request) newNames() pages.Names {
	n := pages.Names{
		FirstName:   typed.Line(q.Form.Get("first_name")),
		LastName:    typed.Line(q.Form.Get("last_name")),
		DisplayName: typed.Line(q.Form.Get(fieldDisplayName)),
	}
	if n.DisplayName == fullName(n) {
		n.DisplayName = ""
	}
	return n
}

func fullName(n pages.Names) string {
	return iam.User{Profile: iam.Profile{FirstName: n.FirstName, LastName: n.LastName}}.FullName()
}

// missingName returns a fault at the field if no name at all was entered.
func missingName(n pages.Names, field string) []pages.Fault {
	if n != (pages.Names{}) {
		return nil
	}
	return []pages.Fault{{Code: pages.Required, Field: field}}
}

// explainNames says what is wrong with a refused name. A refusal has no rule for that.
func explainNames(faults []pages.Fault) []pages.Fault {
	for i, f := range faults {
		if slices.Contains(nameFields, f.Field) {
			faults[i].Code = pages.BadText
		}
	}
	return faults
}
