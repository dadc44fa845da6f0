//go:build system

package simulation

import "testing"

// TestMoreSeeds continues where TestSeeds ends.
func TestMoreSeeds(t *testing.T) { runSeeds(t, *firstSeed+*seedCount, 19) }
