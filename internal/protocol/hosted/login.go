package hosted

import (
	"context"
	"errors"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// SignInPage asks for username and password, for an application or for Keystone's own pages.
func (s *Site) SignInPage(ctx context.Context, q *Request) (*Reply, error) {
	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}
	if s.hasUnfinishedClearing(q) {
		return s.switchPerson(ctx, q)
	}
	if q.isPost() {
		return s.logIn(ctx, q, r, hasRequest, b)
	}
	if q.sharedSession != nil && q.Query.Get(fieldOther) != "" {
		return s.switchPerson(ctx, q)
	}

	if b != nil && q.Query.Has(fieldUnconnected) {
		return s.show(q, new(Reply), http.StatusOK, pages.NotConnected{Next: q.onward(PathLogin)})
	}

	if b != nil && q.Query.Get(fieldOther) == "" && q.Query.Get(fieldAgain) == "" {
		// The user is already signed in, and may have returned to this page with the browser's Back button.
		if !hasRequest {
			s.forgetWayBack(q, q.client)
			return redirect(s.landing(ctx, q, b)), nil
		}

		p, err := s.SignIn.Go(ctx, r, b)
		if err != nil {
			return nil, err
		}
		if p.Step != signin.LogIn {
			return s.sendToStep(ctx, q, new(Reply), p)
		}
	}

	if reply, err := s.sendLapsedToOwner(ctx, q, r, hasRequest); reply != nil || err != nil {
		return reply, err
	}

	var faults []pages.Fault
	if q.Query.Has(fieldExpired) {
		faults = []pages.Fault{{Code: pages.SessionExpired}}
	}
	return s.askPassword(ctx, q, r, hasRequest, b, signin.Credentials{Username: r.Name}, faults)
}

// switchPerson asks the person on a shared computer to sign out, because only a sign-out reaches all applications.
func (s *Site) switchPerson(ctx context.Context, q *Request) (*Reply, error) {
	return s.endSession(ctx, q, signin.Logout{At: s.Now(), ClientID: q.client}, q.sharedSession)
}

func (s *Site) logIn(ctx context.Context, q *Request, r signin.Request, hasRequest bool, b *iam.Browser) (*Reply, error) {
	if s.hasOutlivedCookies(q) {
		s.visit(q) // if that cookie doesn't come back, the page says that the browser refuses cookies
		return redirect(addressOf(q.form(PathLogin), fieldExpired, "1")), nil
	}
	if s.isReplayed(q, b) {
		return s.askPassword(ctx, q, r, hasRequest, b, signin.Credentials{}, []pages.Fault{{Code: pages.SessionExpired}})
	}
	if q.askedPasskey() {
		return s.logInByPasskey(ctx, q, r, hasRequest, b)
	}
	if p, address, found := s.providerToSignIn(q, r); found {
		return s.sendByAddress(ctx, q, p, address)
	}

	c := signin.Credentials{
		Username: q.Form.Get("username"),
		Password: q.Form.Get("password"),
		Remember: q.Form.Get("remember") != "",
	}
	if c.Username == "" || c.Password == "" {
		return s.askPassword(ctx, q, r, hasRequest, b, c, missing(q.Form, "username", "password"))
	}

	q.From.Diagnosis.SigningIn(c.Username)
	c.Visit = s.visit(q)
	c.Shared = s.isShared(q)
	// Linking an identity after the sign-in requires the second factor, so a known device must not skip it.
	if found, _ := s.found(q); found.Provider == "" {
		c.Device = s.cookie(q, cookieDevice)
	}

	now, cookie, err := s.SignIn.LogIn(ctx, q.From, s.peer(q), c, b)
	q.noteSignIn(err)
	if asSecondFactorNeeded(err) != nil {
		return s.secondStep(q, new(Reply), asSecondFactorNeeded(err)), nil
	}

	if err != nil {
		if reply, err := s.sendRefusedToOwner(ctx, q, r, hasRequest, b, err); reply != nil || err != nil {
			return reply, err
		}

		faults := faultsOf(err, s.Now())
		if faults == nil {
			return nil, err
		}

		if errors.Is(err, login.ErrUnconfirmed) {
			s.rememberWayBack(q)
			if err := s.Accounts.RemindToConfirm(q.From, c.Username); err != nil {
				return nil, err
			}
		}
		return s.askPassword(ctx, q, r, hasRequest, b, c, faults)
	}
	return s.signedIn(ctx, q, r, hasRequest, now, cookie)
}

func (s *Site) setBrowserCookie(reply *Reply, b *iam.Browser, cookie string) {
	seconds := 0
	if b.Remembered {
		seconds = int(b.EndsAt.Sub(s.Now()).Seconds())
	}
	s.set(reply, cookieBrowser, cookie, seconds)
}

// signedIn sets the session cookie, and sends the browser to the next step of the sign-in or to its destination.
func (s *Site) signedIn(ctx context.Context, q *Request, r signin.Request, hasRequest bool, now *iam.Browser, cookie string) (*Reply, error) {
	q.replace(fieldOther, "") // or the sign-in page would ask again when a later step leads back to it
	q.user = now.UserID

	reply := new(Reply)
	s.setBrowserCookie(reply, now, cookie)
	s.noteSignedIn(q, reply, now)
	s.closeSecondStep(q, now.UserID)

	if now.Steps != 0 {
		reply.Status, reply.Location = http.StatusSeeOther, addressOf(q.form(PathStep))
		return reply, nil
	}

	err := s.linkFound(ctx, q, now)
	if iam.CodeOf(err) == iam.Conflict {
		reply.Status, reply.Location = http.StatusSeeOther, q.onward(PathLogin, fieldUnconnected, "1")
		return reply, nil
	}
	if err != nil {
		return nil, err
	}

	switch {
	case !hasRequest:
		s.forgetWayBack(q, q.client)
		reply.Status, reply.Location = http.StatusSeeOther, s.landing(ctx, q, now)
		return reply, nil
	case !r.Subject.IsZero() && r.Subject != now.UserID:
		return s.answer(ctx, q, reply, "", s.SignIn.WrongPerson(r))
	case r.FormPost && q.sentSecret: // the application's answer is too large for an outcome
		reply.Status, reply.Location = http.StatusSeeOther, with(PathConsent, fieldRequest, s.SignIn.Seal(r, s.visit(q)))
		return reply, nil
	}
	return s.continueSignIn(ctx, q, reply, r, now)
}

func (s *Site) askPassword(ctx context.Context, q *Request, r signin.Request, hasRequest bool, b *iam.Browser, c signin.Credentials, faults []pages.Fault) (*Reply, error) {
	if s.refusesCookies(q) {
		faults = []pages.Fault{{Code: pages.NoCookies}}
	}

	passkey, err := s.passkeyOptions(q)
	if err != nil {
		return nil, err
	}

	p := pages.SignIn{
		Passkey:     passkey,
		Form:        q.form(PathLogin),
		Username:    c.Username,
		MayRemember: s.Settings().SignIn.MayRemember(),
		Remember:    c.Remember,
		Faults:      faults,
	}

	p.MayRemember = p.MayRemember && !s.isShared(q)
	p.Retry = retryOf(q, faults)
	if s.Login.Mailer.Configured() {
		p.Forgot = q.detour(PathForgot)
	}

	p.AskForReset = p.Forgot == ""
	p.FactorFrom = s.gracePeriodEnd()
	p.Join = PathJoin
	if s.mayRegister() && s.mayRegisterFound(q) {
		p.Register = q.detour(PathRegister, fieldFound, q.value(fieldFound))
	}

	s.offerChoice(q, r, &p)
	if p.Found, _ = s.found(q); p.Found.Provider == "" && !r.ForbidsProviders() {
		if p.Providers, err = s.providers(q, b); err != nil {
			return nil, err
		}
	}

	if p.App, err = s.appName(ctx, r); err != nil {
		return nil, err
	}

	if b != nil && q.value(fieldOther) == "" && !s.expectsSomebodyElse(r, b) {
		person, err := s.person(b.UserID)
		if err != nil {
			return nil, err
		}

		p.Again, p.Username = person.Username, person.Username
		if s.isOwnName(r.Name, b) {
			p.Username = r.Name
		}

		p.NotYou = q.onward(PathLogin, fieldOther, "1")
	}
	return s.show(q, new(Reply), statusOf(faults), p)
}

func (s *Site) mayRegister() bool {
	kind := s.Settings().Registration
	return kind != iam.RegistrationOff && (kind != iam.RegistrationVerified || s.Login.Mailer.Configured())
}

// Choose asks whether to go on as the person who is signed in.
func (s *Site) Choose(ctx context.Context, q *Request) (*Reply, error) {
	r, hasRequest, err := s.openRequest(q)
	if err != nil || !hasRequest {
		return redirect(s.next(q)), err
	}

	b, err := s.browser(ctx, q)
	switch {
	case err != nil:
		return nil, err
	case b == nil, q.isPost() && q.adopted:
		return s.continueSignIn(ctx, q, new(Reply), r, b)
	case q.isPost() && q.Form.Get(pages.Answer) == pages.Continue:
		r.Select = false
		return s.continueSignIn(ctx, q, new(Reply), r, b)
	case q.isPost():
		return redirect(q.onward(PathLogin, fieldOther, "1")), nil
	}

	person, err := s.person(b.UserID)
	if err != nil {
		return nil, err
	}

	client, err := s.SignIn.Client(ctx, r.Grant.Client)
	if err != nil {
		return nil, err
	}

	return s.show(q, new(Reply), http.StatusOK, pages.ChooseAccount{
		Form:   q.form(PathChoose),
		App:    client.Name,
		Person: person,
	})
}

// person returns a user in the form that the pages show.
func (s *Site) person(id iam.ID) (p pages.Person, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		user, _ := r.User(id)
		p = personOf(user)
		return nil
	})
	return p, err
}

func personOf(u iam.User) pages.Person {
	return pages.Person{Name: u.Name(), Username: u.Username, Email: u.Email}
}

// describeScopes returns the named scopes, with the descriptions that administrators gave to those that are not built
// in.
func (s *Site) describeScopes(names []string) (scopes []pages.Scope) {
	_ = s.State.Read(func(r *store.Reader) error {
		for _, name := range names {
			scope, _ := r.ScopeByName(name)
			scopes = append(scopes, pages.Scope{Name: name, Description: scope.Description})
		}
		return nil
	})
	return scopes
}
