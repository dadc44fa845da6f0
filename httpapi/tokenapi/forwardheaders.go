package tokenapi

import (
	"bytes"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
)

// appendIdentityHeaders appends a line for every header, even if it is empty. Some proxies overwrite only the headers
// that Keystone sends, so a visitor could supply a missing one.
func appendIdentityHeaders(dst []byte, c *token.Claims, kib int) (_ []byte, isCut bool) {
	dst = appendHeader(dst, "X-Auth-Subject: ", c.Subject)
	dst = appendHeader(dst, "X-Auth-Type: ", c.Type)
	dst = appendHeader(dst, "X-Auth-Robot: ", trueOrEmpty(c.Robot))
	dst = appendHeader(dst, "X-Auth-Client-Id: ", c.ClientID)
	dst = appendHeader(dst, "X-Auth-Username: ", c.Username)
	dst = appendHeader(dst, "X-Auth-Org-Id: ", c.Organization.ID)
	dst = appendHeader(dst, "X-Auth-Org-Name: ", c.Organization.Name)

	var keyID string
	if c.APIKey {
		keyID = c.ID
	}
	dst = appendHeader(dst, "X-Auth-Key-Id: ", keyID)

	dst = claims.AppendPercentEncoded(append(dst, "X-Auth-Username-Encoded: "...), c.Username)
	dst, scopes := claims.AppendNames(append(dst, "\r\nX-Auth-Scope: "...), c.Scope, kib)
	dst, roles := claims.AppendNames(append(dst, "\r\nX-Auth-Roles: "...), c.Roles, kib)
	return append(dst, "\r\n"...), scopes < len(c.Scope) || roles < len(c.Roles)
}

func trueOrEmpty(is bool) string {
	if is {
		return "true"
	}
	return ""
}

func appendHeader(dst []byte, start, value string) []byte {
	dst = claims.AppendHeaderText(append(dst, start...), value)
	return append(dst, "\r\n"...)
}

// setHeaderLines sets the headers of the general path's response.
func setHeaderLines(x *engine.Exchange, lines []byte) {
	for line := range bytes.Lines(lines) {
		name, value, _ := bytes.Cut(bytes.TrimSuffix(line, []byte("\r\n")), []byte(": "))
		x.HTTP.Response.Header.SetBytesKV(name, value)
	}
}
