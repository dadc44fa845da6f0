package hosted

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// A sign-in leads back to where it began in one of three ways, best first: by the application's request in
// fieldRequest, by an address in fieldNext, or by cookieWayBack. The cookie keeps those parameters while the user is on
// a page that carries neither.

const (
	// fieldNext is where somebody goes after signing in without a request: a path of the console or the account, or nextApp.
	fieldNext = "next"
	// nextApp and a client_id stand for the address at which people open that application, which then begins a new sign-in.
	nextApp = "app:"

	cookieWayBack = "keystone-back"
	maxWayBack    = 1200 // bytes: the cookie comes with every request
)

// openRequest opens the sealed authorization request that a page was shown for. A request that is old, or whose cookie
// is gone, is restarted. hasRequest is false if the user signs in to Keystone's own pages, or if only the request's
// application is still known. In that last case, r names the application.
func (s *Site) openRequest(q *Request) (r signin.Request, hasRequest bool, err error) {
	if sealed := q.value(fieldRequest); sealed != "" {
		if r, hasRequest = s.reopen(q, sealed); !hasRequest {
			if _, home := s.SignIn.Home(signin.ClientOf(sealed)); home == "" {
				return r, false, errTooLate()
			}
			q.replace(fieldRequest, "")
			q.replace(fieldNext, nextApp+signin.ClientOf(sealed))
		}
	}

	if client, home := s.nextApplication(q); !hasRequest && home != "" {
		r.Grant.Client = client
	}

	if r.Grant.Client != "" {
		q.locales, q.client = r.Locales, r.Grant.Client
		s.mailInPageLanguage(q)
		q.From.Diagnosis.At(r.Grant.Client)
	}
	return r, hasRequest, nil
}

func (s *Site) reopen(q *Request, sealed string) (signin.Request, bool) {
	if r, ok := s.SignIn.Open(sealed, s.cookie(q, cookieVisit)); ok {
		return r, true
	}

	r, sameBrowser, ok := s.SignIn.Restart(sealed, s.cookie(q, cookieVisit))
	if ok {
		q.adopted = !sameBrowser
		q.replace(fieldRequest, s.SignIn.Seal(r, s.visit(q)))
	}
	return r, ok
}

func errTooLate() error {
	return iam.Errorf(reasonTooLate, "The page was open for too long, or the sign-in was started in another browser. Go back to the application and start again.")
}

// replace sets a parameter for the rest of this request, including the links and forms of its page.
func (q *Request) replace(name, value string) {
	q.Form.Del(name)
	q.Query.Set(name, value)
}

// onward is the address of another page of the same sign-in, with more parameters.
func (q *Request) onward(path string, more ...string) string {
	return with(path, append(more, fieldRequest, q.value(fieldRequest), fieldNext, q.value(fieldNext))...)
}

// detour is onward for somebody who stays the same person. If they have said that they are not the one who is signed
// in, the way back must not lead into that session.
func (q *Request) detour(path string, more ...string) string {
	return q.onward(path, append(more, fieldOther, q.value(fieldOther))...)
}

// nextApplication returns the application that fieldNext names, with its address; "" if it names none.
func (s *Site) nextApplication(q *Request) (clientID, home string) {
	clientID, named := strings.CutPrefix(q.value(fieldNext), nextApp)
	if !named {
		return "", ""
	}
	_, home = s.SignIn.Home(clientID)
	return clientID, home
}

// next is where somebody goes who has signed in without a request.
func (s *Site) next(q *Request) string {
	if _, home := s.nextApplication(q); home != "" {
		return home
	}
	u, err := url.Parse(q.value(fieldNext))
	if err != nil || u.IsAbs() || u.Host != "" || !followsSignIn(u.Path) {
		return PathAccount
	}
	if u.Fragment != "" {
		return u.RequestURI() + "#" + u.EscapedFragment()
	}
	return u.RequestURI()
}

func followsSignIn(path string) bool {
	return strings.HasPrefix(path+"/", PathConsole+"/") || strings.HasPrefix(path+"/", PathAccount+"/") || path == PathVerify
}

// rememberWayBack is for somebody who leaves the sign-in for a detour: their mailbox, an identity provider or their account.
func (s *Site) rememberWayBack(q *Request) {
	_, way, _ := strings.Cut(q.onward(""), "?")
	if len(way) > maxWayBack {
		way = url.Values{fieldNext: {nextApp + q.client}}.Encode()
	}
	if way != "" {
		s.set(&q.issued, cookieWayBack, way, int(iam.VerifyLifetime.Seconds()))
	}
}

// wayBack returns the sign-in page of the detour on which the browser is, and the client_id that it is for. Both are "" without one.
func (s *Site) wayBack(q *Request) (address, clientID string) {
	values, _ := url.ParseQuery(s.cookie(q, cookieWayBack))
	was := Request{Query: values}
	if address = was.onward(PathLogin); address == PathLogin {
		return "", ""
	}
	if clientID = signin.ClientOf(was.value(fieldRequest)); clientID == "" {
		clientID, _ = s.nextApplication(&was)
	}
	return address, clientID
}

// forgetWayBack ends the detour once the user has arrived at its application. A clientID of "" stands for Keystone's
// own pages.
func (s *Site) forgetWayBack(q *Request, clientID string) {
	if address, wanted := s.wayBack(q); address != "" && wanted == clientID {
		s.set(&q.issued, cookieWayBack, "", 0)
	}
}

// offerWayBack adds a link to the account pages that leads back to the application that the user came from.
func (s *Site) offerWayBack(q *Request, f *pages.Frame) {
	address, clientID := s.wayBack(q)
	if name, _ := s.SignIn.Home(clientID); name != "" && f.Navigation != nil {
		f.App, f.Return = name, address
	}
}

// signInAfterMail returns where a user continues after following a link from an email. Somebody else may be signed in,
// so the page asks for the password unless the session is known to be this user's.
func (s *Site) signInAfterMail(q *Request, ticket iam.EmailToken) string {
	address := s.signInForTicket(q, ticket)
	if q.user.IsZero() || q.user != ticket.User {
		return withParameter(address, fieldOther, "1")
	}
	return address
}

// signInForTicket returns the sign-in page for the application of an email. Only the browser in which the sign-in began
// has the application's cookies, so any other browser opens the application anew.
func (s *Site) signInForTicket(q *Request, ticket iam.EmailToken) string {
	if address, clientID := s.wayBack(q); address != "" && (ticket.Client == "" || ticket.Client == clientID) {
		return address
	}
	if _, home := s.SignIn.Home(ticket.Client); home != "" {
		return with(PathLogin, fieldNext, nextApp+ticket.Client)
	}
	return PathLogin
}

// restart returns the address at which the user can try again, for the link on an error page.
func (s *Site) restart(q *Request, status int) string {
	isTemporary := status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
	sealed := q.value(fieldRequest)
	switch {
	case isTemporary && !q.isPost() && q.RawQuery != "":
		return q.Path + "?" + q.RawQuery
	case isTemporary && !q.isPost():
		return q.Path
	case isTemporary && strings.HasPrefix(q.Referer, s.SignIn.Issuer()+"/"):
		return q.Referer
	case signin.IsForDevice(sealed):
		return PathDevice
	}

	for _, clientID := range []string{signin.ClientOf(sealed), q.value("client_id"), q.From.Diagnosis.Application()} {
		if _, home := s.SignIn.Home(clientID); home != "" {
			return home
		}
	}

	if address, _ := s.wayBack(q); address != "" && q.Path != PathLogin { // which may be the very page that fails
		return address
	}
	return PathLogin
}
