package fsm

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OutcomeLifetime is how long a retry of a command is recognized, in the state's own time.
const OutcomeLifetime = 10 * time.Minute

// Config is what an FSM is made of.
type Config struct {
	Store *store.Store
	// Committed receives each transaction's changes before its index is published. It must not block, and must tolerate duplicates.
	Committed func([]store.Change)
	// Restored is called when the whole state was replaced.
	Restored func()
	// Fatal is told why the node can no longer apply the log, and ends the process. Nothing is
	// applied after it.
	Fatal func(error)
	// Version is the highest command version to apply; 0 means this build's. Tests set it to simulate other releases.
	Version uint64
}

// FSM applies the log to the store.
type FSM struct {
	Config
	applied atomic.Uint64 // published after the state and the commit hook
	time    atomic.Int64  // of the state, as of the last entry
	needs   atomic.Uint64 // see Needs
	hashes  hashRing
	stopped chan struct{} // closed by Stop

	beforeRotations atomic.Uint64 // all later entries were plain rotations; see noteRotation

	stopOnce sync.Once

	mu      sync.Mutex
	advance chan struct{} // closed and replaced whenever applied grows
}

var (
	_ raft.BatchingFSM = (*FSM)(nil)
	_ raft.FSM         = (*FSM)(nil)
)

// New returns an FSM that continues where the store stands.
func New(c Config) (*FSM, error) {
	meta, err := c.Store.Meta()
	if err != nil {
		return nil, err
	}
	c.Version = cmp.Or(c.Version, Version())
	f := &FSM{Config: c, advance: make(chan struct{}), stopped: make(chan struct{})}
	if err := f.understands(meta); err != nil {
		return nil, err
	}
	c.Store.OnBroken(func(err error) {
		c.Fatal(fmt.Errorf("this node is stopping, because it cannot store its data: %w", err))
	})
	f.paceFlushes(meta.Configuration)
	f.applied.Store(meta.Index)
	f.beforeRotations.Store(meta.Index)
	f.time.Store(int64(meta.Time))
	f.needs.Store(meta.Needs)
	f.hashes.add(meta.Index, meta.Hash)
	return f, nil
}

// Response is what raft hands back to whoever proposed an entry.
type Response struct {
	Result  Result
	Refusal *iam.Error
	Revokes bool // something was taken away, so that its success must not be told before all nodes know
	Rotated bool // a refresh token was replaced by a new one
}

// Apply implements raft.FSM.
func (f *FSM) Apply(entry *raft.Log) any { return f.ApplyBatch([]*raft.Log{entry})[0] }

// ApplyBatch implements raft.BatchingFSM: one transaction holds all changes, the audit entries and
// the index that they lead to.
func (f *FSM) ApplyBatch(entries []*raft.Log) []any {
	var responses []any
	var marks []mark
	var at iam.Time
	var needs uint64
	var newMembers []byte
	changes, err := f.update(func(tx *store.Tx) error {
		responses, marks = make([]any, len(entries)), nil
		for i, entry := range entries {
			if err := CheckSameHistory(tx.Meta, entry); err != nil {
				return err
			}
			if entry.Index <= tx.Meta.Index {
				// raft delivers again what it delivered before a crash. The entry took effect then.
				responses[i] = Response{Refusal: iam.Unavailable(time.Second, "The change was made, but this node restarted before it could return the result. "+
					"It is safe to repeat the request with the same Idempotency-Key header.")}
				continue
			}
			response, err := f.applyEntry(tx, entry)
			if err != nil {
				return fmt.Errorf("at entry %d of the Raft log, %w", entry.Index, err)
			}
			if entry.Type == raft.LogConfiguration {
				newMembers = entry.Data
			}
			responses[i] = f.noteRotation(entry.Index, response)
			tx.EndEntry(entry.Index, entry.Term)
			marks = append(marks, mark{entry.Index, tx.StateHash()})
		}
		at, needs = tx.Meta.Time, tx.Meta.Needs
		return nil
	})
	if err != nil {
		f.die(err)
	}
	if len(marks) == 0 {
		return responses
	}
	f.paceFlushes(newMembers)
	f.Committed(changes)
	for _, m := range marks {
		f.hashes.add(m.index, m.hash)
	}
	f.publish(marks[len(marks)-1].index, at, needs)
	return responses
}

// CheckSameHistory returns an error that matches store.ErrDamaged if the entry cannot be one of those that led to the state,
// although the state has passed its index. Terms never decrease along a log.
func CheckSameHistory(state store.Meta, entry *raft.Log) error {
	if (entry.Index < state.Index && entry.Term > state.Term) || (entry.Index == state.Index && entry.Term != state.Term) {
		return fmt.Errorf("the stored data is %w and does not match the Raft log. Check this node's disk. "+
			"The last change in the data (entry %d, term %d) conflicts with the Raft log's entry %d from term %d",
			store.ErrDamaged, state.Index, state.Term, entry.Index, entry.Term)
	}
	return nil
}

// update commits fn's changes. If the disk is full, it waits for space and retries. That is safe because the failed attempt changed nothing,
// and applying entries is deterministic.
func (f *FSM) update(fn func(*store.Tx) error) ([]store.Change, error) {
	for {
		changes, err := f.Store.Update(fn)
		if !store.IsFull(err) {
			return changes, err
		}
		if !store.WaitForRoom(f.stopped) {
			runtime.Goexit() // as if the process had ended here: the entries are applied at the next start
		}
	}
}

// Stuck tells whether the state machine stands still because the disk is full.
func (f *FSM) Stuck() bool { return f.Store.Full() }

// Stop ends a state machine that stands still. Nothing is applied after it.
func (f *FSM) Stop() { f.stopOnce.Do(func() { close(f.stopped) }) }

// die ends this node's part in the cluster: after an error of the disk, or a command that it does
// not know, whatever it would apply next could differ from what the others apply.
func (f *FSM) die(err error) {
	f.Fatal(fmt.Errorf("this node is stopping, because it cannot apply the cluster's changes. Cause: %w", err))
	runtime.Goexit() // Fatal does not return in production; a test's may, and nothing may be applied after it
}

func (f *FSM) publish(index uint64, at iam.Time, needs uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.time.Store(int64(at))
	f.needs.Store(needs)
	f.applied.Store(index)
	close(f.advance)
	f.advance = make(chan struct{})
}

// Applied returns the index of the last entry whose effect every reader of this node can see.
func (f *FSM) Applied() uint64 { return f.applied.Load() }

// Time returns the state's own clock: the latest time that a command has carried.
func (f *FSM) Time() iam.Time { return iam.Time(f.time.Load()) }

// WaitApplied returns when this node has applied the entry at index, or with ctx's error.
func (f *FSM) WaitApplied(ctx context.Context, index uint64) error {
	for {
		f.mu.Lock()
		advance := f.advance
		f.mu.Unlock()
		if f.applied.Load() >= index {
			return nil
		}
		select {
		case <-advance:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// StateHash returns the hash of the state as it was after the entry at index, and false when that
// was too long ago, or is yet to come. Two nodes whose hashes at one index differ have diverged.
func (f *FSM) StateHash(index uint64) ([32]byte, bool) { return f.hashes.at(index) }

// Restore implements raft.FSM: it puts a snapshot that was received in the place of the state.
func (f *FSM) Restore(source io.ReadCloser) error {
	path, err := receivedPath(source)
	if err == nil {
		err = f.Store.Replace(path)
	}
	var meta store.Meta
	if err == nil {
		meta, err = f.Store.Meta()
	}
	if err == nil {
		err = f.understands(meta)
	}
	if err != nil {
		// raft would log the error and go on with a state of which nobody knows what it is.
		f.die(fmt.Errorf("a snapshot of the cluster's data could not be loaded: %w", err))
	}
	f.paceFlushes(meta.Configuration)
	f.Restored()
	f.beforeRotations.Store(meta.Index)
	f.hashes.add(meta.Index, meta.Hash)
	f.publish(meta.Index, meta.Time, meta.Needs)
	// Ignore the error, or raft would treat the restore as failed.
	_ = source.Close()
	return nil
}

// mark is the state's hash after one entry.
type mark struct {
	index uint64
	hash  [32]byte
}

// hashRing remembers the last marks, so that nodes a little apart can compare a common index.
type hashRing struct {
	mu    sync.Mutex
	marks [4096]mark
}

func (r *hashRing) add(index uint64, hash [32]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marks[index%uint64(len(r.marks))] = mark{index, hash}
}

func (r *hashRing) at(index uint64) ([32]byte, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := r.marks[index%uint64(len(r.marks))]
	return m.hash, m.index == index
}
