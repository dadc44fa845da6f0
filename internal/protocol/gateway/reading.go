package gateway

import (
	"bytes"
	"slices"
	"strings"
)

// maxPieces lets a set of positions, from before the first piece to after the last, fit into 64 bits.
const maxPieces = 63

// positions is a set of indexes of pieces or segments.
type positions uint64

func (p positions) has(i int) bool { return p>>i&1 != 0 }

// readings stands for every way in which some server reads a path.
type readings struct {
	// The pieces are the segments that the most lenient server finds.
	pieces   [maxPieces][]byte
	count    int
	optional positions // some server drops the piece, or reads it as a part of the piece before
	scripts  positions // the piece names a script, which some servers drop together with the folders before it

	// The segments are those of the path as it was sent.
	sent     []byte
	hollow   positions // some server finds no segment here
	shifting positions // some server finds several segments here, or stops reading
}

// readPath returns false if a path has too many pieces. The path must begin with a slash, and pass decodeFully.
func readPath(path []byte) (r readings, fits bool) {
	r.sent = path
	rest := path[1:]
	for segment := 0; len(rest) > 0; segment++ {
		var text []byte
		text, rest, _ = bytes.Cut(rest, []byte("/"))

		isLoose := !isPlain(text)
		if isLoose {
			text = decodeLoosely(text)
		}
		if isLoose && bytes.ContainsAny(text, "/"+segmentEnds) {
			r.shifting |= 1 << segment
		}

		r.hollow |= 1 << segment
		for isFirst, hasMore := true, true; hasMore; isFirst = false {
			var name []byte
			name, text, hasMore = bytes.Cut(text, []byte("/"))
			if isLoose {
				name = withoutIgnoredParts(name)
			}

			isScript, tail := findScript(name)
			if r.count == maxPieces || (r.count == maxPieces-1 && len(tail) > 0) {
				return r, false
			}

			if len(name) > 0 && !isSurelyScript(name) {
				r.hollow &^= 1 << segment
			}
			if isSurelyScript(name) || len(tail) > 0 {
				r.scripts |= 1 << r.count
			}
			if !isFirst || len(name) == 0 || isScript {
				r.optional |= 1 << r.count
			}

			r.pieces[r.count] = name
			r.count++

			if len(tail) > 0 {
				r.optional |= 1 << r.count
				r.pieces[r.count] = tail
				r.count++
			}
		}
	}
	return r, true
}

func decodeLoosely(segment []byte) []byte {
	decoded, _ := decodeFully(string(segment))

	// The detour by upper case turns a dotless ı into i, as Java does when it ignores case.
	return []byte(strings.ToLower(strings.ToUpper(decoded)))
}

func withoutIgnoredParts(piece []byte) []byte {
	if end := bytes.IndexAny(piece, segmentEnds); end >= 0 {
		piece = piece[:end]
	}
	return bytes.TrimRight(bytes.TrimLeft(piece, " +"), ". +")
}

// scriptEndings are those of programs that a web server runs with the rest of the path, as in /index.php/orders.
var scriptEndings = []string{
	"php", "phtml", "phar", "cgi", "fcgi", "wsgi", "asp", "aspx", "ashx", "asmx", "svc", "cfm", "jsp", "pl", "py", "rb",
}

// scriptEnding returns the ending of a script's name, without a version as in .php8. It is empty for any other name.
func scriptEnding(name []byte) string {
	dot := bytes.LastIndexByte(name, '.')
	if dot < 1 {
		return ""
	}

	ending := bytes.TrimRight(name[dot+1:], "0123456789")
	if i := slices.IndexFunc(scriptEndings, func(known string) bool { return equalFold(ending, known) }); i >= 0 {
		return scriptEndings[i]
	}
	return ""
}

// isSurelyScript leaves out the endings of ordinary IDs, such as ada@example.pl, main.py and db.default.svc.
func isSurelyScript(name []byte) bool {
	ending := scriptEnding(name)
	return len(ending) > 2 && ending != "svc"
}

// findScript also returns the text after a PHP script's name, because Symfony reads /index.phpadmin as /admin.
func findScript(name []byte) (isScript bool, tail []byte) {
	const php = ".php"
	for i := 1; i+len(php) <= len(name); i++ {
		if name[i] == '.' && hasPrefixFold(name[i:], php) {
			return true, name[i+len(php):]
		}
	}
	return scriptEnding(name) != "", nil
}

func hasPrefixFold(text []byte, prefix string) bool {
	if len(text) < len(prefix) {
		return false
	}

	for i := len(prefix) - 1; i >= 0; i-- {
		if text[i] != prefix[i] && toUpper(text[i]) != toUpper(prefix[i]) {
			return false
		}
	}
	return true
}

func equalFold(text []byte, word string) bool {
	return len(text) == len(word) && hasPrefixFold(text, word)
}

func isLowerCase(c byte) bool { return c >= 'a' && c <= 'z' }

func toUpper(c byte) byte {
	if isLowerCase(c) {
		return c - 'a' + 'A'
	}
	return c
}
