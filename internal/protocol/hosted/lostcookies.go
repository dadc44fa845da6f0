package hosted

import (
	"context"
	"crypto/rand"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The Back button or a lost connection can interrupt a sign-out between clearCookies and restoreCookies. The shared
// computer then looks like a new browser. So pages.js notes in local storage that it is shared, and the next page sets
// the cookie again.

// restoredTick is the value of a cookieTicked that pages.js has set.
const restoredTick = "restored"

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

// beginTurnAfterLoss gives a new turn to a browser in which pages.js has restored the mark or the checkbox.
func (s *Site) beginTurnAfterLoss(q *Request) {
	restored := s.cookie(q, cookieMarked) != "" || s.cookie(q, cookieTicked) == restoredTick
	if restored && s.showsNoEarlierSignIn(q) {
		s.changeCookie(q, cookieTurn, rand.Text(), turnSeconds)
	}
}

// cookiesToRestore returns what pages.js needs to keep this browser shared.
func (s *Site) cookiesToRestore(q *Request) pages.SharedCookies {
	cookies := pages.SharedCookies{
		Tick:      s.cookieForScript(cookieTicked, restoredTick, 0),
		MayBeLost: s.mayHaveLostCookies(q),
	}
	if s.cookie(q, cookieMarked) != "" {
		cookies.Mark = s.markForScript()
	}
	return cookies
}

// needsPageBeforeProvider tells whether pages.js has to run before a link leads to an identity provider. Otherwise the
// provider might sign the next person in as the last one. Programs that are not browsers send no Sec-Fetch-Dest. Nor
// do browsers without TLS, which also ignore Clear-Site-Data.
func (s *Site) needsPageBeforeProvider(q *Request) bool {
	return q.FetchDest == "document" && s.mayHaveLostCookies(q)
}

// showPageBeforeProvider shows a page that submits the provider's form by itself.
func (s *Site) showPageBeforeProvider(
	ctx context.Context, q *Request, p iam.Provider, fields [][2]string,
) (*Reply, error) {
	form := &signin.Answer{
		RedirectURI: signin.ProviderPath(p.Name),
		FormPost:    true,
		Parameters:  fields,
	}
	return s.answer(ctx, q, new(Reply), p.Title, form)
}
