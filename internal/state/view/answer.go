package view

import (
	"slices"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// appendActive renders the answer for a token that is alive.
func appendActive(dst []byte, c *token.Claims) []byte {
	dst = appendTimes(appendOpening(dst, c), c.ExpiresAt, c.IssuedAt, c.NotBefore)
	dst = appendText(appendNames(dst, c), "jti", c.ID)
	dst = appendSession(appendRoles(dst, c), c.SessionID, c.AuthTime)
	return appendClosing(dst, c)
}

// sharedAnswer is the parts of appendActive that are the same for all tokens of a kind.
type sharedAnswer struct {
	text                  string
	names, roles, closing int32 // where these parts begin
}

func shareAnswer(c *token.Claims) sharedAnswer {
	var room [kindRoom]byte
	b := appendOpening(room[:0], c)
	names := len(b)
	b = appendNames(b, c)
	roles := len(b)
	b = appendRoles(b, c)
	closing := len(b)
	return sharedAnswer{string(appendClosing(b, c)), int32(names), int32(roles), int32(closing)}
}

// appendFor renders what appendActive would for the token with that serial.
func (a *sharedAnswer) appendFor(dst []byte, s *token.Serial) []byte {
	dst = appendTimes(append(dst, a.text[:a.names]...), s.ExpiresAt, s.IssuedAt, s.NotBefore)
	dst = appendID(append(dst, a.text[a.names:a.roles]...), "jti", s.ID)
	dst = appendSession(append(dst, a.text[a.roles:a.closing]...), s.SessionID, s.AuthTime)
	return append(dst, a.text[a.closing:]...)
}

// appendOpening includes email_verified for services that identify users by email, since anybody can register with another's address.
func appendOpening(dst []byte, c *token.Claims) []byte {
	dst = append(dst, `{"active":true`...)
	dst = appendText(dst, "scope", iam.JoinScopes(c.Scope))
	if c.ClientID != "" {
		dst = appendText(dst, "client_id", c.ClientID)
	}
	if c.Username != "" {
		dst = appendText(dst, "username", c.Username)
	}

	if c.Email != "" && c.Type == token.TypeAccess {
		dst = appendText(dst, "email", c.Email)
		dst = append(dst, `,"email_verified":`...)
		dst = strconv.AppendBool(dst, c.EmailVerified)
	}

	if c.Organization.ID != "" {
		dst = appendText(dst, iam.OrgIDClaim, c.Organization.ID)
		dst = appendText(dst, iam.OrgNameClaim, c.Organization.Name)
	}
	if c.Robot {
		dst = append(dst, `,"is_robot":true`...)
	}
	return appendBinding(dst, c.Binding)
}

func appendTimes(dst []byte, expires, issued, notBefore int64) []byte {
	dst = appendNumber(dst, "exp", expires)
	dst = appendNumber(dst, "iat", issued)
	if notBefore != 0 {
		dst = appendNumber(dst, "nbf", notBefore)
	}
	return dst
}

func appendNames(dst []byte, c *token.Claims) []byte {
	dst = appendText(dst, "sub", c.Subject)
	dst = append(dst, `,"aud":`...)
	if len(c.Audience) == 1 {
		dst = appendQuoted(dst, c.Audience[0])
	} else {
		dst = appendList(dst, c.Audience)
	}
	return appendText(dst, "iss", c.Issuer)
}

func appendRoles(dst []byte, c *token.Claims) []byte {
	if c.Type != token.TypeAccess {
		return dst
	}
	return appendList(append(dst, `,"roles":`...), c.Roles)
}

func appendSession(dst []byte, session iam.ID, authTime int64) []byte {
	if !session.IsZero() {
		dst = appendID(dst, "sid", session)
	}
	if authTime != 0 {
		dst = appendNumber(dst, "auth_time", authTime)
	}
	return dst
}

func appendClosing(dst []byte, c *token.Claims) []byte {
	if c.ACR != "" {
		dst = appendText(dst, "acr", c.ACR)
	}
	if len(c.AMR) > 0 {
		dst = append(dst, `,"amr":`...)
		dst = appendList(dst, c.AMR)
	}
	if c.Provider != "" {
		dst = appendText(dst, iam.ProviderClaim, c.Provider)
	}
	if actor := c.Actor(); actor != "" {
		dst = append(dst, `,"act":{"sub":`...)
		dst = append(appendQuoted(dst, actor), '}')
	}
	return append(c.Mapped.AppendTo(dst), '}')
}

func appendID(dst []byte, name string, id iam.ID) []byte {
	dst = append(append(append(dst, ',', '"'), name...), `":"`...)
	return append(id.AppendText(dst), '"')
}

// appendBinding renders the token_type and the confirmation (RFC 9449 §6.2, RFC 8705 §3.2).
func appendBinding(dst []byte, b iam.Binding) []byte {
	kind := "Bearer"
	if b.KeyThumbprint != "" {
		kind = "DPoP"
	}

	dst = appendText(dst, "token_type", kind)
	if b == (iam.Binding{}) {
		return dst
	}

	dst = append(dst, `,"cnf":{`...)
	first := len(dst)

	if b.KeyThumbprint != "" {
		dst = appendText(dst, "jkt", b.KeyThumbprint)
	}
	if b.CertThumbprint != "" {
		dst = appendText(dst, "x5t#S256", b.CertThumbprint)
	}
	return append(slices.Delete(dst, first, first+1), '}') // the first comma
}

func appendText(dst []byte, name, value string) []byte {
	dst = append(dst, ',', '"')
	dst = append(dst, name...)
	dst = append(dst, '"', ':')
	return appendQuoted(dst, value)
}

func appendNumber(dst []byte, name string, value int64) []byte {
	dst = append(dst, ',', '"')
	dst = append(dst, name...)
	dst = append(dst, '"', ':')
	return strconv.AppendInt(dst, value, 10)
}

func appendList(dst []byte, values []string) []byte {
	dst = append(dst, '[')
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendQuoted(dst, value)
	}
	return append(dst, ']')
}

// appendQuoted writes a JSON string. Claims are valid UTF-8, because the verifier accepts nothing else.
func appendQuoted(dst []byte, value string) []byte {
	quoted, err := jsontext.AppendQuote(dst, value)
	if err != nil {
		return append(dst, `""`...)
	}
	return quoted
}
