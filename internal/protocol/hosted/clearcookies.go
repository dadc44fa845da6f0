package hosted

import (
	"context"
	"crypto/rand"
	"net/http"

	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// A sign-out on a shared computer ends with Clear-Site-Data, which signs the person out of the applications in Keystone's domain.
// Browsers also delete the cookies that come with that header, so a second request puts Keystone's own cookies back.
// For a browser that never sends that request, see lostcookies.go.

// These fields hold a signin.Clearing.
const (
	fieldCopied  = "copied"  // the browser has cached its copy, and still has its cookies
	fieldCleared = "cleared" // the browser has been asked to delete its cookies
)

// cookieWitness belongs to the whole domain. It survives in a browser that ignores Clear-Site-Data, as all do without TLS, or that
// applies the header to Keystone's host alone.
const cookieWitness = "keystone-witness"

// mustClearCookies is false for a script, which may not follow the redirect that restores the mark. It is also false if an identity
// provider has asked for the sign-out, because it may need its cookies to reach its other applications.
func (s *Site) mustClearCookies(q *Request, l signin.Logout) bool {
	byScript := q.FetchDest == "empty"
	byProvider := l.SAML != nil && !l.SAML.Provider.IsZero()
	return s.cookie(q, cookieHandover) != "" && !q.cleared && !byScript && !byProvider && s.SignIn.KnowsClearing()
}

// clearCookies first shows a page on which the browser caches its copy; see cachedcopy.go. That page leads on by itself.
func (s *Site) clearCookies(ctx context.Context, q *Request, reply *Reply, f signin.Farewell) (*Reply, error) {
	if !s.canCacheCopy(q) {
		return s.sendClearSiteData(ctx, q, reply, f)
	}

	s.changeCookie(q, cookieCopy, copyWanted, 0)
	sealed := s.SignIn.SealClearing(signin.Clearing{Logout: f.Logout, Partial: f.Partial})
	page := formPostPage(s.signOutForm(fieldCopied, sealed), "")
	if address := with(PathSignOut, fieldCopied, sealed); len(address) <= maxLocation {
		page.WithoutScript = s.SignIn.Issuer() + address
	}
	return s.showFormPost(q, reply, page)
}

// clearAfterCopy continues a sign-out after the page that clearCookies shows.
func (s *Site) clearAfterCopy(ctx context.Context, q *Request, c signin.Clearing) (*Reply, error) {
	if s.cookie(q, cookieBrowser) != "" || !s.mustClearCookies(q, c.Logout) { // a link must not sign somebody else out
		return redirect(PathLogin), nil
	}
	return s.sendClearSiteData(ctx, q, new(Reply), signin.Farewell{Logout: c.Logout, Partial: c.Partial})
}

// sendClearSiteData has the browser delete the cookies of the domain, and come back to restoreCookies.
func (s *Site) sendClearSiteData(ctx context.Context, q *Request, reply *Reply, f signin.Farewell) (*Reply, error) {
	handover, _ := s.SignIn.OpenHandover(s.cookie(q, cookieHandover))
	sealed := s.SignIn.SealClearing(signin.Clearing{
		Marked:   s.cookie(q, cookieMarked) != "",
		Ticked:   s.cookie(q, cookieTicked) != "",
		Handover: handover,
		Logout:   f.Logout,
		Partial:  f.Partial,
	})

	reply.ClearCookies = true
	reply.Cookies = append(reply.Cookies, Cookie{Name: cookieWitness, Value: "1", Domain: s.SignIn.CookieDomain()})
	if address := with(PathSignOut, fieldCleared, sealed); len(address) <= maxLocation {
		reply.Status, reply.Location = http.StatusSeeOther, address
		return reply, nil
	}
	return s.answer(ctx, q, reply, "", s.signOutForm(fieldCleared, sealed))
}

func (s *Site) signOutForm(field, sealed string) *signin.Answer {
	return &signin.Answer{
		RedirectURI: s.SignIn.Issuer() + PathSignOut,
		FormPost:    true,
		Parameters:  [][2]string{{field, sealed}},
	}
}

// restoreCookies gives the browser its mark back, and finishes the sign-out.
func (s *Site) restoreCookies(ctx context.Context, q *Request) (_ *Reply, err error) {
	c, ok := s.SignIn.OpenClearing(q.value(fieldCleared))
	if !ok || s.cookie(q, cookieBrowser) != "" { // a link must not sign somebody else out
		return redirect(PathLogin), nil
	}

	reply := new(Reply)
	if q.Cookies[cookieWitness] != "" {
		reply.Cookies = []Cookie{{Name: cookieWitness, Domain: s.SignIn.CookieDomain()}}
	} else if c.Handover.Untold, err = s.SignIn.OutsideCookieDomain(c.Handover.Untold); err != nil {
		return nil, err
	}

	if c.Marked {
		s.changeCookie(q, cookieMarked, "1", markSeconds)
	}
	if c.Ticked {
		s.changeCookie(q, cookieTicked, "1", 0)
	}

	s.changeCookie(q, cookieTurn, rand.Text(), turnSeconds)
	s.changeCookie(q, cookieHandover, s.SignIn.SealHandover(c.Handover), 0)
	q.cleared = true
	return s.finishSignOut(ctx, q, reply, signin.Farewell{Logout: c.Logout, Partial: c.Partial})
}
