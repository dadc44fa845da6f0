package hosted

import (
	"context"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// All tabs of a browser share one session cookie, so a form that was left open would act for whoever has signed in since.
// Each form therefore names the user to whom it was shown. It names the user and not the session, so it stays usable when
// the same user signs in again.

// checkShownTo refuses a form that would act for another user than the one to whom it was shown.
func (s *Site) checkShownTo(ctx context.Context, q *Request) error {
	if !q.isPost() || !q.actsForSession() {
		return nil
	}

	shownTo := q.Form.Get(pages.ShownTo)
	if shownTo == "" && !s.mustNameUser(q) {
		return nil
	}

	b, err := s.anySession(ctx, q)
	switch {
	case err != nil || b == nil: // without a session, the page leads to the sign-in
		return err
	case shownTo == "":
		return iam.Errorf(reasonTooLate, "The page was opened before Keystone was upgraded, so nothing was changed. Open it again.")
	case shownTo != b.UserID.String():
		return errOtherUser(reasonOtherUser)
	}
	return nil
}

func errOtherUser(code iam.Code) error {
	return iam.Errorf(code, "Somebody else has signed in with this browser since this page was opened, so nothing was changed. "+
		"Open the page again to continue as that user.")
}

// actsForSession is false for the forms that say themselves whom they are about, by a password or a token, and for those
// that only lead to another page.
func (q *Request) actsForSession() bool {
	switch q.Path {
	case PathLogin, PathRegister, PathForgot, PathReset, PathVerify, PathSetup, PathDevice:
		return false
	case PathFactor:
		return q.value(fieldPassed) == ""
	case PathJoin, PathJoinSignedIn:
		return q.value(fieldToken) != "" && !q.Form.Has("username")
	}

	if strings.HasPrefix(q.Path, signin.ProviderPath("")) {
		return q.Form.Has(fieldLink)
	}
	return true
}

// mustNameUser tells whether a form that names nobody can only come from a tab that an earlier release has filled. Other
// programs than browsers have no tabs, and a doubt must not hold back a sign-out.
func (s *Site) mustNameUser(q *Request) bool {
	fromBrowser := q.FetchSite != "" || q.Origin != ""
	return fromBrowser && q.Path != PathSignOut
}

// anySession returns the browser's session, even if its sign-in has steps left. It returns nil if there is none.
func (s *Site) anySession(ctx context.Context, q *Request) (*iam.Browser, error) {
	cookie := s.cookie(q, cookieBrowser)

	b, err := s.SignIn.Browser(ctx, cookie)
	if b != nil || err != nil {
		return b, err
	}
	return s.SignIn.Unfinished(ctx, cookie)
}
