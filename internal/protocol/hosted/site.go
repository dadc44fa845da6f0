package hosted

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/web/pages"
)

// Site serves the pages. Its fields are set once, before the first call.
type Site struct {
	State     *state.State
	SignIn    *signin.Service
	Login     *login.Service
	Accounts  *accounts.Service
	Resources *resource.Service
	Authority *authority.Service
	Settings  func() iam.Settings
	Languages *pages.Languages
	Now       func() iam.Time
	Log       *slog.Logger
	// NeedsAttention tells whether the cluster has a serious finding. It may be nil.
	NeedsAttention func() bool

	faults faults
}

// Request is what a browser sent.
type Request struct {
	Method   string
	Path     string
	Host     string     // as the browser calls this server
	Query    url.Values // of the address
	RawQuery string     // the query as it was sent
	Form     url.Values // of the body
	Cookies  map[string]string
	// FetchSite and Origin are the headers by which browsers say where a request comes from.
	FetchSite, Origin string
	FetchDest         string // "document" for a whole page; "" from an old browser or another program
	AcceptLanguage    string
	Referer           string
	IfNoneMatch       string
	issued            Reply      // holds cookies that are added to whichever reply is sent
	newVisit          bool       // the browser came without cookieVisit
	adopted           bool       // the sealed request is another visit's, so the form proves no choice of this user
	locales           string     // the languages that the application asks for
	client            string     // the application's client_id
	Provider          string     // the name of the identity provider in the path
	user              iam.ID     // who is signed in, once that is known
	From              fsm.Origin // who asks, for the log of changes

	ByPerson      bool         // see OpenedByPerson
	sharedSession *iam.Browser // the session on a shared computer, once that is known
	localPasskey  bool         // a passkey was refused because it is stored on a shared computer
	cleared       bool         // the browser comes back from clearCookies

	sentForm     bool     // a browser has posted one of Keystone's own forms; see noteForm
	sentSecret   bool     // that form has a password or a code, or creates one
	keepsCookies bool     // the request came with a cookie of Keystone
	outcome      *outcome // of the form that has led here, or nil

	// Peer describes the caller to login.Authenticate, and CountSignIn counts its outcome in the metrics.
	Peer        func() *login.Peer
	CountSignIn func(error)
	// Guess counts a passkey, or a password that a signed-in user confirms, under the limits for wrong passwords. Call
	// settle with the outcome, and proven once the password turns out to be right.
	Guess func(username string) (settle func(error) error, proven func(iam.ID) error, err error)
	// Count counts the request under a limit of the API. settle is to be called with the outcome.
	Count func(Limit) (settle func(error), err error)
}

// Limit is one of the API's rate limits.
type Limit int

// The limits that forms count under.
const (
	NewAccounts   Limit = iota // registrations
	Messages                   // requests that end in a message to somebody
	UserCodes                  // wrong codes of devices
	ShortCodes                 // wrong codes of invitations
	ProviderTrips              // departures to an identity provider, which count like the pages that lead there
)

// Reply is what the browser gets.
type Reply struct {
	Status   int
	Location string // the target of a redirect
	Cookies  []Cookie
	Page     []byte
	Download string // the file name under which browsers save Page, or "" to show it
	Type     string // the content type of a download; "" means JSON
	Policy   string // Content-Security-Policy
	ETag     string // without quotation marks; see CachedCopy
	Index    uint64 // the log index of the last change that the reply reflects, or 0

	ClearCache   bool // the browser is to drop the cached pages of the website behind a proxy
	ClearCookies bool // the browser is to drop all cookies of Keystone's domain

	Outcome int        // the status of the page to which a form is redirected, or 0
	shown   pages.Page // what Page shows
}

// policy is the Content-Security-Policy, which lets pages load only Keystone's own files. It has no form-action,
// because Chromium would apply that to the whole chain of redirects after a form, which leads back to the application.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; font-src 'self'; base-uri 'none'; frame-ancestors 'none'"

// The paths of the pages.
const (
	PathAuthorize = "/oauth2/authorize"
	PathLogout    = "/oauth2/logout"
	PathLogin     = "/login"
	PathFactor    = "/login/factor"
	PathStep      = "/login/step"
	PathChoose    = "/login/account"
	PathRefused   = "/login/refused"
	PathConsent   = "/consent"
	PathDevice    = "/device"
	PathSignOut   = "/logout"
	PathAccount   = "/account"
	PathApp       = "/account/authenticator-app"
	PathPassword  = "/account/password"
	PathProfile   = "/account/profile"
	PathActivity  = "/account/activity"
	PathData      = "/account/data"
	PathCodes     = "/account/codes"
	PathRegister  = "/register"
	PathForgot    = "/forgot-password"
	PathReset     = accounts.ResetPath
	PathVerify    = accounts.VerifyPath
	PathSetup     = accounts.SetupPath

	PathApplications = "/account/applications"
)

// fieldRequest is the parameter in which a sealed authorization or logout request travels.
const fieldRequest = "r"

// fieldOther says that a different user wants to sign in.
const fieldOther = "other"

// fieldAgain says that the signed-in user wants to authenticate again.
const fieldAgain = "again"

// browser returns the browser's session, or nil if nobody is signed in.
func (s *Site) browser(ctx context.Context, q *Request) (*iam.Browser, error) {
	b, err := s.SignIn.Browser(ctx, s.cookie(q, cookieBrowser))
	if b != nil {
		q.From.Diagnosis.About(b.UserID)
		q.user = b.UserID
	}

	if b != nil && b.Shared {
		q.sharedSession = b
		if q.ByPerson {
			s.SignIn.NoteActivity(ctx, *b)
		}
	}
	return b, err
}

func redirect(to string) *Reply { return &Reply{Status: http.StatusSeeOther, Location: to} }

// with adds a query to a path. The parameters alternate between names and values. Empty values are left out.
func with(path string, parameters ...string) string {
	values := url.Values{}
	for pair := range slices.Chunk(parameters, 2) {
		if name, value := pair[0], pair[1]; value != "" {
			values.Set(name, value)
		}
	}

	if len(values) == 0 {
		return path
	}
	return path + "?" + values.Encode()
}

// show renders a page into the reply r, which keeps its cookies.
func (s *Site) show(q *Request, r *Reply, status int, p pages.Page) (*Reply, error) {
	status, p, err := s.applyOutcome(q, r, status, p)
	if err != nil {
		return nil, err
	}

	language := s.language(q, r)
	frame := pages.Frame{
		Language:   language,
		Languages:  s.Languages,
		Switch:     q.languageForm(),
		Navigation: navigationFor(p),
		Base:       s.Settings().BasePath(),
	}
	if !q.user.IsZero() {
		frame.User = q.user.String()
		frame.Resumed = q.Query.Has(fieldResumed)
	}
	if isShownOnce(p) {
		frame.Languages = nil
	}

	q.frameHistory(p, &frame)
	s.offerWayBack(q, &frame)
	if err := s.offerGroups(q.user, frame.Navigation); err != nil {
		return nil, err
	}

	s.warnOfDeadline(p, &frame)
	if err := s.brand(q, &frame); err != nil {
		return nil, err
	}
	if r.Policy == "" {
		r.Policy = policy
	}
	if err := s.frameSharing(q, r, p, &frame); err != nil {
		return nil, err
	}

	var b bytes.Buffer
	if err := pages.Write(&b, frame, p); err != nil {
		return nil, err
	}

	r.Status, r.Page = status, b.Bytes()
	r.shown = p
	return r, nil
}

// languageForm returns the form that opens the same page, at the same step, in another language.
func (q *Request) languageForm() pages.Form {
	form := q.form(q.Path)
	steps := []string{fieldPassed, fieldRemember, fieldRecovery, fieldBy, fieldSent, fieldAgain}
	for _, name := range append(steps, FieldUserCode, fieldPage, fieldAfter) {
		if value := q.value(name); value != "" {
			form.Hidden = append(form.Hidden, pages.Field{Name: name, Value: value})
		}
	}
	return form
}

// language returns the language that the user chose on a page, or else the one that the application or the browser asks
// for.
func (s *Site) language(q *Request, r *Reply) *pages.Language {
	chosen := q.Query.Get("ui_locales")
	language := s.Languages.Choose(s.languageWishes(q)...)
	if s.Languages.Locale(chosen) != "" { // a fallback in the cookie would later pass for the person's choice
		const year = 365 * 24 * 3600
		s.set(r, cookieLanguage, language.Tag, year)
	}
	return language
}

func (s *Site) languageWishes(q *Request) []string {
	return []string{q.Query.Get("ui_locales"), s.cookie(q, cookieLanguage), q.locales, q.AcceptLanguage}
}

// locale returns the locale for the profile of a user who sets up an account. Applications read it too, so it is "" if
// the page uses a fallback language.
func (s *Site) locale(q *Request) string { return s.Languages.Locale(s.languageWishes(q)...) }

// value is a parameter of the form, or else of the address.
func (q *Request) value(name string) string {
	if values := q.Form[name]; len(values) > 0 {
		return values[0]
	}
	return q.Query.Get(name)
}

func (q *Request) isPost() bool { return q.Method == http.MethodPost }

// Handler serves a page.
type Handler func(context.Context, *Request) (*Reply, error)

// Own protects a page that only Keystone's own pages lead to. It redirects the browser to the public host name, to
// which the cookies belong, and refuses forms from other sites, and forms that were shown to another user.
func (s *Site) Own(h Handler) Handler {
	return func(ctx context.Context, q *Request) (*Reply, error) {
		if err := s.checkOrigin(q); err != nil {
			return nil, err
		}
		if err := s.checkShownTo(ctx, q); err != nil {
			return nil, err
		}

		s.mailInPageLanguage(q)
		if !q.isPost() {
			if reply := s.redirectForCookies(q, q.Query); reply != nil {
				return reply, nil
			}
		}

		s.restoreLostCookies(q)
		s.readSharedChoice(q)
		s.refuseLocalPasskey(q)
		return h(ctx, q)
	}
}

// SignedIn is Own for a page of somebody who is signed in. Everybody else is sent to the sign-in page.
func (s *Site) SignedIn(h func(context.Context, *Request, *iam.Browser) (*Reply, error)) Handler {
	return s.Own(func(ctx context.Context, q *Request) (*Reply, error) {
		b, err := s.browser(ctx, q)
		if err != nil {
			return nil, err
		}
		if b == nil {
			return redirect(with(PathLogin, fieldNext, (&url.URL{Path: q.Path, RawQuery: q.RawQuery}).RequestURI())), nil
		}

		if !q.isPost() { // people look here for what they did a moment ago, perhaps on another node
			if _, err := s.State.AwaitLatest(ctx); err != nil {
				return nil, err
			}
		}

		reply, err := h(ctx, q, b)
		if needsSignInAgain(err) {
			return q.signInAndResume(), nil
		}
		return reply, err
	})
}

// checkOrigin refuses a form that was sent from another site. Browsers say where a form comes from. A client that does
// not say so is no browser, and has no cookies that an attacker could use.
func (s *Site) checkOrigin(q *Request) error {
	switch {
	case !q.isPost(), q.FetchSite == "same-origin", q.FetchSite == "none":
		return nil
	case q.FetchSite == "" && (q.Origin == "" || q.Origin == s.Settings().Origin()):
		return nil
	}
	return iam.Errorf(iam.Forbidden, "The form was sent from a page on another website.")
}
