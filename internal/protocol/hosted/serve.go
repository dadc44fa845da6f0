package hosted

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
)

// maxLocation is the length of the longest URL to which a browser is redirected. By default, nginx answers 502 if the
// headers of a response exceed 4 KiB.
const maxLocation = 2000

// Serve answers a request with a handler. Every hosted page passes through here, so that no form with a secret stays in
// a browser's history; see outcome.go.
func (s *Site) Serve(ctx context.Context, h Handler, q *Request) (*Reply, error) {
	if reply, err := s.showOutcome(q); reply != nil || err != nil {
		return reply, err
	}

	q.noteForm()
	reply, err := s.run(ctx, h, q)
	if err != nil {
		return nil, err
	}

	if reply.shown != nil && !q.keepsCookies && len(reply.Cookies) == 0 { // the page's form will tell whether it keeps them
		s.set(reply, cookieSeen, "1", 0)
	}

	// Chromium drops the account pages from its back/forward cache when a cookie changes, but not when one is deleted.
	if slices.Contains(reply.Cookies, s.ownCookie(cookieBrowser, "", 0)) && !reply.ClearCookies {
		s.set(reply, cookieSeen, rand.Text(), 0)
	}
	return s.redirectAfterForm(q, reply)
}

// run runs a handler. If the handler redirects to a page of the sign-in with a URL that is too long, run shows that page
// directly.
func (s *Site) run(ctx context.Context, h Handler, q *Request) (*Reply, error) {
	var cookies []Cookie
	var index uint64
	for hops := 0; ; hops++ {
		reply, err := h(ctx, q)
		if err != nil {
			return nil, err
		}

		cookies, index = slices.Concat(cookies, q.issued.Cookies, reply.Cookies), max(index, reply.Index)
		reply.Cookies, reply.Index = cookies, index
		if len(reply.Location) <= maxLocation || hops == 3 {
			return reply, nil
		}
		if q.sentSecret && fitsInRedirect(reply.Location, cookies) { // the page would keep the form in the history
			return reply, nil
		}

		to, err := url.Parse(reply.Location)
		if err != nil || to.IsAbs() {
			return reply, nil
		}
		if h = s.signInPage(to.Path); h == nil {
			return reply, nil
		}

		q.follow(to, cookies)
	}
}

func (s *Site) signInPage(path string) Handler {
	return map[string]Handler{
		PathLogin:   s.SignInPage,
		PathFactor:  s.Factor,
		PathStep:    s.Step,
		PathChoose:  s.Choose,
		PathConsent: s.Consent,
	}[path]
}

// follow turns q into the request that the browser would send after a redirect.
func (q *Request) follow(to *url.URL, cookies []Cookie) {
	q.Method = http.MethodGet
	q.Path, q.RawQuery, q.Query = to.Path, to.RawQuery, to.Query()
	q.Form = nil
	q.issued = Reply{}
	q.Referer = ""
	q.adopted = false
	for _, c := range cookies {
		q.Cookies[c.Name] = c.Value
	}
}
