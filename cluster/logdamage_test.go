//go:build clusters

package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/store"
)

func noError(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

const sampleEntries = 60

// sampleLog returns an open log with a vote and sampleEntries entries.
func sampleLog(t *testing.T) *raftLog {
	log, err := openLog(filepath.Join(t.TempDir(), "log.db"))
	noError(t, err)
	t.Cleanup(func() { log.Close() })
	var batch []*raft.Log
	for i := range uint64(sampleEntries) {
		batch = append(batch, sampleEntry(i+1))
	}

	noError(t, log.SetUint64(currentTerm, 6), log.SetUint64([]byte(voteTermKey), 6), log.Set([]byte(voteCandidateKey), []byte("node-a:7400")), log.StoreLogs(batch))
	return log
}

func readFile(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	noError(t, err)
	return data
}

// overwrite changes a file in place, as a disk does.
func overwrite(t *testing.T, path string, data []byte) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	noError(t, err)
	_, err = file.Write(data)
	noError(t, err, file.Close())
}

func TestLogDamageIsDetected(t *testing.T) {
	need.FullRun(t, "damages a file in many ways")

	replace := func(old, changed string) func(now, earlier []byte) []byte {
		return func(now, _ []byte) []byte { return bytes.ReplaceAll(now, []byte(old), []byte(changed)) }
	}

	number := func(n uint64) string { return string(encodeNumber(n)) }
	for name, damage := range map[string]func(now, earlier []byte) []byte{
		"data":               replace("command", "commend"),
		"name of a checksum": replace("Extensions", "Extensionr"),
		"higher term":        replace("CurrentTerm"+number(6), "CurrentTerm"+number(7)),
		"lower term":         replace("CurrentTerm"+number(6), "CurrentTerm"+number(4)),
		"term of the vote":   replace(voteTermKey+number(6), voteTermKey+number(4)),
		"candidate":          replace("node-a", "node-c"),
		"lost end":           func(_, earlier []byte) []byte { return earlier },
		"lost meta page": func(now, earlier []byte) []byte {
			return append(earlier[:2*os.Getpagesize()], now[2*os.Getpagesize():]...)
		},
	} {
		for _, when := range []string{"running", "stopped", "crashed"} {
			t.Run(name+"/"+when, func(t *testing.T) {
				log := sampleLog(t)
				path, earlier := log.path, readFile(t, log.path)
				noError(t, log.StoreLog(sampleEntry(sampleEntries+1)))

				switch when {
				case "stopped":
					noError(t, log.Close())
				case "crashed": // once the mark has followed
					for mark, _ := readMark(path); mark.Last != sampleEntries+1; mark, _ = readMark(path) {
						time.Sleep(10 * time.Millisecond)
					}
					path = filepath.Join(t.TempDir(), "log.db")
					overwrite(t, markPath(path), readFile(t, markPath(log.path)))
				}

				overwrite(t, path, damage(readFile(t, log.path), earlier))
				var err error
				if when == "running" {
					err = log.Scrub(t.Context())
				} else {
					_, err = openLog(path)
				}

				if !errors.Is(err, store.ErrDamaged) {
					t.Errorf("the damage is not found: %v", err)
				}
			})
		}
	}
}

// A crash between any write and its mark must not look like damage.
func TestMarkMayLagOneWrite(t *testing.T) {
	log := sampleLog(t)
	for i, write := range []func() error{
		func() error { return log.SetUint64(currentTerm, 7) },
		func() error { return log.SetUint64([]byte(voteTermKey), 7) },
		func() error { return log.Set([]byte(voteCandidateKey), []byte("node-b:7400")) },
		func() error { return log.StoreLog(sampleEntry(sampleEntries + 1)) },
		func() error { return log.DeleteRange(1, 10) },
		func() error { return log.DeleteRange(50, sampleEntries+1) },
	} {
		log.mu.Lock()
		before := log.currentMark()
		log.mu.Unlock()
		before.Truncating = i == 5 // as DeleteRange writes it first
		noError(t, write())
		crashed := filepath.Join(t.TempDir(), "log.db")
		overwrite(t, crashed, readFile(t, log.path))
		noError(t, writeMark(crashed, before))

		if _, _, err := inspectLog(crashed); err != nil {
			t.Errorf("write %d: %v", i, err)
		}
	}

	noError(t, log.Close())
	overwrite(t, markPath(log.path), []byte("garbage"))

	if _, _, err := inspectLog(log.path); err != nil {
		t.Errorf("a damaged mark condemns the log: %v", err)
	}
}

// Whichever bit changes under an open log, it returns the right entry or reports damage.
func TestOpenLogNeverReturnsDamage(t *testing.T) {
	need.FullRun(t, "damages a file in many ways")

	for seed := range uint64(40) {
		random, log := rand.New(rand.NewPCG(seed, 0)), sampleLog(t)
		data, size := readFile(t, log.path), os.Getpagesize()
		pages := len(bytes.TrimRight(data, "\x00")) / size
		data[random.IntN(pages)*size+random.IntN([]int{16, 128, size}[seed%3])] ^= 1 << random.IntN(8)
		overwrite(t, log.path, data)

		if err := log.StoreLog(sampleEntry(sampleEntries + 1)); err != nil && !errors.Is(err, store.ErrDamaged) {
			t.Fatalf("seed %d: %v", seed, err)
		}

		for i := range uint64(sampleEntries) {
			var got raft.Log
			if err := log.GetLog(i+1, &got); !errors.Is(err, store.ErrDamaged) && (err != nil || !cmp.Equal(&got, sampleEntry(i+1))) {
				t.Fatalf("seed %d, entry %d: %v", seed, i+1, err)
			}
		}

		noError(t, log.Close())
	}
}

// Release 0.3.0 appends a checksum to each entry and seals the file. Earlier ones use the library, with either time format.
func TestEntriesOfEarlierReleasesGetChecksums(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.db")
	library, err := raftboltdb.New(raftboltdb.Options{Path: path})
	noError(t, err)
	noError(t, library.SetUint64(currentTerm, 2), library.StoreLog(sampleEntry(1)), library.Close())
	sealed, err := boltfile.Open(path, boltfile.Options{})
	noError(t, err)
	var value []byte
	noError(t, codec.NewEncoderBytes(&value, new(codec.MsgpackHandle)).Encode(sampleEntry(2)))
	noError(t, sealed.Update(func(w *boltfile.Writer) error {
		return w.Bucket(entriesBucket, bolt.DefaultFillPercent).Put(encodeNumber(2), binary.BigEndian.AppendUint32(value, crc32.ChecksumIEEE(value)))
	}), sealed.Close())
	noError(t, writeMark(path, logMark{Transaction: 1000, Last: 1000})) // of a log that 0.3.0 has set aside since

	log, err := openLog(path)
	noError(t, err)
	replicated := withChecksums([]*raft.Log{sampleEntry(3)}) // by a node that was rolled back
	noError(t, log.StoreLogs(replicated), log.Scrub(t.Context()))
	for i := range uint64(3) {
		var got raft.Log
		if err := log.GetLog(i+1, &got); err != nil || !cmp.Equal(&got, sampleEntry(i+1)) {
			t.Errorf("entry %d is %+v, %v", i+1, got, err)
		}
	}
	noError(t, log.Close())
	if _, _, err := inspectLog(path); err != nil {
		t.Error(err)
	}
}

func TestChooseHistory(t *testing.T) {
	// Each digit is the term of an entry, from index 1 on. A dot is an entry that the log does not have.
	for _, row := range []struct {
		name   string
		logs   []string
		states []entryID
		base   uint64
		want   string
	}{
		{"log alone", []string{"1122"}, nil, 0, "1122"},
		{"state ahead of all logs", []string{"11"}, []entryID{{2, 4}}, 4, ""},
		{"state of another node", []string{"..2233", "1122"}, []entryID{{1, 1}, {2, 3}}, 3, "...233"},
		{"logs fill each other's holes", []string{"11.22", "1112"}, nil, 0, "11122"},
		{"replaced entries are left out", []string{"112222", "113"}, nil, 0, "113"},
		{"an entry of a lost election does not displace a committed one", []string{"13", "124"}, nil, 0, "124"},
		{"state of a forgotten history", []string{"1133"}, []entryID{{2, 5}, {1, 2}}, 2, "..33"},
		{"gap", []string{"....33"}, []entryID{{1, 2}}, 2, "....33"},
	} {
		g := new(Gathered)
		for _, id := range row.states {
			g.states = append(g.states, stateCopy{entryID: id, path: "state", meta: store.Meta{Index: id.index}})
		}

		for _, terms := range row.logs {
			log := &logCopy{path: terms}
			for i, term := range terms {
				if term != '.' {
					log.ids = append(log.ids, entryID{uint64(term - '0'), uint64(i + 1)})
				}
			}

			g.logs = append(g.logs, log)
		}

		g.chooseHistory()
		var got []byte
		for _, run := range g.runs {
			got = append(append(got, bytes.Repeat([]byte("."), int(run.First)-1-len(got))...), run.log.path[run.First-1:run.Last]...)
		}

		if string(got) != row.want || g.Meta.Index != row.base || slices.Equal(g.Missing, []Span{{3, 4}}) != (row.name == "gap") {
			t.Errorf("%s: state %d, entries %s, missing %v", row.name, g.Meta.Index, got, g.Missing)
		}
	}
}

func TestOnlyOwnDamagedFoldersCount(t *testing.T) {
	d, err := openDataDir(t.TempDir(), "a")
	noError(t, err)
	const future = "damaged-29990101T000000.000Z"
	noError(t, os.Mkdir(filepath.Join(d.path, "damaged-notes"), 0o700), os.Mkdir(filepath.Join(d.path, future), 0o700))
	kept, err := d.newDamagedFolder()
	noError(t, err)

	if got := damagedCopies(d.path); !slices.Equal(got, []string{future, filepath.Base(kept.path)}) {
		t.Errorf("the copies, oldest first, are %q", got)
	}
}

func FuzzLogFormats(f *testing.F) {
	var entry []byte
	noError(f, codec.NewEncoderBytes(&entry, new(codec.MsgpackHandle)).Encode(withChecksums([]*raft.Log{sampleEntry(1)})[0]))
	f.Add(entry)
	f.Add(logMark{Transaction: 3, Last: 2, Closed: true}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if mark, ok := decodeMark(data); ok {
			if again, ok := decodeMark(mark.encode()); !ok || again != mark {
				t.Errorf("%+v becomes %+v", mark, again)
			}
		}

		if e, err := decodeStoredEntry(encodeNumber(1), data); err == nil && e.Index != 1 {
			t.Errorf("entry %d passes as entry 1", e.Index)
		}
	})
}
