// Package virtualtime starts tests in a synctest bubble. It imports nothing of Keystone, so the tests of every package can use it.
package virtualtime

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// processorLimit keeps one parallel test from restoring GOMAXPROCS while another is still in its bubble.
var processorLimit sync.Mutex

// Test is synctest.Test, but uses one processor under the race detector.
//
// In Go 1.26, all timers of a bubble share one context of the race detector. If two threads fire timers at once, they corrupt it,
// and the process crashes: see https://go.dev/issue/78156. The detector still finds races on one processor, because it looks
// for missing synchronization, not for accesses at the same instant.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()

	if raceDetector {
		processorLimit.Lock()
		defer processorLimit.Unlock()

		processors := runtime.GOMAXPROCS(1)
		defer runtime.GOMAXPROCS(processors)
	}

	synctest.Test(t, test)
}
