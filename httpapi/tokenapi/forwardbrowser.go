package tokenapi

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
)

// verifyBrowser answers the requests that need no token: those for an open path, those with the website's cookie, and
// those of a browser that must sign in. If answered is false, the engine authenticates the token and calls verify.
func (a *API) verifyBrowser(x *engine.Exchange) (answered bool, err error) {
	q := a.readProxyCheck(x)
	if err := dropIgnoredAuthorization(x, q); err != nil {
		return true, err
	}

	mode, isValid := q.mode()
	if !isValid {
		return true, iam.Errorf(iam.InvalidRequest, `The parameter "mode" must be "forward", "check" or "explain".`)
	}

	if api := a.findAPI(q); api != nil { // an API has no cookie and no sign-in page
		x.AnswerForAPI(api.ClientID)
		if q.isOpenAt(api) {
			return true, checkBeforeAllowing(x)
		}
		return false, nil
	}

	app := a.findWebsiteApp(q)
	browserMayGetAnswer := mode == hosted.ProxyModeForward || mode == hosted.ProxyModeExplain
	if browserMayGetAnswer {
		allowOwnOrigin(x, app)
	}

	header := &x.HTTP.Request.Header
	p := q.describeVisit(app)
	if p != nil {
		mayRedirect := p.URI != "" && mode != hosted.ProxyModeCheck
		p.Navigates = mayRedirect && isNavigation(header)
	}

	switch way, err := q.chooseWayIn(p); {
	case err != nil:
		return true, err
	case way == byOpenPath:
		return true, checkBeforeAllowing(x)
	case way == byToken:
		return false, nil
	}

	p.Method = cmp.Or(string(q.method), fasthttp.MethodGet)
	p.Cookies = readCookies(header, func([]byte) bool { return true })
	p.From = x.Origin()
	return a.verifyCookie(x, p)
}

// findWebsiteApp returns nil unless the proxy names a host and exactly one known application.
func (a *API) findWebsiteApp(q *proxyCheck) *iam.Client {
	named, count := q.namedApplication()
	if count != 1 || len(q.host) == 0 {
		return nil
	}

	app, _ := a.View.Client(string(named))
	return app
}

// describeVisit returns the address that the visitor asks for. It returns nil if only a token can decide.
func (q *proxyCheck) describeVisit(app *iam.Client) *hosted.Proxied {
	if app == nil || (q.hasToken && len(app.OpenPaths) == 0) {
		return nil
	}

	mode, _ := q.mode()
	return &hosted.Proxied{Mode: mode, App: app, Host: string(q.host), Proto: string(q.proto), URI: string(q.uri)}
}

// wayIn is what decides whether a request may pass.
type wayIn uint8

const (
	byToken wayIn = iota
	byCookie
	byOpenPath
)

// chooseWayIn also finds the site of the visit, which may be nil.
func (q *proxyCheck) chooseWayIn(p *hosted.Proxied) (wayIn, error) {
	if p == nil {
		return byToken, nil
	}

	switch found, err := p.FindSite(); {
	case found && p.IsOpen() && !q.overridesPath:
		return byOpenPath, nil
	case q.hasToken: // a token needs no registered website, and takes precedence over a cookie
		return byToken, nil
	case !found:
		return byToken, err
	}
	return byCookie, nil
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

// readCookies keeps the first of several cookies with one name. Browsers send the cookie with the longest path first.
func readCookies(header *fasthttp.RequestHeader, isWanted func(name []byte) bool) map[string]string {
	cookies := map[string]string{}
	for name, value := range header.Cookies() {
		if _, seen := cookies[string(name)]; !seen && isWanted(name) {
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
