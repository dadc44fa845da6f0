package fsm

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/store"
)

type keptEffects []store.EncodedEffect

func (k *keptEffects) Append(_ store.Mark, effects []store.EncodedEffect) {
	*k = append(*k, effects...)
}
func (*keptEffects) Sync()            {}
func (*keptEffects) Reset(store.Mark) {}

// TestEffectsRebuildTheState writes the effects of any log into a state that applies no command. The state hash leaves
// out Meta, so the test compares that after each entry.
func TestEffectsRebuildTheState(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	dir, run := t.TempDir(), 0
	rapid.Check(t, func(rt *rapid.T) {
		run++
		log := drawLog(rt, 1, 45)
		machineIn := func(name string) *machine { return newMachine(rt, filepath.Join(dir, fmt.Sprint(run, name))) }

		var effects keptEffects
		leader := machineIn("leader")
		leader.store.LogEffects(&effects)
		feed(rt, leader, log)
		if len(effects) != len(log) {
			rt.Fatalf("got %d effects of %d entries", len(effects), len(log))
		}

		follower := machineIn("follower")
		extract := machineIn("extract")
		for i, encoded := range effects {
			var effect store.Effect
			if err := store.Decode(encoded.Data, &effect); err != nil {
				rt.Fatal(err)
			}
			if err := ApplyEffects(extract.store, []store.Effect{effect}); err != nil {
				rt.Fatal(err)
			}

			follower.deliver(log[i])
			want := follower.meta()
			if diff := cmp.Diff(want, extract.meta()); diff != "" || want.Mark() != encoded.Mark {
				rt.Fatalf("after entry %d, with the mark %+v: %s", log[i].Index, encoded.Mark, diff)
			}
		}
	})
}
