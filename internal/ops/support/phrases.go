package support

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// Phrases are the texts that are compiled into the program. They are the same on every machine, so they reveal nothing about this one.
// The zero value knows none.
type Phrases struct {
	text  []byte
	known map[string]bool
}

// ReadPhrases collects the runs of printable characters in a program's file.
func ReadPhrases(program io.Reader) (Phrases, error) {
	const shortestRun = 32 // the linker stores the texts without gaps, so shorter runs are machine code
	p := Phrases{known: map[string]bool{}}
	chunk := make([]byte, 64<<10)
	for start := 0; ; {
		n, err := program.Read(chunk)
		for _, b := range chunk[:n] {
			switch {
			case b >= ' ' && b <= '~':
				p.text = append(p.text, b)
			case len(p.text)-start >= shortestRun && bytes.IndexByte(p.text[start:], ' ') >= 0:
				p.text = append(p.text, 0)
				start = len(p.text)
			default:
				p.text = p.text[:start]
			}
		}
		if errors.Is(err, io.EOF) {
			return p, nil
		}
		if err != nil {
			return p, err
		}
	}
}

func (p Phrases) has(phrase string) bool {
	found, asked := p.known[phrase]
	if !asked && p.known != nil {
		found = bytes.Contains(p.text, []byte(phrase))
		p.known[phrase] = found
	}
	return found
}

// minClauseWords is more than a name has. A short name may be in the program by chance, or as an example.
const minClauseWords = 5

// shortClauses are the causes of errors that have fewer words.
var shortClauses = []string{
	"keystone", "panic", "fatal error", "runtime error", "out of memory", "tls", "x509", "remote error", "bad certificate", "handshake failure",
	"bind", "connect", "read", "write", "EOF", "unexpected EOF", "timeout", "i/o timeout", "context deadline exceeded", "context canceled",
	"connection refused", "connection reset by peer", "connection timed out", "broken pipe", "no route to host", "network is unreachable",
	"no such host", "address already in use", "cannot assign requested address", "permission denied", "operation not permitted",
	"read-only file system", "input/output error", "disk quota exceeded", "too many open files", "cannot allocate memory",
}

var clauseEnd = lazyregexp.New(`\)?[:;,.]( |$)| \(|\)( |$)|\n`)

// keepOwn replaces each clause of a text that is not, as a whole, the program's own wording.
func (p Phrases) keepOwn(text string) string {
	isOwn := func(clause string) bool {
		return clause == "" || slices.Contains(shortClauses, clause) || (len(strings.Fields(clause)) >= minClauseWords && p.has(clause))
	}
	if isOwn(text) {
		return text
	}
	var out strings.Builder
	start := 0
	for _, end := range append(clauseEnd().FindAllStringIndex(text, -1), []int{len(text), len(text)}) {
		clause := text[start:end[0]]
		if !isOwn(clause) {
			clause = omitted
		}
		out.WriteString(clause + text[end[0]:end[1]])
		start = end[1]
	}
	return out.String()
}
