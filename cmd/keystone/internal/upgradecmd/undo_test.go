//go:build clusters

package upgradecmd

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/store"
)

func TestUndoNamesTheRecordedAddress(t *testing.T) {
	var c config.Config
	c.Node.Name = "b"
	members := []cluster.Member{{Name: "a", Address: "10.0.0.1:7000"}, {Name: "b", Address: "10.0.0.2:7000"}}

	if got := ownAddress(c, members); got != "10.0.0.2:7000" {
		t.Errorf("the others should join %q", got)
	}
}

func TestUndoRepeatsTheChangeOfASharedKey(t *testing.T) {
	for algorithm, want := range map[string]bool{"HS256": true, "ES256": false} {
		data := t.TempDir()
		storeAlgorithm(t, data, algorithm)
		cmd := upgradeUndoCommand()
		cmd.SetContext(t.Context())
		if err := cmd.Flags().Set("data", data); err != nil {
			t.Fatal(err)
		}

		var steps strings.Builder
		printStepsAfterRestore(cmd, newStepPrinter(&steps), data, "backup")
		if strings.Contains(steps.String(), "keystone key rotate") != want {
			t.Errorf("the steps for %s are:\n%s", algorithm, &steps)
		}
	}
}

func storeAlgorithm(t *testing.T, data, algorithm string) {
	s, err := store.Open(filepath.Join(data, "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	stored := settings.Defaults()
	stored.Algorithm = algorithm
	if _, err := s.Update(func(tx *store.Tx) error {
		tx.PutSettings(stored)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}
