package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
)

// raftLog is the log and the votes of this node. raft-boltdb reads and writes them, and this wrapper detects damage: each
// entry gets a checksum (logentry.go), and a mark in a second file says where the log ends and what the votes are (logmark.go).
type raftLog struct {
	store    *raftboltdb.BoltStore
	file     *boltfile.Watched
	path     string
	readOnly bool
	closed   atomic.Bool

	mu      sync.Mutex // held during each write, and for the fields below
	held    spans      // the indexes of the entries in the file
	mark    logMark    // what the file holds now; the mark on disk follows it
	markDue *time.Timer
	// replacedFrom is the lowest index from which the end of the log was deleted since a compaction began; 0: none.
	replacedFrom uint64
	broken       error // once set, all writes fail with this error

	switching sync.RWMutex // held while a compaction replaces the file; taken after mu
	marking   sync.Mutex   // held while the mark is written; taken last
}

// guard runs fn, which uses raft-boltdb, unless the log is closed or damaged.
func (l *raftLog) guard(fn func() error) error {
	if l.closed.Load() {
		return bolterrors.ErrDatabaseNotOpen
	}
	return l.file.Guard(fn)
}

// entries returns the indexes of the entries in the log.
func (l *raftLog) entries() spans {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.held
}

// FirstIndex implements raft.LogStore.
func (l *raftLog) FirstIndex() (uint64, error) {
	return l.readEnd((*raftboltdb.BoltStore).FirstIndex, spans.first)
}

// LastIndex implements raft.LogStore.
func (l *raftLog) LastIndex() (uint64, error) {
	return l.readEnd((*raftboltdb.BoltStore).LastIndex, spans.last)
}

func (l *raftLog) readEnd(read func(*raftboltdb.BoltStore) (uint64, error), want func(spans) uint64) (index uint64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	err = l.guard(func() (err error) {
		if index, err = read(l.store); err == nil && index != want(l.held) {
			return l.file.MarkDamaged(fmt.Errorf("entry %d is missing", want(l.held)))
		}
		return err
	})
	return index, err
}

// GetLog implements raft.LogStore.
func (l *raftLog) GetLog(index uint64, entry *raft.Log) error {
	if l.whileInPlace(func() error { return l.guard(func() error { return l.readEntry(index, entry) }) }) == nil {
		return nil
	}
	l.mu.Lock() // a missing entry proves damage only if no write is running
	defer l.mu.Unlock()
	return l.readHeldEntry(index, entry)
}

// whileInPlace calls fn, which reads the file without l.mu, and keeps a compaction from replacing the file meanwhile.
func (l *raftLog) whileInPlace(fn func() error) error {
	l.switching.RLock()
	defer l.switching.RUnlock()
	return fn()
}

func (l *raftLog) readEntry(index uint64, entry *raft.Log) error {
	*entry = raft.Log{}
	if err := l.store.GetLog(index, entry); err != nil {
		return err
	}
	// Opening for writing adds the missing checksums. Opening for reading has verified those entries in another way.
	return takeChecksum(index, entry, !l.readOnly)
}

// readHeldEntry is GetLog for a caller that holds l.mu.
func (l *raftLog) readHeldEntry(index uint64, entry *raft.Log) error {
	return l.guard(func() error {
		if !l.held.has(index) {
			return raft.ErrLogNotFound
		}
		if l.readEntry(index, entry) != nil {
			return l.file.MarkDamaged(fmt.Errorf("entry %d is missing or has changed", index))
		}
		return nil
	})
}

// StoreLog implements raft.LogStore.
func (l *raftLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *raftLog) StoreLogs(entries []*raft.Log) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	end := l.held.last()
	if err := l.commit(l.checkPages(end, end), func() error { return l.store.StoreLogs(withChecksums(entries)) }); err != nil {
		return err
	}

	for _, entry := range entries {
		l.held = l.held.with(entry.Index)
		l.mark.noteEntry(entry)
	}

	l.markSoon()
	return nil
}

// DeleteRange implements raft.LogStore.
func (l *raftLog) DeleteRange(first, last uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if last >= l.held.last() { // after a crash in between, the shorter log must not count as damaged
		l.mark.Truncating = true
		l.replacedFrom = max(1, min(first, cmp.Or(l.replacedFrom, first)))
		if err := l.markNow(); err != nil {
			return err
		}
	}

	if err := l.commit(l.checkPages(max(first, 1)-1, last), func() error { return l.store.DeleteRange(first, last) }); err != nil {
		return err
	}

	l.held, l.mark.Truncating = l.held.without(first, last), false
	if !l.held.has(l.mark.ChangeIndex) {
		l.mark.ChangeIndex, l.mark.ChangeTerm = 0, 0
	}
	return l.markNow()
}

// Set implements raft.StableStore. The mark is written before raft acts on the vote.
func (l *raftLog) Set(key, value []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	next := l.mark.Votes
	if err := next.set(key, value); err != nil {
		return err
	}

	if err := l.commit(func() error { return l.checkVotes(false) }, func() error { return l.store.Set(key, value) }); err != nil {
		return err
	}

	l.mark.Votes, l.mark.Voting = next, string(key) == voteTermKey
	return l.markNow()
}

// Get implements raft.StableStore.
func (l *raftLog) Get(key []byte) (value []byte, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.readVote(key)
}

// readVote is Get for a caller that holds l.mu.
func (l *raftLog) readVote(key []byte) (value []byte, err error) {
	err = l.guard(func() (err error) {
		if err := l.checkVotes(false); err != nil {
			return l.file.MarkDamaged(err)
		}
		value, err = l.store.Get(key)
		return err
	})
	return value, err
}

// SetUint64 implements raft.StableStore.
func (l *raftLog) SetUint64(key []byte, value uint64) error { return l.Set(key, encodeNumber(value)) }

// GetUint64 implements raft.StableStore.
func (l *raftLog) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	return decodeNumber(value), err
}

// commit runs write, which makes one raft-boltdb transaction. Before that, check verifies the pages that the
// transaction will copy. The caller holds l.mu.
func (l *raftLog) commit(check, write func() error) error {
	if l.broken != nil {
		return l.broken
	}

	return l.guard(func() error {
		if err := l.checkTransaction(); err != nil {
			return l.file.MarkDamaged(err)
		}
		if err := check(); err != nil {
			return l.file.MarkDamaged(err)
		}
		if err := write(); err != nil {
			return err
		}

		l.mark.Transaction++
		return nil
	})
}

// Close writes the mark and closes the log.
func (l *raftLog) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.closed.Load() {
		return nil
	}
	if l.markDue != nil {
		l.markDue.Stop()
	}
	if !l.readOnly && l.isUsed() {
		l.mark.Closed = true
		_ = l.markNow() // without it the next start is like one after a crash
	}

	l.closed.Store(true)
	return errors.Join(l.store.Close(), l.file.Close())
}
