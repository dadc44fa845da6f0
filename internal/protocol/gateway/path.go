// Package gateway decides what a reverse proxy may let through, by the method and the path of a request.
//
// Keystone does not know which server is behind the proxy, and servers read paths differently. So a request passes only
// if it would pass in every reading. The package knows nothing about HTTP connections or tokens.
package gateway

import (
	"bytes"
	"encoding/hex"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// IsOpenPath compares the path as it was sent. An entry with a slash at its end opens everything below it.
func IsOpenPath(entries []string, path []byte) bool { return findOpenPath(entries, path) != "" }

// findOpenPath returns the longest entry that opens the path, without a slash at its end. It is empty if none does.
func findOpenPath(entries []string, path []byte) (found string) {
	for _, entry := range entries {
		isListed := string(path) == entry || (strings.HasSuffix(entry, "/") && hasPrefix(path, entry))
		if isListed && len(entry) > len(found) {
			found = strings.TrimSuffix(entry, "/")
		}
	}
	if found == "" || isPlain(path) {
		return found
	}

	if _, staysInFolder := decodeFully(string(path)); !staysInFolder {
		return ""
	}
	return found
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

// isClear returns false if some server could read a path in a way that readPath does not follow.
func isClear(path []byte) bool {
	if isPlain(path) {
		return true
	}

	// Tomcat drops ;parameters before it decodes a path, and other servers after that. They disagree about an encoded
	// slash in a parameter.
	decoded, staysInFolder := decodeFully(string(path))
	hasEncodedSlash := strings.Count(decoded, "/") > bytes.Count(path, []byte("/"))
	return staysInFolder && (!hasEncodedSlash || !strings.ContainsAny(decoded, segmentEnds))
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
	for round := range maxDecodings {
		hasOddEscape := strings.Contains(path, `\`) || unicodeEscape.MatchString(path)
		if hasOddEscape || !utf8.ValidString(path) || strings.ContainsFunc(path, unicode.IsControl) {
			return "", false
		}

		for segment := range strings.SplitSeq(path, "/") {
			name := withoutParameters(segment)
			if strings.Contains(name, ".") && strings.Trim(name, ". +") == "" {
				return "", false
			}
		}

		decoded = string(appendDecoded(nil, []byte(path)))
		if round > 0 {
			decoded = withoutStrayBytes(decoded)
		}
		if decoded = norm.NFKC.String(decoded); decoded == path {
			return decoded, true
		}

		path = decoded
	}
	return "", false
}

// unicodeEscape is an escape that IIS decodes.
var unicodeEscape = regexp.MustCompile(`%[uU][[:xdigit:]]{4}`)

// withoutStrayBytes removes the bytes that appear when a text such as 20%cashback is decoded once too often. A server
// keeps, replaces or drops such a byte, and only dropping it can make another path. It leaves the bytes that can do
// more: those that end a text or a line, and overlong UTF-8, which can spell a dot.
func withoutStrayBytes(text string) string {
	var kept []byte
	for text != "" {
		c, size := utf8.DecodeRuneInString(text)
		isLoneByte := c == utf8.RuneError && size == 1 && (len(text) == 1 || utf8.RuneStart(text[1]))
		isInert := unicode.IsControl(c) && c != 0 && c != '\n' && c != '\r'
		if !isLoneByte && !isInert {
			kept = append(kept, text[:size]...)
		}

		text = text[size:]
	}
	return string(kept)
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
