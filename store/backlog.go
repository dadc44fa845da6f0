package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/internal/disk/boltfile"
)

// The names, addresses and times of imported users arrive unsorted, so each would rewrite an index page. They wait in the backlog
// instead, which is moved into the indexes in passes ("laps") in key order, so that many entries share each page write.
//
// The file always holds a complete state: the transaction that writes the rows also appends their index entries to the backlog bucket,
// which Open reloads. They are deleted from it after a full lap. Reloading entries that are already indexed is harmless.

const backlogBucket = "backlog"

// chunkBytes is the size of a chunk in the backlog bucket, chosen so that two chunks fill a page. bbolt would rewrite a
// larger chunk each time that another one is appended.
const chunkBytes = 1900

// backlogLimits can be lowered by tests.
type backlogLimits struct {
	bytes  int    // backlog size above which entries move into their indexes
	chunks uint64 // the same limit for chunks in the file, which can pile up when keys repeat
	step   int    // how many more entries one transaction may move than it adds
	pack   int    // an index with this many entries in a layer is packed into a run
}

var usualBacklog = backlogLimits{bytes: 20 << 20, chunks: 64 << 10, step: 4096, pack: 256}

// backlog holds index entries that are newer than the file's indexes and older than the layers. It is immutable, and nil is empty.
type backlog struct {
	// runs are in lap order. Empty runs are kept: while the backlog bucket has older entries of an index, newer entries must not bypass
	// the backlog.
	runs []*run
	// The lap continues in this run, at this key.
	lapRun int
	lapKey []byte
	// The chunks in the bucket are numbered from first up to, but not including, end. The lap began when lapChunk was the end.
	first, lapChunk, end uint64
}

// InBulk announces that more unsorted rows will follow soon. Their index entries may then wait in the backlog, which
// releases before command version 4 cannot read. Readers see no difference.
func (tx *Tx) InBulk() { tx.layers[0].bulk = true }

// expectMore runs at the end of a bulk transaction, and prepares for the next ones. Only a transaction that has added
// users builds the filter of names: a slow sync of existing users would build it again after each flush, and gain nothing.
func (tx *Tx) expectMore(pack int, addedUsers bool) {
	tx.layers[0].pack(pack)
	if addedUsers && tx.names == nil && tx.Meta.Rows[users.bucket] <= filterUsers {
		tx.names = newNameFilter(&tx.stack)
	}
}

func (b *backlog) runIndex(bucket string) int {
	return slices.IndexFunc(b.runs, func(r *run) bool { return r.bucket == bucket })
}

// of returns the run of a bucket, or nil.
func (b *backlog) of(bucket string) *run {
	if b != nil {
		if i := b.runIndex(bucket); i >= 0 {
			return b.runs[i]
		}
	}
	return nil
}

// get works like layer.get.
func (b *backlog) get(bucket string, key []byte) (value []byte, found bool) {
	if r := b.of(bucket); r != nil {
		return r.get(key)
	}
	return nil, false
}

func (b *backlog) size() (bytes int) {
	for _, r := range b.runs {
		bytes += r.size()
	}
	return bytes
}

func isIndex(bucket string) bool {
	return slices.ContainsFunc(tables, func(t anyTable) bool { return slices.Contains(buckets(t)[1:], bucket) })
}

// write writes a layer to the file, and returns the backlog as it will be after the commit. It moves entries from the
// backlog into their indexes as far as the limits require, and one step further if drain is set.
func (b *backlog) write(file *boltfile.Writer, l *layer, limits backlogLimits, drain bool) (*backlog, error) {
	var added []*run
	for _, p := range l.parts {
		if b.of(p.bucket) != nil || (l.bulk && isIndex(p.bucket)) {
			added = append(added, p.merged())
		} else if err := p.writeTo(file); err != nil {
			return nil, err
		}
	}

	if b == nil && added == nil {
		return nil, nil
	}

	next := *cmp.Or(b, new(backlog))
	steps := limits.step
	next.runs = slices.Clone(next.runs)
	for _, r := range added {
		if i := next.runIndex(r.bucket); i >= 0 {
			next.runs[i] = next.runs[i].with(r)
		} else {
			next.runs = append(next.runs, r)
		}
		steps += len(r.starts)
	}

	excess := next.size() - limits.bytes
	if drain || next.end-next.first > limits.chunks {
		excess = next.size()
	}

	lapped, err := next.moveToIndexes(file, excess, steps)
	if err != nil {
		return nil, err
	}

	if next.size() == 0 {
		return nil, next.deleteChunks(file, next.end)
	}
	if err := next.appendChunks(file, added); err != nil || !lapped {
		return &next, err
	}

	err = next.deleteChunks(file, next.lapChunk)
	next.lapRun, next.lapKey, next.lapChunk = 0, nil, next.end
	return &next, err
}

// moveToIndexes moves entries into their indexes until it reaches the byte or entry limit, and reports whether the lap
// has ended.
func (b *backlog) moveToIndexes(file *boltfile.Writer, size, entries int) (lapped bool, err error) {
	for ; b.lapRun < len(b.runs) && size > 0 && entries > 0; b.lapRun, b.lapKey = b.lapRun+1, nil {
		r := b.runs[b.lapRun]
		index := packedBucket(file, r.bucket)
		from, _ := r.find(b.lapKey)
		to := from
		for ; to < len(r.starts) && size > 0 && entries > 0; to, entries = to+1, entries-1 {
			key, value := r.entry(to)
			if err := writeEntry(index, key, value); err != nil {
				return false, err
			}
			size -= 4 + r.start(to+1) - r.start(to)
		}

		b.runs[b.lapRun] = r.without(from, to)
		if key, _ := r.entry(to); key != nil {
			b.lapKey = bytes.Clone(key)
			return false, nil
		}
	}
	return b.lapRun == len(b.runs), nil
}

// appendChunks saves runs. A chunk is the name of the index, a zero byte, and some records.
func (b *backlog) appendChunks(file *boltfile.Writer, runs []*run) error {
	chunks := packedBucket(file, backlogBucket)
	for _, r := range runs {
		for part := range slices.Chunk(r.data, chunkBytes) {
			if err := chunks.Put(sequenceKey(b.end), slices.Concat([]byte(r.bucket), []byte{0}, part)); err != nil {
				return err
			}
			b.end++
		}
	}
	return nil
}

func (b *backlog) deleteChunks(file *boltfile.Writer, before uint64) error {
	for chunks := packedBucket(file, backlogBucket); b.first < before; b.first++ {
		if err := chunks.Delete(sequenceKey(b.first)); err != nil {
			return err
		}
	}
	return nil
}

// loadBacklog reads the backlog that is saved in the file.
func loadBacklog(file *boltfile.Tx) (*backlog, error) {
	b := new(backlog)
	c := file.Bucket(backlogBucket).Cursor()
	for key, chunk := c.First(); key != nil; key, chunk = c.Next() {
		name, records, _ := bytes.Cut(chunk, []byte{0})
		if len(key) != 8 || (b.runs != nil && binary.BigEndian.Uint64(key) != b.end) {
			return nil, errors.New("part of its index data is missing")
		}
		if b.runs == nil {
			b.first = binary.BigEndian.Uint64(key)
		}

		b.end = binary.BigEndian.Uint64(key) + 1
		if b.of(string(name)) == nil {
			b.runs = append(b.runs, &run{bucket: string(name)})
		}

		r := b.of(string(name))
		r.data = append(r.data, records...)
	}

	b.lapChunk = b.end
	if b.runs == nil {
		return nil, nil
	}

	for i, r := range b.runs {
		sorted, err := parseRun(r.bucket, r.data)
		if err == nil && !file.Bucket(r.bucket).Exists() {
			err = errors.New("there is no such index")
		}
		if err != nil {
			return nil, fmt.Errorf("the pending changes to the index %q cannot be read: %w", r.bucket, err)
		}

		b.runs[i] = sorted
	}
	return b, nil
}
