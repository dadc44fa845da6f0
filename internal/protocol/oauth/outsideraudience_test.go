package oauth_test

import (
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TestOutsiderAudienceWaitsForTheUpgrade: a node of the previous release would refuse the token.
func TestOutsiderAudienceWaitsForTheUpgrade(t *testing.T) {
	const rule = uint64(iam.OutsidersHaveOwnAudience)
	for version, want := range map[uint64]string{rule - 1: settings.Issuer, rule: iam.OutsiderAudience} {
		h := build(t)
		visitor := h.user
		visitor.Outsider = true
		h.Must(t, &fsm.UpdateUser{User: visitor})
		if _, err := h.Store.Update(func(tx *store.Tx) error { tx.Meta.Needs = version; return nil }); err != nil {
			t.Fatal(err)
		}

		answer := h.login(t)
		if got := token.UnverifiedClaims(answer.AccessToken)["aud"]; got != want {
			t.Errorf("version %d: the audience is %v, want %s", version, got, want)
		}
	}
}
