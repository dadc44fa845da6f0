package store

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Applied changes are buffered in memory and flushed together in one transaction, so many batches share a disk sync. The file always
// holds a complete earlier state, which its Meta identifies. After a crash, the log, which has every acknowledged change, is replayed
// from there.

const (
	flushPause = 50 * time.Millisecond // delay between a change and its flush
	maxEntries = 16 << 10              // entries in the active layer at which Update waits for the disk
	maxBytes   = 32 << 20

	// busyPause is the longest delay, which is reached while changes keep coming. Longer delays pay off, because each
	// flush rewrites the upper pages of every changed tree and syncs twice, however few rows it has.
	busyPause = 400 * time.Millisecond

	// replicatedPause is used instead of flushPause and busyPause while other nodes also hold the log. It spares flash
	// memory most of the writes.
	replicatedPause = 5 * time.Second

	bulkPause  = time.Second // used instead of flushPause during bulk writes
	calmRounds = 2           // flusher rounds without bulk writes before the backlog is drained
)

// state holds the changes that are applied but not yet in the file. It is published as a whole and never modified.
type state struct {
	active  *layer // the layer that Update adds to
	frozen  *layer // the layer being flushed, or nil
	backlog *backlog
	// flushes counts the flushes that have started. It is incremented before the file changes.
	flushes uint64
	trouble error // the error of the last write to the file, or nil
	// forked is the file as a fork sees it, and nil in a real store. A fork's changes never leave memory.
	forked *boltfile.Tx
	shared *sharedRows
}

// over returns the stack of this state's changes on top of the file.
func (s *state) over(file *boltfile.Tx) stack {
	if s.frozen == nil {
		return stack{file: file, layers: []*layer{s.active}, backlog: s.backlog}
	}
	return stack{file: file, layers: []*layer{s.active, s.frozen}, backlog: s.backlog}
}

// crowded reports whether the active layer is full, which means that flushing is far behind.
func (s *state) crowded() bool { return s.forked == nil && s.active.reaches(maxEntries, maxBytes) }

// filling reports whether the active layer is halfway to being crowded.
func (s *state) filling() bool { return s.active.reaches(maxEntries/2, maxBytes/2) }

// broken returns the flush error if it is permanent. A full disk is temporary.
func (s *state) broken() error {
	if IsFull(s.trouble) {
		return nil
	}
	return s.trouble
}

// read calls fn with a matching in-memory state and file transaction. It retries if a flush started in between, so the file has
// nothing newer than the frozen layer. It is harmless if the file already contains that layer.
func (s *Store) read(fn func(*state, *boltfile.Tx) error) error {
	if now := s.state.Load(); now.forked != nil {
		return now.forked.View(func(file *boltfile.Tx) error { return fn(now, file) })
	}

	for {
		now, overtaken := s.state.Load(), false
		err := s.viewFile(func(file *boltfile.Tx) error {
			if overtaken = s.state.Load().flushes != now.flushes; overtaken {
				return nil
			}
			return fn(now, file)
		})
		if !overtaken {
			return err
		}
	}
}

// publish replaces the current state with a copy that change has modified.
func (s *Store) publish(change func(*state)) {
	next := *s.state.Load()
	change(&next)
	next.shared = new(sharedRows)
	s.state.Store(&next)
}

// awaitRoom blocks while flushing is far behind. If the disk is full, entries already in the log are still applied in memory up to the
// limit, so that all nodes reach the same state and can answer from it.
func (s *Store) awaitRoom() error {
	s.writing.Lock()
	defer s.writing.Unlock()

	for {
		now := s.state.Load()
		switch {
		case now.broken() != nil:
			return now.trouble
		case !now.crowded():
			return nil
		case now.trouble != nil:
			return now.trouble
		}

		s.room.Wait()
	}
}

// keepFlushed brings the file up to date until the store is closed.
func (s *Store) keepFlushed() {
	for pause := flushPause; ; {
		select {
		case <-s.dirty:
		case <-s.closing:
			return
		}

		if !s.awaitChanges(pause) {
			return
		}

		longer := min(2*pause, busyPause)
		pause = flushPause
		switch {
		case s.flushAndDrain():
			signal(s.dirty)
		case len(s.dirty) > 0: // more changes came during this round
			pause = longer
		}
	}
}

// flushAndDrain is one round of the flusher. It tells whether there is work for another.
func (s *Store) flushAndDrain() (again bool) {
	s.flushing.Lock()
	defer s.flushing.Unlock()
	err := s.flush()
	if s.calm.Add(1) > calmRounds && err == nil {
		err = s.drainStep()
	}
	return IsFull(err) || (err == nil && s.state.Load().backlog != nil)
}

// drainStep moves a part of the backlog into the indexes. The caller holds s.flushing, and there is no frozen layer.
func (s *Store) drainStep() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.state.Load().backlog == nil {
		return nil
	}
	return s.write(newLayer(), true)
}

// awaitChanges waits for changes to accumulate. It returns false when the store is closed.
func (s *Store) awaitChanges(pause time.Duration) bool {
	if s.Full() {
		return wait(roomPause, nil, s.closing)
	}
	if now := s.state.Load(); now.active.bulk || (now.backlog != nil && s.calm.Load() < calmRounds) {
		return wait(bulkPause, s.filled, s.closing)
	}
	if s.replicated.Load() && s.state.Load().backlog == nil {
		pause = replicatedPause
	}
	return wait(pause, s.filled, s.closing)
}

// SetReplicated tells the store whether other nodes also hold the log. If they do, the file may lag further behind the
// log. The changes so far are flushed at once, because repairs read the cluster's members from the file.
func (s *Store) SetReplicated(replicated bool) {
	s.replicated.Store(replicated)
	signal(s.filled)
}

// wake tells the flusher that there is work, and whether it is urgent.
func (s *Store) wake(changes []Change) {
	signal(s.dirty)
	if s.state.Load().filling() || (s.replicated.Load() && slices.ContainsFunc(changes, isNeededAtStart)) {
		signal(s.filled)
	}
}

// isNeededAtStart tells whether a node needs the row to open its listeners. Such rows are flushed at once, because
// after a crash the node applies the rest of its log only when it has found a majority.
func isNeededAtStart(c Change) bool {
	switch c.Row.(type) {
	case iam.ACMEItem, iam.Authority, iam.DataKey, iam.Key, iam.Settings:
		return true
	}
	return false
}

// signal sends on c without blocking. One pending signal is enough.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Flush returns once all previously applied changes are durable in the file.
func (s *Store) Flush() error {
	s.flushing.Lock()
	defer s.flushing.Unlock()
	return s.flush()
}

// flush is Flush for callers that hold s.flushing.
func (s *Store) flush() error {
	s.mu.RLock()
	defer s.mu.RUnlock()

	now := s.state.Load()
	if err := now.broken(); err != nil {
		return err // the contents of the disk are unknown, so the write is not retried
	}

	if now.frozen != nil { // left over from an attempt that found the disk full
		if err := s.writeFrozen(); err != nil {
			return err
		}
	}

	s.freeze()
	return s.writeFrozen()
}

func (s *Store) freeze() {
	s.writing.Lock()
	defer s.writing.Unlock()

	if now := s.state.Load(); now.frozen != nil || now.active.entries == 0 {
		return
	}

	s.publish(func(next *state) {
		next.active, next.frozen = newLayer(), next.active
		next.flushes++
	})
}

func (s *Store) writeFrozen() error {
	frozen := s.state.Load().frozen
	if frozen == nil {
		return nil
	}
	if frozen.bulk {
		s.calm.Store(0)
	}

	// After a crash, only the entries that the file lacks are applied again, and produce their effects again.
	if s.effectLog != nil {
		s.effectLog.Sync()
	}
	return s.write(frozen, false)
}

func (s *Store) write(frozen *layer, drain bool) error {
	rest := s.state.Load().backlog
	err := s.db.Load().Update(func(file *boltfile.Writer) (err error) {
		rest, err = rest.write(file, frozen, s.backlogLimits, drain)
		return err
	})
	if err != nil {
		err = fmt.Errorf("the state file %s cannot be written: %w", s.path, err)
	}

	s.writing.Lock()
	s.publish(func(next *state) {
		next.trouble = err
		if err == nil {
			next.frozen, next.backlog = nil, rest
		}
	})

	if now := s.state.Load(); now.backlog == nil && !now.active.bulk {
		s.names = nil
	}

	s.room.Broadcast()
	broken := s.state.Load().broken()
	s.writing.Unlock()

	if broken != nil {
		s.reportBroken(broken)
	}
	return err
}

// OnBroken registers fn to be called when the file is damaged, or a write fails for any reason but a full disk. fn is called once, and
// must not use the store.
func (s *Store) OnBroken(fn func(error)) { s.onBroken.Store(&fn) }

func (s *Store) reportBroken(err error) {
	if errors.Is(err, ErrDamaged) {
		s.damage.CompareAndSwap(nil, &err)
	}
	if report := s.onBroken.Swap(nil); report != nil {
		(*report)(err)
	}
}

// Damage returns the damage that was found since the store was opened, or nil.
func (s *Store) Damage() error {
	if err := s.damage.Load(); err != nil {
		return *err
	}
	return nil
}

// Full tells whether the applied changes can't be flushed because the disk is full.
func (s *Store) Full() bool { return IsFull(s.state.Load().trouble) }

// Blocked tells whether the disk is full and the unflushed changes have reached their limit. Update then fails until
// the disk has room.
func (s *Store) Blocked() bool {
	now := s.state.Load()
	return IsFull(now.trouble) && now.crowded()
}
