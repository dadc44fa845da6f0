package claims

import (
	"fmt"
	"slices"
	"unicode/utf16"
)

// AllClaimsHeader has all claims of an API as a JSON object. nginx and Caddy pass on only the headers that their files
// name, so a claim that is newer than the file arrives only here.
const AllClaimsHeader = "X-Auth-Claims"

// AppendAllClaimsLine appends the line of AllClaimsHeader. If the object needs more than so many KiB, the value is
// Truncated, which is not JSON.
func (l *Layout) AppendAllClaimsLine(dst []byte, row string, kib int) (_ []byte, isCut bool) {
	dst = append(dst, AllClaimsHeader+": "...)
	if l.IsEmpty() {
		return append(dst, "{}\r\n"...), false
	}

	start := len(dst)
	dst = append(l.AppendJSON(dst, row), '}')
	dst[start] = '{' // in place of the comma before the first claim

	if slices.ContainsFunc(dst[start:], func(b byte) bool { return b > '~' }) {
		dst = appendASCIIJSON(dst[:start], string(dst[start:]))
	}

	isCut = len(dst)-start > kib<<10
	if isCut {
		dst = append(dst[:start], Truncated...)
	}
	return append(dst, "\r\n"...), isCut
}

// appendASCIIJSON escapes all other characters, because many servers read a header as Latin-1.
func appendASCIIJSON(dst []byte, text string) []byte {
	for _, r := range text {
		if r <= '~' {
			dst = append(dst, byte(r))
			continue
		}

		for _, unit := range utf16.AppendRune(nil, r) {
			dst = fmt.Appendf(dst, `\u%04x`, unit)
		}
	}
	return dst
}
