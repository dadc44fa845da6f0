//go:build clusters

package verify

import "testing"

// A hash that was kept until a version knows its form lets its owner in since then, and is no password to set anew.
func TestUnmarkKnownHash(t *testing.T) {
	const apache = "$apr1$eEoSb29p$h7AZrsEId5mmKEW9AswXp/"
	for hash, want := range map[string]string{
		"!" + apache: apache, apache: apache, "!$new$abcdefgh$0123456789": "!$new$abcdefgh$0123456789", "!!" + apache: "!!" + apache, "!": "!",
	} {
		if got := unmarkKnownHash(hash); got != want {
			t.Errorf("%s became %s, want %s", hash, got, want)
		}
	}
}
