package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/web/pages"
)

// Forgot sends a link for a new password. The answer is the same whether or not there is an account.
func (s *Site) Forgot(_ context.Context, q *Request) (*Reply, error) {
	if !s.Login.Mailer.Configured() {
		return nil, iam.Errorf(iam.NotFound, "Passwords can't be reset by email, because this server cannot send mail. An administrator can create a reset link for you, or connect a mail server in the console or with keystone settings mail.")
	}

	_, _, _ = s.openRequest(q) // for its language and the way back: a new password can be chosen long after the login was begun
	signIn := q.detour(PathLogin)
	email := q.Form.Get("email")
	ask := func(faults []pages.Fault) (*Reply, error) {
		return s.show(q, new(Reply), statusOf(faults), pages.Forgot{
			Form:   q.form(PathForgot),
			Email:  email,
			SignIn: signIn,
			Faults: faults,
		})
	}
	if !q.isPost() {
		return ask(nil)
	}
	if faults := missing(q.Form, "email"); faults != nil {
		return ask(faults)
	}

	settle, err := q.Count(Messages)
	if err == nil {
		err = s.Accounts.RequestReset(q.From, email)
		settle(err)
	}

	if err != nil {
		if faults := faultsOf(err, s.Now()); faults != nil {
			return ask(faults)
		}
		return nil, err
	}

	s.rememberWayBack(q)
	return s.show(q, new(Reply), http.StatusOK, pages.Done{
		What:  pages.ResetRequested,
		Email: email,
		Next:  q.onward(PathLogin, fieldOther, "1"),
	})
}

// fieldToken is the parameter with the token of a link, such as one in an email.
const fieldToken = "token"

// Reset lets a user who has a link from Forgot choose a new password.
func (s *Site) Reset(ctx context.Context, q *Request) (*Reply, error) {
	ticket, user, err := s.Accounts.Redeemable(ctx, q.value(fieldToken), iam.ResetPassword)
	if err != nil {
		return nil, linkError(err)
	}

	q.client = ticket.Client
	var faults []pages.Fault
	if q.isPost() {
		if faults = missing(q.Form, "password"); faults == nil {
			index, err := s.Accounts.ConfirmReset(ctx, q.From, q.value(fieldToken), q.Form.Get("password"))
			if err == nil {
				return s.leadToSignIn(q, user, index, pages.Done{What: pages.PasswordChanged, Next: s.signInAfterMail(q, ticket)})
			}

			if faults = faultsOf(err, s.Now()); faults == nil {
				return nil, linkError(err)
			}
		}
	}

	return s.show(q, new(Reply), statusOf(faults), pages.Reset{
		Form:     q.form(PathReset),
		Username: user.Username,
		Fed:      user.Fed,
		Rules:    s.passwordRules(),
		Faults:   faults,
	})
}

// linkError turns the error for an invalid token into one that says that the link has expired.
func linkError(err error) error {
	if iam.CodeOf(err) == iam.InvalidRequest {
		return iam.Errorf(reasonLinkExpired, "The link is not valid, was used before or has expired.")
	}
	return err
}

// mailInPageLanguage makes the emails that a request causes use the language of its page.
func (s *Site) mailInPageLanguage(q *Request) {
	if q.isPost() {
		q.From.Language = s.language(q, new(Reply)).Tag
	}
}
