//go:build clusters

package testpostgres

import (
	"path/filepath"
	"testing"
)

// TestNewestServerIsTaken: whatever is installed, the newest version that works is used.
func TestNewestServerIsTaken(t *testing.T) {
	t.Setenv("KEYSTONE_TEST_POSTGRES", "")
	dir, err := binaries()
	if err != nil {
		t.Fatal(err)
	}

	for _, pattern := range folders {
		found, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}

		for _, bin := range found {
			if versionOf(bin) > versionOf(dir) {
				t.Errorf("%s is taken, and %s is newer", dir, bin)
			}
		}
	}
}
