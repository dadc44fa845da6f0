package tokenapi

import (
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// preflightRoute answers the CORS preflights that a page of an application sends to another of its hosts. They have no
// cookie. The proxy sends them here and not to the website, because many websites answer OPTIONS with the same content
// as GET. This is not part of verify, where a success would let the request pass.
func (a *API) preflightRoute() engine.Route {
	return engine.Route{
		Method:     fasthttp.MethodOptions,
		Path:       engine.BasePath + "/auth/preflight",
		Handle:     engine.Raw(a.preflight),
		SameOrigin: true,
		NoStore:    true,
		LogDebug:   true,
		Doc:        engine.Doc{Hidden: true},
	}
}

func (a *API) preflight(x *engine.Exchange) error {
	request := &x.HTTP.Request.Header
	app, known := a.View.Client(string(request.Peek("X-Required-Application")))
	isEnabled := known && app.Active
	if !isEnabled || !allowOwnOrigin(x, app) {
		return iam.Errorf(iam.Forbidden,
			"The CORS preflight request comes from an origin that the protected website does not allow. "+
				"Check that the website's client is enabled, and has a redirect URI with this origin.")
	}

	method := request.Peek(fasthttp.HeaderAccessControlRequestMethod)
	headers := request.Peek(fasthttp.HeaderAccessControlRequestHeaders)

	response := &x.HTTP.Response.Header
	response.SetBytesV(fasthttp.HeaderAccessControlAllowMethods, method)
	response.SetBytesV(fasthttp.HeaderAccessControlAllowHeaders, headers)
	response.Set(fasthttp.HeaderAccessControlMaxAge, "600")
	x.HTTP.SetStatusCode(fasthttp.StatusNoContent)
	return nil
}

// allowOwnOrigin sets the CORS headers if the request comes from one of the application's own pages. Without them, the
// page's script could not tell a 401 from a broken network.
func allowOwnOrigin(x *engine.Exchange, app *iam.Client) (allowed bool) {
	if !isOwnOrigin(app, x.HTTP.Request.Header.Peek(fasthttp.HeaderOrigin)) {
		return false
	}

	x.AllowOrigin()
	return true
}

// isOwnOrigin tells whether an Origin header names one of the application's pages. app may be nil.
func isOwnOrigin(app *iam.Client, origin []byte) bool {
	return app != nil && len(origin) > 0 && slices.Contains(signin.PageOrigins(app), string(origin))
}
