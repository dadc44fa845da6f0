package bench

import "testing"

func TestGarbageChangesEveryToken(t *testing.T) {
	tokens := []string{"opaque", "opaque", "head.claims.signature", "head.claims.signature"}
	for i, made := range garbage(tokens) {
		if made == tokens[i] {
			t.Errorf("token %d is still valid: %s", i, made)
		}
	}
}
