package site

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The rows of a feed are divided into chunks by a hash of their IDs. A chunk's digest is the hash of its rows' digests,
// ordered by kind and ID. So a site can compute from its own rows which chunks it needs.

// Row is one row of a feed.
type Row struct {
	Kind iam.FedKind `cbor:"1,keyasint"`
	ID   iam.ID      `cbor:"2,keyasint"`
	Body []byte      `cbor:"3,keyasint"` // an iam.FedUser, iam.FedRole and so on; unknown fields are ignored
	// Needs names the restrictions in Body that were added after format 1. A site that does not know one of them
	// disables the user or client, or takes away the rights that the role or group gives.
	Needs []string `cbor:"4,keyasint,omitempty"`
	// Reset and Joined come from iam.SitePerson. They are outside Body, because a site acts on them before it stores
	// the row.
	Reset  iam.AccountReset `cbor:"760,keyasint,omitzero"`
	Joined iam.AccountReset `cbor:"761,keyasint,omitzero"`
	// API takes the place of Body for an API. A site that does not know APIs then can't read the row, and stores nothing.
	API []byte `cbor:"770,keyasint,omitempty"`
}

type digest = [sha256.Size]byte

const (
	rowsPerChunk = 256 // on average, at most
	maxChunks    = 1 << 12
	maxRowBytes  = 190 << 10 // so that every row fits into a command
)

// chunkCount returns the number of chunks. It is a power of two, so that it seldom changes, because a new count changes
// all chunks.
func chunkCount(rows int) int {
	n := 1
	for n*rowsPerChunk < rows && n < maxChunks {
		n *= 2
	}
	return n
}

func chunkOf(id iam.ID, count int) int {
	sum := sha256.Sum256(id[:])
	return int(binary.BigEndian.Uint16(sum[:])) % count
}

// chunkList is the digests of all chunks, one after the other.
type chunkList []byte

func (l chunkList) count() int { return len(l) / sha256.Size }

func (l chunkList) at(i int) digest { return digest(l[i*sha256.Size:]) }

func (l chunkList) digest() []byte {
	sum := sha256.Sum256(l)
	return sum[:]
}

// chunker divides rows into chunks. The rows must be added in the order of kinds and IDs.
type chunker struct {
	rows    [][]byte // for each chunk, its rows, each prefixed with its length
	digests [][]byte
	people  []iam.PackedIDs
	packer  packer
}

func newChunker(rows int) *chunker {
	n := chunkCount(rows)
	return &chunker{rows: make([][]byte, n), digests: make([][]byte, n), people: make([]iam.PackedIDs, n)}
}

func (c *chunker) add(row Row) error {
	raw, i := store.Encode(&row), chunkOf(row.ID, len(c.rows))
	if len(raw) > maxRowBytes {
		return iam.Errorf(iam.Conflict, "The role, group or client with the ID %s is too large to send to a site: the limit is %d KiB.", row.ID, maxRowBytes>>10)
	}
	sum := sha256.Sum256(raw)
	c.rows[i] = append(binary.AppendUvarint(c.rows[i], uint64(len(raw))), raw...)
	c.digests[i] = append(c.digests[i], sum[:]...)
	if row.Kind == iam.FedKindUser {
		c.people[i] = append(c.people[i], row.ID[:]...)
	}
	return nil
}

// addAll empties the lists as it goes, to save memory.
func (c *chunker) addAll(lists ...[]Row) error {
	for _, rows := range lists {
		for i := range rows {
			if err := c.add(rows[i]); err != nil {
				return err
			}
			rows[i] = Row{}
		}
	}
	return nil
}

// finish returns the list and the compressed chunks. Chunks that are in known are not compressed again.
func (c *chunker) finish(known map[digest][]byte) (list chunkList, chunks map[digest][]byte) {
	chunks = make(map[digest][]byte, len(c.rows))
	for i := range c.rows {
		sum, chunk := c.finishChunk(i, known)
		list, chunks[sum] = append(list, sum[:]...), chunk
	}
	return list, chunks
}

// finishChunk is finish for the chunk with the number i.
func (c *chunker) finishChunk(i int, known map[digest][]byte) (sum digest, chunk []byte) {
	sum = sha256.Sum256(c.digests[i])
	if chunk = known[sum]; chunk == nil {
		chunk = c.packer.pack(c.rows[i])
	}

	c.rows[i] = nil
	return sum, chunk
}

// splitChunk returns the rows of a compressed chunk, and its digest.
func splitChunk(packed []byte) (rows [][]byte, sum digest, err error) {
	plain, err := unpack(packed)
	if err != nil {
		return nil, sum, err
	}

	all := sha256.New()
	for len(plain) > 0 {
		length, n := binary.Uvarint(plain)
		if n <= 0 || length == 0 || length > maxRowBytes || length > uint64(len(plain)-n) {
			return nil, sum, errDamaged()
		}

		end := n + int(length)
		one := sha256.Sum256(plain[n:end])
		all.Write(one[:])
		rows, plain = append(rows, plain[n:end:end]), plain[end:]
	}
	return rows, digest(all.Sum(nil)), nil
}

// changeOf decodes a row. A row that this version cannot read or store is returned as a removal.
func changeOf(raw []byte) (iam.FeedChange, error) {
	var row Row
	if store.Decode(raw, &row) != nil {
		return iam.FeedChange{}, errDamaged()
	}

	sum := sha256.Sum256(raw)
	c := iam.FeedChange{Kind: row.Kind, ID: row.ID, Digest: sum[:]}
	switch row.Kind {
	case iam.FedKindScope:
		c.Scope = decodeBody[iam.FedScope](row)
	case iam.FedKindRole:
		c.Role = decodeBody[iam.FedRole](row)
	case iam.FedKindGroup:
		c.Group = decodeBody[iam.FedGroup](row)
	case iam.FedKindClient:
		if row.API != nil {
			row.Body = row.API
		}
		c.Client = decodeBody[iam.FedClient](row)
	case iam.FedKindUser:
		c.User = decodeBody[iam.FedUser](row)
	}

	if c.Removes() || !c.Storable() {
		return iam.FeedChange{Kind: row.Kind, ID: row.ID}, nil
	}
	if slices.ContainsFunc(row.Needs, isUnknownNeed) {
		return withoutAccess(c), nil
	}
	return c, nil
}

func decodeBody[V any](row Row) *V {
	body := new(V)
	if store.Decode(row.Body, body) != nil {
		return nil
	}
	return body
}

// withoutAccess removes all access from a row with an unknown restriction. It also removes the digest, so that a later
// version that knows the restriction stores the row again.
func withoutAccess(c iam.FeedChange) iam.FeedChange {
	c.Digest = nil
	switch {
	case c.User != nil:
		c.User.Active = false
	case c.Client != nil:
		c.Client.Client.Active = false
	case c.Role != nil:
		c.Role.Scopes = nil
	case c.Group != nil:
		c.Group.Roles, c.Group.Parents, c.Group.ManagedBy = nil, nil, nil
	}
	return c
}

func compareIDs(a, b iam.ID) int { return slices.Compare(a[:], b[:]) }
