package vault_test

import (
	"errors"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

// TestLostSAMLKey: a restore under another cluster secret replaces the data keys, and with them the SAML keys are lost. One rotation
// mends that, also where the next certificate was published.
func TestLostSAMLKey(t *testing.T) {
	need.FullRun(t, "creates many RSA keys")

	state := teststate.New(t)
	sealer := secret.NewSealer(secret.NewClusterSecret())
	fresh := func() *vault.SAML { // as after a start
		return &vault.SAML{Now: state.Now, Keys: vault.Keys{State: state.Replica(), Sealer: sealer}}
	}

	later := state.Now().Add(30 * 24 * time.Hour)
	if err := fresh().Rotate(t.Context(), fsm.Origin{}, later); err != nil {
		t.Fatal(err)
	}

	before, err := fresh().Current(t.Context())
	if err != nil || len(before) != 2 {
		t.Fatalf("%d keys, %v", len(before), err)
	}

	var old iam.DataKey
	if err := state.Store.View(func(r *store.Reader) error {
		old, _ = r.DataKey(iam.DataKeySAML)
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	state.Must(t, &fsm.PutDataKey{Key: secret.NewDataKey(iam.DataKeySAML, sealer), Was: old.Sealed})
	if _, _, err := fresh().Signer(t.Context()); !errors.Is(err, vault.ErrSAMLLost) {
		t.Errorf("a lost key: %v", err)
	}

	state.Advance(1000)
	if err := fresh().Rotate(t.Context(), fsm.Origin{}, later); err != nil {
		t.Fatal(err)
	}
	if _, _, err := fresh().Signer(t.Context()); err != nil {
		t.Error(err)
	}
	if after, err := fresh().Current(t.Context()); err != nil || len(after) != 1 || after[0].ID == before[1].ID {
		t.Errorf("%d keys, %v", len(after), err)
	}
}
