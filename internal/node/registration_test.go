//go:build clusters

package node

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

func TestExistingClustersKeepTheirRegistration(t *testing.T) {
	for name, c := range map[string]struct {
		stored *iam.Settings
		stated []string
		want   iam.Registration
	}{
		"a new cluster":              {nil, nil, iam.RegistrationOff},
		"never stored":               {&iam.Settings{}, nil, iam.RegistrationOpen},
		"never stored, but set":      {&iam.Settings{}, []string{"KEYSTONE_REGISTRATION"}, iam.RegistrationOff},
		"before its settings spread": {&iam.Settings{Registration: iam.RegistrationOff}, nil, iam.RegistrationOff},
		"stored":                     {&iam.Settings{Version: 7, Registration: iam.RegistrationOpen}, nil, iam.RegistrationOpen},
	} {
		n := &Services{store: teststate.New(t).Store, config: Config{Settings: settings.Defaults(), Stated: c.stated}}

		var stored iam.Settings
		if c.stored != nil {
			stored = *c.stored
			if _, err := n.store.Update(func(tx *store.Tx) error {
				tx.PutSettings(stored)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}

		err := n.keepFirstRegistration()
		if got := stored.Over(n.config.Settings).Registration; err != nil || got != c.want {
			t.Errorf("%s: registration is %q, want %q: %v", name, got, c.want, err)
		}
	}
}
