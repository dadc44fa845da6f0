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

// verifyBrowser answers a proxy that asks about an open path, or about a browser: one with the cookie of the application, or one that
// is to sign in. Whoever presents a token, and everybody else, is left to verify.
func (a *API) verifyBrowser(x *engine.Exchange) (answered bool, err error) {
	if err := dropIgnoredAuthorization(x); err != nil {
		return true, err
	}
	mode, err := proxyMode(x)
	if err != nil {
		return true, err
	}
	p := a.proxied(x, mode)
	if p == nil {
		return false, nil
	}
	switch found, err := p.FindSite(); {
	case found && p.IsOpen() && !overridesPath(x):
		x.Encode(api.Verified{})
		return true, letPass(x)
	case x.PresentsToken():
		return false, nil
	case !found:
		return err != nil, err
	}
	ctx, cancel := context.WithTimeout(x.Context(), engine.RequestTimeout)
	defer cancel()
	visitor, err := a.OAuth.ProxyVisitor(ctx, p.App, p.SessionCookie())
	if err != nil {
		return true, err
	}
	reply, err := a.Site.Gate(ctx, p, visitor != nil)
	switch {
	case err != nil:
		return true, err
	case reply != nil:
		redirectBrowser(x, reply)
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
	case p.Navigates && iam.CodeOf(err) == iam.InsufficientScope:
		_ = x.Diagnosis().Fail(err) // for the audit log
		redirectBrowser(x, a.Site.ProxyRefusal(p, iam.InsufficientScope))
		err = nil
	}
	return true, err
}

// noteSharedComputer asks the proxy to keep the website's answer out of a shared computer's cache, and counts a person's activity.
func (a *API) noteSharedComputer(ctx context.Context, x *engine.Exchange, b iam.Browser) {
	x.HTTP.Response.Header.Set("X-Keystone-Cache-Control", "no-store")
	if hosted.OpenedByPerson(x.HTTP.Request.Header.Peek) {
		a.Site.SignIn.NoteActivity(ctx, b)
	}
}

// proxyMode reads the parameter mode.
func proxyMode(x *engine.Exchange) (hosted.ProxyMode, error) {
	named := x.HTTP.QueryArgs().Peek("mode")
	for _, mode := range []hosted.ProxyMode{hosted.ProxyModeUnknown, hosted.ProxyModeForward, hosted.ProxyModeCheck, hosted.ProxyModeExplain} {
		if string(named) == string(mode) {
			return mode, nil
		}
	}
	return "", iam.Errorf(iam.InvalidRequest, "The parameter \"mode\" must be \"forward\", \"check\" or \"explain\".")
}

// overridesPath tells whether the website might serve another path than the one that Keystone has checked.
func overridesPath(x *engine.Exchange) bool {
	return x.HasPathHeader() || len(x.HTTP.Request.Header.PeekAll("X-Forwarded-Uri")) > 1
}

// letPass makes the last checks of a request that is allowed.
func letPass(x *engine.Exchange) error {
	if err := x.CheckIdentityHeaders(); err != nil {
		return err
	}
	if string(x.HTTP.QueryArgs().Peek("mode")) == string(hosted.ProxyModeExplain) { // the visitor would get this answer in place of the website
		x.RemoveIdentityHeaders()
		return iam.Unavailable(time.Second, "A temporary problem prevented Keystone from checking your sign-in. Reload the page.")
	}
	return nil
}

// proxied reads what the proxy says about a request for one known application. It is nil for all others, and where only the token counts.
func (a *API) proxied(x *engine.Exchange, mode hosted.ProxyMode) *hosted.Proxied {
	if mode == hosted.ProxyModeUnknown && x.PresentsToken() {
		return nil
	}
	h, named := &x.HTTP.Request.Header, namedApplications(x)
	if len(named) != 1 {
		return nil
	}
	app, known := a.View.Client(string(named[0]))
	host := h.Peek("X-Forwarded-Host")
	if !known || len(host) == 0 {
		return nil
	}
	if mode != hosted.ProxyModeUnknown && mode != hosted.ProxyModeCheck {
		shareWithOwnPages(x, app)
	}
	if len(app.OpenPaths) == 0 && x.PresentsToken() {
		return nil
	}
	p := &hosted.Proxied{
		Mode: mode, App: app, Host: string(host), Proto: string(h.Peek("X-Forwarded-Proto")), URI: string(h.Peek("X-Forwarded-Uri")),
		Method: cmp.Or(string(h.Peek("X-Forwarded-Method")), fasthttp.MethodGet), Cookies: map[string]string{}, From: x.Origin(),
	}
	for name, value := range h.Cookies() {
		if _, seen := p.Cookies[string(name)]; !seen { // of two cookies with one name, browsers send that of the longer path first
			p.Cookies[string(name)] = string(value)
		}
	}
	fetch := string(h.Peek("Sec-Fetch-Mode")) // which browsers send only over TLS
	showsPage := fetch == "navigate" || fetch == "" && bytes.Contains(h.Peek(fasthttp.HeaderAccept), []byte("text/html"))
	p.Navigates = showsPage && p.URI != "" && mode != hosted.ProxyModeCheck
	return p
}

func redirectBrowser(x *engine.Exchange, r *hosted.Reply) {
	for _, c := range r.Cookies {
		x.HTTP.Response.Header.Add(fasthttp.HeaderSetCookie, c.Header())
	}
	if r.ClearCache {
		x.HTTP.Response.Header.Set("Clear-Site-Data", `"cache"`)
	}
	x.HTTP.Response.Header.Set(fasthttp.HeaderLocation, r.Location)
	x.HTTP.SetStatusCode(r.Status)
}
