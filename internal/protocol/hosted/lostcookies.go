package hosted

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The Back button or a lost connection can interrupt a sign-out between clearCookies and restoreCookies. The shared
// computer then looks like a new browser. So two copies say that it is shared, and the next page restores the cookie from
// either. pages.js keeps one in local storage, and the other is in the HTTP cache; see cachedcopy.go. Neither is enough
// alone: scripts can be turned off, and Chromium caches nothing from a site whose certificate it doesn't trust.

// restoredTick is the value of a cookieTicked that comes from a copy.
const restoredTick = "restored"

const (
	fieldLooked  = "looked"  // the form comes from the page that showPageBeforeProvider shows
	fieldExpired = "expired" // the sign-in page follows a form that has outlived its cookies
)

// isPageOverTLS tells whether a browser that may obey Clear-Site-Data asks for a whole page. Other programs send no
// Sec-Fetch-Dest. Nor do browsers without TLS, which also ignore Clear-Site-Data.
func (q *Request) isPageOverTLS() bool { return q.FetchDest == "document" }

// mayHaveLostCookies tells whether no cookie says what kind of computer this is.
func (s *Site) mayHaveLostCookies(q *Request) bool {
	return !s.isShared(q) && s.showsNoEarlierSignIn(q)
}

// showsNoEarlierSignIn tells whether the browser lacks both cookies of which noteSignedIn always leaves one.
func (s *Site) showsNoEarlierSignIn(q *Request) bool {
	return s.cookie(q, cookieTurn) == "" && s.cookie(q, cookieReturning) == ""
}

// cookieForScript returns a cookie in the form that document.cookie accepts.
func (s *Site) cookieForScript(name, value string, seconds int) string {
	header := s.ownCookie(name, value, seconds).Header()
	return strings.Replace(header, "; HttpOnly", "", 1)
}

// markForScript returns the administrator's mark, of which pages.js keeps a copy.
func (s *Site) markForScript() string {
	return s.cookieForScript(cookieMarked, "1", markSeconds)
}

// restoreLostCookies makes a computer shared again, if its cached copy says so, or the form of a tab that was already open.
func (s *Site) restoreLostCookies(q *Request) {
	lost := s.lostCopy(q, s.cookie(q, cookieCopy))
	pageWasShared := q.Form.Get(fieldTurn) != "" && s.showsNoEarlierSignIn(q)

	switch {
	case lost == copyMarked:
		s.changeCookie(q, cookieMarked, "1", markSeconds)
	case lost == copyTicked, pageWasShared:
		s.changeCookie(q, cookieTicked, restoredTick, 0)
		q.Form.Del(fieldSharedAsked) // the page didn't know yet, so its clear box is nobody's choice
	}
	s.beginTurnAfterLoss(q)
}

// beginTurnAfterLoss gives a new turn to a browser whose mark or checkbox has been restored.
func (s *Site) beginTurnAfterLoss(q *Request) {
	restored := s.cookie(q, cookieMarked) != "" || s.cookie(q, cookieTicked) == restoredTick
	if !restored || !s.showsNoEarlierSignIn(q) {
		return
	}

	s.changeCookie(q, cookieTurn, rand.Text(), turnSeconds)

	pageIsNewerThanLoss := q.Form.Get(fieldVisit) != "" && q.Form.Get(fieldVisit) == s.visitDigest(q)
	if pageIsNewerThanLoss { // so the form is no replay
		q.Form.Set(fieldTurn, s.cookie(q, cookieTurn))
	}
}

// hasOutlivedCookies tells whether the browser has lost its cookies since it showed a form without a turn. isReplayed
// can't recognize such a form.
func (s *Site) hasOutlivedCookies(q *Request) bool {
	cameWithoutVisit := q.newVisit || s.cookie(q, cookieVisit) == ""
	return q.Form.Has(fieldVisit) && cameWithoutVisit && s.showsNoEarlierSignIn(q)
}

// visitDigest identifies cookieVisit without revealing it. It is "" if the browser has none.
func (s *Site) visitDigest(q *Request) string {
	visit := s.cookie(q, cookieVisit)
	if visit == "" {
		return ""
	}

	digest := sha256.Sum256([]byte(fieldVisit + " " + visit))
	return hex.EncodeToString(digest[:8])
}

// cookiesToRestore returns what a page needs to keep this browser shared.
func (s *Site) cookiesToRestore(q *Request) pages.SharedCookies {
	cookies := pages.SharedCookies{
		Tick:       s.cookieForScript(cookieTicked, restoredTick, 0),
		MayBeLost:  s.mayHaveLostCookies(q),
		CachedCopy: s.cachedCopyToLoad(q),
	}
	if s.cookie(q, cookieMarked) != "" {
		cookies.Mark = s.markForScript()
	}
	return cookies
}

// needsPageBeforeProvider tells whether a page has to read the copies before a link leads to an identity provider. Otherwise the
// provider might sign the next person in as the last one.
func (s *Site) needsPageBeforeProvider(q *Request) bool {
	return q.isPageOverTLS() && s.mayHaveLostCookies(q)
}

// buttonNeedsPage is needsPageBeforeProvider for a provider's button, whose page may be older than the loss. Each
// sign-in page sets cookieVisit.
func (s *Site) buttonNeedsPage(q *Request) bool {
	return s.needsPageBeforeProvider(q) && s.cookie(q, cookieVisit) == "" && !q.Form.Has(fieldLooked)
}

// showPageBeforeProvider shows a page that submits the provider's form by itself.
func (s *Site) showPageBeforeProvider(q *Request, p iam.Provider, fields url.Values) (*Reply, error) {
	form := &signin.Answer{
		RedirectURI: signin.ProviderPath(p.Name),
		Parameters:  [][2]string{{fieldLooked, "1"}},
	}
	for name := range fields {
		form.Parameters = append(form.Parameters, [2]string{name, fields.Get(name)})
	}
	return s.showFormPost(q, new(Reply), formPostPage(form, p.Title))
}
