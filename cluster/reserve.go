package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
)

const (
	reserveSize = 2 << 20
	reserveStep = 64 << 10 // released at a time, because whatever filled the disk may take the rest
)

// reserve is a file that holds disk space for the Raft log. Reads need a leader, and a leader needs a term, votes and one
// entry on disk. With the reserve, nodes whose disks are full still finish an election and the entries under way.
type reserve struct {
	path  string
	inUse atomic.Bool // space was released and not regained: the disk counts as full

	mu sync.Mutex
}

func (r *reserve) size() int64 {
	info, err := os.Stat(r.path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// release gives some space back to the file system, and returns false if none is left.
func (r *reserve) release() bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	size := r.size()
	f, err := os.OpenFile(r.path, os.O_WRONLY, 0)
	if err != nil {
		return false
	}
	defer f.Close()

	if size == 0 || f.Truncate(max(0, size-reserveStep)) != nil {
		return false
	}

	_ = f.Sync() // journaling file systems reuse blocks only after a commit
	r.inUse.Store(true)
	return true
}

// refill brings the reserve to its full size if that leaves room to work.
func (r *reserve) refill() error {
	r.mu.Lock()
	defer r.mu.Unlock()

	size := r.size()
	if size >= reserveSize {
		return nil
	}

	missing := reserveSize - size
	if free, known := freeBytes(filepath.Dir(r.path)); known && free < uint64(missing+probeSize) {
		return nil
	}

	f, err := os.OpenFile(r.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}

	_, err = io.CopyN(f, noise(), missing) // zeros take no space on a file system that compresses
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Truncate(r.path, size))
	}

	r.inUse.Store(false)
	return nil
}

// noise returns random bytes that protect nothing. The system's generator needs several times as long for them.
func noise() io.Reader {
	var seed [32]byte
	_, _ = rand.Read(seed[:]) // never fails
	return mathrand.NewChaCha8(seed)
}

func (d *disk) refillReserve() error {
	if d.fault != nil && d.reserve.inUse.Load() {
		if err := d.fault(); err != nil {
			return err
		}
	}
	return d.reserve.refill()
}

// keepReserve creates the reserve, and refills it whenever there is space again.
func (d *disk) keepReserve(ctx context.Context) {
	for wasInUse := false; ctx.Err() == nil; waitFor(ctx, diskPause) {
		if err := d.refillReserve(); err != nil {
			d.logger.Debug("cannot reserve disk space for the log", "error", err,
				"detail", "The node normally keeps a small amount of disk space in reserve for its Raft log. It will keep trying to reserve that space.")
		}

		inUse := d.reserve.inUse.Load()
		switch {
		case inUse && !wasInUse:
			d.logger.Error("the disk is full, and the log is using its reserve: free some space", "folder", d.folder,
				"detail", "The node keeps a small amount of disk space in reserve for its Raft log, and has now started to use that space.")
		case wasInUse && !inUse:
			d.logger.Info("the disk has free space again, and the reserve of the log is refilled", "folder", d.folder,
				"detail", "The node has again reserved a small amount of disk space for its Raft log, in case the disk fills up.")
		}

		wasInUse = inUse
	}
}
