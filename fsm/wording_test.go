package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

// At version 1 the text of an import note counts for the state hash, so it must stay as release 0.1.0 wrote it.
func TestVersion1KeepsItsWording(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	native := ImportBatch{Deleted: []ImportedKey{{iam.ImportUser, bob}}}
	s.want("+0 ~0 =0 -0 !1; user refused id: it was not created by this import", native)
	m.firstVersion()
	s.want("+0 ~0 =0 -0 !1; user refused id: this import has not brought it", native)
}
