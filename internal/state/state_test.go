package state

import (
	"context"
	"testing"
)

func TestReachCatchesUpUntilReadersSeeTheEntry(t *testing.T) {
	for index, want := range map[uint64]bool{6: false, 7: false, 8: true} {
		caughtUp := false
		s := State{Applied: func() uint64 { return 7 }}
		s.CatchUp = func(context.Context) error {
			caughtUp = true
			return nil
		}
		if err := s.Reach(t.Context(), index); err != nil || caughtUp != want {
			t.Errorf("index %d: caught up: %t, %v", index, caughtUp, err)
		}
	}
}
