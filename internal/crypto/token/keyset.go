package token

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/internal/iam"
)

// KeySet is every key of the cluster, opened. It never changes: when a key is added, a new set is
// made, so readers need no lock.
type KeySet struct {
	byID   map[string]*key
	bySign []*key // in the order in which they begin to sign
	shared []*key // the HS256 keys, for tokens of the old system, which name no key
	marks  Marks

	genuine  *genuine     // nil: every signature is verified each time
	announce func(Digest) // nil: nobody is told what is signed
	recalls  bool         // see Recalling
}

// Marks tell which tokens of the compatible mode Keystone made itself. Every service that verifies such tokens
// knows the key, and could make one for anybody. Make marks a payload under a key that only the nodes of the
// cluster know, and Check tells whether a mark is good. Without them no such token counts as Keystone's own.
type Marks struct {
	Make  func(payload string) []byte
	Check func(payload string, mark []byte) bool
}

// Marked is the same set with marks. It is for whoever has just made it.
func (s *KeySet) Marked(m Marks) *KeySet {
	s.marks = m
	return s
}

// NewKeySet opens the keys. One that cannot be opened is an error: a node that cannot verify every
// token of its cluster would refuse people whom the others let in.
func NewKeySet(keys []iam.Key, open func(sealed, aad []byte) ([]byte, error)) (*KeySet, error) {
	s := &KeySet{byID: make(map[string]*key, len(keys))}
	for _, row := range keys {
		k, err := openKey(row, open)
		if err != nil {
			return nil, err
		}
		if s.byID[k.id] != nil {
			return nil, fmt.Errorf("the stored data is damaged: signing key %s appears twice", k.id)
		}
		s.byID[k.id] = k
		s.bySign = append(s.bySign, k)
		if k.compatible() {
			s.shared = append(s.shared, k)
		}
	}
	slices.SortFunc(s.bySign, func(a, b *key) int {
		return cmp.Or(cmp.Compare(a.signFrom, b.signFrom), cmp.Compare(a.id, b.id))
	})
	return s, nil
}

// Usual returns the keys that sign for everybody.
func Usual(keys []iam.Key) []iam.Key {
	return slices.DeleteFunc(slices.Clone(keys), func(k iam.Key) bool { return k.Beside })
}

// Beside returns the keys that sign for the clients that ask for an algorithm.
func Beside(keys []iam.Key, algorithm string) []iam.Key {
	return slices.DeleteFunc(slices.Clone(keys), func(k iam.Key) bool { return !k.Beside || k.Algorithm != algorithm })
}

// Signer names the key that signs at that instant for everybody, and its algorithm.
func (s *KeySet) Signer(now iam.Time) (kid, algorithm string, ok bool) {
	k := s.signer("", now)
	if k == nil {
		return "", "", false
	}
	return k.id, k.algorithm, true
}

// Signs tells whether a key signs at that instant, for everybody or for the clients that ask for its algorithm.
func (s *KeySet) Signs(kid string, now iam.Time) bool {
	k := s.byID[kid]
	return k != nil && (s.signer("", now) == k || k.beside && s.latest(now, true, k.algorithm) == k)
}

// CanSign tells whether there is a key for an algorithm; "" is that of the key that signs for everybody.
func (s *KeySet) CanSign(algorithm string, now iam.Time) bool { return s.signer(algorithm, now) != nil }

// Algorithms are those of the keys that verify at that instant.
func (s *KeySet) Algorithms(now iam.Time) []string {
	all := []string{}
	for _, k := range s.bySign {
		if k.aliveAt(now) && !slices.Contains(all, k.algorithm) {
			all = append(all, k.algorithm)
		}
	}
	slices.Sort(all)
	return all
}

// signer is the key that signs for everybody, if it has the algorithm that is asked for, else the one that is there for
// that algorithm.
func (s *KeySet) signer(algorithm string, now iam.Time) *key {
	usual := s.latest(now, false, "")
	if algorithm == "" || usual != nil && usual.algorithm == algorithm {
		return usual
	}
	return s.latest(now, true, algorithm)
}

// latest is the key that began to sign last. Where none has begun, which takes a clock that is behind
// the others', the first one to begin is still better than none.
func (s *KeySet) latest(now iam.Time, beside bool, algorithm string) *key {
	var first, last *key
	for _, k := range s.bySign {
		if k.beside != beside || algorithm != "" && k.algorithm != algorithm || !k.aliveAt(now) {
			continue
		}
		if first == nil {
			first = k
		}
		if k.signFrom <= now {
			last = k
		}
	}
	if last == nil {
		return first
	}
	return last
}

// JWKS renders the public keys that verify at that instant or soon will (RFC 7517 §5). A shared key
// is never among them: who knows it can sign. The key that signs for everybody comes first: python-jose 3.5 tries one after
// the other, whatever kid says, and gives up at the first of another type.
func (s *KeySet) JWKS(now iam.Time) []byte {
	set := struct {
		Keys []jwk `json:"keys"`
	}{Keys: []jwk{}}
	usual := s.signer("", now)
	rank := func(k *key) int {
		switch {
		case k == usual:
			return 0
		case !k.beside:
			return 1
		}
		return 2
	}
	for _, k := range slices.SortedStableFunc(slices.Values(s.bySign), func(a, b *key) int { return cmp.Compare(rank(a), rank(b)) }) {
		if k.compatible() || !k.aliveAt(now) {
			continue
		}
		j := publicJWK(k.public)
		j.ID, j.Use, j.Algorithm = k.id, "sig", k.algorithm
		set.Keys = append(set.Keys, j)
	}
	return render(set)
}

// render is for values made here, which always have a JSON form.
func render(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic("BUG: a key can't be encoded as JSON: " + err.Error())
	}
	return text
}
