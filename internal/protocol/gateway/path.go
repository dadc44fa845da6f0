// Package gateway decides what a reverse proxy may let through, by the method and the path of a request.
//
// Keystone does not know which server is behind the proxy, and servers read paths differently. So a request passes only
// if it would pass in every reading. The package knows nothing about HTTP connections or tokens.
package gateway

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// IsOpenPath compares the path as it was sent. An entry with a slash at its end opens everything below it.
func IsOpenPath(entries []string, path []byte) bool {
	isListed := slices.ContainsFunc(entries, func(entry string) bool {
		return string(path) == entry || (strings.HasSuffix(entry, "/") && hasPrefix(path, entry))
	})
	if !isListed || isPlain(path) {
		return isListed
	}

	_, staysInFolder := decodeFully(string(path))
	return staysInFolder
}

func hasPrefix(path []byte, prefix string) bool {
	return len(path) >= len(prefix) && string(path[:len(prefix)]) == prefix
}

// isPlain tells whether all servers read a path alike, apart from its case. Most paths are plain, and need no copy.
func isPlain(path []byte) bool {
	for i, c := range path {
		endsSegment := i+1 == len(path) || path[i+1] == '/'
		switch {
		case c <= ' ', c > '~', c == '%', c == '\\', c == ';', c == '?', c == '#', c == '+':
			return false
		case c == '.' && endsSegment, c == '/' && endsSegment && i+1 < len(path):
			return false
		}
	}
	return true
}

// readLoosely returns the path as the most lenient server reads it, in any case. It returns false if some server could
// read a path that is not on the way to that one.
func readLoosely(path []byte) (loose []byte, ok bool) {
	if isPlain(path) {
		return path, true
	}

	// Tomcat drops ;parameters before it decodes a path, and other servers after that. They disagree about an encoded
	// slash in a parameter.
	decoded, staysInFolder := decodeFully(string(path))
	hasEncodedSlash := strings.Count(decoded, "/") > bytes.Count(path, []byte("/"))
	if !staysInFolder || (hasEncodedSlash && strings.ContainsAny(decoded, segmentEnds)) {
		return nil, false
	}

	// The detour by upper case turns a dotless ı into i, as Java does when it ignores case.
	for segment := range strings.SplitSeq(strings.ToLower(strings.ToUpper(decoded)), "/") {
		name := strings.TrimRight(strings.TrimLeft(withoutParameters(segment), " +"), ". +")
		if name != "" {
			loose = append(append(loose, '/'), name...)
		}
	}
	return loose, true
}

// segmentEnds are the characters at which some servers stop reading a segment.
const segmentEnds = ";?#"

func withoutParameters(segment string) string {
	if end := strings.IndexAny(segment, segmentEnds); end >= 0 {
		return segment[:end]
	}
	return segment
}

// maxDecodings is how often servers behind each other are assumed to decode a path.
const maxDecodings = 4

// decodeFully decodes a path until it no longer changes. It returns false if some server could read the path as one
// that goes up. Some decode twice, take a backslash for a slash, drop ;parameters, end a path at a zero byte, or
// normalize Unicode.
func decodeFully(path string) (decoded string, staysInFolder bool) {
	for range maxDecodings {
		hasOddEscape := strings.Contains(path, `\`) || strings.Contains(strings.ToLower(path), "%u")
		if hasOddEscape || !utf8.ValidString(path) || strings.ContainsFunc(path, unicode.IsControl) {
			return "", false
		}

		for segment := range strings.SplitSeq(path, "/") {
			name := withoutParameters(segment)
			if strings.Contains(name, ".") && strings.Trim(name, ". +") == "" {
				return "", false
			}
		}

		decoded = norm.NFKC.String(string(appendDecoded(nil, []byte(path))))
		if decoded == path {
			return decoded, true
		}

		path = decoded
	}
	return "", false
}

// appendDecoded leaves a percent sign that begins no escape as it is, as lenient servers do.
func appendDecoded(dst, text []byte) []byte {
	for i := 0; i < len(text); i++ {
		var b [1]byte
		if text[i] == '%' && i+3 <= len(text) {
			if _, err := hex.Decode(b[:], text[i+1:i+3]); err == nil {
				dst = append(dst, b[0])
				i += 2
				continue
			}
		}

		dst = append(dst, text[i])
	}
	return dst
}
