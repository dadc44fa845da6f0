//go:build clusters

package cluster

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

func TestCompactLogFollowsRaft(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*raftLog) error
		want      Span
		term      uint64 // of the last entry
	}{
		"appended":  {func(l *raftLog) error { return l.StoreLog(sampleEntry(6)) }, Span{2, 6}, 1},
		"shortened": {func(l *raftLog) error { return l.DeleteRange(1, 2) }, Span{3, 5}, 1},
		"replaced": {func(l *raftLog) error {
			return errors.Join(l.DeleteRange(3, 5), l.StoreLog(&raft.Log{Index: 3, Term: 3}))
		}, Span{2, 3}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			log, steps := logOfTwoBatches(t), 0
			if err := log.compact(2, func() error {
				if steps++; steps != 2 {
					return nil
				}
				return errors.Join(log.SetUint64(currentTerm, 3), c.meanwhile(log))
			}); err != nil {
				t.Fatal(err)
			}

			crashed := t.TempDir()
			if err := errors.Join(log.Scrub(t.Context()), log.SetUint64([]byte(voteTermKey), 3), os.CopyFS(crashed, os.DirFS(filepath.Dir(log.path)))); err != nil {
				t.Fatal(err)
			}

			again, err := openLog(filepath.Join(crashed, "log.db"))
			if err != nil {
				t.Fatal(err)
			}
			defer again.Close()

			var last raft.Log
			err = again.GetLog(c.want.Last, &last)
			if err != nil || last.Term != c.term || !slices.Equal(again.entries(), spans{c.want}) || again.mark.Votes != (votes{Term: 3, VoteTerm: 3}) {
				t.Errorf("entries %v, last term %d, votes %+v: %v", again.entries(), last.Term, again.mark.Votes, err)
			}

			files, _ := os.ReadDir(crashed)
			if data, err := os.ReadFile(log.path); err != nil || bytes.Contains(data, []byte("leaver")) || len(files) != 2 {
				t.Errorf("old data is left in %v: %v", files, err)
			}
		})
	}
}

func TestStoppedLogWithGap(t *testing.T) {
	stopped := Stopped{First: 1, log: &raftLog{held: spans{{1, 5}, {9, 12}}}}
	for index, want := range map[uint64]bool{3: true, 5: true, 8: false, 10: false, 13: false} {
		if got := stopped.HasAllUpTo(index); got != want {
			t.Errorf("HasAllUpTo(%d) = %t", index, got)
		}
	}
}

// logOfTwoBatches has five entries. A compaction copies up to the third in its first step.
func logOfTwoBatches(t *testing.T) *raftLog {
	t.Helper()
	log, err := openLog(filepath.Join(t.TempDir(), "log.db"))
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = log.Close() })
	entries := []*raft.Log{{
		Index: 1,
		Term:  1,
		Data:  []byte("leaver"),
	}, sampleEntry(2), {
		Index: 3,
		Term:  1,
		Data:  make([]byte, rewriteBytes),
	}, sampleEntry(4), sampleEntry(5)}
	if err := errors.Join(log.SetUint64(currentTerm, 2), log.StoreLogs(entries)); err != nil {
		t.Fatal(err)
	}
	return log
}
