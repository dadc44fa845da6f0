package pages

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// page turns the handler of a hosted page into an endpoint.
func (a *API) page(h hosted.Handler) engine.Endpoint {
	return engine.Raw(func(x *engine.Exchange) error {
		if a.SignIn.Issuer() == "" {
			return iam.ErrNoPublicURL
		}
		if err := x.Enter(); err != nil {
			return err
		}

		q, err := a.pageRequest(x)
		if err != nil {
			return err
		}

		ctx, cancel := x.RequestContext()
		defer cancel()

		reply, err := a.Site.Serve(ctx, h, q)
		if err != nil {
			return err
		}

		write(x, reply)
		return nil
	})
}

// requestHead builds a page's request, except for the body. If the query is malformed, it returns an error together
// with a request that has the readable parameters.
func requestHead(x *engine.Exchange) (q *hosted.Request, err error) {
	h := &x.HTTP.Request.Header
	q = &hosted.Request{
		Method:         x.Method(),
		Path:           x.Route.Path,
		Host:           string(x.HTTP.Host()),
		RawQuery:       string(x.HTTP.URI().QueryString()),
		Cookies:        x.Cookies(),
		FetchSite:      string(h.Peek("Sec-Fetch-Site")),
		FetchDest:      string(h.Peek("Sec-Fetch-Dest")),
		Origin:         string(h.Peek(fasthttp.HeaderOrigin)),
		AcceptLanguage: string(h.Peek(fasthttp.HeaderAcceptLanguage)),
		Referer:        string(h.Referer()),
		IfNoneMatch:    string(h.Peek(fasthttp.HeaderIfNoneMatch)),
		From:           x.Origin(),
		Provider:       x.Param("provider"),
	}

	q.From.Diagnosis = x.Diagnosis()
	q.ByPerson = hosted.OpenedByPerson(h.Peek)
	if strings.Contains(q.Path, "{") {
		q.Path = string(x.HTTP.Path())
	}

	q.Query, err = parameters([]byte(q.RawQuery))
	return q, err
}

// pageRequest builds a page's whole request, including its form and the hooks for rate limits.
func (a *API) pageRequest(x *engine.Exchange) (*hosted.Request, error) {
	q, err := requestHead(x)
	if err != nil {
		return nil, err
	}

	if q.Method == fasthttp.MethodPost {
		body, err := x.Body()
		if err != nil {
			return nil, err
		}

		if len(body) > 0 {
			if _, err := x.ContentType(); err != nil {
				return nil, err
			}
		}

		if q.Form, err = parameters(body); err != nil {
			return nil, err
		}
	}

	q.Peer, q.CountSignIn = x.Peer, x.CountAttempt
	q.Guess = func(username string) (func(error) error, func(iam.ID) error, error) { return a.guess(x, username) }
	q.Count = func(limit hosted.Limit) (func(error), error) {
		switch limit {
		case hosted.Messages:
			return x.AdmitForm(engine.LimitMail)
		case hosted.UserCodes:
			return x.AdmitUserCode()
		case hosted.ShortCodes:
			return x.AdmitShortCode()
		case hosted.ProviderTrips:
			return func(error) {}, x.AdmitPage()
		}
		return x.AdmitForm(engine.LimitRegister)
	}
	return q, nil
}

// parameters parses a query or a form. It allows repeated parameters, and leaves it to their reader to refuse them.
func parameters(text []byte) (url.Values, error) {
	values, err := url.ParseQuery(string(text))
	if err != nil {
		return values, hosted.ErrBrokenLink
	}
	return values, nil
}

// guess throttles attempts that don't go through login.Authenticate, in the same way as that function: only failures
// count toward an address's limit. username is "" for a passkey.
func (a *API) guess(x *engine.Exchange, username string) (settle func(error) error, proven func(iam.ID) error, err error) {
	g := x.GuessesOf(&oauth.Request{Grant: oauth.GrantPassword, Username: username})
	if err := x.MayFail(g); err != nil {
		return nil, nil, err
	}

	ctx, cancel := x.RequestContext()
	if username == "" { // a passkey needs no hash, and the page can't send it again
		ctx = wait.WithoutCaller(ctx)
	}

	leave, err := x.EnterQueue(ctx, g)
	if err != nil {
		cancel()
		return nil, nil, err
	}

	settle = func(outcome error) error {
		leave()
		cancel()
		x.CountAttempt(outcome)
		return x.CountFailure(g, outcome)
	}
	return settle, x.Proven(g), nil
}

// write copies a page's reply to the HTTP response.
func write(x *engine.Exchange, r *hosted.Reply) {
	h := &x.HTTP.Response.Header
	for _, c := range r.Cookies {
		h.Add(fasthttp.HeaderSetCookie, c.Header())
	}

	if r.ClearCookies {
		h.Set("Clear-Site-Data", `"cookies"`)
	}

	h.Set("Referrer-Policy", "same-origin") // with no-referrer, browsers would send these pages' forms without their origin
	if r.Policy != "" {
		h.Set(fasthttp.HeaderContentSecurityPolicy, r.Policy)
	}
	if r.Location != "" {
		h.Set(fasthttp.HeaderLocation, r.Location)
	}

	if r.ETag != "" {
		writeCachedCopy(x, r.ETag)
	}

	x.Reflects(r.Index)
	x.HTTP.SetStatusCode(r.Status)
	x.RedirectsTo(r.Outcome)

	if r.Page != nil {
		x.HTTP.SetContentType("text/html; charset=utf-8")
		if r.Download != "" {
			x.HTTP.SetContentType(cmp.Or(r.Type, "application/json"))
			h.Set(fasthttp.HeaderContentDisposition, `attachment; filename="`+r.Download+`"`)
		}
		x.HTTP.SetBody(r.Page)
	}
}

// writeCachedCopy describes an empty style sheet that the browser must revalidate on each page.
func writeCachedCopy(x *engine.Exchange, etag string) {
	h := &x.HTTP.Response.Header
	h.SetContentType("text/css; charset=utf-8")
	h.Set(fasthttp.HeaderETag, `"`+etag+`"`)
	h.Set(fasthttp.HeaderCacheControl, "private, no-cache")
	h.Set(fasthttp.HeaderVary, fasthttp.HeaderCookie) // after the Back button, browsers ignore no-cache
}

// refuse answers a refused request of a browser with a page that says why.
func (a *API) refuse(x *engine.Exchange, err error) {
	x.Fail(x.Diagnosis().Fail(err)) // sets the status, the headers and the log's details
	q, _ := requestHead(x)
	if body, arrived := x.ArrivedBody(); arrived { // it may say where the person came from
		q.Form, _ = parameters(body)
	}
	a.showProblem(x, q, err)
}

// ShowRefusal is for engine.Config.
func (a *API) ShowRefusal(x *engine.Exchange, err error) {
	q, _ := requestHead(x)
	q.Path = (&url.URL{Path: string(x.HTTP.Path())}).EscapedPath() // an unknown path has no route
	a.showProblem(x, q, err)
}

func (a *API) showProblem(x *engine.Exchange, q *hosted.Request, err error) {
	refusal, _ := engine.RefusalOf(err)
	status := x.HTTP.Response.StatusCode()
	x.HTTP.Response.Header.Del(fasthttp.HeaderWWWAuthenticate) // or browsers would show their own password dialog
	write(x, a.Site.Problem(q, status, refusal))
}

// pageFile serves the static files of the pages.
func (a *API) pageFile(x *engine.Exchange) error {
	f, known, err := a.Site.File(x.Param("file"))
	switch {
	case err != nil:
		return err
	case !known:
		return engine.NoSuchPath()
	}

	h := &x.HTTP.Response.Header
	h.Set(fasthttp.HeaderETag, `"`+f.Hash+`"`)
	h.Set(fasthttp.HeaderCacheControl, "no-cache")

	if x.Query("v") == f.Hash {
		h.Set(fasthttp.HeaderCacheControl, "public, max-age=31536000, immutable")
	}
	if strings.HasPrefix(f.Name, hosted.LogoPrefix) { // opened by itself, an SVG image could run scripts
		h.Set(fasthttp.HeaderContentSecurityPolicy, "default-src 'none'; style-src 'unsafe-inline'; sandbox")
	}

	x.HTTP.SetContentType(f.Type)
	if string(h.Peek(fasthttp.HeaderETag)) == string(x.HTTP.Request.Header.Peek(fasthttp.HeaderIfNoneMatch)) {
		x.HTTP.SetStatusCode(fasthttp.StatusNotModified)
		return nil
	}

	x.HTTP.Response.SetBodyRaw(f.Body)
	return nil
}
