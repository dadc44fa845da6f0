package store

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
)

// TestBacklog compares a store with plain maps while index entries wait, move on in laps, and are read again after a crash.
func TestBacklog(t *testing.T) {
	need.FullRun(t, "writes thousands of rows")

	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newLayered(t, seed)
			defer func() { _ = l.store.Close() }()

			laps := 0
			for range 250 {
				s := l.store
				s.flushing.Lock()
				s.backlogLimits = backlogLimits{bytes: 200 + 100*int(seed), chunks: 30, step: 10, pack: 1 + int(seed)}
				s.flushing.Unlock()

				switch n := l.random.IntN(20); {
				case n == 0:
					l.crash()
				case n < 4:
					s.calm.Store(calmRounds)
					s.flushAndDrain()
				case n < 10:
					flush(t, s)
				default:
					l.bulk = n < 16
					l.change()
				}

				l.look(l.store)
				if b := l.store.state.Load().backlog; b != nil && b.first > 0 {
					laps++
				}
			}

			if laps == 0 {
				t.Error("no lap has ended")
			}
		})
	}
}

func importUsers(t *testing.T, s *Store, from, count int) {
	t.Helper()
	update(t, s, func(tx *Tx) {
		tx.InBulk()
		for n := from; n < from+count; n++ {
			name := fmt.Sprint("user", n*7919%10007)
			tx.PutUser(iam.User{
				ID:        iam.ID{14: byte(n >> 8), 15: byte(n)},
				Username:  name,
				Email:     name + "@example.org",
				CreatedAt: iam.Time(n * 31 % 97),
			})
		}
	})

	flush(t, s)
}

func TestBacklogIsBoundedAndEndsByItself(t *testing.T) {
	s := open(t)
	s.flushing.Lock()
	s.backlogLimits.bytes = 16 << 10
	s.flushing.Unlock()

	for batch := range 40 {
		importUsers(t, s, 1+batch*50, 50)
		if b := s.state.Load().backlog; b != nil && (b.size() > 32<<10 || b.end-b.first > 100) {
			t.Fatalf("after batch %d the backlog has %d bytes and %d chunks", batch, b.size(), b.end-b.first)
		}
	}

	check(t, s)
	for deadline := time.Now().Add(time.Minute); s.state.Load().backlog != nil; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the backlog is never written")
		}
	}

	if n := entries(t, s, backlogBucket); n > 0 {
		t.Errorf("%d chunks are left", n)
	}
}

// TestCopiesHaveTheBacklog: snapshots and backups are whole while an import runs.
func TestCopiesHaveTheBacklog(t *testing.T) {
	s := open(t)
	importUsers(t, s, 1, 300)
	var file bytes.Buffer
	if _, err := s.Copy(&file); err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "copy.db")
	if err := os.WriteFile(path, file.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}

	finds := func(where string, s *Store) {
		view(t, s, func(r *Reader) {
			if _, found := r.UserByUsername("user7919"); !found {
				t.Errorf("%s lacks a name", where)
			}
		})
	}

	read, err := OpenReadOnly(path)
	if err != nil {
		t.Fatal(err)
	}

	finds("a file that is only read", read)
	check(t, read)

	if err := read.viewFile(checkUnsealed); err != nil {
		t.Errorf("without its seal: %v", err)
	}
	if err := read.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.Fork(func(fork *Store) error { finds("a fork", fork); return nil }); err != nil {
		t.Fatal(err)
	}

	other := open(t)
	if err := other.Replace(path); err != nil {
		t.Fatal(err)
	}

	finds("a store that was replaced", other)
}

// TestNewLayoutDropsTheBacklog: an index that is made anew gets no entries that waited for the old one, and the others lose none.
func TestNewLayoutDropsTheBacklog(t *testing.T) {
	s := open(t)
	importUsers(t, s, 1, 300)
	update(t, s, func(tx *Tx) {
		tx.InBulk()
		tx.fail(tx.bucket("users_by_group").put([]byte("of another form"), []byte("key")))
		tx.Meta.Layout = 2
	})

	flush(t, s)
	path := filepath.Join(t.TempDir(), "state.db")
	leave(t, s, path)
	migrated := openAt(t, path)
	if stale, names := entries(t, migrated, "users_by_group"), entries(t, migrated, "users_by_username"); stale != 0 || names != 300 {
		t.Errorf("%d entries of the old form, and %d names of 300", stale, names)
	}
}

// TestPackedLayersAreFew: a lookup searches each run of a layer.
func TestPackedLayersAreFew(t *testing.T) {
	l := newLayer()
	for n := range uint64(100) {
		l.set("users_by_email", sequenceKey(n*37%100), []byte("id"))
		l.pack(1)
		if runs := len(l.part("users_by_email").packed); runs == 0 || runs > 7 {
			t.Fatalf("%d transactions left %d runs", n+1, runs)
		}
	}

	if got := len(l.part("users_by_email").merged().starts); got != 100 {
		t.Errorf("%d entries of 100", got)
	}
}

func FuzzParseRun(f *testing.F) {
	var sample run
	sample.add([]byte("b"), []byte("1"))
	sample.add([]byte("a"), []byte("2"))
	sample.add([]byte("b"), nil)
	f.Add(sample.data)
	f.Add(sample.data[:7])
	f.Fuzz(func(t *testing.T, records []byte) {
		r, err := parseRun("index", records)
		for i := 0; err == nil && i < len(r.starts); i++ {
			key, _ := r.entry(i)
			if at, found := r.find(key); !found || at != i {
				t.Fatalf("record %d of %x is found at %d, %v", i, records, at, found)
			}
		}
	})
}
