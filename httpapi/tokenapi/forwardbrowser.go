package tokenapi

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
)

// verifyBrowser answers the requests that need no token: those for an open path, those with the website's cookie, and
// those of a browser that must sign in. If answered is false, the engine authenticates the token and calls verify.
func (a *API) verifyBrowser(x *engine.Exchange) (answered bool, err error) {
	if err := dropIgnoredAuthorization(x); err != nil {
		return true, err
	}

	mode, err := proxyMode(x)
	if err != nil {
		return true, err
	}

	p := a.readProxiedRequest(x, mode)
	if p == nil {
		return false, nil
	}

	found, err := p.FindSite()
	isOpenPath := found && p.IsOpen() && !overridesPath(x)
	switch {
	case isOpenPath:
		x.Encode(api.Verified{})
		return true, checkBeforeAllowing(x)
	case x.PresentsToken(): // a token needs no registered website, and takes precedence over a cookie
		return false, nil
	case err != nil:
		return true, err
	case !found:
		return false, nil
	}
	return a.verifyCookie(x, p)
}

// verifyCookie admits a browser that has the website's cookie, or redirects it. A script without the cookie is left
// unanswered, so that it gets the usual 401.
func (a *API) verifyCookie(x *engine.Exchange, p *hosted.Proxied) (answered bool, err error) {
	ctx, cancel := context.WithTimeout(x.Context(), engine.RequestTimeout)
	defer cancel()

	visitor, err := a.OAuth.ProxyVisitor(ctx, p.App, p.SessionCookie())
	if err != nil {
		return true, err
	}

	redirect, err := a.Site.Gate(ctx, p, visitor != nil)
	switch {
	case err != nil:
		return true, err
	case redirect != nil:
		redirectBrowser(x, redirect)
		return true, nil
	case visitor == nil:
		return false, nil
	}

	if visitor.Browser != nil {
		a.noteSharedComputer(ctx, x, *visitor.Browser)
	}

	x.Caller.Claims = visitor.Claims
	verified, err := a.verify(ctx, x, engine.Nothing{})
	switch {
	case err == nil:
		x.Encode(verified)
		return true, nil
	case p.Navigates && iam.CodeOf(err) == iam.InsufficientScope:
		_ = x.Diagnosis().Fail(err) // records the refusal for the audit log
		redirectBrowser(x, a.Site.ProxyRefusal(p, iam.InsufficientScope))
		return true, nil
	}
	return true, err
}

// noteSharedComputer asks the proxy to keep the page out of a shared computer's cache, and notes a person's activity.
func (a *API) noteSharedComputer(ctx context.Context, x *engine.Exchange, b iam.Browser) {
	x.HTTP.Response.Header.Set("X-Keystone-Cache-Control", "no-store")

	if hosted.OpenedByPerson(x.HTTP.Request.Header.Peek) {
		a.Site.SignIn.NoteActivity(ctx, b)
	}
}

// proxyMode reads the query parameter mode.
func proxyMode(x *engine.Exchange) (hosted.ProxyMode, error) {
	mode := hosted.ProxyMode(x.HTTP.QueryArgs().Peek("mode"))
	switch mode {
	case hosted.ProxyModeUnknown, hosted.ProxyModeForward, hosted.ProxyModeCheck, hosted.ProxyModeExplain:
		return mode, nil
	}
	return "", iam.Errorf(iam.InvalidRequest, `The parameter "mode" must be "forward", "check" or "explain".`)
}

// overridesPath tells whether the website might serve another path than the one that Keystone has checked.
func overridesPath(x *engine.Exchange) bool {
	return x.HasPathHeader() || len(x.HTTP.Request.Header.PeekAll("X-Forwarded-Uri")) > 1
}

// checkBeforeAllowing is the last step of every request that the access rules allow.
func checkBeforeAllowing(x *engine.Exchange) error {
	if err := x.CheckIdentityHeaders(); err != nil {
		return err
	}

	// In this mode the proxy has already refused the visitor, and would show our success in place of the website.
	if hosted.ProxyMode(x.HTTP.QueryArgs().Peek("mode")) == hosted.ProxyModeExplain {
		x.RemoveIdentityHeaders()
		return iam.Unavailable(time.Second,
			"A temporary problem prevented Keystone from checking your sign-in. Reload the page.")
	}
	return nil
}

// readProxiedRequest returns the visitor's request as the proxy describes it. It returns nil if only a token can
// decide, for example because the proxy does not name a host and exactly one known application.
func (a *API) readProxiedRequest(x *engine.Exchange, mode hosted.ProxyMode) *hosted.Proxied {
	if mode == hosted.ProxyModeUnknown && x.PresentsToken() {
		return nil
	}

	named := namedApplications(x)
	if len(named) != 1 {
		return nil
	}

	header := &x.HTTP.Request.Header
	host := header.Peek("X-Forwarded-Host")
	app, known := a.View.Client(string(named[0]))
	if !known || len(host) == 0 {
		return nil
	}

	browserMayGetAnswer := mode == hosted.ProxyModeForward || mode == hosted.ProxyModeExplain
	if browserMayGetAnswer {
		allowOwnOrigin(x, app)
	}

	if len(app.OpenPaths) == 0 && x.PresentsToken() {
		return nil
	}

	uri := string(header.Peek("X-Forwarded-Uri"))
	mayRedirect := uri != "" && mode != hosted.ProxyModeCheck
	return &hosted.Proxied{
		Mode:      mode,
		App:       app,
		Host:      string(host),
		Proto:     string(header.Peek("X-Forwarded-Proto")),
		URI:       uri,
		Method:    cmp.Or(string(header.Peek("X-Forwarded-Method")), fasthttp.MethodGet),
		Cookies:   readCookies(header),
		From:      x.Origin(),
		Navigates: mayRedirect && isNavigation(header),
	}
}

// readCookies keeps the first of several cookies with one name. Browsers send the cookie with the longest path first.
func readCookies(header *fasthttp.RequestHeader) map[string]string {
	cookies := map[string]string{}
	for name, value := range header.Cookies() {
		if _, seen := cookies[string(name)]; !seen {
			cookies[string(name)] = string(value)
		}
	}
	return cookies
}

// isNavigation tells whether a browser will show the response as a page. Browsers send Sec-Fetch-Mode only over TLS.
func isNavigation(header *fasthttp.RequestHeader) bool {
	if mode := header.Peek("Sec-Fetch-Mode"); len(mode) > 0 {
		return string(mode) == "navigate"
	}
	return bytes.Contains(header.Peek(fasthttp.HeaderAccept), []byte("text/html"))
}

func redirectBrowser(x *engine.Exchange, r *hosted.Reply) {
	header := &x.HTTP.Response.Header
	for _, c := range r.Cookies {
		header.Add(fasthttp.HeaderSetCookie, c.Header())
	}
	if r.ClearCache {
		header.Set("Clear-Site-Data", `"cache"`)
	}

	header.Set(fasthttp.HeaderLocation, r.Location)
	x.HTTP.SetStatusCode(r.Status)
}
