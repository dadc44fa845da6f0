package hosted

import (
	"context"
	"crypto/rand"
	"net/http"
	"strings"
)

// Clear-Site-Data leaves the HTTP cache alone. So just before a sign-out deletes the cookies, the browser caches an empty
// style sheet whose ETag says that the computer is shared. The next page has the browser revalidate that sheet, and so
// Keystone gets the ETag back. Unlike the copy that pages.js keeps, this one needs no script.

// PathCachedCopy is the address of that style sheet.
const PathCachedCopy = "/login/computer"

// cookieCopy says what the cached style sheet holds. Without it, Keystone has yet to look.
const cookieCopy = "keystone-copy"

// The values of cookieCopy. All but copyWanted are also values of the ETag.
const (
	copyEmpty  = "empty"  // there is nothing to restore
	copyWanted = "wanted" // a sign-out is about to delete the cookies
	copyMarked = "marked" // the administrator's mark is to be restored
	copyTicked = "ticked" // the checkbox is to be restored
)

// CachedCopy serves the style sheet. It leaves the restoring to restoreLostCookies, because pages.js only shows a page
// again if it has restored a cookie itself.
func (s *Site) CachedCopy(_ context.Context, q *Request) (*Reply, error) {
	if q.RawQuery != "" {
		return redirect(PathCachedCopy), nil
	}

	reply := &Reply{Status: http.StatusOK}
	if s.cookie(q, cookieCopy) == copyWanted {
		reply.ETag = copyTicked
		if s.cookie(q, cookieMarked) != "" {
			reply.ETag = copyMarked
		}
		return reply, nil
	}

	reply.ETag = s.lostCopy(q, q.IfNoneMatch)
	seconds := 0
	if s.isShared(q) { // after a restart, the browser may get to a sign-out without seeing a page
		seconds = markSeconds
	}

	s.set(reply, cookieCopy, reply.ETag, seconds)
	return reply, nil
}

// lostCopy returns what a copy holds and the browser's cookies lack. Proxies add prefixes and suffixes to an ETag.
func (s *Site) lostCopy(q *Request, held string) string {
	switch {
	case strings.Contains(held, copyMarked) && s.cookie(q, cookieMarked) == "":
		return copyMarked
	case strings.Contains(held, copyTicked) && s.showsNoEarlierSignIn(q):
		return copyTicked
	}
	return copyEmpty
}

// cachedCopyToLoad returns the address of the style sheet, or "" if the page needs none. After the Back button,
// Chromium reuses a style sheet from its memory whatever the headers say, unless the page gets there by a new address.
func (s *Site) cachedCopyToLoad(q *Request) string {
	switch {
	case !q.isPageOverTLS(), s.cookie(q, cookieCopy) == copyEmpty:
		return ""
	case s.showsNoEarlierSignIn(q):
		return with(PathCachedCopy, "page", rand.Text())
	}
	return PathCachedCopy
}

// canCacheCopy tells whether a page can come before Clear-Site-Data. It is false for a frame, and for a program that has
// never loaded the style sheet.
func (s *Site) canCacheCopy(q *Request) bool {
	return q.isPageOverTLS() && s.cookie(q, cookieCopy) != ""
}
