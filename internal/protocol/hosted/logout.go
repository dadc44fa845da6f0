package hosted

import (
	"cmp"
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// EndSession is the logout endpoint for applications (OpenID Connect RP-Initiated Logout 1.0 §2).
func (s *Site) EndSession(ctx context.Context, q *Request) (*Reply, error) {
	if reply := s.redirectForCookies(q, q.parameters()); reply != nil {
		return reply, nil
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	l, b, err := s.SignIn.BeginLogout(ctx, q.Query, b)
	if err != nil {
		return nil, err
	}

	if uri := q.Query.Get("post_logout_redirect_uri"); uri != "" && l.RedirectURI == "" { // the person is signed out all the same
		q.From.Diagnosis.At(l.ClientID)
		problem := "The return address in the logout request is not registered for the application."
		if l.ClientID == "" {
			problem = "The logout request has a return address, but no usable client_id or id_token_hint to identify the application."
		}
		_ = q.From.Diagnosis.Fail(iam.Errorf(iam.InvalidRequest, "%s", problem).WithSent("post_logout_redirect_uri", uri))
	}
	return s.endSession(ctx, q, l, b)
}

// endSession signs the person out, or asks first if the application could not say who is meant.
func (s *Site) endSession(ctx context.Context, q *Request, l signin.Logout, b *iam.Browser) (*Reply, error) {
	if b == nil || l.Confirmed {
		return s.signOut(ctx, q, l, b)
	}
	return redirect(with(PathSignOut, fieldRequest, s.SignIn.SealLogout(l, s.visit(q)))), nil
}

// SignOutPage asks whether to sign out.
func (s *Site) SignOutPage(ctx context.Context, q *Request) (*Reply, error) {
	if q.value(fieldCleared) != "" {
		return s.restoreCookies(ctx, q)
	}
	if c, ok := s.SignIn.OpenClearing(cmp.Or(q.value(fieldCopied), q.value(fieldEmptied))); ok {
		return s.continueAfterCopy(ctx, q, c)
	}

	l, _ := s.SignIn.OpenLogout(q.value(fieldRequest), s.cookie(q, cookieVisit)) // without it, the person can still sign out
	b, err := s.browser(ctx, q)
	switch {
	case err != nil:
		return nil, err
	case b == nil || q.isPost() && q.Form.Get(pages.Answer) != pages.Cancel:
		return s.signOut(ctx, q, l, b)
	case q.isPost():
		_, home := s.SignIn.Home(l.ClientID)
		return redirect(cmp.Or(home, PathAccount)), nil
	}

	person, err := s.person(b.UserID)
	if err != nil {
		return nil, err
	}
	return s.show(q, new(Reply), http.StatusOK, pages.SignOut{Form: q.form(PathSignOut), App: l.Client, Person: person})
}

// signOut ends the browser session, if there is one, and goes back to the application that asked for it.
func (s *Site) signOut(ctx context.Context, q *Request, l signin.Logout, b *iam.Browser) (*Reply, error) {
	reply, f := new(Reply), signin.Farewell{Logout: l}
	var err error
	if b != nil {
		if f, err = s.SignIn.Farewell(ctx, l, *b); err != nil {
			return nil, err
		}
	}

	if reply.Index, err = s.endBrowserSession(ctx, q, l, b); err != nil {
		return nil, err
	}
	return s.finishSignOut(ctx, q, reply, f)
}

// finishSignOut leads the browser on after its session has ended.
func (s *Site) finishSignOut(ctx context.Context, q *Request, reply *Reply, f signin.Farewell) (*Reply, error) {
	switch {
	case len(f.Left) > 0 || f.Provider != nil || f.Logout.SAML != nil:
		s.set(reply, cookieBrowser, "", 0)
		return s.sayFarewell(ctx, q, reply, f)
	case s.mustClearCookies(q, f.Logout):
		s.set(reply, cookieBrowser, "", 0)
		return s.clearCookies(ctx, q, reply, f)
	}
	return s.leave(q, reply, f.Logout)
}

// leave sends somebody who has signed out back to the application that asked for it, if it did.
func (s *Site) leave(q *Request, reply *Reply, l signin.Logout) (*Reply, error) {
	if l.RedirectURI != "" {
		s.set(reply, cookieBrowser, "", 0)
		reply.Status, reply.Location = http.StatusSeeOther, l.RedirectURI
		return reply, nil
	}
	q.client = l.ClientID
	return s.signedOut(q, reply)
}

// signedOut removes the session cookie and shows the "signed out" page. A shared computer gets the sign-in page
// instead.
func (s *Site) signedOut(q *Request, reply *Reply) (*Reply, error) {
	s.set(reply, cookieBrowser, "", 0)
	if s.isShared(q) || q.cleared {
		reply.Status, reply.Location = http.StatusSeeOther, s.signInForNextPerson(q)
		return reply, nil
	}
	page := pages.SignedOut{SignIn: PathLogin}
	page.App, page.Return = s.SignIn.Home(q.client)
	return s.show(q, reply, http.StatusOK, page)
}
