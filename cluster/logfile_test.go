//go:build clusters

package cluster

import (
	"bytes"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolt "go.etcd.io/bbolt"

	"github.com/keystone-auth/keystone/store"
)

func sampleEntry(index uint64) *raft.Log {
	return &raft.Log{
		Index:      index,
		Term:       1,
		Data:       bytes.Repeat([]byte("command"), int(index)),
		AppendedAt: time.Unix(int64(index), 5),
	}
}

// Earlier releases open the log with raft-boltdb, before an upgrade and after a rollback.
func TestLogIsInterchangeableWithRaftBoltDB(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.db")
	for round := range uint64(5) {
		var log interface {
			raft.LogStore
			raft.StableStore
			Close() error
		}

		var err error
		if round%2 == 0 {
			log, err = raftboltdb.New(raftboltdb.Options{Path: path, MsgpackUseNewTimeFormat: true})
		} else {
			log, err = openLog(path)
		}

		if err != nil {
			t.Fatal(err)
		}
		if term, _ := log.GetUint64(currentTerm); term != round {
			t.Errorf("round %d: term %d", round, term)
		}

		var batch []*raft.Log
		for i := range uint64(200) {
			batch = append(batch, sampleEntry(200*round+i+1))
		}

		if err := errors.Join(log.SetUint64(currentTerm, round+1), log.StoreLogs(batch), log.DeleteRange(0, 70*round)); err != nil {
			t.Fatal(err)
		}

		first, _ := log.FirstIndex()
		last, _ := log.LastIndex()
		if first != 70*round+1 || last != 200*(round+1) || log.GetLog(first-1, new(raft.Log)) != raft.ErrLogNotFound {
			t.Errorf("round %d: entries %d to %d", round, first, last)
		}

		for i := first; i <= last; i += 13 {
			var got raft.Log
			err := log.GetLog(i, &got)

			if round%2 == 0 {
				got.Extensions = nil // the bare library returns our checksum
			}
			if err != nil || !cmp.Equal(&got, sampleEntry(i)) {
				t.Fatalf("round %d, entry %d: %v", round, i, err)
			}
		}

		log.Close()
	}
}

func TestEntriesAreVerifiedWithoutTheSeal(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.db")
	log, err := openLog(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.StoreLog(sampleEntry(1)), log.Close()); err != nil {
		t.Fatal(err)
	}

	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}

	err = db.Update(func(tx *bolt.Tx) error {
		b, key := tx.Bucket([]byte(entriesBucket)), encodeNumber(1)
		return b.Put(key, bytes.Replace(b.Get(key), []byte("command"), []byte("commend"), 1))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := openLog(path); !errors.Is(err, store.ErrDamaged) {
		t.Errorf("openLog = %v", err)
	}
}
