package token

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/iam"
)

// skewSeconds is how far the clock of the node that issued a token may be ahead of this one's. There
// is no such grace for exp: a token is dead when it says so.
const skewSeconds = 5

const longestSeconds = int64(iam.MaxTokenLifetime / 1e9)

type rawJSON = jsontext.Value

// Expect is what a token must be good for.
type Expect struct {
	Issuer   string
	Also     string // another name that the issuer may have; "" = none
	Audience string // "" = whatever audience
	Now      iam.Time
	// Early also accepts a token that is not valid yet, which a node whose clock is behind must be able to revoke.
	Early bool
}

// Verify tells whether a token is genuine and alive, and returns what it says. Whether it was revoked
// is for others to say. The error is [iam.InvalidToken] and never tells what was wrong, except that a
// genuine token has expired.
//
// Every part is decoded once, strictly, and only what was decoded here counts: golang-jwt gets the
// signature to check and never parses, so the two cannot come to read different things.
func (s *KeySet) Verify(token string, expect Expect) (*Claims, error) {
	p, ok := split(token)
	if !ok {
		return nil, errInvalid()
	}
	k := s.verifier(p, expect.Now)
	if k == nil {
		return nil, errInvalid()
	}
	c, ok := k.claimsOf(p)
	if !ok {
		return nil, errInvalid()
	}
	c.Proven = !k.compatible() || s.marks.Check != nil && s.marks.Check(p.payload(), p.header.Mark)
	switch flaw := expect.flawOf(c); {
	case flaw != "" && flaw != Expired, expect.Audience != "" && !slices.Contains(c.Audience, expect.Audience):
		return nil, errInvalid()
	case flaw == Expired:
		return nil, iam.Errorf(iam.InvalidToken, "The token has expired.")
	}
	return c, nil
}

// claimsOf reads the claims of an access token that the key has signed.
func (k *key) claimsOf(p parts) (*Claims, bool) {
	c, ok := decodeClaims(p.claims, k.compatible(), !k.compatible() && strings.EqualFold(p.header.Type, plainType))
	if !ok || !c.complete() {
		return nil, false
	}
	// Revocations are remembered for MaxTokenLifetime. A token of the old system may say that it lives
	// longer than that; believing it would bring revoked tokens back to life.
	if c.ExpiresAt-longestSeconds > c.IssuedAt {
		c.ExpiresAt = c.IssuedAt + longestSeconds
	}
	return c, true
}

// flawOf checks the issuer and the times of a genuine token, and returns "" if they are right.
func (e Expect) flawOf(c *Claims) Flaw {
	switch now := e.Now.Unix(); {
	case c.Issuer != e.Issuer && (e.Also == "" || c.Issuer != e.Also):
		return WrongIssuer
	case max(c.IssuedAt, c.NotBefore) > now+skewSeconds && !e.Early:
		return NotYetValid
	case c.ExpiresAt <= now:
		return Expired
	}
	return ""
}

func errInvalid() error { return iam.Errorf(iam.InvalidToken, "The token is not valid.") }

// Knows is false where a token names a key that is not in the set. Of what is no token it says nothing.
func (s *KeySet) Knows(token string) bool {
	p, ok := split(token)
	return !ok || p.header.KeyID == nil || s.byID[*p.header.KeyID] != nil
}

// Forged tells of a token that Verify has refused whether an asymmetric signature had to be checked to find that out.
func (s *KeySet) Forged(token string) bool {
	p, ok := split(token)
	if !ok || p.header.KeyID == nil || s.genuine == nil {
		return false
	}
	k := s.byID[*p.header.KeyID]
	return k != nil && !k.compatible() && !s.genuine.Has(s.genuine.entry(digestOf(p.text)))
}

// parts is a token taken to pieces, nothing of it believed yet.
type parts struct {
	text      string // the whole token
	header    header
	claims    []byte
	signed    string // what the signature covers
	signature []byte
}

// payload is the claims as they were sent.
func (p parts) payload() string { return p.signed[strings.IndexByte(p.signed, '.')+1:] }

func split(token string) (parts, bool) {
	if len(token) > MaxBytes {
		return parts{}, false
	}
	return splitLong(token)
}

// splitLong is split for what is larger than a token.
func splitLong(token string) (parts, bool) {
	if strings.Count(token, ".") != 2 {
		return parts{}, false
	}
	end := strings.LastIndexByte(token, '.')
	head, body, _ := strings.Cut(token[:end], ".")
	p := parts{text: token, signed: token[:end]}
	headText, ok1 := decode64(head)
	claims, ok2 := decode64(body)
	signature, ok3 := decode64(token[end+1:])
	if !ok1 || !ok2 || !ok3 || json.Unmarshal(headText, &p.header) != nil {
		return parts{}, false
	}
	p.claims, p.signature = claims, signature
	return p, true
}

// decode64 takes only the canonical spelling, so that a token cannot be given a second one which a
// list of revoked or remembered tokens does not know.
func decode64(s string) ([]byte, bool) {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(s)
	return raw, err == nil && !strings.Contains(s, "\r") && !strings.Contains(s, "\n") // which the decoder passes over
}

// verifier returns the key whose signature the token carries, or nil.
func (s *KeySet) verifier(p parts, now iam.Time) *key {
	if p.header.Critical != nil { // no extension is understood here (RFC 7515 §4.1.11)
		return nil
	}
	if p.header.KeyID != nil {
		if k := s.byID[*p.header.KeyID]; k != nil && k.fits(p, now) && s.signed(k, p) {
			return k
		}
		return nil
	}
	for _, k := range s.shared {
		if k.fits(p, now) && k.signed(p) {
			return k
		}
	}
	return nil
}

// fits holds the token to what the key says, never the other way round: were the algorithm taken
// from the token, a public key could be presented as the secret of HS256.
func (k *key) fits(p parts, now iam.Time) bool {
	return k.aliveAt(now) && p.header.Algorithm == k.algorithm && k.takes(p.header.Type)
}

func (k *key) signed(p parts) bool { return k.method.Verify(p.signed, p.signature, k.public) == nil }

// signed tells whether the signature is that of the key, which the token names: so one text has one answer.
func (s *KeySet) signed(k *key, p parts) bool {
	if s.genuine == nil || k.compatible() { // an HMAC takes no longer than finding it
		return k.signed(p)
	}
	entry := s.genuine.entry(digestOf(p.text))
	if s.genuine.Has(entry) {
		return true
	}
	if s.recalls || !k.signed(p) {
		return false
	}
	s.genuine.Add(entry)
	return true
}

// takes tells whether typ marks an access token of this key. Media types have no letter case, and
// "application/" may be left out (RFC 7515 §4.1.9).
func (k *key) takes(typ string) bool {
	if strings.EqualFold(typ, plainType) {
		return true // see decodeClaims
	}
	return !k.compatible() && (strings.EqualFold(typ, "at+jwt") || strings.EqualFold(typ, "application/at+jwt"))
}
