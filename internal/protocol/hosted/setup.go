package hosted

import (
	"context"
	"net/http"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// Setup lets somebody who has an invitation or a reset link choose a password or a passkey. After an invitation it signs them in.
func (s *Site) Setup(ctx context.Context, q *Request) (*Reply, error) {
	var setup accounts.Setup
	var reply *Reply
	text := q.value(fieldToken)
	err := q.countIfShortCode(text, func() (err error) {
		setup, err = s.Accounts.OpenSetupLink(ctx, text)
		return err
	})
	switch {
	case err == nil && q.isPost() && setup.Provider.ID.IsZero():
		reply, err = s.redeemSetup(ctx, q, setup)
	case err == nil:
		reply, err = s.beginSetup(ctx, q, setup)
	}

	if iam.CodeOf(err) == iam.InvalidRequest && s.Login.Mailer.Configured() {
		// The link is not renewed for whoever holds it. A new one goes to the mailbox, like that for a forgotten password.
		return s.show(q, new(Reply), http.StatusBadRequest, pages.ExpiredInvitation{Form: pages.Form{Action: PathForgot}})
	}
	return reply, linkError(err)
}

// beginSetup asks for a password, unless the account is one for an identity provider.
func (s *Site) beginSetup(ctx context.Context, q *Request, setup accounts.Setup) (*Reply, error) {
	if setup.Provider.ID.IsZero() {
		return s.askSetup(q, setup, nil)
	}

	q.replace(fieldToken, "")
	return s.sendByAddress(ctx, q, setup.Provider, setup.User.Email)
}

func (s *Site) askSetup(q *Request, setup accounts.Setup, faults []pages.Fault) (*Reply, error) {
	page := pages.Setup{
		Form:       q.form(PathSetup),
		Username:   setup.User.Username,
		Invitation: setup.Invitation,
		Fed:        setup.User.Fed,
		Rules:      s.passwordRules(),
		UserAgent:  q.From.UserAgent,
		Faults:     faults,
		Loss:       setup.Loss.ResetLoss,
	}
	if setup.Passkey {
		options, err := s.Login.Passkeys.SoleOptions(setup.User, s.visit(q))
		if err != nil {
			return nil, err
		}
		page.Passkey = string(options)
	}
	return s.show(q, new(Reply), statusOf(faults), page)
}

// redeemSetup uses the link up, or says what is wrong with the form.
func (s *Site) redeemSetup(ctx context.Context, q *Request, setup accounts.Setup) (_ *Reply, err error) {
	var index uint64
	var faults []pages.Fault
	setup.Locale = s.locale(q)
	signIn := s.byPassword(q, setup.User)
	switch answer := q.Form.Get(fieldPasskey); {
	case answer != "":
		index, signIn, err = s.setUpPasskey(ctx, q, setup, answer)
		faults = passkeyFaults(err, s.Now())
		if iam.CodeOf(err) == iam.InvalidGrant {
			faults = []pages.Fault{{Code: pages.PasskeyFailed}}
		}
	case q.askedPasskey():
		faults = []pages.Fault{{Code: pages.PasskeyFailed}}
	case q.Form.Get("password") == "":
		faults = missing(q.Form, "password")
	default:
		index, err = s.Accounts.SetUpPassword(ctx, q.From, setup, q.Form.Get("password"))
		faults = faultsOf(err, s.Now())
	}

	switch {
	case faults != nil:
		return s.askSetup(q, setup, faults)
	case err != nil:
		return nil, err
	case setup.Invitation:
		return s.welcome(ctx, q, setup.User, index, signIn)
	}

	page := accountSetUp()
	page.LostFactor = setup.Loss.LastFactor && q.Form.Get(fieldPasskey) == ""
	return s.leadToSignIn(q, setup.User, index, page)
}

func accountSetUp() pages.Done {
	return pages.Done{What: pages.AccountSetUp, Next: with(PathLogin, fieldOther, "1")}
}

// leadToSignIn shows that a step has succeeded, and whether the person can sign in now.
func (s *Site) leadToSignIn(q *Request, user iam.User, index uint64, page pages.Done) (*Reply, error) {
	page.Username = user.Username
	if err := s.State.Read(func(r *store.Reader) error {
		now, _ := r.User(user.ID)
		page.KeptOut = !access.ExplainSignIn(s.moment(r), now).CanSignIn()
		page.NeedsSetupCode = page.LostFactor && access.NeedsFactorCode(r, now)
		if page.LostFactor && !access.NeedsSecondFactor(r, now) { // otherwise the sign-in itself sets one up
			page.Next = with(PathLogin, fieldOther, "1", fieldNext, PathApp)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	return s.show(q, &Reply{Index: index}, http.StatusOK, page)
}

func (s *Site) setUpPasskey(ctx context.Context, q *Request, setup accounts.Setup, answer string) (uint64, firstSignIn, error) {
	index, proof, err := s.Accounts.SetUpPasskey(ctx, q.From, setup, accounts.NewPasskey{
		Name:  q.Form.Get("name"),
		JSON:  answer,
		Bound: s.cookie(q, cookieVisit),
	})
	return index, func(ctx context.Context) (*iam.Browser, string, error) {
		return s.SignIn.LogInByNewPasskey(ctx, q.From, setup.User.ID, proof, s.isShared(q))
	}, err
}
