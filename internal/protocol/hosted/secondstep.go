package hosted

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The address of the second step proves the password, and stays in the browser's history. So it counts only while
// cookiePassed lists its user: from the password until that user is signed in, or anybody signs out.

const (
	cookiePassed = "keystone-passed"
	maxPassed    = 4 // users whose second steps can be open in one browser
)

func (s *Site) usersAtSecondStep(q *Request) (users []iam.ID) {
	ids, _ := s.Login.Web.Open(cookiePassed, s.cookie(q, cookiePassed), []byte(s.cookie(q, cookieVisit)), s.Now())
	for id := range slices.Chunk(ids, len(iam.ID{})) {
		users = append(users, iam.ID(id))
	}
	return users
}

func (s *Site) setUsersAtSecondStep(q *Request, users []iam.ID) {
	if len(users) == 0 {
		s.dropCookies(q, cookiePassed)
		return
	}

	var ids []byte
	for _, id := range users[:min(len(users), maxPassed)] {
		ids = append(ids, id[:]...)
	}
	s.changeCookie(q, cookiePassed, s.Login.Web.Seal(cookiePassed, ids, []byte(s.visit(q)), s.Now()), 0)
}

func (s *Site) othersAtSecondStep(q *Request, user iam.ID) []iam.ID {
	return slices.DeleteFunc(s.usersAtSecondStep(q), func(id iam.ID) bool { return id == user })
}

func (s *Site) openSecondStep(q *Request, user iam.ID) {
	s.setUsersAtSecondStep(q, append([]iam.ID{user}, s.othersAtSecondStep(q, user)...))
}

func (s *Site) closeSecondStep(q *Request, user iam.ID) {
	s.setUsersAtSecondStep(q, s.othersAtSecondStep(q, user))
}

// isClosedSecondStep tells whether the request continues a sign-in that is over.
func (s *Site) isClosedSecondStep(q *Request, user iam.ID) bool {
	return q.value(fieldPassed) != "" && !slices.Contains(s.usersAtSecondStep(q), user)
}

// leaveSecondStep asks for the password again, unless the user has finished signing in, perhaps in another tab.
func (s *Site) leaveSecondStep(ctx context.Context, q *Request, b *iam.Browser, user iam.ID) (*Reply, error) {
	if b != nil && b.UserID == user {
		return redirect(q.onward(PathLogin)), nil
	}
	if b != nil && user.IsZero() && !q.isPost() { // the step has expired, so its user is unknown
		return redirect(q.detour(PathLogin)), nil
	}

	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}

	q.Path = PathLogin
	q.replace(fieldPassed, "")
	expired := []pages.Fault{{Code: pages.SessionExpired}}
	return s.askPassword(ctx, q, r, hasRequest, b, signin.Credentials{Username: r.Name}, expired)
}

// skipProvenStep leads on somebody who was asked for a second factor while signed in, and has returned with the Back
// button after proving it. It returns nil if the factor is still needed.
func (s *Site) skipProvenStep(ctx context.Context, q *Request, r signin.Request, hasRequest bool, b *iam.Browser) (*Reply, error) {
	if q.value(fieldPassed) != "" || b.ACR == iam.ACRPassword {
		return nil, nil
	}
	if !hasRequest {
		return redirect(s.next(q)), nil
	}

	p, err := s.SignIn.Go(ctx, r, b)
	if err != nil || p.Step == signin.Prove { // such as for a passkey
		return nil, err
	}
	return s.sendToStep(ctx, q, new(Reply), p)
}
