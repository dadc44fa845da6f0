package hosted

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

const (
	// fieldFound carries a sealed identity from a provider, which the user wants to link by signing in or registering.
	fieldFound = "identity"
	// fieldLink asks to link an identity to the account of the person who is signed in.
	fieldLink = "link"
	// fieldUnlink is the name of a provider whose identity is to be removed.
	fieldUnlink = "unlink"
	// fieldAnswer carries the sealed answer that a provider has posted; see fetchCookies.
	fieldAnswer = "answered"
	// fieldHinted says that the application has chosen the provider, and not the person.
	fieldHinted = "hinted"
	// fieldUnconnected says that the person has signed in, but the identity in fieldFound could not be linked.
	fieldUnconnected = "unconnected"
)

// Leave sends somebody to an identity provider. Only forms of this site can do that; for links, see Start and followProviderHint.
func (s *Site) Leave(ctx context.Context, q *Request) (*Reply, error) {
	p, err := s.SignIn.Provider(q.Provider)
	if err != nil {
		return nil, err
	}
	if s.hasUnfinishedClearing(q) {
		return redirect(addressOf(q.form(PathLogin))), nil
	}
	if s.buttonNeedsPage(q) {
		return s.showPageBeforeProvider(q, p, q.Form)
	}

	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	away := signin.Away{Next: q.value(fieldNext), Hinted: q.Form.Has(fieldHinted)}
	away.Address = addressAt(p, q.Form.Get(fieldAddress))
	if hasRequest {
		away.Request = &r
	}

	fresh := needsFreshTrip(r, b)
	if q.Form.Has(fieldLink) {
		if b == nil || s.Accounts.MayChangeFactors(ctx, q.owner(b)) != nil {
			return signInAgainToLink(), nil
		}
		away.Link, fresh = b.UserID, false
	}
	return s.depart(ctx, q, p, away, b, fresh)
}

// needsFreshTrip tells whether the provider must ask who the person is, even if they are signed in there.
func needsFreshTrip(r signin.Request, b *iam.Browser) bool {
	return b != nil || r.Fresh || r.MaxAge != nil
}

// depart sends the browser to the provider.
func (s *Site) depart(ctx context.Context, q *Request, p iam.Provider, away signin.Away, b *iam.Browser, fresh bool) (*Reply, error) {
	away.Trip = s.SignIn.Federation.NewTrip(fresh, s.computer(q))
	return s.sendOnTrip(ctx, q, p, away, b)
}

func (s *Site) sendOnTrip(
	ctx context.Context, q *Request, p iam.Provider, away signin.Away, b *iam.Browser,
) (*Reply, error) {
	reply := new(Reply)
	to, state, err := s.SignIn.Leave(ctx, p, away, s.visit(q))
	if err != nil {
		return s.providerFailed(ctx, q, p, away, b, err)
	}

	s.rememberWayBack(q)
	if p.Kind == iam.ProviderSAML {
		s.set(reply, cookieAway, state, int(signin.Lifetime.Seconds()))
	}
	if to.Form != nil {
		return s.answer(ctx, q, reply, p.Title, &signin.Answer{RedirectURI: to.Address, FormPost: true, Parameters: to.Form})
	}

	reply.Status, reply.Location = http.StatusSeeOther, to.Address
	return reply, nil
}

// Return handles the browser's return from an identity provider.
func (s *Site) Return(ctx context.Context, q *Request) (*Reply, error) {
	p, err := s.SignIn.Provider(q.Provider)
	if err != nil {
		return nil, err
	}
	if q.isPost() && !q.Form.Has(fieldAnswer) {
		return s.fetchCookies(ctx, q, s.SignIn.SealAnswer(ctx, p, q.Form))
	}

	answer := federation.AnswerOf(q.Query)
	if sealed := q.value(fieldAnswer); sealed != "" {
		answer = s.SignIn.OpenAnswer(p, sealed)
	}
	if p.Kind == iam.ProviderSAML {
		answer.State = s.cookie(q, cookieAway)
	}

	away, ok := s.SignIn.Back(p, answer.State, s.cookie(q, cookieVisit))
	if s.comesFromPortal(ctx, q, answer, away, ok) {
		return redirect(signin.ProviderPath(p.Name)), nil
	}
	if !ok {
		return nil, errTooLate()
	}

	b, err := s.browser(ctx, q)
	if err != nil {
		return nil, err
	}

	q.Query = url.Values{fieldNext: {away.Next}} // as on the sign-in page from which the person came
	if away.Request != nil {
		q.Query.Set(fieldRequest, s.SignIn.Seal(*away.Request, s.cookie(q, cookieVisit)))
	}

	q.From.Diagnosis.Through(p.Name)
	i, err := s.SignIn.Identify(ctx, p, away, answer)
	if errors.Is(err, federation.ErrOfflineRefused) {
		s.Log.Warn("a sign-in is repeated without asking for a refresh token", "provider", p.Name, "error", err,
			"detail", "Keystone can't ask the provider whether this person has left. Allow offline access at the provider.")
		away.Trip = away.Trip.Again()
		away.OfflineRefused = true
		return s.sendOnTrip(ctx, q, p, away, b)
	}
	if err != nil {
		return s.providerFailed(ctx, q, p, away, b, err)
	}
	if !away.Link.IsZero() {
		return s.link(ctx, q, p, i, away, b)
	}
	if i.SecondTripHelps && s.Login.LacksRefreshToken(ctx, p, i) {
		away.Trip = away.Trip.Again()
		away.Trip.Second = true
		away.Address = i.Email
		return s.sendOnTrip(ctx, q, p, away, b)
	}
	return s.logInByProvider(ctx, q, p, i, away, b)
}

// providerFailed shows the page that the user came from, with the message that the sign-in at the provider failed. It
// logs the reason.
func (s *Site) providerFailed(ctx context.Context, q *Request, p iam.Provider, away signin.Away, b *iam.Browser, err error) (*Reply, error) {
	s.Log.Warn("a login at an identity provider failed", "provider", p.Name, "error", err, "request_id", q.From.Trace)
	if away.Request != nil {
		q.From.Diagnosis.At(away.Request.Grant.Client)
	}

	q.From.Diagnosis.Through(p.Name)
	s.Login.IdentityRefused(q.From, iam.ID{}, err)
	fault := pages.Fault{Code: pages.ProviderFailed}
	switch {
	case errors.Is(err, federation.ErrDenied):
		fault.Code = pages.ProviderDenied
	case errors.Is(err, federation.ErrUnproven):
		fault.Code = pages.ProviderUnproven
	case errors.Is(err, federation.ErrOutsider):
		fault.Code = pages.ProviderOutsider
	}

	if !away.Link.IsZero() && b != nil {
		q.Path = PathAccount
		return s.account(ctx, q, b, []pages.Fault{fault})
	}
	return s.askAgain(ctx, q, b, fault)
}

// askAgain shows the sign-in page with what is wrong.
func (s *Site) askAgain(ctx context.Context, q *Request, b *iam.Browser, faults ...pages.Fault) (*Reply, error) {
	q.Path = PathLogin
	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}
	return s.askPassword(ctx, q, r, hasRequest, b, signin.Credentials{Username: r.Name}, faults)
}

// link links an identity to the account of the signed-in user, who must be the user who began the linking.
func (s *Site) link(ctx context.Context, q *Request, p iam.Provider, i federation.Identity, away signin.Away, b *iam.Browser) (*Reply, error) {
	if b == nil || b.UserID != away.Link {
		return redirect(PathLogin), nil
	}

	index, err := s.Accounts.LinkIdentity(ctx, q.owner(b), p, i.Subject, i.Account())
	switch iam.CodeOf(err) {
	case iam.InsufficientLogin:
		return signInAgainToLink(), nil
	case iam.Conflict:
		q.Path = PathAccount
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.IdentityTaken}})
	}
	return changed(pages.IdentityLinked, index), err
}

// signInAgainToLink is signInAndResume for linking an identity, which happens outside the account pages.
func signInAgainToLink() *Reply {
	return redirect(signInAgainFor(with(PathAccount, fieldResumed, "1")))
}

// unlink removes an identity from the account of the person who is signed in.
func (s *Site) unlink(ctx context.Context, q *Request, b *iam.Browser) (*Reply, error) {
	p, err := s.SignIn.Provider(q.Form.Get(fieldUnlink))
	if err != nil {
		return redirect(PathAccount), nil
	}

	index, err := s.Accounts.UnlinkIdentity(ctx, q.owner(b), p)
	switch iam.CodeOf(err) {
	case iam.NotFound:
		return redirect(PathAccount), nil
	case iam.Conflict:
		return s.account(ctx, q, b, []pages.Fault{{Code: pages.IdentityNeeded}})
	}
	return changed(pages.IdentityUnlinked, index), err
}

// logInByProvider signs in whoever the identity belongs to, or makes an account. Where neither is possible, the person can sign in or
// register, and the identity is linked then.
func (s *Site) logInByProvider(
	ctx context.Context, q *Request, p iam.Provider, i federation.Identity, away signin.Away, b *iam.Browser,
) (*Reply, error) {
	r, hasRequest, err := s.openRequest(q)
	if err != nil {
		return nil, err
	}
	q.From.Diagnosis.SigningIn("")
	visit := s.cookie(q, cookieVisit)
	user, known, err := s.SignIn.Owner(ctx, q.From, p, i)
	if err == nil && !known {
		// A mere link must not create or connect an account for whoever is signed in at a public service.
		if away.Hinted && p.OpenToAnybody() {
			return redirect(q.onward(PathLogin)), nil
		}

		user, err = s.signUp(ctx, q, p, i)
		if iam.CodeOf(err) == iam.Conflict || iam.CodeOf(err) == iam.ValidationError {
			s.blameAddress(q, p, i)
			refusal := iam.Errorf(iam.InvalidGrant, "No Keystone account is linked to this account at the identity provider.")
			_ = q.From.Diagnosis.Fail(refusal.Because(whyNoAccount(p, i)))
			return redirect(addressOf(q.form(PathLogin), fieldOther, "1", fieldFound, s.SignIn.SealFound(p, i, visit))), nil
		}
	}
	var now *iam.Browser
	cookie := ""
	if err == nil {
		now, cookie, err = s.SignIn.LogInByProvider(ctx, q.From, user, p, i, visit, s.isShared(q), b)
	}
	if err == nil || asSecondFactorNeeded(err) != nil {
		s.noteOpened(q, p.ID)
	}
	if asSecondFactorNeeded(err) != nil {
		return s.secondStep(q, new(Reply), asSecondFactorNeeded(err)), nil
	}
	if q.From.Diagnosis.Fail(err) != nil {
		if reply, err := s.sendRefusedToOwner(ctx, q, r, hasRequest, b, err); reply != nil || err != nil {
			return reply, err
		}

		faults := faultsOf(err, s.Now())
		if faults == nil {
			return nil, err
		}
		if iam.CauseOf(err) == iam.CauseOutsideOrganization { // or their address would lead back to the provider
			q.replace(fieldLocal, "1")
		}
		return s.askAgain(ctx, q, b, faults...)
	}
	return s.signedIn(ctx, q, r, hasRequest, now, cookie)
}

func whyNoAccount(p iam.Provider, i federation.Identity) iam.Cause {
	if i.Disclaimed && !i.Verified && slices.Contains(p.Domains, typed.DomainOf(i.Email)) {
		return iam.CauseAddressDisclaimed
	}
	return iam.CauseNoAccount
}

// blameAddress lets a refusal appear among the sign-ins of the account that has the identity's address, unless that
// would tell one organization of another.
func (s *Site) blameAddress(q *Request, p iam.Provider, i federation.Identity) {
	if !strings.Contains(i.Email, "@") { // any other text would be looked up as a username
		return
	}

	user := s.Login.Whose(i.Email)
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		if u, _ := r.User(user); login.ConcernsAccount(r, p, u) {
			q.From.Diagnosis.About(user)
		}
		return nil
	})
}

// signUp creates an account for an identity. The rate limit for new accounts applies only to providers that are open to
// anybody, because an organization's own users share an IP address.
func (s *Site) signUp(ctx context.Context, q *Request, p iam.Provider, i federation.Identity) (iam.ID, error) {
	if !p.OpenToAnybody() || !p.SignUp || !i.Verified { // in the last two cases, no account is created
		return s.SignIn.SignUp(ctx, q.From, p, i)
	}

	settle, err := q.Count(NewAccounts)
	if err != nil {
		return iam.ID{}, err
	}

	user, err := s.SignIn.SignUp(ctx, q.From, p, i)
	settle(err)
	return user, err
}

// linkFound links the identity with which the user came to the sign-in page. The error is a Conflict if it can't be
// linked to this account.
func (s *Site) linkFound(ctx context.Context, q *Request, b *iam.Browser) error {
	found, p, ok := s.SignIn.OpenFound(q.value(fieldFound), s.cookie(q, cookieVisit))
	if !ok {
		return nil
	}

	_, err := s.Accounts.LinkIdentity(ctx, q.owner(b), p, found.Subject, found.Account)
	return err
}

// providers are the buttons of the identity providers on the pages to sign in and to register. Somebody who must
// sign in again is not asked for their address, so they get the button of their provider even if it is hidden.
func (s *Site) providers(q *Request, again *iam.Browser) (buttons []pages.Provider, err error) {
	var user iam.ID
	if again != nil {
		user = again.UserID
	}

	all, err := s.SignIn.Providers(user)
	for _, p := range all {
		if p.HideButton && !s.isLinked(user, p) {
			continue
		}
		buttons = append(buttons, pages.Provider{Name: p.Name, Title: p.Title, Form: q.form(signin.ProviderPath(p.Name))})
	}
	return buttons, err
}

func (s *Site) isLinked(user iam.ID, p iam.Provider) (linked bool) {
	_ = s.State.Read(func(r *store.Reader) error { // fails only when the node stops
		_, linked = r.Link(user, p.ID)
		return nil
	})
	return linked
}

// found describes the identity in fieldFound for the pages. found.Provider is "" if there is none.
func (s *Site) found(q *Request) (found pages.Found, email string) {
	f, p, ok := s.SignIn.OpenFound(q.value(fieldFound), s.cookie(q, cookieVisit))
	if !ok {
		return pages.Found{}, ""
	}
	return pages.Found{Provider: p.Title, Account: f.Account}, f.Email
}

// identities is the part of the account page about identity providers.
func (s *Site) identities(ctx context.Context, user iam.User) (out pages.Identities, err error) {
	links, err := s.Accounts.Identities(ctx, user.ID)
	if err != nil {
		return out, err
	}

	offered, err := s.SignIn.Providers(user.ID)
	if err != nil {
		return out, err
	}

	out.Unlink = pages.Form{Action: PathAccount}
	for _, p := range offered {
		identity := pages.Identity{Provider: pages.Provider{
			Name:  p.Name,
			Title: p.Title,
			Form:  pages.Form{Action: signin.ProviderPath(p.Name)},
		}}

		identity.IsOwner = p.ID == user.Ownership.Provider
		identity.Provider.Form.Hidden = []pages.Field{{Name: fieldLink, Value: "1"}}
		for _, l := range links {
			if l.Provider == p.ID {
				identity.Linked, identity.Account, identity.Since = true, l.Account, l.LinkedAt.Std()
			}
		}

		out.All = append(out.All, identity)
	}
	return out, nil
}
