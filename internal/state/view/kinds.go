package view

import (
	"crypto/sha256"
	"hash/maphash"
	"math"
	"math/rand/v2"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Caching a response for each of a million tokens would cost too much. A kind is a group of tokens that differ only in their IDs and times
// (see token.Cut). A node caches each kind once, and for each token only that its signature is valid. Frequently used tokens are also cached
// whole, in memory.recent.

// kind holds the extra fields of a cache entry for a kind of tokens.
type kind struct {
	answer   sharedAnswer
	person   personalClaims
	until    int64    // as in details
	keyUntil iam.Time // at which the signing key stops verifying; 0: never
}

// sighting is the result of looking up a genuine token.
type sighting struct {
	*remembered              // the token, or its kind
	serial      token.Serial // set only for a kind
}

// kindRoom is the size of the stack buffer for token.Cut. Larger tokens use the heap.
const kindRoom = 1 << 10

// recall looks a token up in the caches, without verifying a signature, reading the state or waiting. If that fails, it
// returns the token's outdated entry, if there is one.
func (m *memory) recall(s *sighting, raw []byte, now iam.Time) (outdated *remembered, found bool) {
	hash := maphash.Bytes(seed, hashed(raw))
	hot := m.recent.get(hash, raw, false)
	s.remembered = hot
	if m.current(hot) && !hot.outlivedAnswer(now) {
		return nil, true
	}

	outdated = m.verified.get(hash, raw, false)
	s.remembered = outdated
	if m.current(outdated) && !outdated.outlivedAnswer(now) {
		return nil, true
	}
	if !m.recallKind(s, raw, now) {
		return outdated, false
	}
	if hot != nil || m.admits(hash, now) {
		m.keepRecent(s, raw, now)
	}
	return nil, true
}

func (m *memory) current(t *remembered) bool { return t != nil && t.stamp == m.rights.stampOf(t) }

// outlivedAnswer tells whether a token is still within its lifetime, but past the access.Deadline of its answer. It
// must then be assessed again, because it may still be valid with fewer roles. That needs no command, so every node
// does it on time.
func (t *remembered) outlivedAnswer(now iam.Time) bool {
	second := now.Unix()
	return second >= t.expires && second < t.details.expires
}

// spent tells whether a cache entry is empty, outdated or expired. A kind outlives the token that first showed it, because the person's
// next token needs it.
func (m *memory) spent(t *remembered, now iam.Time) bool {
	switch {
	case !m.current(t):
		return true
	case t.shared:
		return t.kind.until <= now.Unix()
	}
	return t.expires <= now.Unix()
}

// kindOf returns the cached kind that raw would belong to if its signature were valid, or nil if there is none.
func (m *memory) kindOf(raw []byte) (*remembered, token.Serial) {
	var room [kindRoom]byte
	text, serial, ok := token.Cut(room[:0], raw)
	if !ok {
		return nil, serial
	}
	digest := sha256.Sum256(text)
	return m.verified.get(maphash.Bytes(seed, digest[:]), digest[:], true), serial
}

func (m *memory) recallKind(s *sighting, raw []byte, now iam.Time) bool {
	if !m.keys.KnownGenuine(raw) {
		return false
	}

	t, serial := m.kindOf(raw)
	if !m.current(t) || !serial.Begun(now) {
		return false
	}
	if k := t.kind; serial.ExpiresAt > k.until || k.keyUntil != 0 && now >= k.keyUntil {
		return false
	}
	if !t.service && serial.ExpiresAt > now.Unix() {
		m.seen.Add(serial.ID)
	}

	s.remembered, s.serial = t, serial
	return true
}

// admitOneIn sets the odds that a token evicts a valid entry. Frequently used tokens soon get in, while a million tokens used in turn create
// almost no garbage.
const admitOneIn = 64

// admits decides whether to cache a token whole. It checks only one slot, because each check is a CPU cache miss.
func (m *memory) admits(hash uint64, now iam.Time) bool {
	n := rand.Uint32() //nolint:gosec // whoever could predict it would gain a microsecond
	if n/ways%admitOneIn == 0 {
		return true
	}
	old := m.recent.set(hash).tokens[n%ways].Load()
	return m.spent(old, now) && (old != nil || m.recent.hasRoom())
}

// keepRecent builds a whole token from a kind and a serial, and caches it in m.recent.
func (m *memory) keepRecent(s *sighting, raw []byte, now iam.Time) {
	if s.serial.ExpiresAt <= now.Unix() {
		return
	}

	t := s.alone()
	d := details{claims: s.claimsOfKind(), expires: s.serial.ExpiresAt, until: s.kind.until}
	t.kind = nil
	var room [2 * kindRoom]byte
	t.text = string(s.appendAnswer(append(room[:0], raw...)))
	t.raw = uint16(len(raw))
	personalClaimsOf(&d.claims, t.text[t.raw:]).fill(&d.claims) // or the token would keep the kind's answer in memory
	t.details = &d
	m.recent.add(&t, m, now)
}

// alone returns the kind with the ids and times of the token. Its text and details are still those of the kind.
func (s *sighting) alone() remembered {
	t := *s.remembered
	t.shared = false
	t.key, t.session = tokenKey(s.serial.ID), s.serial.SessionID
	t.issued, t.expires = s.serial.IssuedAt, s.serial.ExpiresAt
	return t
}

// isOver is memory.over for a token or a kind.
func (s *sighting) isOver(m *memory, now iam.Time) bool {
	if !s.shared {
		return m.over(s.remembered, now)
	}
	t := s.alone()
	return m.over(&t, now)
}

func (s *sighting) appendAnswer(dst []byte) []byte {
	if !s.shared {
		return append(dst, s.text[s.raw:]...)
	}
	return s.kind.answer.appendFor(dst, &s.serial)
}

func (s *sighting) claims() *token.Claims {
	if !s.shared {
		return &s.details.claims
	}
	return new(s.claimsOfKind())
}

// claimsOfKind puts together the claims of a token that is known by its kind.
func (s *sighting) claimsOfKind() token.Claims {
	own := s.details.claims
	s.kind.person.fill(&own)
	s.serial.Fill(&own)
	return own
}

// keepKind caches the kind of a token that was just assessed, if the result applies to all tokens of that kind.
func (m *memory) keepKind(t *remembered, raw []byte, now iam.Time) bool {
	d, c := t.details, &t.details.claims
	switch {
	case t.revoked, t.derived, c.MoreScopes, c.ClientID != "" && c.ClientGeneration == 0: // decided by its session, sources or age
		return false
	case len(c.Scope) < len(d.scope), len(c.Roles) < len(d.roles):
		// The next token of the kind may prove that the right was given back, on a node that this one has not heard from since.
		return false
	case !m.keys.KnownGenuine(raw): // signed with the shared key
		return false
	}

	text, serial, ok := token.Cut(nil, raw)
	keyUntil, known := m.keys.VerifiesUntil(string(raw))
	if !ok || !known || !serial.Describes(c) {
		return false
	}

	shared, digest := *t, sha256.Sum256(text)
	answer := shareAnswer(c)
	shared.kind = &kind{answer: answer, person: personalClaimsOf(c, answer.text), until: d.until, keyUntil: keyUntil}
	shared.text, shared.raw = string(digest[:]), sha256.Size
	shared.shared = true
	shared.details = m.common.share(*c)
	m.verified.add(&shared, m, now)

	if m.recent.hasRoom() {
		m.recent.add(t, m, now)
	}
	return true
}

// noEnd is the deadline of a user whose account and memberships never end.
const noEnd = math.MaxInt64
