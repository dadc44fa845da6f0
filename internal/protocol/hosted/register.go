package hosted

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/web/pages"
)

// Register makes an account for somebody who has none, signs them in, and goes on to the application that they came from.
func (s *Site) Register(ctx context.Context, q *Request) (*Reply, error) {
	if !s.mayRegister() {
		return nil, iam.Errorf(reasonClosed, "You can't register here. Registration is closed, or this server cannot send the email that confirms your address.")
	}

	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}

	if !q.isPost() {
		return s.askNames(q, r, nil)
	}
	if p, address, found := s.providerToRegister(q, r); found {
		return s.sendByAddress(ctx, q, p, address)
	}

	user, faults, err := s.makeAccount(ctx, q, s.locale(q))
	switch {
	case err != nil:
		return nil, err
	case faults != nil:
		return s.askNames(q, r, faults)
	case user.MustConfirm:
		s.rememberWayBack(q)
		next := q.onward(PathLogin, fieldOther, "1", fieldFound, q.value(fieldFound))
		return s.show(q, s.rememberRegistration(new(Reply), user.ID), http.StatusOK, pages.Done{
			What:  pages.ConfirmationSent,
			Email: user.Email,
			Next:  next,
		})
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}
	return s.logIn(ctx, q, r, hasRequest, b)
}

// fieldAttempt holds a random text that stays the same when a form is sent again. If the first response was lost, the
// retry then does not fail with "the name is taken".
const fieldAttempt = "attempt"

func (s *Site) askNames(q *Request, r signin.Request, faults []pages.Fault) (*Reply, error) {
	form := q.form(PathRegister)
	attempt := q.Form.Get(fieldAttempt)
	if attempt == "" {
		attempt = rand.Text()
	}

	form.Hidden = append(form.Hidden, pages.Field{Name: fieldAttempt, Value: attempt})
	found, email := s.found(q)
	page := pages.Register{
		Form:          form,
		Username:      q.Form.Get("username"),
		Email:         cmp.Or(q.Form.Get("email"), email),
		Rules:         s.passwordRules(),
		Found:         found,
		ByAddress:     found.Provider == "" && s.SignIn.SendsByAddress(r),
		EmailOptional: s.emailOptional(),
		SignIn:        q.detour(PathLogin, fieldFound, q.value(fieldFound)),
		Faults:        faults,
	}
	if found.Provider == "" {
		var err error
		if page.Providers, err = s.providers(q, nil); err != nil {
			return nil, err
		}
	}
	return s.show(q, new(Reply), statusOf(faults), page)
}

// emailOptional tells whether people can register without an address.
func (s *Site) emailOptional() bool { return s.Settings().Registration != iam.RegistrationVerified }

// makeAccount registers whoever filled in the form, or says what is wrong with it.
func (s *Site) makeAccount(ctx context.Context, q *Request, locale string) (iam.User, []pages.Fault, error) {
	n := accounts.NewUser{
		Username: q.Form.Get("username"),
		Email:    q.Form.Get("email"),
		Password: q.Form.Get("password"),
		Self:     true,
	}

	n.Locale = &locale
	required := []string{"username", "email", "password"}
	if s.emailOptional() {
		required = []string{"username", "password"}
	}
	if faults := missing(q.Form, required...); faults != nil {
		return iam.User{}, faults, nil
	}

	settle, err := q.Count(NewAccounts)
	if err != nil {
		return iam.User{}, faultsOf(err, s.Now()), nil
	}

	origin := q.From
	if attempt := q.Form.Get(fieldAttempt); attempt != "" {
		digest := sha256.Sum256([]byte(attempt + "\n" + n.Username + "\n" + n.Email))
		copy(origin.RequestID[:], digest[:])
	}

	user, _, err := s.Accounts.Register(ctx, origin, n, iam.Permissions{})
	settle(err)

	if err == nil {
		return user, nil, nil
	}
	if iam.CodeOf(err) == iam.Conflict {
		taken, err := s.Accounts.Taken(ctx, iam.ID{}, n.Username, n.Email)
		return user, fieldFaults(taken), err
	}

	faults := faultsOf(err, s.Now())
	if faults != nil {
		err = nil
	}
	return user, faults, err
}

// passwordRules are those of the settings, as pages show them.
func (s *Site) passwordRules() pages.PasswordRules {
	p := s.Settings().Passwords
	return pages.PasswordRules{
		MinLength:  int(p.MinLength),
		MaxLength:  int(p.MaxLength),
		Upper:      p.Upper,
		Lower:      p.Lower,
		Digit:      p.Digit,
		Special:    p.Special,
		Passphrase: int(p.PassphraseLength),
	}
}
