package gateway

import (
	"bytes"
	"math/bits"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A request needs the scope of every route that matches it in some reading. A route is spared only if another one
// replaces it: that one must match in every reading, and match a subset of its paths.

// matcher compares the routes of an API with one request.
type matcher struct {
	readings
	method              []byte
	placeholdersAreText bool
}

func (m *matcher) isPlaceholder(word string) bool {
	return iam.IsPlaceholder(word) && !m.placeholdersAreText
}

// appendPossible appends the routes that match in some reading.
func (m *matcher) appendPossible(found []*iam.Route, routes []iam.Route) []*iam.Route {
	wanted := m.method
	if string(wanted) == "HEAD" {
		wanted = []byte("GET")
	}

	for i := range routes {
		route := &routes[i]
		if !m.hasLastWord(route.Path) || (route.Method != iam.AnyMethod && route.Method != string(wanted)) {
			continue
		}

		if m.mayMatch(route.Path) {
			found = append(found, route)
		}
	}
	return found
}

// hasLastWord rules out most routes at a fraction of the cost of mayMatch, because the routes of an API begin alike.
func (m *matcher) hasLastWord(path string) bool {
	word := path[strings.LastIndexByte(path, '/')+1:]
	if word == "" || word[0] == ':' {
		return true
	}

	for _, piece := range m.pieces[:m.count] {
		if hasPrefixFold(piece, word) {
			return true
		}
	}
	return false
}

// mayMatch follows all readings at once: it keeps the set of pieces at which the route's next word may begin.
func (m *matcher) mayMatch(path string) bool {
	at := positions(1)
	for path != "" {
		var word string
		word, path = iam.CutSegment(path)
		isLast := path == ""

		var next positions
		for left := m.afterDropping(at) & (1<<m.count - 1); left != 0; left &= left - 1 {
			i := bits.TrailingZeros64(uint64(left))
			if isWord(m.pieces[i], word, isLast) || m.isPlaceholder(word) {
				next |= 2 << i
			}
		}

		switch {
		case next != 0:
			at = next
		case isLast || m.scripts != 0 || scriptEnding([]byte(word)) == "": // /index.php/admin also guards /admin
			return false
		}
	}
	return true
}

// afterDropping adds the positions that a server reaches by dropping pieces.
func (m *matcher) afterDropping(at positions) positions {
	for left := m.optional | m.scripts; left != 0; left &= left - 1 {
		i := bits.TrailingZeros64(uint64(left))
		if at.has(i) || (m.scripts.has(i) && at&(1<<i-1) != 0) {
			at |= 2 << i
		}
	}
	return at
}

// isWord ignores case. A route's last word may go on with anything that can't be a part of a word, because servers
// read export.json, export(7) and export:csv as export.
func isWord(piece []byte, word string, isLast bool) bool {
	if len(piece) == len(word) || !isLast {
		return equalFold(piece, word)
	}
	if !hasPrefixFold(piece, word) {
		return false
	}

	next, _ := utf8.DecodeRune(piece[len(word):])
	return next != '-' && next != '_' && !unicode.In(next, unicode.Letter, unicode.Digit, unicode.Mark)
}

// matchAsSent tells whether a route matches the path as it was sent, and whether it then matches in every reading.
func (m *matcher) matchAsSent(path string) (matches, always bool) {
	always = true
	rest := m.sent[1:]

	for i := 0; path != ""; i++ {
		var word string
		var segment []byte
		word, path = iam.CutSegment(path)
		segment, rest, _ = bytes.Cut(rest, []byte("/"))

		switch {
		case len(segment) > 0 && m.isPlaceholder(word):
			movesNextWord := path != "" && m.shifting.has(i)
			always = always && !m.hollow.has(i) && !movesNextWord
		case string(segment) != word:
			return false, false
		}
	}
	return true, always
}

func (m *matcher) matchesAsSent(route *iam.Route) bool {
	matches, _ := m.matchAsSent(route.Path)
	return matches
}

func (m *matcher) alwaysMatches(route *iam.Route) bool {
	_, always := m.matchAsSent(route.Path)
	return always
}

// withoutReplaced removes from the possible routes those that another one replaces. That relation is transitive, so it
// does no harm that a removed route replaces no more.
func (m *matcher) withoutReplaced(routes []*iam.Route) []*iam.Route {
	for i := len(routes) - 1; i >= 0; i-- {
		if slices.ContainsFunc(routes, func(other *iam.Route) bool { return m.replaces(other, routes[i]) }) {
			routes = slices.Delete(routes, i, i+1)
		}
	}
	return routes
}

func (m *matcher) replaces(narrow, wide *iam.Route) bool {
	if narrow.HasPathOf(*wide) {
		return narrow.Method != iam.AnyMethod && wide.Method == iam.AnyMethod
	}
	return isWithin(narrow.Path, wide.Path) && !isWithin(wide.Path, narrow.Path) && m.alwaysMatches(narrow)
}

// isWithin tells whether a route with the wide path matches all that a route with the narrow path matches.
func isWithin(narrow, wide string) bool {
	for narrow != "" && wide != "" {
		var narrowWord, wideWord string
		narrowWord, narrow = iam.CutSegment(narrow)
		wideWord, wide = iam.CutSegment(wide)
		if !iam.IsPlaceholder(wideWord) && !isWord([]byte(narrowWord), wideWord, wide == "") {
			return false
		}
	}
	return wide == ""
}
