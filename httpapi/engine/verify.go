package engine

import (
	"bytes"
	"net/netip"

	"github.com/valyala/fasthttp"
)

// VerifyPath is where proxies ask whether a request may pass.
const VerifyPath = BasePath + "/auth/verify"

// asGet supports proxies such as Envoy, which use the original request's method and append its path to VerifyPath. Both are ignored, except
// that HEAD is kept: its sender would mistake a body for the next response.
func asGet(h fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		uri := ctx.URI()
		if bytes.HasPrefix(uri.PathOriginal(), []byte(VerifyPath+"/")) {
			uri.SetPath(VerifyPath)
			uri.SetQueryString("") // the query is the application's, and may have its own parameter "scope"
			if !ctx.IsHead() {
				ctx.Request.Header.SetMethod(fasthttp.MethodGet)
			}
		}

		h(ctx)
	}
}

// Address returns the caller's IP address, or the visitor's if a trusted proxy asks. It is invalid if it is unknown.
func (x *Exchange) Address() netip.Addr { return x.ip() }
