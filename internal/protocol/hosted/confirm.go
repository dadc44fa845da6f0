package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/web/pages"
)

// cookieRegistered marks the browser in which an account was registered, where nobody can sign in before the address is confirmed.
const cookieRegistered = "keystone-registered"

func (s *Site) rememberRegistration(r *Reply, user iam.ID) *Reply {
	s.set(r, cookieRegistered, s.Login.Web.Seal(cookieRegistered, nil, user[:], s.Now()), int(iam.VerifyLifetime.Seconds()))
	return r
}

// VerifyEmail confirms an email address only when its owner submits the form, because mail scanners open the link too.
func (s *Site) VerifyEmail(ctx context.Context, q *Request) (*Reply, error) {
	ticket, user, err := s.Accounts.Redeemable(ctx, q.value(fieldToken), iam.VerifyEmail, iam.ChangeEmail)
	if err != nil {
		return nil, linkError(err)
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	q.client = ticket.Client
	c := accounts.Confirmation{Token: q.value(fieldToken), Password: q.Form.Get("current_password")}
	page := pages.VerifyEmail{Form: q.form(PathVerify), Email: ticket.Email, Username: user.Username}
	_, registeredHere := s.Login.Web.Open(cookieRegistered, s.cookie(q, cookieRegistered), user.ID[:], s.Now())
	switch {
	case b != nil && b.UserID == user.ID:
		c.Browser = b.ID
	case access.AddressIsInDoubt(user):
		page.AskPassword, page.NeedPassword = true, true
	case registeredHere:
		c.Holds = user.ID
	case ticket.Purpose == iam.ChangeEmail:
		page.AskPassword, page.NeedPassword = true, true
	default:
		page.AskPassword = !user.Holder.Assigned()
	}

	if q.isPost() && page.NeedPassword {
		page.Faults = missing(q.Form, "current_password")
	}
	if !q.isPost() || page.Faults != nil {
		return s.askToVerify(q, user, page)
	}

	done, err := s.confirmEmail(ctx, q, user, c)
	switch {
	case err == nil && done.PasswordRemoved:
		return s.show(q, &Reply{Index: done.Index}, http.StatusOK, pages.Done{
			What:  pages.ResetRequested,
			Email: user.Email,
			Next:  s.signInAfterMail(q, ticket),
		})
	case err == nil:
		return s.leadToSignIn(q, user, done.Index, pages.Done{
			What:     pages.EmailConfirmed,
			SignedIn: !c.Browser.IsZero(),
			Next:     s.signInAfterMail(q, ticket),
		})
	case iam.CodeOf(err) == iam.InvalidRequest && c.Password == "":
		return nil, linkError(err)
	}

	if page.Faults = profileFaults(err, q, s.Now()); page.Faults == nil {
		return nil, err
	}

	page.NeedPassword = page.NeedPassword || iam.CodeOf(err) == iam.ValidationError
	return s.askToVerify(q, user, page)
}

// askToVerify shows the confirmation page. If it needs a password and the user has none, the user signs in to prove
// that the account is theirs, and then returns to the page.
func (s *Site) askToVerify(q *Request, user iam.User, page pages.VerifyEmail) (*Reply, error) {
	if !s.Accounts.HasOwnPassword(user) {
		if page.NeedPassword {
			return redirect(with(PathLogin, fieldOther, "1", fieldNext, with(PathVerify, fieldToken, q.value(fieldToken)))), nil
		}
		page.AskPassword = false
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

// confirmEmail confirms the address. A wrong password counts under the same limits as at a sign-in.
func (s *Site) confirmEmail(ctx context.Context, q *Request, user iam.User, c accounts.Confirmation) (accounts.Confirmed, error) {
	if c.Password == "" {
		return s.Accounts.ConfirmEmail(ctx, q.From, c)
	}

	settle, _, err := q.Guess(user.Username)
	if err != nil {
		return accounts.Confirmed{}, err
	}

	done, err := s.Accounts.ConfirmEmail(ctx, q.From, c)
	return done, settle(err)
}
