package secret

import (
	"bytes"
	"crypto/sha256"
)

// MinImportedKey is the length of the shortest API key of another system. Shorter texts are too easy to guess.
const MinImportedKey = 20

// MayBeAPIKey tells whether a text is looked up as an API key, ours or an imported one. Every check of a JWT calls it.
func MayBeAPIKey(text []byte) bool {
	isJWT := len(text) > 3 && string(text[:3]) == "eyJ" && bytes.IndexByte(text, '.') >= 0
	return !isJWT && len(withoutRowNumber(text)) >= MinImportedKey
}

// DigestOfAPIKey returns the digest under which an API key is stored.
func DigestOfAPIKey(text []byte) Digest { return sha256.Sum256(withoutRowNumber(text)) }

// withoutRowNumber removes the "42|" with which the keys of Laravel Sanctum begin. Sanctum does not hash it.
func withoutRowNumber(text []byte) []byte {
	digits := 0
	for digits < len(text) && text[digits] >= '0' && text[digits] <= '9' {
		digits++
	}

	if digits > 0 && digits < len(text) && text[digits] == '|' {
		return text[digits+1:]
	}
	return text
}
