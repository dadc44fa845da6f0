//go:build clusters

package serve

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// recordedWrites keeps each write by itself.
type recordedWrites struct {
	mu     sync.Mutex
	writes []string
}

func (r *recordedWrites) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes = append(r.writes, string(p))
	return len(p), nil
}

func (r *recordedWrites) lines() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Count(strings.Join(r.writes, ""), "\n")
}

func batchingLogger(wait time.Duration) (*slog.Logger, *recordedWrites) {
	out := new(recordedWrites)
	log := NewLogger(out, config.Config{LogFormat: "json"}).With("node", "a")
	log.Handler().(*tidyHandler).batch.wait = wait
	return log, out
}

func TestRequestLinesShareWritesAndNoneIsLost(t *testing.T) {
	const workers, each = 4, 250
	log, out := batchingLogger(time.Hour)
	var all sync.WaitGroup
	for range workers {
		all.Go(func() {
			for n := range each {
				log.Info("request", "n", n)
			}
		})
	}

	all.Wait()
	flushLog(log)

	if lines := out.lines(); lines != workers*each || len(out.writes) > lines/20 {
		t.Errorf("%d of %d lines came in %d writes", lines, workers*each, len(out.writes))
	}

	for _, text := range out.writes {
		if len(text) > logBatchBytes || !strings.HasPrefix(text, "{") || !strings.HasSuffix(text, "}\n") {
			t.Fatalf("a write of %d bytes is too long, or not whole lines: %s", len(text), text)
		}
	}
}

func TestOnlyRequestLinesWait(t *testing.T) {
	log, out := batchingLogger(time.Hour)
	for n, step := range []struct {
		level   slog.Level
		message string
		written int
	}{
		{slog.LevelInfo, "request", 1}, // the first after a quiet moment
		{slog.LevelInfo, "request", 1},
		{slog.LevelError, "request", 3},
		{slog.LevelInfo, "request", 3},
		{slog.LevelInfo, "stopped", 5},
	} {
		if log.Log(t.Context(), step.level, step.message); out.lines() != step.written {
			t.Errorf("after line %d, %d are written, want %d", n+1, out.lines(), step.written)
		}
	}
}

func TestWaitingLinesAreWrittenByThemselves(t *testing.T) {
	log, out := batchingLogger(logBatchWait)
	for round := 1; round <= 2; round++ {
		for range 3 {
			log.Info("request")
		}

		testwait.Poll(t, "the lines", func() error {
			if lines := out.lines(); lines != 3*round {
				return fmt.Errorf("%d are written", lines)
			}
			return nil
		})
	}
}
