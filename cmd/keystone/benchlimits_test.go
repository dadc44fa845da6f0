//go:build system

package main

import (
	"errors"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// TestBenchOfSites runs the rows about sites at a small size. It is here because they need the program. Their speed is not judged.
func TestBenchOfSites(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells the memory and the processor time of a node")
	}

	t.Setenv("KEYSTONE_ARGON2_MEMORY_KIB", "64")
	t.Setenv("KEYSTONE_ARGON2_PASSES", "1")
	t.Setenv("GORACE", "atexit_sleep_ms=0")
	program, err := exec.LookPath("keystone") // see TestMain
	if err != nil {
		t.Fatal(err)
	}

	only := []string{
		"site-introspect", "site-refresh", "site-login", "site-idle", "site-first-feed", "site-first-feed-memory", "site-change", "site-disable",
		"site-disable-ten", "site-center",
	}

	duration := 100 * time.Millisecond
	if release.RaceFlags() != nil { // one sign-in then needs about that long
		duration *= 10
	}

	rows, err := limits.Run(t.Context(), limits.Options{
		Program:     program,
		Rounds:      1,
		Duration:    duration,
		Connections: 4,
		Port:        27100,
		Only:        only,
		Say:         func(what string) { t.Log(what) },
		Sites:       limits.SiteSizes{Users: 600, Idle: 12, PollWait: time.Second},
	})
	if err != nil && !errors.Is(err, limits.ErrMissed) || len(rows) != len(only) {
		t.Fatalf("%d of %d rows were measured: %v", len(rows), len(only), err)
	}

	for _, r := range rows {
		if r.Figure.Median <= 0 || r.Detail == "" || r.Unit == "kB" && r.Verdict != limits.Met {
			t.Errorf("%+v", r)
		}
	}
}
