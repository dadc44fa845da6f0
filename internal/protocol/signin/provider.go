package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Away is the state of a sign-in while the browser is at an identity provider. It travels there and back in sealed
// form.
type Away struct {
	Provider iam.ID          `cbor:"1,keyasint"`
	Trip     federation.Trip `cbor:"2,keyasint"`
	Request  *Request        `cbor:"3,keyasint,omitempty"` // the application's request; nil for a sign-in to Keystone's own pages
	Next     string          `cbor:"4,keyasint,omitempty"` // where to go afterwards if Request is nil
	Link     iam.ID          `cbor:"5,keyasint,omitzero"`  // the user who links the identity; zero: somebody signs in
	Hinted   bool            `cbor:"6,keyasint,omitempty"` // the application has chosen the provider, and not the person

	Address string `cbor:"-"` // that has led to the provider; see federation.Trip.Hint
	// OfflineRefused repeats a sign-in without asking for a refresh token; see federation.ErrOfflineRefused.
	OfflineRefused bool `cbor:"-"`
}

// Found is an identity that belongs to no account yet. It travels through the pages on which its owner signs in or registers.
type Found struct {
	Provider iam.ID   `cbor:"1,keyasint"`
	Subject  string   `cbor:"2,keyasint"`
	Account  string   `cbor:"3,keyasint,omitempty"` // see iam.Link
	Email    string   `cbor:"4,keyasint,omitempty"`
	Until    iam.Time `cbor:"5,keyasint"`
}

const (
	awayPurpose  = "login at a provider"
	foundPurpose = "identity to be linked"
)

// Providers returns the identity providers that the pages may name, by name: those with a button and, for a user who
// is known, those that concern them. All others may belong to other companies.
func (s *Service) Providers(user iam.ID) (all []iam.Provider, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		all = r.ProvidersThat(store.IsListed)
		if !user.IsZero() {
			u, _ := r.User(user)
			isForeign := func(p iam.Provider) bool { return !login.ConcernsAccount(r, p, u) }
			all = slices.DeleteFunc(append(all, providersOf(r, u)...), isForeign)
		}
		return nil
	})

	slices.SortFunc(all, func(a, b iam.Provider) int { return cmp.Compare(a.Name, b.Name) })
	all = slices.CompactFunc(all, func(a, b iam.Provider) bool { return a.ID == b.ID })

	// A directory's users enter their passwords at Keystone.
	isUnusable := func(p iam.Provider) bool { return p.ID.IsZero() || p.Disabled || p.Kind == iam.ProviderLDAP }
	return slices.DeleteFunc(all, isUnusable), err
}

// providersOf returns the providers that a user is linked to, or that may link the account. Some may be zero.
func providersOf(r *store.Reader, u iam.User) []iam.Provider {
	o, _ := r.Organization(u.Organization)
	ofOrganization, _ := r.Provider(o.Provider)
	owner, _ := r.Provider(u.Ownership.Provider)
	ofAddress, _ := login.ProviderOfAddress(r, u.Email)

	all := []iam.Provider{ofOrganization, owner, ofAddress}
	for _, l := range r.LinksOf(u.ID) {
		p, _ := r.Provider(l.Provider)
		all = append(all, p)
	}
	return all
}

// Provider finds an identity provider at which people can log in.
func (s *Service) Provider(name string) (iam.Provider, error) {
	p, known, err := state.Get(s.State, func(r *store.Reader) (iam.Provider, bool) { return r.ProviderByName(name) })
	if err == nil && (!known || p.Disabled || p.Kind == iam.ProviderLDAP) {
		err = iam.Errorf(iam.NotFound, "There is no such identity provider, or it is disabled.")
	}
	return p, err
}

// ProviderPath returns the path at which sign-ins at a provider begin. Each provider has its own callback below it, so
// that one provider's response can't be mistaken for another's (RFC 9700 §4.4).
func ProviderPath(name string) string { return "/login/with/" + name }

// Callback is the address to which a provider sends browsers back.
func (s *Service) Callback(p iam.Provider) string {
	return s.Issuer() + ProviderPath(p.Name) + "/callback"
}

// Leave returns how the browser gets to the provider, and the state with which it must come back. The state works only
// in the same browser. A SAML identity provider accepts no state of that length (SAML 2.0 Bindings §3.4.3), so the
// browser has to keep it in a cookie.
func (s *Service) Leave(ctx context.Context, p iam.Provider, a Away, visit string) (to federation.Departure, state string, err error) {
	a.Provider, a.Trip.Hint = p.ID, cmp.Or(a.Address, s.loginHintFor(p, a))
	a.Trip.Offline = s.Login.WantsRefreshTokens(p) && !a.OfflineRefused

	state = s.Web.Seal(awayPurpose, store.Encode(a), []byte(visit), s.Now())
	if p.Kind == iam.ProviderSAML && len(state) > maxKept {
		return to, "", errors.New("the application's sign-in request is too large to pass through a SAML provider. The application must send shorter parameters")
	}
	to, err = s.Federation.Depart(ctx, p, a.Trip, s.Callback(p), state)
	return to, state, err
}

// maxKept is the longest state that browsers keep: a cookie may have 4,096 bytes with its name (RFC 6265 §6.1).
const maxKept = 4000

// Back reads the state with which a browser comes back. It is false for one that took too long or belongs to another browser.
func (s *Service) Back(p iam.Provider, state, visit string) (a Away, ok bool) {
	plain, ok := s.Web.Open(awayPurpose, state, []byte(visit), s.Now())
	if !ok || store.Decode(plain, &a) != nil || a.Provider != p.ID || s.Now().Sub(a.Trip.Began) > Lifetime {
		return Away{}, false
	}
	return a, true
}

// Identify returns the identity that the provider's answer proves. A provider accepts each code only once, but the
// replay of a SAML assertion has to be detected here.
func (s *Service) Identify(ctx context.Context, p iam.Provider, a Away, answer federation.Answer) (federation.Identity, error) {
	i, err := s.Federation.Identify(ctx, p, a.Trip, s.Callback(p), answer)
	if err == nil {
		err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
			if o, _ := r.OrganizationOfProvider(p.ID); o.Disabled {
				return fmt.Errorf("%w: the provider's organization is disabled", federation.ErrOutsider)
			}

			i.Verified = login.ConfirmsAddress(r, p, i)
			return nil
		})
	}
	if err == nil && i.Guest {
		err = s.Login.AdmitGuest(ctx, p, i, a.Link)
	}
	if err == nil && p.Kind == iam.ProviderSAML {
		err = s.spendAssertion(a.Trip)
	}
	if err != nil {
		return i, err
	}
	if err := s.Login.ReleaseAddressForIdentity(ctx, p, i); err != nil {
		return i, err
	}
	return i, s.Login.ReleaseReassignedAddress(ctx, p, i)
}

func (s *Service) spendAssertion(t federation.Trip) error {
	first, err := s.Login.Limiter.Once("assertion for "+t.Nonce, t.Began, t.Began.Add(Lifetime+time.Minute))
	if err == nil && !first {
		return errors.New("the assertion was used before")
	}
	return err
}

// ServiceMetadata is the document by which a SAML identity provider learns of Keystone.
func (s *Service) ServiceMetadata(ctx context.Context, name string) ([]byte, error) {
	p, err := s.samlProvider(name)
	if err != nil {
		return nil, err
	}
	return s.Federation.ServiceMetadata(ctx, p, s.Callback(p), s.logoutAddress(p))
}

// ServiceMetadataURL is where a SAML identity provider finds the metadata of Keystone.
func (s *Service) ServiceMetadataURL(p iam.Provider) string {
	return s.Issuer() + ProviderPath(p.Name) + "/metadata"
}

// Owner returns the user to whom an identity belongs, and false if it is nobody's.
func (s *Service) Owner(ctx context.Context, o fsm.Origin, p iam.Provider, i federation.Identity) (iam.ID, bool, error) {
	find := func(r *store.Reader) (iam.Link, bool) { return r.LinkBySubject(p.ID, i.Subject) }
	link, known, err := state.Find(ctx, s.State, find)
	if err != nil || known {
		return link.User, known, err
	}

	if user, linked, err := s.Login.LinkProvisioned(ctx, o, p, i); err != nil || linked {
		return user, linked, err
	}
	if err := s.Login.CheckNotLeftOutside(o, p, i); err != nil {
		return iam.ID{}, false, err
	}
	return s.Login.LinkAsOwner(ctx, o, p, i)
}

// SignUp creates an account for an identity that has none. The provider must allow sign-ups and have verified the email
// address. An organization's own provider may also send no address. The error is a Conflict if the user has to sign in
// or register instead.
func (s *Service) SignUp(ctx context.Context, o fsm.Origin, p iam.Provider, i federation.Identity) (iam.ID, error) {
	withoutAddress := i.Email == "" && !p.OpenToAnybody()
	if !p.SignUp || i.Guest || (!i.Verified && !withoutAddress) {
		return iam.ID{}, iam.Errorf(iam.Conflict, "Keystone cannot create an account from the data that the identity provider sent.")
	}

	user, err := s.Login.SignUp(ctx, o, login.SignUp{
		Link:     iam.Link{Provider: p.ID, Subject: i.Subject, Account: i.Account()},
		Email:    i.Email,
		Username: i.Username,
		Profile:  iam.Profile{FirstName: i.FirstName, LastName: i.LastName, DisplayName: i.DisplayName},
	})
	return user.ID, err
}

// LogInByProvider is LogIn for somebody who has come back from an identity provider.
func (s *Service) LogInByProvider(ctx context.Context, o fsm.Origin, user iam.ID, p iam.Provider, i federation.Identity, visit string, shared bool, was *iam.Browser) (*iam.Browser, string, error) {
	o.Diagnosis.About(user)

	// This comes first, because a reset by email would also unlock an account that can't sign in now.
	if err := s.Login.TakeProviderAddress(ctx, o, user, p, i); err != nil {
		return nil, "", err
	}
	if err := s.Login.ConfirmSignIn(ctx, o, user, p, i); err != nil {
		return nil, "", err
	}
	if err := s.Login.KeepRefreshToken(ctx, user, p, i); err != nil {
		return nil, "", err
	}
	if err := s.Login.MayLogIn(ctx, o, user); err != nil {
		return nil, "", err
	}
	if err := s.Login.TakeProviderNames(ctx, o, user, p, i); err != nil {
		return nil, "", err
	}
	if err := s.Login.TakeGroups(ctx, o, user, p, i.Groups); err != nil {
		return nil, "", err
	}

	proof := fsm.Proof{Method: fsm.ByProvider, Provider: p.ID, Subject: i.Subject, Multiple: i.Multiple}
	proof.GoogleDomain = i.GoogleDomain
	proof.GuestFrom = i.GuestFrom
	if i.SAML != (iam.SAMLLogin{}) {
		proof.SAML = &i.SAML
	}

	b, cookie, err := s.startBrowser(ctx, o, user, stay{shared: shared}, was, proof)
	err = s.Login.AskSecondFactor(err, user, proof, login.Place{Visit: visit})
	if iam.CodeOf(err) == iam.InvalidGrant && err != nil {
		s.Login.IdentityRefused(o, user, err)
	}
	return b, cookie, err
}

// SealFound encrypts an identity for the sign-in and registration pages. bound is a secret of the browser.
func (s *Service) SealFound(p iam.Provider, i federation.Identity, bound string) string {
	f := Found{Provider: p.ID, Subject: i.Subject, Account: i.Account(), Email: i.Email, Until: s.Now().Add(Lifetime)}
	return s.Web.Seal(foundPurpose, store.Encode(f), []byte(bound), s.Now())
}

// OpenFound is the inverse of SealFound, with the provider. It is false for an identity that can no longer be linked.
func (s *Service) OpenFound(text, bound string) (f Found, p iam.Provider, ok bool) {
	plain, ok := s.Web.Open(foundPurpose, text, []byte(bound), s.Now())
	if !ok || store.Decode(plain, &f) != nil || f.Until < s.Now() {
		return f, p, false
	}
	p, known, err := state.Get(s.State, func(r *store.Reader) (iam.Provider, bool) { return r.Provider(f.Provider) })
	return f, p, err == nil && known && !p.Disabled
}

const answerPurpose = "answer of a provider"

// SealAnswer reads the form that a provider has posted, and encrypts the result for use in a URL, because logs must not
// show users' names.
func (s *Service) SealAnswer(ctx context.Context, p iam.Provider, form url.Values) string {
	answer := s.Federation.ReadForm(ctx, p, s.Callback(p), form)
	return s.Web.Seal(answerPurpose, store.Encode(answer), p.ID[:], s.Now())
}

// OpenAnswer is the inverse of SealAnswer. It returns an empty answer for an invalid text.
func (s *Service) OpenAnswer(p iam.Provider, text string) (answer federation.Answer) {
	plain, ok := s.Web.Open(answerPurpose, text, p.ID[:], s.Now())
	if !ok || store.Decode(plain, &answer) != nil {
		return federation.Answer{}
	}
	return answer
}
