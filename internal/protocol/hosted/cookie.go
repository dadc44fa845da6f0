package hosted

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Cookie is set in the browser. Without a value it is removed.
type Cookie struct {
	Name, Value string
	Path        string // "" = the whole host
	Domain      string // "" = this host alone
	Seconds     int    // how long it is kept; 0: until the browser is closed
	Secure      bool
}

// Header is the value of the header Set-Cookie.
func (c Cookie) Header() string {
	cookie := http.Cookie{ //nolint:gosec // sites without TLS cannot have Secure cookies
		Name:     c.Name,
		Value:    c.Value,
		Path:     cmp.Or(c.Path, "/"),
		MaxAge:   c.Seconds,
		Secure:   c.Secure,
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
	}
	if !strings.Contains(c.Domain, ":") { // an IPv6 address is not valid here
		cookie.Domain = c.Domain
	}
	if c.Value == "" {
		cookie.MaxAge = -1
	}
	return cookie.String()
}

// The names of cookies, without their prefix.
const (
	cookieBrowser   = "keystone"
	cookieVisit     = "keystone-visit"
	cookieLanguage  = "keystone-language"
	cookieDevice    = "keystone-device" // marks a known device, where no second factor is asked for
	cookieFarewell  = "keystone-logout"
	cookieAway      = "keystone-away"      // the login of a browser that is at a SAML identity provider
	cookieReturning = "keystone-returning" // somebody has signed in with this browser; see login.Peer
)

// newCookie returns a cookie for the site at an origin and a path. Over TLS, its name begins with __Host-, so that no
// other server of the domain can set it. A site under a path can't use that prefix, because the other applications of
// the host would then get the cookie.
func newCookie(origin, path, name, value string, seconds int) Cookie {
	c := Cookie{Name: name, Value: value, Path: path, Seconds: seconds, Secure: strings.HasPrefix(origin, "https://")}
	switch {
	case c.Secure && path == "":
		c.Name = "__Host-" + name
	case c.Secure:
		c.Name = "__Secure-" + name
	}
	return c
}

func (s *Site) ownCookie(name, value string, seconds int) Cookie {
	return newCookie(s.SignIn.Issuer(), s.Settings().BasePath(), name, value, seconds)
}

func (s *Site) cookie(q *Request, name string) string {
	return q.Cookies[s.ownCookie(name, "", 0).Name]
}

// ChosenLanguage returns the language that a browser with these cookies has chosen on a page, or "".
func ChosenLanguage(settings iam.Settings, cookies map[string]string) string {
	return cookies[newCookie(settings.Provider(), settings.BasePath(), cookieLanguage, "", 0).Name]
}

func (s *Site) set(r *Reply, name, value string, seconds int) {
	r.Cookies = append(r.Cookies, s.ownCookie(name, value, seconds))
}

// minRandomCookie is the length below which a cookie is not one of our random texts.
const minRandomCookie = 16

// visit returns the value of cookieVisit, which binds sealed requests to this browser. It sets the cookie if the
// browser has none.
func (s *Site) visit(q *Request) string {
	if len(s.cookie(q, cookieVisit)) < minRandomCookie {
		made := s.ownCookie(cookieVisit, rand.Text(), 0)
		q.Cookies[made.Name] = made.Value
		q.issued.Cookies = append(q.issued.Cookies, made)
		q.newVisit = true
	}
	return s.cookie(q, cookieVisit)
}

// refusesCookies tells whether the browser comes from the sign-in page without any cookie, although every page sets one.
func (s *Site) refusesCookies(q *Request) bool {
	s.visit(q)
	return !q.keepsCookies && !q.isPost() && strings.HasPrefix(q.Referer, s.SignIn.Issuer()+PathLogin)
}
