package store

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// The tables of a site.
var (
	center = table[iam.Center]{
		bucket: "center",
		key:    func(*iam.Center) []byte { return onlyKey },
	}
	feedTerm = table[iam.FeedTerm]{
		bucket: "feed_term",
		key:    func(*iam.FeedTerm) []byte { return onlyKey },
	}
	feedParts = table[iam.FeedPart]{
		bucket: "feed_parts",
		key:    func(p *iam.FeedPart) []byte { return sequenceKey(uint64(p.Number)) },
	}
	fedRows = table[iam.FedRow]{
		bucket: "fed_rows",
		key:    func(f *iam.FedRow) []byte { return fedKey(f.Kind, f.ID) },
	}
	blocks = table[iam.Block]{
		bucket: "blocks",
		key:    func(b *iam.Block) []byte { return b.User[:] },
	}
)

func fedKey(kind iam.FedKind, id iam.ID) []byte { return append([]byte{byte(kind)}, id[:]...) }

// Center returns what a site keeps about its center.
func (r *Reader) Center() (iam.Center, bool) { return center.get(r, onlyKey) }

// FeedTerm returns the period in which fed users and clients are admitted, and false if the cluster is not a site.
func (r *Reader) FeedTerm() (iam.FeedTerm, bool) { return feedTerm.get(r, onlyKey) }

// FeedPart returns a part of the feed that is being imported.
func (r *Reader) FeedPart(number int) (iam.FeedPart, bool) {
	return feedParts.get(r, sequenceKey(uint64(number)))
}

// FirstFeedParts returns up to most parts, by their numbers.
func (r *Reader) FirstFeedParts(most int) []iam.FeedPart { return feedParts.page(r, nil, most) }

// FedRow returns a site's record of a row of the last feed.
func (r *Reader) FedRow(kind iam.FedKind, id iam.ID) (iam.FedRow, bool) {
	return fedRows.get(r, fedKey(kind, id))
}

// FirstFedRow returns the first fed row, ordered by kind and id.
func (r *Reader) FirstFedRow() (iam.FedRow, bool) {
	if rows := fedRows.page(r, nil, 1); len(rows) > 0 {
		return rows[0], true
	}
	return iam.FedRow{}, false
}

// CommandVersion returns the command version that the cluster has activated.
func (r *Reader) CommandVersion() iam.CommandVersion {
	if r.applying != nil { // the stored Meta is from before the batch, and nodes cut the log into different batches
		return iam.CommandVersion(max(1, r.applying.Needs))
	}

	meta, err := r.meta()
	r.fail(err)
	return iam.CommandVersion(max(1, meta.Needs))
}

// EachFedRow calls fn with every fed row, ordered by kind and id.
func (r *Reader) EachFedRow(fn func(iam.FedRow)) {
	r.fail(r.each(&fedRows, func(row any) { fn(row.(iam.FedRow)) }))
}

// Block returns the block on a user.
func (r *Reader) Block(user iam.ID) (iam.Block, bool) { return blocks.get(r, user[:]) }

// Blocks returns up to most blocks after the given user, in the order of ids.
func (r *Reader) Blocks(after iam.ID, most int) []iam.Block {
	return blocks.page(r, start(after), most)
}

// BlockCount is how many blocks there are.
func (r *Reader) BlockCount() int {
	meta, err := r.meta()
	r.fail(err)
	return int(meta.Rows[blocks.bucket])
}

// IsSite tells whether the cluster follows a feed.
func (tx *Tx) IsSite() bool { return tx.Meta.Rows[feedTerm.bucket] > 0 }

// PutCenter writes what a site keeps about its center.
func (tx *Tx) PutCenter(c iam.Center) { center.put(tx, c) }

// PutFeedTerm writes the period in which fed users and clients are admitted.
func (tx *Tx) PutFeedTerm(t iam.FeedTerm) { feedTerm.put(tx, t) }

// PutFeedPart writes a part of a feed.
func (tx *Tx) PutFeedPart(p iam.FeedPart) { feedParts.put(tx, p) }

// DeleteFeedPart removes a part of a feed.
func (tx *Tx) DeleteFeedPart(number int) { feedParts.remove(tx, sequenceKey(uint64(number))) }

// PutFedRow remembers a row of a feed.
func (tx *Tx) PutFedRow(f iam.FedRow) { fedRows.put(tx, f) }

// DeleteFedRow forgets a row of a feed.
func (tx *Tx) DeleteFedRow(kind iam.FedKind, id iam.ID) { fedRows.remove(tx, fedKey(kind, id)) }

// PutBlock writes a block.
func (tx *Tx) PutBlock(b iam.Block) { blocks.put(tx, b) }

// DeleteBlock removes a block.
func (tx *Tx) DeleteBlock(user iam.ID) { blocks.remove(tx, user[:]) }

// Inspect calls change, then passes the previous state and the changed rows to inspect. If inspect fails, the changes are rolled back.
func (tx *Tx) Inspect(change func(), inspect func(before *Reader, changes []Change) error) error {
	layers := slices.Clone(tx.layers)
	layers[0] = layers[0].copy()
	before := &Reader{
		stack:        stack{file: tx.file, layers: layers, backlog: tx.backlog},
		applying:     tx.applying,
		entryVersion: tx.entryVersion,
	}
	begun := len(tx.changes)

	return tx.Attempt(func() error {
		change()
		err := inspect(before, slices.Clip(tx.changes[begun:]))
		tx.fail(before.err)
		return err
	})
}
