package engine

import (
	"bytes"
	"fmt"
	"html"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
)

// isNavigation tells whether a browser will display the response as a page.
func (x *Exchange) isNavigation() bool {
	h := &x.HTTP.Request.Header
	if mode := h.Peek("Sec-Fetch-Mode"); len(mode) > 0 { // which browsers send only over TLS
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
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>%[1]s</title>
<style>body{font:1rem/1.5 system-ui,sans-serif;max-width:32rem;margin:15vh auto 0;padding:0 1.5rem}main{overflow-wrap:anywhere}small{opacity:.7}</style>
<main>
<h1>%[1]s</h1>
<p id="fault">%[2]s</p>
%[3]s<p><small>Error %[4]d (%[5]s), request %[6]s</small></p>
</main>
`

// showRefusal answers with a page in place of JSON.
func (x *Exchange) showRefusal(p api.Problem) {
	status, link := x.HTTP.Response.StatusCode(), ""
	if x.Route.Path != VerifyPath {
		link = `<p><a id="error-restart" href="` + html.EscapeString(x.PublicPath()) + `/">Go to the start page</a></p>` + "\n"
	}
	text := p.Description
	for _, field := range p.Details {
		text += " " + field.Field + " " + field.Message + "."
	}
	x.HTTP.Response.Header.Set(fasthttp.HeaderContentSecurityPolicy, "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
	x.HTTP.SetContentType("text/html; charset=utf-8")
	x.HTTP.SetBody(fmt.Appendf(nil, refusalPage, refusalTitle(status), html.EscapeString(text), link, status, p.Code, html.EscapeString(p.RequestID)))
}

func refusalTitle(status int) string {
	switch {
	case status == fasthttp.StatusNotFound:
		return "Page not found"
	case status == fasthttp.StatusUnauthorized, status == fasthttp.StatusForbidden:
		return "You can't open this page"
	case status == fasthttp.StatusTooManyRequests:
		return "Too many requests"
	case status >= fasthttp.StatusInternalServerError:
		return "Please try again"
	}
	return "This request can't be answered"
}
