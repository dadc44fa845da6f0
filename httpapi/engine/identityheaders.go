package engine

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// maxFoldedName is longer than every header name that is looked for.
const maxFoldedName = 32

// foldName returns the first letters and digits of a header name, in lower case. Applications ignore case and punctuation: WSGI, CGI
// and Rack read X_Auth_Roles as X-Auth-Roles, and PHP also reads X.Auth.Roles that way.
func foldName(room *[maxFoldedName]byte, name []byte) []byte {
	letters := room[:0]
	for _, c := range name {
		if lower := c | 0x20; lower >= 'a' && lower <= 'z' {
			c = lower
		} else if c < '0' || c > '9' {
			continue
		}

		letters = append(letters, c)
		if len(letters) == len(room) {
			break
		}
	}
	return letters
}

// isIdentityHeader tells whether an application could mistake a header for one of the identity headers that forward
// authentication sets.
func isIdentityHeader(name []byte) bool {
	const claim = "xauthclaim"
	if len(name) == 0 || (name[0]|0x20 >= 'a' && name[0]|0x20 < 'x') { // the fast path for most headers
		return false
	}

	var room [maxFoldedName]byte
	letters := foldName(&room, name)
	switch string(letters) {
	case "xauthsubject", "xauthtype", "xauthclientid", "xauthusername", "xauthusernameencoded", "xauthscope", "xauthroles",
		"xauthorgid", "xauthorgname", "xauthrobot", "xauthkeyid":
		return true
	}
	return len(letters) >= len(claim) && string(letters[:len(claim)]) == claim
}

// HasPathHeader tells whether the request has a header by which a server changes the path that its application sees.
func (x *Exchange) HasPathHeader() bool { return x.hasHeader(isPathHeader) }

// HasMethodHeader tells whether the request has a header by which a server changes the request's method.
func (x *Exchange) HasMethodHeader() bool { return x.hasHeader(isMethodHeader) }

// hasHeader passes each name to isWanted as foldName returns it.
func (x *Exchange) hasHeader(isWanted func(letters []byte) bool) bool {
	var room [maxFoldedName]byte
	for line := range bytes.Lines(x.HTTP.Request.Header.RawHeaders()) {
		if name, _, _ := bytes.Cut(line, []byte(":")); isWanted(foldName(&room, name)) {
			return true
		}
	}
	return false
}

// isPathHeader needs a folded name. IIS and some PHP frameworks replace the path with X-Original-URL or X-Rewrite-URL.
// Gunicorn cuts SCRIPT_NAME off its start, and by default also accepts PATH_INFO from a proxy.
func isPathHeader(letters []byte) bool {
	switch string(letters) {
	case "xoriginalurl", "xrewriteurl", "scriptname", "pathinfo":
		return true
	}
	return false
}

// isMethodHeader needs a folded name. Express's method-override, Rack, Symfony and OData servers read these headers.
func isMethodHeader(letters []byte) bool {
	switch string(letters) {
	case "xhttpmethodoverride", "xhttpmethod", "xmethodoverride":
		return true
	}
	return false
}

// CheckIdentityHeaders refuses a request that brings an identity header of its own. Keystone cannot know which headers
// the proxy replaces, so the application might get the visitor's. Call it after setting the response's identity
// headers: a request may repeat those exactly, as it does when it passes two proxies.
func (x *Exchange) CheckIdentityHeaders() error {
	answer := &x.HTTP.Response.Header
	for line := range bytes.Lines(x.HTTP.Request.Header.RawHeaders()) {
		name, value, _ := bytes.Cut(line, []byte(":"))
		if !isIdentityHeader(name) || (hasOnlyHyphens(name) && bytes.Equal(answer.PeekBytes(name), bytes.TrimSpace(value))) {
			continue
		}
		x.RemoveIdentityHeaders()
		return iam.Errorf(iam.Forbidden, "The request has a header that only Keystone may set, such as X-Auth-Roles or X_Auth_Roles. Send it without that header.")
	}
	return nil
}

// hasOnlyHyphens tells whether a name has no other punctuation than hyphens.
func hasOnlyHyphens(name []byte) bool {
	return !bytes.ContainsFunc(name, func(c rune) bool {
		return c != '-' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z')
	})
}

// RemoveIdentityHeaders removes the identity headers from a response that is about to become a refusal.
func (x *Exchange) RemoveIdentityHeaders() {
	var names []string
	for name := range x.HTTP.Response.Header.All() {
		if isIdentityHeader(name) {
			names = append(names, string(name))
		}
	}

	for _, name := range names {
		x.HTTP.Response.Header.Del(name)
	}
}
