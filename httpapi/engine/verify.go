package engine

import (
	"bytes"
	"net/netip"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
)

// VerifyPath is where proxies ask whether a request may pass.
const VerifyPath = BasePath + "/auth/verify"

// asGet supports proxies such as Envoy, which use the original request's method and append its path to VerifyPath. Only AppendedRequest
// has them afterward, except that HEAD is kept: its sender would mistake a body for the next response.
func asGet(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		uri := ctx.URI()
		if bytes.HasPrefix(uri.PathOriginal(), []byte(VerifyPath+"/")) {
			if string(ctx.Request.Header.Peek("Keystone-Mode")) == "append" {
				original := slices.Concat(uri.PathOriginal()[len(VerifyPath):], []byte("?"), uri.QueryString())
				ctx.SetUserValue(appendedMark{}, &AppendedRequest{Method: bytes.Clone(ctx.Method()), URI: original})
			}

			uri.SetPath(VerifyPath)
			uri.SetQueryString("") // the query is the application's, and may have its own parameter "scope"
			if !ctx.IsHead() {
				ctx.Request.Header.SetMethod(fasthttp.MethodGet)
			}
		}

		h(ctx)
	}
}

// AppendedRequest is the caller's request, as a proxy such as Envoy describes it.
type AppendedRequest struct{ Method, URI []byte }

type appendedMark struct{}

// AppendedRequest returns nil unless the proxy says that it appends the path. Another proxy may always ask the same URL.
func (x *Exchange) AppendedRequest() *AppendedRequest {
	appended, _ := x.HTTP.UserValue(appendedMark{}).(*AppendedRequest)
	return appended
}

// AnswerForAPI says that a gateway passes a refusal on to the caller of this API, who is a program.
func (x *Exchange) AnswerForAPI(clientID string) { x.api = clientID }

// challengeForAPI sets WWW-Authenticate on every 401 and 403. It names no resource_metadata, which describes Keystone.
func (x *Exchange) challengeForAPI(refusal *iam.Error) {
	status := x.HTTP.Response.StatusCode()
	if status != fasthttp.StatusUnauthorized && status != fasthttp.StatusForbidden {
		return
	}

	// Client IDs and scopes have no quotation marks or backslashes.
	challenge := `Bearer realm="` + x.api + `"`
	if refusal.Code == iam.InvalidToken || refusal.Code == iam.InsufficientScope {
		challenge += `, error="` + string(refusal.Code) + `"`
	}
	if refusal.Sent.Name == "scope" {
		challenge += `, scope="` + refusal.Sent.Value + `"`
	}
	x.HTTP.Response.Header.Set(fasthttp.HeaderWWWAuthenticate, challenge)
}

// Address returns the caller's IP address, or the visitor's if a trusted proxy asks. It is invalid if it is unknown.
func (x *Exchange) Address() netip.Addr { return x.ip() }
