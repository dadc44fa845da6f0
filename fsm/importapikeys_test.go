package fsm

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestImportedKeysWaitForTheUpgrade(t *testing.T) {
	for name, batch := range map[string]*ImportBatch{
		"a key":        {APIKeys: []iam.APIKey{{Name: "old"}}},
		"a revocation": {Deleted: []ImportedKey{{Kind: iam.ImportAPIKey}}},
	} {
		if got := Needs(batch); got != uint64(iam.KeysAreImported) {
			t.Errorf("%s needs version %d", name, got)
		}
	}

	if got := Needs(&ImportBatch{Deleted: []ImportedKey{{Kind: iam.ImportUser}}}); got != OldestVersion {
		t.Errorf("a batch without keys needs version %d", got)
	}
}
