package engine

import (
	"bytes"
	"cmp"
	"fmt"
	"html"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/web/pages"
)

// isNavigation tells whether a browser will display the response as a page.
func (x *Exchange) isNavigation() bool {
	h := &x.HTTP.Request.Header
	if mode := h.Peek("Sec-Fetch-Mode"); len(mode) > 0 { // browsers send this header only over TLS
		return string(mode) == "navigate"
	}

	accept := h.Peek(fasthttp.HeaderAccept)
	if !bytes.Contains(accept, []byte("text/html")) || bytes.Contains(accept, []byte("json")) || x.PresentsToken() {
		return false
	}

	// Some programs ask for HTML without meaning it: Java's HttpURLConnection by default, and OAuth libraries that set nothing.
	isJava := bytes.HasPrefix(accept, []byte("text/html, image/gif, image/jpeg"))
	return !isJava && (x.HTTP.IsGet() || !x.Route.Standard)
}

// refusalPage loads nothing, because a proxy may show it at the host of a website.
const refusalPage = `<!doctype html>
<html lang="%[7]s" dir="%[8]s">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>%[1]s</title>
<style>body{font:1rem/1.5 system-ui,sans-serif;max-width:32rem;margin:15vh auto 0;padding:0 1.5rem}main{overflow-wrap:anywhere}small{opacity:.7}</style>
<main>
<h1>%[1]s</h1>
<p id="fault">%[2]s</p>
%[3]s<p lang="en" dir="ltr"><small>%[9]sError %[4]d (%[5]s), request %[6]s</small></p>
</main>
`

// showRefusal answers with a page in place of JSON.
func (x *Exchange) showRefusal(p api.Problem, refusal error) {
	if x.canShowHostedPage() {
		x.server.ShowRefusal(x, refusal)
		return
	}

	original := p.Description + " "
	for _, field := range p.Details {
		original += field.Field + " " + field.Message + ". "
	}

	l, status := x.language(), x.HTTP.Response.StatusCode()
	title, text := l.Explain(status)
	if l.Tag == "en" && status != fasthttp.StatusNotFound { // the API's own message says more
		text, original = original, ""
	}

	escape := html.EscapeString
	link := ""
	if x.Route.Path != VerifyPath {
		link = `<p><a id="error-restart" href="` + escape(x.PublicPath()) + `/">` + escape(l.Problem.Restart) + "</a></p>\n"
	}

	x.HTTP.Response.Header.Set(fasthttp.HeaderContentSecurityPolicy, "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	x.HTTP.SetContentType("text/html; charset=utf-8")
	x.HTTP.SetBody(fmt.Appendf(nil, refusalPage, escape(title), escape(text), link, status, p.Code, escape(p.RequestID),
		l.Tag, escape(l.Direction), escape(original)))
}

// canShowHostedPage tells whether the browser can load the files of a hosted page, and this node can read its look.
func (x *Exchange) canShowHostedPage() bool {
	isOwnHost := x.Route.Path != VerifyPath && !x.isMutual() && iam.IsHostOf(string(x.HTTP.Host()), x.server.View.Settings().Provider())
	isNodeWorking := x.HTTP.Response.StatusCode() < fasthttp.StatusInternalServerError
	return x.server.ShowRefusal != nil && x.HTTP.IsGet() && isOwnHost && isNodeWorking
}

// language returns the language in which the hosted pages would be shown.
func (x *Exchange) language() *pages.Language {
	chosen := hosted.ChosenLanguage(x.server.View.Settings(), x.Cookies())
	accepted := string(x.HTTP.Request.Header.Peek(fasthttp.HeaderAcceptLanguage))
	return cmp.Or(x.server.Login.Languages, pages.Builtin()).Choose(x.Query("ui_locales"), chosen, accepted)
}
