package view

import (
	"hash/maphash"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// seed makes the places of tokens in the cache unpredictable, so that nobody can send tokens that evict each other.
var seed = maphash.MakeSeed()

// remembered is a token whose signature was verified once, or a kind of tokens. Whether it is alive is checked on each use.
//
// With many tokens, a look-up mostly waits for memory. That is why this struct holds only what every look-up reads, in
// 128 bytes, and the rest is in details.
type remembered struct {
	text       string // the token, followed by the answer while it is alive
	slot       uint32 // counter of its subject: see rights
	raw        uint16 // length of the token, at most token.MaxBytes
	clientSlot uint16 // counter of its client, or anyClient
	service    bool
	common     bool   // valid for every client that has no audiences: see concerns
	revoked    bool   // found to be dead at the stamp
	derived    bool   // exchanged from another token, and revoked together with it
	shared     bool   // a kind, whose text is only a digest: see kinds.go
	cookie     bool   // a website's cookie, whose text is only a digest, or a Release: see cookies.go
	outsider   bool   // as in the claims, which most look-ups don't read
	stamp      uint64 // all of this is valid until the stamp changes: see rights
	issued     int64
	expires    int64
	key        tokenKey // of its jti
	details    *details // of a kind: without the personal claims
	kind       *kind    // nil in a token
	session    iam.ID
	client     string // client_id

	admittedBy *firstReader // shared by a kind and its tokens; nil for an API key
}

// details is the part of a remembered token that most look-ups don't read.
type details struct {
	claims       token.Claims // cut down to what the subject still holds
	scope, roles []string     // as issued
	expires      int64        // as issued; the account or a membership may end sooner
	until        int64        // the access.Deadline, in Unix seconds
}

func (t *remembered) subject() string {
	if t.kind != nil {
		return t.kind.person.subject
	}
	return t.details.claims.Subject
}

func (t *remembered) mapped() token.Members {
	if t.kind != nil {
		return t.kind.person.mapped
	}
	return t.details.claims.Mapped
}

// settle copies the fields that each look-up needs from the claims. It also runs the checks whose result can change
// only with the stamp. That includes the epoch, because a new epoch comes with a new memory.
func (t *remembered) settle(m *memory) {
	c := &t.details.claims
	t.clientSlot = clientSlotOfToken(c)
	t.stamp = m.rights.stampOf(t) // read first, so that a change meanwhile makes it outdated
	t.admittedBy = new(firstReader)
	t.expires, t.session, t.client, t.service = t.details.expires, c.SessionID, c.ClientID, c.Type == token.TypeService
	t.issued = c.IssuedAt
	t.common = len(c.Audience) == 0 || slices.ContainsFunc(c.Audience, m.isOwn)
	t.revoked = c.Epoch < m.epoch.Number || (c.ClientID != "" && m.deadByClient(c))
	t.derived = len(c.Sources) > 0
	for _, s := range c.Sources {
		source := token.Claims{ClientID: s.ClientID, ClientGeneration: s.ClientGeneration, IssuedAt: c.IssuedAt, Type: c.Type}
		t.revoked = t.revoked || (s.ClientID != "" && m.deadByClient(&source))
	}
}

// size estimates how many bytes a token takes, including the allocator's rounding. Shared details count in full,
// because the token may be the last to hold them.
func (t *remembered) size() int64 {
	if t.details == nil { // the text of a Release
		return int64(128 + allocated(len(t.text)))
	}

	const itself, source = 808, 128 // both structs and their short strings; a token.Source with its strings
	d, c := t.details, &t.details.claims
	bytes := itself + allocated(len(t.text)) + len(c.Issuer) + len(c.Username) + len(c.Email) + len(c.Mapped) + source*cap(c.Sources)
	bytes += len(c.Provider) + len(c.Organization.ID) + len(c.Organization.Name)
	bytes += listSize(c.Audience) + listSize(c.AMR) + listsSize(d.scope, c.Scope) + listsSize(d.roles, c.Roles)
	if t.kind != nil {
		const itself = 160
		bytes += itself + allocated(len(t.kind.answer.text)) + t.kind.person.size()
	}
	return int64(bytes)
}

// allocated allows for the size classes of Go's allocator, and for whole pages above 32 KiB.
func allocated(bytes int) int {
	if bytes > 32<<10 {
		return bytes + 8<<10
	}
	return bytes + bytes/8 + 8
}

// listSize uses the capacity, because a list that was cut down keeps its array.
func listSize(list []string) int {
	const header = 16 // of a string
	bytes := allocated(header * cap(list))
	for _, entry := range list {
		bytes += allocated(len(entry))
	}
	return bytes
}

// listsSize returns the size of the issued list and the current one. They are usually the same list, which then counts
// once.
func listsSize(issued, now []string) int {
	if len(now) > 0 && len(now) == len(issued) && &now[0] == &issued[0] {
		return listSize(issued)
	}
	return listSize(issued) + listSize(now)
}

// verified is a set-associative token cache. A token's hash selects the set. A new token replaces a spent entry, or else one that was not
// used recently. A lookup costs two CPU cache misses, for the set and the token. A general LRU cache cost five, which was a tenth of an
// introspection's time.
type verified struct {
	sets   int // a power of two
	blocks []atomic.Pointer[block]
	count  atomic.Int64 // of tokens, without kinds
	bytes  atomic.Int64
	most   int64         // bytes
	hand   atomic.Uint32 // the set from which shrink last evicted
	turn   atomic.Uint32 // spreads the evictions over the places of a set
}

// ways is how many tokens a set holds. With 100,000 tokens, about one in a hundred finds its set full with 16 ways, and
// one in twenty with 8. The tags of 16 ways also fill one CPU cache line.
const ways = 16

type set struct {
	tags   [ways]atomic.Uint32 // the upper half of the hash of the token at the same index
	tokens [ways]atomic.Pointer[remembered]
}

// block is allocated when one of its sets gets a token, so a node with few tokens doesn't pay for the whole table.
type block [setsInBlock]set

const setsInBlock = 32

// emptySet stands in for the sets of missing blocks.
var emptySet set

// asked is the bit of a tag that a look-up sets, and that the search for a place clears (the CLOCK algorithm).
const asked = 1

func tagOf(hash uint64) uint32 { return uint32(hash>>32) &^ asked }

// spare tells whether the token in a place was looked up since the last call, and clears its asked bit.
func (s *set) spare(place int) bool { return s.tags[place].And(^uint32(asked))&asked != 0 }

// hashed returns the part of a token that is hashed: the end of the signature, which is different in every genuine
// token. A kind's digest is returned whole.
func hashed[T string | []byte](raw T) T { return raw[max(0, len(raw)-64):] }

// newVerified returns a cache with at least that many places for tokens, and with a limit on their total bytes.
func newVerified(tokens int, bytes int64) *verified {
	sets := 1 << bits.Len(uint(tokens-1)/ways)
	return &verified{sets: sets, blocks: make([]atomic.Pointer[block], max(1, sets/setsInBlock)), most: bytes}
}

// set returns the set of a hash, for reading it or removing from it.
func (v *verified) set(hash uint64) *set {
	number := hash & uint64(v.sets-1)
	if b := v.blocks[number/setsInBlock].Load(); b != nil {
		return &b[number%setsInBlock]
	}
	return &emptySet
}

// setForAdding allocates the set's block if it is missing.
func (v *verified) setForAdding(hash uint64) *set {
	number := hash & uint64(v.sets-1)
	if b := &v.blocks[number/setsInBlock]; b.Load() == nil {
		b.CompareAndSwap(nil, new(block))
	}
	return v.set(hash)
}

// get compares the full text, so a tag collision or a tag written before its token can't return the wrong entry. It also compares shared, so
// that a kind's digest, which has no signature, can't pass as a token.
func (v *verified) get(hash uint64, text []byte, shared bool) *remembered {
	s := v.set(hash)
	for i := range s.tags {
		tag := s.tags[i].Load()
		if tag&^asked != tagOf(hash) {
			continue
		}

		if t := s.tokens[i].Load(); t != nil && t.shared == shared && t.text[:t.raw] == string(text) {
			if tag&asked == 0 { // usually set already; skipping the write lets CPUs share the cache line
				s.tags[i].Or(asked)
			}
			return t
		}
	}
	return nil
}

// hasRoom tells whether another token is likely to fit within the byte limit.
func (v *verified) hasRoom() bool { return v.bytes.Load() < v.most-v.most/16 }

func (v *verified) add(t *remembered, m *memory, now iam.Time) {
	text := t.text[:t.raw]
	hash := maphash.String(seed, hashed(text))
	s := v.setForAdding(hash)
	place := -1
	for i := range s.tokens {
		old := s.tokens[i].Load()
		if old != nil && s.tags[i].Load()&^asked == tagOf(hash) && old.text[:old.raw] == text {
			place = i // the earlier entry of the same token
			break
		}
		if place < 0 && m.spent(old, now) {
			place = i
		}
	}

	if place < 0 {
		place = int(v.turn.Add(1) % ways)
		for tried := 0; tried < ways && s.spare(place); tried++ {
			place = (place + 1) % ways
		}
	}

	s.tags[place].Store(tagOf(hash))
	v.replace(&s.tokens[place], t)
	v.shrink()
}

// replace stores a token, or nil, in a place, and updates the counters.
func (v *verified) replace(place *atomic.Pointer[remembered], t *remembered) {
	if old := place.Swap(t); old != nil {
		v.tally(old, -1)
	}
	if t != nil {
		v.tally(t, 1)
	}
}

func (v *verified) tally(t *remembered, sign int64) {
	v.bytes.Add(sign * t.size())
	if !t.shared {
		v.count.Add(sign)
	}
}

// shrink evicts tokens, set by set, until the cache is within its byte limit. It makes at most two rounds, and spares
// no token in the second.
func (v *verified) shrink() {
	for step := range 2 * v.sets {
		if v.bytes.Load() <= v.most {
			return
		}

		s := v.set(uint64(v.hand.Add(1)))
		for i := range s.tokens {
			if step >= v.sets || !s.spare(i) {
				v.replace(&s.tokens[i], nil)
			}
		}
	}
}
