package boltfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/internal/test/need"
)

// model is what a file should hold, by bucket and key.
type model map[string]map[string]string

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t testing.TB, path string) *File {
	t.Helper()
	f, err := Open(path, Options{Mapping: 64 << 20})
	must(t, err)
	f.db.NoSync = true
	t.Cleanup(func() { f.Close() })
	return f
}

func create(t testing.TB) (*File, model) {
	t.Helper()
	f, m := open(t, filepath.Join(t.TempDir(), "file.db")), model{"empty": {}, "inline": {}, "large": {}}
	for _, name := range slices.Sorted(maps.Keys(m)) {
		must(t, f.Migrate(func(tx *bolt.Tx) error { _, err := tx.CreateBucket([]byte(name)); return err }))
	}
	return f, m
}

// keyOf is long, so that few keys make a tree of three levels.
func keyOf(n int) string { return fmt.Sprintf("%04d%0200d", n, 0) }

const keySpace = 400

// change sets or deletes some keys, of which puts in ten are set.
func (m model) change(f *File, random *rand.Rand, bucket string, keys, puts int) error {
	return f.Update(func(w *Writer) (err error) {
		b := w.Bucket(bucket, 0.5)
		for _, n := range random.Perm(keySpace)[:keys] {
			key := keyOf(n)
			if random.IntN(10) >= puts {
				delete(m[bucket], key)
				err = errors.Join(err, b.Delete([]byte(key)))
				continue
			}

			value := fmt.Append(nil, random.Uint64())
			if n%100 == 99 {
				value = bytes.Repeat(value, 500) // needs overflow pages
			}

			m[bucket][key] = string(value)
			err = errors.Join(err, b.Put([]byte(key), value))
		}
		return err
	})
}

// compare fails the test at the first wrong answer, whatever View returns afterwards.
func (m model) compare(t testing.TB, tx *Tx) error {
	t.Helper()
	for name, rows := range m {
		b, keys := tx.Bucket(name), slices.Sorted(maps.Keys(rows))
		var forward, backward []string
		c := b.Cursor()
		for k, _ := c.First(); k != nil; k, _ = c.Next() {
			forward = append(forward, string(k))
		}

		for k, _ := c.Last(); k != nil; k, _ = c.Prev() {
			backward = append(backward, string(k))
		}

		if slices.Reverse(backward); !b.Exists() || !slices.Equal(forward, keys) || !slices.Equal(backward, keys) {
			t.Fatalf("%s has %d keys forward and %d backward, want %d", name, len(forward), len(backward), len(keys))
		}

		ends := append(slices.Clone(keys), "")
		for n := range keySpace {
			key := keyOf(n)
			i, _ := slices.BinarySearch(keys, key)
			if k, _ := c.Seek([]byte(key)); string(k) != ends[i] || string(b.Get([]byte(key))) != rows[key] {
				t.Fatalf("%s: wrong answer for key %d", name, n)
			}
		}
	}
	return nil
}

func (m model) read(t testing.TB, f *File) error {
	t.Helper()
	return f.View(func(tx *Tx) error { return m.compare(t, tx) })
}

// probe looks up every key through a Probe.
func (m model) probe(t testing.TB, f *File) error {
	return f.View(func(tx *Tx) error {
		for name, rows := range m {
			p := tx.Bucket(name).Probe()
			if name == "large" && p.depth < probeDepth {
				t.Fatalf("a tree of %d levels is not probed", p.depth)
			}

			for n := range keySpace {
				if key := keyOf(n); string(p.Get([]byte(key))) != rows[key] {
					t.Fatalf("%s: wrong answer for key %d", name, n)
				}
			}
		}
		return nil
	})
}

func (m model) clone() model {
	c := model{}
	for name, rows := range m {
		c[name] = maps.Clone(rows)
	}
	return c
}

// sample returns the bytes of a closed file with every kind of page.
func sample(t testing.TB) ([]byte, model) {
	t.Helper()
	f, m := create(t)
	random := rand.New(rand.NewPCG(1, 1))
	must(t, errors.Join(m.change(f, random, "large", 300, 10), m.change(f, random, "inline", 2, 10), m.change(f, random, "large", 5, 5)))
	must(t, errors.Join(f.SaveFreelist(), f.Close()))
	data, err := os.ReadFile(f.path)
	must(t, err)
	return data[:f.tree.Load().pages*f.tree.Load().pageSize], m
}

func TestSoundFilesAreNeverCalledDamaged(t *testing.T) {
	f, m := create(t)
	random := rand.New(rand.NewPCG(2, 2))
	for round := range 150 {
		must(t, m.change(f, random, "large", random.IntN(keySpace), []int{9, 5, 0}[round/10%3]))
		must(t, errors.Join(m.read(t, f), f.Scrub(t.Context())))

		if round%7 == 0 {
			if round%2 == 0 {
				must(t, f.SaveFreelist())
			}
			must(t, f.Close())
			f = open(t, f.path)
		}
	}
}

// A reader that begins between a commit and its verification relies on when bbolt reuses pages.
func TestReaderDuringCommitKeepsItsPages(t *testing.T) {
	f, m := create(t)
	random := rand.New(rand.NewPCG(3, 3))
	must(t, m.change(f, random, "large", keySpace, 10))
	before, old := m.clone(), f.tree.Load()
	must(t, m.change(f, random, "large", keySpace, 10))
	committed := f.tree.Swap(old)
	must(t, f.View(func(tx *Tx) error {
		f.tree.Store(committed)
		for range 5 {
			must(t, m.change(f, random, "large", keySpace, 10))
		}
		return before.compare(t, tx)
	}))
}

// corrupt damages a file in place.
func corrupt(t *testing.T, path string, data []byte, random *rand.Rand) {
	t.Helper()
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	defer file.Close()

	size := os.Getpagesize()
	at := random.IntN(len(data)/size) * size
	switch kind := random.IntN(10); kind {
	case 0:
		_, err = file.WriteAt(make([]byte, size), int64(at))
	case 1:
		_, err = file.WriteAt(data[random.IntN(len(data)/size)*size:][:size], int64(at))
	case 2:
		err = file.Truncate(int64(max(at, 1)))
	default:
		at += random.IntN([]int{16, 128, size / 2}[kind%3]) // header, elements, data
		_, err = file.WriteAt([]byte{data[at] ^ 1<<random.IntN(8)}, int64(at))
	}

	must(t, err)
}

func TestDamageIsNeverServed(t *testing.T) {
	need.FullRun(t, "damages a file in many ways")

	data, original := sample(t)
	for name, use := range map[string]func(*File, model, *rand.Rand) error{
		"open":  nil,
		"read":  func(f *File, m model, _ *rand.Rand) error { return m.read(t, f) },
		"probe": func(f *File, m model, _ *rand.Rand) error { return m.probe(t, f) },
		"write": func(f *File, m model, r *rand.Rand) error { return m.change(f, r, "large", 100, 1) },
		"scrub": func(f *File, _ model, _ *rand.Rand) error { return f.Scrub(t.Context()) },
		"copy":  func(f *File, _ model, _ *rand.Rand) error { return f.Copy(io.Discard, func(*Tx) error { return nil }) },
	} {
		const rounds = 200
		path, found := filepath.Join(t.TempDir(), "file.db"), 0
		for seed := range uint64(rounds) {
			random, m := rand.New(rand.NewPCG(seed, 4)), original.clone()
			must(t, os.WriteFile(path, data, 0o600))

			if use == nil {
				corrupt(t, path, data, random)
			}

			f, err := Open(path, Options{})
			if use != nil {
				must(t, err)
				f.db.NoSync = true
				corrupt(t, path, data, random)
				err = use(f, m, random)
			}

			if err == nil {
				if err = m.read(t, f); err != nil && name != "write" { // a write sees only some pages
					t.Fatalf("%s, seed %d: missed that %v", name, seed, err)
				}
			}

			if err != nil {
				if found++; !errors.Is(err, ErrDamaged) {
					t.Fatalf("%s, seed %d: %v", name, seed, err)
				}
			}

			if f != nil {
				must(t, f.Close())
			}
		}

		if found < rounds/2 {
			t.Errorf("%s: only %d of %d corruptions hit something", name, found, rounds)
		}
	}
}

// bbolt falls back to the other meta page without a word, which would take back a vote or an acknowledged entry.
func TestLostTransactionIsDamage(t *testing.T) {
	data, _ := sample(t)
	for id := range metaPages {
		path, damaged := filepath.Join(t.TempDir(), "file.db"), bytes.Clone(data)
		damaged[id*os.Getpagesize()+40] ^= 1
		must(t, os.WriteFile(path, damaged, 0o600))

		if _, err := Open(path, Options{}); !errors.Is(err, ErrDamaged) {
			t.Errorf("meta page %d: %v", id, err)
		}

		f, err := Open(path, Options{MayRollBack: true})
		must(t, err)
		must(t, f.Close())
	}
}

func TestFileLostWhileOpen(t *testing.T) {
	for name, lose := range map[string]func(string) error{
		"deleted": os.Remove,
		"emptied": func(path string) error { return os.Truncate(path, 0) },
		"zeroed":  func(path string) error { return os.WriteFile(path, make([]byte, 1<<20), 0o600) },
	} {
		f, m := create(t)
		reports := 0
		f.OnDamage(func(error) { reports++ })
		must(t, lose(f.path))

		if scrub, read := f.Scrub(t.Context()), m.read(t, f); !errors.Is(scrub, ErrDamaged) || !errors.Is(read, ErrDamaged) || reports != 1 {
			t.Errorf("%s: scrub %v, read %v, %d reports", name, scrub, read, reports)
		}

		must(t, f.Close())
	}
}

func TestWritesOfOlderReleasesAreCheckedOnce(t *testing.T) {
	f, m := create(t)
	must(t, f.Close())
	db, err := bolt.Open(f.path, 0o600, nil)
	must(t, err)
	m["large"][keyOf(1)] = "old"
	must(t, db.Update(func(tx *bolt.Tx) error { return tx.Bucket([]byte("large")).Put([]byte(keyOf(1)), []byte("old")) }))
	must(t, db.Close())
	checks := 0
	for range 2 {
		f, err := Open(f.path, Options{CheckUnsealed: func(tx *Tx) error { checks++; return m.compare(t, tx) }})
		must(t, err)
		must(t, errors.Join(f.SaveFreelist(), f.Close()))
	}

	if checks != 1 {
		t.Errorf("checked %d times", checks)
	}
}

// FuzzOpen overwrites a part of a file. It must be refused, or be right and stay right when it is written.
func FuzzOpen(f *testing.F) {
	data, original := sample(f)
	for at := 0; at < len(data); at += os.Getpagesize() {
		f.Add(uint32(at+10), []byte{0xff})
	}

	f.Fuzz(func(t *testing.T, at uint32, patch []byte) {
		path, damaged, m := filepath.Join(t.TempDir(), "file.db"), bytes.Clone(data), original.clone()
		copy(damaged[at%uint32(len(data)):], patch)
		must(t, os.WriteFile(path, damaged, 0o600))
		file, err := Open(path, Options{CheckUnsealed: func(*Tx) error { return errors.New("the seal is gone") }})
		if errors.Is(err, ErrDamaged) {
			return
		}

		must(t, err)
		defer file.Close()

		file.db.NoSync = true
		must(t, errors.Join(m.read(t, file), m.change(file, rand.New(rand.NewPCG(5, 5)), "large", 100, 5), m.read(t, file)))
	})
}
