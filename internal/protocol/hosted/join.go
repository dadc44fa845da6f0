package hosted

import (
	"context"
	"net/http"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// The pages for invitations to groups. The second one is the same page, for somebody who wants to sign in first.
const (
	PathJoin         = accounts.JoinPath
	PathJoinSignedIn = "/account/join"
)

const (
	fieldShortCode   = "code"
	fieldDisplayName = "display_name"
)

// countIfShortCode counts the request under the limit for wrong codes, if it has a short code in place of a token. Links are not
// limited, so they still work for an office that has mistyped too many codes.
func (q *Request) countIfShortCode(text string, open func() error) error {
	if !accounts.IsShortCode(text) {
		return open()
	}

	settle, err := q.Count(ShortCodes)
	if err != nil {
		return err
	}

	err = open()
	settle(err)
	return err
}

// Join asks for the short code of an invitation, or lets somebody accept an invitation to groups.
func (s *Site) Join(ctx context.Context, q *Request) (*Reply, error) {
	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}
	return s.JoinSignedIn(ctx, q, b)
}

// JoinSignedIn is Join in a browser session, which may be nil.
func (s *Site) JoinSignedIn(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	text := q.value(fieldToken)
	if text == "" {
		return s.enterShortCode(ctx, q, b)
	}

	var invitation accounts.OpenedInvitation
	if err := q.countIfShortCode(text, func() (err error) {
		invitation, err = s.Accounts.OpenInvitation(ctx, text)
		return err
	}); err != nil {
		return nil, linkError(err)
	}

	reply, err := s.acceptInvitation(ctx, q, b, invitation)
	return reply, linkError(err)
}

// enterShortCode asks for a short code, and then shows the same page as the invitation's link would. It does not
// redirect, so that the code stays out of the browser's history.
func (s *Site) enterShortCode(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	page := pages.InvitationCode{Form: pages.Form{Action: PathJoin}, Code: q.Form.Get(fieldShortCode)}
	if !q.isPost() {
		return s.show(q, new(Reply), http.StatusOK, page)
	}

	var setup accounts.Setup
	var invitation accounts.OpenedInvitation
	err := q.countIfShortCode(page.Code, func() (err error) {
		if setup, err = s.Accounts.OpenSetupLink(ctx, page.Code); iam.CodeOf(err) == iam.InvalidRequest {
			invitation, err = s.Accounts.OpenInvitation(ctx, page.Code)
		}
		return err
	})
	if err == nil {
		q.Method = http.MethodGet
		q.replace(fieldToken, page.Code)

		if setup.User.ID.IsZero() {
			return s.acceptInvitation(ctx, q, b, invitation)
		}

		q.Path = PathSetup
		return s.beginSetup(ctx, q, setup)
	}

	page.Faults = faultsOf(err, s.Now())
	if iam.CodeOf(err) == iam.InvalidRequest {
		page.Faults = []pages.Fault{{Code: pages.WrongInvitation, Field: fieldShortCode}}
		if s.Login.Mailer.Configured() {
			page.Renew = PathForgot
		}
	}

	if page.Faults == nil {
		return nil, err
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

func (s *Site) acceptInvitation(ctx context.Context, q *Request, b *iam.Browser, i accounts.OpenedInvitation) (reply *Reply, err error) {
	page := pages.Join{
		Form:      q.form(PathJoin),
		Groups:    strings.Join(i.Groups, ", "),
		Rules:     s.passwordRules(),
		Names:     q.newNames(),
		Colleague: !i.Organization.IsZero(),
		Username:  q.Form.Get("username"),
		Email:     q.Form.Get("email"),
	}
	if i.Until != 0 {
		page.Until = i.Until.Std()
	}

	// The maker is only trying the invitation out, and an account can't move into the invitation's organization.
	onlyNewcomers := b != nil && b.UserID == i.Maker
	if b != nil && !i.Organization.IsZero() {
		user, err := s.Login.UserByID(b.UserID)
		if err != nil {
			return nil, err
		}
		onlyNewcomers = onlyNewcomers || user.Organization != i.Organization
	}

	switch {
	case b != nil && !onlyNewcomers && q.value(fieldOther) == "" && !q.Form.Has("username"):
		return s.joinWithAccount(ctx, q, b, i, page)
	case !onlyNewcomers:
		page.Other = with(PathJoinSignedIn, fieldToken, q.value(fieldToken))
	}

	if q.isPost() && q.Form.Has("username") {
		if p, address, found := s.providerToJoin(q, i); found {
			q.replace(fieldNext, with(PathJoinSignedIn, fieldToken, q.value(fieldToken)))
			return s.sendByAddress(ctx, q, p, address)
		}

		var user iam.User
		if user, page.Faults, err = s.createGuest(ctx, q, i, page); err != nil {
			return nil, err
		}
		if page.Faults == nil {
			return s.welcome(ctx, q, user, user.Version, s.byPassword(q, user))
		}
	}
	return s.show(q, new(Reply), statusOf(page.Faults), page)
}

func (s *Site) joinWithAccount(ctx context.Context, q *Request, b *iam.Browser, i accounts.OpenedInvitation, page pages.Join) (*Reply, error) {
	if q.isPost() {
		index, err := s.Accounts.JoinWithAccount(ctx, q.by(b), i, b.UserID)
		return &Reply{Status: http.StatusSeeOther, Location: PathApplications, Index: index}, err
	}

	person, err := s.person(b.UserID)
	if err != nil {
		return nil, err
	}

	end, err := s.Accounts.AccessEndAfterJoining(i, b.UserID)
	if err != nil {
		return nil, err
	}
	if end != 0 {
		page.Until = end.Std()
	}

	page.Person, page.Other = &person, with(PathJoin, fieldToken, q.value(fieldToken), fieldOther, "1")
	return s.show(q, new(Reply), http.StatusOK, page)
}

// createGuest creates the account, or says what is wrong with the form.
func (s *Site) createGuest(ctx context.Context, q *Request, i accounts.OpenedInvitation, page pages.Join) (iam.User, []pages.Fault, error) {
	if faults := append(missingName(page.Names, page.FirstField()), missing(q.Form, "username", "password")...); faults != nil {
		return iam.User{}, faults, nil
	}

	guest := accounts.Guest{
		Username:  page.Username,
		Name:      page.DisplayName,
		FirstName: page.FirstName,
		LastName:  page.LastName,
		Email:     page.Email,
		Password:  q.Form.Get("password"),
		Locale:    s.locale(q),
	}

	user, err := s.Accounts.JoinAsNewcomer(ctx, q.From, i, guest)
	if iam.CodeOf(err) == iam.Conflict {
		taken, err := s.Accounts.Taken(ctx, i.Organization, page.Username, page.Email)
		return user, fieldFaults(taken), err
	}

	faults := explainNames(faultsOf(err, s.Now()))
	if faults != nil {
		err = nil
	}
	return user, faults, err
}

// firstSignIn opens a browser session with the credential that somebody has just chosen, and returns it with its cookie.
type firstSignIn func(ctx context.Context) (*iam.Browser, string, error)

func (s *Site) byPassword(q *Request, user iam.User) firstSignIn {
	return func(ctx context.Context) (*iam.Browser, string, error) {
		q.From.Diagnosis.SigningIn(user.Username)
		c := signin.Credentials{
			Username: user.Username,
			Password: q.Form.Get("password"),
			Visit:    s.visit(q),
			Shared:   s.isShared(q),
		}
		return s.SignIn.LogIn(ctx, q.From, q.Peer(), c, nil)
	}
}

// welcome signs in somebody who has accepted an invitation, under the rules of any sign-in. The account exists by now, so if that fails
// the page leads to the sign-in page. It does so too if somebody else is signed in, who may only be lending their browser.
func (s *Site) welcome(ctx context.Context, q *Request, user iam.User, index uint64, signIn firstSignIn) (*Reply, error) {
	q.replace(fieldToken, "")
	q.replace(fieldOther, "")
	later := func() (*Reply, error) { return s.leadToSignIn(q, user, index, accountSetUp()) }
	if other, err := s.browser(ctx, q); err != nil || other != nil {
		return later()
	}

	b, cookie, err := signIn(ctx)
	q.noteSignIn(err)
	if asSecondFactorNeeded(err) != nil {
		return s.secondStep(q, &Reply{Index: index}, asSecondFactorNeeded(err)), nil
	}
	if err != nil {
		return later()
	}

	reply, err := s.signedIn(ctx, q, signin.Request{}, false, b, cookie)
	if err != nil || b.Steps != 0 {
		return reply, err
	}

	reply.Location, reply.Index = "", index
	_, wifi, err := s.devicePages(user.ID)
	if err != nil {
		return nil, err
	}

	return s.show(q, reply, http.StatusOK, pages.Welcome{
		Username: user.Username,
		WiFi:     wifi,
		Next:     PathApplications,
		Other:    with(PathLogin, fieldOther, "1"),
	})
}
