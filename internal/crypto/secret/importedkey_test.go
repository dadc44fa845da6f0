package secret

import (
	"crypto/sha256"
	"regexp"
	"strings"
	"testing"
)

func TestTextsThatMayBeAPIKeys(t *testing.T) {
	long := strings.Repeat("k", MinImportedKey)
	for text, want := range map[string]bool{
		NewAPIKey(): true, long: true, "42|" + long: true, "SG." + long + "." + long: true, "eyJ" + long: true,
		"": false, long[1:]: false, "42|" + long[1:]: false, "eyJ" + long + "." + long + "." + long: false,
	} {
		if MayBeAPIKey([]byte(text)) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}

func FuzzDigestOfAPIKey(f *testing.F) {
	for _, seed := range []string{"", "42", "42|", "|key", "42|7|key", "4x|key"} {
		f.Add([]byte(seed))
	}

	rowNumber := regexp.MustCompile(`^[0-9]+[|]`)
	f.Fuzz(func(t *testing.T, text []byte) {
		if DigestOfAPIKey(text) != sha256.Sum256(text[len(rowNumber.Find(text)):]) {
			t.Errorf("wrong digest of %q", text)
		}
	})
}
