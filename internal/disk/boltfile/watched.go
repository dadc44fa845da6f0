package boltfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"runtime/debug"
	"sync"
)

// ErrStop ends a scan early, without an error.
var ErrStop = errors.New("stop scanning")

// Watched is a bbolt file that another library reads and writes. Watched never writes, and takes no lock: it reads the pages
// itself, to find damage before bbolt follows a bad pointer. Its results are reliable only while nobody commits.
type Watched struct {
	health
	raw      *os.File
	pageSize uint64
}

// Watch opens a file that exists, however damaged it is.
func Watch(path string) (*Watched, error) {
	raw, err := os.Open(path)
	if err != nil {
		return nil, err
	}

	w := &Watched{health: health{path: path}, raw: raw, pageSize: uint64(os.Getpagesize())}

	// The file may come from a machine with another page size.
	var size [4]byte
	if _, valid, _ := readMeta(raw, 0, w.pageSize); valid {
		if _, err := raw.ReadAt(size[:], pageHeaderSize+8); err == nil {
			w.pageSize = uint64(native.Uint32(size[:]))
		}
	}
	return w, nil
}

// Close closes the file.
func (w *Watched) Close() error { return w.raw.Close() }

// Exchange swaps the open files, after the other file has taken this one's name. Nobody may read either meanwhile.
func (w *Watched) Exchange(other *Watched) {
	w.raw, other.raw = other.raw, w.raw
	w.pageSize, other.pageSize = other.pageSize, w.pageSize
}

// Size returns the bytes of the file that bbolt uses.
func (w *Watched) Size() (int64, error) {
	m, _, err := latestMeta(w.raw, w.pageSize)
	return m.size(), err
}

// MarkDamaged records damage, so that every later Guard fails. It returns the error of the first damage.
func (w *Watched) MarkDamaged(cause error) error { return w.markDamaged(cause) }

// CheckInPlace reports a file that was deleted or replaced as damaged.
func (w *Watched) CheckInPlace() error { return w.checkNamed(w.raw) }

// Guard calls fn, which uses bbolt on the file, and turns a panic or a memory fault into damage. It may run during a commit.
func (w *Watched) Guard(fn func() error) (err error) {
	if err := w.Damage(); err != nil {
		return err
	}

	// Without a valid meta page bbolt would panic with its locks held. Commits can hide both pages from one reading, so it
	// takes several to be sure.
	for range 3 {
		if _, _, err = latestMeta(w.raw, w.pageSize); err == nil {
			break
		}
	}

	if err != nil {
		return w.markDamaged(err)
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil { // bbolt's message may quote keys
			err = w.markDamaged(errors.New("its pages are inconsistent or cannot be read"))
		}
	}()
	return fn()
}

// Transaction returns the id of the last commit. It fails if a meta page is invalid or the file is cut short.
func (w *Watched) Transaction() (uint64, error) {
	m, both, err := latestMeta(w.raw, w.pageSize)
	if err != nil {
		return 0, err
	}
	if !both {
		return 0, errors.New("one of the file's two header pages (meta pages) is not valid, so the last write may be lost")
	}
	if _, err := w.raw.ReadAt(make([]byte, 1), int64(m.pages*m.pageSize)-1); err != nil {
		return 0, unreadable(m.pages-1, err)
	}
	return m.txid, nil
}

// Scan says which part of a file to read, and how.
type Scan struct {
	Bucket   string
	From     []byte // the first key; nil: the first of the bucket
	Uncached bool   // read from the disk and not from the page cache, where the system allows it
	Salvage  bool   // pass over damaged pages
}

// scanBuffers keeps page buffers between scans. The Raft log is scanned at every append, and its last page can be as large as
// several entries.
var scanBuffers sync.Pool

// Scan calls each with the keys and values of a bucket in order, and checks the structure of the pages on the way. Keys and
// values are valid only during the call. An error is not recorded as damage, because a concurrent commit can cause it.
func (w *Watched) Scan(s Scan, each func(key, value []byte) error) error {
	m, _, err := latestMeta(w.raw, w.pageSize)
	if err != nil {
		return err
	}

	walk := walker{file: w.raw, meta: m, salvage: s.Salvage, visit: func(uint64, uint32) error { return nil }}
	if buffers, ok := scanBuffers.Get().(*[maxDepth][]byte); ok {
		walk.buffers = *buffers
	}
	defer func() { scanBuffers.Put(new(walk.buffers)) }()

	if s.Uncached {
		buffer := make([]byte, pagesAtOnce*w.pageSize) // large enough to be aligned as direct I/O needs
		if direct := openUncached(w.path, buffer[:w.pageSize]); direct != nil {
			defer direct.Close()
			walk.file = alignedReader{direct, buffer}
		}
	}

	entries := func(_ uint64, p page, _ int) (err error) {
		for i := p.search(s.From); i < p.count() && err == nil; i++ {
			err = each(p.entry(i))
		}
		return err
	}

	err = walk.walkPage(m.root, 0, keyRange{}, func(id uint64, p page, depth int) error {
		if i := p.search([]byte(s.Bucket)); i < p.count() && bytes.Equal(p.key(i), []byte(s.Bucket)) {
			walk.from = s.From
			return walk.walkBucket(id, p, i, depth, entries)
		}
		return nil
	})
	if errors.Is(err, ErrStop) {
		return nil
	}
	return err
}

// alignedReader reads whole pages through a buffer that suits direct I/O.
type alignedReader struct {
	file   io.ReaderAt
	buffer []byte
}

// ReadAt implements io.ReaderAt, for at most pagesAtOnce pages.
func (r alignedReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.file.ReadAt(r.buffer[:len(p)], offset)
	return copy(p, r.buffer[:n]), err
}
