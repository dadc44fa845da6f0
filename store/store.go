package store

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Format is the version of the file's layout. A file of a newer one is refused: an old program
// would read it wrongly and then vote on what it misread.
const Format = 1

// Errors of Open.
var (
	// ErrInUse means that another process has the file open.
	ErrInUse = errors.New("the data is in use by another Keystone process: stop that process, or choose another data folder")
	// ErrNewerFormat means that a newer Keystone wrote the file.
	ErrNewerFormat = errors.New("the data was written by a newer Keystone, so nothing was changed. Use the newer version")
	// ErrDamaged means that a file does not hold what was written to it. Any method of a Store can find that out, and all
	// of them fail from then on.
	ErrDamaged = boltfile.ErrDamaged
)

// Meta records the state's position in the log. It is written in the same transaction as the rows, so a log entry that is delivered
// twice can be recognized.
type Meta struct {
	Format             uint64    `cbor:"1,keyasint"`
	Index              uint64    `cbor:"2,keyasint"` // of the last log entry that was applied
	Term               uint64    `cbor:"3,keyasint"` // of that entry
	Configuration      []byte    `cbor:"4,keyasint,omitempty"`
	ConfigurationIndex uint64    `cbor:"5,keyasint,omitempty"`
	Time               iam.Time  `cbor:"6,keyasint,omitempty"` // the state's own clock: never runs backwards
	AuditSequence      uint64    `cbor:"7,keyasint,omitempty"` // of the last audit entry
	Hash               stateHash `cbor:"8,keyasint"`

	AuditHash iam.AuditHash `cbor:"9,keyasint,omitzero"` // of the last audit entry, which the next one carries
	// Rows is the row count of each table, so that long lists can report their total without a scan.
	Rows map[string]uint64 `cbor:"10,keyasint,omitempty"`
	// Needs is the highest command version that an applied entry asked for; 0: the first.
	Needs uint64 `cbor:"11,keyasint,omitempty"`
	// Layout says which indexes are complete; see the layout constant. A release that does not know this field drops it on its first
	// write, so the indexes that it does not maintain no longer count as complete.
	Layout uint64 `cbor:"12,keyasint,omitempty"`
	// Rewound is the last audit entry before the latest RewindClock; 0: there was none.
	Rewound uint64 `cbor:"20,keyasint,omitempty"`
	// Jumps are the numbers that restores and recoveries skipped, the oldest first.
	Jumps []Jump `cbor:"310,keyasint,omitempty"`
	// Gaps are the long steps of Time that are not confirmed yet, the oldest first.
	Gaps []TimeGap `cbor:"710,keyasint,omitempty"`
}

// Change is one row as a transaction left it, or as it was before it was deleted.
type Change struct {
	Row     any // an iam struct, by value
	Deleted bool
	// Unreferenced says that the row affects no token: a new group that nothing refers to yet, or an organization that
	// was neither disabled nor enabled.
	Unreferenced bool
	// HoldersOnly says that the row is a role, group or provider that has kept its name, so that it affects only the
	// people who hold it. Names affect others too, because claims list groups beside roles and must keep them apart.
	HoldersOnly bool
	// JoinsOrganization says that the row is a user who was no account of their organization before.
	JoinsOrganization bool
}

// Store is the state on disk plus the unflushed changes. It is safe for concurrent use. The lock order is flushing, mu, writing.
type Store struct {
	// SearchMemory bounds what FindUsers keeps in memory, in bytes; 0: 128 MiB. It is set before the first call.
	SearchMemory int

	users     userIndex
	effectLog EffectLog // nil: effects are not captured

	unchangedSince atomic.Uint64 // see UnchangedSince

	path string
	mu   sync.RWMutex // held by every transaction for its whole life, and for writing while the file is replaced
	db   atomic.Pointer[stateFile]

	compacting sync.Mutex // held by Compact, before all other locks

	state         atomic.Pointer[state]
	writing       sync.Mutex   // held by who publishes a state
	room          *sync.Cond   // uses writing; signaled when a flush succeeds or fails
	flushing      sync.Mutex   // held while the file changes
	calm          atomic.Int64 // rounds of the flusher since the last bulk
	replicated    atomic.Bool  // see SetReplicated
	backlogLimits backlogLimits
	names         *nameFilter // while rows come in bulk; used under writing
	forkChanges   []Change    // see Changes; used under writing
	damage        atomic.Pointer[error]
	onBroken      atomic.Pointer[func(error)]
	clock         atomic.Pointer[func() iam.Time]

	dirty   chan struct{} // tells the flusher that there is work
	filled  chan struct{} // tells the flusher to cut its pause short
	closing chan struct{}
	ended   sync.WaitGroup // of the flusher
	once    sync.Once      // of Close
}

func newStore(path string, db *boltfile.File) (*Store, error) {
	s := &Store{path: path, backlogLimits: usualBacklog, dirty: make(chan struct{}, 1), filled: make(chan struct{}, 1), closing: make(chan struct{})}
	s.useFile(db)
	s.room = sync.NewCond(&s.writing)
	s.state.Store(new(state))
	if err := s.startFromFile(); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return s, nil
}

// startFromFile publishes what the file holds as the whole state.
func (s *Store) startFromFile() error {
	s.unchangedSince.Store(0)
	return s.viewFile(func(file *boltfile.Tx) error {
		left, err := loadBacklog(file)
		if err != nil {
			return fmt.Errorf("the state file %w", boltfile.Damaged(s.path, err))
		}
		s.publish(func(next *state) { *next = state{active: newLayer(), backlog: left, flushes: next.flushes + 1} })
		if left != nil {
			signal(s.dirty)
		}
		return nil
	})
}

// Open verifies and opens the file, and makes it when it is missing.
func Open(path string) (*Store, error) {
	db, err := openFile(path)
	if err != nil {
		return nil, err
	}
	s, err := newStore(path, db)
	if err != nil {
		return nil, err
	}
	_ = removeNewFile(path) // Compact tries again, and reports a failure
	s.ended.Go(s.keepFlushed)
	return s, nil
}

// OpenReadOnly verifies and opens a state file to look at it, without the least change to it. Only a Store of Open can
// be updated.
func OpenReadOnly(path string) (*Store, error) {
	s, err := openReadOnly(path, boltfile.Options{CheckUnsealed: checkUnsealed})
	if err != nil {
		return nil, err
	}
	meta, err := s.Meta()
	if err == nil && (meta.Format == 0 || meta.Layout >= layout) {
		return s, nil
	}
	defer func() { _ = s.Close() }()
	if err != nil {
		return nil, err
	}
	return openMigratedCopy(s)
}

// OpenUnverified is OpenReadOnly for a file whose rows may have been changed, so that VerifyAudit or Check can name them.
func OpenUnverified(path string) (*Store, error) {
	return openReadOnly(path, boltfile.Options{IgnoreSeal: true})
}

func openReadOnly(path string, o boltfile.Options) (*Store, error) {
	o.ReadOnly = true
	db, err := openBolt(path, o)
	if err != nil {
		return nil, err
	}
	return newStore(path, db)
}

// openBolt opens a file of a format that this build understands.
func openBolt(path string, o boltfile.Options) (*boltfile.File, error) {
	o.MayRollBack = true // the log is applied again from where the file stands
	db, err := boltfile.Open(path, o)
	switch {
	case errors.Is(err, boltfile.ErrInUse):
		return nil, fmt.Errorf("%s: %w", path, ErrInUse)
	case errors.Is(err, ErrDamaged):
		return nil, fmt.Errorf("the state file %w", err)
	case err != nil:
		return nil, fmt.Errorf("the state file %s cannot be opened (%w): %s", path, err, Advice(err))
	}
	err = db.View(func(tx *boltfile.Tx) error {
		meta, err := fileMeta(tx)
		if err == nil && meta.Format > Format {
			return ErrNewerFormat
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), db.Close())
	}
	return db, nil
}

func openFile(path string) (*boltfile.File, error) {
	db, err := openBolt(path, boltfile.Options{Mapping: Mapping(path), CheckUnsealed: checkUnsealed})
	if err != nil {
		return nil, err
	}
	if err := prepare(db); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), db.Close())
	}
	return db, nil
}

// restoreIt is what to do about a file that is broken.
const restoreIt = "restore the data folder from an undamaged copy. " +
	"If other nodes of the cluster are running, you can instead empty the folder and let this node join again"

// Advice says what to do about a data file that cannot be opened. It must never suggest emptying the folder for a permission or disk
// error, because the folder may hold the only copy.
func Advice(err error) string {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return "use chown -R to give the data folder and everything in it to the user that runs the node"
	case errors.As(err, new(syscall.Errno)):
		return "check the disk and how it is mounted, then start the node again"
	}
	return restoreIt
}

// CheckWhole tells whether a bbolt file is cut short or otherwise damaged. A file that is missing, empty, in use or
// unreadable passes: opening it says more.
func CheckWhole(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		return nil
	}
	db, err := boltfile.Open(path, boltfile.Options{ReadOnly: true, MayRollBack: true})
	switch {
	case err == nil:
		return db.Close()
	case errors.Is(err, ErrDamaged):
		return fmt.Errorf("the file %w: %s", err, restoreIt)
	}
	return nil
}

// metaKey is the one key of the bucket of Meta.
var metaKey = []byte("state")

// fileMeta is the Meta of what is in the file.
func fileMeta(tx *boltfile.Tx) (Meta, error) { return decodeMeta(tx.Bucket(metaBucket).Get(metaKey)) }

func decodeMeta(data []byte) (meta Meta, err error) {
	if data == nil {
		return meta, nil
	}
	if err := Decode(data, &meta); err != nil {
		return meta, fmt.Errorf("the database header cannot be read: %w", err)
	}
	return meta, nil
}

// Path returns the file's name.
func (s *Store) Path() string { return s.path }

// Close waits for open transactions, flushes, and closes the file. A full disk is not an error: the missing changes are replayed from the log.
func (s *Store) Close() (err error) {
	s.once.Do(func() {
		close(s.closing)
		s.ended.Wait()
		err = s.Flush()
		s.mu.Lock()
		defer s.mu.Unlock()
		if err == nil {
			_ = s.db.Load().SaveFreelist() // only makes the next start faster
		} else if IsFull(err) {
			err = nil
		}
		err = errors.Join(err, s.db.Load().Close())
	})
	return err
}

// View calls fn with a consistent view of the state. The Reader is valid until fn returns. Its rows are copies, and may be kept.
func (s *Store) View(fn func(*Reader) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.read(func(now *state, file *boltfile.Tx) error {
		r := &Reader{stack: now.over(file), clock: s.clock.Load(), shared: now.shared}
		if err := fn(r); err != nil {
			return err
		}
		return r.err
	})
}

// Update runs fn in a transaction, publishes its changes and Meta to all readers, and returns the changes in order. They are flushed
// shortly afterward. An error from fn or the disk leaves the state unchanged. Only the state machine calls Update.
func (s *Store) Update(fn func(*Tx) error) ([]Change, error) {
	if err := s.awaitRoom(); err != nil {
		return nil, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	tx, err := s.draft(func(tx *Tx) error {
		tx.names = s.names
		if s.effectLog != nil {
			tx.capture = &capture{before: tx.Meta.Mark()}
		}

		usersBefore := tx.Meta.Rows[users.bucket]
		if err := fn(tx); err != nil {
			return err
		}
		if tx.layers[0].bulk {
			tx.expectMore(s.backlogLimits.pack, tx.Meta.Rows[users.bucket] > usersBefore)
		}
		tx.Meta.Hash = tx.hash
		return tx.bucket(metaBucket).put(metaKey, Encode(tx.Meta))
	})
	if err != nil {
		return nil, err
	}
	if tx.capture != nil {
		s.effectLog.Append(tx.capture.before, tx.capture.effects)
	}

	s.noteLastChange(tx)
	s.publish(func(next *state) { next.active = tx.layers[0] })
	s.names = tx.names
	s.users.note(tx.changes)
	s.noteForkChanges(tx.changes)
	s.wake(tx.changes)
	return tx.changes, nil
}

// draft calls fn with a writer whose work nobody sees yet. The caller holds writing, at least until fn is called.
func (s *Store) draft(fn func(*Tx) error) (tx *Tx, err error) {
	err = s.read(func(now *state, file *boltfile.Tx) (err error) {
		tx = &Tx{Reader: Reader{stack: (&state{active: now.active.copy(), frozen: now.frozen, backlog: now.backlog}).over(file)}}
		if tx.Meta, err = tx.meta(); err != nil {
			return err
		}
		tx.hash, tx.applying = tx.Meta.Hash, &tx.Meta
		if err := fn(tx); err != nil {
			return err
		}
		return tx.err
	})
	return tx, err
}

// DryRun runs fn in a transaction that is discarded, to preview a change. It blocks neither readers nor updates.
func (s *Store) DryRun(fn func(*Tx) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.writing.Lock()
	unlock := sync.OnceFunc(s.writing.Unlock)
	defer unlock()
	_, err := s.draft(func(tx *Tx) error {
		unlock()
		return fn(tx)
	})
	return err
}

// Meta returns the Meta of the current state, including unflushed changes.
func (s *Store) Meta() (meta Meta, err error) {
	err = s.View(func(r *Reader) (err error) { meta, err = r.meta(); return err })
	return meta, err
}

// Flushed returns the Meta in the file. After a crash, the log is replayed from there.
func (s *Store) Flushed() (meta Meta, err error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	err = s.viewFile(func(tx *boltfile.Tx) (err error) { meta, err = fileMeta(tx); return err })
	return meta, err
}

// Copy brings the file up to date and writes a consistent copy of it without deleted rows, with the Meta that belongs to it. After an
// error, what was written may be damaged and must be discarded.
func (s *Store) Copy(w io.Writer) (meta Meta, err error) {
	if err := s.Flush(); err != nil {
		return Meta{}, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	target := &target{w: w}
	file := s.holdFile()
	defer file.release()
	err = file.Copy(target, func(tx *boltfile.Tx) (err error) { meta, err = fileMeta(tx); return err })
	return meta, cmp.Or(target.err, err)
}

// target records the writer's error, because bbolt keeps only its text.
type target struct {
	w   io.Writer
	err error
}

// Write implements io.Writer.
func (t *target) Write(p []byte) (n int, err error) {
	n, t.err = t.w.Write(p)
	return n, t.err
}

// Stamp verifies a file made by Copy and sets its log position. The log's position overrides the copy's: after a restore the two
// differ, and old entries would be applied again.
func Stamp(path string, index, term uint64, configuration []byte, configurationIndex uint64) error {
	s, err := Open(path)
	if err != nil {
		return err
	}
	err = s.Check()
	if err == nil {
		_, err = s.Update(func(tx *Tx) error {
			tx.Meta.Index, tx.Meta.Term = index, term
			tx.Meta.Configuration, tx.Meta.ConfigurationIndex = configuration, configurationIndex
			return nil
		})
	}
	if err == nil {
		err = s.Flush()
	}
	return errors.Join(err, s.Close())
}

// Replace makes the file at path the state file, blocking readers meanwhile. Unflushed changes are dropped, which is safe because the
// log has them until the new file is in place. After an error the store is closed: the process must not continue with an undefined
// state.
func (s *Store) Replace(path string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.db.Load().Close(); err != nil {
		return err
	}
	if err := os.Rename(path, s.path); err != nil {
		return err
	}
	if err := SyncDir(filepath.Dir(s.path)); err != nil {
		return err
	}
	db, err := openFile(s.path)
	if err != nil {
		return err
	}
	s.useFile(db)
	s.writing.Lock()
	defer s.writing.Unlock()
	s.names = nil
	s.users.drop()
	if err := s.startFromFile(); err != nil {
		return errors.Join(err, db.Close())
	}
	return s.resetEffectLog()
}
