package hosted

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// If a page answers a form, the browser keeps the form, and sends it again for whoever presses Reload or Back. So a
// form with a secret gets a redirect, whether it is accepted or refused. Handlers needn't know: Serve and Problem turn
// their page into an outcome, which travels in the redirect's address and is shown once. See outcomeseal.go.

const (
	fieldOutcome   = "outcome"    // the sealed outcome
	fieldShownOnce = "shown_once" // the outcome has had a new key, so a reload must say where that has gone
)

// cookieSeen says only that the browser keeps cookies.
const cookieSeen = "keystone-seen"

// outcomeSeen stands in place of an outcome, and asks for an image that changes cookieSeen. A page with a new key loads
// it if scripts are off, because Chromium keeps a page in its back/forward cache until a cookie changes.
const outcomeSeen = "seen"

// secretFields are the fields of forms that have a password or a code, or that create one.
var secretFields = []string{
	"password", "current_password", "code", fieldSetupCode, FieldUserCode, fieldPasskey, fieldToken, fieldStamp,
}

// outcome is the page that answers a form, with everything that its frame needs from that request.
type outcome struct {
	Page    pages.Packed
	Partial bool   `json:",omitzero"` // large fields are left out, and the page's handler must supply them
	Status  int    `json:",omitzero"`
	Policy  string `json:",omitzero"`
	Until   iam.Time

	Switch       pages.Form
	User         iam.ID `json:",omitzero"`
	Client       string `json:",omitzero"`
	Locales      string `json:",omitzero"`
	LocalPasskey bool   `json:",omitzero"`
	Shared       iam.ID `json:",omitzero"` // the session on a shared computer
	IdleSeconds  int64  `json:",omitzero"`

	cookie string // the name of the cookie without which it can't be opened, or ""
}

// isOwnForm is false for the requests that scripts and other websites post.
func (q *Request) isOwnForm() bool {
	foreign := []string{"/oauth2/", "/saml/", "/session/", signin.ProviderPath("")}
	return q.isPost() && !slices.ContainsFunc(foreign, func(path string) bool { return strings.HasPrefix(q.Path, path) })
}

// noteForm records what a browser has sent, before a handler changes the request. Other programs have no history, and
// may take a redirect for success. A form that could not be read may have had a secret.
func (q *Request) noteForm() {
	for name := range q.Cookies {
		q.keepsCookies = q.keepsCookies || strings.Contains(name, cookieBrowser)
	}

	mayBeBrowser := q.keepsCookies || q.ByPerson || q.FetchSite != "" || q.Origin != ""
	q.sentForm = mayBeBrowser && q.isOwnForm()
	q.sentSecret = q.sentForm && (q.Form == nil || slices.ContainsFunc(secretFields, q.Form.Has))
}

// redirectAfterForm replaces a page that answers a form with a redirect to it. It keeps the page if an application's
// request is too long for any redirect. Then only pages.js takes the form out of the history.
func (s *Site) redirectAfterForm(q *Request, reply *Reply) (*Reply, error) {
	p := reply.shown
	needsRedirect := q.sentSecret || (q.sentForm && isShownOnce(p))
	if p == nil || !needsRedirect {
		return reply, nil
	}

	o, err := s.outcomeOf(q, reply)
	if err != nil {
		return nil, err
	}

	address, err := url.Parse(q.addressAfterForm(p))
	if err != nil {
		return nil, err
	}

	for {
		location, cookies := s.sealOutcome(q, o, *address, reply.Cookies)
		if fitsInRedirect(location, cookies) {
			return &Reply{
				Status:   http.StatusSeeOther,
				Location: location,
				Cookies:  cookies,
				Index:    reply.Index,
				Outcome:  reply.Status,
			}, nil
		}

		if o.Partial = true; !canBeOpenedAgain(p) || !o.Page.DropLargest() {
			return reply, nil
		}
	}
}

func (s *Site) outcomeOf(q *Request, reply *Reply) (o outcome, err error) {
	o = outcome{
		Status:       reply.Status,
		Until:        s.Now().Add(outcomeLifetime),
		Switch:       q.languageForm(),
		User:         q.user,
		Client:       q.client,
		Locales:      q.locales,
		LocalPasskey: q.localPasskey,
	}
	if b := q.sharedSession; b != nil {
		o.Shared = b.ID
		o.IdleSeconds = b.IdleSeconds
	}
	if _, hasScript := reply.shown.(pages.FormPost); hasScript {
		o.Policy = reply.Policy
	}

	o.Page, err = pages.Pack(withoutQR(reply.shown))
	return o, err
}

// addressAfterForm returns where Reload and Back lead from the page that answers a form.
func (q *Request) addressAfterForm(p pages.Page) string {
	address := addressOf(q.languageForm())
	switch p := p.(type) {
	case pages.Done:
		return p.Next
	case pages.Welcome:
		return p.Next
	case pages.RecoveryCodes:
		address = p.Next
	case pages.PasswordLink:
		address = p.Back
	case pages.SetupCode:
		address = p.Back
	}

	switch {
	case hasNewKey(p):
		return withParameter(address, fieldShownOnce, "1")
	case q.Path == PathDevice: // codes must stay out of the history
		return PathDevice
	case accounts.IsShortCode(q.value(fieldToken)):
		return PathJoin
	}
	return address
}

// withParameter adds a parameter to an address that may have a query.
func withParameter(address, name, value string) string {
	separator := "?"
	if strings.Contains(address, "?") {
		separator = "&"
	}
	return address + separator + name + "=" + url.QueryEscape(value)
}

// hasNewKey tells whether a page shows a secret that has just been created.
func hasNewKey(p pages.Page) bool {
	switch p := p.(type) {
	case pages.RecoveryCodes, pages.Slip, pages.PasswordLink, pages.SetupCode:
		return true
	case pages.APIKeys:
		return p.Secret != ""
	case pages.WiFi:
		return p.Password != ""
	case pages.DevicePasswords:
		return p.Password != ""
	}
	return false
}

// isShownOnce tells whether a page shows the result of a form, which would be lost if the user switched the language.
func isShownOnce(p pages.Page) bool {
	switch p := p.(type) {
	case pages.Done, pages.DeviceDone, pages.Welcome:
		return true
	case pages.SignedOut:
		return p.Deleted
	}
	return hasNewKey(p)
}

// canBeOpenedAgain tells whether addressAfterForm leads to the same kind of page.
func canBeOpenedAgain(p pages.Page) bool {
	switch p.(type) {
	case pages.Problem, pages.FormPost:
		return false
	}
	return !isShownOnce(p) || navigationFor(p) != nil
}

// showOutcome shows the outcome in the request's address. That needs neither the other nodes nor a rate limit's
// permission. It returns nil if the page's handler is to answer.
func (s *Site) showOutcome(q *Request) (*Reply, error) {
	if q.isPost() || !q.Query.Has(fieldOutcome) {
		return nil, nil
	}

	if q.Query.Get(fieldOutcome) == outcomeSeen {
		return &Reply{Status: http.StatusNoContent, Cookies: []Cookie{s.ownCookie(cookieSeen, rand.Text(), 0)}}, nil
	}

	if q.outcome = s.openOutcome(q); q.outcome == nil {
		q.Query.Del(fieldOutcome)
		q.RawQuery = q.Query.Encode()
		return nil, nil
	}

	o := q.outcome
	p, ok := o.Page.Unpack()
	if o.Partial || !ok {
		return nil, nil
	}

	q.user = o.User
	q.client = o.Client
	q.locales = o.Locales
	if !o.Shared.IsZero() {
		q.sharedSession = &iam.Browser{ID: o.Shared, Shared: true, IdleSeconds: o.IdleSeconds}
	}
	return s.show(q, &Reply{Policy: o.Policy}, o.Status, p)
}

// applyOutcome returns the status and the page to show in place of a handler's, and uses the outcome up.
func (s *Site) applyOutcome(q *Request, r *Reply, status int, p pages.Page) (int, pages.Page, error) {
	o := q.outcome
	if o == nil {
		if q.Query.Has(fieldShownOnce) && navigationFor(p) != nil {
			p = pages.WithFaults(p, pages.Fault{Code: pages.FormSentTwice})
		}
		return status, p, nil
	}

	whole, ok := o.Page.UnpackOver(p)
	if !ok {
		q.outcome = nil
		return status, p, nil
	}

	if o.cookie != "" {
		s.set(r, o.cookie, "", 0)
	}

	q.localPasskey = o.LocalPasskey
	whole, err := withQR(whole)
	return o.Status, whole, err
}

// frameHistory says what the browser's history must not keep.
func (q *Request) frameHistory(p pages.Page, f *pages.Frame) {
	if q.outcome != nil {
		f.Switch = q.outcome.Switch
	}
	if _, leaves := p.(pages.FormPost); q.sentForm && !leaves {
		f.Reload = q.addressAfterForm(p)
	}

	if _, showsSeed := p.(pages.SetUpFactor); showsSeed || hasNewKey(p) {
		f.SecretSeen = with(PathLogin, fieldOutcome, outcomeSeen)
	}
}
