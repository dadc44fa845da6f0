package store

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
	"strconv"
	"strings"

	bolt "go.etcd.io/bbolt"
)

// anyTable is a table without its row type. A row is passed as a pointer to its struct.
type anyTable interface {
	name() string // the bucket that holds the rows
	decode(data []byte) (row any, err error)
	replaced(r *Reader, key, data []byte) any // Reader.decode for a row that the caller neither changes nor keeps
	keyOf(row any) []byte
	valueOf(row any) any   // the struct itself
	hashed(row any) []byte // the part of the row that goes into the state hash, or nil for the whole row
	hashedInPart() bool    // whether hashed can return a part
	indexCount() int
	index(i int) indexInfo
	indexed(i int, row any) [][]byte // the values by which an index finds the row
}

// indexInfo describes an index without its row type.
type indexInfo struct {
	bucket string
	unique bool
	since  uint64
}

// entry returns the key under which the index stores a value of the row with that primary key.
func (ix indexInfo) entry(value, key []byte) []byte {
	if ix.unique {
		return value
	}
	return append(append(make([]byte, 0, len(value)+len(key)), value...), key...)
}

// buckets returns the names of a table's buckets: first that of the rows, then those of the indexes.
func buckets(t anyTable) []string {
	names := []string{t.name()}
	for i := range t.indexCount() {
		names = append(names, t.index(i).bucket)
	}
	return names
}

// leads reports whether a non-unique index has at least that many entries for value. It reads no rows.
func (r *Reader) leads(bucket string, value []byte, least int) bool {
	c := r.bucket(bucket).cursor()
	for k, _ := c.Seek(value); k != nil && bytes.HasPrefix(k, value) && least > 0; k, _ = c.Next() {
		least--
	}
	return least <= 0
}

// put writes a row, moves its index entries and records the change.
func (tx *Tx) put(t anyTable, row any) { tx.putEncoded(t, row, Encode(row)) }

// putEncoded is put for a row whose stored bytes are given.
func (tx *Tx) putEncoded(t anyTable, row any, data []byte) {
	key := t.keyOf(row)
	rows := tx.bucket(t.name())
	var was any
	if old := rows.get(key); old != nil {
		if was = t.replaced(&tx.Reader, key, old); was == nil {
			return
		}
		tx.hash.toggleRow(t, key, old, was)
	} else {
		tx.counted(t.name(), +1)
	}

	if err := tx.moveIndexes(t, key, was, row); err != nil {
		tx.fail(err)
		return
	}

	tx.hash.toggleRow(t, key, data, row)
	tx.fail(rows.put(key, data))
	tx.changes = append(tx.changes, Change{Row: t.valueOf(row)})
	tx.capture.add(t, key, data)
}

// remove deletes the row under the key, if there is one, with its index entries.
func (tx *Tx) remove(t anyTable, key []byte) {
	rows := tx.bucket(t.name())
	old := rows.get(key)
	if old == nil {
		return
	}

	row := tx.decode(t, old)
	if row == nil {
		return
	}

	tx.hash.toggleRow(t, key, old, row)
	tx.fail(tx.moveIndexes(t, key, row, nil))
	rows.delete(key)
	tx.counted(t.name(), -1)
	tx.changes = append(tx.changes, Change{Row: t.valueOf(row), Deleted: true})
	tx.capture.add(t, key, nil)
}

// decode reads a row. It returns nil, and keeps the error, if that fails.
func (r *Reader) decode(t anyTable, data []byte) any {
	row, err := t.decode(data)
	if err != nil {
		r.fail(fmt.Errorf("a row of %s cannot be read: %w", t.name(), err))
		return nil
	}
	return row
}

// moveIndexes updates the indexes when a row changes from was to now; either may be nil. Most indexed values stay the same, and
// skipping them saves copying, sorting and syncing.
func (tx *Tx) moveIndexes(t anyTable, key []byte, was, now any) error {
	for i := range t.indexCount() {
		var before, after [][]byte
		if was != nil {
			before = t.indexed(i, was)
		}
		if now != nil {
			after = t.indexed(i, now)
		}
		if err := t.index(i).move(tx, key, before, after); err != nil {
			return err
		}
	}
	return nil
}

func (ix indexInfo) move(tx *Tx, key []byte, before, after [][]byte) error {
	b := tx.bucket(ix.bucket)
	for _, value := range before {
		if !containsValue(after, value) {
			b.delete(ix.entry(value, key))
		}
	}

	for _, value := range after {
		if containsValue(before, value) {
			continue
		}

		entry := ix.entry(value, key)
		if ix.unique {
			if holder := b.get(entry); holder != nil && !bytes.Equal(holder, key) {
				return fmt.Errorf("BUG: two rows share an entry of %s", ix.bucket)
			}
		}

		if err := b.put(entry, key); err != nil {
			return err
		}
	}
	return nil
}

func containsValue(values [][]byte, value []byte) bool {
	return slices.ContainsFunc(values, func(one []byte) bool { return bytes.Equal(one, value) })
}

// expiry returns the name of the table's expiry index, or "" if its rows do not expire.
func expiry(t anyTable) string {
	for i := range t.indexCount() {
		if name := t.index(i).bucket; strings.HasSuffix(name, "_by_expiry") {
			return name
		}
	}
	return ""
}

// expire removes rows whose entry in the table's expiry index lies before the given time.
func (tx *Tx) expire(t anyTable, before []byte, most int) int {
	index := expiry(t)
	if index == "" {
		return 0
	}

	var due [][]byte // collected first: a cursor must not outlive a change of its bucket
	c := tx.bucket(index).cursor()
	for k, key := c.First(); k != nil && bytes.Compare(k[:8], before) < 0 && len(due) < most; k, key = c.Next() {
		due = append(due, bytes.Clone(key))
	}

	for _, key := range due {
		tx.remove(t, key)
	}
	return len(due)
}

// each calls fn with every row of the table, as the struct itself.
func (r *Reader) each(t anyTable, fn func(row any)) error {
	return r.bucket(t.name()).each(func(_, data []byte) error {
		row, err := t.decode(data)
		if err != nil {
			return fmt.Errorf("a row of %s cannot be read: %w", t.name(), err)
		}
		fn(t.valueOf(row))
		return nil
	})
}

// prepareTable creates the table's missing buckets. It builds the indexes that are missing, or newer than the file's
// layout, which is from.
func prepareTable(tx *bolt.Tx, t anyTable, from uint64) error {
	rows, err := tx.CreateBucketIfNotExists([]byte(t.name()))
	if err != nil {
		return err
	}

	for i := range t.indexCount() {
		ix := t.index(i)
		name := []byte(ix.bucket)
		if tx.Bucket(name) != nil {
			if ix.since <= from {
				continue
			}
			if err := tx.DeleteBucket(name); err != nil {
				return err
			}
		}

		entries, err := tx.CreateBucket(name)
		if err != nil {
			return err
		}
		if err := fillIndex(t, i, entries, rows); err != nil {
			return fmt.Errorf("cannot build the database index %q: %w", ix.bucket, err)
		}
	}
	return nil
}

// fillIndex writes the index entries of all rows. It sorts them first, because bbolt splits no page before the commit,
// so unsorted writes would take quadratic time.
func fillIndex(t anyTable, i int, entries, rows *bolt.Bucket) error {
	type pair struct{ key, value []byte }
	var all []pair
	err := rows.ForEach(func(key, data []byte) error {
		row, err := t.decode(data)
		if err != nil {
			return fmt.Errorf("row %x cannot be read: %w", key, err)
		}

		for _, value := range t.indexed(i, row) {
			all = append(all, pair{key: t.index(i).entry(value, key), value: key})
		}
		return nil
	})
	if err != nil {
		return err
	}

	slices.SortFunc(all, func(a, b pair) int { return bytes.Compare(a.key, b.key) })
	for _, e := range all {
		if err := entries.Put(e.key, e.value); err != nil {
			return err
		}
	}
	return nil
}

// stateHash is the XOR of the SHA-256 of every row. It depends only on the state and not on its history, so it can be compared between
// nodes, or with a full recomputation. An update hashes only the changed rows. It detects divergence, but is no defense against
// somebody who can write to the file.
type stateHash [sha256.Size]byte

// toggleRow adds a row to the hash, or removes it if it is already included.
func (h *stateHash) toggleRow(t anyTable, key, data []byte, row any) {
	if part := t.hashed(row); part != nil {
		data = part
	}
	h.toggle(t.name(), key, data)
}

func (h *stateHash) toggle(bucket string, key, data []byte) {
	var room [1024]byte // avoids an allocation for most rows; each change is hashed twice
	text := append(append(room[:0], bucket...), '/')
	text = append(strconv.AppendInt(text, int64(len(key)), 10), '/')
	sum := sha256.Sum256(append(append(text, key...), data...))
	subtle.XORBytes(h[:], h[:], sum[:])
}
