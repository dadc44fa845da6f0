package hosted

import (
	"bytes"
	"context"
	"crypto/rand"
	"net/http"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The paths for shared computers.
const (
	PathSharedComputer = "/account/shared-computer"
	PathSharedSession  = "/session/activity"
)

// The cookies of a shared computer only restrict, so they need no signature.
const (
	cookieMarked = "keystone-shared"        // an administrator has marked the browser
	cookieTicked = "keystone-shared-ticked" // a user has ticked the checkbox for their sign-in
	cookieTurn   = "keystone-turn"          // changes with each sign-in; see isReplayed

	markSeconds = 400 * 24 * 3600 // the most that browsers allow; each sign-in renews it
	turnSeconds = 30 * 24 * 3600
)

const (
	fieldShared      = "shared"       // the checkbox; in the address of a start page, it ticks the box
	fieldSharedAsked = "shared-asked" // the form has the checkbox, so its absence means no
	fieldTurn        = "turn"
	fieldVisit       = "visit" // stands in for the turn until the browser has one; see visitDigest
	fieldMark        = "mark"  // "on" or "off"
)

// OpenedByPerson tells by its headers whether somebody has opened a page, as opposed to a script, a frame or a timer. Without TLS,
// browsers don't say, and every page counts.
func OpenedByPerson(header func(name string) []byte) bool {
	if len(header("Sec-Fetch-Mode")) == 0 {
		return bytes.Contains(header("Accept"), []byte("text/html"))
	}
	return string(header("Sec-Fetch-User")) == "?1"
}

// isShared tells whether the request comes from a shared computer. Every way to sign in asks here.
func (s *Site) isShared(q *Request) bool {
	claimed := s.cookie(q, cookieMarked) != "" || s.cookie(q, cookieTicked) != ""
	return q.sharedSession != nil || claimed
}

// computer tells whether somebody else may still be signed in at an identity provider in this browser.
func (s *Site) computer(q *Request) federation.Computer {
	switch {
	case s.isShared(q):
		return federation.SharedComputer
	case s.cookie(q, cookieTurn) != "":
		return federation.OnceSharedComputer
	}
	return federation.PrivateComputer
}

// changeCookie sets a cookie both in the browser and for the rest of this request.
func (s *Site) changeCookie(q *Request, name, value string, seconds int) {
	q.Cookies[s.ownCookie(name, "", 0).Name] = value
	s.set(&q.issued, name, value, seconds)
}

func (s *Site) dropCookies(q *Request, names ...string) {
	for _, name := range names {
		if s.cookie(q, name) != "" {
			s.changeCookie(q, name, "", 0)
		}
	}
}

// readSharedChoice keeps the checkbox in a cookie, so that it holds through second factors, mailed links and identity providers.
func (s *Site) readSharedChoice(q *Request) {
	switch {
	case q.value(fieldShared) != "":
		s.changeCookie(q, cookieTicked, "1", 0)
	case q.Form.Has(fieldSharedAsked):
		s.dropCookies(q, cookieTicked)
	}
}

// refuseLocalPasskey treats a passkey that is stored on a shared computer as a failed one: everybody who can unlock the computer could
// use it. A phone or a security key is fine.
func (s *Site) refuseLocalPasskey(q *Request) {
	if q.askedPasskey() && s.isShared(q) && signin.IsLocalPasskey(q.Form.Get(fieldPasskey)) {
		q.Form.Del(fieldPasskey)
		q.Form.Set(fieldPasskeyError, "NotAllowedError")
		q.localPasskey = true
	}
}

// isReplayed tells whether a sign-in form is older than the last sign-in on a shared computer. If a proxy's error page
// has answered it, the next person could otherwise send it again. Another tab of the signed-in user is no replay.
func (s *Site) isReplayed(q *Request, b *iam.Browser) bool {
	if q.Form.Get(fieldTurn) == s.cookie(q, cookieTurn) {
		return false
	}

	named, _, err := s.Login.FindByName(q.Form.Get("username"))
	return err != nil || b == nil || named.ID != b.UserID
}

// noteSignedIn leaves the cookies by which the browser is recognized later. Those of a shared computer name nobody.
func (s *Site) noteSignedIn(q *Request, reply *Reply, b *iam.Browser) {
	s.dropCookies(q, cookieHandover)
	if s.cookie(q, cookieCopy) == copyWanted { // an unfinished sign-out must not end this session
		s.dropCookies(q, cookieCopy)
	}

	if !b.Shared {
		s.dropCookies(q, cookieOpened)
		s.set(reply, cookieReturning, s.Login.ReturningCookie(b.UserID), returningSeconds)
		return
	}

	if b.Steps == 0 {
		q.sharedSession = b
	}

	s.dropCookies(q, cookieDevice, cookieReturning)
	s.changeCookie(q, cookieTurn, rand.Text(), turnSeconds)

	if s.cookie(q, cookieMarked) != "" {
		s.changeCookie(q, cookieMarked, "1", markSeconds)
	}
}

// frameSharing tells the page whether the computer is shared, and extends the Content-Security-Policy to allow what the
// page then loads.
func (s *Site) frameSharing(q *Request, r *Reply, p pages.Page, f *pages.Frame) error {
	f.SharedCookies = s.cookiesToRestore(q)
	if _, passesThrough := p.(pages.FormPost); passesThrough {
		return nil
	}

	f.Sharing = pages.Sharing{
		Offered:      s.cookie(q, cookieMarked) == "" && q.sharedSession == nil,
		Shared:       s.isShared(q),
		Turn:         s.cookie(q, cookieTurn),
		LocalPasskey: q.localPasskey,
	}
	if q.isPageOverTLS() {
		f.Sharing.Visit = s.visitDigest(q)
	}
	if b := q.sharedSession; b != nil {
		f.Sharing.Script = SharedScript(b)
		f.Sharing.IdleMinutes = int(b.IdleSeconds / 60)
		f.Sharing.Switch = pages.Form{Action: PathSignOut}
		r.Policy += "; connect-src 'self'"
	}

	if _, asks := p.(pages.SignIn); asks {
		return s.showHandover(q, r, &f.Sharing)
	}
	return nil
}

// SharedScript is the address of the script that closes a page when this session ends. It is "" on a private computer.
func SharedScript(b *iam.Browser) string {
	if !b.Shared {
		return ""
	}
	return pages.SharedScript(b.ID.String(), b.IdleSeconds)
}

// SharedSession tells an open page whether its session on a shared computer goes on. A POST also says that the person is active.
// Applications in Keystone's domain may send one; browsers add no cookie for other websites.
func (s *Site) SharedSession(ctx context.Context, q *Request) (*Reply, error) {
	q.ByPerson = q.isPost()
	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}
	if wanted := q.Query.Get("session"); b == nil || (wanted != "" && wanted != b.ID.String()) {
		return nil, iam.Errorf(iam.Conflict, "The sign-in on this shared computer has ended.")
	}
	return &Reply{Status: http.StatusNoContent}, nil
}

// MarkSharedComputer lets an administrator mark this browser as shared, or remove the mark. Both end the session, which began under the
// other rules.
func (s *Site) MarkSharedComputer(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	switch {
	case !s.SignIn.OAuth.Administers(b.UserID):
		return nil, iam.Errorf(iam.Forbidden, "Only an administrator can mark a browser as shared, or remove the mark.")
	}

	choice := q.Form.Get(fieldMark)
	if choice != "on" && choice != "off" {
		idle, _ := s.Settings().SignIn.OfShared()
		return s.show(q, new(Reply), http.StatusOK, pages.SharedComputer{
			Form:        pages.Form{Action: PathSharedComputer},
			Marked:      s.cookie(q, cookieMarked) != "",
			Mark:        s.markForScript(),
			IdleMinutes: int(idle / time.Minute),
		})
	}

	if err := s.SignIn.AuditMark(ctx, q.From, b.UserID, choice == "on"); err != nil {
		return nil, err
	}

	if choice == "on" {
		s.changeCookie(q, cookieMarked, "1", markSeconds)
		s.changeCookie(q, cookieTurn, rand.Text(), turnSeconds)
	} else {
		s.dropCookies(q, cookieMarked, cookieTicked)
	}
	return s.signOut(ctx, q, signin.Logout{}, b)
}
