package engine

import (
	"bytes"
	"encoding/binary"
)

// The short path reads a strict subset of HTTP/1.1, about which no two parsers can disagree: lines end in CRLF, header
// names have only letters, digits and hyphens, values are printable ASCII, and the body has a stated length. fasthttp
// handles all other requests.

// plainHead holds the parts of a request's head that the short path needs. The slices point into the connection's
// buffer.
type plainHead struct {
	route  *shortRoute
	query  []byte
	values [plainFields][]byte // nil: the header was not sent
	size   int                 // of the head
	length int                 // of the body

	// oddForwarding says that a header with the caller's address is repeated or padded. Few requests need the address.
	oddForwarding   bool
	hasPathHeader   bool // see isPathHeader
	hasMethodHeader bool // see isMethodHeader
}

// The headers that the short path reads.
const (
	fieldHost = iota
	fieldAuthorization
	fieldAPIKey
	fieldContentType
	fieldContentLength
	fieldAccept
	fieldRequestID
	fieldTraceparent
	fieldRequestIDs
	fieldTraceIDs
	fieldConnection
	fieldForwardedFor
	fieldForwarded
	fieldUpgrade
	fieldOrigin
	fieldCookie
	fieldForwardedHost
	fieldForwardedProto
	fieldForwardedURI
	fieldForwardedMethod
	plainFields

	fieldIgnored // the header can't affect a short route's response
	fieldGeneral // the header can, so the request needs the general path
)

// plainField classifies a header by its lower-case name. A header that a route with Route.Short reads must be listed
// here.
func plainField(name []byte) int {
	switch string(name) {
	case "host":
		return fieldHost
	case "authorization":
		return fieldAuthorization
	case "x-api-key", "apikey":
		return fieldAPIKey
	case "content-type":
		return fieldContentType
	case "content-length":
		return fieldContentLength
	case "accept":
		return fieldAccept
	case "x-request-id":
		return fieldRequestID
	case "traceparent":
		return fieldTraceparent
	case "keystone-request-ids":
		return fieldRequestIDs
	case "keystone-trace-ids":
		return fieldTraceIDs
	case "connection":
		return fieldConnection
	case "x-forwarded-for":
		return fieldForwardedFor
	case "forwarded":
		return fieldForwarded
	case "upgrade":
		return fieldUpgrade
	case "origin":
		return fieldOrigin
	case "cookie":
		return fieldCookie
	case "x-forwarded-host":
		return fieldForwardedHost
	case "x-forwarded-proto":
		return fieldForwardedProto
	case "x-forwarded-uri":
		return fieldForwardedURI
	case "x-forwarded-method":
		return fieldForwardedMethod
	case "keystone-load-test": // it lifts limits that short routes do not have, and must not change what a load test measures
		return fieldIgnored
	case "transfer-encoding", "content-encoding", "trailer", "expect", "dpop":
		return fieldGeneral
	}

	if bytes.HasPrefix(name, []byte("keystone-")) || bytes.HasPrefix(name, []byte("x-required-")) || isIdentityHeader(name) {
		return fieldGeneral
	}
	return fieldIgnored
}

// plainness tells whether the bytes received so far are a plain request.
type plainness uint8

const (
	notPlain   plainness = iota
	plainSoFar           // more must arrive
	plainWhole
)

// read parses the request at the start of text, if that request is for one of the routes.
func (h *plainHead) read(text []byte, routes []shortRoute) plainness {
	*h = plainHead{}
	line, rest, found := cutLine(text)
	if found != plainWhole || !h.readTarget(line, routes) {
		return notPlain // a client that sends a partial line does not need the short path
	}

	for {
		if line, rest, found = cutLine(rest); found != plainWhole {
			return found
		}
		if len(line) == 0 {
			break
		}
		if !h.readField(line) {
			return notPlain
		}
	}

	h.size = len(text) - len(rest)
	switch {
	case len(h.values[fieldHost]) == 0, !h.readLength(), !h.keepsConnection():
		return notPlain
	case len(rest) < h.length:
		return plainSoFar
	}
	return plainWhole
}

// keepsConnection tells whether the connection goes on with HTTP/1.1. Without TLS, Java offers an upgrade to HTTP/2
// with every request, which both paths ignore.
func (h *plainHead) keepsConnection() bool {
	connection, upgrade := h.values[fieldConnection], h.values[fieldUpgrade]
	if upgrade != nil {
		return string(upgrade) == "h2c" && string(connection) == "Upgrade, HTTP2-Settings"
	}
	return connection == nil || bytes.EqualFold(connection, []byte("keep-alive"))
}

// cutLine cuts off a line of printable ASCII.
func cutLine(text []byte) (line, rest []byte, _ plainness) {
	end := Printable(text)
	switch after := text[end:]; {
	case len(after) >= 2 && after[0] == '\r' && after[1] == '\n':
		return text[:end], after[2:], plainWhole
	case len(after) == 0, len(after) == 1 && after[0] == '\r':
		return nil, nil, plainSoFar
	}
	return nil, nil, notPlain
}

// Printable returns the length of text's printable ASCII prefix. It checks many bytes at once, because tokens are long.
func Printable(text []byte) (n int) {
	for ; n+32 <= len(text); n += 32 {
		if b := (*[32]byte)(text[n:]); unprintable(b[:8])|unprintable(b[8:16])|unprintable(b[16:24])|unprintable(b[24:]) != 0 {
			break
		}
	}

	for n+8 <= len(text) && unprintable(text[n:]) == 0 {
		n += 8
	}

	for n < len(text) && text[n] >= ' ' && text[n] <= '~' {
		n++
	}
	return n
}

// unprintable is not zero if one of the first eight bytes is not printable.
func unprintable(text []byte) uint64 {
	const each = 0x0101010101010101
	w := binary.LittleEndian.Uint64(text)
	// A byte below the space character gets its high bit by the subtraction, and DEL by the addition.
	return (w | (w - ' '*each) | (w + each)) & (0x80 * each)
}

func (h *plainHead) readTarget(line []byte, routes []shortRoute) bool {
	line, ok := bytes.CutSuffix(line, []byte(" HTTP/1.1"))
	line, h.query, _ = bytes.Cut(line, []byte("?"))
	if !ok || bytes.IndexByte(h.query, ' ') >= 0 || bytes.IndexByte(h.query, '#') >= 0 {
		return false
	}

	for i := range routes {
		if string(line) == routes[i].target {
			h.route = &routes[i]
			return true
		}
	}
	return false
}

func (h *plainHead) readField(line []byte) bool {
	var name [64]byte
	colon := bytes.IndexByte(line, ':')
	if colon <= 0 || colon > len(name) {
		return false
	}

	for i, c := range line[:colon] {
		if lower := c | 0x20; lower >= 'a' && lower <= 'z' {
			c = lower
		} else if c != '-' && (c < '0' || c > '9') {
			return false
		}
		name[i] = c
	}

	field := plainField(name[:colon])
	if field >= plainFields {
		if h.route.isVerify {
			var room [maxFoldedName]byte
			letters := foldName(&room, name[:colon])
			h.hasPathHeader = h.hasPathHeader || isPathHeader(letters)
			h.hasMethodHeader = h.hasMethodHeader || isMethodHeader(letters)
		}
		return field == fieldIgnored
	}

	value := line[colon+1:]
	for len(value) > 0 && value[0] == ' ' {
		value = value[1:]
	}

	if h.values[field] != nil || len(value) == 0 || value[len(value)-1] == ' ' {
		h.oddForwarding = field == fieldForwardedFor || field == fieldForwarded
		return h.oddForwarding
	}

	h.values[field] = value
	return true
}

// readLength parses Content-Length. It accepts a body only if the route has one, and if the whole request fits into the
// connection's buffer.
func (h *plainHead) readLength() bool {
	digits := h.values[fieldContentLength]
	if len(digits) > len("16384") {
		return false
	}

	for _, digit := range digits {
		if digit < '0' || digit > '9' {
			return false
		}
		h.length = 10*h.length + int(digit-'0')
	}
	return h.length <= h.route.maxBody && h.size+h.length <= maxHeader
}
