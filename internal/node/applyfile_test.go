//go:build clusters

package node

import "testing"

func TestRestartWaitsOnlyForTheFirstApply(t *testing.T) {
	f := &folder{path: t.TempDir()}
	if f.awaitsFirstApply(false) {
		t.Error("an upgraded node waits")
	}
	if !f.awaitsFirstApply(true) || !f.awaitsFirstApply(false) {
		t.Error("a new node must wait, also after a restart")
	}

	f.endFirstApply()
	if f.awaitsFirstApply(false) {
		t.Error("a node waits although it has tried the file")
	}
}
