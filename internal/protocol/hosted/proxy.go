package hosted

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/gateway"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// Forward authentication for browsers. Keystone's cookie does not reach other hosts, so Keystone plays the application's part in an
// ordinary authorization code flow, by the answers that the proxy passes on. The website ends up with a cookie of its own.

// ProxyMode is what a proxy promises in the query of its request, which visitors cannot change. With any mode but ProxyModeUnknown,
// it overwrites X-Forwarded-Host and X-Forwarded-Uri. Without that promise, a visitor could name an open path and get another one.
type ProxyMode string

// The modes.
const (
	ProxyModeUnknown ProxyMode = ""
	ProxyModeForward ProxyMode = "forward" // it passes every refusal and redirect on to the visitor
	ProxyModeCheck   ProxyMode = "check"   // it understands only yes and no, like auth_request in nginx
	ProxyModeExplain ProxyMode = "explain" // it got a no, and passes whatever comes now on to the visitor
)

// Proxied is a request for a website behind a proxy. Except for open paths, what the proxy says about it only chooses among the
// registered sites.
type Proxied struct {
	Mode        ProxyMode
	App         *iam.Client
	Proto, Host string
	URI         string // path and query; "" if the proxy accepts only yes or no
	Method      string
	Navigates   bool // the answer takes the place of the whole page
	Cookies     map[string]string
	From        fsm.Origin

	site signin.ProxySite
}

// The cookies of such a website. Their names end with a digest of the client_id, because applications may share a host.
const (
	cookieProxySession = "keystone-app-"
	cookieProxyLogin   = "keystone-app-login-"  // the code_verifier, which binds a sign-in to this browser
	cookieProxyShared  = "keystone-app-shared-" // the website was last used in a session on a shared computer
)

// FindSite tells whether the request is for a site of the application. The error says what is wrong with the registration.
func (p *Proxied) FindSite() (found bool, err error) {
	sites := signin.ProxySites(p.App)
	for _, site := range sites {
		if !iam.IsHostOf(p.Host, site.Origin) || p.URI != "" && !site.Contains(p.path()) {
			continue
		}

		// The scheme only breaks ties: a proxy behind a load balancer may not know it.
		if !found || len(site.Prefix) > len(p.site.Prefix) || site.Prefix == p.site.Prefix && strings.HasPrefix(site.Origin, p.Proto+"://") {
			p.site, found = site, true
		}
	}

	switch {
	case len(sites) == 0 || !found && !p.Navigates:
		return false, nil
	case !found:
		return false, iam.Errorf(iam.Forbidden, "The application has no redirect URI for this host and path. Add a redirect URI that ends with %s.", signin.ProxyCallback).
			WithSent("address", p.Host+p.path())
	case access.AdmitToWebsite(p.App) != access.Admitted:
		return false, iam.Errorf(iam.Forbidden, "This application is marked as third-party, so it needs each user's consent, which a proxy can't ask for. "+
			"If the application is your own, run: keystone client update CLIENT_ID --first-party")
	}
	return true, nil
}

// IsOpen tells whether the request is for one of the application's open paths, which need no sign-in.
func (p *Proxied) IsOpen() bool {
	mayBeOpen := p.Mode != ProxyModeUnknown && p.App.Active && !strings.Contains(p.path(), signin.ProxyFolder)
	return mayBeOpen && gateway.IsOpenPath(p.App.OpenPaths, []byte(p.path()))
}

func (p *Proxied) path() string {
	path, _, _ := strings.Cut(p.URI, "?")
	return path
}

func (p *Proxied) newCookie(name, value string) Cookie {
	app := sha256.Sum256([]byte(p.App.ClientID))
	return newCookie(p.site.Origin, p.site.Prefix, name+hex.EncodeToString(app[:4]), value, 0)
}

func (p *Proxied) cookie(name string) string { return p.Cookies[p.newCookie(name, "").Name] }

// MayBeSessionCookie is false for the cookies that SessionCookie never reads.
func MayBeSessionCookie(name []byte) bool { return bytes.Contains(name, []byte(cookieProxySession)) }

// SessionCookie is the value of the site's cookie; "" if the browser has none.
func (p *Proxied) SessionCookie() string {
	if value := p.cookie(cookieProxySession); value != "" || p.URI != "" {
		return value
	}

	// The path is not known, so the request may be for the site at the root of the host, whose cookie has another name.
	for _, site := range signin.ProxySites(p.App) {
		if site.Origin == p.site.Origin && site.Prefix == "" {
			root := *p
			root.site = site
			return root.cookie(cookieProxySession)
		}
	}
	return ""
}

// Gate returns what the browser gets in place of the website, and nil if the proxy is to get a plain yes or no.
func (s *Site) Gate(ctx context.Context, p *Proxied, signedIn bool) (*Reply, error) {
	switch path := strings.TrimPrefix(p.path(), p.site.Prefix); {
	case p.Mode == ProxyModeCheck:
		return nil, nil
	case path == signin.ProxyCallback:
		return s.proxyCallback(ctx, p, signedIn)
	case path == signin.ProxyLogout:
		return redirect(s.SignIn.Issuer() + with(PathLogout, "client_id", p.App.ClientID)), nil
	case path == signin.ProxyForget:
		return s.proxyForget(p, signedIn), nil
	case signedIn || !p.Navigates:
		return nil, nil
	case p.Method != http.MethodGet: // the form is lost, and its URL may not accept a GET
		return s.proxySignIn(p, proxyState{}), nil
	}
	return s.proxySignIn(p, proxyState{target: p.URI}), nil
}

// proxyState is the state parameter of the authorization request. Anybody can forge it, so it may lead only to the same
// site.
type proxyState struct {
	tries  byte   // sign-ins that have failed in a row
	target string // path and query that the person asked for; the whole URL at a sibling site
}

const (
	maxProxyTries  = 2
	maxProxyTarget = 1500 // bytes, so that the headers of each redirect stay below 4 KiB
)

func (t proxyState) text() string {
	if len(t.target) > maxProxyTarget {
		t.target, _, _ = strings.Cut(t.target[:maxProxyTarget], "?")
	}
	return base64.RawURLEncoding.EncodeToString(append([]byte{t.tries}, t.target...))
}

func parseProxyState(text string) proxyState {
	plain, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(plain) == 0 {
		return proxyState{}
	}
	return proxyState{tries: plain[0], target: string(plain[1:])}
}

// address is where the person goes after signing in.
func (t proxyState) address(site signin.ProxySite) string {
	path, _, _ := strings.Cut(t.target, "?")
	unprintable := strings.ContainsFunc(t.target, func(c rune) bool { return c <= ' ' || c > '~' })
	if unprintable || !site.Contains(path) || strings.Contains(path, signin.ProxyFolder) {
		return site.Origin + site.Prefix + "/"
	}
	return site.Origin + t.target
}

// proxySignIn sends the browser to the authorization endpoint. All tabs of the browser share one code verifier.
func (s *Site) proxySignIn(p *Proxied, state proxyState) *Reply {
	reply := &Reply{Status: http.StatusSeeOther}
	verifier := p.cookie(cookieProxyLogin)
	if len(verifier) < minRandomCookie {
		verifier = rand.Text() + rand.Text()
		reply.Cookies = append(reply.Cookies, p.newCookie(cookieProxyLogin, verifier))
	}
	if p.SessionCookie() != "" {
		reply.Cookies = append(reply.Cookies, p.newCookie(cookieProxySession, ""))
	}

	challenge := sha256.Sum256([]byte(verifier))
	reply.Location = s.SignIn.Issuer() + with(
		PathAuthorize, "client_id", p.App.ClientID, "redirect_uri", p.site.Callback(), "response_type", "code", "scope", iam.ScopeOpenID,
		"state", state.text(), "code_challenge", base64.RawURLEncoding.EncodeToString(challenge[:]), "code_challenge_method", "S256",
	)
	return reply
}

// proxyCallback exchanges the code for the site's cookie. The sign-in starts again if the code is old or belongs to
// another browser, or if tabs have raced for the verifier. A user who is signed in does not notice that.
func (s *Site) proxyCallback(ctx context.Context, p *Proxied, signedIn bool) (*Reply, error) {
	_, query, _ := strings.Cut(p.URI, "?")
	answer, _ := url.ParseQuery(query)
	state, verifier := parseProxyState(answer.Get("state")), p.cookie(cookieProxyLogin)
	reply := p.afterCallback(state)
	switch {
	case signedIn: // another tab was quicker
		return reply, nil
	case answer.Has("error"):
		return s.callbackFailed(p, state, false), nil
	case !answer.Has("code"): // the browser comes from a sibling site
		return s.proxySignIn(p, state), nil
	}

	cookie, session, err := s.SignIn.OAuth.OpenProxySession(ctx, p.From, p.App, answer.Get("code"), p.site.Callback(), verifier)
	switch {
	case err == nil:
		reply.Cookies = append(reply.Cookies, p.newCookie(cookieProxySession, cookie))
		return reply, s.beginTurnAtWebsite(p, reply, session)
	case iam.CodeOf(err) != iam.InvalidGrant:
		return nil, err
	case state.tries < maxProxyTries:
		state.tries++
		return s.proxySignIn(p, state), nil
	}
	return s.callbackFailed(p, state, verifier == ""), nil
}

// ProxyRefusal redirects the browser to Keystone's page that explains why the website can't be opened. The page can't
// be shown at the website's address, which has neither the style sheet nor Keystone's cookie.
func (s *Site) ProxyRefusal(p *Proxied, reason iam.Code) *Reply {
	return redirect(s.SignIn.Issuer() + with(PathRefused, "client_id", p.App.ClientID, "reason", string(reason)))
}

// Refused is the page of ProxyRefusal.
func (s *Site) Refused(ctx context.Context, q *Request) (*Reply, error) {
	q.client = q.value("client_id")
	switch iam.Code(q.value("reason")) {
	case iam.InsufficientScope:
	case reasonNoCookies:
		return nil, iam.Errorf(reasonNoCookies, "The browser did not send back the website's cookie, or the website's proxy does not forward cookies.")
	default:
		return nil, iam.Errorf(iam.InvalidRequest, "The user could not be signed in to the app. An administrator can find the reason in the audit log.")
	}

	b, err := s.browser(ctx, q)
	if err != nil || b == nil {
		return redirect(with(PathLogin, fieldNext, nextApp+q.client)), err
	}

	page := pages.Denied{NotYou: with(PathLogin, fieldOther, "1", fieldNext, nextApp+q.client)}
	page.App, _ = s.SignIn.Home(q.client)
	if page.Person, err = s.person(b.UserID); err != nil {
		return nil, err
	}
	if page.Ask, err = s.requestAddress(b.UserID, q.client); err != nil {
		return nil, err
	}
	return s.show(q, new(Reply), http.StatusForbidden, page)
}
