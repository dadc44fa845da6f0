package signin

import (
	"net/url"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// maxProviderHint is the length of the longest name of a provider.
const maxProviderHint = 50

// readProviderHint reads Keycloak's parameter kc_idp_hint. A hint that can't be followed is no error. The hint of a
// self-registered client is ignored, because anybody could then make a link that signs people in without a click.
func (r *Request) readProviderHint(client *iam.Client, p url.Values) {
	name := p.Get("kc_idp_hint")
	if client.Registrant == "" && iam.CheckText("", name, maxProviderHint) == nil {
		r.Provider = name
	}
}

// HintedProvider returns the identity provider that the application names, or else the one that has the address in its
// login_hint. As in readProviderHint, a self-registered client sends nobody there.
func (s *Service) HintedProvider(client *iam.Client, r Request) (p iam.Provider, found bool) {
	if r.Provider != "" {
		if p, err := s.Provider(r.Provider); err == nil {
			return p, true
		}
	}

	if r.Name == "" || client.Registrant != "" {
		return p, false
	}
	return s.ProviderForAddress(r, r.Name)
}

// ProviderForAddress returns the identity provider to which the pages send somebody with this email address. It looks
// at the domain alone, so it reveals nothing about accounts.
func (s *Service) ProviderForAddress(r Request, address string) (iam.Provider, bool) {
	p, found, err := state.Get(s.State, func(v *store.Reader) (iam.Provider, bool) {
		p, found := login.ProviderOfAddress(v, address)
		return p, found && !p.Disabled && sendsByAddress(v, r)
	})
	return p, err == nil && found
}

// SendsByAddress tells whether ProviderForAddress may find a provider for some address.
func (s *Service) SendsByAddress(r Request) (sends bool) {
	_ = s.State.Read(func(v *store.Reader) error { // fails only when the node stops
		sends = v.HasProviderDomains() && sendsByAddress(v, r)
		return nil
	})
	return sends
}

// sendsByAddress is false at a site, whose people must be able to sign in while it is offline.
func sendsByAddress(v *store.Reader, r Request) bool {
	_, isSite := v.FeedTerm()
	return !isSite && !r.ForbidsProviders()
}

// maxLoginHint is the length of the longest email address (RFC 5321 §4.5.3.1.3).
const maxLoginHint = 254

// loginHintFor returns the application's login_hint, unless it can't be a name at that provider.
func (s *Service) loginHintFor(p iam.Provider, a Away) string {
	if a.Request == nil || len(a.Request.Name) > maxLoginHint {
		return ""
	}

	hint := a.Request.Name
	_, notID := iam.ParseID(hint)
	holder, isClaimed, _ := state.Get(s.State, func(r *store.Reader) (iam.Provider, bool) {
		return login.ProviderOfAddress(r, hint)
	})
	if notID == nil || (isClaimed && holder.ID != p.ID) {
		return ""
	}
	return hint
}
