package hosted

import (
	"context"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

// SignOnSAML is where applications that use SAML send people to sign in (SAML 2.0 Profiles §4.1.4.2).
func (s *Site) SignOnSAML(ctx context.Context, q *Request) (*Reply, error) {
	if sealed := q.Query.Get(fieldRequest); sealed != "" && !q.isPost() {
		r, ok := s.SignIn.OpenSAML(sealed)
		if !ok {
			return nil, errTooLate()
		}
		return s.beginSAML(ctx, q, r)
	}

	r, err := s.readSignOn(ctx, q)
	switch {
	case err != nil:
		s.logBadRequest(r, err)
		q.From.Diagnosis.At(r.Grant.Client)
		return s.refuse(ctx, q, r, q.From.Diagnosis.Fail(err))
	case q.isPost() || !s.isHere(q):
		// The browser sends no cookies with a POST from another site (SameSite=Lax), or to another host name of this
		// site.
		return redirect(s.SignIn.Issuer() + with(q.Path, fieldRequest, s.SignIn.SealSAML(r))), nil
	}
	return s.beginSAML(ctx, q, r)
}

// readSignOn reads an application's request, or a link to an application that accepts unsolicited assertions.
func (s *Site) readSignOn(ctx context.Context, q *Request) (signin.Request, error) {
	if q.Query.Has("client_id") && !q.Query.Has("SAMLRequest") && !q.isPost() {
		return s.SignIn.BeginUnaskedSAML(ctx, q.Query.Get("client_id"), q.Query.Get("RelayState"))
	}
	return s.SignIn.BeginSAML(ctx, q.message())
}

func (s *Site) beginSAML(ctx context.Context, q *Request, r signin.Request) (*Reply, error) {
	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}
	return s.continueSignIn(ctx, q, new(Reply), r, b)
}

// message is the SAML message that a browser brought.
func (q *Request) message() saml.Incoming {
	if q.isPost() {
		return saml.Incoming{Form: q.Form, Host: q.Host}
	}
	return saml.Incoming{Query: q.RawQuery, Host: q.Host}
}

// isHere tells whether the request uses Keystone's public host name, to which its cookies belong.
func (s *Site) isHere(q *Request) bool {
	return iam.IsHostOf(q.Host, s.SignIn.Issuer())
}

// LogOutSAML is the single logout service (SAML 2.0 Profiles §4.4). It receives the logout requests of applications,
// and their responses to Keystone's requests. It also serves the logout endpoint of each SAML identity provider.
func (s *Site) LogOutSAML(ctx context.Context, q *Request) (*Reply, error) {
	if q.Query.Has(fieldToldSAML) && !q.isPost() {
		return s.farewellAnswered(ctx, q, q.Query.Get(fieldToldSAML) == "1")
	}

	if sealed := q.Query.Get(fieldRequest); sealed != "" && !q.isPost() {
		l, ok := s.SignIn.OpenSAMLLogout(sealed)
		if !ok {
			return nil, errTooLate()
		}
		return s.logOutSAML(ctx, q, l)
	}

	l, done, err := s.beginSAMLLogout(ctx, q)
	here := !q.isPost() && s.isHere(q)
	switch {
	case err != nil:
		return nil, err
	case l == nil && here:
		return s.farewellAnswered(ctx, q, done)
	case l == nil:
		told := "0"
		if done {
			told = "1"
		}
		return redirect(s.SignIn.Issuer() + with(q.Path, fieldToldSAML, told)), nil
	case here:
		return s.logOutSAML(ctx, q, *l)
	}
	return redirect(s.SignIn.Issuer() + with(q.Path, fieldRequest, s.SignIn.SealSAMLLogout(*l))), nil
}

// fieldToldSAML says that an application has answered by a form, and whether it has signed the person out.
const fieldToldSAML = "told"

func (s *Site) beginSAMLLogout(ctx context.Context, q *Request) (l *signin.SAMLLogout, done bool, err error) {
	if q.Provider != "" {
		return s.SignIn.BeginProviderLogout(ctx, q.Provider, q.message())
	}
	return s.SignIn.BeginSAMLLogout(ctx, q.message())
}

func (s *Site) logOutSAML(ctx context.Context, q *Request, r signin.SAMLLogout) (*Reply, error) {
	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	if !r.Asker.Provider.IsZero() { // the provider has signed the request, so the user is not asked
		f, index, err := s.SignIn.LogOutByProvider(ctx, q.From, r, b)
		if err != nil {
			return nil, err
		}
		return s.sayFarewell(ctx, q, &Reply{Index: index}, f)
	}

	l, err := s.SignIn.LogoutBySAML(ctx, r, b)
	if err != nil {
		return nil, err
	}
	return s.endSession(ctx, q, l, b)
}

// sayFarewell sends the browser to the next application that must be told of a logout. If none is left, it finishes the
// logout.
func (s *Site) sayFarewell(ctx context.Context, q *Request, reply *Reply, f signin.Farewell) (*Reply, error) {
	to, rest, err := s.SignIn.Next(ctx, f)
	switch {
	case err != nil:
		return nil, err
	case rest != nil:
		s.set(reply, cookieFarewell, s.SignIn.SealFarewell(*rest), int(signin.Lifetime.Seconds()))
		s.noteClearingDue(q, f.Logout)
	case s.cookie(q, cookieFarewell) != "":
		s.set(reply, cookieFarewell, "", 0)
	}

	if rest == nil && s.mustClearCookies(q, f.Logout) { // only now, because applications need their cookies to sign somebody out
		f.Partial = f.Partial || len(f.Left) > 0
		return s.clearCookies(ctx, q, reply, f)
	}
	if to == nil {
		return s.leave(q, reply, f.Logout)
	}
	return s.answer(ctx, q, reply, "", to)
}

// farewellAnswered continues a logout after an application has responded.
func (s *Site) farewellAnswered(ctx context.Context, q *Request, done bool) (*Reply, error) {
	f, ok := s.SignIn.OpenFarewell(s.cookie(q, cookieFarewell))
	if !ok {
		return redirect(PathLogin), nil
	}

	f.Partial = f.Partial || !done
	if done {
		s.noteTold(q, f.Asked)
	}
	return s.sayFarewell(ctx, q, new(Reply), f)
}
