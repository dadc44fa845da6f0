package token

import (
	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Flaw is why Verify refuses a token. Only administrators are told: it would help somebody who forges tokens.
type Flaw string

// The flaws.
const (
	Malformed      Flaw = "malformed"
	IsRefreshToken Flaw = "refresh_token"
	NotAccessToken Flaw = "not_an_access_token"
	UnknownKey     Flaw = "unknown_key"
	RetiredKey     Flaw = "retired_key"
	WrongSignature Flaw = "wrong_signature"
	WrongIssuer    Flaw = "wrong_issuer"
	NotYetValid    Flaw = "not_yet_valid"
	Expired        Flaw = "expired"
)

// Genuine tells whether one of this cluster's keys has signed a token with this flaw.
func (f Flaw) Genuine() bool {
	return f == NotAccessToken || f == WrongIssuer || f == NotYetValid || f == Expired
}

// FlawOf returns the flaw of a token that Verify has refused.
func (s *KeySet) FlawOf(token string, expect Expect) Flaw {
	if _, err := ParseRefreshToken(token); err == nil {
		return IsRefreshToken
	}

	p, ok := split(token)
	if !ok {
		return Malformed
	}

	k, flaw := s.signerOf(p, expect.Now)
	switch {
	case k == nil:
		return flaw
	case !k.aliveAt(expect.Now):
		return RetiredKey
	case s.verifier(p, expect.Now) == nil:
		return NotAccessToken
	}

	c, ok := k.claimsOf(p)
	if !ok {
		return NotAccessToken
	}
	return expect.flawOf(c)
}

// signerOf returns the key that has signed a token of any type, or why there is none.
func (s *KeySet) signerOf(p parts, now iam.Time) (*key, Flaw) {
	candidates := s.shared
	if p.header.KeyID != nil {
		candidates = nil
		if s.byID[*p.header.KeyID] != nil {
			candidates = []*key{s.byID[*p.header.KeyID]}
		}
	}

	for _, k := range candidates {
		if p.header.Algorithm == k.algorithm && s.seemsSigned(k, p, now) {
			return k, ""
		}
	}

	if len(candidates) == 0 {
		return nil, UnknownKey
	}
	return nil, WrongSignature
}

// seemsSigned is signed for a token of any type. Verify refuses a token that does not fit its key without a look at
// the signature, so a Recalling set does not know that signature, and lets the other flaw decide.
func (s *KeySet) seemsSigned(k *key, p parts, now iam.Time) bool {
	if k.fits(p, now) {
		return s.signed(k, p)
	}
	return s.recalls || k.signed(p)
}

// UnverifiedClaims returns what a JWT says, or nil for other text.
func UnverifiedClaims(token string) (claims map[string]any) {
	if p, ok := split(token); !ok || json.Unmarshal(p.claims, &claims) != nil {
		return nil
	}
	return claims
}
