//go:build system

package fsm

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TestRecordedImportsChangeNobodyAgain sends each recorded batch once more at the end of its log. If the old rules
// change no user and no client, today's must not, neither when they convert the records nor afterwards.
func TestRecordedImportsChangeNobodyAgain(t *testing.T) {
	files, err := filepath.Glob("testdata/releases/*.gob.gz")
	if err != nil {
		t.Fatal(err)
	}

	empty, compared := start(t), 0
	for _, file := range files {
		recorded := readRecording(t, file)
		oldRules := iam.CommandVersion(max(versionOfOldMarks, recorded.Version)) // older rules can't read newer records
		for _, log := range recorded.Logs {
			batches := importBatchesOf(log)
			if len(batches) == 0 {
				continue
			}

			_, _ = replayLog(empty.fsm, log, func(tx *store.Tx) { // some old logs end in an entry that is damaged
				for i, batch := range batches {
					if changesOfRepeat(tx, batch, oldRules) != "" {
						continue
					}

					compared++
					if diff := changesOfRepeat(tx, batch, version); diff != "" {
						t.Errorf("%s, %s, batch %d: %s", file, log.Test, i, diff)
					}
				}
			})
		}
	}

	t.Logf("%d batches", compared)
	if compared == 0 {
		t.Error("no import is recorded")
	}
}

// importBatchesOf returns the batches whose rows no later batch has brought again.
func importBatchesOf(log recordedLog) (batches []*ImportBatch) {
	isBrought := map[iam.ID]bool{}
	for _, entry := range slices.Backward(log.Entries) {
		_, cmd, _ := decode(entry.Data, Version())
		batch, isImport := cmd.(*ImportBatch)
		if !isImport || entry.Outcome.Refusal != "" {
			continue
		}

		ids := accountsOf(batch)
		if len(ids) > 0 && !slices.ContainsFunc(ids, func(id iam.ID) bool { return isBrought[id] }) {
			batches = append(batches, batch)
		}
		for _, id := range ids {
			isBrought[id] = true
		}
	}
	return batches
}

func accountsOf(batch *ImportBatch) (ids []iam.ID) {
	for i := range batch.Users {
		ids = append(ids, batch.Users[i].User.ID)
	}
	for i := range batch.Clients {
		ids = append(ids, batch.Clients[i].Client.ID)
	}
	return ids
}

// changesOfRepeat applies a batch twice, and takes that back.
func changesOfRepeat(tx *store.Tx, batch *ImportBatch, rules iam.CommandVersion) (diff string) {
	read := func() (rows []any) {
		for _, id := range accountsOf(batch) {
			u, _ := tx.User(id)
			c, _ := tx.Client(id)
			rows = append(rows, u, c)
		}
		return rows
	}

	_ = tx.Attempt(func() error {
		before := read()
		batch.Rehearsal, tx.Meta.Needs = true, uint64(rules)
		for range 2 {
			_, _ = batch.apply(tx, Meta{Index: tx.Meta.Index + 1, At: tx.Meta.Time, Version: rules}) // it may be refused now
		}

		diff = cmp.Diff(before, read())
		return errors.ErrUnsupported
	})
	return diff
}
