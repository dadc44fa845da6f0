package hosted

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
)

// Start begins a sign-in at an organization's provider from a link, such as a tile in its portal (OpenID Connect Core
// §4). The link chooses neither the user nor the destination. A provider that is open to anybody is not started this
// way, because the link could create an account for somebody who wants none.
func (s *Site) Start(ctx context.Context, q *Request) (*Reply, error) {
	p, err := s.SignIn.Provider(q.Provider)
	if err != nil {
		return nil, err
	}

	b, err := s.browser(ctx, q)
	switch {
	case err != nil:
		return nil, err
	case b != nil:
		return redirect(PathApplications), nil
	case p.OpenToAnybody(), s.hasUnfinishedClearing(q):
		return redirect(PathLogin), nil
	case s.needsPageBeforeProvider(q):
		return s.showPageBeforeProvider(q, p, nil)
	}
	return s.depart(ctx, q, p, signin.Away{}, nil, false)
}

// portalPause prevents a redirect loop with a provider whose answers never name the request.
const portalPause = 10 * time.Second

// comesFromPortal tells whether a provider's answer is unsolicited and only means that the user wants to sign in. Such
// an assertion is never trusted, because it could be somebody else's: Keystone asks for a new one. underWay says that
// the browser has already been sent to the provider.
func (s *Site) comesFromPortal(ctx context.Context, q *Request, answer federation.Answer, away signin.Away, underWay bool) bool {
	if !answer.Unasked() || !underWay {
		return answer.Unasked()
	}
	b, _ := s.browser(ctx, q) // a failure counts as nobody
	return answer.Assertion.Problem == "" && (s.Now().Sub(away.Trip.Began) > portalPause || b != nil && away.Link.IsZero())
}

// fetchCookies makes the browser send a provider's answer again, this time with cookies. A POST from another site has
// no cookies (SameSite=Lax), and without them the answer can't be matched to a sign-in. A redirect has them, and so
// does a form of this site, which is used for long answers, such as those with many groups.
func (s *Site) fetchCookies(ctx context.Context, q *Request, sealed string) (*Reply, error) {
	if address := with(q.Path, fieldAnswer, sealed); len(address) <= maxLocation {
		return redirect(address), nil
	}

	again := &signin.Answer{
		RedirectURI: s.SignIn.Issuer() + q.Path,
		FormPost:    true,
		Parameters:  [][2]string{{fieldAnswer, sealed}},
	}
	return s.answer(ctx, q, new(Reply), "", again)
}
