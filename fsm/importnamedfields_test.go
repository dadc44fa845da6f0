package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestNamedFieldReturnsAfterARefusedRow(t *testing.T) {
	s := importInto(peopled(t))
	bring := func(department string, isRefused bool) (stored string) {
		row := theirs(3, "cat", "h")
		row.User.Attributes = map[string]string{"department": department}
		row.Refused = isRefused

		batch := people(row)
		batch.NamesFields = true
		batch.ProfileFields = []string{iam.AttributePrefix + "department"}
		s.bring(batch)

		s.view(func(r *store.Reader) {
			u, _ := r.User(row.User.ID)
			stored = u.Attributes["department"]
		})

		return stored
	}

	bring("Sales", false)
	for _, corrected := range []string{"Sales", "Legal"} {
		if got := bring("Legal", true); got != "" {
			t.Errorf("after a refused row, the department is %q", got)
		}

		if got := bring(corrected, false); got != corrected {
			t.Errorf("after a valid row, the department is %q, want %q", got, corrected)
		}
	}
}

func TestPartsOfABatchKeepItsNamedFields(t *testing.T) {
	batch := people(theirs(3, "cat", "h"))
	batch.NamesFields = true
	batch.ProfileFields = []string{iam.PhoneField}
	batch.PartialFields = []string{iam.LocaleField}

	batch.Omitted = []string{"roles"}

	part := batch.Split()[0]
	if !part.NamesFields || len(part.Omitted) != 1 || len(part.ProfileFields) != 1 || len(part.PartialFields) != 1 {
		t.Errorf("the part has NamesFields %t and the fields %q, %q", part.NamesFields, part.ProfileFields, part.PartialFields)
	}
}
