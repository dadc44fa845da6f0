package hosted

import (
	"context"
	"net/url"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

const (
	// fieldLocal says that the person wants to use a password or a passkey, whichever provider has their address.
	fieldLocal = "local"
	// fieldAddress carries the email address that has led to a provider.
	fieldAddress = "address"
)

// maxAddress is the length of the longest email address (RFC 5321 §4.5.3.1.3).
const maxAddress = 254

// asksHere tells whether the sign-in page checks the password of any address. Somebody who has come back from a
// provider to connect an account would otherwise be sent there again.
func (s *Site) asksHere(q *Request) bool {
	found, _ := s.found(q)
	return q.value(fieldLocal) != "" || found.Provider != ""
}

// offerChoice prepares the sign-in page for sending people to a provider by their address.
func (s *Site) offerChoice(q *Request, r signin.Request, page *pages.SignIn) {
	if !s.asksHere(q) && s.SignIn.SendsByAddress(r) {
		page.Local = addressOf(q.form(PathLogin), fieldLocal, "1", fieldAgain, q.value(fieldAgain))
	}
}

// providerToSignIn returns the provider of the address in the sign-in form.
func (s *Site) providerToSignIn(q *Request, r signin.Request) (_ iam.Provider, address string, found bool) {
	address = typed.SignInName(q.Form.Get("username"))
	p, found := s.SignIn.ProviderForAddress(r, address)
	return p, address, found && !s.asksHere(q)
}

// providerToRegister returns the provider of the address in the registration form, unless the person has just come
// from there.
func (s *Site) providerToRegister(q *Request, r signin.Request) (_ iam.Provider, address string, found bool) {
	address = typed.SignInName(q.Form.Get("email"))
	p, found := s.SignIn.ProviderForAddress(r, address)
	_, origin, _ := s.SignIn.OpenFound(q.value(fieldFound), s.cookie(q, cookieVisit))
	return p, address, found && origin.ID != p.ID
}

// providerToJoin returns the provider of the address in an invitation's form, if it creates accounts that can accept
// the invitation.
func (s *Site) providerToJoin(q *Request, i accounts.OpenedInvitation) (_ iam.Provider, address string, found bool) {
	p, address, found := s.providerToRegister(q, signin.Request{})
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		found = found && p.SignUp && (i.Organization.IsZero() || access.ProviderServes(r, p.ID, i.Organization))
		return nil
	})
	return p, address, found
}

// mayRegisterFound is false for somebody who has come from a provider that can't be connected to a new account.
func (s *Site) mayRegisterFound(q *Request) (may bool) {
	found, p, isFound := s.SignIn.OpenFound(q.value(fieldFound), s.cookie(q, cookieVisit))
	if !isFound {
		return true
	}

	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		may = login.ConcernsAccount(r, p, iam.User{}) && access.CheckChosenAddress(r, "", found.Email) == nil
		return nil
	})
	return may
}

// sendByAddress does what the provider's button does.
func (s *Site) sendByAddress(ctx context.Context, q *Request, p iam.Provider, address string) (*Reply, error) {
	// Leave may show a page that repeats the form, which must not contain a password.
	q.Form = url.Values{
		fieldRequest: {q.value(fieldRequest)},
		fieldNext:    {q.value(fieldNext)},
		fieldAddress: {address},
	}

	q.Provider = p.Name
	return s.Leave(ctx, q)
}

// addressAt returns the name if it is an address in the provider's domains, and otherwise "".
func addressAt(p iam.Provider, name string) string {
	if len(name) > maxAddress || !slices.Contains(p.Domains, typed.DomainOf(name)) {
		return ""
	}
	return name
}
