//go:build clusters

package follow

import (
	"testing"
	"time"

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
