//go:build clusters

package simulation

import (
	"runtime"
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	// In virtual time, seldom more than one goroutine can run. Further threads would mostly look for work.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	m.Run()
}
