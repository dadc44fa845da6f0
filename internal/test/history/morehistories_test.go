//go:build system

package history_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// TestMoreHistories is TestOneHistory with further seeds.
func TestMoreHistories(t *testing.T) {
	for _, seed := range seeds(t, firstSeed+1, historyLength, torture(t, 2*historyLength)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { checkHistory(t, seed) })
	}
}

// torture returns how long tests may take, if they may take long.
func torture(t *testing.T, usual time.Duration) time.Duration {
	t.Helper()
	if os.Getenv("KEYSTONE_TORTURE") == "" {
		return usual
	}

	long, err := time.ParseDuration(os.Getenv("KEYSTONE_TORTURE_FOR"))
	if err != nil {
		return 10 * time.Minute
	}
	return long
}

// seeds are the ones of KEYSTONE_SEED, or as many as there is time for, from first on.
func seeds(t *testing.T, first uint64, each, total time.Duration) (all []uint64) {
	t.Helper()
	if text := os.Getenv("KEYSTONE_SEED"); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return []uint64{seed}
	}

	for seed := first; seed < first+uint64(total/each); seed++ {
		if os.Getenv("KEYSTONE_TORTURE") != "" {
			all = append(all, rand.Uint64())
			continue
		}
		all = append(all, seed)
	}
	return all
}
