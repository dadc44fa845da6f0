package importer

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/virtualtime"
)

func TestOneSlowPollDelaysNothing(t *testing.T) {
	virtualtime.Test(t, func(t *testing.T) {
		var p pacer
		for i, poll := range []struct{ took, counts time.Duration }{
			{time.Hour, 0}, {time.Second, time.Second}, {time.Minute, time.Second}, {time.Minute, time.Minute},
		} {
			if got := p.restAfter(time.Now().Add(-poll.took)); got != restShare*poll.counts {
				t.Errorf("poll %d is followed by a pause of %v", i, got)
			}
		}
	})
}

func TestComparisonsAreRareUntilDeletionsCanWait(t *testing.T) {
	for commands, want := range map[uint64]time.Duration{iam.DelayedDeletionsSince - 1: time.Hour, iam.DelayedDeletionsSince: time.Second} {
		y := &syncer{o: SyncOptions{FullEvery: time.Second, ReviewEvery: time.Hour}, send: &sender{commands: commands}}
		if got := y.comparisonInterval(); got != want {
			t.Errorf("command version %d: got %v, want %v", commands, got, want)
		}
	}
}
