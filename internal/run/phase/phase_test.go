package phase

import (
	"context"
	"testing"
	"time"
)

func TestManyPhasesKeepTheirTotals(t *testing.T) {
	record := &Record{Context: t.Context()}
	derived, cancel := context.WithCancel(context.WithoutCancel(record))
	defer cancel()

	for range 1000 {
		Add(derived, Phase{Kind: Commit, Took: time.Millisecond})
	}
	Add(derived, Phase{Kind: Fence, Took: time.Minute})
	Add(t.Context(), Phase{Kind: Hash, Took: time.Hour}) // of no request

	phases := record.Phases()
	if want := (Totals{Commit: time.Second, Fence: time.Minute}); Sum(phases) != want || len(phases) != maxSeparate+1 {
		t.Errorf("%d phases have the totals %v", len(phases), Sum(phases))
	}
}
