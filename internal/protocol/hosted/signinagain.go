package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Some changes need a recent sign-in. A handler just returns the refusal, and SignedIn leads through the sign-in and
// back to the page, where pages.js restores the entries. The form is never sent again by itself, because somebody else
// may have filled it in while the browser was left open.

// fieldResumed says that the user has signed in again for a form, which is yet to be sent.
const fieldResumed = "resumed"

// signInAgainFor returns the address at which a signed-in user authenticates again, and then returns to the page.
func signInAgainFor(page string) string { return with(PathLogin, fieldAgain, "1", fieldNext, page) }

func needsSignInAgain(err error) bool { return iam.CodeOf(err) == iam.InsufficientLogin }

// signInAndResume answers a request for which the sign-in is too old or too weak.
func (q *Request) signInAndResume() *Reply {
	page := addressOf(q.languageForm())
	if q.isPost() {
		page = withParameter(page, fieldResumed, "1")
	}
	return redirect(signInAgainFor(page))
}

// signInLink returns the link that a page shows in place of its form, or "" if the sign-in is recent enough. If the
// request has sent that form, it returns the refusal instead.
func (s *Site) signInLink(ctx context.Context, q *Request, b *iam.Browser, sentForm bool) (string, error) {
	err := s.Accounts.MayChangeFactors(ctx, q.owner(b))
	if needsSignInAgain(err) && !sentForm {
		return signInAgainFor(addressOf(q.form(q.Path))), nil
	}
	return "", err
}
