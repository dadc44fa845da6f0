package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
)

// appendEvents appends entries whose actor is "ann" in one of 100 cases.
func appendEvents(t *testing.T, s *Store, n int) {
	t.Helper()
	update(t, s, func(tx *Tx) {
		for i := range n {
			e := iam.AuditEntry{At: 1, Type: "x", Actor: fmt.Sprint("other", i%7)}
			if i%100 == 0 {
				e.Actor = "ann"
			}
			tx.AppendAudit(e)
		}
	})
}

func indexAll(t *testing.T, s *Store) {
	t.Helper()
	flush(t, s)

	for more := true; more; {
		var err error
		if more, err = s.IndexAudit(); err != nil {
			t.Fatal(err)
		}
	}
}

// wantAnnFound compares a search in both directions with the log, and returns how many entries the index lacks.
func wantAnnFound(t *testing.T, s *Store, when string) (lacks uint64) {
	t.Helper()
	view(t, s, func(r *Reader) {
		var want []uint64
		r.walkEncodedAudit(0, false, func(key, data []byte) bool {
			if bytes.Contains(data, []byte("\x04\x63ann")) { // the encoded actor
				want = append(want, sequenceOf(key))
			}
			return true
		})

		for _, back := range []bool{false, true} {
			var got []uint64
			for e := range r.AuditIndex().Entries(AuditSearch{Back: back, All: [][]AuditTerm{{{AuditActor, "ann"}}}}) {
				if e.Actor == "ann" {
					got = append(got, e.Sequence)
				}
			}

			if len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%s, backward %t: found %d entries, want %d", when, back, len(got), len(want))
			}
			slices.Reverse(want)
		}

		lacks = r.AuditIndex().Lacks()
	})
	return lacks
}

// TestAuditIndexFollowsTheLog searches before and after the index has caught up with each change. Before, the file is
// as a release without the index leaves it.
func TestAuditIndexFollowsTheLog(t *testing.T) {
	need.FullRun(t, "writes thousands of rows")

	path := filepath.Join(t.TempDir(), "state.db")
	s := openAt(t, path)
	trim := func(upTo uint64) {
		update(t, s, func(tx *Tx) {
			last, _ := tx.AuditEntry(upTo)
			tx.TrimAudit(upTo)
			tx.PutCheckpoint(iam.AuditCheckpoint{Sequence: upTo, Hash: last.Hash, Removed: true})
		})
	}

	for _, step := range []struct {
		name     string
		change   func()
		segments int
	}{
		{"a short log", func() { appendEvents(t, s, 2*smallSegment+5) }, 2},
		{"a large segment", func() { appendEvents(t, s, largeSegment) }, 1 + 2},
		{"a trim within it", func() { trim(largeSegment - 500) }, 1 + 2},
		{"a trim beyond it", func() { trim(largeSegment + 500) }, 2},
		{"a restore", func() {
			if err := s.SkipNumbers(10, 1<<40+7, 2); err != nil {
				t.Fatal(err)
			}
			appendEvents(t, s, smallSegment)
		}, 4},
		{"a compaction", func() {
			if err := s.Compact(func(int64) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}, 4},
		{"a snapshot", func() {
			appendEvents(t, s, smallSegment)
			var copied bytes.Buffer
			_, err := s.Copy(&copied)
			if err = errors.Join(err, os.WriteFile(path+".copy", copied.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}

			appendEvents(t, s, smallSegment)
			indexAll(t, s)
			if err := s.Replace(path + ".copy"); err != nil {
				t.Fatal(err)
			}
		}, 5},
	} {
		step.change()
		wantAnnFound(t, s, "after "+step.name)
		before, _ := s.Meta()

		indexAll(t, s)
		if lacks := wantAnnFound(t, s, "indexed after "+step.name); lacks >= smallSegment {
			t.Errorf("after %s, the index lacks %d entries", step.name, lacks)
		}
		if after, _ := s.Meta(); after.Hash != before.Hash {
			t.Errorf("after %s, the index has changed the state hash", step.name)
		}

		view(t, s, func(r *Reader) {
			rows := 0
			for _, present := range r.auditSegments() {
				rows += len(r.storedRows(present))
			}
			if got := r.auditSegments(); len(got) != step.segments || rows != r.bucket(auditIndexBucket).count() {
				t.Errorf("after %s, the segments are %v, with %d rows", step.name, got, rows)
			}
		})
	}
}

func TestVerificationFindsAChangedAuditIndex(t *testing.T) {
	s := open(t)
	appendEvents(t, s, smallSegment)
	indexAll(t, s)

	var row indexRow
	view(t, s, func(r *Reader) {
		rows := r.storedRows(segment{1, smallSegment})
		row = indexRow{bytes.Clone(rows[2].key), bytes.Clone(rows[2].value)}
	})
	write := func(value []byte) {
		if err := s.db.Load().Update(func(file *boltfile.Writer) error {
			return writeEntry(file.Bucket(auditIndexBucket, 1), row.key, value)
		}); err != nil {
			t.Fatal(err)
		}
	}

	write(nil)
	if _, err := s.VerifyAudit(nil); !errors.Is(err, errAuditIndex) {
		t.Errorf("VerifyAudit = %v", err)
	}
	write(row.value)
}

func FuzzAuditIndexChunk(f *testing.F) {
	s := segment{1, smallSegment}
	f.Add(s.appendRecord(nil, 7, []uint16{1, 900}))
	f.Fuzz(func(t *testing.T, chunk []byte) {
		set := setInChunk(chunk, 7)
		if !bytes.Contains(chunk, set) {
			t.Errorf("the set %x is not from the chunk", set)
		}
		s.addSet(make([]uint64, 3), 2, set)
	})
}
