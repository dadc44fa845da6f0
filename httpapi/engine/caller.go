package engine

import (
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// authKind says who may call a route.
type authKind uint8

// Who may call a route.
const (
	Anyone         authKind = iota
	Bearer                  // a person or a program with a token
	Person                  // a person with a token
	ClientOrBearer          // a token or client credentials, possibly in the body, so the handler authenticates
	Directory               // a token, or the credentials of a client in the Authorization header: see identifyDirectory
)

// Authorization returns the scheme and value of the Authorization header. It refuses a request with two such headers,
// because a proxy in front may have checked the other one.
func (x *Exchange) Authorization() (scheme, value []byte, err error) {
	all := x.HTTP.Request.Header.PeekAll(fasthttp.HeaderAuthorization)
	if len(all) == 1 && isEmptyBasic(all[0]) {
		all = nil
	}
	if len(all) == 0 && x.Route.FormToken {
		return x.formToken()
	}
	if len(all) == 0 && x.api != "" {
		return x.keyInHeader()
	}
	if len(all) == 0 {
		return nil, nil, nil
	}
	if len(all) > 1 {
		return nil, nil, iam.Errorf(iam.InvalidRequest, "The request has more than one Authorization header.")
	}

	scheme, value, _ = bytes.Cut(all[0], []byte(" "))
	value = bytes.TrimSpace(value)

	// Any other text with this scheme is for the website behind the proxy, whose visitor may have a cookie.
	if x.Route.Path == VerifyPath && bytes.EqualFold(scheme, []byte(keyScheme)) && x.server.View.HasAPIKey(value) {
		scheme = bearer
	}
	return scheme, value, nil
}

// keyScheme is the scheme with which the users of Django REST framework send their API keys.
const keyScheme = "Token"

// keyInHeader returns the API key that the caller of an API has sent in X-API-Key or apikey, as a bearer token.
func (x *Exchange) keyInHeader() (scheme, value []byte, err error) {
	for _, name := range [...]string{"X-Api-Key", "Apikey"} {
		for _, sent := range x.HTTP.Request.Header.PeekAll(name) {
			if value != nil && !bytes.Equal(value, sent) { // the API might read the one that was not checked
				return nil, nil, iam.Errorf(iam.InvalidRequest, "The request has different keys in X-API-Key or apikey. Send only one.")
			}
			value = sent
		}
	}

	if !secret.MayBeAPIKey(value) {
		return nil, nil, nil
	}
	return bearer, value, nil
}

// isEmptyBasic recognizes Basic credentials with neither an ID nor a secret. Swagger UI sends them if both fields are left blank.
func isEmptyBasic(header []byte) bool {
	const loneColon = "Og=="
	scheme, value, _ := bytes.Cut(header, []byte(" "))
	return bytes.EqualFold(scheme, []byte("Basic")) && string(bytes.TrimSpace(value)) == loneColon
}

// formToken returns the bearer token in the form parameter access_token, if there is one.
func (x *Exchange) formToken() (scheme, value []byte, err error) {
	body, err := x.Body()
	if err != nil || len(body) == 0 {
		return nil, nil, err
	}
	if _, err := x.ContentType(); err != nil {
		return nil, nil, err
	}
	if err := x.Form.Read(body); err != nil {
		return nil, nil, err
	}
	if value = x.Form.Get("access_token"); len(value) == 0 {
		return nil, nil, nil
	}
	return []byte("Bearer"), value, nil
}

// identify authenticates the caller of a route that accepts bearer tokens.
func (x *Exchange) identify() error {
	x.Caller.Operator = x.Operator
	scheme, value, err := x.Authorization()
	if err == nil && x.Route.Auth == Directory {
		scheme, value, err = x.identifyDirectory(scheme, value)
	}

	switch {
	case err != nil, x.Caller.IsDirectory():
		return err
	case scheme == nil && x.Operator:
		return nil
	case !isTokenScheme(scheme) || len(value) == 0:
		return x.NoCredentials()
	}

	claims, err := x.server.View.Verify(value, x.Now)
	if err != nil && x.server.View.Unheard(value) {
		if err := x.server.State.CatchUp(x.Context()); err != nil {
			return err
		}
		claims, err = x.server.View.Verify(value, x.Now)
	}

	if err != nil {
		x.tokenEnded = iam.CodeOf(err) == iam.InvalidToken && x.server.View.Keys().Genuine(string(value), x.Now)
		x.noteBadBearer(value)
		x.refuseForged(value)
		return err
	}

	if claims.APIKey && x.Route.Path != VerifyPath {
		return iam.Errorf(iam.InvalidToken, "Keystone's own API does not accept API keys: use an access token. People get a token with keystone login, and services get one from /oauth2/token.")
	}

	afterDeadline := iam.IsForExpiredFeed(claims.ClientID, claims.Audience)
	if afterDeadline && !x.Route.AfterDeadline {
		return access.OnlyDeadlineTasks()
	}

	foreign := !afterDeadline && x.server.isForeign(claims.Audience)
	if foreign && !x.Route.AnyAudience {
		// Other services have received this token and could replay it here as its owner (RFC 9068 §4). For the same reason, the request must not
		// count as the owner's.
		return iam.Errorf(iam.InvalidToken, "The access token is for another audience. Use a token that has this server as its audience.")
	}

	x.proves = !bytes.EqualFold(scheme, bearer) || claims.KeyThumbprint != ""
	if x.proves {
		if err := x.checkKey(scheme, value, claims.KeyThumbprint); err != nil {
			return err
		}
	}

	if err := x.checkCertificate(claims.CertThumbprint); err != nil {
		return err
	}

	x.Caller.Claims, x.Caller.Foreign = claims, foreign
	x.Caller.HelpDesk = slices.Contains(claims.Scope, iam.ScopeSupportUsers) && x.server.OAuth.HasHelpDesk()
	x.server.OAuth.Used(claims, x.Now)
	return nil
}

// identifyDirectory sets the caller for the credentials of a SCIM client. It exchanges those of other clients for a
// service token, and returns a token unchanged. Directories such as Okta and Entra ID keep one secret for years, and some
// can only send it as a bearer token. That token is the HTTP Basic value, which can't be mistaken for a JWT.
func (x *Exchange) identifyDirectory(scheme, value []byte) (_, _ []byte, err error) {
	isBearer := bytes.EqualFold(scheme, bearer)
	if _, isBasic := parseBasic(value); !isBasic || (!isBearer && !bytes.EqualFold(scheme, []byte("Basic"))) {
		return scheme, value, nil
	}

	presented, err := x.ClientAuth([]byte("Basic"), value, "", "")
	if err != nil {
		return nil, nil, err
	}

	ctx, cancel := context.WithTimeout(x.Context(), RequestTimeout)
	defer cancel()

	directory, token, err := x.server.OAuth.AuthenticateDirectory(ctx, presented, x.Origin())
	if directory.IsDirectory() {
		x.Caller.Client, x.Caller.DirectoryScopes = directory.Client, directory.DirectoryScopes
	}
	return bearer, []byte(token), err
}

// OptionalUser is for routes that need no token. It returns the user's ID if the request has a valid user token anyway,
// and the zero ID otherwise.
func (x *Exchange) OptionalUser() (user iam.ID) {
	if x.identify() == nil {
		user, _ = x.Caller.User()
	}
	return user
}

// IgnoreAuthorization removes the Authorization header, for a website that admits only visitors with its cookie.
func (x *Exchange) IgnoreAuthorization() {
	x.HTTP.Request.Header.Del("Authorization")
	x.cookieOnly = true
}

// NoCredentials returns the error for a request without credentials. It names those that the route accepts.
func (x *Exchange) NoCredentials() error {
	if x.cookieOnly {
		return iam.Errorf(iam.Unauthorized, "This website needs its sign-in cookie, even with a bearer token. "+
			"Sign in to the website in a browser, and send the cookie with each request.")
	}
	if x.api != "" {
		return iam.Errorf(iam.Unauthorized, "An access token or an API key is needed. Send it as a bearer token in the "+
			"Authorization header. A request without that header can have an API key in X-API-Key.")
	}
	if x.Route.Auth == ClientOrBearer {
		return iam.Errorf(iam.Unauthorized, "You must authenticate. Send your client_id and client_secret with HTTP Basic. "+
			"Or send your own access token as a bearer token in the Authorization header.")
	}
	return iam.Errorf(iam.Unauthorized, "An access token is needed: log in and send it as a bearer token in the Authorization header.")
}

// permit refuses a caller who may not use the route.
func (x *Exchange) permit() error {
	if x.Route.Auth == Person {
		if _, isPerson := x.Caller.User(); !isPerson {
			return x.noPerson()
		}
	}

	asHelpDesk := x.Route.helpDesk && x.Caller.Permissions().ActsAsHelpDesk()
	if want := x.Route.Permission; want != "" && !asHelpDesk && !x.Caller.Grants(want) {
		if slices.ContainsFunc(x.Route.OrLessWith, x.Caller.Grants) {
			return nil
		}
		if manages, err := x.callsAsManager(); manages || err != nil {
			return err
		}
		return iam.Errorf(iam.InsufficientScope, "The token does not have the scope %s.", want).Breaks(iam.RuleEndpointScope)
	}
	return nil
}

func (x *Exchange) noPerson() error {
	if x.Caller.Claims == nil {
		return x.NoCredentials()
	}
	return iam.Errorf(iam.Forbidden, "This request needs a user's access token, not a service token.")
}

// IdentifyClient authenticates the caller by token or client credentials. id and secret come from the request body.
func (x *Exchange) IdentifyClient(ctx context.Context, id, secret string) error {
	scheme, value, err := x.Authorization()
	if err != nil {
		return err
	}

	asserted := len(x.Form.Get(paramAssertion)) > 0
	if isTokenScheme(scheme) && len(value) > 0 && (secret != "" || asserted) {
		return errTwoWays()
	}
	if isTokenScheme(scheme) || (scheme == nil && id == "" && !asserted) {
		return x.identify()
	}

	presented, err := x.ClientAuth(scheme, value, id, secret)
	if err != nil {
		return err
	}
	if named, known := x.server.View.Client(presented.ID); known && named.ImportedHash(x.Now) != "" {
		ctx = x.withCaller(ctx) // an imported secret may wait for a hash, and token checks have no RequestContext
	}

	client, err := x.server.OAuth.AuthenticateClient(ctx, presented)
	if err != nil {
		return err
	}

	x.Caller = oauth.Caller{Client: client, Operator: x.Operator}
	return nil
}

func errTwoWays() error {
	return iam.Errorf(iam.InvalidRequest, "The request authenticates in more than one way: send the client's credentials either in the Authorization header or in the body.")
}

// ClientAuth extracts the client's credentials from HTTP Basic or from the body. RFC 6749 §2.3 allows only one method per request, but some
// clients, such as lua-resty-openidc, use both. That is accepted if the credentials match.
func (x *Exchange) ClientAuth(scheme, value []byte, id, secret string) (oauth.ClientAuth, error) {
	presented := oauth.ClientAuth{
		ID:           id,
		Secret:       secret,
		Certificates: x.certificates(),
		IP:           x.ip(),
		Forwarded:    x.isForwarded(),
		At:           x.Now,
	}

	x.presented = id
	if assertion := x.Form.Get(paramAssertion); len(assertion) > 0 || len(x.Form.Get(paramAssertionType)) > 0 {
		if scheme != nil || secret != "" {
			return presented, errTwoWays()
		}
		presented.Path = x.requestedPath()
		return x.assertion(presented, string(assertion))
	}

	if !bytes.EqualFold(scheme, []byte("Basic")) {
		return presented, nil
	}

	basic, ok := parseBasic(value)
	switch {
	case !ok:
		return presented, iam.Errorf(iam.InvalidClient, "The Basic credentials in the Authorization header must be client_id:client_secret in base64.")
	case id != "" && id != basic.id, secret != "" && !basic.matchesSecret(secret):
		return presented, errTwoWays()
	}

	x.presented = basic.id
	presented.ID = basic.id
	if secret == "" { // otherwise the body has the exact secret
		presented.Secret, presented.OtherSecret = basic.secret, basic.other
	}
	return presented, nil
}

// basicAuth holds the client credentials from an Authorization header. The ID and secret should be form-encoded (RFC
// 6749 §2.3.1), but many clients don't encode them, and the header doesn't show whether they did.
type basicAuth struct {
	id     string // no client_id has a character that the encoding changes
	secret string // the more likely interpretation
	other  string // the other interpretation; "" if both are the same
}

// matchesSecret tells whether secret equals either interpretation of the header.
func (b basicAuth) matchesSecret(secret string) bool {
	one, other := subtle.ConstantTimeCompare([]byte(secret), []byte(b.secret)), subtle.ConstantTimeCompare([]byte(secret), []byte(b.other))
	return one|other == 1
}

// parseBasic reads client credentials (RFC 7617).
func parseBasic(value []byte) (b basicAuth, ok bool) {
	var onStack [192]byte
	text, err := base64.StdEncoding.AppendDecode(onStack[:0], value)
	if err != nil {
		return b, false
	}

	id, secret, ok := strings.Cut(string(text), ":")
	if id == "" || !ok {
		return b, false
	}

	b.id, b.secret = formDecoded(id), secret
	if decoded := formDecoded(secret); decoded != secret {
		b.secret, b.other = decoded, secret
		if !strings.Contains(secret, "%") { // a plus sign is more often literal than an encoded space
			b.secret, b.other = secret, decoded
		}
	}
	return b, true
}

// formDecoded decodes a form-encoded string. It returns s unchanged if the encoding is invalid.
func formDecoded(s string) string {
	if !strings.Contains(s, "%") && !strings.Contains(s, "+") {
		return s
	}
	if decoded, err := url.QueryUnescape(s); err == nil {
		return decoded
	}
	return s
}
