package boltfile

import (
	"errors"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"unsafe"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// Tx reads one consistent state. Use it only in the goroutine that called View. Keys and values are read-only, and are
// valid only until the transaction ends.
type Tx struct {
	file *File
	tree *tree
	pin  *bolt.Tx // keeps bbolt from reusing the pages and from moving the mapping
	data []byte

	writes    bool
	checksums uint64 // see File.Checksums

	verified [64]uint64 // a cache of page ids, so that many lookups verify the top of a tree once
}

// View calls fn with the latest state. A read that meets damage does not return to fn: View returns ErrDamaged.
func (f *File) View(fn func(*Tx) error) error {
	if err := f.Damage(); err != nil {
		return err
	}

	s, err := f.holdSnapshot()
	if err != nil {
		return err
	}
	if s == nil {
		return f.viewAlone(fn)
	}
	defer s.release()
	return s.View(fn)
}

// viewAlone is View with a bbolt transaction of its own.
func (f *File) viewAlone(fn func(*Tx) error) error {
	tx, err := f.begin(false)
	if err != nil {
		return err
	}
	defer tx.pin.Rollback()
	return tx.run(fn)
}

func (f *File) begin(writable bool) (*Tx, error) {
	for {
		if err := f.checkUsable(); err != nil {
			return nil, err
		}

		t := f.tree.Load()
		pin, err := f.db.Begin(writable)
		if err != nil {
			return nil, err
		}

		// A reader is one transaction ahead of the tree while a commit is being verified. It pins this tree all the same,
		// because bbolt keeps the pages that a reader's own transaction has freed.
		stable, id := f.tree.Load() == t, uint64(pin.ID())
		if stable && (id == t.txid+1 || id == t.txid && !writable) {
			data := unsafe.Slice((*byte)(unsafe.Add(nil, f.db.Info().Data)), t.pages*t.pageSize) //nolint:gosec // bbolt's mapping, which pin holds
			return &Tx{file: f, tree: t, pin: pin, data: data, writes: writable}, nil
		}

		_ = pin.Rollback()
		if stable {
			return nil, f.markDamaged(errors.New("its header changed unexpectedly while Keystone had the file open"))
		}
	}
}

// checkUsable keeps bbolt away from a file without a valid meta page, where it would panic with its locks held.
func (f *File) checkUsable() error {
	if err := f.Damage(); err != nil {
		return err
	}

	for {
		t := f.tree.Load()
		_, valid, err := readMeta(f.raw, 1, t.pageSize)
		if !valid {
			_, _, err = latestMeta(f.raw, t.pageSize)
		}

		switch {
		case err == nil:
			return nil
		case f.closed.Load():
			return bolterrors.ErrDatabaseNotOpen
		case f.tree.Load() == t: // or else each page may have been read while it was being written
			return f.markDamaged(err)
		}
	}
}

// run calls fn and turns damage into an error. Other panics go on.
func (tx *Tx) run(fn func(*Tx) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case badPage:
			err = tx.file.markDamaged(cause)
		case interface{ Addr() uintptr }:
			err = tx.file.markDamaged(errors.New("a page cannot be read from the disk"))
		default:
			panic(cause)
		}
	}()
	defer tx.reverify()
	return fn(tx)
}

// reverify finds pages that changed while they were being used.
func (tx *Tx) reverify() {
	for _, id := range &tx.verified {
		if id != 0 {
			tx.mustVerify(id)
		}
	}
	tx.file.checksums.Add(tx.checksums)
}

func (tx *Tx) mustVerify(id uint64) {
	for at := id; at == id || at < id+tx.unverifiedPage(id).span(); at++ {
		tx.mustMatchChecksum(at, tx.unverifiedPage(at))
	}
}

func (tx *Tx) mustMatchChecksum(id uint64, p page) {
	tx.checksums++
	if checksum(p) != tx.tree.checksums[id] {
		panic(checksumMismatch(id))
	}
}

// unverifiedPage returns a page of the mapping, without its overflow pages.
func (tx *Tx) unverifiedPage(id uint64) page { return tx.data[id*tx.tree.pageSize:][:tx.tree.pageSize] }

// page returns a verified page.
func (tx *Tx) page(id uint64) page {
	if tx.unverifiedPage(id).isLeaf() { // if that is wrong, the checksum fails
		return tx.mappedPage(id)
	}
	return tx.copiedPage(id)
}

func (tx *Tx) mappedPage(id uint64) page {
	if slot := &tx.verified[id%uint64(len(tx.verified))]; *slot != id {
		tx.mustVerify(id)
		*slot = id
	}
	p := page(tx.data[id*tx.tree.pageSize:])
	return p[:p.span()*tx.tree.pageSize]
}

// ID returns the id of the commit that wrote this state.
func (tx *Tx) ID() uint64 { return tx.tree.txid }

// Size returns the bytes of the file that bbolt uses.
func (tx *Tx) Size() int64 { return int64(len(tx.data)) }

// Verify checks every page of the state.
func (tx *Tx) Verify() error {
	if err := tx.verifyLength(); err != nil {
		return err
	}
	w := walker{file: tx.file.raw, meta: tx.tree.meta, visit: tx.tree.verifyPage}
	if err := w.walk(); err != nil {
		return tx.file.markDamaged(err)
	}
	return nil
}

// verifyLength notices a file that has lost only free pages at its end. It could be neither copied nor opened again.
func (tx *Tx) verifyLength() error {
	if _, err := tx.file.raw.ReadAt(make([]byte, 1), tx.Size()-1); err != nil {
		return tx.file.markDamaged(unreadable(tx.tree.pages-1, err))
	}
	return nil
}

// Copy writes a consistent copy of the file without deleted data, and lets inspect read the state that it holds. After an error, what was
// written may be damaged and must be discarded.
func (f *File) Copy(w io.Writer, inspect func(*Tx) error) error {
	f.writing.Lock() // so that bbolt's transaction matches the tree
	unlock := sync.OnceFunc(f.writing.Unlock)
	defer unlock()
	return f.viewAlone(func(tx *Tx) error {
		blanked := &blankingWriter{to: w, states: slices.Clone(f.states), pageSize: tx.tree.pageSize}
		unlock()

		if err := inspect(tx); err != nil {
			return err
		}

		_, err := tx.pin.WriteTo(blanked)
		if damage := tx.Verify(); damage != nil { // afterwards, to cover the time of the copy
			return damage
		}
		return err
	})
}
