package continuous

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

// contents is a table that can only be read. It counts the calls.
type contents struct {
	Table
	byID  map[int64][]byte
	calls int
}

func (c *contents) Read(_ context.Context, rows []Row) (found [][]byte, err error) {
	c.calls++
	for _, r := range rows {
		found = append(found, c.byID[r.ID])
	}
	return found, nil
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// switchedChain returns the replay of an empty state, whose chain has one entry in each batch. The first half has
// format 1. Each entry writes an audit entry whose target is its index.
func switchedChain(t *testing.T, batches uint64) (*replay, *contents) {
	var effects effectList
	leader := teststate.New(t).Store
	leader.LogEffects(&effects)

	key := secret.NewClusterSecret()
	table := &contents{byID: map[int64][]byte{}}
	chain := chainKey{id: "former", format: commandFormat}

	var rows catalog
	for index := uint64(1); index <= batches; index++ {
		at := onDay(0) + iam.Time(index)
		record := &fsm.RecordAudit{Entries: []iam.AuditEntry{
			{At: at, Type: "test.happened", Actor: iam.ActorSystem, Target: fmt.Sprint(index), Result: iam.AuditSuccess},
		}}

		var b batch
		command := must(fsm.Encode(fsm.Origin{Actor: iam.ActorSystem}, at, record))
		b.Entries = []entry{{Index: index, Term: 1, Data: command}}
		if err := applyEntries(leader, 0, b.Entries); err != nil {
			t.Fatal(err)
		}

		header := chain.header(KindBatch)
		if index > batches/2 {
			header = chain.successor().header(KindBatch)
			b = batch{Effects: effects[index-1:]}
		}

		header.AfterIndex = index - 1
		header.LastIndex = index
		header.At = at
		content := must(sealBatch(b, key))
		rows = append(rows, recordWithID(signRow(header, content, key), int64(index)))
		table.byID[int64(index)] = content
	}

	return &replay{
		plan:  plan{chain: rows.familyOf(func(chainKey) bool { return true })[0]},
		table: table,
		key:   key,
		base:  &backup.Unpacked{Path: filepath.Join(t.TempDir(), "base.db")},
		state: teststate.New(t).Store,
	}, table
}

func recordWithID(row Row, id int64) *record {
	row.ID = id
	return &record{Row: row}
}

func TestWalkLaterSeesTheRowsOfBothFormats(t *testing.T) {
	for lost, want := range map[int64][]string{
		0: {"1", "2", "3", "4", "5", "6"},
		2: {"1"},
		5: {"1", "2", "3", "4"},
	} {
		r, table := switchedChain(t, 6)
		delete(table.byID, lost)

		var targets []string
		err := r.walkLater(t.Context(), func(effect store.Effect) error {
			for _, change := range effect.Rows {
				if audit, isAudit := must(change.Row()).(iam.AuditEntry); isAudit {
					targets = append(targets, audit.Target)
				}
			}
			return nil
		})

		if err != nil || !slices.Equal(targets, want) {
			t.Errorf("without batch %d: got %v (%v), want %v", lost, targets, err, want)
		}
		if meta := must(r.state.Meta()); meta.Index != 0 || table.calls != 1 {
			t.Errorf("the state has moved to entry %d, after %d calls", meta.Index, table.calls)
		}
		if left := must(os.ReadDir(filepath.Dir(r.base.Path))); len(left) > 0 {
			t.Errorf("the walk has left %v", left)
		}
	}
}

func TestDownloadKeepsTheOrderAcrossCalls(t *testing.T) {
	key := secret.NewClusterSecret()
	table := &contents{byID: map[int64][]byte{}}

	var rows []*record
	for id := range int64(2*readRowsPerCall + 1) {
		table.byID[id] = fmt.Append(nil, id)
		rows = append(rows, recordWithID(signRow(Header{}, table.byID[id], key), id))
	}
	rows[0].Bytes = 2 * readBytesPerCall

	next := 0
	for row, err := range download(t.Context(), table, rows) {
		if err != nil || string(row.content) != fmt.Sprint(next) {
			t.Fatalf("got %q (%v), want row %d", row.content, err, next)
		}
		next++
	}

	if next != len(rows) || table.calls != 3 {
		t.Errorf("got %d rows in %d calls, want %d in 3", next, table.calls, len(rows))
	}
}

func TestCommandsThatCannotBeReplayedAreRefused(t *testing.T) {
	const commandMinVersion = 3
	for want, forge := range map[string]func(*batch){
		"the state hash differs": func(b *batch) { b.StateHash = make([]byte, sha256.Size) },
		"needs command version 999": func(b *batch) {
			var command map[uint64]any
			if err := store.Decode(b.Entries[0].Data, &command); err != nil {
				t.Fatal(err)
			}

			command[commandMinVersion] = 999
			b.Entries[0].Data = store.Encode(command)
		},
	} {
		r, table := switchedChain(t, 2)
		r.until = endOfTime
		first := openedBatch{record: r.chain.rows[0], batch: must(openBatch(table.byID[1], r.key))}
		forge(&first.batch)

		if err := r.applyCommands(first, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
