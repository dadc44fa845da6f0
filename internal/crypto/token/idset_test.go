package token

import "testing"

// Each forgotten token costs a signature check, and callers often use their tokens in turn.
func TestFullSetKeepsMostValuesThatAreUsedInTurn(t *testing.T) {
	const values, rounds = idWays + 1, 100
	s := NewIDSet(1 << 20)

	misses := 0
	for i := range values * rounds {
		id := [16]byte{0: byte(1 + i%values)} // the last bytes choose the set
		if !s.Has(id) {
			misses++
			s.Add(id)
		}
	}

	if misses > values*rounds/4 {
		t.Errorf("%d of %d look-ups missed, want about two in each round", misses, values*rounds)
	}
}
