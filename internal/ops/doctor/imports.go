package doctor

import (
	"math"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const importAtBrake code = "import_at_brake"

var importAtBrakeText = text{
	importAtBrake, critical, "Imports with so many unreadable rows that Keystone has not suspended their users: %d.",
	"These users can still sign in. Correct the rows and import again, or allow the suspensions with --most-suspended.",
	"", "reference/imports.html#unreadable-rows",
}

func (e *examination) checkImports(r *store.Reader) {
	var names []string
	for _, i := range r.Imports(math.MaxInt16) {
		if len(i.AtBrake) > 0 {
			names = append(names, i.Source)
		}
	}
	e.reportEach(importAtBrake, iam.ScopeReadImport, names)
}
