package hosted

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/web/pages"
)

// The error codes that only the hosted pages use.
const (
	reasonTooLate     iam.Code = "session_expired"
	reasonLinkExpired iam.Code = "link_expired"
	reasonClosed      iam.Code = "registration_closed"
	reasonNoCookies   iam.Code = "cookies_refused"
	reasonOtherUser   iam.Code = "other_user"
)

// ErrBrokenLink refuses an address or a form whose parameters can't be read.
var ErrBrokenLink = iam.Errorf(iam.InvalidRequest, "The link or form that brought you here is malformed. If you copied a link, check that it is complete. "+
	"Otherwise, go back and try again.")

// Problem is the page for an error that has no place in a form. status is the HTTP status code.
func (s *Site) Problem(q *Request, status int, err error) *Reply {
	if reply, _ := s.showOutcome(q); reply != nil { // the form's own outcome says more
		return reply
	}

	q.noteForm()
	p := pages.Problem{Status: status, Request: q.From.Trace}
	var refusal *iam.Error
	if errors.As(err, &refusal) && refusal.Code != iam.InternalError {
		p.Code, p.Text = string(refusal.Code), refusal.Message
	}
	if errors.Is(err, ErrBrokenLink) {
		p.Reason = pages.BrokenLink
	}
	if errors.Is(err, iam.ErrNoPublicURL) {
		p.Reason = pages.NotSetUp
	}
	if reason, ofSite := siteFaults[iam.CauseOf(err)]; ofSite {
		p.Reason, p.Code, p.Status = reason, string(iam.CauseOf(err)), http.StatusForbidden
	}

	switch iam.Code(p.Code) {
	case reasonNoCookies:
		p.Reason, p.Status = pages.NoCookies, http.StatusBadRequest
	case reasonTooLate:
		p.Reason, p.Status = pages.SessionExpired, http.StatusBadRequest
	case reasonOtherUser:
		p.Reason, p.Status = pages.OtherUser, http.StatusConflict
	case reasonLinkExpired:
		p.Reason, p.Status, p.Restart = pages.LinkExpired, http.StatusBadRequest, s.signInAfterMail(q, iam.EmailToken{})
		if q.Path == PathReset {
			p.Restart = PathForgot
		}
		if q.Path == PathSetup || q.Path == PathJoin || q.Path == PathJoinSignedIn {
			p.Reason = pages.SetupLinkExpired
		}
	case reasonClosed:
		p.Reason, p.Status, p.Restart = pages.RegistrationClosed, http.StatusForbidden, q.onward(PathLogin)
	case iam.RateLimitExceeded:
		p.Reason = pages.TooManyTries
	case iam.InvalidRequest, iam.UnauthorizedClient:
		p.Reason = cmp.Or(p.Reason, pages.BadRequest)
	}

	if p.Restart == "" && p.Reason != pages.NotSetUp {
		p.Restart = s.restart(q, p.Status)
	}

	reply, showErr := s.show(q, new(Reply), p.Status, p)
	if showErr == nil {
		reply, showErr = s.redirectAfterForm(q, reply)
	}
	if showErr != nil {
		return &Reply{Status: http.StatusInternalServerError}
	}
	return reply
}
