package fsm

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/store"
)

// At a release, every log that the tests of this package apply is recorded with the outcome of each entry. All later versions
// must reach the same outcomes, or they would diverge from that release in a mixed cluster and when they replay its log.
var recordTo = flag.String("record", "", "write the logs that the tests apply, with their outcomes, to this new file")

// Longer logs test limits by repetition, and are cut so that the recording stays small.
const maxRecordedEntries, maxRecordedEntry = 300, 8 << 10

// oldestExactVersion is the lowest command version of whose rules none has been deleted.
const oldestExactVersion = 10

type recording struct {
	Version uint64 // of the release's commands
	Logs    []recordedLog
}

type recordedLog struct {
	Test    string
	Needs   uint64 // the command version in force before the first entry
	Entries []recordedEntry
}

type recordedEntry struct {
	Index, Term uint64
	Type        raft.LogType
	Data        []byte
	Outcome     entryOutcome
}

type entryOutcome struct {
	Refusal      string
	State, Value [3]byte // the first bytes of their hashes
}

// TestRecordedLogs fails if a command of a released version has another outcome today. Never record again to make it pass:
// give the new rule an iam.VersionRule. Logs that begin below oldestExactVersion are left to TestOldLogsKeepTheirFacts.
func TestRecordedLogs(t *testing.T) {
	need.FullRun(t, "replays the logs of every release")
	files, err := filepath.Glob("testdata/releases/*.gob.gz")
	if err != nil || len(files) == 0 {
		t.Fatalf("no release is recorded: %v", err)
	}

	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".gob.gz")
		t.Run(name, func(t *testing.T) {
			release, empty, accepted := readRecording(t, file), start(t), map[Kind]bool{}
			for _, log := range release.Logs {
				if log.Needs < oldestExactVersion {
					continue
				}

				got, err := replayLog(empty.fsm, log)
				if err != nil {
					t.Fatalf("%s: %v", log.Test, err)
				}

				for i, entry := range log.Entries {
					e, cmd, _ := decode(entry.Data, Version()) // a configuration is no command
					accepted[e.Kind] = accepted[e.Kind] || entry.Outcome.Refusal == ""
					if got[i] != entry.Outcome {
						t.Errorf("%s, entry %d, %T: the outcome is %+v, and was %+v", log.Test, entry.Index, cmd, got[i], entry.Outcome)
						break
					}
				}
			}

			for kind, registered := range registry {
				if Needs(registered.build()) <= release.Version && !accepted[kind] && !t.Failed() {
					t.Errorf("%T is not in the recording: if it is new, give it a later version in the registry", registered.build())
				}
			}
		})
	}
}

// replayLog applies a log to an empty state, which stays empty. After an error it returns the outcomes so far.
func replayLog(f *FSM, log recordedLog, atEnd ...func(*store.Tx)) (outcomes []entryOutcome, err error) {
	err = f.Store.DryRun(func(tx *store.Tx) error {
		tx.Meta.Needs = log.Needs
		for _, entry := range log.Entries {
			answer, err := f.applyEntry(tx, &raft.Log{Index: entry.Index, Term: entry.Term, Type: entry.Type, Data: entry.Data})
			if err != nil {
				return fmt.Errorf("entry %d: %w", entry.Index, err)
			}

			tx.Meta.Index, tx.Meta.Term = entry.Index, entry.Term
			response, _ := answer.(Response)
			e, _, _ := decode(entry.Data, Version())
			if e.Kind == kindImportBatch {
				response.Result.Value = nil // it holds sentences, which may be reworded
			}

			state, value := tx.StateHash(), sha256.Sum256(response.Result.Value)
			outcome := entryOutcome{State: [3]byte(state[:]), Value: [3]byte(value[:])}
			if response.Refusal != nil {
				outcome.Refusal = string(response.Refusal.Code)
			}

			outcomes = append(outcomes, outcome)
		}

		for _, inspect := range atEnd {
			inspect(tx)
		}
		return nil
	})
	return outcomes, err
}

func readRecording(t *testing.T, path string) (r recording) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	z, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = gob.NewDecoder(z).Decode(&r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

var recorder = struct {
	sync.Mutex
	logs map[*machine]recordedLog
}{logs: map[*machine]recordedLog{}}

// recordEntries notes what is delivered to the machine.
func (m *machine) recordEntries(batch []*raft.Log) {
	if *recordTo == "" {
		return
	}

	recorder.Lock()
	defer recorder.Unlock()

	log, begun := recorder.logs[m]
	if !begun {
		meta, _ := m.store.Meta() // some tests break the store on purpose
		log = recordedLog{Test: m.Name(), Needs: meta.Needs}
	}

	for _, e := range batch {
		n := len(log.Entries)
		if n < maxRecordedEntries && len(e.Data) <= maxRecordedEntry && (n == 0 || log.Entries[n-1].Index < e.Index) {
			log.Entries = append(log.Entries, recordedEntry{Index: e.Index, Term: e.Term, Type: e.Type, Data: e.Data})
		}
	}

	recorder.logs[m] = log
}

// writeRecording takes the outcomes from a replay, because some tests also write to the store directly.
func writeRecording(path string) error {
	dir, err := os.MkdirTemp("", "recording")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	s, err := store.Open(filepath.Join(dir, "state.db"))
	if err != nil {
		return err
	}
	defer s.Close()

	f, err := New(Config{Store: s})
	if err != nil {
		return err
	}

	r := recording{Version: cmp.Or(*recordVersion, Version())}
	for _, log := range slices.SortedFunc(maps.Values(recorder.logs), func(a, b recordedLog) int { return strings.Compare(a.Test, b.Test) }) {
		log = log.limitedTo(r.Version)

		// Each log also runs in a cluster that is being upgraded: by the previous rules, until an entry needs newer ones.
		for _, needs := range slices.Compact([]uint64{log.Needs, OldestVersion}) {
			log.Needs = needs
			outcomes, _ := replayLog(f, log) // the log ends before an entry that a test has damaged
			log.Entries = slices.Clone(log.Entries[:len(outcomes)])
			for i, outcome := range outcomes {
				log.Entries[i].Outcome = outcome
			}

			r.Logs = append(r.Logs, log)
		}
	}

	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}

	z, _ := gzip.NewWriterLevel(file, gzip.BestCompression)
	return errors.Join(gob.NewEncoder(z).Encode(r), z.Close(), file.Close(), checkRulesHaveCases(f, r))
}
