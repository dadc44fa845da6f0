package token

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"hash"
	"sync"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Digest is the SHA-256 of a whole token. It is no secret: the token cannot be found from it.
type Digest [sha256.Size]byte

// genuine remembers which tokens had a good signature, in 16 bytes each: an ES256 verification takes about 70 µs, and
// finding a token here less than 1 µs. It says nothing else about a token, which may have expired or been revoked.
//
// A token is kept as the HMAC-SHA-256 of its Digest, cut to 128 bits. The key never leaves this process, so nobody can search for
// a text that matches the shortened value.
type genuine struct {
	macs sync.Pool // of *mac
	*IDSet
}

// mac is the reusable state for computing one HMAC.
type mac struct {
	hash.Hash
	of, sum Digest
}

// newGenuine returns a cache with the given maximum size.
func newGenuine(bytes int) *genuine {
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never fails
	return &genuine{
		macs:  sync.Pool{New: func() any { return &mac{Hash: hmac.New(sha256.New, key)} }},
		IDSet: NewIDSet(bytes),
	}
}

func digestOf(token string) Digest {
	var onStack [1024]byte
	return sha256.Sum256(append(onStack[:0], token...))
}

// entry returns the value that represents a token in the set.
func (g *genuine) entry(d Digest) [16]byte {
	m := g.macs.Get().(*mac)
	defer g.macs.Put(m)
	m.Reset()
	m.of = d
	m.Write(m.of[:])
	return [16]byte(m.Sum(m.sum[:0]))
}

// Remembering adds a cache of tokens with a valid signature, with the given maximum size, and returns the same set.
// Call it only on a set that you have just created.
func (s *KeySet) Remembering(bytes int) *KeySet {
	s.genuine = newGenuine(bytes)
	return s
}

// RememberingAs is like Remembering, but shares the cache of an earlier set. The cache stays correct when keys are
// added or removed, because a token names its key by thumbprint, and the key is looked up before the cache.
func (s *KeySet) RememberingAs(earlier *KeySet) *KeySet {
	s.genuine = earlier.genuine
	return s
}

// Recalling returns a copy that verifies no asymmetric signature, and takes those that it does not remember for wrong.
// It tells why a token was refused a moment ago, without paying for a forged one twice.
func (s *KeySet) Recalling() *KeySet {
	recalling := *s
	recalling.recalls = true
	return &recalling
}

// Announcing makes the set call signed for each token that it signs with an asymmetric key, and returns the same set.
// Call it only on a set that you have just created.
func (s *KeySet) Announcing(signed func(Digest)) *KeySet {
	s.announce = signed
	return s
}

// Vouch records a token as genuine, so that its signature need not be verified. The digest must come from a holder of
// the private keys.
func (s *KeySet) Vouch(d Digest) {
	if s.genuine != nil {
		s.genuine.Add(s.genuine.entry(d))
	}
}

// Genuine verifies the signature of a token, remembers it as Verify does, and reads none of its claims.
func (s *KeySet) Genuine(token string, now iam.Time) bool {
	p, ok := split(token)
	return ok && s.verifier(p, now) != nil
}

// KnownGenuine tells whether exactly this text is remembered as a token with a good signature. It verifies nothing.
func (s *KeySet) KnownGenuine(token []byte) bool {
	return s.genuine != nil && len(token) <= MaxBytes && s.genuine.Has(s.genuine.entry(sha256.Sum256(token)))
}
